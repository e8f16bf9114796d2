// SPDX-License-Identifier: BSD-3-Clause
// Bank accounts on a simulated network take snapshots while money moves. The verifier must accept each one,
// and must notice every way of doing it wrong.
#include "actors/snapshot/coordinator.hpp"
#include "tests/support/machine_driver.hpp"
#include "tools/testbed/bank.hpp"

#include <catch2/catch.hpp>

namespace snapshot_test {

using namespace troupe;
using namespace troupe::snapshot;
using testbed::bank;

namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;

enum class fault {
  none,
  reordered,       ///< channels are not FIFO
  separate_lane,   ///< markers travel on another lane than messages
  no_recording,    ///< messages in flight are not recorded, as in the qri testbed
  marker_late,     ///< a marker is sent after the next message
  channel_skipped, ///< a node does not wait for the marker of one peer
};

class network {
public:
  explicit network(std::size_t nodes, fault wrong = fault::none, std::uint64_t seed = 1)
    : wrong_(wrong), rng_(seed) {
    for (std::size_t i = 0; i < nodes; ++i) {
      const auto id = test::actor_number(static_cast<std::uint8_t>(i + 1));
      members_.push_back(id);
      banks_.emplace(id, bank{100 + i, {}, rng_.split(short_name(id))});
    }
    for (auto& [id, one] : banks_) {
      one.handle(bank::open{milliseconds{1}}, now_);
      for (const auto& peer : members_)
        if (peer != id)
          one.handle(joined_session{peer}, now_);
    }
    for (auto& [id, one] : banks_)
      drain(id);
    run(milliseconds{30}); // greetings take up to 20 ms each way
    run(milliseconds{30});
  }

