// SPDX-License-Identifier: BSD-3-Clause
// Our own operations: when commands become a batch, when its instance starts, and when they are answered.
#include "actors/agreement/broadcast/operations.hpp"

#include "tests/support/agreement_cluster.hpp"
#include "tests/support/blob_type.hpp"

#include <catch2/catch.hpp>

namespace operations_test {

using namespace troupe;
using namespace troupe::brb;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

constexpr std::uint32_t full = 4;
const auto four = view_of(4);

using counts = std::vector<std::uint32_t>;
using outcomes = std::vector<std::string>;

outcomes failed(std::size_t count, brb_errc why) {
  return outcomes(count, std::string{name(why)});
}

/// Actor 0. The test decides when its slots are delivered.
struct source : machine_driver {
  template <class Start = membership::view>
  explicit source(Start from = four) : machine_driver(0, std::move(from)) {
    options.batch_operations = full;
    on_flush = [this] { machine.flush(); };
    on_effect = [this](const effect& one) {
      if (std::holds_alternative<log_failed>(one))
        machine.on_log_failed();
    };
  }

  void submit(std::size_t count, answer_when when = answer_when::promised) {
    machine.submit(request_id{1}, std::vector<command>(count, {"add", {"1"}}), when);
    settle();
  }
  void deliver(const send_ptr& request) {
    const auto proof = certificate_of(view, request, {0, 1, 2});
    journal.write(delivered_promise{proof});
    values.apply(*proof);
    machine.on_progress();
    settle();
  }
  void deliver(std::uint64_t slot) { deliver(memory->of(options.self).locks.at(slot)); }
  /// Delivers slots 1 to 4 more and more slowly, so that the pacer wants time between batches.
  void slow_down() {
    for (std::uint64_t slot = 1; slot <= 4; ++slot) {
      submit(full);
      pass(slot * 50ms);
      deliver(slot);
    }
    effects.clear();
  }

  /// The number of operations in each slot that was started since the last call.
  counts started() {
    counts all;
    for (const auto& one : take<start_instance>())
      all.push_back(one.request->header.operations);
    return all;
  }
  /// The outcome of each command that was answered since the last call.
  outcomes answered() {
    outcomes all;
    for (const auto& one : take<answer>())
      all.insert(all.end(), one.errors.begin(), one.errors.end());
    return all;
  }

  ledger values{options, *memory};
  operations machine{shared(), values};
};

} // namespace

TEST_CASE("operations: a slot is signed and synced before its instance starts", "[unit][brb]") {
  source node;
  node.holds_jobs = node.holds_writes = true;
  node.submit(1);
  CHECK(node.writes.empty());
  node.answer_job();
  CHECK(node.started().empty());
  CHECK(node.answered().empty());
  node.answer_write();
  const auto expected = encode(lock_promise{*request_of(four, 0, 1, 1)});
  CHECK(node.records == std::vector<bytes>{expected});
  CHECK(encode(lock_promise{*node.take<start_instance>().at(0).request}) == expected);
  CHECK(node.answered() == outcomes(1));
}

TEST_CASE("operations: commands wait for more only while slots are under way", "[unit][brb]") {
  source node;
  node.slow_down();
  node.submit(1);
  CHECK(node.started() == counts{1});
  node.submit(1);
  node.submit(1);
  CHECK(node.started().empty());
  CHECK(node.memory->counters.waiting_commands == 2);
  SECTION("time passes") {
    node.pass(10s);
  }
  SECTION("the slot is delivered") {
    node.deliver(5);
  }
  CHECK(node.started() == counts{2});
  CHECK(node.memory->counters.waiting_commands == 0);
}

TEST_CASE("operations: a full batch does not wait and the rest makes the next one", "[unit][brb]") {
  source node;
  node.slow_down();
  node.submit(1);
  node.submit(full + 1);
  CHECK(node.started() == counts{1, full});
  node.pass(10s);
  CHECK(node.started() == counts{1});
}

TEST_CASE("operations: commands that a batch has no bytes left for do not wait", "[unit][brb]") {
  source node;
  node.slow_down();
  node.options.type = blob_type;
  node.memory->value_is_current = false;
  node.values.refresh();
  node.machine.submit(request_id{1}, std::vector<command>(3, {"put", {"40000", "1"}}), answer_when::promised);
  CHECK(node.started() == counts{1, 1, 1});
}

TEST_CASE("operations: a full batch does not wait for the lock of the previous one", "[unit][brb]") {
  source node;
  node.holds_writes = true;
  node.submit(full);
  node.submit(full);
  CHECK(node.memory->of(actor_number(0)).locks.size() == 2);
  node.answer_write();
  CHECK(node.started() == counts{full});
  CHECK(node.answered() == outcomes(full));
  node.answer_write();
  CHECK(node.started() == counts{full});
  CHECK(node.answered() == outcomes(full));
}

