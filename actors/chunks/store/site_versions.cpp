// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/store/site_versions.hpp"

#include "actors/chunks/store/pinned_feeds.hpp"
#include "messages/codec/packed.hpp"

namespace troupe::chunks {
namespace {

constexpr std::size_t removed_versions_max = 1'024;

digest version_id(const digest& file, const digest& feed) {
  return id_about(sha256({file, feed}), version_kind);
}

} // namespace

void site_versions::load(const std::vector<store::value_store::collection_entry>& collections) {
  for (const auto& [id, expires, content] : collections) {
    if (id[0] != version_kind)
      continue;
    unpacker fields{content};
    file_and_feed key;
    for (auto* const field : {&key.first, &key.second})
      std::ranges::copy(fields.raw(field->size()), field->begin());
    versions_[key] = {key.first, fields.u64(), fields.u8() != 0};
  }
}

store_result<> site_versions::save(const digest& feed, const site_version& changed) {
  packer fields;
  fields.raw(changed.address).raw(feed).u64(changed.update).u8(changed.is_users ? 1 : 0);
  return values_.declare({version_id(changed.address, feed), 0, fields.take()}).map([&] {
    versions_[{changed.address, feed}] = changed;
  });
}

store_result<> site_versions::erase(const file_and_feed& which) {
  return values_.remove(version_id(which.first, which.second)).map([&] { versions_.erase(which); });
}

std::vector<digest> site_versions::feeds_of(const digest& file) const {
  std::vector<digest> feeds;
  for (auto at = versions_.lower_bound({file, {}}); at != versions_.end() && at->first.first == file; ++at)
    feeds.push_back(at->first.second);
  return feeds;
}

// ---- who wants a file

store_result<> site_versions::note_upload(const digest& file, const digest& feed, bool was_kept) {
  std::erase_if(removed_, [&](const file_and_feed& one) { return one.first == file; });
  if (feed == digest{})
    return note_users(file);
  if (versions_.contains({file, feed}))
    return {};
  const auto others = feeds_of(file);
  return save(feed, {file, 0, others.empty() ? was_kept : versions_.at({file, others.front()}).is_users});
}

store_result<> site_versions::note_users(const digest& file) {
  for (const auto& feed : feeds_of(file))
    if (const auto done = save(feed, {file, versions_.at({file, feed}).update, true}); !done)
      return done;
  return {};
}

store_result<bool> site_versions::reserve(const feed_update& next) {
  reserved_ = {overlay_file_in(next), next.feed()};
  return !std::ranges::contains(removed_, reserved_);
}

store_result<> site_versions::note_update(const feed_update& update) {
  const auto file = overlay_file_in(update);
  const auto feeds = feeds_of(file);
  if (feeds.empty())
    return {};
  return save(update.feed(), {file, update.number, versions_.at({file, feeds.front()}).is_users})
    .and_then([&] { return store_.reclaim(file); })
    .map([this] { reserved_ = {}; });
}

store_result<> site_versions::forget(const digest& file) {
  for (const auto& feed : feeds_of(file))
    if (const auto done = erase({file, feed}); !done)
      return done;
  return {};
}

// ---- the versions of a feed

store_result<std::vector<site_version>> site_versions::list(const digest& feed) {
  std::vector<site_version> all;
  for (const auto& [key, one] : versions_)
    if (key.second == feed)
      all.push_back(one);
  std::ranges::stable_sort(all, std::greater{}, &site_version::update);
  return all;
}

store_result<std::vector<site_version>> site_versions::trim(const digest& feed, std::size_t keep,
                                                            const digest& spared, bool keeps_here) {
  std::vector<site_version> dropped;
  for (std::size_t newer = 0; const auto& one : list(feed).value()) {
    const auto& file = one.address;
    if ((one.update > 0 && newer++ < keep) || file == spared || file == reserved_.first ||
        store_.is_in_use(feed, file))
      continue;
    const bool deletes = !one.is_users && feeds_of(file).size() == 1;
    if (keeps_here && one.update > 0) {
      if (deletes)
        store_.end_claims(file);
      continue;
    }
    if (const auto done = deletes ? store_.remove(file).map([](bool) {}) : erase({file, feed}); !done)
      return unexpected(done.error());
    if (deletes)
      removed_.emplace_front(file, feed);
    removed_.resize(std::min(removed_.size(), removed_versions_max));
    dropped.push_back(one);
  }
  return dropped;
}

} // namespace troupe::chunks
