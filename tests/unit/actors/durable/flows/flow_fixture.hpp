// SPDX-License-Identifier: BSD-3-Clause
// An actor whose flow is a script of the test, in the test kit and in one shard.
#pragma once

#include "actors/durable/api/test_bed.hpp"
#include "actors/durable/flows/flow_list.hpp"
#include "tests/unit/actors/durable/shard/running_shard.hpp"

namespace flow_fixture {

using namespace shard_fixture;
using Catch::Contains;

struct waiter;
using own_flow = flow<waiter>;
inline waits<NoteT> (*script)(JobT, own_flow&) = nullptr;
inline bool is_broken = false;

/// A Job begins the script, and a Note adds to the state.
struct waiter : adder {
  using takes = messages<NoteT, JobT>;
  using adder::on;
  static waits<NoteT> on(JobT job, own_flow& flow) { return script(std::move(job), flow); }
};

inline step<> reaches(own_flow& flow, std::int64_t sum) {
  return flow.until(
    "sum", [](const waiter& self, std::int64_t least) { return self.state.number >= least; }, sum);
}

inline NoteT add_to_state(own_flow& flow, std::int64_t number) {
  return flow.with(
    "add", [](waiter& self, turn&, std::int64_t more) { return NoteT{"", self.state.number += more}; },
    number);
}

inline waits<> nap(own_flow& flow) {
  co_await flow.sleep(24h);
}

struct flow_kit {
  auto begin(decltype(script) code, std::string text = {}) {
    script = code;
    is_broken = false;
    return one.begin(JobT{std::move(text)});
  }
  troupe::test::actor<waiter> one;
};

struct flow_shard {
  flow_shard() {
    is_broken = false;
    start(1);
  }
  void start(std::uint64_t build, std::uint32_t version = 1) {
    std::vector<kind> program{kind_of<waiter>()};
    program[0].handlers.push_back(handler_of<adder, PeekT>());
    program[0].build = build;
    program[0].version = version;
    one.emplace(disk, 1, 0s, program, one ? one->wall_ms : 1'000'000);
  }
  void send(call_request request) {
    auto call = attempt_of(++calls, {});
    call.lowest_open = calls;
    call.request = std::make_shared<const call_request>(std::move(request));
    one->call(call);
    one->run_turns(true);
  }
  call_outcome call(call_request request) {
    send(std::move(request));
    settle();
    return one->answer();
  }
  void begin(decltype(script) code, std::string text = {}, std::string key = {}) {
    script = code;
    id = flow_id_in(call({letter_with(JobT{std::move(text)}, self), std::move(key)}).error().flow());
  }
  call_outcome signal() { return call({letter_with(NoteT{"", 1})}); }
  call_outcome command(flow_command which) { return call({flow_letter(self, {id, which})}); }
  call_request asking(call_request::action what) const {
    return {{.to = self, .tag = flow_id_text(id)}, {}, what};
  }
  call_outcome result() {
    return call(asking(call_request::action::read_flow)).and_then([](const auto& value) {
      return decode<flow_record>(value).value().outcome.value();
    });
  }
  std::string trouble() { return decode<flow_record>(disk.records.at(flow_key(self, id))).value().trouble; }
  void receive(letter message) {
    one->feed(transfer{1, 0, {{++serial, std::make_shared<const letter>(std::move(message))}}});
  }
  void answer(std::uint64_t step) {
    auto message = letter_with(NoteT{"", static_cast<std::int64_t>(step)});
    message.is_answer = true;
    message.waiter = {id, step};
    receive(message);
  }
  void pass(std::chrono::milliseconds time) {
    one->pass(time);
    settle();
  }
  /// If the actor belongs to this shard, the shard also gets the messages that it sends to itself.
  void settle() {
    one->settle();
    if (self.key != key_in(0))
      return;
    const auto transfers = one->take<transfer>();
    const auto receipts = one->take<receipt>();
    for (const auto& each : transfers)
      one->feed(each);
    for (const auto& each : receipts)
      one->feed(each);
    if (!transfers.empty() || !receipts.empty())
      settle();
  }
  bool is_clean() {
    const auto status = one->machine.snapshot();
    return disk.scan(range_of({flow_prefix}, SIZE_MAX)).records.empty() &&
           !disk.records.contains(flow_list_key(actor_key(self))) && status.flows + status.stuck_flows == 0 &&
           std::ranges::count(disk.letters(agenda_prefix), letter_role::timer, &letter::role) == 0;
  }

  actor_name self{"adder", "a"};
  stored_shard disk;
  std::optional<running_shard> one;
  std::uint64_t calls = 0;
  std::uint64_t serial = 0;
  std::uint64_t id = 0;
};

} // namespace flow_fixture
