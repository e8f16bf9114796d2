// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/run/observation.hpp"

namespace troupe::lab {

std::string text(const slot& which) {
  return node_name(which.source) + "." + std::to_string(which.sequence);
}

std::string observation_text(const observation& seen) {
  struct to_text {
    std::string operator()(const std::shared_ptr<const service_event>& one) const { return one->text(); }
    std::string operator()(const injected& one) const { return one.what; }
    std::string operator()(const misfortune& one) const { return one.what; }
    std::string operator()(const started&) const { return "starts"; }
    std::string operator()(const stopped&) const { return "is down"; }
  };
  return std::visit(to_text{}, seen.what);
}

} // namespace troupe::lab
