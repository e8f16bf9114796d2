// SPDX-License-Identifier: BSD-3-Clause
// Makes the FlatBuffers in which a topic gets its part of the RPCs of peers. Pure.
#pragma once

#include "messages/codec/pubsub_codec.hpp"
#include "messages/types/flat.hpp"

namespace troupe::wire {
struct TopicMessageId;
struct TopicRpc;
} // namespace troupe::wire

namespace troupe::pubsub {

/// The views refer to the received RPC.
struct topic_rpc {
  std::vector<byte_view> messages = {}; ///< encoded and well-formed
  std::vector<byte_view> ihave = {};
  std::vector<byte_view> iwant = {};
  bool graft = false;
  std::optional<pruned> prune = {};
};

/// Copies each byte once.
flat<wire::TopicRpc> encode(const topic_rpc& part);

} // namespace troupe::pubsub
