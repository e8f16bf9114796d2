// SPDX-License-Identifier: BSD-3-Clause
// The actor of the deduplicator. All routers pass it batches of the messages that they carry, and it calls
// the handlers of the program.
#pragma once

#include "actors/broadcast/deduplicator.hpp"
#include "actors/pubsub/pubsub_interface.hpp"
#include "actors/raintree/raintree_interface.hpp"

#include <array>
#include <atomic>
#include <tuple>

namespace troupe::broadcast {

/// The name of the topic, and of the lane for messages to one node.
constexpr const char* protocol_name = "/troupe/broadcast/1";

/// A message of another node. `origin` has signed it.
struct incoming {
  peer_id origin;
  peer_id from;               ///< the peer that passed it on to this node
  byte_view content;          ///< valid during the call
  bool to_all;                ///< false: only to this node
  std::string_view type = {}; ///< see messenger::with_type(); empty if it has none; valid during the call
};
/// Called on a thread of the runtime. Must not block it.
using message_handler = std::function<void(const incoming&)>;

/// Tells a router once what became of its packet. If it is destroyed first, the answer is `ignored`.
class receipt;
/// Comes with a batch of gossip, or of a router of the program.
struct routed {
  route by;
  std::vector<std::shared_ptr<receipt>> receipts; ///< one for each message
};
using deduplicator_handle =
  raintree::tree_output::extend<takes<routed, batch<wire::BackgroundMessage>>,
                                takes<peer::received, batch<wire::BackgroundMessage>>>;

/// For the metrics. Thread-safe.
struct delivery_counters {
  std::atomic<std::uint64_t> delivered{0};
  std::array<std::atomic<std::uint64_t>, deduplicator::drop_reasons> dropped{};

  void drop(deduplicator::drop_reason why) {
    dropped[static_cast<std::size_t>(why)].fetch_add(1, std::memory_order_relaxed);
  }
};

/// What a router has brought: an encoded BackgroundMessage, which has not been checked.
struct packet {
  peer_id from;
  byte_view encoded;
  std::function<void(reception)> done; ///< must not throw
};
/// Copies the packets into one batch, and sends that. From any thread.
void pass_on(const deduplicator_handle& to, delivery_counters& counts, route by, std::vector<packet> packets);

/// For the topic of broadcasts: gossip then only forwards what the deduplicator has accepted.
pubsub::batch_validator validator_for(const deduplicator_handle& to,
                                      std::shared_ptr<delivery_counters> counts);

/// Survives restarts.
struct deduplicator_setup {
  service_links links;
  pubsub::topics topics;
  std::shared_ptr<handler_list<message_handler>> handlers;
  std::shared_ptr<deduplicator::memory> memory;
  std::shared_ptr<delivery_counters> counts = std::make_shared<delivery_counters>();
};

deduplicator_handle spawn_deduplicator(caf::actor_system& system, const node_context& context,
                                       deduplicator_setup setup);

} // namespace troupe::broadcast
