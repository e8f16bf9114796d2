// SPDX-License-Identifier: BSD-3-Clause
// A session with one troupe peer: the hello, and the lanes with numbered frames, acknowledgements and
// repeats. It uses the link that is currently bound to it, and outlives links: retained frames are sent again
// on the next one. Frames may be lost, duplicated or reordered on every lane and on the control stream.
// Hellos are repeated until they are acknowledged, and acknowledgements are cumulative. Pure; peer_actor
// connects it to the network. See docs/protocols/session.md.
#pragma once

#include "actors/peer/receive_lane.hpp"
#include "actors/peer/send_lane.hpp"
#include "actors/peer/session_errc.hpp"
#include "actors/runtime/machine.hpp"
#include "messages/codec/frame_reader.hpp"
#include "messages/codec/session_codec.hpp"

#include <string>
#include <variant>
#include <vector>

namespace troupe::peer {

/// The index of a lane in a session, in the order of mounting.
using slot = strong<struct slot_tag, std::uint32_t>;

struct session_options {
  peer_id remote;
  std::string network_id;
  std::uint16_t version_min = 1;
  std::uint16_t version_max = 1;
  std::uint64_t features = 0;
  incarnation boot;                ///< the first one; different for each session object, also after a restart
  retained_share* share = nullptr; ///< must outlive the session; null: only the lanes have limits
};

struct session_lane_options {
  std::string protocol;
  delivery mode = delivery::reliable;
  std::size_t retained_max = 4u << 20;
  /// For ephemeral lanes: when a frame is lost, the stream ends and another one opens. So the sender learns
  /// of it, and the peer gets nothing that depends on the lost frame.
  bool ends_on_loss = false;
};

struct session_lane_state {
  std::string protocol;
  std::uint64_t sent = 0;
  std::uint64_t acked = 0;
  std::uint64_t received = 0;
  std::size_t retained = 0;
  std::uint64_t dropped = 0;
  std::uint64_t duplicates = 0;
  std::uint64_t gaps = 0;
};

struct session_state {
  bool joined = false;
  bool foreign = false;
  incarnation remote;
  std::uint16_t version = 0;
  std::vector<session_lane_state> lanes;
};

class session {
public:
  static constexpr duration ack_delay = std::chrono::milliseconds{100};
  static constexpr duration repair_every = std::chrono::milliseconds{250};
  /// How long to wait before opening a stream again that was reset, and before trying the session again on a
  /// link without one. The delay doubles each time. It starts over when the stream or session lasted
  /// again_after_max.
  static constexpr duration again_after = std::chrono::seconds{1};
  static constexpr duration again_after_max = std::chrono::seconds{64};
  static constexpr duration hello_every = std::chrono::seconds{1};
  static constexpr duration hello_every_max = std::chrono::seconds{8};
  static constexpr duration hello_limit = std::chrono::seconds{30};
  /// The session remembers so many earlier incarnations of the peer. After more restarts, it starts over.
  static constexpr std::size_t former_max = 64;

  // Effects besides timers and notes.
  struct open_control {};
  struct write_control {
    chunk_ptr frame;
  };
  struct open_lane {
    slot lane;
  };
  struct write_lane {
    slot lane;
    chunk_ptr frames;
    bool again = false; ///< they were written before
  };
  /// Ends the lane's stream at once. lane_closed follows.
  struct reset_lane {
    slot lane;
  };
  /// The hellos match, so the session is up. Not repeated if only the link changes and neither side
  /// restarted.
  struct established {
    incarnation remote;
    std::uint64_t features;
  };
  /// The established session has ended.
  struct ended {};
  /// The link stays open without a session, at least for now. `none`: the peer does not speak the protocol.
  struct parted {
    session_errc why;
    std::string meaning; ///< for the user, in one line
  };
  /// Local senders may send so many more bytes on the lane. 0: an ephemeral lane has closed, and unused
  /// credit is void.
  struct credit {
    slot lane;
    std::size_t bytes; ///< in the unit of credit_cost
  };
  using effect = std::variant<arm, cancel, note, open_control, write_control, open_lane, write_lane,
                              reset_lane, established, ended, parted, credit>;

  explicit session(session_options options) : options_(std::move(options)) {}

  /// Adds a lane. Returns nothing if there are 32 already. A protocol that was mounted before keeps its slot.
  /// Its user has restarted, so it gets new credit, or a new stream if the lane ends on a loss. If a link is
  /// up, the peer is told.
  std::optional<slot> mount(session_lane_options lane, time_point now);
  /// Makes room for so many lanes at once.
  void reserve(std::size_t lanes) { lanes_.reserve(lanes); }
  void unmount(slot lane, time_point now);
  std::optional<slot> find(std::string_view protocol) const;

