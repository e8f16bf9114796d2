// SPDX-License-Identifier: BSD-3-Clause
// What the readers of a download pay at most, and which parts may therefore be bought from whom. Each
// reader's limit counts only for its own parts. Pure.
#pragma once

#include "actors/blocks/part_source.hpp"
#include "actors/blocks/pending_parts.hpp"

namespace troupe::blocks {

struct price_limits {
  struct limit {
    part_range parts;
    std::uint64_t max_price;
  };
  std::vector<limit> readers;

  bool allow(const part_source& seller, std::uint32_t number) const;
  /// Whether a part that comes late or unasked is bought. Otherwise it must be dropped.
  bool take_unasked(const part_source& seller, std::uint32_t number, const part_sources& all) const;
  /// Like pending_parts::choose, without parts that cost too much, or that a cheaper peer can send.
  std::optional<std::uint32_t> choose(pending_parts& pending, std::optional<std::uint32_t> first,
                                      const part_source& seller, const part_sources& all,
                                      time_point now) const;
  /// Whether another peer can be asked for the part now.
  bool others_have(const part_sources& all, const peer_id& but, std::uint32_t number, time_point now) const;
  /// The error for the user if peers have this part, but each costs too much or gives no more credit.
  std::optional<std::string> obstacle(std::uint32_t number, const part_sources& all) const;
};

} // namespace troupe::blocks
