// SPDX-License-Identifier: BSD-3-Clause
#include "node/version.hpp"

#include "project_version.hpp"
#include "revision.hpp"

namespace troupe {

const char* program_version() {
  return "troupe " TROUPE_VERSION;
}

const char* agent_version() {
  return "troupe/" TROUPE_VERSION;
}

const char* source_revision() {
  return TROUPE_REVISION;
}

} // namespace troupe
