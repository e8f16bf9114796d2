// SPDX-License-Identifier: BSD-3-Clause
// Gives the files that a light node stores to a full one, as nobody gets chunks from a light node otherwise
// (docs/protocols/chunks.md). It invites the closest full node to the stream of the file, and another one if
// that one leaves, refuses it or is slow. Pure; streams_actor connects it to the network.
#pragma once

#include "actors/chunks/surroundings.hpp"
#include "actors/runtime/machine.hpp"
#include "messages/codec/chunks_codec.hpp"

#include <map>
#include <variant>

namespace troupe::chunks {

class handover {
public:
  static constexpr std::size_t files_max = 1'024;
  static constexpr std::size_t streams_max = 4;                   ///< files that are sent at the same time
  static constexpr duration patience = std::chrono::seconds{20};  ///< without news of a node that was invited
  static constexpr duration alone_max = std::chrono::seconds{60}; ///< without a full node to invite
  static constexpr std::size_t invitations_max = 8;               ///< for each file
  static constexpr duration asked_again_after = std::chrono::seconds{5}; ///< if a node was only busy

  /// How it went with a file.
  enum class outcome : std::uint8_t {
    safe = 1,  ///< a full node has it, or this node is one
    no_room,   ///< all connected full nodes have refused it, one of them because it has no room
    refused,   ///< likewise, for other reasons
    no_answer, ///< no full node has taken it in time
    alone,     ///< no full node is connected
    too_many,  ///< other files wait already
  };

  // ---- inputs
  struct file {
    std::uint64_t id; ///< chosen by the caller; comes back in `over`
    digest address;
  };
  struct progress {
    peer_id by;                        ///< has asked for more chunks of a file
    std::optional<digest> stored = {}; ///< this file; it needs nothing more
  };
  /// The answer to an invitation, or the end of a transfer.
  struct refused {
    peer_id by;
    digest file;
    quit_reason why;
  };

  // ---- effects
  struct invite {
    peer_id to;
    std::uint64_t id;
    digest file;
  };
  struct over {
    std::uint64_t id;
    outcome how;
  };
  using effect = std::variant<arm, cancel, invite, over>;

  void start(time_point) {}
  void handle(const file& what, time_point now);
  void handle(const progress& what, time_point now);
  void handle(const refused& what, time_point now);
  /// `to`: only with full nodes that can get messages now.
  void handle(const moved& to, time_point now);
  void expire(timer_id, time_point now) { go_on(now); }
  std::optional<effect> poll() { return effects_.poll(); }
  std::monostate snapshot() const { return {}; }

private:
  struct transfer {
    digest file;
    std::optional<peer_id> to = {}; ///< the latest one that was invited
    std::set<peer_id> invited = {};
    std::set<peer_id> refused_by = {}; ///< for good
    bool lacks_room = false;           ///< one of these nodes
    std::size_t invitations = 0;
    std::optional<time_point> heard_at =
      {}; ///< the latest news or invitation; nothing: its turn has not come
  };

  void go_on(time_point now);
  std::optional<outcome> look_at(std::uint64_t id, transfer& one, time_point now);
  std::optional<peer_id> next_for(const transfer& one) const;

  std::shared_ptr<const surroundings> around_; // null: not known yet
  std::map<std::uint64_t, transfer> files_;
  effect_queue<effect> effects_;
};

/// For the user of a light node whose file no full one has taken.
std::string describe(handover::outcome why);

} // namespace troupe::chunks
