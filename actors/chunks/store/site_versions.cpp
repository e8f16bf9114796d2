// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/store/site_versions.hpp"

#include "actors/chunks/store/pinned_feeds.hpp"
#include "messages/codec/packed.hpp"

namespace troupe::chunks {
namespace {

constexpr std::size_t removed_versions_max = 1'024;
constexpr std::uint32_t usual_keep = 3;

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
    versions_[key] = {
      key.first, fields.u64(), {fields.u8() != 0, fields.u8() != 0}, fields.u64(), fields.u32()};
  }
}

store_result<> site_versions::save(const digest& feed, const site_version& changed) {
  packer fields;
  fields.raw(changed.address)
    .raw(feed)
    .u64(changed.update)
    .u8(changed.wishes.is_put ? 1 : 0)
    .u8(changed.wishes.is_pinned ? 1 : 0);
  fields.u64(changed.number).u32(changed.keep);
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

store_result<> site_versions::note_upload(const digest& file, const digest& feed, user_wishes before) {
  std::erase_if(removed_, [&](const file_and_feed& one) { return one.first == file; });
  if (feed == digest{})
    return set_wish(file, &user_wishes::is_put, true);
  const auto others = feeds_of(file);
  const auto known = versions_.find({file, feed});
  auto uploaded =
    known != versions_.end()
      ? known->second
      : site_version{file, 0, others.empty() ? before : versions_.at({file, others.front()}).wishes};
  uploaded.is_new = true;
  uploaded.upload = ++uploads_;
  return save(feed, uploaded);
}

store_result<> site_versions::note_pin(const digest& file, bool is_pinned) {
  if (is_pinned)
    std::erase_if(removed_, [&](const file_and_feed& one) { return one.first == file; });
  return set_wish(file, &user_wishes::is_pinned, is_pinned);
}

store_result<> site_versions::set_wish(const digest& file, bool user_wishes::* which, bool to) {
  for (const auto& feed : feeds_of(file)) {
    auto changed = versions_.at({file, feed});
    if (std::exchange(changed.wishes.*which, to) != to)
      if (const auto done = save(feed, changed); !done)
        return done;
  }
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
  const auto known = versions_.find({file, update.feed()});
  auto live = known != versions_.end() ? known->second
                                       : site_version{file, 0, versions_.at({file, feeds.front()}).wishes};
  if (std::exchange(live.is_new, false) || live.number == 0)
    live.number = update.number;
  live.update = update.number;
  return save(update.feed(), live).and_then([&] { return store_.reclaim(file); }).map([this] {
    reserved_ = {};
  });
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
  std::ranges::stable_sort(all, std::greater{},
                           [](const site_version& one) { return std::pair{one.update, one.upload}; });
  return all;
}

/// Each version has the remembered number, so it lasts as long as any of them does.
store_result<std::uint32_t> site_versions::number_to_keep(const digest& feed, const trim_options& options) {
  auto all = list(feed).value();
  std::uint32_t remembered = 0;
  for (const auto& one : all)
    remembered = std::max(remembered, one.keep);
  remembered = options.remembers ? options.keep.value_or(remembered) : remembered;
  for (auto& one : all)
    if (std::exchange(one.keep, remembered) != remembered)
      if (const auto done = save(feed, one); !done)
        return unexpected(done.error());
  return options.keep.value_or(remembered > 0 ? remembered : usual_keep);
}

store_result<std::vector<site_version>> site_versions::trim(const digest& feed, const trim_options& options) {
  const auto keep = number_to_keep(feed, options);
  if (!keep)
    return unexpected(keep.error());
  const auto spared = versions_.find({options.spared, feed});
  const auto last_upload = spared == versions_.end() ? uploads_ : spared->second.upload;
  std::vector<site_version> dropped;
  for (std::size_t newer = 0; const auto& one : list(feed).value()) {
    const auto& file = one.address;
    const bool stays = options.abandoned != digest{} ? file != options.abandoned || one.update > 0
                       : one.update > 0              ? newer++ < *keep
                                                     : one.upload > last_upload;
    if (stays || file == options.spared || is_needed(feed, file))
      continue;
    if (options.keeps_here && one.update > 0) {
      if (is_only_version(one))
        store_.end_claims(file);
      continue;
    }
    if (const auto done = is_only_version(one) ? drop(feed, file) : erase({file, feed}); !done)
      return unexpected(done.error());
    dropped.push_back(one);
  }
  return dropped;
}

bool site_versions::is_needed(const digest& feed, const digest& file) const {
  return file == reserved_.first || store_.is_in_use(feed, file);
}

/// Whether the file is only kept as a version of one feed.
bool site_versions::is_only_version(const site_version& one) const {
  return !one.wishes.is_put && !one.wishes.is_pinned && feeds_of(one.address).size() == 1;
}

std::vector<digest> site_versions::dispensable(const digest& feed) {
  std::vector<digest> files;
  for (const auto& one : list(feed).value())
    if (is_only_version(one) && !is_needed(feed, one.address))
      files.push_back(one.address);
  std::ranges::reverse(files);
  return files;
}

store_result<> site_versions::drop(const digest& feed, const digest& file) {
  return store_.remove(file).map([&](bool) {
    removed_.emplace_front(file, feed);
    removed_.resize(std::min(removed_.size(), removed_versions_max));
  });
}

} // namespace troupe::chunks
