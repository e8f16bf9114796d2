// SPDX-License-Identifier: BSD-3-Clause
// Shortens an answer to what the client asked for (RFC 9110, 13 and 14): no body if it has the current
// version already, or only one range of its bytes. Pure.
#pragma once

#include "messages/types/http.hpp"

namespace troupe::transport {

struct byte_range {
  std::uint64_t first;
  std::uint64_t last; ///< included
  /// False if the body has none of these bytes.
  bool satisfiable() const { return first <= last; }
};

/// The range that the value of a `Range` header asks for. Nothing if the whole body is to be sent: the header
/// is malformed, has several ranges or another unit, or the body is empty.
std::optional<byte_range> parse_range(std::string_view header, std::uint64_t body_size);

/// Applies `If-Match`, `If-None-Match`, `Range` and `If-Range` to the whole answer to a GET request, if that
/// has an `ETag` header. Without `with_body`, as for HEAD, ranges do not count.
http_response requested_part(const http_request& asked, http_response whole, bool with_body = true);

} // namespace troupe::transport
