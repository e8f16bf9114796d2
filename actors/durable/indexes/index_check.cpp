// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/indexes/index_check.hpp"

#include "actors/durable/api/limits.hpp"
#include "actors/durable/indexes/index_records.hpp"
#include "actors/durable/layout.hpp"
#include "actors/durable/threads/crash_watch.hpp"
#include "messages/codec/utf8.hpp"

#include <fmt/format.h>

namespace troupe::durable {
namespace {

/// Compares the entries of one kind's actors with those that this program would give them.
class index_comparison {
public:
  explicit index_comparison(const kind& of) : of_(of) {}

  /// The indexes that differ, each with the key of an actor that shows it. An empty key says that nobody can
  /// tell.
  std::map<std::string_view, std::string> changed;

  actor_store::result<> compare_shard(actor_store& store, shard_id shard) {
    const auto values =
      store.load(shard, std::array{fill_prefix + std::string{of_.name}, std::string{mailboxes_prefix}});
    if (!values)
      return unexpected(values.error());
    const auto fill = decode<fill_record>(values->at(0).value_or("")).value_or(fill_record{});
    // An operator pauses an actor on whose state the code crashes.
    const auto mailboxes = decode<mailboxes_record>(values->at(1).value_or("")).value_or(mailboxes_record{});
    if (!fill.trouble.empty()) {
      give_up();
      return {};
    }
    for (auto rest = range_of(actor_key({std::string{of_.name}, {}}), 1U << 20U); rest.from != rest.until;) {
      const auto page = store.scan(shard, rest);
      if (!page)
        return unexpected(page.error());
      for (const auto& [key, value] : page->records)
        if (const auto actor = decode<state_record>(value);
            actor && !actor->state.empty() && !mailboxes.paused.contains(actor_with(key)))
          compare_actor(actor_with(key), *actor, fill);
      rest.from = page->next;
    }
    return {};
  }

  void give_up() {
    for (const auto& each : of_.indexes)
      changed.try_emplace(each.name);
  }

private:
  /// The actors that are left out do not count, as a fill reports and mends those.
  void compare_actor(const actor_name& name, const state_record& actor, const fill_record& fill) try {
    if (actor.indexed.empty() && fill.left_out > 0)
      return;
    const letter blamed{.to = name};
    const crash_scope blame{blamed, nullptr};
    const auto wanted = of_.indexed(of_.make(actor.state, actor.version).get());
    for (const auto& each : of_.indexes) {
      const auto entry_in = [&](const std::vector<std::string>& entries) {
        const auto own =
          std::ranges::find_if(entries, [&](const auto& one) { return one.starts_with(each.prefix); });
        return own == entries.end() ? std::string_view{} : std::string_view{*own};
      };
      if (fill.ready_version() >= of_.unchanged_since(each) && entry_in(wanted) != entry_in(actor.indexed))
        changed[each.name] = name.key;
    }
  } catch (...) { // NOLINT(bugprone-empty-catch): see above
  }

  const kind& of_;
};

unexpected<catalog_error> indexes_unreadable(store::store_errc why) {
  return unexpected(catalog_error{{fmt::format("the indexes cannot be checked: {}", describe(why))}, false});
}

expected<void, catalog_error> fit_indexes_of(kind& of, actor_store& store, bool is_new_build) {
  const auto stored = store.load(catalog_shard, std::array{std::string{of.name}});
  if (!stored)
    return indexes_unreadable(stored.error());
  const auto layout = decode<kind_record>(stored->front().value_or("")).value_or(kind_record{});
  for (auto& each : of.indexes)
    each.since = unchanged_since(layout, each).value_or(0);
  if (!is_new_build || std::ranges::all_of(of.indexes, [](const auto& each) { return each.since == 0; }))
    return {};
  index_comparison comparison{of};
  for (shard_id shard = 0; shard < static_cast<shard_id>(shard_count); ++shard)
    if (const auto read = comparison.compare_shard(store, shard); !read) {
      if (read.error() != store::store_errc::record_damaged)
        return indexes_unreadable(read.error());
      comparison.give_up();
    }
  for (auto& each : of.indexes) {
    const auto found = comparison.changed.find(each.name);
    if (found != comparison.changed.end() && layout.version < of.version)
      each.since = 0;
    else if (found != comparison.changed.end() && !found->second.empty())
      return unexpected(
        catalog_error{{fmt::format("the index {} of the kind {} has changed, as it gives {} another value "
                                   "(write `static constexpr unsigned "
                                   "version = {};` in the kind, so that the index is filled again)",
                                   each.name, of.name, printable(found->second), of.version + 1)}});
  }
  return {};
}

} // namespace

expected<void, catalog_error> fit_indexes(std::vector<kind>& kinds, actor_store& store, bool is_new_build) {
  watch_for_crashes();
  for (auto& each : kinds)
    if (auto fit =
          each.indexes.empty() ? expected<void, catalog_error>{} : fit_indexes_of(each, store, is_new_build);
        !fit)
      return fit;
  return {};
}

} // namespace troupe::durable
