// SPDX-License-Identifier: BSD-3-Clause
// The part of Chandy and Lamport's algorithm that concerns the lanes of one session: sends markers, and
// records the frames between this node's cut and the peer's marker (docs/protocols/snapshot.md). Frames wait
// here while their service saves its state, and behind the marker of a snapshot that this node has not heard
// of yet. Whatever happens to a snapshot, each frame is passed on once and in order. Pure.
#pragma once

#include "actors/peer/lane_cut.hpp"
#include "actors/peer/link_port.hpp"
#include "actors/peer/session.hpp"

#include <bitset>

namespace troupe::peer {

class lane_recorder {
public:
  static constexpr duration hold_max =
    std::chrono::seconds{2}; ///< the longest that frames wait for services, or for a plan
  static constexpr duration time_max = std::chrono::seconds{4}; ///< until the peer's markers have come
  static constexpr std::size_t held_bytes_max = 64U << 20U;     ///< of a node; beyond it, recordings fail
  static constexpr std::size_t recordings_max = 32;
  static constexpr std::size_t closed_max = 64; ///< failed snapshots whose late markers are recognised
  static constexpr timer_id timer{31};

  /// Frames for the lane's sink.
  struct pass {
    slot lane;
    run_came frames;
  };
  struct ended {
    std::shared_ptr<const lane_cut> cut;
    lane_records records;
  };
  using effect = std::variant<pass, ended, arm>;

  /// The recorders of a node share `held_bytes`.
  lane_recorder(session& lanes, const peer_id& remote, std::shared_ptr<std::atomic<std::size_t>> held_bytes)
    : session_(lanes), remote_(remote), held_bytes_(std::move(held_bytes)) {}
  lane_recorder(const lane_recorder&) = delete;
  lane_recorder& operator=(const lane_recorder&) = delete;
  ~lane_recorder();

  /// While it is true, only orders and the runs that it wants need to come here.
  bool is_idle() const { return recordings_.empty() && held_.empty() && effects_.empty(); }
  static bool wants(const frame_run& run);

  void handle(const cut_order& order, time_point now);
  /// Frames that the session has accepted; at least one.
  void receive(slot lane, run_came frames, time_point now);
  /// Call it before the session is given frames of a service.
  void before_send(slot lane, time_point now);
  /// Call it after each input of the session, which may have made room for a marker, and for the timer.
  void advance(time_point now);
  /// Lets all recordings fail, and passes on what is held.
  void abandon(const std::string& why, time_point now);
  std::optional<effect> poll() { return effects_.poll(); }

private:
  enum class outgoing : std::uint8_t { uncut, marker_due, marker_sent };
  struct channel {
    snapshot::lane_record record;
    outgoing out = outgoing::uncut;
    bool is_held = true; // until the service has saved its state
    bool is_open = true; // until the peer's marker has come
  };
  struct recording {
    std::shared_ptr<const lane_cut> cut;
    time_point begun;
    std::map<slot, channel> channels = {};
    std::size_t listed_bytes = 0;
  };
  struct backlog {
    time_point since;
    fifo<run_came> runs = {};
    std::size_t next = 0;                   // in the first run
    std::optional<time_point> blocked = {}; // since when a marker of an unknown snapshot is next
  };

  void begin(const std::shared_ptr<const lane_cut>& cut, time_point now);
  void send_markers(slot lane, time_point now);
  bool is_held(slot lane) const;
  void pass_on(slot lane, backlog& waiting, time_point now);
  bool take_marker(slot lane, std::uint64_t token, backlog& waiting, time_point now);
  void record(slot lane, const frame_run& run, time_point now);
  bool finish(recording& running, time_point now);
  void fail(const std::shared_ptr<const lane_cut>& cut, std::string why);
  void close(std::uint64_t token);

  session& session_;
  peer_id remote_;
  std::shared_ptr<std::atomic<std::size_t>> held_bytes_;
  std::map<std::uint64_t, recording> recordings_; // by token
  std::map<slot, backlog> held_;
  std::bitset<session_lanes_max> participants_; // lanes on which a snapshot::participant has greeted
  fifo<std::uint64_t> closed_;
  bool is_abandoning_ = false;
  time_point next_look_ = time_point::min();
  effect_queue<effect> effects_;
};

} // namespace troupe::peer
