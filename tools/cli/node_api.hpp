// SPDX-License-Identifier: BSD-3-Clause
// Asks the HTTP API of a running node, for commands that print its answers for people or as JSON.
#pragma once

#include "messages/types/expected.hpp"
#include "messages/types/http.hpp"
#include "transport/http/http_client.hpp"

#include <boost/json/object.hpp>

#include <functional>
#include <string>

namespace troupe::cli {

struct api_options {
  std::string api = "127.0.0.1:4080";
  std::string token;
  bool json = false;
};

/// Returns the body of the answer to a request for /api/v1 and `path`. The error is one line and says what to
/// do.
expected<std::string, explained> ask_node(const api_options& options, const std::string& method,
                                          const std::string& path, http_fields query = {});

/// The same with the whole request, whose path is that below /api/v1, and the answer itself, whatever its
/// status. `within` and `take` are those of http_fetch.
expected<http_response, explained> transfer(const api_options& options, http_request request,
                                            std::chrono::milliseconds within,
                                            const transport::http_sink& take = nullptr);
/// The node's own words, or else the status.
std::string refusal(const http_response& answer);
/// The same for a request below /chunks, a route that some nodes do not have.
std::string chunks_refusal(const api_options& options, const http_response& answer);

/// For an argument that is not the address of a file.
explained no_address(const std::string& text);

/// Prints the answer with `print`, or as it is with --json. Errors begin with `command`. Returns the exit
/// code.
int print_answer(const std::string& command, const expected<std::string, explained>& body, bool as_json,
                 const std::function<void(const boost::json::object&)>& print);

/// A text for people. Control characters are replaced, as it may come from a stranger.
std::string text_in(const boost::json::object& from, std::string_view name);

} // namespace troupe::cli
