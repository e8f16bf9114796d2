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

} // namespace troupe
