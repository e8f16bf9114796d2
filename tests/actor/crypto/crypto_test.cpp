// SPDX-License-Identifier: BSD-3-Clause
#include "actors/crypto/crypto_interface.hpp"

#include "actors/runtime/shell/supervisor_interface.hpp"
#include "tests/support/stage.hpp"

#include <catch2/catch.hpp>

#include <map>

namespace crypto_actor_test {

using namespace troupe;
using namespace troupe::test;

namespace {

struct ask {
  std::vector<verify> orders;
};

struct outcomes {
  std::map<ticket, bool> checks;
  std::map<ticket, bytes> signatures;
  std::vector<crypto_result> jobs;
};

struct no_state {};

// Uses the desk like the shell of a machine.
using asker = ticket_taker::extend<takes<ask>, takes<sign>, takes<crypto_job>, takes<crypto_result>>;

asker::behavior_type asker_actor(self_ptr<asker, no_state> self, node_context, crypto_desk desk,
                                 outcomes* out) {
  return {[](const persisted&) {},
          [out](const verified& done) { REQUIRE(out->checks.emplace(done.id, done.valid).second); },
          [out](const signed_off& done) { out->signatures.emplace(done.id, done.signed_by); },
          [self, desk](const ask& all) {
            for (const auto& one : all.orders)
              desk.check(self, one);
          },
          [self, desk](const sign& what) { desk.sign(self, what); },
          [self, desk](const crypto_job& job) { desk.run(self, job); },
          [out](const crypto_result& done) { out->jobs.push_back(done); }};
}

key_pair key_of(std::uint8_t fill) {
  std::array<std::uint8_t, 32> seed;
  seed.fill(fill);
  return key_pair::from_seed(seed);
}

struct scene {
  explicit scene(crypto::options how = {})
    : desk(crypto::open_desk(on.system(), on.context("node"), how)),
      crew(spawn_supervisor(on.system(), on.context("node"), {}, crypto::workers(desk, me, how))),
      user(spawn(on.system(), on.context("user"), asker_actor, desk, &heard)) {
    on.run();
  }
  ~scene() { on.stop(crew, user); }

  verify order(std::uint64_t id, bytes message, bool forge = false) {
    const auto made = me.sign(message);
    bytes signed_by{made.begin(), made.end()};
    if (forge)
      signed_by[10] ^= 1;
    return {ticket{id}, me.id(), std::move(message), std::move(signed_by)};
  }
  void check(std::vector<verify> orders) {
    post(user, ask{std::move(orders)});
    on.run();
  }
  std::size_t waiting() const {
    std::size_t all = 0;
    for (const auto& each : desk.workers())
      all += each.load->waiting();
    return all;
  }

