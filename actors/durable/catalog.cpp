// SPDX-License-Identifier: BSD-3-Clause
// Reads and writes the catalog. layout.hpp has the rules by which a program is compared with it. Nothing here
// keeps state; catalog.hpp names the threads.
#include "actors/durable/catalog.hpp"

#include "actors/durable/api/limits.hpp"
#include "actors/durable/api/surroundings.hpp"
#include "actors/durable/http/json/table_schema.hpp"
#include "actors/durable/layout.hpp"
#include "actors/durable/leases/lease_job.hpp"
#include "actors/durable/store/store_copy.hpp"
#include "messages/codec/utf8.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace troupe::durable {
namespace {

/// The names of services are checked with all services. These three sections belong to none.
bool is_section_name(std::string_view name) {
  return !name.empty() &&
         name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") == std::string_view::npos &&
         name != "node" && name != "peers" && name != "transport";
}

bool is_kind_name(std::string_view name) {
  const auto is_letter = [](char each) {
    return (each >= 'a' && each <= 'z') || (each >= 'A' && each <= 'Z');
  };
  return !name.empty() && name.size() <= kind_name_max && is_letter(name.front()) &&
         name != dead_letters_segment && std::ranges::all_of(name, [&](char each) {
           return is_letter(each) || (each >= '0' && each <= '9') || each == '_' || each == '-';
         });
}

unexpected<catalog_error> catalog_unusable(std::string_view why, bool is_refusal = false) {
  return unexpected(catalog_error{
    {fmt::format("the versions of the durable actors cannot be checked: {}", why)}, is_refusal});
}

/// Returns the stored layout of each kind. That of a new kind is empty.
expected<catalog_records, catalog_error> stored_records(const std::vector<kind>& kinds, actor_store& store) {
  std::vector<std::string> keys;
  for (const auto& each : kinds)
    keys.emplace_back(each.name);
  keys.emplace_back(unfinished_copy_key);
  const auto values = store.load(catalog_shard, keys);
  if (!values)
    return catalog_unusable(describe(values.error()));
  if (values->back())
    return unexpected(catalog_error{{objection_to_copied(*values->back())}});
  return *values;
}

expected<std::vector<kind_record>, catalog_error> layouts_in(const std::vector<kind>& kinds,
                                                             const catalog_records& values) {
  std::vector<kind_record> layouts;
  for (std::size_t i = 0; i < kinds.size(); ++i) {
    const auto& value = values[i];
    auto layout = value ? decode<kind_record>(*value) : kind_record{};
    if (!layout)
      return catalog_unusable("their record is damaged (restore a backup)", true);
    layouts.push_back(*std::move(layout));
  }
  return layouts;
}

expected<std::vector<kind_record>, catalog_error> stored_layouts(const std::vector<kind>& kinds,
                                                                 actor_store& store) {
  return stored_records(kinds, store).and_then([&](const auto& values) { return layouts_in(kinds, values); });
}

/// Returns the records that the catalog needs in order to describe these kinds. The result is empty if the
/// catalog is up to date.
expected<record_changes, catalog_error> changes_of(const std::vector<kind>& kinds,
                                                   const std::vector<kind_record>& stored) {
  record_changes changes;
  for (std::size_t i = 0; i < kinds.size(); ++i) {
    const auto now = next_layout(kinds[i], stored[i]);
    if (!now)
      return unexpected(catalog_error{now.error()});
    if (auto value = encode(*now); value != encode(stored[i]))
      changes[std::string{kinds[i].name}] = std::move(value);
  }
  return changes;
}

/// No kind can have this name. The record exists once a program with flows or indexes has used the store.
constexpr auto last_build_key = "(build)";

bool depends_on_build(const kind& of) {
  return of.has_flows() || !of.indexes.empty();
}

std::string build_of(const std::vector<kind>& kinds) {
  std::string build;
  for (const auto& each : kinds)
    build += fmt::format("{} {} {:x}\n", each.name, each.version, each.build);
  return build;
}

expected<record_changes, catalog_error> catalog_changes(const std::vector<kind>& kinds, actor_store& store,
                                                        catalog_records* fitting = nullptr) {
  const auto values = stored_records(kinds, store);
  if (!values)
    return unexpected(values.error());
  auto changes =
    fitting != nullptr && *fitting == *values
      ? record_changes{}
      : layouts_in(kinds, *values).and_then([&](const auto& stored) { return changes_of(kinds, stored); });
  if (fitting != nullptr && changes && changes->empty())
    *fitting = *values;
  if (changes && std::ranges::any_of(kinds, depends_on_build) && is_new_build(kinds, store).value_or(true))
    (*changes)[last_build_key] = build_of(kinds);
  return changes;
}

/// Returns whether the catalog at most lacks the notes on these kinds, as one of the release 0.3.0 does.
bool lacks_only_notes(const std::vector<kind>& kinds, actor_store& store) {
  const auto without_notes = [](kind_record layout) {
    std::erase_if(layout.fields, [](const auto& entry) { return entry.first.starts_with(note_prefix); });
    return encode(layout);
  };
  const auto stored = stored_layouts(kinds, store);
  for (std::size_t i = 0; stored && i < kinds.size(); ++i)
    if (next_layout(kinds[i], (*stored)[i]).map(without_notes).value_or("") != without_notes((*stored)[i]))
      return false;
  return stored.has_value();
}

constexpr std::size_t letter_page_bytes = 1U << 20U;

/// Returns where the messages are that the actor's send_to_all() has yet to send.
expected<key_range, catalog_error> fan_outs_of(const actor_name& actor, actor_store& store, shard_id shard) {
  const auto values = store.load(shard, std::array{actor_key(actor)});
  if (!values)
    return catalog_unusable(describe(values.error()));
  auto record = decode<state_record>(values->front().value_or("")).value_or(state_record{});
  return entries_of(record.collections[std::string{fan_outs_name}], letter_page_bytes);
}

/// Fails if one of the letters in `rest` has a dropped table. `dropped` is by the names of the kinds.
expected<void, catalog_error> check_letters(const std::vector<kind>& kinds,
                                            const std::map<std::string_view, dropped_tables>& dropped,
                                            actor_store& store, shard_id shard, key_range rest) {
  const auto check_range = [&](const key_range& range) {
    return check_letters(kinds, dropped, store, shard, range);
  };
  while (rest.from != rest.until) {
    const auto page = store.scan(shard, rest);
    if (!page)
      return catalog_unusable(describe(page.error()));
    for (const auto& [key, value] : page->records) {
      const auto waiting = decode<letter>(value);
      if (waiting && waiting->table == next_page_table)
        if (const auto checked = fan_outs_of(waiting->to, store, shard).and_then(check_range); !checked)
          return checked;
      for (const auto& each : {waiting, waiting ? coming_answer(kinds, *waiting) : std::nullopt}) {
        const auto tables = each ? dropped.find(each->to.kind) : dropped.end();
        if (const auto why = tables == dropped.end() ? std::nullopt : tables->second.objection_to(*each))
          return unexpected(catalog_error{*why});
      }
    }
    rest.from = page->next;
  }
  return {};
}

/// Fails if a message, a timer or a task waits that the previous program took, and that this one would turn
/// into a dead letter.
expected<void, catalog_error> check_waiting_letters(const std::vector<kind>& kinds,
                                                    const std::vector<kind_record>& stored,
                                                    actor_store& store) {
  std::map<std::string_view, dropped_tables> dropped;
  for (std::size_t i = 0; i < kinds.size(); ++i)
    if (dropped_tables tables{kinds[i], stored[i]}; !tables.empty())
      dropped.emplace(kinds[i].name, std::move(tables));
  for (shard_id shard = 0; !dropped.empty() && shard < static_cast<shard_id>(shard_count); ++shard)
    for (const char prefix : {outbox_prefix, parked_prefix, agenda_prefix, task_prefix})
      if (const auto checked =
            check_letters(kinds, dropped, store, shard, range_of({prefix}, letter_page_bytes));
          !checked)
        return checked;
  return {};
}

expected<void, explained> check_names(const kind& of, const auto& kept) {
  for (std::set<std::string_view> names; const auto& each : kept) {
    if (!is_kind_name(each.name))
      return unexpected(explained{fmt::format("a collection or an index cannot be called '{}' (use up to {} "
                                              "letters, digits, '-' and '_', with a letter first)",
                                              printable(each.name), kind_name_max)});
    if (!names.insert(each.name).second)
      return unexpected(explained{
        fmt::format("the kind {} keeps two collections or two indexes that are called {} (rename one)",
                    of.name, each.name)});
  }
  return {};
}

expected<void, explained> check_collections(const kind& of) {
  if (const auto count = of.collections.size() + of.indexes.size(); count > collections_max)
    return unexpected(explained{fmt::format(
      "the kind {} keeps {} collections and indexes, but the limit is {}", of.name, count, collections_max)});
  return check_names(of, of.collections).and_then([&] { return check_names(of, of.indexes); });
}

} // namespace

