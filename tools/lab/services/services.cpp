// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/services/services.hpp"

#include "tools/lab/check/node_checks.hpp"
#include "tools/lab/services/agreement/agreement.hpp"
#include "tools/lab/services/chunks/chunks.hpp"
#include "tools/lab/services/durable/durable.hpp"
#include "tools/lab/services/files/files.hpp"
#include "tools/lab/services/gossip/gossip.hpp"
#include "tools/lab/services/overlay/overlay.hpp"

#include <algorithm>

namespace troupe::lab {
namespace {

/// One line for each service.
constexpr void (*listed[])(service_tables& to) = {
  add_agreement, add_gossip, add_files, add_overlay, add_chunks,
};

} // namespace

const service_tables& services() {
  static const auto tables = [] {
    service_tables all;
    // Set by the laboratory itself.
    for (const auto of : {algorithm::troupe, algorithm::original, algorithm::bracha})
      all.marks[of].insert("RefusedToStart");
    for (const auto add : listed)
      add(all);
    add_node_checks(all);
    add_durable(all); // last, as it refuses checks of the program whose names are taken
    std::ranges::stable_partition(all.checks, &check_kind::in_groups);
    return all;
  }();
  return tables;
}

} // namespace troupe::lab
