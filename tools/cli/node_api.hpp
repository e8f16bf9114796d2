// SPDX-License-Identifier: BSD-3-Clause
// Asks the HTTP API of a running node, for commands that print its answers for people or as JSON.
#pragma once

#include "messages/types/expected.hpp"
#include "messages/types/http.hpp"
#include "transport/http/http_client.hpp"

#include <boost/json/object.hpp>

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace troupe::cli {

struct api_options {
  std::string api = "auto";
  std::string token;
  bool json = false;
  std::uint64_t max_price = 0; ///< goes with each request for a file of the block store
  std::string ca_file = {};    ///< the authorities for https; empty: those of the system
};

constexpr auto ca_file_variable = "TROUPE_CA_FILE";

/// `options.api` is "auto", HOST:PORT, http://HOST:PORT, or https://HOST with or without a port. Fails if the
/// token would cross a network as plain text, unless the user has asked for that with http://.
expected<transport::http_address, explained> api_address_of(const api_options& options);

constexpr std::chrono::seconds answer_limit{30}; // a large export takes some seconds
/// How long one request is repeated while the node is busy. A script must not hang for ever.
constexpr std::chrono::seconds busy_limit{120};

/// Returns the body of the answer to a request for /api/v1 and `path`. The error is one line and says what to
/// do. Waits for a busy node.
expected<std::string, explained> ask_node(const api_options& options, const std::string& method,
                                          const std::string& path, http_fields query = {});

/// Sends the whole request once, whose path is that below /api/v1, and returns the answer itself, whatever
/// its status. `within` and `take` are those of http_fetch.
expected<http_response, explained> transfer(const api_options& options, http_request request,
                                            std::chrono::milliseconds within,
                                            const transport::http_sink& take = nullptr);
/// The same, but waits for a busy node. The request must not have a body.
expected<http_response, explained> transfer_patiently(const api_options& options, const http_request& request,
                                                      std::chrono::milliseconds within,
                                                      const transport::http_sink& take = nullptr);
/// How long to wait, if the answer says that the node is busy: 429 or 503 with Retry-After in seconds.
std::optional<std::chrono::seconds> retry_after(const http_response& answer);
/// Calls `ask` again after each such answer, within busy_limit. Returns the last answer.
expected<http_response, explained>
repeat_while_busy(const api_options& options, const std::function<expected<http_response, explained>()>& ask);

/// The node's own words, or else the status.
std::string refusal(const http_response& answer);
/// The same for a request for `path`. It also knows that some nodes have no routes below /chunks.
std::string refusal_at(const api_options& options, const std::string& path, const http_response& answer);
bool runs_without_chunks(const api_options& options);
/// For an answer in which a field is missing or of another type.
explained unreadable_answer();

struct file_place {
  std::string address;
  bool in_overlay;  ///< otherwise it is a file of the block exchange
  std::string path; ///< below /api/v1
};
/// Fails if the argument is not the address of a file.
expected<file_place, explained> place_of(const std::string& address);
/// Whether it is more than an address: ADDRESS/PATH, or feed:ID with or without a path.
bool is_path(std::string_view argument);
/// What the node tells about an address or path, as JSON. It leaves out the entries of a folder.
expected<std::string, explained> ask_path(const api_options& options, const std::string& path);
/// Like place_of, and lets the node resolve a path.
expected<file_place, explained> resolve_place(const api_options& options, const std::string& path);

/// Prints the answer with `print`, or as it is with --json. Errors begin with `command`. Returns the exit
/// code.
int print_answer(const std::string& command, const expected<std::string, explained>& body, bool as_json,
                 const std::function<void(const boost::json::object&)>& print);

/// A text for people. Control characters are replaced, as it may come from a stranger.
std::string text_in(const boost::json::object& from, std::string_view name);
/// Nothing if the field is missing, null or no count.
std::optional<std::uint64_t> number_in(const boost::json::object& from, std::string_view name);

} // namespace troupe::cli
