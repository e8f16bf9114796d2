// SPDX-License-Identifier: BSD-3-Clause
// One node that tells others about its files, and asks them. The test is all other nodes, and the lookups.
#include "actors/overlay/providers/providers.hpp"

#include "messages/codec/frame_reader.hpp"
#include "messages/codec/peer_record.hpp"
#include "messages/types/flat.hpp"
#include "wire/crypto_generated.h" // before the other, which uses it

#include "wire/overlay_generated.h"

#include <catch2/catch.hpp>

namespace providers_test {

using namespace troupe;
using namespace troupe::overlay;
using namespace std::chrono_literals;

key_pair key(std::uint8_t i) {
  return key_pair::from_seed({i});
}

peer_id peer(std::uint8_t i) {
  return key(i).id();
}

bytes record(std::uint8_t i) {
  return make_signed_peer_record(key(i), 1, {*multiaddr::parse("/ip4/10.0.0.1/tcp/1")});
}

digest file(std::size_t i) {
  return {static_cast<std::uint8_t>(i), static_cast<std::uint8_t>(i / 256),
          static_cast<std::uint8_t>(i >> 16)};
}

/// Empty if the frame is of another type.
template <class Table>
auto read(const chunk_ptr& what) {
  const auto run = frames_in(what);
  const auto& at = run.items.at(0);
  using message = decltype(decode(std::declval<const Table&>()));
  return at.type == frame_type_v<Table>
           ? decode(**flat<Table>::adopt(run.owner, run.owner->data() + at.offset, at.length))
           : message{};
}

struct fixture {
  std::vector<peer_id> closest = {}; ///< what each lookup finds
  providers machine;
  time_point now{1h};
  std::map<timer_id, time_point> timers = {};
  std::map<peer_id, std::vector<digest>> told = {}; ///< files of this node
  std::size_t tellings = 0;                         ///< messages with such files
  std::map<peer_id, std::uint64_t> asked = {};      ///< with the ids of the questions
  std::map<peer_id, std::vector<bytes>> answers = {};
  std::vector<peer_id> dialled = {};
  std::vector<std::pair<peer_id, overlay_errc>> refused = {};
  std::vector<std::size_t> sought = {}; ///< how many nodes each search has found

  explicit fixture(bool stores = true) : machine{{peer(0), stores}} {}

  template <class Input>
  void give(const Input& what) {
    machine.handle(what, now);
    drain();
  }
  template <class Message>
  void say(std::uint8_t from, std::optional<Message> what) {
    give(providers::received<Message>{peer(from), std::move(what)});
  }
  void provide(std::uint8_t from, const digest& what) { say(from, std::optional{provide_message{{what}}}); }
  void answer(std::uint8_t from, std::vector<bytes> records) {
    say(from, std::optional{providers_message{asked.at(peer(from)), std::move(records)}});
  }
  /// Carries out the timers that are due, too.
  void wait(duration time) {
    const auto end = now + time;
    for (;;) {
      const auto next = std::ranges::min_element(timers, {}, [](const auto& one) { return one.second; });
      if (next == timers.end() || next->second > end)
        break;
      const auto [timer, due] = *next;
      timers.erase(next);
      now = due;
      machine.expire(timer, now);
      drain();
    }
    now = end;
  }

