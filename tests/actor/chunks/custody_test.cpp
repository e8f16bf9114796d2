// SPDX-License-Identifier: BSD-3-Clause
// The limits of the actors for insured chunks, and of their facade.
#include "tests/actor/chunks/chunk_scene.hpp"
#include "tests/unit/actors/chunks/custody_world.hpp"

#include <catch2/catch.hpp>

namespace custody_actors_test {

using namespace custody_world;
using namespace std::chrono_literals;

/// A node whose insurers never answer.
struct insured_scene : chunk_scene::scene {
  insured_scene() {
    give_key(world.stranger);
    service->insuring.insurers = world.insurers;
    service->links.network = world.insurers.network;
  }
  const peer::lane_spec& lane() const {
    return *std::ranges::find(actors.parts.lanes, custody_protocol, &peer::lane_spec::protocol);
  }
  void connect(const peer_id& node, bool is_open = true) {
    on.run();
    lane().credit(node, is_open ? 1U << 20U : 0);
    on.run();
  }
  void receive(const custody_message& message) const {
    REQUIRE(lane().sink({peer, nullptr}, frames_in(frame_of(message))));
  }
  auto count_status() const {
    return [to = statuses](const auto& result) { ++(*to)[chunk_scene::status_of(result)]; };
  }
  void begin_challenge(const challenge_options& options = {}) {
    insurance{service}.challenge(world.trial.insured, options, insurance::answer<verdict>{count_status()});
    on.run();
  }
  void begin_insuring(std::chrono::seconds term = 1h) {
    insurance{service}.insure(file, term, insurance::answer<policy>{count_status()});
    on.run();
  }
  using counts = std::map<unsigned, std::size_t>;
  /// How many calls have ended since the last time, by their HTTP status.
  counts ended() const { return std::exchange(*statuses, {}); }

