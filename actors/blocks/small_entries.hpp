// SPDX-License-Identifier: BSD-3-Clause
// Gets the small files of a folder straight from a peer that had others of it (docs/protocols/blocks.md).
// Such a file is one piece, and its manifest follows from its content. So it needs one round trip and no
// download. What does not come this way at once is left to a download. Pure; network_actor runs it.
#pragma once

#include "actors/blocks/library.hpp"
#include "actors/runtime/machine.hpp"
#include "messages/crypto/sha256_pair.hpp"

#include <deque>
#include <map>
#include <vector>

namespace troupe::blocks {

class small_entries {
public:
  static constexpr std::size_t sources_max = 16;   ///< folders
  static constexpr std::size_t wanted_max = 1'024; ///< files
  static constexpr std::size_t window_min = 4;     ///< open requests for a folder
  static constexpr std::size_t window_max = 128;   ///< half of what a peer queues
  static constexpr duration quick =
    std::chrono::milliseconds{500}; ///< the window shrinks after slower answers
  static constexpr duration patience = std::chrono::seconds{2};
  static constexpr duration rest = std::chrono::seconds{30}; ///< of a folder, after a peer was late or wrong
  /// Each file is hashed as a whole block of 64 KiB, and a few take as long as a full batch. So a file waits
  /// for the other requested ones, until there are `batch_max`, or until `batch_wait` has passed.
  static constexpr std::size_t batch_max = 2 * sha256_lanes;
  static constexpr duration batch_wait = std::chrono::milliseconds{10};

  // ---- inputs: BlocksRefusal, and:

  /// The peer has a file of this folder.
  struct seen {
    peer_id peer;
    digest folder;
  };
  /// If the result is true, `got` or `missed` follows.
  struct want {
    digest folder;
    digest file;
  };
  struct piece_came {
    peer_id from;
    const wire::BlocksPiece* piece;
  };

  // ---- effects

  struct send {
    peer_id to;
    chunk_ptr frame;
  };
  /// The files of a batch that have the right content. Both lists have the same order.
  struct got {
    std::vector<want> orders;
    std::vector<whole_entry> entries;
  };
  struct missed {
    digest file;
  };
  using effect = std::variant<arm, send, got, missed>;

  small_entries() = default;
  /// `self`: who asks. See alias_of.
  explicit small_entries(const peer_id& self) : self_(self) {}

  void start(time_point) {}
  void handle(const seen& holder, time_point now);
  bool handle(const want& order, time_point now);
  void handle(const piece_came& came, time_point now);
  void handle(const from_peer<wire::BlocksRefusal>& refusal, time_point now);
  void expire(timer_id timer, time_point now);
  std::optional<effect> poll() { return effects_.poll(); }
  std::size_t snapshot() const { return wanted_.size(); }

private:
  struct source {
    std::optional<peer_id> peer;
    time_point rests_until = {};
    std::size_t window = window_min;
    std::size_t open = 0;
    std::deque<digest> queued = {};
  };
  struct request {
    want order;
    std::optional<peer_id> asked = {};
    time_point since = {};
    std::optional<bytes> content = {}; ///< It is set while the request is in `batch_`.
  };
  using requests = std::map<std::uint64_t, request>; // by the prefix that pieces have

  void request_more(source& from, time_point now);
  std::size_t open_requests() const;
  void check_batch(time_point now);
  void complete(requests::iterator open, time_point now);
  void give_up(requests::iterator failed, time_point rests_until);

  peer_id self_;
  std::map<digest, source> sources_; // by folder
  requests wanted_;
  std::vector<std::uint64_t> batch_; // The requests whose content has come, and is not checked yet.
  bool is_timed_ = false;
  effect_queue<effect> effects_;
};

} // namespace troupe::blocks
