// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/api/webhook.hpp"
#include "actors/durable/api/webhook_fields.hpp"
#include "messages/codec/hex.hpp"
#include "messages/codec/typed_text.hpp"
#include "messages/crypto/sha256.hpp"
#include "messages/crypto/web_token.hpp"
#include "messages/types/http.hpp"

#include <boost/algorithm/string/classification.hpp>
#include <boost/algorithm/string/split.hpp>
#include <boost/json.hpp>

namespace troupe::durable {
namespace {

/// Returns what follows `label` in each part of a header such as `t=1,v1=a,v1=b`.
std::vector<std::string> labelled(const std::string& header, const char* separator, std::string_view label) {
  std::vector<std::string> parts, found;
  boost::split(parts, header, boost::is_any_of(separator));
  for (const auto& each : parts)
    if (const auto part = typed::trimmed(each); part.starts_with(label))
      found.emplace_back(part.substr(label.size()));
  return found;
}

/// A sender that changes its secret signs with both for a while.
void require_signature(std::string_view content, std::string_view secret,
                       const std::vector<std::string>& given) {
  constexpr std::size_t signatures_max = 8; // Each takes a pass over the body.
  if (secret.empty())
    throw std::invalid_argument{"the secret of the webhook is empty: is its setting missing?"};
  if (given.size() > signatures_max ||
      std::ranges::none_of(given, [&](const auto& each) { return is_hmac_of(content, secret, each); }))
    throw refused{given.empty() ? "the request has no signature" : "the signature does not fit the secret"};
}

void require_recent(const webhook_request& request, std::string_view signed_s) {
  constexpr std::uint64_t tolerance_s = 300;
  const auto now_s = static_cast<std::uint64_t>(request.now.time_since_epoch() / std::chrono::seconds{1});
  const auto then_s = typed::parse_number(signed_s).value_or(UINT64_MAX);
  if (std::max(now_s, then_s) - std::min(now_s, then_s) > tolerance_s)
    throw refused{"the time of the signature is more than five minutes away"};
}

std::string id_or_hash(const webhook_request& request, std::string id) {
  return id.empty() ? to_hex(sha256(as_bytes(request.body))) : std::move(id);
}

} // namespace

std::string webhook_request::header(std::string_view name) const {
  return std::string{http_request{"", "", {}, headers}.header(typed::lower_case(name))};
}

std::string webhook_request::parameter(std::string_view name) const {
  return std::string{http_request{"", "", query}.parameter(name)};
}

std::string webhook_request::field(std::string_view name) const {
  return webhook_fields::find(*this, name);
}

bool has_signature(std::string_view content, std::string_view secret, std::string_view signature) {
  constexpr std::string_view label = "sha256=";
  return !secret.empty() &&
         is_hmac_of(content, secret, signature.substr(signature.starts_with(label) ? label.size() : 0));
}

std::string check_stripe(const webhook_request& request, std::string_view secret) {
  const auto header = request.header("stripe-signature");
  const auto times = labelled(header, ",", "t=");
  const auto time = times.empty() ? "" : times.front();
  require_signature(time + '.' + request.body, secret, labelled(header, ",", "v1="));
  require_recent(request, time);
  return id_or_hash(request, request.field("id"));
}

/// Two events can have the same body, as when a member is added, removed and added again. So the id of the
/// delivery has to count, although GitHub does not sign it.
std::string check_github(const webhook_request& request, std::string_view secret) {
  require_signature(request.body, secret, labelled(request.header("x-hub-signature-256"), ",", "sha256="));
  return id_or_hash(request, request.header("x-github-delivery"));
}

/// Commands and clicks have no id, but a `trigger_id` makes each of their bodies unique.
std::string check_slack(const webhook_request& request, std::string_view secret) {
  const auto time = request.header("x-slack-request-timestamp");
  require_signature("v0:" + time + ':' + request.body, secret,
                    labelled(request.header("x-slack-signature"), ",", "v0="));
  require_recent(request, time);
  if (request.field("type") == "url_verification")
    throw webhook_answer{
      boost::json::serialize(boost::json::object{{"challenge", request.field("challenge")}})};
  return id_or_hash(request, request.field("event_id"));
}

std::string check_standard_webhook(const webhook_request& request, std::string_view secret) {
  constexpr std::string_view label = "whsec_";
  const auto key = secret_in_base64(secret.substr(secret.starts_with(label) ? label.size() : 0));
  if (key.empty())
    throw std::invalid_argument{"the secret of the webhook is empty, or no base64 behind whsec_"};
  const std::string prefix = request.header("webhook-id").empty() ? "svix-" : "webhook-";
  const auto id = request.header(prefix + "id"), time = request.header(prefix + "timestamp");
  require_signature(id + '.' + time + '.' + request.body, as_text(key),
                    labelled(request.header(prefix + "signature"), " ", "v1,"));
  require_recent(request, time);
  return id_or_hash(request, id);
}

} // namespace troupe::durable
