// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/broadcast/operation_ids.hpp"

#include "messages/crypto/short_hash.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <ranges>

namespace troupe::brb {
namespace {

/// A checkpoint's state needs the rest of store::record_changes_max. What has no room waits for the next one.
constexpr std::size_t saved_bytes_max = 8U << 20U;
constexpr std::size_t erased_slots_max = 100'000;

/// The record under the sequence number 0 has no ids. It names the last slot that has expired.
bytes key_of_slot(std::uint64_t sequence) {
  return to_bytes(as_bytes(fmt::format("ids/{:016x}", sequence)));
}

} // namespace

named_operation name_of(const command& what) {
  named_operation name{};
  std::copy_n(sha256(as_bytes(what.id)).begin(), name.id.size(), name.id.begin());
  // This hash only has to catch a caller's mistake. The hash of each word is the key for the next one.
  const auto add = [&name](std::string_view word) {
    short_hash_key key{};
    std::ranges::copy(name.command, key.begin());
    name.command = std::bit_cast<command_hash>(short_hash(as_bytes(word), key));
  };
  add(what.action);
  std::ranges::for_each(what.arguments, add);
  return name;
}

// ---- starting

// Whatever cannot be read leaves a gap, as the log always has the newest slot.
void operation_ids::load(store::record_store& from) {
  const auto first = key_of_slot(0);
  for (auto next = first;; next.push_back(0)) {
    const auto page = from.scan(next, key_of_slot(UINT64_MAX), saved_bytes_max);
    if (!page || page->empty())
      return;
    for (const auto& stored : *page) {
      const auto read = decode_promise(stored.value, {});
      const auto* const ids = read ? std::get_if<named_promise>(&*read) : nullptr;
      if (ids == nullptr)
        continue;
      if (stored.key == first) {
        expired_up_to_ = ids->sequence;
      } else if (ids->sequence <= expired_up_to_) {
        to_erase_.push_back(ids->sequence);
      } else {
        remember(*ids);
        slots_.at(ids->sequence).is_stored = true;
      }
    }
    next = page->back().key;
  }
}

void operation_ids::remember(const named_promise& what) {
  if (what.sequence <= expired_up_to_)
    return;
  auto& known = slots_[what.sequence];
  if (known.is_stored)
    return;
  unlist(std::exchange(known.ids, what).all, what.sequence);
  for (const auto& [id, command] : what.all)
    if (auto& listed = *index_.try_emplace(id).first; listed.sequence <= what.sequence)
      listed = {what.sequence, command};
}

void operation_ids::remember(const inherited_promise& what) {
  inherited_since_ = what.since_ms;
  has_all_inherited_ = has_all_inherited_ || what.is_last;
  given_up_ = std::max(given_up_, what.given_up);
  for (const auto& one : what.all)
    if (one.id > last_inherited()) {
      inherited_.push_back(one);
      index_.try_emplace(one.id, entry{0, one.command});
    }
}

void operation_ids::look_for_gaps() {
  for (const auto& [sequence, known] : slots_)
    if (known.ids.previous > expired_up_to_ && !slots_.contains(known.ids.previous))
      after_gap_ = sequence;
}

// ---- questions

named_promise operation_ids::promise_for(std::uint64_t sequence, std::vector<named_operation> all) const {
  const auto next = slots_.lower_bound(sequence);
  return {sequence, next == slots_.begin() ? 0 : std::prev(next)->first, 0, std::move(all)};
}

std::vector<std::uint64_t> operation_ids::slots_after(std::uint64_t sequence) const {
  std::vector<std::uint64_t> found;
  for (auto at = slots_.upper_bound(sequence); at != slots_.end(); ++at)
    if (!at->second.ids.all.empty())
      found.push_back(at->first);
  return found;
}

std::vector<named_operation> operation_ids::sorted_up_to(std::uint64_t sequence) const {
  auto all = inherited_;
  for (auto at = slots_.begin(); at != slots_.upper_bound(sequence); ++at)
    all.append_range(at->second.ids.all);
  // An id that has come twice keeps its later command.
  std::ranges::reverse(all);
  std::ranges::stable_sort(all, {}, &named_operation::id);
  all.erase(std::ranges::unique(all, {}, &named_operation::id).begin(), all.end());
  return all;
}

// ---- expiring

void operation_ids::on_delivered(std::uint64_t sequence, std::uint64_t now_ms) {
  for (auto at = slots_.upper_bound(delivered_up_to_); at != slots_.end() && at->first <= sequence; ++at)
    if (!at->second.is_stored)
      at->second.ids.delivered_ms = now_ms;
  delivered_up_to_ = std::max(delivered_up_to_, sequence);
}

void operation_ids::expire(std::uint64_t delivered_before_ms) {
  if (inherited_since_ && *inherited_since_ < delivered_before_ms) {
    unlist(std::exchange(inherited_, {}), 0);
    has_all_inherited_ = true;
  }
  for (; !slots_.empty(); slots_.erase(slots_.begin())) {
    const auto& oldest = slots_.begin()->second.ids;
    if (oldest.sequence > delivered_up_to_ || oldest.delivered_ms >= delivered_before_ms)
      return;
    unlist(oldest.all, oldest.sequence);
    to_erase_.push_back(expired_up_to_ = oldest.sequence);
  }
}

// After its expiry, an id may have come again in a later slot.
void operation_ids::unlist(std::span<const named_operation> ids, std::uint64_t sequence) {
  for (const auto& one : ids)
    if (const auto* listed = find(one.id); listed != nullptr && listed->sequence == sequence)
      index_.erase(one.id);
}

// ---- saving

operation_ids::saving operation_ids::to_save() const {
  saving made{.changes = {}, .up_to = std::max(saved_up_to_, expired_up_to_)};
  made.keeps_inherited = !has_all_inherited_ || !inherited_.empty();
  for (const auto sequence : to_erase_ | std::views::take(erased_slots_max))
    made.changes.push_back({key_of_slot(made.erased_up_to = sequence), std::nullopt});
  if (!to_erase_.empty())
    made.changes.push_back({key_of_slot(0), encode(promise{named_promise{.sequence = expired_up_to_}})});
  std::size_t size = 0;
  for (auto at = slots_.upper_bound(saved_up_to_);
       at != slots_.end() && at->first <= delivered_up_to_ && size < saved_bytes_max; ++at) {
    made.up_to = at->first;
    if (at->second.is_stored)
      continue;
    made.changes.push_back({key_of_slot(at->first), encode(promise{at->second.ids})});
    size += made.changes.back().key.size() + made.changes.back().value->size();
  }
  return made;
}

void operation_ids::on_saved(std::uint64_t up_to, std::uint64_t erased_up_to) {
  saved_up_to_ = std::max(saved_up_to_, up_to);
  to_erase_.erase(to_erase_.begin(), std::ranges::upper_bound(to_erase_, erased_up_to));
}

} // namespace troupe::brb
