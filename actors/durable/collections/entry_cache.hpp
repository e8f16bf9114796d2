// SPDX-License-Identifier: BSD-3-Clause
// What a shard knows of the entries in its store, including which keys have no entry. Without that knowledge,
// no range could be read from memory. Handlers read the cache on their own threads while the shard goes on,
// so it is thread-safe.
#pragma once

#include "actors/durable/store/entries.hpp"

#include <mutex>

namespace troupe::durable {

class entry_cache {
public:
  using shared_value = std::shared_ptr<const std::string>;
  /// Says that `key` has this value, and that no further entry comes before `until`.
  struct interval {
    std::string key;
    std::string until;
    shared_value value = nullptr; ///< Null if `key` has no entry either.
  };

  /// Replaces what was known about these keys.
  void insert(interval known);
  /// Returns the interval that has `key`. With `is_backward`, returns the one that has the keys just below
  /// it.
  std::optional<interval> find(const std::string& key, bool is_backward);
  /// Drops intervals until the rest has at most this size. Those that were read recently go last.
  void limit(std::size_t bytes_max);
  std::size_t bytes() const { return bytes_; } ///< Only for the thread that changes the cache.

private:
  struct node {
    std::string until;
    shared_value value;
    bool was_read = false; ///< Since limit() has last passed this node.
  };
  using node_map = std::map<std::string, node>;

  static std::size_t size_of(const node_map::value_type& each);
  node_map::iterator erase(node_map::iterator at);

  std::mutex guard_;
  node_map nodes_; // Invariant: the intervals are not empty, and do not overlap.
  std::size_t bytes_ = 0;
  std::string hand_; // The key at which limit() goes on, as in the clock algorithm.
};

} // namespace troupe::durable
