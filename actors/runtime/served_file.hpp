// SPDX-License-Identifier: BSD-3-Clause
// Answers HTTP requests with files that strangers may have made.
#pragma once

#include "messages/codec/typed_text.hpp"
#include "messages/types/http.hpp"

namespace troupe {

/// `address`: of the content, which therefore never changes.
inline http_response served_file(const std::string& address, http_response::content what) {
  http_response answer;
  answer.content_type = "application/octet-stream";
  if (what.size > 0) // otherwise it is an empty body
    answer.file = std::move(what);
  // A browser must not run it as a part of the node's page.
  answer.headers = {{"ETag", '"' + address + '"'},
                    {"Cache-Control", "immutable"},
                    {"Content-Security-Policy", "sandbox"},
                    {"X-Content-Type-Options", "nosniff"}};
  return answer;
}

/// The answer to an upload whose body is not the file itself. Otherwise the form around it would be stored,
/// too.
inline std::optional<http_response> refused_upload(const http_request& asked) {
  if (!asked.header("content-range").empty())
    return http_error(400, "a file can only be stored as a whole");
  if (typed::lower_case(asked.header("content-type")).starts_with("multipart/form-data"))
    return http_error(415,
                      "a form cannot be stored: send the file itself (curl --data-binary @FILE, not -F)");
  return std::nullopt;
}

/// Makes a callback for the result of a file service. An error becomes the answer, and a value goes to
/// `then`.
template <class Then>
auto or_refuse(http_reply reply, Then then) {
  return [reply = std::move(reply), then = std::move(then)](const auto& result) {
    if (result)
      return then(*result);
    auto refusal = http_error(result.error().status, result.error().text);
    if (refusal.status == 503) // the node is busy, or a part of it restarts
      refusal.headers.emplace_back("Retry-After", "1");
    reply(std::move(refusal));
  };
}
/// The same, and the answer to a value is the JSON that `to_json` makes of it.
template <class ToJson>
auto answer_with(const http_reply& reply, ToJson to_json) {
  return or_refuse(reply, [reply, to_json](const auto& value) { reply(json_response(to_json(value))); });
}
inline auto answer_done(const http_reply& reply) {
  return answer_with(reply, [](const auto&) { return "{}"; });
}

/// False if the parameter is missing. Nothing, after an answer, if it is neither true nor false.
inline std::optional<bool> switch_in(const http_request& asked, const std::string& name,
                                     const http_reply& reply) {
  const auto value = asked.has_parameter(name) ? typed::parse_switch(asked.parameter(name)) : false;
  if (!value)
    reply(http_error(400, "write " + name + "=true or " + name + "=false"));
  return value;
}

/// 0 if the parameter is missing. Nothing, after an answer, if it is no number up to `highest`.
inline std::optional<std::uint64_t> count_in(const http_request& asked, const std::string& name,
                                             std::uint64_t highest, const http_reply& reply) {
  const auto value = asked.has_parameter(name) ? typed::parse_number(asked.parameter(name)) : 0;
  if (value && *value <= highest)
    return value;
  reply(http_error(400, name + " must be a number from 0 to " + std::to_string(highest)));
  return std::nullopt;
}

/// Returns ADDRESS from a path such as /api/v1/SERVICE/ADDRESS/pin.
inline std::string address_in_path(std::string_view path) {
  path.remove_prefix(path.find('/', std::string_view{"/api/v1/"}.size()) + 1);
  return std::string{typed::canonical_id(path.substr(0, path.find('/')))};
}

} // namespace troupe
