// SPDX-License-Identifier: BSD-3-Clause
// The delivered operations as server-sent events (docs/reference/http-api.md, "Following the group"). The
// stream reads a page when its client has taken the last one, so a slow client needs no queue.
#pragma once

#include "actors/agreement/agreement_interface.hpp"

namespace troupe::agreement {

/// `first` is the page after the position `after`.
http_response operation_events(const group& of, const std::string& after, const brb::operation_page& first);

} // namespace troupe::agreement
