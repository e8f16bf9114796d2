// SPDX-License-Identifier: BSD-3-Clause
// Both sides of a stream, with stores that are slow and change, and connections that are lost.
#include "actors/chunks/sync/stream_server.hpp"
#include "actors/chunks/sync/syncer.hpp"
#include "actors/runtime/timer_table.hpp"
#include "messages/types/random_stream.hpp"
#include "tests/support/stream_frames.hpp"

#include <catch2/catch.hpp>

namespace streams_test {

using namespace troupe;
using namespace troupe::chunks;
using namespace std::chrono_literals;
using test::address_of;
using test::number_of;

const stream_name bin{"SYNC", {3}};

/// A node with chunks, and another one that gets them. What they send, and what they ask their stores, waits
/// in queues, which advance in random order.
class world {
public:
  explicit world(std::uint64_t seed) : rng(seed), batch(1 + rng.below(40)) {}

  random_stream rng;
  std::size_t batch;          ///< chunks in an offer
  std::size_t size_max = 300; ///< bytes of a chunk
  std::set<std::uint64_t> there = {};
  std::uint64_t newest = 0;
  std::set<std::uint64_t> here = {};
  intervals saved{1};
  std::size_t faults = 0; ///< refused or punished
  std::size_t doubled = 0;
  std::size_t offered_again = 0;

  /// Loses a connection if there is one. Both sides begin again, with what was saved.
  void connect() {
    for (auto& one : queues_)
      one.clear();
    upstream_timers_.clear();
    downstream_timers_.clear();
    writes_.clear();
    came_.clear();
    checked_out_.clear();
    begun_with_ = saved;
    upstream_.emplace();
    downstream_.emplace(syncer::options{bin, newest, saved, next_id_});
    next_id_ += 2;
    downstream_->start(now_);
    drain();
  }
  void add(std::size_t count) {
    for (std::size_t i = 0; i < count; ++i)
      there.insert(++newest);
    give(*upstream_, stream_server::grown{bin});
  }
  void remove_one() {
    if (const auto which = there.lower_bound(1 + rng.below(newest + 1)); which != there.end())
      there.erase(which);
  }
  void grant(std::size_t bytes) { give(*upstream_, stream_server::credit{bytes}); }
  void pass(duration span) {
    now_ += span;
    while (const auto timer = upstream_timers_.due(now_))
      upstream_->expire(*timer, now_);
    while (const auto timer = downstream_timers_.due(now_))
      downstream_->expire(*timer, now_);
    drain();
  }
  /// Returns false if all queues are empty.
  bool step() {
    pass(1ms);
    const auto start = rng.below(queues_.size());
    for (std::size_t i = 0; i < queues_.size(); ++i)
      if (auto& queue = queues_[(start + i) % queues_.size()]; !queue.empty()) {
        const auto next = std::move(queue.front());
        queue.pop_front();
        next();
        return true;
      }
    return false;
  }
  void finish() {
    for (int idle = 0; idle < 60; ++idle) // longer than new chunks wait
      while (step())
        idle = 0;
  }
  syncer::view progress() const { return downstream_->snapshot(); }

  // ---- effects

  void operator()(const stream_server::send& what) {
    later(0, [=, this] { test::take_stream_frames(what.what, *this); });
  }
  void operator()(const syncer::send& what) {
    later(1, [=, this] { test::take_stream_frames(what.what, *this); });
  }
  void operator()(const stream_server::collect& what) {
    later(2, [=, this] { give(*upstream_, find(what)); });
  }
  void operator()(const stream_server::read& what) {
    later(3, [=, this] {
      std::vector<bytes> chunks;
      for (const auto& one : what.which)
        chunks.push_back(there.contains(number_of(one)) ? test::chunk_with(one, 32 + rng.below(size_max - 31))
                                                        : bytes{});
      give(*upstream_, stream_server::was_read{what.id, std::move(chunks)});
    });
  }
  void operator()(const syncer::check& what) {
    faults += !checked_out_.insert(what.id).second;
    later(4, [=, this] {
      std::vector<bool> missing;
      for (const auto& one : what.hashes)
        missing.push_back(!here.contains(number_of(one)));
      give(*downstream_, syncer::checked{what.id, std::move(missing)});
    });
  }
  void operator()(const syncer::release& what) { faults += checked_out_.erase(what.id) == 0; }
  void operator()(const syncer::save& what) { saved = what.done; }
  void operator()(const syncer::keep&) { ++faults; } // only for files
  void operator()(const syncer::refuse&) { ++faults; }
  void operator()(const syncer::ended&) { ++faults; }
  void operator()(const stream_server::punish&) { ++faults; }
  void operator()(const stream_server::completed&) {}

  // ---- messages

