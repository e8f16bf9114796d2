// SPDX-License-Identifier: BSD-3-Clause
#include "messages/coding/log_tree.hpp"

#include "messages/types/assert.hpp"

#include <algorithm>
#include <array>
#include <bit>

namespace troupe::coding {

digest leaf_digest(byte_view data) {
  constexpr std::array<std::uint8_t, 1> mark{0};
  return sha256({mark, data});
}

digest node_digest(const digest& left, const digest& right) {
  constexpr std::array<std::uint8_t, 1> mark{1};
  return sha256({mark, left, right});
}

bool is_in_tree(const digest& root, digest leaf, std::uint64_t index, std::uint64_t size,
                std::span<const digest> path) {
  if (index >= size)
    return false;
  for (auto last = size - 1; last > 0; last /= 2, index /= 2) {
    if (index % 2 == 0 && index == last)
      continue; // the odd last node moves up unchanged
    if (path.empty())
      return false;
    leaf = index % 2 == 0 ? node_digest(leaf, path.front()) : node_digest(path.front(), leaf);
    path = path.subspan(1);
  }
  return path.empty() && leaf == root;
}

void log_frontier::append(digest leaf, const std::function<void(std::size_t, const digest&)>& completed) {
  TROUPE_ASSERT(std::ssize(peaks) == std::popcount(size));
  std::size_t height = 0;
  for (auto before = size++; before % 2 == 1; before /= 2) {
    leaf = node_digest(peaks.back(), leaf);
    peaks.pop_back();
    if (completed)
      completed(++height, leaf);
  }
  peaks.push_back(leaf);
}

digest log_frontier::root() const {
  if (peaks.empty())
    return sha256(byte_view{});
  auto node = peaks.back();
  for (auto left = peaks.rbegin() + 1; left != peaks.rend(); ++left)
    node = node_digest(*left, node);
  return node;
}

void log_tree::append(const digest& leaf) {
  frontier_.append(leaf, [this](std::size_t height, const digest& node) {
    if (height < kept_height)
      return;
    levels_.resize(std::max(levels_.size(), height - kept_height + 1));
    levels_[height - kept_height].push_back(node);
  });
}

digest log_tree::subtree(std::uint64_t first, std::uint64_t count, const leaf_reader& leaves) const {
  if (count == 1)
    return leaves(first);
  const auto height = static_cast<std::size_t>(std::countr_zero(count));
  if (std::has_single_bit(count) && height >= kept_height)
    return levels_[height - kept_height][first / count];
  const auto half = std::bit_floor(count - 1);
  const auto left = subtree(first, half, leaves); // so the leaves are read in order
  return node_digest(left, subtree(first + half, count - half, leaves));
}

log_frontier log_tree::frontier(std::uint64_t size, const leaf_reader& leaves) const {
  TROUPE_ASSERT(size <= frontier_.size);
  log_frontier earlier;
  while (earlier.size < size) {
    const auto count = std::bit_floor(size - earlier.size);
    earlier.peaks.push_back(subtree(earlier.size, count, leaves));
    earlier.size += count;
  }
  return earlier;
}

std::vector<digest> log_tree::path(std::uint64_t index, std::uint64_t size, const leaf_reader& leaves) const {
  TROUPE_ASSERT(index < size && size <= frontier_.size);
  std::vector<digest> siblings;
  for (std::uint64_t width = 1; width < size; width *= 2)
    if (const auto first = ((index / width) ^ 1U) * width; first < size)
      siblings.push_back(subtree(first, std::min(width, size - first), leaves));
  return siblings;
}

} // namespace troupe::coding
