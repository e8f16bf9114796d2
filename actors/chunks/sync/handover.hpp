// SPDX-License-Identifier: BSD-3-Clause
// Waits until enough peers have a file that was put here (docs/protocols/chunks.md). Peers that get the bins
// of a full node have it when they have confirmed its numbers. If these are too few, and always on a light
// node, the closest other ones are invited to the stream of the file. Pure; streams_actor runs it.
#pragma once

#include "actors/chunks/sync/upstream.hpp"

#include <map>
#include <variant>

namespace troupe::chunks {

class handover {
public:
  static constexpr std::size_t files_max = 1'024;
  static constexpr std::size_t streams_max = 4;                   ///< files that are sent at the same time
  static constexpr duration patience = std::chrono::seconds{20};  ///< without news of a peer
  static constexpr duration alone_max = std::chrono::seconds{60}; ///< of a light node without a full one
  static constexpr std::size_t invitations_max = 8;               ///< for each copy of a file
  static constexpr duration asked_again_after = std::chrono::seconds{5}; ///< if a node was only busy

  /// How it went with a file.
  enum class outcome : std::uint8_t {
    safe = 1,  ///< enough peers have it
    no_room,   ///< too many have refused it, one of them because it has no room
    refused,   ///< likewise, for other reasons
    no_answer, ///< too few have taken it in time
    alone,     ///< no full node is connected
    too_few,   ///< fewer are connected than copies are wanted
    too_many,  ///< other files wait already
    in_memory, ///< all that are connected have no disk
  };

  // ---- inputs
  struct file {
    std::uint64_t id; ///< chosen by the caller; comes back in `over`
    digest address;
    std::size_t copies = 1; ///< 0: upstream::safe_copies, or one if only one full node is connected
    bin_numbers last = {};  ///< its highest number in each bin. All 0: the bins do not help
    /// False: if no peer has a disk, one without will do. That is enough for others to read the file.
    bool needs_disk = true;
  };
  /// The peer has taken more bytes, or has confirmed more of a bin.
  struct progress {
    peer_id by;
    std::optional<digest> stored = {}; ///< it has all of this file
  };
  /// The answer to an invitation, or the end of a transfer.
  struct refused {
    peer_id by;
    std::optional<digest> file; ///< nothing: a bin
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
    std::size_t copies = 0; ///< of the chunk that has the fewest
    bool is_on_disk = true;
  };
  using effect = std::variant<arm, invite, over>;

  /// `subscribers`: those of `upstream`, which must outlive this object. Null: there are none.
  explicit handover(const std::map<peer_id, upstream::subscriber>* subscribers = nullptr)
    : subscribers_(subscribers) {}
  void start(time_point) {}
  void handle(const file& wanted, time_point now);
  void handle(const progress& news, time_point now);
  void handle(const refused& refusal, time_point now);
  /// `to`: only with full nodes that can get messages now.
  void handle(const moved& to, time_point now);
  void expire(timer_id, time_point now) { go_on(now); }
  std::optional<effect> poll() { return effects_.poll(); }
  std::monostate snapshot() const { return {}; }

private:
  /// What a peer does with one file.
  struct receiver {
    enum class phase : std::uint8_t { uninvited, invited, busy, failed, refused, complete };
    phase at = phase::uninvited;
    time_point until;           ///< it counts as silent from then on
    bool gets_bins = true;      ///< false: it has refused one
    std::size_t invited_as = 0; ///< the number of its latest invitation
  };
  struct transfer {
    file wanted;
    time_point since; ///< when a full node was last connected
    std::map<peer_id, receiver> peers = {};
    std::size_t invitations = 0;
    bool lacks_room = false; ///< some peer has refused for lack of room
  };
  /// The peers that count for this file.
  const surroundings& takers(const transfer& of) const {
    return of.wanted.needs_disk || !with_disk_.full.empty() ? with_disk_ : *around_;
  }
  /// The peers that have a bin of the file, or also those that are getting it.
  std::set<peer_id> holders(const transfer& of, std::size_t bin, bool or_getting, time_point now) const;
  std::set<peer_id> fewest_holders(const transfer& of, bool or_getting, time_point now) const;
  std::optional<peer_id> next_for(const transfer& of, std::set<peer_id> without) const;
  std::optional<outcome> look_at(transfer& file, bool may_invite, time_point now);
  void go_on(time_point now);

  const std::map<peer_id, upstream::subscriber>* subscribers_;
  std::shared_ptr<const surroundings> around_; // null: not known yet
  surroundings with_disk_;                     // Likewise, without the peers that keep chunks in memory.
  std::map<std::uint64_t, transfer> files_;
  effect_queue<effect> effects_;
};

/// Why a file has too few copies, for the user.
std::string describe(handover::outcome why);

} // namespace troupe::chunks
