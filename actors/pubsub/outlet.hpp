// SPDX-License-Identifier: BSD-3-Clause
// The stream on which this node sends RPCs to one peer, with a bounded queue. All topics write to it, each
// from its own thread.
#pragma once

#include "actors/peer/stream.hpp"
#include "actors/runtime/node_context.hpp"
#include "messages/codec/pubsub_codec.hpp"
#include "messages/types/fifo.hpp"

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>

namespace troupe::pubsub {

class outlet {
public:
  // Bytes in the queue:
  static constexpr std::size_t crowded_from = 1u << 20; ///< from here on, senders should wait
  static constexpr std::size_t messages_max = 4u << 20; ///< above it, messages are dropped
  static constexpr std::size_t control_max = 8u << 20;  ///< above it, the stream is reset
  // The same for all peers together, as many of them may not read. A queue that is shorter than `short_max`
  // always takes more.
  static constexpr std::size_t all_messages_max = 64u << 20;
  static constexpr std::size_t all_control_max = 128u << 20;
  static constexpr std::size_t short_max = 64u << 10;
  /// Senders do not wait for a peer that has read nothing for so long.
  static constexpr duration patience = std::chrono::seconds{2};
  /// By default, rust-libp2p refuses a larger RPC. It wrongly adds up to 8 KiB of the next RPC to the size.
  /// So after an RPC that is close to this limit, the outlet pauses until the peer has read it.
  static constexpr std::size_t rust_rpc_max = 64u << 10;

  /// A connection that is in doubt has answered a ping by then, or is closed.
  static constexpr duration doubt_lasts = std::chrono::seconds{10};

  /// Counts the bytes in all queues.
  using total = std::shared_ptr<std::atomic<std::size_t>>;

  /// During a pause, the outlet calls `probe`, which must call resume() when the peer has read the RPC.
  /// If `probe` is null, the outlet never pauses.
  outlet(peer::stream on, std::shared_ptr<const node_clock> clock, total all,
         std::function<void()> probe = nullptr)
    : on_(std::move(on)), clock_(std::move(clock)), all_(std::move(all)), probe_(std::move(probe)) {}
  ~outlet() {
    on_.reset();
    *all_ -= waiting_;
  }
  outlet(const outlet&) = delete;
  outlet& operator=(const outlet&) = delete;

  /// Returns how many messages were dropped, as the queue is full. Control messages are always sent.
  std::size_t send(rpc_writer what);
  /// So many bytes have left the queue. Returns true if senders can go on.
  bool drained(std::size_t n);
  /// Writes what was held back behind a large RPC.
  void resume();
  /// Call this if the peer does not run rust-libp2p. Large RPCs then cause no pause.
  void never_pause() { may_pause_ = false; }
  /// The connection may be dead. For doubt_lasts, the outlet keeps copies of up to messages_max bytes of
  /// messages.
  void doubt() { doubt_until_ = clock_->now() + doubt_lasts; }
  bool is_in_doubt() const { return clock_->now() < doubt_until_.load(); }
  /// Ends the doubt. The copies and all later RPCs go to `next`, unless that is null. The peer drops the
  /// messages that it has got already.
  void hand_over(const std::shared_ptr<outlet>& next);

  /// True if senders should wait: its queue is long, or all together are, but the peer reads.
  bool is_crowded() const { return is_long(waiting_) && reads(); }
  /// True if its queue is long and the peer does not read. Further messages will soon be dropped.
  bool is_stalled() const { return is_long(waiting_) && !reads(); }

private:
  enum class pause : std::uint8_t { none, until_drained, until_answered };

  void enqueue(std::vector<chunk_ptr> frames, bool is_copied);
  void write(chunk_ptr frame);
  bool is_long(std::size_t waiting) const {
    return waiting >= crowded_from || (waiting >= short_max && *all_ >= all_messages_max / 2);
  }
  bool reads() const { return clock_->now() < progress_.load(std::memory_order_relaxed) + patience; }

  peer::stream on_;
  std::shared_ptr<const node_clock> clock_;
  total all_;
  std::atomic<std::size_t> waiting_{0};
  std::atomic<time_point> progress_{time_point{}}; ///< when the queue was last empty, or has become shorter
  const std::function<void()> probe_;
  std::atomic<bool> may_pause_{true};
  std::atomic<time_point> doubt_until_{time_point{}};
  std::mutex guard_; // guards the members below
  pause pause_ = pause::none;
  std::size_t in_stream_ = 0; ///< bytes of `waiting_` that were written to the stream
  fifo<chunk_ptr> held_;      ///< frames that wait for the end of the pause
  std::weak_ptr<outlet> next_;
  std::vector<chunk_ptr> copies_;
  std::size_t copied_ = 0; ///< bytes in `copies_`
};

using outlet_ptr = std::shared_ptr<outlet>;

} // namespace troupe::pubsub
