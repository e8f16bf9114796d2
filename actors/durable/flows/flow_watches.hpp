// SPDX-License-Identifier: BSD-3-Clause
// The part of a shard that tells callers how a flow has ended, and keeps their calls waiting until then. It
// runs no handler, and stores nothing. Each answer waits for the next commit. open_calls limits the number of
// calls. Pure.
#pragma once

#include "actors/durable/shard/shard_moment.hpp"

namespace troupe::durable {

class flow_watches {
public:
  void add(attempt call) { due_.push_back(std::move(call)); }
  // These three are like those of log_watches.
  void serve(const shard_moment& at);
  void end_old(const shard_moment& at);
  void reset(output_gate& out);

private:
  bool try_answer(const shard_moment& at, const attempt& call);

  std::vector<attempt> due_;
  std::multimap<std::uint64_t, attempt> waiting_; // By the id of the flow, which is unique in its shard.
};

} // namespace troupe::durable
