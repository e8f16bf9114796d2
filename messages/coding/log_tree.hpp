// SPDX-License-Identifier: BSD-3-Clause
// The hash tree of a log that only grows, as in RFC 6962 2.1. A leaf is SHA-256(00 || data), and a node
// SHA-256(01 || left || right). Pure.
#pragma once

#include "messages/crypto/sha256.hpp"

#include <functional>
#include <span>
#include <vector>

namespace troupe::coding {

digest leaf_digest(byte_view data);
digest node_digest(const digest& left, const digest& right);

/// Whether `leaf` is number `index` of the `size` leaves below `root`. `path`: the siblings, from the leaf
/// up.
bool is_in_tree(const digest& root, digest leaf, std::uint64_t index, std::uint64_t size,
                std::span<const digest> path);

/// All that is needed to go on with a log, without its leaves.
struct log_frontier {
  std::uint64_t size = 0;
  /// The roots of the full subtrees, from the left. There must be one for each bit that is set in `size`.
  std::vector<digest> peaks = {};

  /// `completed` gets each new node with its height, which is 1 above the leaves.
  void append(digest leaf, const std::function<void(std::size_t, const digest&)>& completed = nullptr);
  digest root() const;
};

/// Takes about one byte for each leaf, as it only keeps the upper nodes. It computes the others from at most
/// 128 leaves, which the caller provides.
class log_tree {
public:
  using leaf_reader = std::function<digest(std::uint64_t index)>;

  void append(const digest& leaf);
  std::uint64_t size() const { return frontier_.size; }

  // Of the log as it was with `size` leaves:
  log_frontier frontier(std::uint64_t size, const leaf_reader& leaves) const;
  std::vector<digest> path(std::uint64_t index, std::uint64_t size, const leaf_reader& leaves) const;

private:
  static constexpr std::size_t kept_height = 6;

  digest subtree(std::uint64_t first, std::uint64_t count, const leaf_reader& leaves) const;

  log_frontier frontier_;
  std::vector<std::vector<digest>> levels_; // from kept_height up
};

} // namespace troupe::coding
