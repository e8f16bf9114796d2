// SPDX-License-Identifier: BSD-3-Clause
// Decides whether a client of the gateway may have a site (docs/reference/files.md, "Who can use the
// gateway"). Any thread. Only for actors/folders.
#pragma once

#include "actors/folders/folders_interface.hpp"
#include "actors/folders/site_lists.hpp"

namespace troupe::folders {

/// Whether a header shows that a proxy has passed the request on.
bool names_proxy(const http_request& asked);
/// Calls `then` if the client may have the site, and otherwise answers with a refusal. It asks no peer.
void when_admitted(const tree& of, const site_lists& lists, const http_request& asked, const site_name& site,
                   const http_reply& reply, const std::function<void()>& then);

} // namespace troupe::folders
