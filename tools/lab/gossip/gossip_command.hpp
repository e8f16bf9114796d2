// SPDX-License-Identifier: BSD-3-Clause
// `troupe lab gossip`: runs a trial for each combination of the options, and prints a table.
#pragma once

#include "tools/lab/gossip/gossip_trial.hpp"

#include <string>
#include <vector>

namespace troupe::lab {

/// Each combination of the lists overrides the same fields of `trial`. The caller has checked the names.
struct gossip_command {
  std::vector<std::size_t> nodes = {100};
  std::vector<std::string> faults = {"none"};
  std::vector<std::string> strategies = {"gossipsub"};
  std::vector<std::string> scorings = {"on"};
  gossip_trial trial;
  bool json = false;
};
/// Returns 0 if every trial holds, and 1 otherwise.
int run(const gossip_command& options);

} // namespace troupe::lab
