// SPDX-License-Identifier: BSD-3-Clause
// The services that every node runs, in the order in which they start. To add one, see CONTRIBUTING.md.
#pragma once

#include "actors/runtime/service_interface.hpp"

namespace troupe {

const std::vector<service>& services();

/// The same list with `instead` in place of the service of its name.
std::vector<service> services_with(service instead);

} // namespace troupe
