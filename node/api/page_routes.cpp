// SPDX-License-Identifier: BSD-3-Clause
#include "node/api/page_routes.hpp"

namespace troupe {
namespace {

/// `accepted` is the value of an Accept-Encoding header, such as "gzip;q=0.5, br".
bool accepts_gzip(std::string_view accepted) {
  const auto at = accepted.find("gzip");
  if (at == accepted.npos)
    return false;
  const auto weight = accepted.substr(at, accepted.find(',', at) - at);
  const auto q = weight.find("q=");
  return q == weight.npos || weight.find_first_of("123456789", q) != weight.npos;
}

} // namespace

http_handler serve_file(const page_file& file) {
  return [&file](const http_request& asked, const http_reply& reply) {
    const bool packed = !file.gzip_body.empty() && accepts_gzip(asked.header("accept-encoding"));
    http_response answer{200, std::string{file.content_type},
                         std::string{packed ? file.gzip_body : file.body}};
    answer.headers = {{"Cache-Control", "no-cache"}, // asks each time whether the file has changed
                      {"Content-Security-Policy", std::string{page_policy}},
                      {"ETag", std::string{file.etag}},
                      {"Vary", "Accept-Encoding"},
                      {"X-Content-Type-Options", "nosniff"}};
    if (packed)
      answer.headers.emplace_back("Content-Encoding", "gzip");
    reply(std::move(answer));
  };
}

std::vector<guarded_route> page_routes(std::string_view front) {
  std::vector<guarded_route> all;
  for (const auto& each : page_files()) {
    const bool gives_way = each.path == "/" && front != "/";
    all.push_back({{std::string{gives_way ? "/node" : each.path}, serve_file(each)}, api_guard::host});
    if (each.path == front && front != "/")
      all.push_back({{"/", serve_file(each)}, api_guard::host});
  }
  return all;
}

} // namespace troupe