expected<void, explained> check_kinds(const std::vector<kind>& kinds) {
  std::set<std::string_view> names;
  for (const auto& each : kinds) {
    if (!is_kind_name(each.name))
      return unexpected(
        explained{fmt::format("a kind cannot be called '{}' (use up to {} letters, digits, '-' and '_', "
                              "with a letter first)",
                              printable(each.name), kind_name_max)});
    if (!names.insert(each.name).second)
      return unexpected(explained{fmt::format("two kinds are called {} (rename one)", each.name)});
    if (each.context && !each.context->settings.empty() && !is_section_name(each.context->section))
      return unexpected(
        explained{fmt::format("the settings of the context cannot be in a section '{}' (use small "
                              "letters, digits and '_', and no section of the node)",
                              printable(each.context->section))});
    if (each.context && each.context != context_of(kinds))
      return unexpected(
        explained{"a program can only have one context (call with_context once, for all kinds)"});
    std::set<std::string_view> messages;
    for (const auto& handler : each.handlers)
      if (!messages.insert(short_name_of(handler.table)).second)
        return unexpected(
          explained{fmt::format("the kind {} takes two messages that are called {} (rename one)", each.name,
                                short_name_of(handler.table))});
    if (const auto checked = check_collections(each).and_then([&] { return check_tables(each); }); !checked)
      return checked;
  }
  return {};
}

