// SPDX-License-Identifier: BSD-3-Clause
// The streams that this side of a session writes on: one for control frames, and one for each lane. It finds
// out which stream a network event is about, as an old stream may end when a new one has already replaced it.
// Owned by the peer's actor.
#pragma once

#include "actors/peer/link_port.hpp"
#include "actors/peer/peer_counters.hpp"
#include "actors/peer/session.hpp"

#include <optional>
#include <vector>

namespace troupe::peer {

/// Control frames that wait for the stream. Further ones are dropped; the session repeats them later.
constexpr std::size_t held_control_max = 16;

class session_streams {
public:
  /// Empty for the control stream.
  using which = std::optional<slot>;

  explicit session_streams(std::shared_ptr<peer_counters> counters) : counters_(std::move(counters)) {}

  /// `is_awaited`: see frame_lane_out.
  void open(which one, const std::string& protocol, transport::link& on, std::shared_ptr<link_port> port,
            bool is_awaited);
  /// Control frames wait until their stream is open.
  void write(which to, chunk_ptr frames);
  /// Ends all streams after the data written so far. Waiting control frames are still sent.
  void end();
  /// Its end is reported like any other.
  void reset(which one);

  /// Returns which stream has opened or closed. Empty if it is not a current one.
  std::optional<which> opened(const lane_opened& event);
  std::optional<which> closed(const lane_closed& event);

  /// Calls `tell` for each open lane with the number of bytes that have left the send queue.
  template <class Tell>
  void drained(Tell tell) const {
    for (std::size_t i = 1; i < streams_.size(); ++i)
      if (streams_[i].lane)
        tell(slot{static_cast<std::uint32_t>(i - 1)}, streams_[i].drained->load(std::memory_order_relaxed));
  }

private:
  struct uncount {
    void operator()(peer_counters* counters) const { --counters->lanes_open; }
  };
  struct stream {
    drain_counter drained;         ///< null if the stream was not requested
    transport::lane_ptr lane;      ///< null until it is open
    std::unique_ptr<peer_counters, uncount> counted; ///< counts the stream in lanes_open
  };
  static std::size_t place_of(which one) { return one ? one->value() + std::size_t{1} : 0; }
  std::optional<which> find(const drain_counter& known_by) const;

  std::shared_ptr<peer_counters> counters_;
  std::vector<stream> streams_ = std::vector<stream>(1); // control, then the lanes by slot
  std::vector<chunk_ptr> held_;
};

} // namespace troupe::peer
