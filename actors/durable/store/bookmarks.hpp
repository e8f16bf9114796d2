// SPDX-License-Identifier: BSD-3-Clause
// Notices that a store has gone back in time, as after a failover to a standby that lagged, or after a
// restore (docs/decisions/0049-stores-that-go-back.md). Epochs cannot notice that, as they go back with the
// store.
//
// Each write leaves a bookmark in the store: the id of its connection, and a number that grows. A store that
// goes back only loses its latest commits. So if a bookmark is still there, all commits before that bookmark
// are there, too. A process remembers the bookmark of its own last write, and the bookmarks that came with
// the messages of other workers. Each commit, claim and renewal fails unless the store has all of them.
// If a bookmark is missing, the process begins a new generation. It puts the generation into the high bits of
// each epoch that it gets from the store. That ends all its earlier leases, even if the store gives the same
// epoch out again.
//
// The store owns this object. Thread-safe, as the router uses it, too.
#pragma once

#include "messages/types/random_stream.hpp"

#include <array>
#include <map>
#include <mutex>
#include <span>
#include <vector>

namespace troupe::durable {

struct bookmark {
  std::uint64_t writer;
  std::uint64_t number;
};

constexpr unsigned stored_epoch_bits = 40;
constexpr std::uint64_t generation_of(std::uint64_t epoch) {
  return epoch >> stored_epoch_bits;
}

class bookmarks {
public:
  /// Connections that write at the same time need a writer each, or they would wait for each other's row.
  static constexpr std::size_t writers_max = 16;

  struct of_generation {
    std::uint64_t generation = 0;
    std::vector<bookmark> marks = {};
  };

  explicit bookmarks(random_stream rng);

  /// How often this process has found that the store has gone back.
  std::uint64_t generation() const;

  // ---- for the router

  /// Returns the bookmarks that cover all confirmed writes of this generation. A message may only leave with
  /// them if its shard has an epoch of that generation.
  of_generation own() const;
  /// Takes the bookmarks that came with messages, and returns the generation whose writes will check them.
  /// The messages must not reach a shard with an epoch of another generation.
  std::uint64_t require(std::span<const bookmark> of_sender);

  // ---- for the store

  std::vector<bookmark> required() const;
  /// Returns the bookmark for the next write of a connection.
  bookmark next(std::size_t connection);
  /// The write has succeeded, and has found the bookmarks `checked`, which it therefore stands for.
  void confirm(bookmark written, std::span<const bookmark> checked);
  /// The store lacks a required bookmark.
  void begin_generation();

  /// Converts the epoch of a claim for this process. The 0 of a failed claim stays.
  std::uint64_t from_store(std::uint64_t epoch) const;
  /// Returns 0, which no lease has, for an epoch of an earlier generation.
  std::uint64_t to_store(std::uint64_t epoch) const;

private:
  mutable std::mutex guard_;
  random_stream rng_;
  std::uint64_t generation_ = 0;
  std::array<bookmark, writers_max> last_{};
  std::map<std::uint64_t, std::uint64_t> required_; // The numbers by their writers.
};

} // namespace troupe::durable