  insured_file world;
  digest file = put("text").value();
  std::shared_ptr<counts> statuses = std::make_shared<counts>();
};

TEST_CASE_METHOD(insured_scene, "insurance: limits its jobs, and frees their places", "[custody]") {
  for (int round = 0; round < 2; ++round) {
    for (std::size_t i = 0; i <= insurance::jobs_max; ++i) {
      REQUIRE(ended().empty());
      begin_challenge();
      begin_insuring();
    }
    CHECK(ended() == counts{{503, 2}});
    on.pass(35s);
    CHECK(ended() == counts{{200, insurance::jobs_max}, {503, insurance::jobs_max}});
  }
  CHECK(actors.restarts() == 0);
}

TEST_CASE_METHOD(insured_scene, "insurance: refuses requests that cannot work", "[custody]") {
  begin_insuring(0s);
  begin_insuring(std::chrono::days{insured_days_max} + 1s);
  begin_challenge({insurance::samples_max + 1});
  CHECK(ended() == counts{{400, 3}});
  service->links.network = "other";
  begin_challenge();
  service->insuring = {};
  begin_insuring();
  CHECK(ended() == counts{{409, 2}});
  ++world.trial.insured.terms.until;
  begin_challenge();
  CHECK(ended() == counts{{400, 1}});
}

TEST_CASE_METHOD(insured_scene, "insurance: a stopped challenge ends once, and asks no more", "[custody]") {
  connect(world.a.id());
  int reports = 0;
  begin_challenge({.goes_on = [&](const tally&) { return ++reports < 3; }});
  on.pass(1min);
  CHECK(reports == 3);
  CHECK(ended() == counts{{409, 1}});
  CHECK(got<wire::CustodyChallenge>().size() == 1);
}

TEST_CASE_METHOD(insured_scene, "insurer: looks for at most 1,024 lost chunks at a time", "[custody]") {
  meet(15);
  connect(peer);
  for (std::uint64_t round = 0; round < 3; ++round) {
    for (std::uint64_t i = 0; i < 1'030; ++i)
      receive(challenge{numbered(i), numbered(10 * round + i % 10)});
    receive(challenge{{}, file});
    CHECK(got<wire::CustodyAnswer>().size() == 1);
    // A peer that is only silent may still have the chunks, so the insurer admits no loss yet.
    const bool answers = round != 1;
    // It asks for each chunk, and then for the copies that a root would have.
    for (auto requests = got<wire::ChunkRequest>(); answers && !requests.empty();
         requests = got<wire::ChunkRequest>())
      for (const auto& request : requests)
        say_about_chunk(answer_frame(request->id(), nullptr));
    on.pass(9s); // less than a challenger waits
    CHECK(got<wire::CustodyAnswer>().size() == (answers ? 1'024 : 0));
  }
}

TEST_CASE_METHOD(insured_scene, "insurer: says that it is at work, until it gives up on a missing file",
                 "[custody]") {
  service->insuring.insurers = list_of({world.stranger});
  on.run();
  actors.kill("insurer"); // it reads the list when it starts
  on.pass(5s);
  connect(peer);
  receive(policy_terms{numbered(1), {}, 1, service->insuring.insurers.hash()});
  on.pass(2min);
  const auto said = got<wire::CustodyDecision>();
  REQUIRE(said.size() > 2);
  CHECK(objection{said[1]->why()} == objection::busy);
  CHECK(objection{said.back()->why()} == objection::lacks_chunks);
}

TEST_CASE_METHOD(insured_scene, "custody lane: keeps 8 MiB for 5 s until it opens", "[custody]") {
  const send_to large{peer, accusation{peer, bytes(400'000)}};
  const auto delivered_after = [&](duration time) {
    connect(peer, false);
    for (int i = 0; i < 25; ++i)
      post(service->custody_lane, large);
    on.pass(time);
    connect(peer);
    return got<wire::CustodyAccusation>().size();
  };
  CHECK(delivered_after(6s) == 0);
  CHECK(delivered_after(4s) == 20);
  CHECK(delivered_after(0s) == 20);
}

TEST_CASE_METHOD(insured_scene, "custody lane: takes the largest offer, and punishes a larger one",
                 "[custody]") {
  offer largest{{world.log_of(world.a)},
                addresses(20),
                1,
                addresses(run_leaves_max),
                std::vector(wanted_max, bytes(chunk_data_max))};
  CHECK(frame_of(largest)->size() <= lane().frame_max);
  connect(peer);
  receive(largest);
  largest.chunks.emplace_back();
  receive(largest);
  CHECK(got<wire::CustodyRefusal>().size() == 1);
  CHECK(faults == 1);
}

crypto_handle::behavior_type stalled_signer(self_ptr<crypto_handle, service_scene::no_state>, node_context,
                                            std::vector<crypto_order>* orders) {
  return {[orders](const crypto_order& order) { orders->push_back(order); }, [](const verify_order&) {},
          [](const sign_order&) {}};
}

TEST_CASE_METHOD(insured_scene, "custody lane: a peer with 4,096 unsigned messages leaves others their share",
                 "[custody]") {
  std::vector<crypto_order> orders;
  const auto stalled = spawn(on.system(), on.context("stalled"), stalled_signer, &orders);
  service->links.desk.crypto = crypto_desk{{{stalled, nullptr}}, nullptr};
  for (std::uint64_t time = 0; time < 4'097; ++time)
    post(service->custody_lane, send_to{peer, testimony{{}, time}});
  connect(peer);
  CHECK(orders.size() == 4'096);
  for (int i = 0; i < 65; ++i)
    post(service->custody_lane, send_to{world.a.id(), testimony{}});
  on.pass(10s); // then they count as lost
  CHECK(orders.size() == 4'096 + 64);
  post(service->custody_lane, send_to{peer, testimony{{}, 9'999}});
  on.run();
  on.stop(stalled);
  for (const auto& order : orders)
    post(order.who, crypto_result{order.what.id, {}, {signature{}}});
  const auto sent = got<wire::CustodyAnswer>();
  REQUIRE(sent.size() == 1);
  CHECK(std::get<testimony>(message_in(*sent.front()).value()).time == 9'999);
}

} // namespace custody_actors_test
