// SPDX-License-Identifier: BSD-3-Clause
// What a chunk_store keeps for its users: uploaded chunks that no other node has, and pinned files.
#include "actors/chunks/chunk_store.hpp"

#include "messages/codec/packed.hpp"

#include <algorithm>

namespace troupe::chunks {
namespace {

constexpr auto all_chunks = ~std::uint64_t{0};

} // namespace

digest chunk_store::pin_id(digest root) {
  root[0] = pin_kind;
  return root;
}

// ---- uploads

/// Whether an upload that has not ended needs some of its chunks, or no other node has them yet.
bool chunk_store::is_needed(const digest& id, stored_group& which) {
  if (!which.upload.expired() || (which.file && !is_copied(id, which)))
    return true;
  if (found_.empty())
    return false;
  const auto part = in_->part(id, 0);
  if (!part || !*part)
    return false; // its list is damaged
  const auto has_some_of = [&](const auto& found) {
    return !found.first.expired() && std::ranges::any_of((*part)->entries, [&](const auto& entry) {
      return found.second.contains(entry.key);
    });
  };
  const auto by = std::ranges::find_if(found_, has_some_of);
  if (by == found_.end())
    return false;
  which.upload = by->first; // so that the list is not read again
  return true;
}

expected<void, store::store_errc> chunk_store::keep_uploaded(const digest& file) {
  // Only other files may keep the chunks that were here before. So this file lists them, too, unless other
  // nodes have everything.
  if (const auto found = found_.find(upload_); found != found_.end() && only_here() > 0) {
    auto unlisted = found->second;
    for (const auto& [id, how] : groups_)
      if (how.file == file) // it was uploaded before
        if (const auto part = in_->part(id, 0); part && *part)
          for (const auto& entry : (*part)->entries)
            unlisted.erase(entry.key);
    const std::vector<digest> all{unlisted.begin(), unlisted.end()};
    if (const auto done = add_again(all, std::nullopt); !done)
      return done;
  }
  for (auto& [id, how] : groups_) {
    // Not those of other uploads, which may still fail.
    const bool is_own = !how.upload.owner_before(upload_) && !upload_.owner_before(how.upload);
    if (!is_own || how.file || how.is_pinned || is_copied(id, how))
      continue;
    if (const auto done = in_->declare({id, 0, packer{}.raw(file).u64(how.last).take()}); !done)
      return done;
    how.file = file;
  }
  return {};
}

expected<bool, store::store_errc> chunk_store::release_uploaded(const digest& file) {
  bool was_kept = false;
  for (auto& [id, how] : groups_) {
    if (how.file != file)
      continue;
    if (const auto done = in_->declare({id, 0, {}}); !done)
      return unexpected(done.error());
    how.file.reset();
    was_kept = true;
  }
  return was_kept;
}

expected<bool, store::store_errc> chunk_store::let_go(const digest& file) {
  const bool is_pinned = pins_.contains(file);
  return release_uploaded(file).and_then([&](bool was_uploaded) {
    return unpin(file).and_then([&] { return sync(); }).map([&] { return is_pinned || was_uploaded; });
  });
}

// ---- pins on the disk

/// Call it when the groups are known. If some of them were lost, or the record itself, the file counts as not
/// pinned yet.
void chunk_store::load_pin(byte_view from) {
  unpacker fields{from};
  digest root{};
  std::ranges::copy(fields.raw(root.size()), root.begin());
  auto& how = pins_[root];
  const auto chunks = fields.u64();
  if (how.groups.size() >= fields.u64())
    how.chunks = chunks;
}

chunk_store::result chunk_store::save_pin(const digest& root, pin_state& how, std::uint64_t chunks) {
  packer out;
  out.raw(root).u64(chunks).u64(how.groups.size());
  return in_->declare({pin_id(root), 0, out.take()}).map([&] { how.chunks = chunks; });
}

/// After damage, files that may have lost chunks are pinned from the start again.
chunk_store::result chunk_store::check_pins() {
  bool has_checked_all = true;
  for (auto& [root, how] : pins_) {
    if (!how.upload.expired()) { // it would take a new start for an unpin
      has_checked_all = false;
      continue;
    }
    bool is_whole = true;
    for (const auto& group : std::vector(how.groups)) {
      const auto part = in_->part(group, 0);
      if (!part)
        return unexpected(part.error());
      is_whole = is_whole && *part && in_->has_all_of(**part);
      if (!*part && in_->remove(group)) { // its list never comes back
        groups_.erase(group);
        std::erase(how.groups, group);
      }
    }
    if (const auto done = is_whole ? result{} : save_pin(root, how, 0); !done)
      return done;
  }
  if (has_checked_all)
    pins_checked_at_ = in_->forgotten();
  return {};
}

// ---- changes of pins

expected<void, store::store_errc> chunk_store::begin_pin(const digest& root) {
  const auto [known, is_new] = pins_.try_emplace(root);
  if (!is_new)
    return {};
  const auto done = save_pin(root, known->second, 0).and_then([&] { return sync(); });
  if (!done)
    pins_.erase(known);
  return done;
}

expected<bool, store::store_errc> chunk_store::pin(const digest& root, std::uint64_t first,
                                                   std::span<const digest> chunks) {
  const auto known = pins_.find(root);
  if (known == pins_.end() || first > known->second.chunks)
    return false;
  auto& how = known->second;
  how.upload = upload_;
  const auto end = first + chunks.size();
  if (end <= how.chunks) { // by an earlier upload, or by another one at the same time
    found_.erase(upload_);
    return true;
  }
  return add_again(chunks, root).and_then([&] { return save_pin(root, how, end); }).map([] { return true; });
}

expected<bool, store::store_errc> chunk_store::end_pin(const digest& root, std::uint64_t count) {
  const auto known = pins_.find(root);
  if (known == pins_.end() || known->second.chunks < count)
    return false;
  return save_pin(root, known->second, all_chunks).map([] { return true; });
}

expected<void, store::store_errc> chunk_store::unpin(const digest& root) {
  const auto known = pins_.find(root);
  if (known == pins_.end())
    return {};
  auto& how = known->second;
  // First, so that the file never counts as complete without some of its groups.
  if (const auto done = in_->remove(pin_id(root)); !done)
    return done;
  how.chunks = 0;
  for (auto& groups = how.groups; !groups.empty(); groups.pop_back()) {
    if (const auto done = in_->declare({groups.back(), 0, {}}); !done)
      return done;
    groups_.at(groups.back()).is_pinned = false;
  }
  pins_.erase(known);
  return sync();
}

expected<void, store::store_errc> chunk_store::give_up_pin(const digest& root) {
  const auto known = pins_.find(root);
  const bool is_complete = known != pins_.end() && known->second.chunks == all_chunks;
  return is_complete ? expected<void, store::store_errc>{} : unpin(root);
}

std::uint64_t chunk_store::pinned_chunks(const digest& root) const {
  const auto known = pins_.find(root);
  return known == pins_.end() || known->second.chunks == all_chunks ? 0 : known->second.chunks;
}

std::vector<chunk_store::pinned_file> chunk_store::pinned() const {
  std::vector<pinned_file> made;
  for (const auto& [root, how] : pins_)
    made.push_back({root, how.chunks == all_chunks, !how.upload.expired()});
  return made;
}

} // namespace troupe::chunks
