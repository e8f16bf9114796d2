// SPDX-License-Identifier: BSD-3-Clause
// The options of agreement. They never change while a node runs.
#pragma once

#include "actors/agreement/broadcast/coded_payload.hpp"
#include "actors/agreement/checkpoint/operation_history.hpp"
#include "actors/agreement/group/view.hpp"
#include "actors/agreement/types/data_types.hpp"
#include "messages/types/time.hpp"

#include <functional>

namespace troupe::brb {

class replica_memory;

struct agreement_options {
  peer_id self;
  std::string network;                         ///< the name that signatures cover
  known_data_type type = data_types().front(); ///< the replicated data type; embedders may bring their own
  bool manual_anti_entropy = false;            ///< true: only on command
  duration anti_entropy_every = std::chrono::seconds{30}; ///< with each connected peer, unless manual
  std::size_t members_soft_max = 7;                       ///< no join is voted for beyond this
  bool consents = true;                  ///< whether this node agrees to join a group when asked
  std::uint32_t batch_operations = 256;  ///< most operations in one broadcast; up to batch_operations_max
  coding_rules coding = {};              ///< for payloads that this node sends
  std::uint64_t checkpoint_every = 1024; ///< deliveries; 0 = no checkpoints
  duration checkpoint_at_least_every = std::chrono::seconds{10}; ///< if anything was delivered
  duration operation_resend_first = std::chrono::milliseconds{500};
  duration vote_resend_first = std::chrono::seconds{1};
  duration resend_max = std::chrono::seconds{30};
  bool quiet = false; ///< true: the lines about each packet are made only if the log wants debug lines

  /// Called when the voters or the value have changed. Must not block. May be null.
  std::function<void()> changed = nullptr;
  /// Called when a checkpoint is stored, with the slots that it covers. May be null.
  std::function<void(const delivered_vector&)> checkpointed = nullptr;
  /// What the replica starts from. Null: the service reads it from the node's store.
  std::shared_ptr<replica_memory> memory = nullptr;
  /// Changes that this node approves without a command, as soon as another member asks for them.
  std::set<membership::reconfig> approved_in_advance = {};
  std::set<peer_id> founders = {}; ///< The node trusts exactly these, unless it has a group for good.
  membership::repair_commands repairs = {}; ///< The node makes each of these once. They need `founders`.
  std::set<peer_id> readers = {};  ///< They may follow the group through this node.
  history_limits history = {};

  bool may_have_signed = false; ///< The key is older than this start of the node.
  /// A replica calls this function once, when the node's membership is on disk. May be null.
  std::function<void()> is_member = nullptr;

  duration keep_ids = std::chrono::hours{24}; ///< after the delivery of their operations
  std::size_t ids_max = 1'000'000;
  std::function<std::uint64_t()> wall_ms = [] { return std::uint64_t{0}; };
};

} // namespace troupe::brb
