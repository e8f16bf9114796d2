// SPDX-License-Identifier: BSD-3-Clause
// What the controller knows, as the JSON of `troupe cluster status` (docs/protocols/cluster.md, "The
// status"). Pure.
#pragma once

#include "actors/durable/leases/lease_keeper.hpp"
#include "node/cluster/placement.hpp"

namespace troupe::cluster {

struct cluster_view {
  struct connection {
    std::uint64_t process;
    std::string api;
  };

  std::string id;
  placement::view nodes;
  std::map<std::string, connection> connections; ///< of workers, by name
  std::uint64_t connections_refused;
  std::string save_error;
  std::optional<durable::membership> place = std::nullopt; ///< nothing without a store
  bool is_store_away = false;
  time_point now = {};
};

std::string status_json(const cluster_view& view);

} // namespace troupe::cluster
