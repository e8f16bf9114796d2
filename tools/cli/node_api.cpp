// SPDX-License-Identifier: BSD-3-Clause
#include "tools/cli/node_api.hpp"

#include "messages/codec/utf8.hpp"
#include "tools/cli/commands.hpp"
#include "transport/http/http_client.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <iostream>

namespace troupe::cli {
namespace {

namespace json = boost::json;

constexpr std::chrono::seconds answer_limit{30}; // a large export takes some seconds

} // namespace

std::string refusal(const http_response& answer) {
  boost::system::error_code failed;
  const auto read = json::parse(answer.body, failed);
  const auto* told = failed || !read.is_object() ? nullptr : read.get_object().if_contains("error");
  return told && told->is_string() ? std::string{told->get_string()}
                                   : fmt::format("the node answered with status {}", answer.status);
}

std::string chunks_refusal(const api_options& options, const http_response& answer) {
  if (answer.status == 404) // a file is unknown, or the route is
    if (const auto state = transfer(options, {"GET", "/chunks"}, answer_limit); state && state->status == 404)
      return "the node runs without chunks (set its chunks.enabled and overlay.enabled, or use another node)";
  return refusal(answer);
}

explained no_address(const std::string& text) {
  return {text + " is no address: it begins with zDv, or has 64 hexadecimal digits"};
}

expected<http_response, explained> transfer(const api_options& options, http_request request,
                                            std::chrono::milliseconds within,
                                            const transport::http_sink& take) {
  const auto at = transport::parse_http_address(options.api);
  if (!at)
    return unexpected(explained{fmt::format("--api {}: {}", options.api, at.error().text)});
  request.path = "/api/v1" + request.path;
  auto answer = transport::http_fetch({at->host, at->port, options.token}, request, within, take);
  if (answer && answer->status == 401)
    return unexpected(explained{"the node wants a token (give its node.api_token with --token)"});
  return answer;
}

expected<std::string, explained> ask_node(const api_options& options, const std::string& method,
                                          const std::string& path, http_fields query) {
  http_request request{method, path};
  request.query = std::move(query);
  const auto answer = transfer(options, std::move(request), answer_limit);
  if (!answer)
    return unexpected(answer.error());
  if (answer->status != 200)
    return unexpected(
      explained{path.starts_with("/chunks") ? chunks_refusal(options, *answer) : refusal(*answer)});
  return answer->body;
}

int print_answer(const std::string& command, const expected<std::string, explained>& body, bool as_json,
                 const std::function<void(const json::object&)>& print) {
  if (!body) {
    complain(command + ": " + body.error().text);
    return exit_failed;
  }
  if (as_json) {
    std::cout << *body << (body->ends_with('\n') ? "" : "\n");
    return exit_ok;
  }
  try {
    print(json::parse(*body).as_object());
  } catch (const std::exception&) { // a field is missing or of another type
    complain(command + ": cannot read the answer (is that the API of a troupe node of this version?)");
    return exit_failed;
  }
  return exit_ok;
}

std::string text_in(const json::object& from, std::string_view name) {
  const auto& text = from.at(name).as_string();
  return printable({text.data(), text.size()});
}

} // namespace troupe::cli
