// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/store/feed_table.hpp"

#include "messages/codec/chunks_codec.hpp"
#include "messages/codec/packed.hpp"

#include <algorithm>

namespace troupe::chunks {
namespace {

constexpr std::size_t feed_news_max = 1'024; // Followers find further ones by polling.

} // namespace

void feed_table::load(const std::vector<store::value_store::collection_entry>& collections) {
  for (const auto& [id, expires, content] : collections) {
    if (id[0] != feed_kind && id[0] != unconfirmed_kind)
      continue;
    unpacker fields{content};
    digest feed{};
    std::ranges::copy(fields.raw(feed.size()), feed.begin());
    (id[0] == feed_kind ? highest_ : unconfirmed_)[feed] = fields.u64();
  }
}

store_result<> feed_table::note(std::span<const store::value_store::value> chunks) {
  for (const auto& chunk : chunks) {
    auto update = decode_update(chunk.data);
    if (!update)
      continue;
    const auto feed = update->feed();
    const auto known = highest_.find(feed);
    if (known != highest_.end() && known->second >= update->number)
      continue;
    if (known == highest_.end() && highest_.size() >= feeds_max) {
      const auto next = highest_.upper_bound(feed); // Ids are random, so this is any other feed.
      values_.discard(
        id_about(highest_.extract(next == highest_.end() ? highest_.begin() : next).key(), feed_kind));
    }
    if (auto done =
          values_.declare({id_about(feed, feed_kind), 0, packer{}.raw(feed).u64(update->number).take()});
        !done)
      return done;
    highest_[feed] = update->number;
    if (news_.size() < feed_news_max)
      news_.push_back(*std::move(update));
  }
  return {};
}

store_result<> feed_table::forget_withheld() {
  for (; !withheld_.empty(); withheld_.erase(withheld_.begin()))
    if (auto forgotten = values_.forget(*withheld_.begin()); !forgotten)
      return forgotten;
  return {};
}

/// Reads one update. If it is missing or damaged, returns an empty update, whose `number` is 0.
store_result<feed_update> feed_table::read(const digest& feed, std::uint64_t number) {
  const auto address = address_of_update(feed, number);
  const auto chunk = withholds(address) ? bytes{} : values_.read_all({&address, 1}, chunk_data_max);
  if (!chunk && chunk.error() != store::store_errc::record_damaged)
    return unexpected(chunk.error());
  return decode_update(chunk.value_or(bytes{})).value_or(feed_update{});
}

store_result<feed_update> feed_table::latest(const digest& feed) {
  const auto own = groups_.latest_update(feed);
  if (const auto known = highest_.find(feed); known != highest_.end()) {
    // The lower number is kept, so that the next question does not cost these lookups again.
    auto& number = known->second;
    for (const auto end = std::max(own, number - std::min(number, looked_back)); number > end; --number)
      if (auto update = read(feed, number); !update || update->number > 0)
        return update;
    number = std::min(number, own);
  }
  auto kept = own > 0 ? read(feed, own) : feed_update{};
  if (own > 0 && kept && kept->number == 0 && !withholds(address_of_update(feed, own)))
    return unexpected(store::store_errc::record_damaged);
  return kept;
}

store_result<std::vector<own_feed>> feed_table::latest_of_own() {
  std::vector<own_feed> feeds;
  for (const auto& [feed, number] : groups_.kept_feeds()) {
    if (pins_.is_foreign(feed))
      continue;
    auto update = read(feed, number);
    if (!update)
      return unexpected(update.error());
    feeds.push_back({feed, number, update->number > 0 ? std::optional{*std::move(update)} : std::nullopt});
  }
  return feeds;
}

store_result<> feed_table::set_unconfirmed(const digest& feed, std::uint64_t number) {
  const auto id = id_about(feed, unconfirmed_kind);
  if (number == 0)
    return unconfirmed_.erase(feed) > 0 ? values_.remove(id) : store_result<>{};
  unconfirmed_[feed] = number;
  return values_.declare({id, 0, packer{}.raw(feed).u64(number).take()});
}

store_result<std::vector<feed_update>> feed_table::unconfirmed() {
  std::vector<feed_update> updates;
  for (const auto& [feed, number] : unconfirmed_)
    if (auto update = number == groups_.latest_update(feed) ? read(feed, number) : feed_update{}; !update)
      return unexpected(update.error());
    else if (update->number > 0)
      updates.push_back(*std::move(update));
  return updates;
}

} // namespace troupe::chunks
