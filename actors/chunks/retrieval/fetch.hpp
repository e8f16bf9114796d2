// SPDX-License-Identifier: BSD-3-Clause
// Gets one chunk from other nodes, for everybody here who waits for it, and for nodes whose requests are
// forwarded (docs/protocols/chunks.md). Pure; retrieval_actor connects it to the network.
#pragma once

#include "actors/chunks/surroundings.hpp"
#include "actors/runtime/machine.hpp"
#include "messages/codec/chunks_codec.hpp"

#include <deque>
#include <map>
#include <variant>

namespace troupe::chunks {

enum class fetch_errc : std::uint8_t { not_found = 1, too_late, busy, cancelled, restarted };
const char* describe(fetch_errc code);
/// Whether the chunk may come if it is requested again.
inline bool can_pass(fetch_errc code) {
  return code == fetch_errc::too_late || code == fetch_errc::busy || code == fetch_errc::restarted;
}

class fetch {
public:
  static constexpr std::uint8_t hops_max = 20;
  static constexpr std::size_t waiters_max = 1'024;
  static constexpr std::size_t asked_max = 32; ///< requests in all, with consecutive ids
  // Without the next two limits, a request for a chunk that nobody has would take every possible way through
  // the network, with thousands of messages.
  /// After so many "not found" answers, other nodes get this answer, too. This node's users wait until nobody
  /// is left to ask.
  static constexpr std::size_t refusals_max = 2;
  /// A fetch that has found nothing stays for this time, and says so to other nodes at once.
  static constexpr duration remembered = std::chrono::seconds{1};

  /// After `progress`, those who wait get at least this time, and no other node is asked for half of it.
  static constexpr duration progress_within = std::chrono::seconds{8};

  // ---- inputs
  struct wait {
    std::uint64_t who; ///< chosen by the caller, unique in this fetch
    time_point until;
    std::optional<overlay::address> origin = {}; ///< the node that asks; nothing: this one, or a light one
    std::uint8_t hops = 0;                       ///< as in the request; 0 only for this node's users
  };
  /// Does not wait any more.
  struct leave {
    std::uint64_t who;
  };
  /// The peer has the chunk.
  struct offered {
    peer_id by;
  };
  /// An answer to a request. The chunk's address was checked.
  struct answered {
    std::uint64_t id;
    std::optional<bytes> chunk; ///< nothing: not found
  };
  /// The peer has just sent a chunk that was requested before this one, or with it. So if it is asked, its
  /// answer may only wait behind others on a slow link.
  struct progress {
    peer_id by;
  };
  /// The peer has sent a false chunk, or has left. Also the answer to a request that could not be sent.
  struct failed {
    peer_id who;
  };

  // ---- effects
  struct request {
    peer_id to;
    std::uint64_t id;
    std::uint8_t hops;
  };
  struct cancelled {
    peer_id to;
    std::uint64_t id;
  };
  struct missed {
    std::uint64_t who;
    fetch_errc why;
  };
  /// The last effect. `chunk`: if it has come, it is the answer for all who still wait.
  struct over {
    std::optional<bytes> chunk;
  };
  /// A peer has sent the chunk after this time. "Not found" is not measured: it can take much longer, or
  /// shorter.
  struct measured {
    duration latency;
    peer_id by = {};
  };
  using effect = std::variant<arm, cancel, request, cancelled, missed, over, measured>;

  /// `patience`: another node is asked if there is no answer after this time. `first_id`: the requests get
  /// the `asked_max` ids from here on, which must differ from those of all other fetches.
  fetch(const digest& chunk, std::shared_ptr<const surroundings> now, duration patience,
        std::uint64_t first_id);

  void start(time_point) {}
  void handle(const wait& what, time_point now);
  void handle(const leave& what, time_point now);
  void handle(const offered& what, time_point now);
  void handle(const answered& what, time_point now);
  void handle(const progress& news, time_point now);
  void handle(const failed& what, time_point now);
  void handle(const moved& what, time_point now);
  void expire(timer_id timer, time_point now);
  std::optional<effect> poll() { return effects_.poll(); }
  std::monostate snapshot() const { return {}; }
  /// Whether this request is open. Other answers mean nothing.
  bool has_asked(const peer_id& peer, std::uint64_t id) const {
    return open_.contains(id) && open_.at(id).to == peer;
  }

private:
  /// The proximity of a node that has offered the chunk: more than that of any address.
  static constexpr std::size_t has_chunk = 257;
  static constexpr timer_id next_step{1};

  struct open_request {
    peer_id to;
    std::size_t proximity; ///< of the node to the chunk
    time_point since;
  };

  void go_on(time_point now);
  std::size_t needs(const wait& who) const;
  bool is_asking(std::size_t proximity) const;
  bool ask_for(const wait& who, time_point now);
  bool ask_offerer(time_point now);
  bool ask_another(time_point now);
  void ask(const peer_id& to, std::size_t proximity, std::uint8_t hops, time_point now);
  void arm_for(time_point when, time_point now);
  void cancel_requests();
  void rest(time_point now);
  void end(std::optional<bytes> chunk);

  digest chunk_;
  std::shared_ptr<const surroundings> around_;
  duration patience_;
  std::uint64_t next_id_;
  std::uint64_t end_id_;
  std::map<std::uint64_t, wait> waiters_;
  std::map<std::uint64_t, open_request> open_;
  std::set<peer_id> asked_;
  std::set<peer_id> offerers_;
  std::deque<peer_id> offers_; ///< of peers that were not asked since then
  std::size_t refusals_ = 0;
  time_point ask_again_at_{};
  std::optional<time_point> armed_for_;
  std::optional<time_point> rests_until_;
  bool is_over_ = false;
  effect_queue<effect> effects_;
};

/// The 95th percentile of the latest answers' times. Pure.
class answer_times {
public:
  static constexpr std::size_t kept = 128;
  void add(duration one);
  /// Twice the percentile, at least 20 ms, at most 2 s; 500 ms before there are 8 answers.
  duration patience() const;

private:
  std::deque<duration> latest_;
};

} // namespace troupe::chunks
