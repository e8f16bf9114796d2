// SPDX-License-Identifier: BSD-3-Clause
// The sending half of one lane of a session: numbers frames, keeps reliable ones until they are acknowledged,
// and decides what to write next. After a loss it starts again at the first unacknowledged chunk. Losses only
// happen in the raw simulation and on a broken link. Pure; owned by the session. See
// docs/protocols/session.md.
#pragma once

#include "actors/peer/peer_counters.hpp"
#include "actors/peer/retained_budget.hpp"
#include "messages/types/chunk.hpp"
#include "messages/types/fifo.hpp"
#include "messages/types/time.hpp"

#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace troupe::peer {

enum class delivery : std::uint8_t {
  reliable, ///< kept until acknowledged, sent again after a reconnect or a loss
  ephemeral ///< sent once or dropped
};

/// What a chunk costs of its lane's credit and limit: the memory it uses, not the size of its frames.
inline std::size_t credit_cost(const chunk& frames) {
  constexpr std::size_t bookkeeping = 96;
  return frames.capacity() + bookkeeping;
}

class send_lane {
public:
  static constexpr std::size_t recovery_window = 256 * 1024; ///< bytes in flight while repairing a loss
  static constexpr duration timeout_min = std::chrono::seconds{1};
  static constexpr duration timeout_max = std::chrono::seconds{60};
  static constexpr duration ask_again_min = std::chrono::milliseconds{10};

  /// `share` is the peer's part of the node's budget and must outlive the lane. Null: no budget.
  send_lane(delivery mode, std::size_t retained_max, retained_share* share = nullptr)
    : mode_(mode), retained_max_(retained_max), share_(share) {}

  /// Numbers the frames of the chunk and queues it. Copies the chunk first if others use it, too.
  admission push(chunk_ptr frames);
  /// The same for a marker, which uses no credit of the senders. Returns false if the lane cannot take it
  /// now.
  bool push_marker(chunk_ptr frame);
  /// Counts the chunk as dropped, because the peer does not have the lane.
  admission refuse(const chunk_ptr& frames);
  /// If nothing was written yet, drops all frames. The next frame gets the number of the first one dropped.
  void drop_unwritten();
  /// The next chunk to write now. Null if there is none, or if the lane is not open.
  chunk_ptr next_write(time_point now);
  /// True if the last chunk from next_write was written before.
  bool repeats() const { return cursor_ > 0 && entries_[cursor_ - 1].sends > 1; }

  /// The outgoing stream is open, or has closed. Frames in flight are written again on the next one.
  void opened() { open_ = true; }
  void closed();
  /// `total` bytes of this stream have left the send queue.
  void drained(std::uint64_t total, time_point now);

  /// The peer has received everything up to `number`. `resend`: it has seen a later frame, so the next one is
  /// missing. Returns false if `number` was never sent.
  bool acknowledged(std::uint64_t number, bool resend, time_point now);
  /// If the first unacknowledged frames have been in flight for too long, starts again there and returns
  /// true.
  bool repair(time_point now);
  /// The peer has restarted: numbers start at 1 again, also for retained frames.
  void restart();
  /// Returns new credit for local senders, in the unit of credit_cost. Unused credit and retained data
  /// together stay within the lane's limit. Returns 0 until they have fallen to half of it, so that credit
  /// comes in large pieces. An ephemeral lane has credit only while it is open.
  std::size_t take_credit();
  /// The holders of the credit are gone and will not use it.
  void reclaim_credit() { credit_ = 0; }

  delivery mode() const { return mode_; }
  bool is_open() const { return open_; }
  bool in_flight() const { return cursor_ > 0; }
  std::uint64_t last_number() const { return next_ - 1; }
  std::uint64_t acked() const { return acked_; }
  std::size_t retained() const { return retained_; }
  std::uint64_t dropped() const { return dropped_; }
  duration round_trip() const { return rtt_; }
  /// Uses a round trip that was measured by the session (from hello to its acknowledgement).
  void seed_round_trip(duration sample) { take_sample(sample); }

private:
  struct entry {
    chunk_ptr frames;
    std::uint64_t first;
    std::uint32_t count;
    std::uint32_t sends;
    std::uint64_t end; // where its last writing ends, in bytes of the stream
    time_point sent_at;
  };

  static std::size_t cost_of(const entry& e) { return credit_cost(*e.frames); }
  void hold(std::size_t n);
  void let_go(std::size_t n);
  void go_back();
  void front_changed(time_point now);
  void take_sample(duration sample);

  delivery mode_;
  std::size_t retained_max_;
  retained_share* share_;
  bool open_ = false;
  bool recovering_ = false;
  bool front_drained_ = false;
  fifo<entry> entries_;
  std::size_t cursor_ = 0; // entries before it are in flight
  std::size_t in_flight_bytes_ = 0;
  std::uint64_t next_ = 1;
  std::uint64_t acked_ = 0;
  std::size_t retained_ = 0;
  std::size_t credit_ = 0; // granted and not used yet
  std::uint64_t written_ = 0;
  std::uint64_t drained_ = 0;
  std::uint64_t dropped_ = 0;
  duration rtt_{};
  duration rtt_min_ = duration::max();
  duration timeout_ = timeout_min;
  time_point quiet_since_{};
};

/// Numbers the frames from `first` on, and returns how many there are. Returns nothing if the bytes are not
/// complete numbered frames; some may have got a number by then.
std::optional<std::uint32_t> number_frames(chunk& frames, std::uint64_t first);

} // namespace troupe::peer