  /// The peer now says that it speaks /troupe/session/1. It may not have done so when the session was tried.
  void spoken(time_point now);

  void link_up(time_point now);
  /// `replaced`: link_up for another link follows at once, so the session goes on.
  void link_down(bool replaced, time_point now);
  void control_opened(time_point now);
  /// `foreign`: the peer does not speak /troupe/session/1 at all.
  void control_closed(bool foreign, time_point now);
  void control_frame(std::uint16_t type, byte_view payload, time_point now);
  void lane_opened(slot lane, time_point now);
  void lane_closed(slot lane, bool unsupported, time_point now);
  /// `total` bytes of the lane's current stream have left the send queue. Cheap; called before other inputs
  /// of the lane.
  void drained(slot lane, std::uint64_t total, time_point now);

  admission send(slot lane, chunk_ptr frames, time_point now);
  /// Sends the marker of a snapshot. Returns false, and loses nothing, if the lane cannot take it now.
  bool send_marker(slot lane, chunk_ptr frame, time_point now);
  /// True if both sides have the lane.
  bool is_shared(slot which) const;
  const send_lane& out(slot which) const { return lanes_[which.value()].out; }
  /// The number of frames that send() has accepted, on all lanes.
  std::uint64_t frames_taken() const { return frames_taken_; }
  accepted receive(slot lane, const frame_run& run, time_point now);
  /// Ends the session, and tells the peer why. The link stays open.
  void refuse(session_errc why, time_point now);

  void expire(timer_id timer, time_point now);
  std::optional<effect> poll() { return effects_.poll(); }
  session_state snapshot() const;
  /// True if there is a link without a session.
  bool is_apart() const { return phase_ == phase::apart; }
  /// True if it is known whether the link has a session.
  bool is_settled() const { return phase_ == phase::up || phase_ == phase::apart; }

private:
  enum class phase : std::uint8_t { down, opening, greeting, up, apart };
  struct lane {
    session_lane_options options;
    send_lane out;
    receive_lane in;
    bool mounted = true;
    bool remote_named = false; ///< in the peer's last hello
    bool remote_takes = false;
    bool asked_to_open = false;
    bool early = false;
    time_point opened_at{};
    time_point not_before{}; ///< earliest time to open it again
    duration waited{};
  };

  bool on_link() const { return phase_ == phase::greeting || phase_ == phase::up; }
  lane& at(slot which);
  slot slot_of(const lane& l) const { return slot{static_cast<std::uint32_t>(&l - lanes_.data())}; }
  lane* named(std::string_view protocol);
  static constexpr timer_id hello_timer{1};
  static constexpr timer_id ack_timer{2};
  static constexpr timer_id repair_timer{3};
  static constexpr timer_id reopen_timer{4};
  static constexpr timer_id retry_timer{5};

  static duration longer_wait(duration before, duration held);
  void begin(time_point now);
  void halt();
  void part(session_errc why, time_point now);
  void say_hello(time_point now);
  void announce(time_point now);
  void greet_again(time_point now);
  void on_hello(const session_hello& hello, time_point now);
  void on_ack(const session_ack& ack, time_point now);
  session_errc objection(const session_hello& hello) const;
  std::string explain(session_errc why) const;
  void new_incarnation(incarnation boot);
  void start_over();
  void take_progress(const std::vector<lane_progress>& progress, bool ours, time_point now);
  bool progress_of(lane& l, const lane_progress& progress, time_point now);
  void acknowledge(bool all, time_point now);
  void pump(lane& l, time_point now);
  void close(lane& l);
  void begin_again(lane& l);
  void give_credit(lane& l);
  void open_lanes(time_point now);
  void ensure(timer_id timer, bool& armed, duration after);

  session_options options_;
  phase phase_ = phase::down;
  session_errc apart_for_ = session_errc::none;
  duration waited_{}; // before the last attempt on this link
  bool joined_ = false;
  bool answered_ = false;           // our hello has been acknowledged on this link
  incarnation remote_boot_;         // 0: never met
  std::vector<incarnation> former_; // of the peer, met with our present boot before remote_boot_
  std::string remote_network_;      // in its last hello, as are the lanes
  std::vector<std::string> remote_lanes_; // only those that are not in lanes_
  std::uint16_t version_ = 0;
  time_point hello_at_{};
  std::uint32_t hellos_ = 0;
  duration hello_wait_ = hello_every;
  time_point greeting_since_{};
  bool ack_armed_ = false;
  bool repair_armed_ = false;
  bool reopen_armed_ = false;
  std::uint64_t frames_taken_ = 0;
  std::vector<lane> lanes_;
  effect_queue<effect> effects_;
};

} // namespace troupe::peer
