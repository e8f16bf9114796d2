// SPDX-License-Identifier: BSD-3-Clause
// Implements the copy between two stores, on the caller's thread. A copy takes many commits, so it is not
// atomic. Instead it holds the leases of both stores to keep nodes out, and marks the target as unfinished
// until the last commit. The commit before that one marks the source of a move. Both markers name the copy,
// so that a move which is cut short between the two can be told from a second move of the same source.
#include "actors/durable/store/store_copy.hpp"
#include "actors/durable/flows/flow_records.hpp"

#include "actors/durable/indexes/index_records.hpp"
#include "actors/durable/store/claimed_store.hpp"

namespace troupe::durable {
namespace {

using copy_step = expected<void, explained>;

constexpr std::string_view moved_prefix = "moved by ";

expected<std::optional<std::string>, explained> marker_of(claimed_store& store) {
  auto marker = store.load(catalog_shard, unfinished_copy_key);
  return marker && *marker == "" ? store.failure("its catalog is damaged") : marker;
}

/// Returns the name of this copy, which is that of the earlier one if this one completes a move.
expected<std::string, explained> name_of_copy(claimed_store& source, claimed_store& target,
                                              const std::string& owner, copy_mode mode) {
  const auto marker = marker_of(source);
  if (!marker)
    return unexpected(marker.error());
  if (*marker && !(*marker)->starts_with(moved_prefix))
    return source.failure("it is an unfinished copy");
  if (!*marker || mode == copy_mode::clone)
    return owner;
  return marker_of(target).and_then([&](const auto& begun) -> expected<std::string, explained> {
    if (begun != (*marker)->substr(moved_prefix.size()))
      return source.failure(
        "its actors have been moved already (to copy their old states, give --keep-source)");
    return *begun;
  });
}

/// Fails if the source's catalog is empty. Otherwise a mistyped source would give an empty copy, and no
/// error.
copy_step require_kinds(claimed_store& source) {
  bool has_kinds = false;
  const auto read = source.each_page(catalog_shard, [&](const record_changes&) {
    has_kinds = true;
    return copy_step{};
  });
  return !read || has_kinds ? read : source.failure("no program with durable actors has run on it");
}

/// Prepares the target, so that it holds only the marker of an unfinished copy. Records are only erased if
/// that marker was there before, as they could otherwise be somebody's actors.
copy_step clear_target(claimed_store& target, const std::string& copy) {
  const auto is_unfinished =
    marker_of(target).map([](const auto& marker) { return marker && !marker->starts_with(moved_prefix); });
  if (!is_unfinished)
    return unexpected(is_unfinished.error());
  for (const auto shard : all_stored_shards()) {
    const auto cleared = target.each_page(shard, [&](record_changes records) -> copy_step {
      if (!*is_unfinished)
        return target.failure("it has durable actors, or a program has run on it (name an empty one)");
      for (auto& [key, value] : records)
        if (key != unfinished_copy_key)
          value.reset();
      return target.commit(shard, std::move(records)).and_then([&] { return target.renew(); });
    });
    if (!cleared)
      return cleared;
  }
  return target.commit(catalog_shard, {{unfinished_copy_key, copy}});
}

} // namespace

std::string objection_to_copied(std::string_view marker) {
  return marker.starts_with(moved_prefix)
           ? "the actors of this store were moved to another one by `durable copy` (use that one, or run the "
             "command again if it was cut short; `durable copy --keep-source` makes a clone that can serve)"
           : "the store has an unfinished copy of durable actors (run `durable copy` again)";
}

expected<std::uint64_t, explained> copy_store(actor_store& source, actor_store& target,
                                              const std::string& owner,
                                              const std::function<void(std::size_t)>& progress,
                                              copy_mode mode) {
  // The two sides claim under different names, so the second claim fails if source and target are the same
  // store.
  claimed_store from{source, "source", owner + "-source"};
  claimed_store to{target, "target", owner + "-target"};
  const auto copy = from.claim().and_then([&] { return to.claim(); }).and_then([&] {
    return name_of_copy(from, to, owner, mode);
  });
  if (!copy)
    return unexpected(copy.error());
  auto step = require_kinds(from).and_then([&] { return clear_target(to, *copy); });
  std::uint64_t actors = 0;
  const auto renew_both = [&] { return from.renew().and_then([&] { return to.renew(); }); };
  for (const auto shard : all_stored_shards())
    step = step.and_then([&] {
      return from.each_page(shard, [&](record_changes records) {
        if (shard == catalog_shard)
          records.erase(unfinished_copy_key);
        for (const auto& [key, value] : records) {
          actors += shard < shard_count && key.front() == actor_prefix ? 1U : 0U;
          progress(key.size() + value->size());
        }
        return to.commit(shard, std::move(records)).and_then(renew_both);
      });
    });
  if (const auto raised = step ? target.raise_format() : actor_store::result<>{}; !raised)
    return to.failure(describe(raised.error()));
  // The markers change last, and only after a renewal has shown that no other process has had either store.
  return step.and_then(renew_both)
    .and_then([&] {
      return mode == copy_mode::clone
               ? copy_step{}
               : from.commit(catalog_shard, {{unfinished_copy_key, std::string{moved_prefix} + *copy}}, true);
    })
    .and_then([&] { return to.commit(catalog_shard, {{unfinished_copy_key, std::nullopt}}); })
    .map([&] { return actors; });
}

} // namespace troupe::durable
