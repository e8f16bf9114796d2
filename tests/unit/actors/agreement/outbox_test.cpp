// SPDX-License-Identifier: BSD-3-Clause
// The outbox: the order of its callbacks, the size of its jobs, the causes that work inherits, and timers.
#include "actors/agreement/outbox.hpp"

#include "actors/runtime/charged.hpp"
#include "tests/support/machine_driver.hpp"

#include <catch2/catch.hpp>

namespace outbox_test {

using namespace troupe;
using namespace troupe::brb;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

using numbers = std::vector<int>;

signature_check valid_check() {
  return {actor_number(1), digest{1}, stub_sign(actor_number(1), digest{1})};
}
signature_check invalid_check() {
  return {actor_number(1), digest{1}, {}};
}

/// Holds its jobs, and notes the callbacks that have run.
struct worker : machine_driver {
  worker() : machine_driver(0, view_of(1)) { holds_jobs = true; }

  /// Notes `mark` if all checks pass, otherwise -`mark`.
  void check(int mark, const std::vector<signature_check>& checks = {valid_check()}) {
    out.verify(checks, [this, mark](bool valid) { ran.push_back(valid ? mark : -mark); });
  }

  numbers ran;
};

/// Who is charged for the crash in `work`. Nothing if it does not crash.
std::optional<peer_id> charged_in(const outbox::task& work) {
  try {
    work();
  } catch (const charged_crash& crash) {
    return crash.peer();
  }
  return std::nullopt;
}

void crash() {
  throw std::runtime_error{"crash"};
}

} // namespace

TEST_CASE("outbox: callbacks run in the order of the calls whatever the order of the results",
          "[unit][brb]") {
  std::array<std::size_t, 3> order{0, 1, 2};
  do {
    worker node;
    for (const int mark : {1, 2, 3}) {
      node.check(mark);
      node.settle();
    }
    REQUIRE(node.jobs.size() == 3);
    node.jobs = {node.jobs[order[0]], node.jobs[order[1]], node.jobs[order[2]]};
    node.answer_job();
    CHECK(node.ran == (order[0] == 0 ? numbers{1} : numbers{}));
    node.answer_job();
    node.answer_job();
    CHECK(node.ran == numbers{1, 2, 3});
  } while (std::ranges::next_permutation(order).found);
}

TEST_CASE("outbox: each callback gets its own part of a shared job", "[unit][brb]") {
  worker node;
  std::vector<signature> seals;
  node.check(1, {valid_check(), valid_check()});
  node.out.sign(digest{7}, [&](const signature& seal) { seals.push_back(seal); });
  node.check(2, {invalid_check(), valid_check()});
  node.check(3, {valid_check(), invalid_check()});
  node.out.sign(digest{8}, [&](const signature& seal) { seals.push_back(seal); });
  node.check(4);
  node.settle();
  REQUIRE(node.jobs.size() == 1);
  node.answer_job();
  CHECK(node.ran == numbers{1, -2, -3, 4});
  CHECK(seals == std::vector{stub_sign(actor_number(0), digest{7}), stub_sign(actor_number(0), digest{8})});
}

TEST_CASE("outbox: crypto results that are repeated or late or unknown are ignored", "[unit][brb]") {
  worker node;
  node.check(1);
  node.settle();
  node.check(2);
  node.settle();
  const crypto_result contrary{node.jobs.at(1).id, {false}, {}};
  node.answer_job(1);
  node.out.on_result(contrary); // while it waits for the first job
  node.out.on_result(crypto_result{ticket{99}, {false}, {}});
  CHECK(node.ran.empty());
  node.answer_job();
  node.out.on_result(contrary);
  CHECK(node.ran == numbers{1, 2});
}

TEST_CASE("outbox: each order to the store is answered once and in any order", "[unit][brb]") {
  outbox out;
  numbers ran;
  const auto first = out.await_store([&](bool stored) { ran.push_back(stored ? 1 : -1); });
  const auto second = out.await_store([&](bool stored) { ran.push_back(stored ? 2 : -2); });
  out.on_result(persisted{ticket{99}, true});
  out.on_result(persisted{second, false});
  out.on_result(persisted{second, true});
  out.on_result(persisted{first, true});
  out.on_result(persisted{first, false});
  CHECK(ran == numbers{-2, 1});
}

TEST_CASE("outbox: a full job takes no more signatures", "[unit][brb]") {
  worker node;
  for (std::size_t i = 0; i < job_signatures_max; ++i)
    i % 2 == 0 ? node.check(1) : node.out.sign(digest{}, [](const signature&) {});
  // The checks of one call stay together.
  node.check(2, std::vector(job_signatures_max + 1, valid_check()));
  node.check(3);
  node.settle();
  REQUIRE(node.jobs.size() == 3);
  CHECK(node.jobs[0].checks.size() + node.jobs[0].to_sign.size() == job_signatures_max);
  CHECK(node.jobs[1].checks.size() == job_signatures_max + 1);
  CHECK(node.jobs[2].checks.size() == 1);
}