expected<void, catalog_error> fit_kinds(const std::vector<kind>& kinds, actor_store& store) {
  return stored_layouts(kinds, store).and_then([&](const auto& stored) {
    return changes_of(kinds, stored).and_then([&](const auto&) {
      return check_waiting_letters(kinds, stored, store);
    });
  });
}

expected<bool, catalog_error> is_new_build(const std::vector<kind>& kinds, actor_store& store) {
  const auto noted = store.load(catalog_shard, std::array{std::string{last_build_key}});
  if (!noted)
    return catalog_unusable(describe(noted.error()));
  return noted->front() ? !kinds.empty() && noted->front() != build_of(kinds)
                        : std::ranges::any_of(kinds, depends_on_build);
}

expected<commit_outcome, catalog_error> change_catalog(actor_store& store, const std::string& owner,
                                                       const catalog_change& make,
                                                       const std::function<bool()>& is_patient) {
  // A process that starts at the same time holds the lease for only one commit, so the claim is repeated
  // without a pause.
  constexpr int claims_min = 2'000;
  const auto name = lease_of(catalog_shard);
  std::uint64_t epoch = 0;
  for (int tries = 0; epoch == 0; ++tries) {
    const auto claimed = store.claim(owner, {&name, 1}, lease_term);
    if (!claimed || (tries >= claims_min && !(is_patient && is_patient())))
      return catalog_unusable(claimed ? "another process is changing them (start again)"
                                      : describe(claimed.error()));
    epoch = claimed->front().epoch;
  }
  const auto outcome = make().map([&](record_changes changes) {
    return store.commit(std::array{shard_commit{catalog_shard, epoch, std::move(changes), true}}).front();
  });
  // If the release fails, the lease expires by itself.
  static_cast<void>(store.release(owner, {&name, 1}));
  return outcome;
}

expected<void, catalog_error> enter_kinds(const std::vector<kind>& kinds, actor_store& store,
                                          const std::string& owner, catalog_records* fitting) {
  // Usually the catalog has these kinds already. The process then starts without taking the catalog's lease,
  // for which it might have to wait.
  const auto changes = catalog_changes(kinds, store, fitting);
  if (const auto raised = changes ? store.raise_format() : actor_store::result<>{}; !raised)
    return catalog_unusable(describe(raised.error()));
  if (!changes || changes->empty())
    return changes.map([](const auto&) {});
  // Compare again under the lease. Another process may have changed the catalog since the first look, and
  // this commit would otherwise overwrite its later version.
  const auto outcome = change_catalog(store, owner, [&] { return catalog_changes(kinds, store); });
  // An unchanged program must start on a full disk, too, and answer reads. The next start writes the notes.
  if (outcome && *outcome == commit_outcome::no_space && lacks_only_notes(kinds, store))
    return {};
  if (outcome && *outcome != commit_outcome::done)
    return catalog_unusable(*outcome == commit_outcome::no_space ? "the disk is full"
                                                                 : "the store does not take them");
  return outcome.map([](commit_outcome) {});
}

} // namespace troupe::durable
