// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/store/pinned_feeds.hpp"

#include "messages/codec/chunks_codec.hpp"
#include "messages/codec/folder_listing.hpp"
#include "messages/codec/packed.hpp"

#include <algorithm>

namespace troupe::chunks {

digest overlay_file_in(const feed_update& update) {
  const auto path = folders::path_in_update(update.content).value_or("");
  const auto root = folders::file_address::parse(path.substr(0, path.find('/')));
  return root && root->store == folders::store_kind::overlay ? root->hash : digest{};
}

void pinned_feeds::load(const std::vector<store::value_store::collection_entry>& collections) {
  for (const auto& [id, expires, content] : collections) {
    if (id[0] != feed_pin_kind)
      continue;
    unpacker fields{content};
    pinned_feed found{};
    for (auto* hash : {&found.feed, &found.content, &found.complete})
      std::ranges::copy(fields.raw(hash->size()), hash->begin());
    found.number = fields.u64();
    found.is_own = fields.u8() != 0;
    feeds_[found.feed] = found;
  }
}

store_result<> pinned_feeds::save(const pinned_feed& changed) {
  packer fields;
  fields.raw(changed.feed).raw(changed.content).raw(changed.complete).u64(changed.number).u8(changed.is_own);
  return values_.declare({id_about(changed.feed, feed_pin_kind), 0, fields.take()}).map([&] {
    feeds_[changed.feed] = changed;
  });
}

/// An update that was kept before only gets its chunk back, if that is lost.
store_result<> pinned_feeds::add(const feed_update& update) {
  const auto* const kept = groups_.find_update(update.feed(), update.number);
  if (kept == nullptr)
    return store_.add_pinned(update);
  const auto chunk = encode_update(update);
  const store::value_store::value again{address_of_update(update.feed(), update.number), chunk};
  return values_.put(kept->id, 0, {}, {&again, 1}, store::writer::owner);
}

/// The pin of the file comes first. If the node ends before the feed's record follows, sweep() drops that
/// pin.
store_result<> pinned_feeds::move_on(pinned_feed pinned, const feed_update& to) {
  pinned.number = to.number;
  pinned.content = overlay_file_in(to);
  if (pinned.content == digest{} || groups_.pins().contains(pinned.content))
    return save(pinned);
  return groups_.save_pin(pinned.content, 0, true).and_then([&] { return save(pinned); });
}

store_result<std::optional<pinned_feed>> pinned_feeds::conclude(const digest& feed) {
  return sweep().and_then(store_.sync).map([&] { return std::optional{feeds_.at(feed)}; });
}

store_result<std::optional<pinned_feed>> pinned_feeds::pin(const feed_update& latest, bool is_own) {
  const auto feed = latest.feed();
  if (!feeds_.contains(feed) && feeds_.size() >= feeds_max)
    return std::nullopt;
  const auto before = feeds_.contains(feed) ? feeds_.at(feed) : pinned_feed{feed, is_own};
  // The record comes before the update. Without the record, that update would count as one of an own feed.
  return (latest.number >= before.number ? move_on(before, latest) : store_result<>{})
    .and_then([&] { return add(latest); })
    .and_then([&] { return conclude(feed); });
}

store_result<std::optional<pinned_feed>> pinned_feeds::keep(const digest& feed,
                                                            const std::vector<feed_update>& updates) {
  if (!feeds_.contains(feed))
    return std::nullopt;
  for (const auto& update : updates) {
    const auto done = add(update).and_then([&] {
      return update.number >= feeds_.at(feed).number ? move_on(feeds_.at(feed), update) : store_result<>{};
    });
    if (!done)
      return unexpected(done.error());
  }
  return conclude(feed);
}

store_result<bool> pinned_feeds::unpin(const digest& feed) {
  if (!feeds_.contains(feed))
    return false;
  return (is_foreign(feed) ? groups_.release_updates(feed) : store_result<>{})
    .and_then([&] { return values_.remove(id_about(feed, feed_pin_kind)); })
    .and_then([&] {
      feeds_.erase(feed);
      return sweep();
    })
    .and_then(store_.sync)
    .map([] { return true; });
}

store_result<std::vector<pinned_feed>> pinned_feeds::list() {
  if (const auto swept = sweep(); !swept && swept.error() != store::store_errc::no_space)
    return unexpected(swept.error());
  std::vector<pinned_feed> all;
  for (const auto& [feed, pinned] : feeds_)
    all.push_back(pinned);
  return all;
}

store_result<std::vector<std::uint64_t>> pinned_feeds::lacking(const digest& feed, std::uint64_t end) {
  std::vector<std::uint64_t> numbers;
  for (auto number = end; number-- > 1 && numbers.size() < lacking_max;)
    if (groups_.find_update(feed, number) == nullptr ||
        (values_.has_losses() && !values_.has(address_of_update(feed, number)).value_or(true)))
      numbers.push_back(number);
  return numbers;
}

bool pinned_feeds::needs(const digest& file) const {
  return std::ranges::any_of(
    feeds_, [&](const auto& each) { return each.second.content == file || each.second.complete == file; });
}

store_result<> pinned_feeds::unpin_file(const digest& file) {
  const auto known = groups_.pins().find(file);
  return known != groups_.pins().end() && needs(file) ? groups_.save_pin(file, known->second.chunks, true)
                                                      : store_.unpin(file);
}

store_result<> pinned_feeds::sweep() {
  std::set<digest> needed;
  for (auto [feed, pinned] : feeds_) {
    const auto file = groups_.pins().find(pinned.content);
    const bool is_complete = file != groups_.pins().end() && file->second.chunks == group_table::all_chunks;
    if (is_complete || pinned.complete == pinned.content) // A complete file can be damaged or removed later.
      pinned.complete = is_complete ? pinned.content : digest{};
    if (pinned != feeds_.at(feed))
      if (const auto saved = save(pinned); !saved)
        return saved;
    needed.insert({pinned.content, pinned.complete});
  }
  std::vector<digest> unneeded;
  for (const auto& [root, file] : groups_.pins())
    if (file.is_for_feeds && !needed.contains(root))
      unneeded.push_back(root);
  for (const auto& root : unneeded)
    if (const auto done = store_.unpin(root); !done)
      return done;
  return {};
}

} // namespace troupe::chunks
