// SPDX-License-Identifier: BSD-3-Clause
// Reads the headers by which a client prevents an effect: Idempotency-Key, If-Match and the other conditions
// (docs/reference/http-api.md, "Repeating a call" and "Conditions"). The client relies on such a header, so
// one that is not understood is an error. The functions keep no state, and any thread may call them.
#pragma once

#include "messages/types/http.hpp"

namespace troupe::durable {

/// The most entity tags in If-Match, and the most bytes of each. The tags travel with the call, so these
/// limits bound its size.
constexpr std::size_t entity_tags_max = 16;
constexpr std::size_t entity_tag_max = 64;

constexpr auto unwanted_key_text =
  "this request cannot be made to happen at most once: send it without an Idempotency-Key";

/// Whether the request has that header, however empty or malformed, or one that is meant to be it.
bool has_idempotency_key(const http_request& request);
/// Returns the idempotency key, or "" if the request has none. A value in quotes is a String of RFC 8941,
/// whose parameters are ignored. Any other value is the key as it stands.
expected<std::string, explained> idempotency_key_of(const http_request& request);
/// The same for the value of that header.
expected<std::string, explained> idempotency_key_in(std::string_view value);

/// Returns the value for call_request::if_match, which is only empty if the request has no If-Match. Also
/// fails if a request other than GET has a condition that durable actors cannot check.
expected<std::vector<std::string>, explained> if_match_of(const http_request& request);

} // namespace troupe::durable