TEST_CASE("operations: each command is answered at the time it asked for", "[unit][brb]") {
  source node;
  node.machine.submit(request_id{7}, {{"add", {"1"}}}, answer_when::delivered);
  node.machine.submit(request_id{8}, {{"add", {"2"}}}, answer_when::promised);
  CHECK(node.started() == counts{2});
  auto answers = node.take<answer>();
  REQUIRE(answers.size() == 1);
  CHECK(answers[0].to == request_id{8});
  node.deliver(1);
  answers = node.take<answer>();
  REQUIRE(answers.size() == 1);
  CHECK(answers[0].to == request_id{7});
  CHECK(answers[0].errors == outcomes(1));
  CHECK(node.take<stop_instance>().at(0).sequence == 1);
}

TEST_CASE("operations: a request gets one answer when all its commands have a result", "[unit][brb]") {
  source node;
  node.submit(0);
  CHECK(node.take<answer>().size() == 1);
  node.submit(2 * full, answer_when::delivered);
  node.deliver(1);
  CHECK(node.take<answer>().empty());
  node.deliver(2);
  CHECK(node.answered() == outcomes(2 * full));
}

TEST_CASE("operations: a command that the data type refuses takes no place in a slot", "[unit][brb]") {
  source node;
  node.machine.submit(request_id{1}, {{"add", {"x"}}}, answer_when::promised);
  CHECK(node.answered() == outcomes{"BadArgument"});
  CHECK(node.machine.last_sequence() == 0);
  node.machine.submit(request_id{2}, {{"add", {"1"}}, {"fly"}, {"add", {"2"}}}, answer_when::promised);
  CHECK(node.answered() == outcomes{"", "UnknownAction", ""});
  CHECK(node.started() == counts{2});
  CHECK(node.machine.last_sequence() == 1);
}

TEST_CASE("operations: only a member that knows its promises makes slots", "[unit][brb]") {
  source alone{view_of(0)};
  alone.submit(2);
  CHECK(alone.answered() == failed(2, brb_errc::no_group));
  source former{next_generation(four, {1, 2, 3})};
  former.submit(1);
  CHECK(former.answered() == failed(1, brb_errc::source_is_not_voting_member));
  source damaged;
  damaged.memory->lost.emplace();
  damaged.submit(1);
  CHECK(damaged.answered() == failed(1, brb_errc::checkpoint_damaged));
  CHECK(alone.signatures_made + former.signatures_made + damaged.signatures_made == 0);
}

TEST_CASE("operations: with a full pipeline commands wait at most a second", "[unit][brb]") {
  source node;
  node.submit(pipeline_max * full);
  CHECK(node.started().size() == pipeline_max);
  node.answered();
  node.submit(1);
  node.pass(command_patience / 2);
  node.submit(full);
  node.pass(command_patience / 2 - 1ms);
  CHECK(node.answered().empty());
  node.pass(1ms);
  CHECK(node.answered() == failed(1, brb_errc::source_already_has_pending_msg));
  CHECK(node.started().empty());
  node.deliver(1);
  CHECK(node.started() == counts{full});
}

TEST_CASE("operations: at most 16384 commands wait", "[unit][brb]") {
  source node;
  node.machine.submit(request_id{1}, std::vector<command>(commands_max, {"add", {"1"}}),
                      answer_when::promised);
  node.submit(1);
  CHECK(node.answered() == failed(1, brb_errc::overloaded));
  CHECK(node.memory->counters.overloaded == 1);
  CHECK(node.machine.waiting() == commands_max - pipeline_max * full);
}

TEST_CASE("operations: while the log refuses records commands fail but locked slots stay", "[unit][brb]") {
  source node;
  node.submit(full, answer_when::delivered);
  CHECK(node.started() == counts{full});
  node.store_fails = true;
  node.submit(2 * full);
  CHECK(node.answered() == failed(2 * full, brb_errc::store_failed));
  node.submit(1);
  CHECK(node.answered() == failed(1, brb_errc::store_failed));
  node.pass(5 * write_retry);
  CHECK(node.started().empty());
  node.store_fails = false;
  node.pass(write_retry);
  CHECK(node.started() == counts{full, full});
  for (std::uint64_t slot = 1; slot <= 3; ++slot)
    node.deliver(slot);
  CHECK(node.answered() == outcomes(full)); // only those of the first slot were open
  node.submit(1);
  CHECK(node.take<start_instance>().at(0).request->header.sequence == 4);
}

TEST_CASE("operations: a sequence number from before a restart is never reused", "[unit][brb]") {
  source crashed;
  crashed.submit(3 * full);
  const std::uint64_t delivered = GENERATE(1u, 3u);
  for (std::uint64_t slot = 1; slot <= delivered; ++slot)
    crashed.deliver(slot);
  source node{crashed.memory};
  node.submit(full);
  const auto started = node.take<start_instance>();
  REQUIRE(started.size() == 4 - delivered);
  for (auto slot = delivered + 1; const auto& one : started)
    CHECK(one.request->header.sequence == slot++);
  for (auto slot = delivered + 1; slot <= 4; ++slot)
    CHECK_FALSE(
      ledger{node.options, *node.memory}.validate(*node.memory->of(actor_number(0)).locks.at(slot)));
}

