// SPDX-License-Identifier: BSD-3-Clause
#include "tools/cli/content_root.hpp"

#include "messages/codec/manifest.hpp"
#include "messages/coding/block_tree.hpp"

#include <unistd.h>

#include <algorithm>
#include <bit>
#include <span>

namespace troupe::cli {
namespace {

/// The root of a tree with so many leaves, from its last leaf and the proof of that.
digest root_above(const digest& last, std::uint64_t leaves, std::span<const digest> path) {
  return blocks::root_of_range({&last, 1}, 0, leaves - 1, leaves, path.first(blocks::tree_depth(leaves)))
    .value();
}

} // namespace

void content_root::add(byte_view more) {
  if (in_overlay_)
    return chunks_.add(more);
  while (!more.empty()) {
    if (block_.size() == blocks::block_size)
      end_block();
    const auto some = more.first(std::min(more.size(), blocks::block_size - block_.size()));
    block_.insert(block_.end(), some.begin(), some.end());
    more = more.subspan(some.size());
  }
}

digest content_root::finish() {
  return in_overlay_ ? chunks_.finish() : root_above(blocks::hash_block(block_), before_ + 1, path_);
}

digest content_root::finish_entry() {
  return in_overlay_ ? finish()
                     : blocks::id_of({finish(), before_ * blocks::block_size + block_.size()}).hash;
}

bool content_root::add_from(int file, std::uint64_t size) {
  bytes piece(std::min<std::uint64_t>(size, blocks::block_size));
  for (std::uint64_t at = 0; at < size;) {
    const auto got = ::pread(file, piece.data(), piece.size(), static_cast<off_t>(at));
    if (got <= 0)
      return false;
    add(byte_view{piece}.first(static_cast<std::size_t>(got)));
    at += static_cast<std::uint64_t>(got);
  }
  return true;
}

/// The block completes a full tree, whose root takes the place of the lower levels.
void content_root::end_block() {
  const auto level = static_cast<std::size_t>(std::countr_one(before_));
  const auto leaf = blocks::hash_block(block_);
  path_[level] = level == 0 ? leaf : root_above(leaf, std::uint64_t{1} << level, path_);
  std::fill_n(path_.begin(), level, digest{});
  block_.clear();
  ++before_;
}

} // namespace troupe::cli
