// SPDX-License-Identifier: BSD-3-Clause
// Transfers the state of a checkpoint, in parts. A node fetches one if it lacks operations that nobody keeps
// any more: it has joined late, was away for long, or its own checkpoint is damaged. The state is trusted
// because a quorum has signed its digest. Pure; owned by the replica. See docs/protocols/brb.md, Checkpoints.
#pragma once

#include "actors/agreement/replica_part.hpp"

namespace troupe::brb {

constexpr duration part_timeout = std::chrono::seconds{5};
constexpr std::size_t part_tries_max = 3; ///< requests for one part
/// A member gets one part in this time, as a small request has a large answer.
constexpr duration parts_apart = std::chrono::milliseconds{1};
constexpr duration lost_warnings_apart = std::chrono::minutes{1};

class state_transfer : replica_part {
public:
  explicit state_transfer(const replica_part& shared);

  void on_request(const peer_id& from, const state_request& what);
  /// `from` no longer keeps what we lack, but has this checkpoint.
  void on_offer(const peer_id& from, const checkpoint_ptr& what);
  void on_part(const peer_id& from, const state_page& what);

private:
  struct download {
    peer_id from;
    checkpoint_ptr proof;
    digest id; ///< of the checkpoint
    bytes state = {};
    std::size_t tries = 0; ///< for the next part
  };

  void send_part(const peer_id& member, const state_request& what);
  bool is_useful(const checkpoint& offered) const;
  void request_part();
  void finish();
  void give_up(std::string_view why);
  void warn_if_lost();

  bool busy_ = false; ///< from an offer until its state is stored or given up
  std::optional<download> download_;
  std::map<peer_id, state_request> requests_; ///< the last one of each peer
  /// The checkpoint that each member fetches. A slow download would never end if a newer one replaced it.
  std::map<peer_id, stable_checkpoint> served_;
  timer timeout_, warning_, release_, serve_;
};

} // namespace troupe::brb
