// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/api/webhook.hpp"
#include "messages/codec/typed_text.hpp"
#include "messages/crypto/web_token.hpp"
#include "messages/types/http.hpp"

namespace troupe::durable {

std::string webhook_request::header(std::string_view name) const {
  return std::string{http_request{"", "", {}, headers}.header(typed::lower_case(name))};
}

std::string webhook_request::parameter(std::string_view name) const {
  return std::string{http_request{"", "", query}.parameter(name)};
}

bool has_signature(std::string_view content, std::string_view secret, std::string_view signature) {
  constexpr std::string_view label = "sha256=";
  return !secret.empty() &&
         is_hmac_of(content, secret, signature.substr(signature.starts_with(label) ? label.size() : 0));
}

} // namespace troupe::durable
