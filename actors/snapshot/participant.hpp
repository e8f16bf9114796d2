// SPDX-License-Identifier: BSD-3-Clause
// Records the messages of a service for consistent snapshots, with the algorithm of Chandy and Lamport
// (docs/protocols/snapshot.md). The service's machine owns a participant and sends all its messages to peers
// through it. So markers keep their place between messages: one queue, one lane. Pure.
#pragma once

#include "actors/runtime/machine.hpp"
#include "actors/runtime/trace/span.hpp"
#include "messages/codec/snapshot_codec.hpp"
#include "messages/types/expected.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <set>

namespace troupe::snapshot {

/// A peer is there: a troupe session with it is up.
struct joined_session {
  peer_id peer;
  bool is_local = false; ///< it is on this machine
  bool is_outdated = false; ///< it does not know surveys
};
struct left_session {
  peer_id peer;
};

/// What a service saves about itself, at one moment.
struct own_state {
  std::string json = "{}";
  std::int64_t balance = 0;  ///< of what messages move, such as money; 0 if they move nothing
  std::int64_t deposits = 0; ///< how much of it came into being here
};

constexpr std::size_t recordings_max = 32; ///< snapshots at the same time; more are refused
constexpr duration recording_time_max = std::chrono::seconds{5};
constexpr std::size_t channels_max = 256; ///< peers that have left are forgotten beyond this

/// `Message` needs two functions: `std::string text_of(const Message&)` describes it, and
/// `std::int64_t amount_of(const Message&)` says how much it moves from the sender to the receiver.
template <class Message>
class participant {
public:
  struct stamped {
    stamp with;
    Message what;
  };
  /// Effects, to be sent in this order and on one lane for each peer.
  struct send_message {
    peer_id to;
    std::variant<greeting, marker, stamped> what;
  };
  /// The answer to save().
  struct ended {
    snapshot_id id;
    expected<saved, explained> how;
  };
  using effect = std::variant<send_message, ended>;
  using state_source = std::function<own_state()>; ///< called at most once, at once

  /// `run` is a random number that no other run of the service has.
  participant(std::uint64_t run, time_anchor anchor) : run_(run), anchor_(anchor) {}

  // ---- sessions

  void handle(const joined_session& who) {
    const auto& peer = who.peer;
    auto& with = channels_[peer];
    with.connected = true;
    effects_.push(send_message{peer, greeting{run_, with.run}});
    forget_old_channels();
  }
  void handle(const left_session& who) {
    const auto& peer = who.peer;
    if (const auto with = channels_.find(peer); with != channels_.end())
      with->second.connected = false;
    fail_all(peer, short_name(peer) + " has left");
  }
  void handle(const peer_id& from, const greeting& told) {
    const auto known = channels_.find(from);
    if (known == channels_.end())
      return;
    auto& with = known->second;
    if (with.run != told.mine) {
      if (with.run != 0)
        fail_all(from, "the service of " + short_name(from) + " has restarted");
      close(with);
      with = {told.mine, with.connected};
    }
    if (told.yours != run_)
      effects_.push(send_message{from, greeting{run_, told.mine}});
  }

  // ---- messages

  /// The peers that messages can be sent to.
  std::vector<peer_id> ready() const {
    std::vector<peer_id> all;
    for (const auto& [peer, with] : channels_)
      if (with.connected && with.run != 0)
        all.push_back(peer);
    return all;
  }
  /// `to` must be ready.
  void send(const peer_id& to, Message what, time_point now) {
    auto& with = channels_.at(to);
    with.balance -= amount_of(what);
    ++clock_[run_];
    effects_.push(send_message{to, stamped{{with.run, ++with.sent, unix_us(now), clock_}, std::move(what)}});
  }
  /// Call it before anything else is done with the message. False: it was sent to an earlier run of this
  /// service, or has come before, so ignore it.
  bool receive(const peer_id& from, const stamped& came, time_point now) {
    const auto known = channels_.find(from);
    if (known == channels_.end() || came.with.to != run_)
      return false;
    auto& with = known->second;
    if (came.with.number <= with.received)
      return false; // after a restart of the peer actor, frames may come again
    with.received = came.with.number;
    with.balance += amount_of(came.what);
    for (const auto& [run, count] : came.with.clock)
      if (auto& mine = clock_[run]; mine < count)
        mine = count;
    ++clock_[run_];
    while (clock_.size() > members_max)
      forget_old_run();
    record(from, came, now);
    return true;
  }

  // ---- snapshots

  /// Takes part in a snapshot. `ended` follows once the markers of all members have come.
  void save(const marker& what, const state_source& state, time_point now) {
    expire(now);
    begin(what.id, what.members, state, now);
    const auto running = recordings_.find(what.id);
    if (running == recordings_.end())
      return effects_.push(ended{what.id, unexpected(explained{"it has ended here, or is one too many"})});
    running->second.wanted = true;
    finish_ready();
  }
  void handle(const peer_id& from, const marker& told, const state_source& state, time_point now) {
    expire(now);
    begin(told.id, told.members, state, now);
    const auto running = recordings_.find(told.id);
    if (running == recordings_.end())
      return;
    auto& one = running->second;
    one.open.erase(from);
    const auto with = std::ranges::find(one.result.channels, from, &channel::peer);
    if (with != one.result.channels.end())
      with->marker_us = unix_us(now);
    else if (one.failed.empty()) // it waits for a marker that was not sent
      fail(one, short_name(from) + " has only just connected");
    finish_ready();
  }
  /// Ends recordings that take too long. Call it at least once a second while recording().
  void expire(time_point now) {
    for (auto at = recordings_.begin(); at != recordings_.end();) {
      auto& [id, one] = *at;
      const bool late = now - one.begun >= recording_time_max;
      if (late && one.wanted)
        fail(one, "no marker came from " + short_name(*one.open.begin()));
      if (late && !one.wanted) {
        close(id);
        at = recordings_.erase(at);
      } else {
        ++at;
      }
    }
    finish_ready();
  }
  bool recording() const { return !recordings_.empty(); }

