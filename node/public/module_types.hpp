// SPDX-License-Identifier: BSD-3-Clause
// Writes troupe.d.ts for a program (docs/guides/browsers.md, "TypeScript"). Any thread may call this.
#pragma once

#include "actors/durable/api/kind.hpp"

namespace troupe::durable {

/// The result only names what the kinds open, as anybody may read it.
std::string module_types_of(const std::vector<kind>& kinds);

} // namespace troupe::durable
