// SPDX-License-Identifier: BSD-3-Clause
#include "node/deprecated/names.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace troupe::deprecated {

std::span<const node_setting> retired_settings() {
  static const auto batch_delay =
    setting{"batch_delay_ms", "batches adapt to the load", node_config{}.batch_delay_ms}.range(0, 1'000);
  static const std::vector<node_setting> all{
    {"brb.batch_delay_ms", batch_delay, &node_config::batch_delay_ms},
    {"agreement.batch_delay_ms", batch_delay, &node_config::batch_delay_ms},
  };
  return all;
}

void forward_members(node_config& config) {
  const node_config defaults;
  const auto forward = [&](const char* key, auto member) {
    if (config.*member != defaults.*member)
      config.services.insert_or_assign(key, config.*member);
  };
  forward("agreement.type", &node_config::type);
  forward("agreement.anti_entropy", &node_config::anti_entropy);
  forward("agreement.members_max", &node_config::members_max);
  forward("agreement.join_consent", &node_config::join_consent);
  forward("agreement.batch_operations", &node_config::batch_operations);
  forward("agreement.checkpoint_every", &node_config::checkpoint_every);
  forward("agreement.checkpoint_interval_s", &node_config::checkpoint_interval_s);
  forward("agreement.coded_send_min", &node_config::coded_send_min);
  forward("agreement.coded_send_members", &node_config::coded_send_members);
}

void add_metrics(std::vector<metric>& all, const std::vector<peer_status>& peers) {
  const auto copy = [&](const std::string& successor, std::string name) {
    const auto found = std::ranges::find(all, successor, &metric::name);
    if (found != all.end()) // a node may run without agreement
      all.push_back({std::move(name), "deprecated: use " + successor, found->what, {}, found->value});
  };
  copy("troupe_agreement_fragment_bytes", "troupe_fragment_bytes");
  copy("troupe_agreement_operations_delivered_total", "troupe_operations_delivered_total");
  all.push_back(gauge("troupe_voters", "deprecated: use troupe_peers_marked with the mark voting",
                      static_cast<std::uint64_t>(std::ranges::count(peers, true, &peer_status::voting))));
}

} // namespace troupe::deprecated
