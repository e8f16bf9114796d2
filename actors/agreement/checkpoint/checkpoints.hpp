// SPDX-License-Identifier: BSD-3-Clause
// Agrees on checkpoints, so that older records can be forgotten. Members take turns to propose the vector
// that they have reached. Each member that reaches it and finds the same state signs it, and a quorum of
// signatures makes the checkpoint. Pure; owned by the replica. See docs/protocols/brb.md, Checkpoints.
#pragma once

#include "actors/agreement/checkpoint/trailing_state.hpp"
#include "actors/agreement/replica_part.hpp"

namespace troupe::brb {

constexpr duration proposal_timeout = std::chrono::seconds{5};       ///< then a new one is made
constexpr duration checkpoint_votes_apart = std::chrono::seconds{1}; ///< for one proposer; each costs a state
constexpr duration save_again_after = std::chrono::seconds{10};      ///< a full disk stays full for a while
constexpr std::size_t checkpoint_checks_max = 8; ///< proofs whose signatures are being verified
/// A checkpoint costs as much as the state is large. Beyond this size, the deliveries must outweigh the
/// state.
constexpr std::uint64_t small_state_max = 1u << 20;
constexpr std::uint64_t slot_overhead = 1u << 10; ///< about the bytes of a slot's records, without payloads
constexpr std::uint64_t history_part_bytes = 256U << 10U;

class checkpoints : replica_part {
public:
  explicit checkpoints(const replica_part& shared);

  /// Counts the size of the slot, and calls on_progress().
  void on_delivered(const certificate& slot);
  /// Something was delivered, or the members have changed.
  void on_progress();
  /// A checkpoint was stored, by this machine or by `state_transfer`.
  void on_checkpointed();
  void on_vote(const peer_id& from, const checkpoint_vote& what);
  void on_checkpoint(const peer_id& from, const checkpoint_ptr& what);

private:
  struct proposal {
    checkpoint_statement what;
    std::map<peer_id, signature> seals = {};
    std::set<peer_id> heard = {}; ///< members whose signatures have come
  };
  struct proposer {
    std::optional<checkpoint_statement> waiting; ///< its latest proposal that we have not answered
    time_point next_vote{};
  };

  bool is_newer(const delivered_vector& vector) const;
  bool is_spoiled() const { return spoiled_ && spoiled_ == memory_.checkpoint.proof; }
  void look_for_spoiled_proof();
  std::optional<time_point> own_turn() const;
  std::optional<checkpoint_statement> statement_at(const delivered_vector& vector, generation gen);
  void propose();
  void vote_for(const peer_id& member, const checkpoint_statement& what);
  void count_signature(const peer_id& member, const checkpoint_statement& what, const signature& seal);
  void install_if_reached();
  void log_divergence(const peer_id& member);
  void send_to_members(const packet& what);

  trailing_state trailing_;
  std::optional<time_point> first_delivery_; ///< since the last checkpoint
  std::uint64_t logged_bytes_ = 0;           ///< of the deliveries since then
  std::uint64_t unkept_bytes_ = 0;           ///< Bytes delivered since the last write of the history.
  std::optional<proposal> ours_;
  time_point quiet_until_{}; ///< we propose nothing before: a proposal is open, or one has failed
  std::map<peer_id, proposer> proposers_; ///< members only
  std::size_t verifying_ = 0;
  checkpoint_ptr proven_; ///< not stored yet, as we have not delivered all of it
  std::pair<checkpoint_ptr, std::size_t> looked_at_; ///< our proof, and the number of repairs then
  checkpoint_ptr spoiled_;                           ///< our proof, if a newcomer would refuse it
  bool saving_ = false;
  bool has_yielded_ = false; ///< to another proposer, since the last checkpoint
  timer wake_;
};

} // namespace troupe::brb
