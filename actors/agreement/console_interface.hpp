// SPDX-License-Identifier: BSD-3-Clause
// What the files of agreement's console share.
#pragma once

#include "actors/agreement/agreement_interface.hpp"

namespace troupe::agreement {

/// Passes the outcome to the console. An error begins with `doing`.
group::answer<group::outcome> told(console_answer done, std::string doing);

std::vector<console_command> member_console_commands(const service_links& links, const group& of,
                                                     const std::string& lane,
                                                     const std::vector<std::string>& risks);

} // namespace troupe::agreement
