// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/store_identity.hpp"

#include "actors/durable/catalog.hpp"
#include "actors/durable/store/claimed_store.hpp"
#include "actors/store/posix_file.hpp"
#include "messages/codec/utf8.hpp"
#include "messages/crypto/random.hpp"

#include <fmt/format.h>

#include <cerrno>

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

expected<store_expectation, explained> store_expectation::of(const std::filesystem::path& folder,
                                                             std::string cluster, bool takes_new_store) {
  store_expectation made{folder / file_name, std::move(cluster)};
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
  }
  return made;
}

std::string store_expectation::advice() const {
  return fmt::format("(name the right store, or restore its backup; to use this one all the same, {})",
                     cluster_.empty() ? "delete " + file_.string() : "give --new-store once");
}

std::string store_expectation::objection_to_empty() const {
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
    return unexpected(explained{fmt::format("this folder has used the store {}, but this is {} {}", noted_,
                                            found->id.empty() ? "an empty store, or one without an id"
                                                              : "another store, " + printable(found->id),
                                            advice())});
  return found;
}

expected<void, explained> store_expectation::check(actor_store& store) const {
  return checked_identity(store).map([](const store_identity&) {});
}

expected<std::string, explained> store_expectation::settle(actor_store& store,
                                                           const std::string& owner) const {
  auto identity = checked_identity(store);
  if (identity && (identity->id.empty() || (identity->cluster.empty() && !cluster_.empty()))) {
    // Another process may have come first, so the identity is read again under the lease.
    const auto outcome = change_catalog(store, owner, [&]() -> expected<record_changes, catalog_error> {
      identity = checked_identity(store);
      if (!identity)
        return unexpected(catalog_error{identity.error()});
      identity->cluster = identity->cluster.empty() ? cluster_ : identity->cluster;
      return identity_record(*identity);
    });
    if (!outcome)
      return unexpected<explained>(outcome.error());
    if (*outcome == commit_outcome::no_space) // The process must start all the same, to answer reads.
      return noted_;
    if (*outcome != commit_outcome::done)
      return unexpected(explained{"the store does not take its id"});
  }
  if (identity && identity->id != noted_) {
    // Workers may share the folder, so each writes under a name of its own, and replaces the file as a whole.
    const auto draft = file_.string() + '.' + owner;
    if (std::error_code ignored; store::create_whole(draft, as_bytes(identity->id + '\n')) == 0) {
      std::filesystem::rename(draft, file_, ignored);
      static_cast<void>(store::sync_folder(file_.parent_path()));
    }
  }
  return identity.map([](const store_identity& found) { return found.id; });
}

} // namespace troupe::durable
