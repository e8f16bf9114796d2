// SPDX-License-Identifier: BSD-3-Clause
// How the commands of `durable` ask the routes below /api/v1/durable, and print their answers. `segments` are
// the parts of the path behind that, before they are encoded. Functions that return an int return the exit
// code.
#pragma once

#include "tools/cli/durable_flags.hpp"

namespace troupe::cli {

std::string durable_path(const std::vector<std::string>& segments);

/// Waits while the node says that the request may be repeated. Any status but 200 and 202 is an error.
expected<http_response, explained> durable_response(const durable_options& options, http_request request,
                                                    const std::vector<std::string>& segments,
                                                    const std::string& body);
/// The same for a request without a body. Returns the body of the answer.
expected<std::string, explained> ask_durable(const durable_options& options, http_request request,
                                             const std::vector<std::string>& segments);

/// Prints the entries of all pages as they come: as lines, or as one JSON object.
int print_pages(const std::string& command, const durable_options& options, const std::string& segment,
                const http_fields& query, const std::string& field,
                const std::function<void(const boost::json::object&)>& print);
/// For a request whose success needs no words.
int print_done(const std::string& command, const durable_options& options, const http_request& request,
               const std::vector<std::string>& segments);
/// Repeats a request that works in portions until it is finished, and prints the count behind `verb`.
int print_sweep(const std::string& command, const durable_options& options, const http_request& request,
                const std::vector<std::string>& segments, const char* verb);

/// Returns the kind and the key of an actor in an answer, as in "account ada".
std::string actor_in(const boost::json::value& json);

} // namespace troupe::cli
