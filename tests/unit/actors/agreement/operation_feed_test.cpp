// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/operation_feed.hpp"

#include "tests/support/agreement_cluster.hpp"

#include <catch2/catch.hpp>

namespace operation_feed_test {

using namespace troupe;
using namespace troupe::brb;
using namespace troupe::test;

/// Node 4 is no member.
struct group {
  group() {
    cluster.configure([this](agreement_options& each) {
      each.checkpoint_every = 8;
      each.batch_operations = 3;
      each.history.bytes = 1U << 20U;
      each.wall_ms = [this] { return now_ms; };
    });
  }

  void add(std::size_t count) {
    for (; count > 0; --count) {
      cluster[count % 2].execute("add", ++added);
      if (count % 8 == 1)
        settle();
    }
  }
  void settle() {
    for (int round = 0; round < 3; ++round) {
      cluster.run();
      cluster.pass(std::chrono::seconds{1});
    }
    cluster.run();
  }
  /// Takes one operation of each page, as a reader does that is interrupted all the time.
  void read_all(std::size_t on) {
    for (;;) {
      const auto page = operations_after(cluster[on].memory(), position).value();
      missed += page.missed.size();
      position = page.operations.empty() ? page.position : page.operations.front().position;
      if (page.is_empty())
        return;
      if (!page.operations.empty())
        CHECK(seen.insert(page.operations.front().what.arguments.at(0)).second);
    }
  }

  agreement_cluster cluster{5, 4};
  std::uint64_t now_ms = 1;
  std::uint64_t added = 0;
  std::string position = from_start;
  std::set<std::string> seen;
  std::size_t missed = 0;
};

TEST_CASE_METHOD(group,
                 "feed: goes on from a position after checkpoints and a restart, and on another member",
                 "[unit][brb]") {
  add(9);
  read_all(0);
  add(57);
  REQUIRE(cluster[2].memory().checkpoint.proof);
  cluster.restart(2);
  read_all(2);
  CHECK(seen.size() == added);
  CHECK(missed == 0);
}

TEST_CASE_METHOD(group, "feed: names the slots that are no longer kept", "[unit][brb]") {
  add(41);
  if (GENERATE(true, false))
    now_ms += 25 * 3'600'000;
  else
    cluster.configure([](agreement_options& each) { each.history.bytes = 2'000; });
  add(41);
  cluster.restart(2);
  read_all(2);
  CHECK(missed == 2);
  CHECK(seen.size() < added);
  CHECK(position == operations_after(cluster[2].memory(), from_now).value().position);
  CHECK(cluster[2].memory().delivered() == cluster[0].memory().delivered());
  CHECK(operations_after(cluster[0].memory(), position).value().is_empty());
}

TEST_CASE_METHOD(group, "feed: refuses what is no position of this group", "[unit][brb]") {
  add(1);
  const auto now = operations_after(cluster[0].memory(), from_now).value();
  CHECK(now.value == "{1}");
  CHECK(now.operations.empty());
  const auto& good = now.position;
  for (const auto& bad : {std::string{}, "x" + good.substr(1), good + "_", good + "x", good + good.substr(8),
                          good.substr(0, 30)})
    CHECK(operations_after(cluster[0].memory(), bad).error() == brb_errc::bad_position);
}

TEST_CASE("feed: refuses a position whose operations a restore has undone", "[unit][brb]") {
  agreement_cluster cluster{1, 1};
  std::uint64_t now_ms = 0;
  cluster.configure([&](auto& options) { options.wall_ms = [&] { return ++now_ms; }; });
  const auto after = [&](std::string_view position) {
    return operations_after(cluster[0].memory(), position, cluster[0].id);
  };
  const auto add = [&](std::uint64_t number) {
    cluster[0].execute("add", number);
    cluster.run();
    return after(from_now).value().position;
  };
  const auto before_backup = add(1);
  const auto backup = cluster[0].driver().records;
  const auto after_backup = add(2);
  const auto after_equal_slot = add(4);
  cluster.restart(0);
  add(5);
  CHECK(after(after_equal_slot).value().operations.size() == 1);
  cluster[0].driver().records = backup;
  cluster.restart(0);
  add(3);
  add(4);
  CHECK(operations_after(cluster[0].memory(), after_backup).error() == brb_errc::bad_position);
  CHECK(after(after_equal_slot).error() == brb_errc::bad_position);
  CHECK(after(before_backup).value().operations.size() == 2);
}

TEST_CASE_METHOD(group, "reader: follows only through a member that lists it, and signs nothing",
                 "[unit][brb]") {
  auto& reader = cluster[4];
  add(9);
  drain(cluster);
  CHECK(reader.read() == "{}");
  cluster[3].driver().options.readers = {reader.id};
  add(41);
  cluster[1].leave(2);
  settle();
  CHECK(reader.read() == cluster[0].read());
  CHECK(reader.members().size() == 3);
  CHECK(reader.memory().checkpoint.delivered() == cluster[3].memory().checkpoint.delivered());
  CHECK(reader.driver().signatures_made == 0);
  CHECK(reader.driver().signatures_checked > 0);
}

} // namespace operation_feed_test