  snapshot_id begin(std::size_t initiator) {
    const snapshot_id id{members_[initiator], ++last_};
    for (const auto& each : members_)
      if (each == id.initiator) {
        banks_.at(each).handle(marker{id, keys_of(members_)}, now_);
        drain(each);
      } else {
        at(now_ + microseconds{rng_.below(20'000)}, [this, each, id] {
          if (!banks_.contains(each))
            return;
          banks_.at(each).handle(marker{id, keys_of(members_)}, now_);
          drain(each);
        });
      }
    return id;
  }
  void run(duration span) {
    const auto until = now_ + span;
    while (!events_.empty() && events_.begin()->first.first <= until) {
      auto next = events_.extract(events_.begin());
      now_ = next.key().first;
      next.mapped()();
    }
    now_ = until;
  }
  void leave(std::size_t node) {
    const auto gone = members_[node];
    banks_.erase(gone);
    std::erase(members_, gone);
    for (auto& [id, one] : banks_) {
      one.handle(left_session{gone}, now_);
      drain(id);
    }
  }

  const std::vector<peer_id>& members() const { return members_; }
  /// Nothing: the snapshot has not ended on all nodes.
  std::optional<saved_nodes> collected(const snapshot_id& id) {
    auto& nodes = saved_[id];
    return nodes.size() == members_.size() ? std::optional{nodes} : std::nullopt;
  }
  const std::vector<std::string>& failures() const { return failures_; }
  bank& at(std::size_t node) { return banks_.at(members_[node]); }

private:
  using lane = std::pair<std::pair<peer_id, peer_id>, bool>;

  void at(time_point when, std::function<void()> what) { events_.emplace(std::pair{when, ++count_}, what); }

  void drain(const peer_id& from) {
    auto& one = banks_.at(from);
    while (auto effect = one.poll())
      std::visit([&](auto& what) { serve(from, what); }, *effect);
  }
  void serve(const peer_id& from, const arm& timer) {
    at(now_ + timer.after, [this, from, timer] {
      if (!banks_.contains(from))
        return;
      banks_.at(from).expire(timer.timer, now_);
      drain(from);
    });
  }
  void serve(const peer_id& from, bank::send_message& order) {
    const bool is_marker = std::holds_alternative<marker>(order.what);
    const std::pair way{from, order.to};
    if (wrong_ == fault::marker_late && is_marker) {
      late_[way].push_back(order);
      return;
    }
    transmit(way, order, wrong_ == fault::separate_lane && is_marker);
    if (!is_marker)
      for (const auto& each : std::exchange(late_[way], {}))
        transmit(way, each, false);
  }
  void transmit(const std::pair<peer_id, peer_id>& way, const bank::send_message& order, bool own_lane) {
    auto arrival = now_ + microseconds{rng_.below(20'000)};
    auto& last = last_arrival_[{way, own_lane}];
    if (wrong_ != fault::reordered)
      arrival = std::max(arrival, last);
    last = arrival;
    at(arrival, [this, way, order] {
      if (!banks_.contains(way.second) || !banks_.contains(way.first))
        return;
      banks_.at(way.second).handle(bank::received{way.first, order.what}, now_);
      drain(way.second);
    });
  }
  void serve(const peer_id& from, bank::ended& done) {
    if (!done.how) {
      failures_.push_back(done.how.error().text);
      return;
    }
    if (wrong_ == fault::no_recording)
      for (auto& each : done.how->channels)
        each.in_flight.clear();
    if (wrong_ == fault::channel_skipped && from == members_.front())
      done.how->channels.back().in_flight.clear();
    done.how->service = "bank";
    saved_[done.id][from] = {std::move(*done.how)};
  }

  const fault wrong_;
  random_stream rng_;
  time_point now_{std::chrono::hours{1}};
  std::vector<peer_id> members_;
  std::map<peer_id, bank> banks_;
  std::map<std::pair<time_point, std::uint64_t>, std::function<void()>> events_;
  std::map<lane, time_point> last_arrival_;
  std::map<std::pair<peer_id, peer_id>, std::vector<bank::send_message>> late_;
  std::map<snapshot_id, saved_nodes> saved_;
  std::vector<std::string> failures_;
  std::uint64_t count_ = 0;
  std::uint64_t last_ = 0;
};

std::size_t in_flight(const saved_nodes& nodes) {
  result all;
  all.nodes = nodes;
  return all.in_flight();
}

/// Takes snapshots and returns how many the verifier refuses.
int refused(fault wrong) {
  int count = 0;
  network on{5, wrong};
  for (int i = 0; i < 20; ++i) {
    const auto id = on.begin(static_cast<std::size_t>(i) % 5);
    on.run(milliseconds{100});
    const auto all = on.collected(id);
    REQUIRE(all);
    count += find_flaw(*all) ? 1 : 0;
  }
  return count;
}

} // namespace

TEST_CASE("snapshot: 100 snapshots by 4 initiators at once are consistent", "[unit][snapshot]") {
  for (const std::size_t nodes : {2u, 3u, 5u, 8u, 20u}) {
    CAPTURE(nodes);
    network on{nodes};
    int with_messages = 0;
    for (int round = 0; round < 25; ++round) {
      std::vector<snapshot_id> taken;
      for (std::size_t i = 0; i < 4; ++i) {
        taken.push_back(on.begin(i % nodes));
        on.run(milliseconds{3});
      }
      on.run(milliseconds{80});
      for (const auto& id : taken) {
        const auto all = on.collected(id);
        REQUIRE(all);
        CHECK(find_flaw(*all).value_or("") == "");
        with_messages += in_flight(*all) > 0 ? 1 : 0;
      }
    }
    CHECK(with_messages >= 20);
    CHECK(on.failures().empty());
  }
}

TEST_CASE("snapshot: the verifier refuses faulty implementations", "[unit][snapshot]") {
  CHECK(refused(fault::none) == 0);
  CHECK(refused(fault::reordered) > 0);
  CHECK(refused(fault::separate_lane) > 0);
  CHECK(refused(fault::no_recording) > 0);
  CHECK(refused(fault::marker_late) > 0);
  CHECK(refused(fault::channel_skipped) > 0);
}

TEST_CASE("snapshot: a node that leaves ends the snapshot, and the next one is consistent",
          "[unit][snapshot]") {
  network on{5};
  on.begin(0);
  on.run(microseconds{100});
  on.leave(3);
  on.run(milliseconds{60});
  REQUIRE_FALSE(on.failures().empty());
  CHECK(on.failures().front().find("has left") != std::string::npos);
  CHECK_FALSE(on.at(0).snapshot().recording);
  // Money that moved to and from the lost node is accounted for.
  const auto id = on.begin(1);
  on.run(milliseconds{60});
  const auto all = on.collected(id);
  REQUIRE(all);
  CHECK(find_flaw(*all).value_or("") == "");
}

} // namespace snapshot_test