TEST_CASE("operations: a lock that a crash left unconfirmed starts once it is stored again", "[unit][brb]") {
  source crashed;
  crashed.holds_writes = true;
  crashed.submit(1);
  source node{crashed.memory};
  node.holds_writes = true;
  CHECK(node.started().empty());
  node.answer_write();
  CHECK(encode(lock_promise{*node.take<start_instance>().at(0).request}) ==
        encode(lock_promise{*request_of(four, 0, 1, 1)}));
}

TEST_CASE("operations: after a lost disk a slot that the group has delivered fails its commands",
          "[unit][brb]") {
  source node;
  node.holds_jobs = GENERATE(false, true);
  node.holds_writes = true;
  node.submit(1, answer_when::delivered);
  node.deliver(request_of(four, 0, 1, 99));
  node.holds_jobs = node.holds_writes = false;
  CHECK(node.answered() == failed(1, brb_errc::source_already_has_pending_msg));
  CHECK(node.started().empty());
  node.submit(1);
  CHECK(node.take<start_instance>().at(0).request->header.sequence == 2);
}

TEST_CASE("operations: requests are repeated at doubling intervals until a slot is delivered",
          "[unit][brb]") {
  source node;
  node.options.resend_max = 2s;
  node.submit(2 * full);
  const auto repeats_after = [&](duration wait) {
    node.pass(wait - 1ms);
    CHECK(node.take<tell_instance>().empty());
    node.pass(1ms);
    return std::ranges::count_if(node.take<tell_instance>(),
                                 [](const auto& one) { return std::holds_alternative<resend>(one.what); });
  };
  for (const auto wait : {500ms, 1000ms, 2000ms, 2000ms})
    CHECK(repeats_after(wait) == 2);
  node.deliver(1);
  CHECK(repeats_after(500ms) == 1);
  node.deliver(2);
  CHECK(repeats_after(1h) == 0);
}

TEST_CASE("operations: only instances that run get echoes and views and resends", "[unit][brb]") {
  source node;
  node.submit(2 * full);
  node.deliver(1);
  node.holds_writes = true;
  node.submit(full);
  for (std::uint64_t slot = 1; slot <= 3; ++slot)
    node.machine.on_echo(actor_number(1), {four.gen, request_of(four, 0, slot, 1)->header, {}});
  node.view = next_generation(four, {0, 1, 2});
  node.machine.on_members_changed();
  node.machine.resend_requests({actor_number(2)});
  const auto told = node.take<tell_instance>();
  REQUIRE(told.size() == 3);
  for (const auto& one : told)
    CHECK(one.sequence == 2);
  CHECK(std::get<echo_received>(told[0].what).from == actor_number(1));
  CHECK(std::get<membership::view_ptr>(told[1].what)->gen == generation{1});
  CHECK(std::get<resend>(told[2].what).only == actor_number(2));
  CHECK(node.refused().empty());
  node.effects.clear();
  node.answer_write();
  CHECK(node.take<start_instance>().at(0).now->gen == generation{1});
}

TEST_CASE("operations: echoes and vectors about slots that we never issued are refused", "[unit][brb]") {
  source node;
  node.submit(1);
  node.machine.on_echo(actor_number(1), {four.gen, request_of(four, 0, 2, 1)->header, {}});
  node.machine.on_echo(actor_number(1), {four.gen, request_of(four, 2, 1, 1)->header, {}});
  const auto not_asked = brb_errc::signed_validated_for_packet_we_did_not_request;
  CHECK(node.refused() == reasons(not_asked, not_asked));
  CHECK_FALSE(node.machine.check({{actor_number(0), 1}}));
  CHECK(node.machine.check({{actor_number(0), 2}}) == brb_errc::delivered_for_packet_we_are_not_waiting_on);
  CHECK(node.machine.check({{actor_number(1), 1}}) == brb_errc::delivered_for_packet_we_did_not_initiate);
}

TEST_CASE("operations: all nodes apply a batch as a whole", "[unit][brb]") {
  agreement_cluster cluster(4, 4);
  cluster.configure([](auto& options) { options.batch_operations = 16; });
  auto& node = cluster[0];
  node.execute("add", 0);
  cluster.run();
  // They come at once, so they share a flush.
  const auto flush = std::exchange(node.driver().on_flush, nullptr);
  for (std::uint64_t value = 1; value <= 10; ++value)
    node.execute("add", value);
  node.execute("remove", 3);
  node.driver().on_flush = flush;
  node.driver().settle();
  cluster.run();
  CHECK(cluster.all_read("{0, 1, 2, 4, 5, 6, 7, 8, 9, 10}"));
  CHECK(node.answers == outcomes(12));
  CHECK(node.memory().of(node.id).delivered() == 2);
}

} // namespace operations_test
