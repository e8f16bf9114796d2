// SPDX-License-Identifier: BSD-3-Clause
// Collects the approvals of joins and leaves, in a group whose changes need them. It signs, stores and sends
// the approvals of this node, and keeps proposing each change that has enough until the change has happened.
// Pure; owned by the replica. See docs/protocols/membership.md, "Approvals".
#pragma once

#include "actors/agreement/group/voting.hpp"

namespace troupe::membership {

/// Frames of one member whose signatures are being verified. The member repeats a frame that is dropped.
constexpr std::size_t approval_checks_max = 4;

class approvals : brb::replica_part {
public:
  approvals(const replica_part& shared, consents& joiners, voting& votes, const std::set<peer_id>& reachable);

  /// `done` is called when the journal has this node's approval, or with the reason why there is none.
  void approve(const reconfig& change, const completion& done);
  void on_approvals(const peer_id& from, const open_approvals& told);
  void on_members_changed();
  /// This node is to propose the change even if it costs the quorum. A restart forgets that.
  void confirm(const reconfig& change) { confirmed_.insert(change); }
  void on_connected(const peer_id& peer);

private:
  void send_to(const peer_id& member);
  bool is_open(const approval& given) const;
  std::vector<approval> own_open() const;
  std::optional<membership_errc> check_request(const reconfig& change) const;
  void sign(const reconfig& change, const completion& done);
  void approve_if_listed(const reconfig& change);
  void take(const peer_id& from, const open_approvals& verified);
  void publish_requests();
  void advance();
  void repeat(duration next_after);

  consents& consents_;
  voting& voting_;
  const std::set<peer_id>& reachable_;
  std::map<peer_id, open_approvals> of_others_; ///< the last list of each current member
  std::multiset<peer_id> verifying_;
  std::map<peer_id, std::size_t>
    logged_; ///< requests of each member in this generation; the log gets the first ones
  std::set<reconfig> confirmed_;
  std::set<reconfig> approving_in_advance_;
  duration repeat_after_{};
  brb::timer repeat_timer_;
};

} // namespace troupe::membership
