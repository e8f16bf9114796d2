// SPDX-License-Identifier: BSD-3-Clause
// What one peer wants of this node, and what it is being sent: the serving half of Codex's engine, with its
// BlockExcPeerCtx. All messages to the peer pass through here, as they share its credit. It knows each file
// by the alias that the peer has for it. Pure. See docs/protocols/blocks.md.
#pragma once

#include "actors/blocks/library.hpp"
#include "actors/runtime/machine.hpp"

#include <deque>
#include <map>
#include <set>

namespace troupe::blocks {

class peer_context {
public:
  static constexpr std::size_t wanted_files_max = 256;
  static constexpr std::size_t queued_max = 256; ///< parts that the peer waits for
  static constexpr std::size_t request_max = 64; ///< parts in one request
  static constexpr std::size_t reads_max = 4;    ///< parts that are read from the disk at the same time
  static constexpr std::size_t look_ups_max = 64;
  /// New parts are announced at once, but not more often than that.
  static constexpr duration announce_every = std::chrono::milliseconds{100};
  /// The credit that a piece may need.
  static constexpr std::size_t piece_cost = 66'000;
  /// The credit that a part may need. So 17 small files count as one part towards `reads_max`.
  static constexpr std::size_t part_cost = (part_size / piece_size + 1) * piece_cost;

  // ---- inputs, besides the messages of the peer

  /// So many bytes more may be sent, in the unit of credit_cost.
  struct credit {
    std::size_t bytes;
  };
  /// A message of one of this node's downloads.
  struct say {
    chunk_ptr what;
  };
  /// Answers look_up.
  struct found {
    digest file;
    std::optional<manifest> about;
    std::vector<std::uint32_t> parts;
  };
  /// Answers read_part, in the same order.
  struct part_read {
    digest file;
    std::uint32_t number;
    expected<file_part, blocks_errc> what;
  };
  /// This node has got a part, or a whole file.
  struct news {
    digest file;
    std::optional<std::uint32_t> number;
  };
  /// Answers `reserve`.
  struct reserved {
    bool is_granted;
  };

  // ---- effects

  struct send {
    chunk_ptr what;
  };
  struct look_up {
    digest file;
  };
  struct read_part {
    digest file;
    std::uint32_t number;
    bool is_small = false; ///< Only one piece has credit, so the answer for a larger file must be too_long.
  };
  struct served {
    std::size_t bytes;
  };
  struct punish {
    std::string why;
    std::uint32_t cost;
  };
  /// With a price: asks whether the peer may get part_size more bytes before it has signed for them.
  struct reserve {};
  /// So many of the reserved bytes were not sent.
  struct release {
    std::size_t bytes;
  };
  using effect = std::variant<arm, send, look_up, read_part, served, punish, reserve, release>;

  peer_context() = default;
  explicit peer_context(std::uint64_t price) : price_(price) {}

  void start(time_point) {}
  void handle(const credit& more, time_point now);
  void handle(const say& what, time_point) { write(what.what); }
  void handle(const flat<wire::BlocksWant>& want, time_point now);
  void handle(const flat<wire::BlocksCancel>& cancel, time_point now);
  void handle(const flat<wire::BlocksGet>& get, time_point now);
  void handle(const found& what, time_point now);
  void handle(const part_read& what, time_point now);
  void handle(const news& what, time_point now);
  void handle(const reserved& answer, time_point now);
  void expire(timer_id, time_point now);
  std::optional<effect> poll() { return effects_.poll(); }
  std::size_t snapshot() const { return queue_.size(); } ///< parts that the peer waits for

private:
  struct queued : read_part {
    bool is_wanted = true; ///< It is cleared if a part that is being read must not be sent.

    std::size_t cost() const { return is_small ? piece_cost : part_cost; }
  };

  void write(chunk_ptr what);
  void look_up_file(const digest& file);
  void tell(const digest& file, std::optional<manifest> about, const std::vector<std::uint32_t>& parts);
  void read_next();
  void read_first();
  void read_again();
  void announce();

  std::uint64_t price_ = 0;
  std::size_t reserving_ = 0;
  std::size_t credit_ = 0;
  std::map<digest, std::set<std::uint32_t>> wanted_; ///< files, with the parts that are not announced yet
  bool is_announcing_ = false;                       ///< the timer is armed
  std::deque<queued> queue_;
  std::deque<queued> reads_;   ///< in order
  std::size_t reads_cost_ = 0; ///< The credit that those parts may need.
  std::size_t look_ups_ = 0;
  effect_queue<effect> effects_;
};

} // namespace troupe::blocks
