// SPDX-License-Identifier: BSD-3-Clause
// Sends single requests to the HTTP API of a node, or to a server on the internet. Blocks the calling thread.
#pragma once

#include "messages/types/http.hpp"

#include <chrono>

namespace troupe::transport {

struct http_address {
  std::string host; ///< a name or an IP address; IPv6 without brackets
  std::uint16_t port = 0;
  std::string token = {}; ///< sent as a bearer token, unless it is empty
  bool is_tls = false;
  std::string authorities_file = {}; ///< Without one, those of the system or of SSL_CERT_FILE count.

  /// "127.0.0.1:4080", "[::1]:4080"
  std::string text() const;
  /// Whether only this machine can reach it.
  bool loopback() const;
};

/// Reads `host:port` or `[ip6]:port`. The error says what is wrong, and how to write it.
expected<http_address, explained> parse_http_address(std::string_view text);

constexpr std::size_t fetched_bytes_max = 64u << 20;

/// Gets the body of an answer piece by piece. An error ends the request.
using http_sink = std::function<expected<void, explained>(const http_response& head, std::string_view piece)>;

/// Sends the request, with its body in chunks, and returns the answer with its whole body, whatever its
/// status. Names of headers in the answer are in lower case. The error is one line for the user. `within`
/// limits all of it but looking up a name and waiting for the request's body. If the request has a body, or
/// `take` gets that of the answer, it only limits each step. `take` is for answers with status 200 or 206.
/// `cancelled` is asked ten times a second; true ends the request as if its time were over.
expected<http_response, explained> http_fetch(const http_address& at, const http_request& request,
                                              std::chrono::milliseconds within,
                                              const http_sink& take = nullptr,
                                              const std::function<bool()>& cancelled = nullptr);

/// Fails unless the text is a URL with https.
expected<http_address, explained> https_host_of(std::string_view url);
/// Gets a document. Unlike http_fetch(), this follows redirects to other URLs with https, and uses the proxy
/// that the environment names.
expected<http_response, explained> https_download(const std::string& url, std::size_t bytes_max,
                                                  std::chrono::milliseconds within,
                                                  const std::function<bool()>& cancelled);

/// Returns how long the answer asks its client to wait, or 0.
std::chrono::seconds retry_after_in(const http_response& answer, std::uint64_t now_ms,
                                    std::chrono::seconds most);

} // namespace troupe::transport