  std::optional<effect> poll() { return effects_.poll(); }

private:
  struct traffic {
    std::uint64_t run = 0; // the peer's; 0: it has not said so yet
    bool connected = false;
    std::uint64_t sent = 0;
    std::uint64_t received = 0;
    std::int64_t balance = 0; // received less sent
  };
  struct recording_state {
    saved result;
    std::set<peer_id> open; // channels whose marker has not come
    time_point begun;
    std::size_t size = 0;
    bool wanted = false; // save() was called
    std::string failed = {};
  };

  std::uint64_t unix_us(time_point now) const { return anchor_.to_unix_ns(now) / 1'000; }

  /// Saves the state and sends the markers, unless this snapshot is already known.
  void begin(const snapshot_id& id, const member_keys& members, const state_source& state, time_point now) {
    if (recordings_.contains(id) || std::ranges::count(closed_, id) > 0)
      return;
    if (recordings_.size() >= recordings_max)
      return close(id);
    auto& one = recordings_[id];
    one.begun = now;
    auto own = state();
    one.result.state = std::move(own.json);
    one.result.saved_us = unix_us(now);
    one.result.run = run_;
    one.result.balance = own.balance;
    one.result.deposits = own.deposits + outside_;
    ++clock_[run_];
    one.result.clock = clock_;
    for (const auto& [peer, with] : channels_)
      if (!std::ranges::binary_search(members, member_key(peer)))
        one.result.deposits += with.balance;
      else if (with.connected && with.run != 0) {
        one.open.insert(peer);
        one.result.channels.push_back({peer, with.run, with.sent, with.received});
        effects_.push(send_message{peer, marker{id, members}});
      }
    one.size = size_of(one.result);
    if (one.size > saved_bytes_max)
      fail(one, "the state is too large");
  }

  void record(const peer_id& from, const stamped& came, time_point now) {
    for (auto& [id, one] : recordings_) {
      if (!one.open.contains(from))
        continue;
      const auto to = std::ranges::find(one.result.channels, from, &channel::peer);
      to->in_flight.push_back(
        {came.with.number, came.with.sent_us, unix_us(now), amount_of(came.what), text_of(came.what)});
      one.size += size_of(to->in_flight.back());
      if (one.size > saved_bytes_max)
        fail(one, "too many messages were in flight");
    }
    finish_ready();
  }

  void fail(recording_state& one, std::string why) {
    if (one.failed.empty())
      one.failed = std::move(why);
    one.result = {}; // frees its memory
    one.open.clear();
  }
  void fail_all(const peer_id& waiting_for, const std::string& why) {
    for (auto& [id, one] : recordings_)
      if (one.open.contains(waiting_for))
        fail(one, why);
    finish_ready();
  }
  void finish_ready() {
    for (auto at = recordings_.begin(); at != recordings_.end();) {
      auto& [id, one] = *at;
      if (!one.wanted || !one.open.empty()) {
        ++at;
        continue;
      }
      if (one.failed.empty())
        effects_.push(ended{id, std::move(one.result)});
      else
        effects_.push(ended{id, unexpected(explained{std::move(one.failed)})});
      close(id);
      at = recordings_.erase(at);
    }
  }
  /// So that a late marker does not begin it again.
  void close(const snapshot_id& id) {
    closed_.push_back(id);
    if (closed_.size() > 8 * recordings_max)
      closed_.pop_front();
  }

  /// What moved over a channel that has ended came from outside, or went there.
  void close(const traffic& with) {
    outside_ += with.balance;
    clock_.erase(with.run);
  }
  void forget_old_channels() {
    for (auto at = channels_.begin(); at != channels_.end() && channels_.size() > channels_max;)
      if (at->second.connected) {
        ++at;
      } else {
        close(at->second);
        at = channels_.erase(at);
      }
  }
  /// Drops an entry, if possible one of a run that no connected peer has.
  void forget_old_run() {
    const auto needed = [&](const auto& entry) {
      return entry.first == run_ || std::ranges::any_of(channels_, [&](const auto& one) {
               return one.second.connected && one.second.run == entry.first;
             });
    };
    auto old = std::ranges::find_if_not(clock_, needed);
    if (old == clock_.end())
      old = clock_.begin()->first == run_ ? std::next(clock_.begin()) : clock_.begin();
    clock_.erase(old);
  }

  const std::uint64_t run_;
  const time_anchor anchor_;
  std::map<peer_id, traffic> channels_;
  std::int64_t outside_ = 0; // balance of the channels that have ended
  vector_clock clock_;
  std::map<snapshot_id, recording_state> recordings_;
  fifo<snapshot_id> closed_;
  effect_queue<effect> effects_;
};

} // namespace troupe::snapshot
