// SPDX-License-Identifier: BSD-3-Clause
// To which full nodes a node gives its files, which copies count, and when it gives up.
#include "actors/chunks/sync/handover.hpp"

#include "actors/runtime/timer_table.hpp"
#include "messages/crypto/keys.hpp"

#include <catch2/catch.hpp>

namespace handover_test {

using namespace troupe;
using namespace troupe::chunks;
using namespace std::chrono_literals;
using outcome = handover::outcome;

/// Node 1 is the closest one to all files here, then node 2, and so on.
peer_id peer(std::uint8_t number) {
  return key_pair::from_seed({number}).id();
}
const digest file{};

struct giving {
  std::map<peer_id, upstream::subscriber> subscribers;
  handover machine{&subscribers};
  time_point now{1h};
  timer_table timers;
  std::vector<peer_id> invited = {};
  std::map<std::uint64_t, outcome> ended = {};
  std::size_t copies = 0; ///< of the file that has ended last

  template <class Input>
  void give(const Input& what) {
    machine.handle(what, now);
    drain();
  }
  void connect(const std::vector<std::uint8_t>& full, bool is_light = true) {
    surroundings around;
    around.is_light = is_light;
    for (const auto one : full)
      around.full.push_back({peer(one), {one}});
    give(moved{std::make_shared<const surroundings>(around)});
  }
  /// The peer gets this bin, and has confirmed it up to `last`.
  void confirm(std::uint8_t by, std::size_t bin, std::uint64_t last) {
    subscribers[peer(by)].invited.set(bin);
    subscribers[peer(by)].stored.at(bin) = last;
    give(handover::progress{peer(by)});
  }
  void pass(duration span) {
    for (const auto end = now + span; now < end;) {
      now += 500ms;
      while (const auto timer = timers.due(now)) {
        machine.expire(*timer, now);
        drain();
      }
    }
  }
  void drain() {
    while (auto next = machine.poll())
      std::visit([this](auto& one) { (*this)(one); }, *next);
  }
  void operator()(const arm& what) { timers.arm(what.timer, now + what.after); }
  void operator()(const cancel&) {}
  void operator()(const handover::invite& what) { invited.push_back(what.to); }
  void operator()(const handover::over& what) {
    ended.emplace(what.id, what.how);
    copies = what.copies;
  }
};

using ends = std::map<std::uint64_t, outcome>;

TEST_CASE("handover: a full node says at once that too few peers are connected", "[unit][chunks]") {
  giving on;
  on.give(handover::file{1, file});
  CHECK(on.ended.empty()); // it does not know yet what it is
  on.connect({}, false);
  on.connect({1, 2}, false);
  on.give(handover::file{2, file, 3});
  CHECK(on.ended == ends{{1, outcome::alone}, {2, outcome::too_few}});
  CHECK(on.invited.empty());
}

TEST_CASE("handover: two copies are the default, or one if there is only one peer", "[unit][chunks]") {
  giving on;
  on.connect({1}, false);
  on.give(handover::file{1, file, 0});
  on.give(handover::progress{peer(1), file});
  CHECK(on.ended == ends{{1, outcome::safe}});
  CHECK(on.copies == 1);
  on.connect({1, 2, 3}, false);
  on.give(handover::file{2, file, 0});
  CHECK(on.invited == std::vector{peer(1), peer(1), peer(2)});
  on.give(handover::progress{peer(1), file});
  CHECK(on.ended.size() == 1);
  on.give(handover::progress{peer(2), file});
  CHECK(on.ended.at(2) == outcome::safe);
  CHECK(on.copies == 2);
}

TEST_CASE("handover: the copy of a peer that has left does not count", "[unit][chunks]") {
  giving on;
  on.connect({1, 2, 3}, false);
  on.give(handover::file{1, file, 2});
  on.give(handover::progress{peer(1), file});
  on.connect({2, 3}, false);
  on.give(handover::progress{peer(2), file});
  CHECK(on.ended.empty());
  CHECK(on.invited == std::vector{peer(1), peer(2), peer(3)});
  on.give(handover::progress{peer(3), file});
  CHECK(on.ended == ends{{1, outcome::safe}});
}

TEST_CASE("handover: peers that get the bins have a file when they confirm its numbers", "[unit][chunks]") {
  giving on;
  on.connect({1, 2, 3}, false);
  on.confirm(1, 0, 10);
  on.confirm(2, 0, 10);
  on.confirm(2, 1, 20);
  on.confirm(3, 1, 0);
  on.give(handover::file{1, file, 2, {10, 20}});
  for (std::uint64_t last = 15; last < 20; ++last) { // a slow link
    on.pass(handover::patience - 1s);
    on.confirm(3, 1, last);
  }
  CHECK(on.ended.empty());
  on.confirm(3, 1, 20);
  CHECK(on.ended == ends{{1, outcome::safe}});
  CHECK(on.copies == 2);
  CHECK(on.invited.empty());
}

TEST_CASE("handover: another peer gets the file if one refuses a bin or is silent", "[unit][chunks]") {
  const bool refuses = GENERATE(true, false);
  giving on;
  on.connect({1, 2}, false);
  on.confirm(2, 0, 9);
  on.give(handover::file{1, file, 1, {10}});
  CHECK(on.invited.empty());
  refuses ? on.give(handover::refused{peer(2), std::nullopt, quit_reason::no_room})
          : on.pass(handover::patience + 1s);
  CHECK(on.invited == std::vector{peer(1)});
  on.pass(3 * handover::patience);
  CHECK(on.invited == std::vector{peer(1), peer(2)}); // each only once
  CHECK(on.ended == ends{{1, outcome::no_answer}});
  CHECK(on.copies == 0);
}

TEST_CASE("handover: the closest full node gets a file", "[unit][chunks]") {
  giving on;
  on.connect({3, 1, 2});
  on.give(handover::file{1, file});
  CHECK(on.invited == std::vector{peer(1)});
  on.give(handover::progress{peer(2), file}); // was not invited
  on.give(handover::progress{peer(1), sha256({})});
  CHECK(on.ended.empty());
  on.give(handover::progress{peer(1), file});
  CHECK(on.ended == ends{{1, outcome::safe}});
}

TEST_CASE("handover: another node gets a file if one leaves or is slow", "[unit][chunks]") {
  giving on;
  on.connect({1, 2, 3});
  on.give(handover::file{1, file});
  on.connect({2, 3});
  CHECK(on.invited == std::vector{peer(1), peer(2)});
  for (int i = 0; i < 5; ++i) {
    on.pass(handover::patience - 1s);
    on.give(handover::progress{peer(2)});
  }
  CHECK(on.invited.size() == 2);
  on.pass(handover::patience + 1s);
  CHECK(on.invited == std::vector{peer(1), peer(2), peer(3)});
  on.give(handover::progress{peer(2), file}); // it was not that slow
  CHECK(on.ended == ends{{1, outcome::safe}});
}

TEST_CASE("handover: if a node refuses a file, the next one gets it at once", "[unit][chunks]") {
  giving on;
  on.connect({1, 2});
  on.give(handover::file{1, file});
  on.give(handover::refused{peer(2), file, quit_reason::no_room}); // was not invited
  on.give(handover::refused{peer(1), sha256({}), quit_reason::no_room});
  CHECK(on.invited == std::vector{peer(1)});
  on.give(handover::refused{peer(1), file, quit_reason::no_room});
  CHECK(on.invited == std::vector{peer(1), peer(2)});
  CHECK(on.ended.empty());
  on.give(handover::refused{peer(2), file, quit_reason::unknown_stream});
  CHECK(on.ended == ends{{1, outcome::no_room}});

  giving other;
  other.connect({1});
  other.give(handover::file{1, file});
  other.give(handover::refused{peer(1), file, quit_reason::unknown_stream});
  CHECK(other.ended == ends{{1, outcome::refused}});
}

TEST_CASE("handover: a node that is busy is soon invited again", "[unit][chunks]") {
  giving on;
  on.connect({1});
  on.give(handover::file{1, file});
  on.give(handover::refused{peer(1), file, quit_reason::too_many});
  on.pass(handover::asked_again_after - 1s);
  CHECK(on.invited.size() == 1);
  on.pass(2s);
  CHECK(on.invited.size() == 2);
  CHECK(on.ended.empty());
  on.connect({1, 2});
  for (int i = 0; i < 10; ++i) { // this must not keep others from getting it
    on.give(handover::refused{peer(1), file, quit_reason::too_many});
    on.pass(1s);
  }
  CHECK(on.invited.at(2) == peer(2));
}

TEST_CASE("handover: gives up when nobody takes the file", "[unit][chunks]") {
  giving alone;
  alone.connect({});
  alone.give(handover::file{1, file});
  alone.pass(handover::alone_max - 1s);
  CHECK(alone.ended.empty());
  alone.pass(2s);
  CHECK(alone.ended == ends{{1, outcome::alone}});

  giving ignored;
  ignored.connect({1, 2});
  ignored.give(handover::file{1, file});
  ignored.pass(handover::patience * (handover::invitations_max + 1));
  CHECK(ignored.invited.size() == handover::invitations_max);
  CHECK(std::ranges::count(ignored.invited, peer(1)) == handover::invitations_max / 2);
  CHECK(ignored.ended == ends{{1, outcome::no_answer}});
}

TEST_CASE("handover: sends few files at the same time, and lets the others wait", "[unit][chunks]") {
  giving on;
  on.connect({1});
  for (std::uint8_t i = 1; i <= handover::streams_max + 1; ++i)
    on.give(handover::file{i, {i}});
  CHECK(on.invited.size() == handover::streams_max);
  on.give(handover::progress{peer(1), digest{2}});
  CHECK(on.ended == ends{{2, outcome::safe}});
  CHECK(on.invited.size() == handover::streams_max + 1);

  giving full;
  for (std::uint64_t i = 1; i <= handover::files_max + 1; ++i)
    full.give(handover::file{i, file});
  CHECK(full.ended == ends{{handover::files_max + 1, outcome::too_many}});
}

TEST_CASE("handover: a node without a disk is no copy, and only a last resort", "[unit][chunks]") {
  giving on;
  surroundings around{.full = {{peer(1), {1}, true}}, .is_light = true};
  on.give(moved{std::make_shared<const surroundings>(around)});
  on.give(handover::file{.id = 1, .address = file});
  CHECK(on.ended.at(1) == outcome::in_memory);
  CHECK(on.invited.empty());
  const bool has_choice = GENERATE(false, true);
  if (has_choice)
    around.full.push_back({peer(2), {2}});
  on.give(moved{std::make_shared<const surroundings>(around)});
  on.give(handover::file{.id = 2, .address = file, .needs_disk = false});
  CHECK(on.invited == std::vector{peer(has_choice ? 2 : 1)});
}

} // namespace handover_test
