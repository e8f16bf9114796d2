// SPDX-License-Identifier: BSD-3-Clause
// Who has which files (docs/protocols/overlay.md, "Who has a file"). This machine tells the nodes that are
// closest to a file that this node has it, remembers what others say, and finds nodes that have a file. Pure.
#pragma once

#include "actors/overlay/overlay_errc.hpp"
#include "actors/overlay/providers/provider_book.hpp"
#include "actors/peer/introductions.hpp"
#include "actors/runtime/machine.hpp"
#include "actors/runtime/requests.hpp"
#include "messages/codec/overlay_codec.hpp"

#include <variant>

namespace troupe::overlay {

class providers {
public:
  static constexpr std::size_t own_files_max = 65'536; ///< others are not announced
  static constexpr std::size_t lookups_max = 16;       ///< for own files, at the same time
  static constexpr duration announced_every = std::chrono::hours{12};
  /// Between messages with own files, so that each has several.
  static constexpr duration pace = std::chrono::milliseconds{200};
  static constexpr duration retried_after = std::chrono::seconds{5};        ///< if no other node was found
  static constexpr duration greeted_after = std::chrono::milliseconds{500}; ///< then a new peer can be asked
  /// After a change of the network's size, as it often changes again soon.
  static constexpr duration settled_after = std::chrono::minutes{1};

  static constexpr std::size_t searches_max = 64; ///< at the same time
  static constexpr std::uint32_t searches_per_minute = 256;
  static constexpr std::uint32_t dials_per_minute = 256; ///< so that false records cannot flood a victim
  static constexpr duration answered_within = std::chrono::seconds{2};

  /// Of one peer. An honest one sends at most 300 with files, and 256 each of questions and answers.
  static constexpr std::uint32_t messages_per_minute = 1'024;
  /// Peers that can send messages within a minute. Messages of further peers are ignored.
  static constexpr std::size_t senders_max = 4'096;

  struct options {
    peer_id self;
    bool stores = true; ///< remembers files of others
  };

  // ---- inputs
  /// This node has these files. `all`: and no others.
  struct offer {
    std::vector<digest> files;
    bool all;
  };
  /// The network has become so much larger or smaller that other nodes are closest to the own files.
  struct resized {};
  /// Find nodes that have this file, and connect to them. Answered with `sought`.
  struct seek {
    digest file;
  };
  /// Answers look_up.
  struct closest {
    digest file;
    bool is_own;
    std::vector<peer_id> nodes; ///< connected; at most lookup::closest_max
  };
  /// The peer has sent its own signed record.
  struct identified {
    peer_id peer;
    bytes record;
  };
  struct disconnected {
    peer_id peer;
  };
  template <class Message>
  struct received {
    peer_id from;
    std::optional<Message> what; ///< nothing if it was malformed
  };

  // ---- effects
  /// Which full nodes are closest to this file?
  struct look_up {
    digest file;
    bool is_own; ///< comes back in the answer
  };
  struct send {
    peer_id to;
    chunk_ptr what;
  };
  struct dial {
    peer_id who;
    std::vector<multiaddr> addresses;
  };
  struct refuse {
    peer_id who;
    overlay_errc why;
  };
  struct sought {
    digest file;
    std::size_t found; ///< nodes
  };
  using effect = std::variant<arm, look_up, send, dial, refuse, sought>;

  explicit providers(options with) : with_(std::move(with)) {}

  void start(time_point) {}
  void handle(const offer& what, time_point now);
  void handle(const resized&, time_point now);
  void handle(const seek& what, time_point now);
  void handle(const closest& what, time_point now);
  void handle(const identified& who, time_point now);
  void handle(const disconnected& who, time_point now);
  void handle(const received<provide_message>& came, time_point now);
  void handle(const received<seek_message>& came, time_point now);
  void handle(const received<providers_message>& came, time_point now);
  void expire(timer_id timer, time_point now);
  std::optional<effect> poll() { return effects_.poll(); }

  struct counts {
    std::size_t own;    ///< files of this node
    std::size_t stored; ///< files of others
  };
  counts snapshot() const { return {own_.size(), book_.size()}; }

private:
  struct search {
    std::set<peer_id> found = {};
    std::size_t waiting = 1; ///< for the lookup, and then for answers
  };

  void reschedule(digest file, time_point due);
  void announce(time_point now);
  void announce_at(time_point when, time_point now);
  void reach(const digest& file, const std::vector<bytes>& records, const peer_id& from, time_point now);
  void answered(const digest& file);
  void wait_for_answers(time_point now);
  /// Whether the peer may send another message. Charges it if not, or if this one was malformed.
  bool admits(const peer_id& from, bool is_good, time_point now);
  void tidy(time_point now);

  options with_;

  std::map<digest, time_point> own_; // with the time when each is announced next
  std::set<std::pair<time_point, digest>> agenda_; // the same in the order of these times
  std::size_t looking_ = 0;          // lookups for own files
  time_point paused_until_{};        // as no other node was found
  time_point announces_at_ = time_point::max();
  std::map<peer_id, std::vector<digest>> outbox_;

  std::map<digest, search> searches_;
  requests<request_id, digest> questions_{
    {.timeout = answered_within, .attempts_max = 1, .open_max = 4 * searches_max}};
  peer::minute_bucket searches_left_{searches_per_minute, {}};
  peer::minute_bucket dials_left_{dials_per_minute, {}};

  provider_book book_;
  std::map<peer_id, peer::minute_bucket> senders_;
  bool tidying_ = false; // the timer runs
  effect_queue<effect> effects_;
};

} // namespace troupe::overlay
