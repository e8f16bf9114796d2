// SPDX-License-Identifier: BSD-3-Clause
// Saves the services of one node for a snapshot, and has its lanes cut at the same points
// (docs/protocols/snapshot.md).
#pragma once

#include "actors/runtime/service_interface.hpp"
#include "messages/codec/cut_codec.hpp"

namespace troupe::snapshot {

constexpr const char* lane_protocol = "/troupe/snapshot/1";
/// Of the frames in flight that a node lists. Each of its peers gets an equal share.
constexpr std::size_t listed_bytes_max = 512U << 10U;

/// Cuts under way. They would pile up before an actor that hangs.
constexpr long cuts_max = 32;

struct saved_service {
  explicit saved_service(const running_service& service);

  std::string name;
  save_function save;
  save_function save_for_observers; ///< not null
  std::vector<peer::lane_spec> lanes;
  std::vector<caf::actor> receivers; ///< the actors that get its frames
};

struct saved_node {
  service_links links;
  time_anchor anchor;
  std::vector<saved_service> services;
  std::shared_ptr<const void> in_use = std::make_shared<char>(); ///< each cut under way has a copy
};

/// Called once, from any thread. The error is the first one that happened.
using report_taker = std::function<void(expected<cut_report, explained>)>;

/// Saves what any direct peer may see, and records no lanes.
void save_public_state(std::shared_ptr<const saved_node> node, const marker& members, report_taker done);
/// Saves what observers may see, and records the lanes from `peers`.
void cut_node(std::shared_ptr<const saved_node> node, const marker& members, std::vector<peer_id> peers,
              report_taker done);

} // namespace troupe::snapshot
