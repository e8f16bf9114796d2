// SPDX-License-Identifier: BSD-3-Clause
#pragma once

namespace troupe {

/// What --version prints, such as "troupe 1.2.3".
const char* program_version();

/// The agentVersion that identify sends unless configured otherwise.
const char* agent_version();

/// The revision of the source, such as "1a2b3c4" or "1a2b3c4-dirty"; "unknown" outside a repository.
const char* source_revision();

} // namespace troupe
