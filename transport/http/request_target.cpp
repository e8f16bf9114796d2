// SPDX-License-Identifier: BSD-3-Clause
#include "transport/http/request_target.hpp"

#include "messages/codec/percent_encoding.hpp"

#include <boost/algorithm/string/replace.hpp>
#include <boost/url/parse.hpp>

#include <algorithm>

namespace troupe::transport {
namespace {

/// `slash` is what %2F becomes. %00 stays, as it would cut the name of a file short.
std::optional<std::string> decoded_path(std::string_view text, std::string_view slash) {
  if (text.find('%') == text.npos)
    return std::string{text};
  if (!percent_decoded(text))
    return std::nullopt;
  auto kept = boost::replace_all_copy(std::string{text}, "%00", "%2500");
  for (const auto* encoded : {"%2F", "%2f"})
    boost::replace_all(kept, encoded, percent_encoded(slash, "/"));
  return percent_decoded(kept);
}

} // namespace

/// Browsers leave characters such as | and [ as they are, so Boost only gets to judge the host.
std::optional<request_target> parse_target(std::string_view target) {
  request_target parts;
  if (!target.starts_with('/') && target != "*") {
    const auto start = target.substr(0, target.find_first_of("/?#", std::string_view{"https://"}.size()));
    const auto url = boost::urls::parse_uri(start);
    if (!url || url->encoded_host().empty() || !url->encoded_path().empty() ||
        (url->scheme_id() != boost::urls::scheme::http && url->scheme_id() != boost::urls::scheme::https))
      return std::nullopt;
    parts.authority = std::string_view{url->encoded_authority()};
    target.remove_prefix(start.size());
  }
  target = target.substr(0, target.find('#'));
  const auto end = std::min(target.find('?'), target.size());
  const auto escaped_path = target.substr(0, end);
  auto path = decoded_path(escaped_path, "%2F"); // an encoded slash does not separate segments
  if (!path)
    return std::nullopt;
  parts.path = path->empty() ? "/" : std::move(*path);
  parts.name = decoded_path(escaped_path.substr(escaped_path.rfind('/') + 1), "/").value_or("");
  parts.raw_path = escaped_path;
  parts.raw_query = target.substr(end);
  if (end < target.size())
    parts.query = form_fields(target.substr(end + 1));
  return parts;
}

std::string target_of(const http_request& request) {
  auto target = percent_encoded(request.path, "-._~/:@!$&'()*+,;=");
  boost::replace_all(target, "%252F", "%2F"); // an encoded slash is encoded already
  if (!request.raw_path.empty())
    target = request.raw_path;
  char before = '?';
  for (const auto& [name, value] : request.query) {
    target += before + percent_encoded(name, "-._~") + '=' + percent_encoded(value, "-._~");
    before = '&';
  }
  return target;
}

} // namespace troupe::transport
