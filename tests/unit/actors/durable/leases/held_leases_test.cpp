// SPDX-License-Identifier: BSD-3-Clause
// What a worker claims, renews and releases in its next round.
#include "actors/durable/leases/held_leases.hpp"

#include <catch2/catch.hpp>

namespace held_leases_test {

using namespace troupe;
using namespace troupe::durable;
using namespace std::chrono_literals;
using names = std::vector<std::string>;

bool is_planned(shard_id shard) {
  return shard < 2;
}

TEST_CASE("held_leases: the name is renewed about once a second, not in each round", "[unit][durable]") {
  constexpr time_point start{1h};
  held_leases leases{"w1", 3};
  CHECK_FALSE(leases.has_name());
  leases.name_claimed(4, start, start + lease_term);
  CHECK((leases.name().name == "worker/w1" && leases.name().epoch == 4));
  CHECK_FALSE(leases.is_renewal_due(start + 750ms));
  CHECK(leases.is_renewal_due(start + 990ms));
  leases.name_renewed(start + 1s, start + 1s + lease_term);
  CHECK_FALSE(leases.is_renewal_due(start + 1250ms));
  leases.name_lost();
  CHECK((!leases.has_name() && leases.name_until() < start));
}

TEST_CASE("held_leases: it claims the planned shards that it lacks, and renews its own", "[unit][durable]") {
  held_leases leases{"w1", 3};
  leases.shard_claimed(0, 7);
  const bool renews = GENERATE(true, false);
  lease_job job;
  leases.add_shards(job, renews, is_planned);
  CHECK(job.claim == names{"shard-1"});
  REQUIRE(job.renew.size() == (renews ? 1U : 0U));
  for (const auto& [name, epoch] : job.renew)
    CHECK((name == "shard-0" && epoch == 7));
  CHECK(leases.lacks_shards(is_planned));
  leases.shard_claimed(1, 1);
  CHECK_FALSE(leases.lacks_shards(is_planned));
  CHECK(leases.shards_held() == 2);

  leases.reclaim(0);
  CHECK(leases.lacks_shards(is_planned));
  CHECK(leases.to_release().empty());
}

TEST_CASE("held_leases: a lease waits for its release until a round has done it", "[unit][durable]") {
  held_leases leases{"w1", 3};
  leases.shard_claimed(0, 7);
  CHECK(leases.give_up(0));
  CHECK_FALSE(leases.give_up(0));
  CHECK_FALSE(leases.give_up(1));
  leases.release(controller_lease);
  CHECK(leases.to_release() == std::set<std::string>{"controller", "shard-0"});
  leases.released({"shard-0"});
  CHECK(leases.to_release() == std::set<std::string>{"controller"});
}

} // namespace held_leases_test
