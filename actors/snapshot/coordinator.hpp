// SPDX-License-Identifier: BSD-3-Clause
// Takes snapshots of all connected nodes, and takes part in those of others (docs/protocols/snapshot.md). The
// services save their state themselves; this class asks for it, collects the reports and checks them. Pure.
#pragma once

#include "actors/snapshot/coverage.hpp"
#include "actors/snapshot/participant.hpp"
#include "actors/snapshot/verify.hpp"
#include "actors/survey/observers.hpp"
#include "actors/survey/rate_limit.hpp"

#include <memory>

namespace troupe::snapshot {

struct result {
  enum class state : std::uint8_t { running, complete, aborted };

  snapshot_id id;
  state how = state::running;
  std::string why = {};       ///< why it was aborted, or is not consistent
  std::uint64_t begun_us = 0; ///< microseconds since 1970
  std::uint64_t ended_us = 0;
  saved_nodes nodes = {};
  recorded_lanes lanes = {};
  std::map<peer_id, duration> clocks_ahead = {}; ///< of the initiator's; the times above are not corrected
  std::vector<std::string> checked = {};
  std::vector<omission> left_out = {};

  bool consistent() const { return how == state::complete && why.empty(); }
  std::size_t in_flight() const; ///< messages
  std::size_t bytes() const;     ///< approximately
};
using result_ptr = std::shared_ptr<const result>;
struct ended {
  result_ptr what;
};

// Inputs.
struct take {};         ///< takes a snapshot of the direct peers. Further ones: joined_session, left_session
struct take_network {}; ///< takes one of the whole network. Call the roll then
struct roll_called {
  snapshot_id id;
  expected<survey::findings, explained> nodes;
};
/// The answers to the plan.
struct network_cut {
  snapshot_id id;
  expected<survey::findings, explained> nodes;
};

struct told_by_peer {
  peer_id from;
  message what;
};
/// What the services of this node have saved. The error is that of the first that failed.
struct services_saved {
  snapshot_id id;
  expected<std::vector<saved>, explained> how;
};

class coordinator {
public:
  static constexpr std::size_t running_max = 8; ///< of each initiator at the same time
  static constexpr std::size_t kept_max = 32;   ///< results
  static constexpr std::size_t kept_bytes_max = 64u << 20;
  static constexpr duration time_max = std::chrono::seconds{5}; ///< for the roll call, and for the cut
  using peer_rate = survey::rate_limit<50>; ///< markers on /troupe/snapshot/1; further ones are refused

  struct send_message {
    peer_id to;
    message what;
  };
  /// Ask all services to save their state. Answered with services_saved.
  struct save_services {
    marker what;
  };
  using effect = std::variant<send_message, save_services, ended, arm>;

  /// Without `allowed`, each peer gets the public state.
  coordinator(peer_id self, time_anchor anchor, std::shared_ptr<const survey::observers> allowed = nullptr)
    : self_(self), anchor_(anchor), allowed_(std::move(allowed)) {}

  void start(time_point) {}
  expected<snapshot_id, explained> handle(const take&, time_point now);
  expected<snapshot_id, explained> handle(const take_network&, time_point now);
  /// Returns the members to send the plan to; nothing if the snapshot has ended.
  std::optional<membership> handle(const roll_called& roll, time_point now);
  void handle(const network_cut& reports, time_point now);
  void handle(const joined_session& who, time_point) {
    peers_.try_emplace(who.peer, session{who.is_local, who.is_outdated});
  }
  void handle(const left_session& who, time_point now);
  void handle(told_by_peer what, time_point now);
  void handle(services_saved what, time_point now);
  void expire(timer_id, time_point now);
  std::optional<effect> poll() { return effects_.poll(); }

  /// Recent results, the newest first. Those in progress lack some nodes.
  std::vector<result_ptr> snapshot() const;
  /// The peers whose lanes this node records, without those that have left. Fails if the plan is old.
  expected<std::vector<peer_id>, explained> peers_in(const cut_plan& plan, time_point now) const;

private:
  struct running_snapshot {
    result collected;
    std::set<peer_id> missing; // members whose report has not come
    time_point begun;
    std::optional<cut_plan> plan = {};
  };
  struct session {
    bool is_local = false;
    bool is_outdated = false;
    peer_rate markers = {};
  };
  struct helping {
    peer_id initiator;
    time_point begun;
  };

  void help(const peer_id& initiator, marker request, time_point now);
  void add(const snapshot_id& id, const peer_id& from, std::vector<saved> services, time_point now);
  void abort(const snapshot_id& id, const std::string& why, time_point now);
  void end(running_snapshot done, time_point now);
  void set_timer(time_point now);
  std::uint64_t unix_us(time_point now) const { return anchor_.to_unix_ns(now) / 1'000; }

  const peer_id self_;
  const time_anchor anchor_;
  const std::shared_ptr<const survey::observers> allowed_;
  std::map<peer_id, session> peers_;
  session newcomers_; // shared by the peers that are not in peers_ yet
  std::map<snapshot_id, running_snapshot> running_;
  std::map<snapshot_id, helping> helping_;
  fifo<result_ptr> ended_;
  std::size_t kept_bytes_ = 0;
  std::uint64_t last_number_ = 0;
  effect_queue<effect> effects_;
};

} // namespace troupe::snapshot
