// SPDX-License-Identifier: BSD-3-Clause
// The machine of a node's own broadcasts (docs/protocols/broadcast.md). It signs them, and keeps a message to
// one node until there is a session with that node. Pure.
#pragma once

#include "actors/runtime/machine.hpp"
#include "messages/codec/broadcast_codec.hpp"
#include "messages/types/random_stream.hpp"

#include <map>
#include <set>
#include <string>
#include <variant>
#include <vector>

namespace troupe::broadcast {

/// Added to the size of each waiting message, so that a limit on bytes also limits their number.
constexpr std::size_t message_overhead = 512;

class broadcaster {
public:
  struct options {
    peer_id self = {};
    std::string network = {};
    duration sign_within = std::chrono::seconds{30};
    duration dial_within = std::chrono::seconds{20};   ///< includes the wait for its turn, and the search
    duration session_within = std::chrono::seconds{5}; ///< once it is connected
    std::size_t dials_max = 32;                        ///< at a time; other nodes wait for their turn
    /// Of all messages that wait for a session, so that absent nodes leave room for messages to others.
    std::size_t waiting_bytes_max = 3u << 20;
  };

  // ---- inputs
  /// Sends a message to one peer, or to all. The effect that answers it has the same `request`.
  struct submit {
    std::uint64_t request;
    std::optional<peer_id> to; ///< an Ed25519 id
    bytes content;             ///< at most content_max bytes
    std::uint64_t wall_ms;     ///< the time since 1970
    trace_context trace = {};
    std::string type = {};
    bool needs_session = true; ///< false if a router of the program reaches `to`
  };
  struct joined {
    peer_id peer;
  };
  struct left {
    peer_id peer;
  };
  /// Answers `dial`.
  struct dialled {
    peer_id peer;
    std::optional<std::string> failure;
  };

  // ---- effects
  struct send_to_all {
    std::uint64_t request;
    bytes_ptr envelope;
  };
  struct send_to {
    std::uint64_t request;
    peer_id to;
    bytes_ptr envelope;
  };
  /// Find the peer, and connect to it.
  struct dial {
    peer_id peer;
  };
  struct failed {
    std::uint64_t request;
    std::string why; ///< for the user
  };
  using effect = std::variant<send_to_all, send_to, dial, failed, sign, arm>;

  broadcaster(options how, random_stream rng) : is_(std::move(how)), rng_(rng) {}

  void start(time_point) {}
  void handle(submit order, time_point now);
  void handle(const signed_off& told, time_point now);
  void handle(const joined& who, time_point now);
  void handle(const left& who, time_point) { sessions_.erase(who.peer); }
  void handle(const dialled& result, time_point now);
  void expire(timer_id, time_point now);
  std::optional<effect> poll() { return effects_.poll(); }
  std::size_t snapshot() const { return waiting_bytes_; }

private:
  struct unsigned_message {
    envelope message;
    std::uint64_t request;
    bool needs_session;
    time_point due;
  };
  /// The messages to a peer without a session.
  struct queue {
    std::vector<send_to> messages;
    time_point due = {};
    bool is_connected = false;
  };

  void wait_for_session(send_to order, time_point now);
  void start_dials();
  std::vector<send_to> end_wait(const peer_id& peer);
  void give_up(const peer_id& peer, const std::string& why);
  void keep_time();

  options is_;
  random_stream rng_;
  ticket last_ticket_;
  std::map<ticket, unsigned_message> unsigned_;
  std::set<peer_id> sessions_;
  std::map<peer_id, queue> waiting_;
  std::vector<peer_id> undialled_; // those of waiting_ whose turn has not come, oldest first
  std::size_t waiting_bytes_ = 0;
  bool is_ticking_ = false;
  effect_queue<effect> effects_;
};

} // namespace troupe::broadcast
