// SPDX-License-Identifier: BSD-3-Clause
// The behaviour of a faulty node with troupe's own protocols. A role is pure: it gets received packets, the
// user's commands and ticks, and poll() returns what it sends. It signs only as itself. Each role has its own
// file. role/role_actor.cpp runs it.
#pragma once

#include "actors/agreement/broadcast/batch_pacer.hpp"
#include "actors/agreement/packet.hpp"
#include "actors/agreement/types/data_types.hpp"
#include "actors/runtime/machine.hpp"
#include "messages/codec/membership_codec.hpp"
#include "messages/types/random_stream.hpp"
#include "tools/lab/services/agreement/algorithm/broadcast.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <variant>
#include <vector>

namespace troupe::lab {

struct role_options {
  peer_id self;
  std::string network;
  signing keys;
  std::set<peer_id> voters;    ///< members at generation 0, which determine the group id
  std::vector<peer_id> others; ///< all other nodes of the run
  random_stream rng{0};
  /// Signatures with which honest outside nodes consent to join, as they consent for
  /// anybody who asks for this group.
  std::function<signature(const peer_id& joiner, byte_view message)> consent;
  /// Signatures that the voters' keys have made in another network in which they are members too.
  std::function<signature(const peer_id& signer, byte_view message)> elsewhere;
  std::string rules{default_data_type}; ///< the group's name_with_rules(), which its lanes have
};

class role {
public:
  /// A packet of the broadcast protocol, a vote, or a frame that the codecs would not make.
  struct raw_frame {
    std::string protocol;
    std::uint16_t type = 0;
    bytes payload;
  };
  struct send {
    peer_id to;
    std::variant<brb::packet, membership::signed_vote_ptr, raw_frame> what;
  };
  using received = std::variant<brb::packet, membership::signed_vote_ptr>;

  virtual ~role() = default;

  virtual void joined(const peer_id&) {}
  virtual void handle(const peer_id&, const received&) {}
  /// A command of its user. `payload` is an operation as an honest node would make it.
  virtual void execute(byte_view) {}
  /// Called at every role_tick.
  virtual void tick() {}
  std::optional<send> poll() { return sends_.poll(); }

protected:
  effect_queue<send> sends_;
};

constexpr duration role_tick = std::chrono::milliseconds{50};

using role_maker = std::unique_ptr<role> (*)(role_options options);

/// A kind of faulty node for agreement.
struct liar_kind {
  std::string_view name;
  role_maker make;
  bool broadcasts = false; ///< only its own operations are faulty, so others are not needed
  bool outside = false;    ///< needs a node that is never a member
  // With the other algorithms: how the machine itself is faulty, if it is, and the wrapper around it.
  std::optional<lie> machine = {};
  std::unique_ptr<broadcast> (*around)(std::unique_ptr<broadcast> honest,
                                       const broadcast_options& options) = nullptr;
};
const std::vector<liar_kind>& liars();

} // namespace troupe::lab
