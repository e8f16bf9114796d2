// SPDX-License-Identifier: BSD-3-Clause
// Reads files for the users of a light node, from the streams of full nodes (docs/protocols/chunks.md). It
// subscribes to the stream of the closest full node. If that one leaves, is silent or sends false data, it
// goes on with another one. Pure; downloads_actor connects it to the network.
#pragma once

#include "actors/chunks/surroundings.hpp"
#include "actors/chunks/sync/syncer.hpp"
#include "messages/coding/file_tree.hpp"

#include <deque>
#include <map>
#include <variant>

namespace troupe::chunks {

class downloads {
public:
  static constexpr std::size_t readers_max = 64;
  /// Bytes that wait for a reader. Until it takes them, no further batch is requested. So a reader takes less
  /// than three times as much memory.
  static constexpr std::size_t ahead_max = batch_bytes;
  /// Without news of a node that has something to send. It looks for a chunk for up to 5 s, and for a proof
  /// it may need several, one after another. So one that finds them slowly is given up, too.
  static constexpr duration patience = std::chrono::seconds{6};
  /// No reader asks a node that was silent or has sent false data for this time.
  static constexpr duration avoided_for = std::chrono::minutes{1};
  /// Subscriptions that could not be ended. Then the oldest ones are forgotten.
  static constexpr std::size_t left_max = 2 * readers_max;

  // ---- inputs
  /// A reader asks for the next piece of a file. The answer is one `piece`, or `failed`. Only then may it ask
  /// again. The file and the range only matter the first time, and after `failed`.
  struct want {
    std::uint64_t reader; ///< chosen by the caller, and never used again
    digest file;
    std::uint64_t first; ///< the byte that it needs next
    std::uint64_t end;   ///< it needs no bytes from here on
  };
  /// An answer to `look`.
  struct found {
    std::uint64_t reader;
    std::optional<std::uint64_t> size; ///< nothing: the file was not found, or is stored here
  };
  struct leave {
    std::uint64_t reader;
  };
  /// A chunk with its span. Nothing has been checked.
  struct delivered {
    peer_id from;
    std::uint32_t stream; ///< id of the subscription
    byte_view chunk;
  };

  // ---- effects
  struct look {
    std::uint64_t reader;
    digest file;
  };
  struct send {
    peer_id to;
    chunk_ptr what;
  };
  /// Empty at the end. The last one can have bytes behind the end.
  struct piece {
    std::uint64_t reader;
    std::string content;
  };
  /// No full node can send the rest as a stream.
  struct failed {
    std::uint64_t reader;
  };
  /// The peer has broken a rule.
  struct refuse {
    peer_id who;
    stream_errc why;
  };
  using effect = std::variant<arm, look, send, piece, failed, refuse>;

  /// `first_id`: of its subscriptions. An earlier run must have used others.
  explicit downloads(std::uint32_t first_id) : next_id_(first_id) {}

  void start(time_point) {}
  void handle(const want& what, time_point now);
  void handle(const found& what, time_point now);
  void handle(const leave& who, time_point now);
  /// `to`: only with full nodes that can get messages now.
  void handle(const moved& to, time_point now);
  void handle(const from_peer<wire::StreamOffered>& offer, time_point now);
  void handle(const from_peer<wire::StreamQuit>& quit, time_point now);
  void handle(const delivered& what, time_point now);
  void expire(timer_id, time_point now);
  std::optional<effect> poll() { return effects_.poll(); }
  std::monostate snapshot() const { return {}; }

private:
  struct reading {
    digest file;
    std::uint64_t next; ///< the first byte that is not in `ready` yet
    std::uint64_t end;
    std::uint64_t size = 0; ///< of the file; 0: not known yet
    bool is_waiting = true; ///< the reader
    std::string ready = {}; ///< for the reader
    std::set<peer_id> asked = {};
    // The stream:
    std::optional<peer_id> from = {};
    std::uint32_t id = 0;                 ///< of the subscription
    std::uint64_t due = 0;                ///< the next offer begins with this number; 0: none will come
    flat<wire::StreamOffered> offer = {}; ///< not answered yet
    std::deque<digest> batch = {};        ///< requested chunks that are not in `ready` yet, in order
    std::map<digest, bytes> chunks = {};  ///< of the batch; empty ones are still coming
    time_point heard_at = {};
  };
  using entry = std::map<std::uint64_t, reading>::iterator;

  bool is_gone(const peer_id& who) const { return !around_->place_of(who); }
  entry find(const peer_id& from, std::uint32_t id);
  void heard(const peer_id& from, time_point now);
  void stop(reading& one);
  void ask_next(entry at, time_point now);
  void avoid(entry at, time_point now);
  void blame(entry at, stream_errc why, time_point now);
  void answer(reading& one, time_point now);
  static bool join(reading& one);
  void go_on(entry at, time_point now);

  std::shared_ptr<const surroundings> around_ = std::make_shared<surroundings>();
  std::map<std::uint64_t, reading> readings_;          ///< by reader
  std::map<peer_id, time_point> avoided_;              ///< until when
  std::deque<std::pair<peer_id, std::uint32_t>> left_; ///< subscriptions that nodes may still have
  std::uint32_t next_id_;
  effect_queue<effect> effects_;
};

} // namespace troupe::chunks