TEST_CASE("outbox: a call without checks needs no worker but waits for earlier calls", "[unit][brb]") {
  worker node;
  node.check(1, {});
  CHECK(node.ran.empty());
  node.settle();
  CHECK(node.ran == numbers{1});
  CHECK(node.jobs.empty());
  node.check(2);
  node.settle();
  node.check(3, {});
  node.settle();
  CHECK(node.ran == numbers{1});
  node.answer_job();
  CHECK(node.ran == numbers{1, 2, 3});
}

TEST_CASE("outbox: a flush asks for another one if callbacks have run", "[unit][brb]") {
  worker node;
  node.out.verify({}, [&](bool) { node.check(1); });
  CHECK(node.out.flush());
  CHECK_FALSE(node.out.flush());
  node.answer_job();
  CHECK(node.ran == numbers{1});
}

TEST_CASE("outbox: effects and callbacks inherit the cause of their work", "[unit][brb]") {
  worker node;
  const trace_context trace{1, 2, 3};
  std::vector<cause> causes;
  node.on_effect = [&](const effect&) { causes.push_back(node.out.current()); };
  node.check(1);
  node.out.run_for({actor_number(5), trace}, [&] {
    node.out.push(log_failed{});
    node.out.sign(digest{}, [&](const signature&) { node.out.push(members_changed{}); });
  });
  CHECK(node.out.current().peer.empty());
  node.answer_job();
  REQUIRE(causes.size() == 3);
  CHECK(causes[0].peer == actor_number(5));
  CHECK(causes[1].peer.empty()); // the job is shared
  CHECK(causes[2].peer == actor_number(5));
  for (const auto& one : causes)
    CHECK(one.trace == trace);
}

TEST_CASE("outbox: work of the current trace continues from the current step", "[unit][brb]") {
  outbox out;
  const trace_context current{1, 2, 9};
  const trace_context other{1, 5, 3};
  out.run_for({{}, current}, [&] {
    out.run_for({{}, {1, 2, 3}}, [&] { CHECK(out.current().trace == current); });
    out.run_for({{}, other}, [&] { CHECK(out.current().trace == other); });
    CHECK(out.current().trace == current);
  });
}

TEST_CASE("outbox: a crash is charged to the peer of the innermost cause", "[unit][brb]") {
  worker node;
  auto& out = node.out;
  const auto crash_for = [&](const peer_id& inner) {
    return charged_in([&] { out.run_for({actor_number(1)}, [&] { out.run_for({inner}, crash); }); });
  };
  SECTION("another peer") {
    CHECK(crash_for(actor_number(2)) == actor_number(2));
  }
  SECTION("nobody") {
    CHECK(crash_for(peer_id{}) == peer_id{});
  }
  SECTION("a callback that shares its job with that of another peer") {
    out.run_for({actor_number(1)}, [&] { node.check(1); });
    out.run_for({actor_number(2)}, [&] { out.sign(digest{}, [](const signature&) { crash(); }); });
    CHECK(charged_in([&] { node.answer_job(); }) == actor_number(2));
    CHECK(node.ran == numbers{1});
  }
}

TEST_CASE("outbox: lines below a warning are only made if they are wanted", "[unit][brb]") {
  worker node;
  node.out.log(note::level::info, "wanted");
  CHECK(node.take<note>().size() == 1);
  node.out.verbose = false;
  node.out.log(note::level::info, "not wanted");
  node.out.log(note::level::warn, "always wanted");
  const auto lines = node.take<note>();
  REQUIRE(lines.size() == 1);
  CHECK(lines[0].severity == note::level::warn);
}

TEST_CASE("outbox: a timer expires once at its last deadline unless it is stopped", "[unit][brb]") {
  worker node;
  timer moved{node.out, [&] { node.ran.push_back(1); }};
  timer stopped{node.out, [&] { node.ran.push_back(2); }};
  timer early{node.out, [&] { node.ran.push_back(3); }};
  moved.start(10ms);
  stopped.start(10ms);
  node.pass(5ms);
  moved.start(10ms);
  stopped.stop();
  early.start(1ms);
  node.pass(9ms);
  CHECK(node.ran == numbers{3});
  CHECK(moved.running());
  CHECK_FALSE(stopped.running());
  node.pass(1ms);
  CHECK(node.ran == numbers{3, 1});
  CHECK_FALSE(moved.running());
  node.pass(1h);
  CHECK(node.ran == numbers{3, 1});
}

} // namespace outbox_test
