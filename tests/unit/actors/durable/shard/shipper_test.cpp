// SPDX-License-Identifier: BSD-3-Clause
// Which messages of an outbox are sent, and when they are sent again.
#include "actors/durable/shard/shipper.hpp"

#include "tests/unit/actors/durable/shard/shard_fixture.hpp"

namespace durable_shipper_test {

using namespace shard_fixture;
using serials_by_receiver = std::map<shard_id, std::vector<std::uint64_t>>;

struct shipping {
  shipping() { disk.settle(data); }

  void send(shard_id to, std::size_t size = 0) {
    data.send(letter_with(NoteT{std::string(size, 'x'), 0}, {"adder", key_in(to)}));
  }
  serials_by_receiver due() {
    disk.settle(data);
    serials_by_receiver found;
    for (const auto& messages : sender.take_transfers(data, now)) {
      probed = messages.letters.empty() ? messages.probed_number : probed;
      auto& serials = found[messages.to];
      for (const auto& [serial, content] : messages.letters)
        serials.push_back(serial);
    }
    return found;
  }
  void confirm(shard_id by, std::uint64_t serial, std::uint64_t lost = 0) {
    sender.handle(data, {by, 0, serial, lost});
  }

  stored_shard disk;
  shard_data data;
  shipper sender{0, shards};
  time_point now{1h};
  std::uint64_t probed = 0; // The transfer that the last probe has asked about.
};

TEST_CASE("shipper: each receiver has one transfer on its way", "[unit][durable]") {
  shipping on;
  CHECK_FALSE(on.sender.next_probe().has_value());
  on.send(1);
  on.send(2);
  on.send(1);
  CHECK(on.due() == serials_by_receiver{{1, {1, 3}}, {2, {2}}});
  on.send(1);
  on.send(3);
  CHECK(on.due() == serials_by_receiver{{3, {5}}});
  on.confirm(1, 3);
  CHECK(on.due() == serials_by_receiver{{1, {4}}});
}

TEST_CASE("shipper: it probes less and less often, and repeats only what is lost", "[unit][durable]") {
  shipping on;
  on.send(1);
  on.send(1);
  on.due();
  for (const duration pause : {500ms, 1'000ms, 2'000ms, 2'000ms}) {
    CHECK(on.sender.next_probe() == on.now + pause);
    on.now += pause - 1ms;
    CHECK(on.due().empty());
    on.now += 1ms;
    CHECK(on.due() == serials_by_receiver{{1, {}}});
    on.confirm(1, 1);
  }
  CHECK(on.data.head()->messages == 1);
  on.confirm(1, 1, on.probed);
  CHECK(on.due() == serials_by_receiver{{1, {2}}});
  on.confirm(1, 1, on.probed); // The answer to another probe for the first transfer.
  CHECK(on.due().empty());

  on.confirm(1, 2);
  CHECK(on.due().empty());
  on.disk.settle(on.data);
  CHECK(on.disk.letters(outbox_prefix).empty());
  CHECK_FALSE(on.sender.next_probe().has_value());
}

TEST_CASE("shipper: a silent receiver holds up no other, and gets each message once", "[unit][durable]") {
  shipping on;
  for (int count = 0; count < 4; ++count)
    on.send(1, letter_queue::window_bytes / 2);
  on.send(2);
  CHECK(on.due() == serials_by_receiver{{1, {1, 2}}}); // the window is full
  on.now += shipper::silent_after;
  CHECK(on.due() == serials_by_receiver{{1, {}}});
  CHECK(on.due() == serials_by_receiver{{2, {5}}});
  on.confirm(2, 5);
  on.now += shipper::probe_pause_max;
  CHECK(on.due() == serials_by_receiver{{1, {}}}); // it goes on asking

  const bool was_lost = GENERATE(false, true);
  on.confirm(1, was_lost ? 0 : 2, was_lost ? on.probed : 0);
  std::vector<std::uint64_t> arrived;
  for (int round = 0; round < 10; ++round)
    for (const auto& [receiver, serials] : on.due()) {
      arrived.insert(arrived.end(), serials.begin(), serials.end());
      on.confirm(receiver, serials.back());
    }
  CHECK(arrived == (was_lost ? std::vector<std::uint64_t>{1, 2, 3, 4} : std::vector<std::uint64_t>{3, 4}));
  CHECK(on.disk.letters(outbox_prefix).empty());
}

} // namespace durable_shipper_test
