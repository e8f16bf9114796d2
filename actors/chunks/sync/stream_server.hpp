// SPDX-License-Identifier: BSD-3-Clause
// The upstream side of all streams to one peer, and everything else that is sent to it, as all of this shares
// the lane's credit (docs/protocols/chunks.md). Pure; server_actor connects it to the store and the network.
#pragma once

#include "actors/runtime/machine.hpp"
#include "messages/codec/chunks_codec.hpp"

#include <array>
#include <map>
#include <variant>

namespace troupe::chunks {

class stream_server {
public:
  static constexpr std::size_t subscriptions_max = 128;
  static constexpr std::size_t reads_max = 2;     ///< groups of chunks that are read at the same time
  static constexpr std::size_t read_size = 64;    ///< chunks in a group
  static constexpr std::size_t history_share = 8; ///< one of so many groups is historical, if there are any
  /// The credit that a group may need. The limit of the lane must be at least twice as high.
  static constexpr std::size_t group_cost = read_size * 4'400;
  /// Bytes that may be sent without credit. After that, messages of `say` are dropped. A peer that follows
  /// the protocol has fewer open offers.
  static constexpr std::size_t unpaid_max = 1u << 20;
  /// How often a stream is searched for new chunks, so that single ones are offered together.
  static constexpr duration collect_every = std::chrono::milliseconds{50};

  // ---- inputs
  /// The lane can take so many more bytes, in the unit of peer::credit_cost.
  struct credit {
    std::size_t bytes;
  };
  /// Invites, and messages about the streams that this node gets from the peer. They are sent before chunks.
  struct say {
    chunk_ptr what;
  };
  /// The peer has lost its subscriptions.
  struct forget {};
  /// An answer to `collect`. No hashes: the stream has none in this range, up to `last`.
  struct collected {
    std::uint32_t id;
    std::uint64_t first; ///< as in `collect`, if that was not 0
    std::uint64_t last;
    std::uint64_t newest;
    std::vector<digest> hashes;
    bytes proof = {};
    std::vector<digest> claims = {}; ///< only of a bin: one for each hash
  };
  struct not_collected {
    std::uint32_t id;
    quit_reason why;
  };
  /// An answer to `read`: chunks with their spans, in the same order. Empty ones are not stored any more.
  /// Those that could not be read are left out, so the peer requests them again.
  struct was_read {
    std::uint32_t id;
    std::vector<bytes> chunks;
  };
  /// The stream may have more now.
  struct grown {
    stream_name stream;
  };

  // ---- effects
  struct send {
    chunk_ptr what;
  };
  /// Find the next chunks of a stream, up to batch_max. The id is for the answer. It is not the peer's, which
  /// may use its own again while the store is still busy.
  struct collect {
    std::uint32_t id;
    stream_name stream;
    std::uint64_t first; ///< if both are 0: from the stream's latest chunk on, or from 1 if it has none
    std::uint64_t last;  ///< 0: open
  };
  struct read {
    std::uint32_t id; ///< likewise
    stream_name stream;
    std::vector<digest> which;
  };
  /// The peer needs nothing more of this stream.
  struct completed {
    stream_name stream;
  };
  struct punish {
    std::uint32_t cost;
    std::string why;
  };
  using effect = std::variant<arm, cancel, send, collect, read, completed, punish>;

  void start(time_point) {}
  void handle(const credit& more, time_point now);
  void handle(const say& what, time_point now);
  void handle(forget, time_point) { subscriptions_.clear(); }
  void handle(const flat<wire::StreamSubscribe>& request, time_point now);
  void handle(const flat<wire::StreamWanted>& answer, time_point now);
  void handle(const flat<wire::StreamUnsubscribe>& request, time_point now);
  void handle(const collected& what, time_point now);
  void handle(const not_collected& what, time_point now);
  void handle(was_read what, time_point now);
  void handle(const grown& what, time_point now);
  void expire(timer_id, time_point now) { look_again(now); }
  std::optional<effect> poll() { return effects_.poll(); }
  std::monostate snapshot() const { return {}; }

private:
  struct subscription {
    std::uint32_t id; ///< chosen by the peer
    stream_name stream;
    std::uint64_t first; ///< of the range that is offered next
    std::uint64_t last;  ///< 0: open
    bool is_live;
    bool is_waiting = false; ///< for the stream to grow
    bool has_grown = false;  ///< since the store was asked
    time_point asked_at = {};
    std::optional<collected> offered = {}; ///< not answered yet
    std::optional<collected> sending = {}; ///< the batch before it, with the wanted hashes only
    std::size_t requested = 0;             ///< chunks of it that the store was asked for
    std::size_t reads = 0;                 ///< groups of them that have not come yet
    bool lacks_chunks = false;             ///< some were deleted
    std::optional<quit_reason> ends = {};  ///< once they are sent
  };
  using entry = std::map<std::uint32_t, subscription>::iterator;

  entry find(std::uint32_t id);
  void write(chunk_ptr what);
  void ask_store(entry which, time_point now);
  void look_again(time_point now);
  void finish_batch(entry which);
  void end(entry which, quit_reason why);
  void refuse_wanted(entry which, std::string why);
  entry next_of(bool is_live);
  entry next_turn();
  void read_next();

  std::map<std::uint32_t, subscription> subscriptions_; ///< by an id that is never used again
  std::uint32_t next_ = 1;
  std::size_t collects_ = 0;             ///< that the store has not answered, also of former subscriptions
  std::size_t reads_ = 0;                ///< likewise
  std::array<std::uint32_t, 2> turns_{}; ///< the latest historical and live subscription that had a turn
  std::size_t live_turns_ = 0;           ///< since the latest historical one
  std::size_t credit_ = 0;
  std::size_t unpaid_ = 0; ///< bytes
  effect_queue<effect> effects_;
};

} // namespace troupe::chunks
