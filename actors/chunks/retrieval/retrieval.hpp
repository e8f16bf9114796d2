// SPDX-License-Identifier: BSD-3-Clause
// Gets single chunks from other nodes, for this node's users and for peers whose requests are forwarded
// (docs/protocols/chunks.md). There is one fetch for each chunk that somebody waits for. Pure;
// retrieval_actor runs it, and its supervisor restarts the fetches.
#pragma once

#include "actors/chunks/files/file_reader.hpp"
#include "actors/chunks/retrieval/fetch.hpp"

namespace troupe::chunks {

class retrieval {
public:
  static constexpr std::size_t fetches_max = 4'096;  ///< further chunks of users wait for their turn
  static constexpr std::size_t waiters_max = 65'536; ///< then users hear that the node is busy
  static constexpr std::size_t requests_max = 1'024; ///< of one peer, that wait for other nodes
  static constexpr std::size_t recent_max =
    4'096; ///< chunks that came lately, and are kept in memory: 16 MiB
  static constexpr duration forwarded_within = std::chrono::seconds{10};

  // ---- inputs: moved, ChunkRequest, ChunkCancel, and:
  /// A user of this node wants a chunk.
  struct want {
    std::uint64_t id; ///< of the answer
    digest chunk;
    duration within;          ///< without progress
    std::uint64_t reader = 0; ///< for `leave`
    bool is_probe = false;    ///< the chunk must come from another node now, and is not kept
  };
  /// Cancels what this reader has wanted. The answers are errors.
  struct leave {
    std::uint64_t reader;
    std::vector<digest> only = {}; ///< empty: all chunks
  };
  /// A peer has these chunks. Those that somebody waits for are requested from it at once.
  struct offered {
    peer_id by;
    std::vector<digest> chunks;
  };
  /// The answer to `look_up`. The chunk is empty if it is not stored.
  struct looked_up {
    from_peer<wire::ChunkRequest> request;
    bytes chunk;
  };
  /// The supervisor starts a fetch, for the first time or again. The result is that fetch with its first
  /// inputs.
  struct starting {
    digest chunk;
  };
  using plan = std::pair<fetch, std::vector<fetch::wait>>;
  struct report {
    digest chunk;
    std::variant<fetch::missed, fetch::measured, fetch::over> news;
  };

  // ---- effects
  struct start_fetch {
    std::string key;
    digest chunk;
  };
  struct stop_fetch {
    std::string key;
  };
  struct tell_fetch {
    std::string key;
    std::variant<fetch::wait, fetch::leave, fetch::offered, fetch::progress, moved> input;
  };
  struct answer {
    std::uint64_t id;
    found_chunk chunk;
  };
  struct send {
    peer_id to;
    chunk_ptr frame;
  };
  struct look_up {
    from_peer<wire::ChunkRequest> request;
  };
  /// The chunk has come from another node. `belongs_here`: it should be stored.
  struct retrieved {
    digest address;
    bytes chunk;
    bool belongs_here;
  };
  using effect = std::variant<start_fetch, stop_fetch, tell_fetch, answer, send, look_up, retrieved>;

  void start(time_point now) {
    next_id_ = static_cast<std::uint64_t>(now.time_since_epoch().count());
  } // so answers to an earlier run fit no request
  void handle(const moved& to, time_point now);
  void handle(const want& order, time_point now);
  void handle(const leave& reader, time_point now);
  void handle(const offered& offer, time_point now);
  void handle(const from_peer<wire::ChunkRequest>& request, time_point now);
  void handle(const from_peer<wire::ChunkCancel>& cancel, time_point now);
  /// Returns whether other nodes are asked.
  bool handle(const looked_up& found, time_point now);
  plan handle(const starting& fetch, time_point now);
  void handle(const report& told, time_point now);
  void expire(timer_id, time_point) {}
  std::optional<effect> poll() { return effects_.poll(); }
  std::size_t snapshot() const { return fetches_.size(); }
  /// Whether somebody waits for a chunk. Nobody does in a fetch that only remembers a failed search.
  bool expects_chunks() const { return !waiters_.empty(); }
  /// After this time without an answer, a chunk is late.
  duration patience() const { return times_.patience(); }
  /// The key of the fetch that has made this request, or empty.
  std::string fetch_of(std::uint64_t request) const;

private:
  using request_key = std::pair<peer_id, std::uint64_t>;
  using waiter_key = std::pair<digest, std::uint64_t>; ///< the chunk, and who waits for it
  struct waiter {
    fetch::wait how;
    duration within;
    std::uint64_t user = 0; ///< the id of the answer
    std::uint64_t reader = 0;
    bool is_probe = false;
    std::optional<request_key> request = {}; ///< if a peer waits
  };
  struct open_fetch {
    std::string key;
    std::uint64_t first_id = 0; ///< of its requests; 0: it has not started yet
    time_point started_at = {};
    bool is_kept = false; ///< somebody wants the chunk who does not only probe
  };

  void add(const digest& chunk, waiter who, time_point now);
  void look_for(const digest& chunk);
  void reply(const request_key& request, const bytes& chunk);
  void tell(const digest& chunk, decltype(tell_fetch::input) input);
  std::vector<waiter_key> waiting_for(const digest& chunk) const;
  void end_wait(const waiter_key& who, found_chunk chunk);
  void note_answer(const digest& chunk, const fetch::measured& timing, time_point now);
  void end_fetch(const digest& address, const std::optional<bytes>& chunk);

  std::shared_ptr<const surroundings> around_ = std::make_shared<surroundings>();
  answer_times times_;
  std::map<digest, open_fetch> fetches_;
  std::map<std::uint64_t, digest> by_id_; // by the first id of the requests
  std::deque<digest> queued_;             // chunks that wait for a fetch
  std::map<waiter_key, waiter> waiters_;
  std::map<request_key, waiter_key> requests_;
  std::map<digest, bytes> recent_;
  std::deque<digest> recent_order_;
  std::map<peer_id, time_point> progress_told_;
  std::uint64_t last_waiter_ = 0;
  std::uint64_t next_id_ = 0;
  effect_queue<effect> effects_;
};

} // namespace troupe::chunks