  stage on;
  key_pair me = key_of(7);
  outcomes heard;
  crypto_desk desk;
  supervisor_handle crew;
  asker user;
};

} // namespace

TEST_CASE("crypto: valid signatures are accepted and forged ones are refused", "[actor][crypto]") {
  scene at;
  std::vector<verify> orders;
  for (std::uint8_t i = 0; i < 100; ++i)
    orders.push_back(at.order(i, bytes{i, 1, 2}, i % 3 == 0));
  at.check(orders);
  REQUIRE(at.heard.checks.size() == 100);
  for (const auto& [id, good] : at.heard.checks)
    REQUIRE(good == (id.value() % 3 != 0));
  REQUIRE(at.waiting() == 0);
}

TEST_CASE("crypto: a known signature is accepted again and a forgery of it is refused", "[actor][crypto]") {
  scene at;
  at.check({at.order(1, bytes{9})});
  at.check({at.order(2, bytes{9}), at.order(3, bytes{9}, true)});
  REQUIRE(at.heard.checks ==
          std::map<ticket, bool>{{ticket{1}, true}, {ticket{2}, true}, {ticket{3}, false}});
}

TEST_CASE("crypto: a repeated signature is checked only once", "[actor][crypto]") {
  static int checked = 0;
  checked = 0;
  crypto::options how;
  how.workers = 3;
  how.signatures.verify = [](const peer_id&, byte_view, byte_view) { return ++checked > 0; };
  scene at{how};
  std::vector<verify> orders;
  for (std::uint64_t i = 0; i < 90; ++i)
    orders.push_back(at.order(i, bytes{static_cast<std::uint8_t>(i % 30)}));
  at.check(orders);
  REQUIRE(at.heard.checks.size() == 90);
  REQUIRE(checked == 30);
}

TEST_CASE("crypto: signs with the node's key", "[actor][crypto]") {
  scene at;
  for (std::uint8_t i = 0; i < 5; ++i)
    post(at.user, sign{ticket{i}, bytes{i}});
  at.on.run();
  REQUIRE(at.heard.signatures.size() == 5);
  for (const auto& [id, made] : at.heard.signatures)
    REQUIRE(verify_ed25519(at.me.id(), bytes{static_cast<std::uint8_t>(id.value())}, made));
}

TEST_CASE("crypto: an actor signs and checks in place while nothing waits", "[actor][crypto]") {
  scene at{{.in_place = key_of(7)}};
  const auto most_waiting = [&] {
    std::size_t most = 0;
    for (; !at.on.idle(); at.on.run_one())
      most = std::max(most, at.waiting());
    return most;
  };
  post(at.user, sign{ticket{1}, bytes{1}});
  CHECK(most_waiting() == 0);
  CHECK(verify_ed25519(at.me.id(), bytes{1}, at.heard.signatures.at(ticket{1})));
  post(at.user, ask{{at.order(2, bytes{2}, true)}});
  CHECK(most_waiting() == 0);
  // Of a batch, only the first is checked in place.
  post(at.user, ask{{at.order(3, bytes(10, 3)), at.order(4, bytes(20, 4)), at.order(5, bytes(40, 5))}});
  CHECK(most_waiting() == 60);
  CHECK(at.heard.checks ==
        std::map<ticket, bool>{{ticket{2}, false}, {ticket{3}, true}, {ticket{4}, true}, {ticket{5}, true}});
  post(at.user, sign{ticket{6}, bytes(crypto_desk::in_place_bytes_max + 1)});
  CHECK(most_waiting() == crypto_desk::in_place_bytes_max + 1);
  CHECK(at.waiting() == 0);
}

TEST_CASE("crypto: at the limit of waiting bytes the requesting actor checks by itself", "[actor][crypto]") {
  scene at{{.workers = 1, .waiting_bytes_max = 64, .seen_max = 4}};
  std::vector<verify> orders;
  for (std::uint8_t i = 0; i < 50; ++i)
    orders.push_back(at.order(i, bytes(20, i), i == 49));
  std::size_t most = 0;
  post(at.user, ask{orders});
  while (!at.on.idle()) {
    at.on.run_one();
    most = std::max(most, at.waiting());
  }
  REQUIRE(most == 60); // three messages; a fourth would exceed the limit
  REQUIRE(at.heard.checks.size() == 50);
  REQUIRE_FALSE(at.heard.checks.at(ticket{49}));
  REQUIRE(at.heard.checks.at(ticket{48}));
}

TEST_CASE("crypto: messages that waited for an ended worker do not count for the next one",
          "[actor][crypto]") {
  waiting_bytes load{100};
  REQUIRE(load.take(100));
  REQUIRE_FALSE(load.take(1));
  load.reset();
  REQUIRE(load.take(60));
  load.give_back(100); // one of the returned orders is from before the restart
  REQUIRE(load.waiting() == 0);
}

TEST_CASE("crypto: random data in every part is invalid and causes no crash", "[actor][crypto]") {
  scene at;
  at.check({verify{ticket{1}, {}, {}, {}}, verify{ticket{2}, at.me.id(), {}, bytes(1000, 3)},
            verify{ticket{3}, at.me.id(), bytes(100000, 1), bytes(63, 3)}});
  REQUIRE(at.heard.checks.size() == 3);
  for (const auto& [id, good] : at.heard.checks)
    REQUIRE_FALSE(good);
  REQUIRE(at.on.log().lines.empty());
}

TEST_CASE("crypto: counts signatures made and checked, but not those known to be valid", "[actor][crypto]") {
  const auto counted = std::make_shared<signature_counters>();
  scene at{{.workers = 2, .seen_max = 100, .counted = counted}};
  at.check({at.order(1, bytes{9}), at.order(2, bytes{9}), at.order(3, bytes{9}, true)});
  REQUIRE(counted->checked == 2); // the second equals the first; the forged one is a different signature
  REQUIRE(counted->made == 0);    // the test signs without the desk
  post(at.user, sign{ticket{4}, bytes{1}});
  at.on.run();
  REQUIRE(counted->made == 1);
  REQUIRE(counted->checked == 2);
}

TEST_CASE("crypto: counts the checks of requesting actors too", "[actor][crypto]") {
  const auto counted = std::make_shared<signature_counters>();
  scene at{{.workers = 1, .waiting_bytes_max = 10, .seen_max = 0, .counted = counted}};
  std::vector<verify> orders;
  for (std::uint8_t i = 0; i < 5; ++i)
    orders.push_back(at.order(i, bytes(20, i)));
  at.check(orders);
  REQUIRE(counted->checked == 5);
}

TEST_CASE("crypto: a job has one result for all of its signatures", "[actor][crypto]") {
  scene at;
  const auto message = sha256(bytes{1});
  const signature_check genuine{at.me.id(), message, at.me.sign(message)};
  const signature_check forged{key_of(9).id(), message, genuine.seal};
  post(at.user, crypto_job{ticket{5}, {genuine, forged, genuine}, {message}});
  at.on.run();
  REQUIRE(at.heard.jobs.size() == 1);
  CHECK(at.heard.jobs[0].id == ticket{5});
  CHECK(at.heard.jobs[0].valid == std::vector{true, false, true});
  CHECK(at.heard.jobs[0].signatures == std::vector{genuine.seal});
  CHECK(at.desk.counted()->checked == 3);
  CHECK(at.desk.counted()->made == 1);
}

} // namespace crypto_actor_test
