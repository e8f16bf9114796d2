// SPDX-License-Identifier: BSD-3-Clause
// Which parts of a file are still missing, and which of them to request next. Codex calls this PendingBlocks.
// Pure.
#pragma once

#include "messages/codec/blocks_codec.hpp"
#include "messages/types/random_stream.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

namespace troupe::blocks {

class pending_parts {
public:
  /// Parts are requested from the first missing one on, at most so many numbers ahead. So readers of the file
  /// can begin early, and downloads of different nodes still get different parts.
  static constexpr std::uint32_t ahead_max = 64;

  enum class state : std::uint8_t { missing, requested, storing, stored };

  pending_parts(std::uint32_t count, random_stream rng) : parts_(count), rng_(rng) {}

  std::uint32_t size() const { return static_cast<std::uint32_t>(parts_.size()); }
  state of(std::uint32_t number) const { return parts_[number].now; }
  void set(std::uint32_t number, state to);
  std::uint32_t stored() const { return stored_; }
  bool complete() const { return stored_ == size(); }

  /// From now on, only these parts are chosen. At first, all are.
  void want(part_ranges ranges);
  bool lacks_wanted() const { return begin_ < size(); }

  /// One more peer has the part, or one less.
  void count_holder(std::uint32_t number, bool more) {
    auto& holders = parts_[number].holders;
    holders = static_cast<std::int16_t>(holders + (more ? 1 : -1));
  }
  /// The missing part that the fewest peers have, of those that `has` marks. With `first`, that one if
  /// possible. Nothing if there is none. Only parts that `accepts` allows are chosen, and it must allow none
  /// before the part `from`.
  std::optional<std::uint32_t> choose(const std::vector<bool>& has, std::optional<std::uint32_t> first,
                                      const std::function<bool(std::uint32_t)>& accepts = nullptr,
                                      std::uint32_t from = 0);
  /// The first wanted part that is not stored.
  std::uint32_t first_lacking() const { return begin_; }

private:
  void skip_unneeded();

  struct part {
    state now = state::missing;
    std::int16_t holders = 0;
  };
  std::vector<part> parts_;
  std::uint32_t stored_ = 0;
  std::uint32_t begin_ = 0; ///< all parts before it are stored, or not wanted
  part_ranges wanted_{{0, ~std::uint32_t{0}}};
  random_stream rng_;
};

} // namespace troupe::blocks