  void drain() {
    while (auto next = machine.poll())
      std::visit([this](const auto& one) { take(one); }, *next);
  }
  void take(const arm& one) { timers[one.timer] = now + one.after; }
  void take(const providers::look_up& one) {
    machine.handle(providers::closest{one.file, one.is_own, closest}, now);
  }
  void take(const providers::dial& one) { dialled.push_back(one.who); }
  void take(const providers::refuse& one) { refused.emplace_back(one.who, one.why); }
  void take(const providers::sought& one) { sought.push_back(one.found); }
  void take(const providers::send& one) {
    if (const auto files = read<wire::OverlayProvide>(one.what)) {
      ++tellings;
      told[one.to].insert(told[one.to].end(), files->files.begin(), files->files.end());
    } else if (const auto question = read<wire::OverlaySeek>(one.what)) {
      asked[one.to] = question->id;
    } else {
      answers[one.to] = read<wire::OverlayProviders>(one.what)->records;
    }
  }
};

TEST_CASE("providers: files are announced to the closest nodes, and again after 12 hours",
          "[unit][overlay]") {
  fixture on;
  on.closest = {peer(1), peer(2)};
  on.give(providers::offer{{file(1), file(2)}, false});
  on.wait(1s);
  CHECK(on.told[peer(1)] == std::vector{file(1), file(2)});
  CHECK(on.told[peer(2)] == std::vector{file(1), file(2)});
  CHECK(on.tellings == 2);
  on.give(providers::offer{{file(2), file(1)}, true}); // which is no news
  on.wait(11h);
  CHECK(on.tellings == 2);
  on.wait(1h + 1s);
  CHECK(on.tellings == 4);
}

TEST_CASE("providers: a node with many files announces them bit by bit", "[unit][overlay]") {
  fixture on;
  on.closest = {peer(1)};
  providers::offer all{{}, true};
  for (std::size_t i = 0; i < 1'000; ++i)
    all.files.push_back(file(i));
  on.give(all);
  on.wait(1min);
  CHECK(on.told[peer(1)].size() == 1'000);
  CHECK(on.tellings < providers::messages_per_minute / 2);
}

TEST_CASE("providers: files are announced in the order of their offers, up to the limit", "[unit][overlay]") {
  fixture on;
  on.closest = {peer(1)};
  std::vector<digest> offered;
  for (std::size_t i = 0; i <= providers::own_files_max; ++i) {
    on.give(providers::offer{{offered.emplace_back(file(i))}, false});
    on.wait(1us);
  }
  on.wait(1h);
  offered.pop_back();
  CHECK((on.told[peer(1)] == offered));
}

TEST_CASE("providers: files are announced as soon as there are other nodes", "[unit][overlay]") {
  fixture on;
  on.give(providers::offer{{file(1)}, false});
  on.wait(1min);
  CHECK(on.told.empty());
  on.closest = {peer(1)};
  SECTION("which it knows already") {
    on.wait(providers::retried_after + 1s);
  }
  SECTION("which connects now") {
    on.give(providers::identified{peer(1), record(1)});
    on.wait(providers::greeted_after + 2 * providers::pace);
  }
  CHECK(on.told[peer(1)] == std::vector{file(1)});
}

TEST_CASE("providers: files are announced again when the network has grown", "[unit][overlay]") {
  fixture on;
  on.closest = {peer(1)};
  on.give(providers::offer{{file(1)}, false});
  on.wait(1h);
  on.closest = {peer(2)};
  on.give(providers::resized{});
  on.give(providers::resized{});
  on.wait(2min);
  CHECK(on.told[peer(2)] == std::vector{file(1)});
}

TEST_CASE("providers: a deleted file is no longer announced", "[unit][overlay]") {
  fixture on;
  on.closest = {peer(1)};
  on.give(providers::offer{{file(1), file(2)}, true});
  on.wait(1h);
  on.give(providers::offer{{file(2)}, true});
  on.wait(12h);
  CHECK(on.told[peer(1)] == std::vector{file(1), file(2), file(2)});
}

TEST_CASE("providers: a search connects to the nodes that others name", "[unit][overlay]") {
  fixture on;
  on.closest = {peer(1), peer(2)};
  on.give(providers::identified{peer(3), record(3)});
  on.provide(3, file(1));
  on.give(providers::seek{file(1)});
  CHECK(on.dialled == std::vector{peer(3)}); // which this node knows itself
  on.answer(1, {record(4), record(3), record(0)});
  CHECK(on.dialled == std::vector{peer(3), peer(4)});
  CHECK(on.sought.empty());
  on.answer(1, {record(5)}); // once is enough
  on.answer(2, {});
  CHECK(on.sought == std::vector<std::size_t>{2});
  CHECK(on.dialled.size() == 2);
  CHECK(on.refused.empty());
}

TEST_CASE("providers: a search ends without the nodes that do not answer", "[unit][overlay]") {
  fixture on;
  on.give(providers::seek{file(1)});
  CHECK(on.sought == std::vector<std::size_t>{0}); // there is nobody to ask
  on.closest = {peer(1), peer(2)};
  on.give(providers::seek{file(1)});
  on.answer(2, {record(4)});
  on.wait(providers::answered_within);
  CHECK(on.sought == std::vector<std::size_t>{0, 1});
  on.answer(1, {record(5)});
  CHECK(on.dialled == std::vector{peer(4)});
}

TEST_CASE("providers: others hear of the nodes that have announced a file", "[unit][overlay]") {
  fixture on;
  on.provide(3, file(1));
  on.give(providers::identified{peer(3), record(3)});
  on.give(providers::disconnected{peer(3)});
  on.say(1, std::optional{seek_message{9, file(1)}});
  CHECK(on.answers.at(peer(1)) == std::vector<bytes>{record(3)});
  on.say(3, std::optional{seek_message{9, file(1)}});
  CHECK(on.answers.at(peer(3)).empty());
  on.wait(25h);
  CHECK(on.machine.snapshot().stored == 0);
  CHECK(on.timers.empty());
}

TEST_CASE("providers: a light node remembers nothing for others, but answers", "[unit][overlay]") {
  fixture on{false};
  on.give(providers::identified{peer(3), record(3)});
  on.provide(3, file(1));
  on.say(1, std::optional{seek_message{9, file(1)}});
  CHECK(on.machine.snapshot().stored == 0);
  CHECK(on.answers.at(peer(1)).empty());
}

TEST_CASE("providers: what is false or too much counts against its sender only", "[unit][overlay]") {
  fixture on;
  on.closest = {peer(1), peer(2)};
  on.give(providers::seek{file(1)});
  auto changed = record(4);
  changed.back() ^= 1;
  on.answer(1, {changed});
  CHECK(on.refused == std::vector{std::pair{peer(1), overlay_errc::unsigned_record}});
  on.answer(2, {record(4)});
  CHECK(on.dialled == std::vector{peer(4)});

  on.refused.clear();
  on.say(3, std::optional<provide_message>{});
  CHECK(on.refused == std::vector{std::pair{peer(3), overlay_errc::malformed}});
  on.refused.clear();
  for (std::uint32_t i = 1; i < providers::messages_per_minute; ++i)
    on.provide(3, file(i));
  CHECK(on.refused.empty());
  on.provide(3, file(1));
  CHECK(on.refused == std::vector{std::pair{peer(3), overlay_errc::many_messages}});
  on.provide(4, file(1));
  CHECK(on.refused.size() == 1);
  CHECK(on.machine.snapshot().stored == providers::messages_per_minute);
  on.wait(1min);
  on.provide(3, file(1));
  CHECK(on.refused.size() == 1);

  std::vector<digest> files;
  for (std::size_t i = 0; i < provider_book::files_max; ++i)
    files.push_back(file(i));
  on.say(5, std::optional{provide_message{files}});
  on.provide(5, file(provider_book::files_max));
  CHECK(on.refused.back() == std::pair{peer(5), overlay_errc::many_files});
}

TEST_CASE("providers: a node does not announce more than 65,536 files", "[unit][overlay]") {
  fixture on;
  providers::offer many{{}, true};
  for (std::size_t i = 0; i <= providers::own_files_max; ++i)
    many.files.push_back(file(i));
  on.give(many);
  CHECK(on.machine.snapshot().own == providers::own_files_max);
}

TEST_CASE("providers: searches at the same time and in a minute are limited", "[unit][overlay]") {
  fixture on;
  on.closest = {peer(1)};
  for (std::size_t i = 0; i <= providers::searches_max; ++i)
    on.give(providers::seek{file(i)});
  CHECK(on.sought == std::vector<std::size_t>{0}); // the last one
  on.wait(providers::answered_within);
  CHECK(on.sought.size() == providers::searches_max + 1);

  on.closest.clear();
  on.asked.clear();
  for (std::uint32_t i = 0; i < providers::searches_per_minute; ++i)
    on.give(providers::seek{file(i)});
  on.closest = {peer(1)};
  on.give(providers::seek{file(1)});
  CHECK(on.asked.empty());
  on.wait(1min);
  on.give(providers::seek{file(1)});
  CHECK(on.asked.size() == 1);
}

TEST_CASE("providers: false records do not make it dial more than 256 nodes a minute", "[unit][overlay]") {
  fixture on;
  on.closest = {peer(1)};
  std::vector<bytes> records;
  for (std::uint8_t i = 10; i < 10 + providers_max; ++i)
    records.push_back(record(i));
  for (std::size_t i = 0; i <= providers::dials_per_minute / providers_max; ++i) {
    on.give(providers::seek{file(i)});
    on.answer(1, records);
  }
  CHECK(on.dialled.size() == providers::dials_per_minute);
}

TEST_CASE("providers: peers beyond the limit are ignored for a while", "[unit][overlay]") {
  fixture on;
  const auto stranger = [](std::size_t i) {
    bytes id(34);
    id[0] = 0x12;
    id[1] = 0x20;
    id[2] = static_cast<std::uint8_t>(i);
    id[3] = static_cast<std::uint8_t>(i / 256);
    return *peer_id::from_multihash(id);
  };
  const auto ask = [&](std::size_t i) {
    on.give(providers::received<seek_message>{stranger(i), seek_message{1, file(1)}});
  };
  for (std::size_t i = 0; i <= providers::senders_max; ++i)
    ask(i);
  CHECK(on.answers.size() == providers::senders_max);
  on.wait(1min);
  ask(providers::senders_max);
  CHECK(on.answers.size() == providers::senders_max + 1);
}

} // namespace providers_test
