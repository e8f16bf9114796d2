// SPDX-License-Identifier: BSD-3-Clause
#include "node/public/key_provider.hpp"

#include "actors/durable/http/json/exact_parser.hpp"
#include "messages/codec/utf8.hpp"
#include "transport/http/http_client.hpp"

#include <boost/algorithm/string/replace.hpp>
#include <fmt/format.h>

namespace troupe {

std::string discovery_url_of(const std::string& issuer) {
  // Entra has one document for all its tenants.
  const auto url = boost::replace_first_copy(issuer, "{tenantid}", "common");
  return url + (url.ends_with('/') ? "" : "/") + ".well-known/openid-configuration";
}

expected<std::string, explained> key_provider::fetch(bool is_repeat, const std::stop_token& stop) {
  if (clock_->now() < busy_until_)
    return unexpected(why_busy_);
  if (url_ != discovery_url_of(issuer_))
    return get(url_, is_repeat, stop);
  if (is_repeat || clock_->now() >= discover_at_) {
    const auto found = get(url_, is_repeat, stop).and_then(std::bind_front(&key_provider::keys_url_in, this));
    if (!found && (keys_url_.empty() || clock_->now() < busy_until_))
      return unexpected(found.error());
    keys_url_ = found.value_or(keys_url_);
    discover_at_ = clock_->now() + std::chrono::hours{1};
  }
  return get(keys_url_, is_repeat, stop);
}

expected<std::string, explained> key_provider::get(const std::string& url, bool is_repeat,
                                                   const std::stop_token& stop) {
  using namespace std::chrono_literals;
  auto answer = transport::https_download(url, key_set_bytes_max, is_repeat ? 30s : 4s,
                                          [&] { return stop.stop_requested(); });
  if (!answer)
    return unexpected(answer.error());
  if (answer->status == 200)
    return std::move(answer->body);
  busy_until_ = clock_->now() + transport::retry_after_in(*answer, clock_->wall_ms(), 10min);
  why_busy_ = {
    fmt::format("{} has answered with the status {}", printable(url, printed_max), answer->status)};
  return unexpected(why_busy_);
}

/// The tokens have the document's spelling of the issuer, so another spelling here would refuse them all.
expected<std::string, explained> key_provider::keys_url_in(const std::string& document) const try {
  const auto field = [whole = durable::parse_foreign(document)](const char* name) {
    return durable::foreign_text(durable::foreign_field(whole, name));
  };
  if (field("issuer") != issuer_)
    return unexpected(explained{fmt::format("{} calls its issuer '{}': write that into the settings", url_,
                                            printable(field("issuer"), printed_max))});
  if (!transport::https_host_of(field("jwks_uri")))
    return unexpected(explained{url_ + " has no jwks_uri with https"});
  return field("jwks_uri");
} catch (const std::runtime_error&) {
  return unexpected(explained{url_ + " is no JSON"});
}

} // namespace troupe