  void operator()(const offered_message& what) {
    for (const auto& one : begun_with_.ranges())
      offered_again += what.first <= one.last && what.last >= one.first;
    give(*downstream_, what);
  }
  void operator()(const delivery_view& what) {
    const auto id = what.id;
    const auto address = test::address_in(what.data);
    doubled += !came_.insert(number_of(address)).second;
    if (downstream_->handle(syncer::delivered{id, address}, now_)) {
      writes_.push_back({id, number_of(address)});
      if (writes_.size() == 1)
        later(5, [this] { write(); });
    }
    drain();
  }
  void operator()(const quit_message& what) { give(*downstream_, what); }
  void operator()(const subscribe_message& what) { give(*upstream_, what); }
  void operator()(const wanted_message& what) { give(*upstream_, what); }
  void operator()(const unsubscribe_message& what) { give(*upstream_, what); }

private:
  /// Stores some of the chunks that have come.
  void write() {
    const auto id = writes_.front().id;
    std::size_t count = 0;
    for (const auto most = 1 + rng.below(64); count < most && !writes_.empty() && writes_.front().id == id;
         ++count) {
      here.insert(writes_.front().number);
      writes_.pop_front();
    }
    if (!writes_.empty())
      later(5, [this] { write(); });
    give(*downstream_, syncer::stored{id, count});
  }

  template <class Action>
  void later(std::size_t queue, Action what) {
    queues_[queue].push_back(std::move(what));
  }
  template <class Machine, class Input>
  void give(Machine& to, const Input& what) {
    to.handle(what, now_);
    drain();
  }
  void drain() {
    const auto serve = [this](timer_table& timers) {
      return [this, &timers](const auto& one) {
        if constexpr (std::is_same_v<decltype(one), const arm&>)
          timers.arm(one.timer, now_ + one.after);
        else if constexpr (!std::is_same_v<decltype(one), const cancel&>)
          (*this)(one);
      };
    };
    while (const auto next = upstream_->poll())
      std::visit(serve(upstream_timers_), *next);
    while (const auto next = downstream_->poll())
      std::visit(serve(downstream_timers_), *next);
  }
  stream_server::collected find(const stream_server::collect& what) const {
    stream_server::collected found{what.id, what.first, what.last == 0 ? newest : what.last, newest, {}};
    for (auto at = there.lower_bound(what.first); at != there.end() && *at <= found.last; ++at) {
      found.hashes.push_back(address_of(*at));
      if (found.hashes.size() == batch)
        found.last = *at;
    }
    return found;
  }

  time_point now_{1h};
  std::optional<stream_server> upstream_;
  std::optional<syncer> downstream_;
  timer_table upstream_timers_;
  timer_table downstream_timers_;
  std::array<fifo<std::function<void()>>, 6> queues_;
  struct arrived {
    std::uint32_t id;
    std::uint64_t number;
  };
  fifo<arrived> writes_;
  std::uint32_t next_id_ = 1;
  intervals begun_with_{1};
  std::set<std::uint64_t> came_; ///< on this connection
  std::set<std::uint32_t> checked_out_;
};

TEST_CASE("streams: everything arrives once, whatever happens on the way", "[unit][chunks]") {
  for (std::uint64_t seed = 0; seed < 200; ++seed) {
    INFO("seed " << seed);
    world on{seed};
    on.newest = on.rng.below(60);
    for (std::uint64_t i = 1; i <= on.newest; ++i)
      if (on.rng.chance(800'000))
        on.there.insert(i);
    on.connect();
    std::size_t pauses = 3; // a peer that is slow more often in a row is given up
    for (int i = 0; i < 300; ++i) {
      if (on.rng.chance(50'000))
        on.add(1 + on.rng.below(4));
      if (on.rng.chance(20'000))
        on.remove_one();
      if (on.rng.chance(50'000))
        on.grant(on.rng.below(400'000));
      if (on.rng.chance(5'000))
        on.connect();
      if (pauses > 0 && on.rng.chance(5'000)) {
        on.pass(syncer::chunk_within);
        --pauses;
      }
      on.step();
    }
    on.grant(1u << 30);
    on.finish();
    REQUIRE(std::ranges::includes(on.here, on.there));
    REQUIRE(on.faults == 0);
    REQUIRE(on.doubled == 0);
    REQUIRE(on.offered_again == 0);
  }
}

TEST_CASE("streams: history gets its share while new chunks never stop coming", "[unit][chunks]") {
  world on{1};
  on.batch = batch_max;
  on.size_max = chunk_data_max;
  on.connect();
  on.add(1'000);
  on.connect(); // now they are history
  for (int i = 0; i < 5'000 && !on.here.contains(1'000); ++i) {
    on.add(16);
    on.grant(20'000); // less than the new chunks need
    on.step();
  }
  REQUIRE(on.here.contains(1'000));
  const auto live = on.here.size() - 1'000;
  CHECK(live > 1'000);
  CHECK(on.faults == 0);
}

} // namespace streams_test
