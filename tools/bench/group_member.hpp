// SPDX-License-Identifier: BSD-3-Clause
// One member of a voting group under load, with any broadcast algorithm. `troupe bench brb` controls it and
// reads its counters. Called by the measuring process; answers come on threads of the runtime.
#pragma once

#include "messages/types/multiaddr.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace troupe::bench {

enum class broadcast_algorithm : std::uint8_t {
  troupe,   ///< troupe's own broadcast, as `troupe node` runs it
  original, ///< brb 1.0.10, the laboratory's port, with the same sessions and signatures
};

struct member_options {
  broadcast_algorithm algorithm = broadcast_algorithm::troupe;
  std::string data; ///< directory; empty = nothing is stored or synced
  std::uint64_t batch = 256;
  std::size_t op_bytes = 64; ///< size of an encoded operation
  std::size_t members = 4;
  bool has_ids = false; ///< Each operation has an id.
};

/// Counted since the member was started.
struct member_counts {
  std::uint64_t delivered = 0; ///< operations of all sources, delivered here
  std::uint64_t frames = 0;    ///< frames handed to the sessions with other members
  std::uint64_t made = 0;      ///< signatures made
  std::uint64_t checked = 0;   ///< signatures checked
};

/// How many requests, with how many commands each, must be under way to keep a member busy.
struct appetite {
  std::size_t requests = 1;
  std::size_t commands = 1; ///< commands in each request
};

class group_member {
public:
  virtual ~group_member() = default;

  virtual multiaddr address() const = 0; ///< including /p2p
  /// Forms a group of all these members by forcing each of them to join. Returns when this one has
  /// a session with all others.
  virtual void meet(const std::vector<multiaddr>& everybody) = 0;
  virtual appetite full_load() const = 0;
  /// Writes `commands` values. Calls `done` with the number of refused ones once the
  /// others are delivered here.
  virtual void ask(std::size_t commands, std::function<void(std::size_t refused)> done) = 0;
  virtual member_counts counts() = 0;
};

} // namespace troupe::bench
