// SPDX-License-Identifier: BSD-3-Clause
// A bucket of tokens for each key. The kind has no `state`, so it lives in memory, and its calls need no
// commit.
#include "rate_limiter_generated.h"
#include <troupe/actor.hpp>

#include <algorithm>

struct bucket {
  static constexpr auto kind = "bucket";
  static constexpr bool in_memory = true;
  using takes = troupe::messages<limits::TakeT>;

  static constexpr double capacity = 10;
  static constexpr std::chrono::duration<double> token_time{6};
  double tokens = capacity;
  troupe::durable::wall_time filled_at{};

  limits::GrantedT on(const limits::TakeT& take, troupe::turn& turn) {
    tokens = std::clamp(tokens + (turn.now() - filled_at) / token_time, tokens, capacity);
    filled_at = turn.now();
    if (take.tokens > tokens)
      throw troupe::refused{"too many requests"};
    tokens -= take.tokens;
    return {.left = static_cast<std::uint32_t>(tokens)};
  }
};

int main(int argc, char** argv) {
  return troupe::main(argc, argv, {.kinds = troupe::kinds<bucket>});
}
