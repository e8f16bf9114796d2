// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/checkpoint/checkpoint_records.hpp"
#include "tests/support/bank_cluster.hpp"

#include <catch2/catch.hpp>

namespace id_handover_test {

using namespace troupe;
using namespace troupe::brb;
using namespace troupe::test;

/// Member 3 has paid its rent.
struct tenant : bank_cluster {
  tenant() {
    cluster.configure([this](agreement_options& each) { each.wall_ms = [this] { return now_ms; }; });
    REQUIRE(run(3, rent).empty());
  }
  void replace(std::size_t old_key, std::size_t new_key) {
    for (const std::size_t member : {0U, 1U, 2U})
      CHECK(cluster[member].replace(old_key, new_key).empty());
    settle();
  }

  std::uint64_t now_ms = 1'000;
  const command rent = transfer(0, 30, "rent");
};

TEST_CASE_METHOD(tenant, "handover: a repeat on a later key joins the first operation", "[unit][brb]") {
  replace(3, 4);
  cluster[3].alive = false;
  cluster.restart(4);
  settle();
  CHECK(run(4, rent).empty());
  CHECK(run(4, transfer(0, 31, "rent")) == "IdReused");
  CHECK(run(4, transfer(0, 1, "tip")).empty());
  replace(4, 5);
  CHECK(cluster[5].status_of("rent") == operation_status::delivered);
  CHECK(cluster[5].status_of("other") == operation_status::unknown);
  CHECK(run(5, transfer(0, 1, "tip")).empty());
  CHECK(balance(0) == 131);
}

TEST_CASE_METHOD(tenant, "handover: leaves out an id whose operation never happens", "[unit][brb]") {
  cluster.lose = [](const peer_id& from, const peer_id&, const packet& what) {
    return from == actor_number(3) && std::holds_alternative<send_ptr>(what);
  };
  CHECK(run(3, transfer(0, 1, "tip")) == "no answer");
  replace(3, 4);
  CHECK(run(4, transfer(0, 1, "tip")).empty());
  CHECK(balance(0) == 131);
}

TEST_CASE_METHOD(tenant, "handover: commands wait for all its pages", "[unit][brb]") {
  named_promise many{.sequence = 1};
  for (std::size_t id = 0; id < page_ids_max + 10; ++id)
    many.all.push_back(name_of(transfer(0, 1, std::to_string(id))));
  cluster[3].driver().memory->ids.remember(many);
  for (const std::size_t member : {3U, 0U})
    cluster[member].replace(3, 4);
  while (!cluster[4].view().is_member(cluster[4].id))
    REQUIRE(cluster.deliver_random());
  cluster[4].execute(rent);
  settle();
  CHECK(cluster[4].answers == std::vector<std::string>{""});
  CHECK(cluster[4].memory().ids.size() == page_ids_max + 11);
  CHECK(balance(0) == 130);
}

TEST_CASE_METHOD(tenant, "handover: checks an id that came just before the new key was a member",
                 "[unit][brb]") {
  for (const std::size_t member : {3U, 0U})
    cluster[member].replace(3, 4);
  // As in an actor whose mailbox never runs empty, no flush comes between the command and the decision.
  cluster[4].driver().on_flush = [this, flush = cluster[4].driver().on_flush] {
    if (cluster[4].view().is_member(cluster[4].id))
      flush();
  };
  cluster[4].execute(rent);
  settle();
  CHECK(cluster[4].answers == std::vector<std::string>{""});
  CHECK(balance(0) == 130);
}

TEST_CASE("handover: a restart does not finish a slot whose id it has left out", "[unit][brb]") {
  auto type = **find_data_type("register");
  type.needs_approval = true;
  agreement_cluster cluster{5, 4, 1, type};
  const auto settle = [&] {
    for (int round = 0; round < 3; ++round) {
      drain(cluster);
      cluster.expire_all();
    }
  };
  cluster.lose = all_of_kind<send_ptr>;
  cluster[3].execute({"set", {"late"}, "rent"});
  for (const std::size_t member : {0U, 1U, 2U})
    cluster[member].replace(3, 4);
  settle();
  REQUIRE(cluster[4].status_of("rent") == operation_status::unknown);
  cluster.lose = nullptr;
  cluster.restart(4);
  settle();
  CHECK(cluster[0].memory().of(cluster[3].id).delivered() == 0);
}

TEST_CASE_METHOD(tenant, "handover: an old node whose missing ids have expired tells the rest",
                 "[unit][brb]") {
  cluster[3].alive = false;
  replace(3, 4);
  now_ms += 25 * 3'600'000;
  cluster.restart(4);
  replace(4, 5);
  CHECK(run(5, transfer(0, 1, "tip")).empty());
}

TEST_CASE_METHOD(tenant, "handover: without it, a new key takes no id", "[unit][brb]") {
  const bool is_restored = GENERATE(false, true);
  if (is_restored) {
    cluster[3].driver().records.resize(4);
    cluster.restart(3);
  }
  cluster[3].alive = is_restored;
  replace(3, 4);
  CHECK(run(4, rent) == "IdsLost");
  CHECK(cluster[4].status_of("rent").error() == brb_errc::ids_lost);
  CHECK(run(4, transfer(1, 1)).empty());

  SECTION("until its operator gives the old ones up") {
    cluster[4].forget_ids();
  }
  SECTION("until the old ones would have expired") {
    now_ms += 25 * 3'600'000;
  }
  cluster.restart(4);
  settle();
  CHECK(run(4, transfer(0, 1, "tip")).empty());
}

TEST_CASE_METHOD(tenant, "handover: its ids expire, and then leave the log", "[unit][brb]") {
  replace(3, 4);
  const auto ids_in_log = [this] {
    const auto binds = still_binding({}, 0, cluster[4].memory().ids.to_save().keeps_inherited);
    return std::ranges::count_if(cluster[4].driver().records,
                                 [&](const bytes& one) { return has_inherited_ids(one) && binds(one); });
  };
  CHECK(ids_in_log() == 1);
  now_ms += 25 * 3'600'000;
  cluster.restart(4);
  settle();
  CHECK(cluster[4].status_of("rent") == operation_status::unknown);
  CHECK(ids_in_log() == 0);
}

TEST_CASE_METHOD(tenant, "handover: only the two keys take part", "[unit][brb]") {
  cluster.lose = all_of_kind<ids_query>;
  replace(3, 4);
  cluster[4].receive(cluster[0].id, ids_page{});
  CHECK(run(4, rent) == "IdsLost");
  cluster.lose = nullptr;
  cluster[3].receive(cluster[0].id, ids_query{*cluster[0].view().group, 2, {}});
  CHECK(cluster.queued() == 0);
  settle();
  CHECK(cluster[4].status_of("rent") == operation_status::delivered);
}

TEST_CASE("handover: a page whose ids are not ascending is malformed", "[unit][brb]") {
  const named_operation low{{1}, {}};
  const named_operation high{{2}, {}};
  CHECK(decode(*encode(ids_page{{}, {low, high}})).value().all.size() == 2);
  for (const auto& wrong : {ids_page{{}, {high, low}}, ids_page{{}, {low, low}}, ids_page{low.id, {low}}})
    CHECK(decode(*encode(wrong)).error() == agreement_codec_errc::malformed);
}

} // namespace id_handover_test
