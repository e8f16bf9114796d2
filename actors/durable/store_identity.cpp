// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/store_identity.hpp"

#include "actors/durable/catalog.hpp"
#include "actors/durable/store/claimed_store.hpp"
#include "actors/store/posix_file.hpp"
#include "messages/codec/utf8.hpp"
#include "messages/crypto/random.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>

namespace troupe::durable {
namespace {

/// No kind can have this name. The record has the id, a space, and the cluster.
constexpr auto identity_key = "!identity";

record_changes identity_record(store_identity& of) {
  if (of.id.empty())
    of.id = fmt::format("{:016x}", seed_from_system());
  return {{identity_key, of.id + ' ' + of.cluster}};
}

explained identity_unreadable(store::store_errc why) {
  return {fmt::format("the id of the store cannot be read: {}", describe(why))};
}

/// Returns a value of errno. Workers may share the folder, so each writes under a name of its own first.
int write_note(const std::filesystem::path& file, const std::string& id, const std::string& owner) {
  const auto draft = file.string() + '.' + owner;
  if (const int failed = store::create_whole(draft, as_bytes(id + '\n')))
    return failed;
  return std::rename(draft.c_str(), file.c_str()) == 0 ? store::sync_folder(file.parent_path()) : errno;
}

} // namespace

actor_store::result<store_identity> read_identity(actor_store& store) {
  using found = actor_store::result<store_identity>;
  return store.load(catalog_shard, std::array<std::string, 1>{identity_key})
    .and_then([](const auto& values) -> found {
      const auto& record = values.front();
      if (!record)
        return {};
      const auto space = record->find(' ');
      if (space == std::string::npos)
        return unexpected(store::store_errc::record_damaged);
      return store_identity{record->substr(0, space), record->substr(space + 1)};
    });
}

expected<store_identity, explained> give_store_to(actor_store& store, const std::string& cluster,
                                                  const std::string& owner) {
  claimed_store claimed{store, "store", owner};
  return claimed.claim()
    .and_then([&] { return read_identity(store).map_error(identity_unreadable); })
    .and_then([&](store_identity identity) {
      identity.cluster = cluster;
      return claimed.commit(catalog_shard, identity_record(identity), true).map([&] { return identity; });
    });
}

expected<store_identity, explained> name_new_store(actor_store& store, const std::string& owner) {
  store_identity made;
  const auto outcome = change_catalog(store, owner, [&]() -> expected<record_changes, catalog_error> {
    const auto found = read_identity(store).map_error(identity_unreadable);
    if (!found || !found->id.empty())
      return unexpected(
        catalog_error{found ? explained{fmt::format("the store {} is there already", printable(found->id))}
                            : found.error()});
    return identity_record(made);
  });
  if (outcome && *outcome == commit_outcome::done)
    return made;
  return unexpected(outcome ? explained{"the store does not take its id"} : explained{outcome.error().text});
}

expected<void, explained> note_store(actor_store& store, const std::filesystem::path& folder,
                                     const std::string& owner) {
  return read_identity(store)
    .map_error(identity_unreadable)
    .and_then(
      [&](const store_identity& found) { return found.id.empty() ? name_new_store(store, owner) : found; })
    .and_then([&](const store_identity& identity) -> expected<void, explained> {
      const auto file = folder / store_expectation::file_name;
      if (const int failed = write_note(file, identity.id, owner))
        return unexpected(
          explained{fmt::format("{} cannot be written: {}", file.string(), store::error_text(failed))});
      return {};
    });
}

expected<store_expectation, explained> store_expectation::of(const std::filesystem::path& folder,
                                                             std::string cluster, bool takes_new_store) {
  store_expectation made{folder / file_name, std::move(cluster)};
  if (folder.empty()) {
    made.note_error_ = ENOENT;
    return made;
  }
  const auto note = takes_new_store ? unexpected(ENOENT) : store::read_file(made.file_, 256);
  if (!note && note.error() != ENOENT)
    return unexpected(
      explained{fmt::format("{} cannot be read: {}", made.file_.string(), store::error_text(note.error()))});
  if (note) {
    const auto text = as_text(*note);
    made.noted_ = printable(text.substr(0, text.find_first_of("\r\n ")));
    if (made.noted_.empty())
      return unexpected(
        explained{fmt::format("{} has no id of a store {}", made.file_.string(), made.advice())});
  } else {
    // Only a write tells: permissions say nothing of a full disk, and little of a network file system.
    const auto probe = fmt::format("{}.{:016x}", made.file_.string(), seed_from_system());
    made.note_error_ = store::create_whole(probe, as_bytes(std::string_view{"\n"}));
    ::unlink(probe.c_str());
  }
  made.takes_new_store_ = takes_new_store;
  return made;
}

std::string store_expectation::advice() const {
  return fmt::format("(name the right store, or restore its backup; if you mean this one, {})",
                     cluster_.empty() ? "delete " + file_.string() : "give --new-store once");
}

std::filesystem::path store_expectation::bookmark_path(const std::string& worker) const {
  return file_.has_parent_path() ? file_.parent_path() / ((worker.empty() ? "store" : worker) + ".bookmark")
                                 : std::filesystem::path{};
}

std::string store_expectation::objection_to_empty() const {
  if (!file_.has_parent_path())
    return "it is empty, and a node without a data directory cannot tell a new store from a lost one "
           "(restore its backup; if it is meant to be new, run `durable create` once)";
  if (note_error_ != 0 && !takes_new_store_)
    return fmt::format(
      "it is empty, and {} cannot be written to tell a new store from a lost one: {} (restore "
      "its backup; if it is meant to be new, run `durable create` once{})",
      file_.string(), store::error_text(note_error_), cluster_.empty() ? "" : ", or give --new-store once");
  return noted_.empty()
           ? ""
           : fmt::format("it is empty, but this folder has used the store {} {}", noted_, advice());
}

expected<store_identity, explained> store_expectation::checked_identity(actor_store& store) const {
  auto found = read_identity(store).map_error(identity_unreadable);
  if (found && !cluster_.empty() && !found->cluster.empty() && found->cluster != cluster_)
    return unexpected(explained{fmt::format(
      "the store belongs to another cluster, {}, and these certificates are of {} (give each cluster a "
      "database or a schema of its own, or take the store over with `cluster adopt`)",
      printable(found->cluster), cluster_)});
  if (found && !noted_.empty() && found->id != noted_)
    return unexpected(
      explained{fmt::format("this folder has used the store {}, but this is {} {}", noted_,
                            found->id.empty() ? "an empty store, or a backup that the release 0.3.0 wrote"
                                              : "another store, " + printable(found->id),
                            advice())});
  if (found && found->id.empty() && !objection_to_empty().empty()) {
    // A store without an id may have actors all the same, as a copy of a single node's store has.
    const auto catalog = store.scan(catalog_shard, {"", "\x7f", 1}).map_error(identity_unreadable);
    if (!catalog || catalog->records.empty())
      return unexpected(catalog ? explained{"the store cannot be used: " + objection_to_empty()}
                                : catalog.error());
  }
  return found;
}

expected<void, explained> store_expectation::check(actor_store& store) const {
  if (const auto found = checked_identity(store); !found || !cluster_.empty())
    return found.map([](const store_identity&) {});
  // A node that runs alone would take all shards if it became the controller.
  const auto notes =
    store.notes(std::string{member_lease_prefix}, lease_state::running).map_error(identity_unreadable);
  for (const auto& note : notes.value_or(std::vector<std::string>{}))
    if (const auto worker = decode_member(note); worker && !worker->address.empty())
      return unexpected(
        explained{fmt::format("the store is in use by {}, which is a worker of a cluster (give this "
                              "node a database or a schema of its own)",
                              printable(worker->name))});
  return notes.map([](const auto&) {});
}

expected<store_identity, explained> store_expectation::settle(actor_store& store, const std::string& owner,
                                                              const node_context& context) const {
  auto identity = checked_identity(store);
  if (identity && (identity->id.empty() || (identity->cluster.empty() && !cluster_.empty()))) {
    // Another process may have come first, so the identity is read again under the lease.
    const auto outcome = change_catalog(
      store, owner,
      [&]() -> expected<record_changes, catalog_error> {
        identity = checked_identity(store);
        if (!identity)
          return unexpected(catalog_error{identity.error()});
        identity->cluster = identity->cluster.empty() ? cluster_ : identity->cluster;
        if (identity->id.empty() && !cluster_.empty())
          context.line(log_level::warn,
                       "this store has no id yet (if the cluster has run before, check --store)");
        return identity_record(*identity);
      },
      [&, until = context.clock->now() + 2 * lease_term] { return context.clock->now() < until; });
    if (!outcome)
      return unexpected<explained>(outcome.error());
    if (*outcome == commit_outcome::no_space) // The process must start all the same, to answer reads.
      return store_identity{};
    if (*outcome != commit_outcome::done)
      return unexpected(explained{"the store does not take its id"});
  }
  if (const int failed =
        identity && identity->id != noted_ && note_error_ == 0 ? write_note(file_, identity->id, owner) : 0)
    context.line(
      log_level::warn,
      fmt::format("{} cannot be written: {} (without that file, a later start accepts an empty store; it "
                  "should have the line {})",
                  file_.string(), store::error_text(failed), identity->id));
  return identity;
}

} // namespace troupe::durable
