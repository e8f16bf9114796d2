// SPDX-License-Identifier: BSD-3-Clause
// Finds the address by which the public port counts a caller (docs/guides/public-port.md, "Proxies"). Pure.
#pragma once

#include "node/public/public_settings.hpp"

namespace troupe {

/// One customer has a whole /64 of IPv6, so only that part of an address counts. A port on [::] sees IPv4
/// callers as ::ffff:192.0.2.1, which an operator would never write into `blocked`.
std::string network_of(const std::string& address);
/// Whether a connection from this address may name its callers in X-Forwarded-For.
bool is_proxy(const public_settings& with, const std::string& peer);
/// Returns a network_of().
std::string address_of(const public_settings& with, const http_request& request);

} // namespace troupe
