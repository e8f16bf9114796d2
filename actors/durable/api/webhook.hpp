// SPDX-License-Identifier: BSD-3-Clause
// A webhook turns the request of another service into a message for an actor (docs/guides/public-port.md,
// "Webhooks"). Its function runs on a thread for handlers, and may run for several requests at once.
#pragma once

#include "actors/durable/api/call.hpp"
#include "actors/durable/api/turn.hpp"

namespace troupe::durable {

struct webhook_request {
  std::string body; ///< The bytes as they were sent, which a signature covers.
  std::vector<std::pair<std::string, std::string>> headers = {}; ///< The names are in lower case.
  std::vector<std::pair<std::string, std::string>> query = {};
  const surroundings* around = &no_surroundings();
  wall_time now = {}; ///< The checks below refuse a signature that was made at another time.

  // These three return "" for what is missing.
  std::string header(std::string_view name) const;
  std::string parameter(std::string_view name) const;
  /// Reads a form, or a body in JSON like caller::claim(), as in `field("/data/object/id")`. JSON in the
  /// field `payload` of a form counts, too. Throws if the body is neither.
  std::string field(std::string_view name) const;

  /// Like turn::context().
  template <class Context>
  Context& context() const {
    return *static_cast<Context*>(around->context_as(typeid(Context)));
  }
};

/// Whether `signature` is the HMAC-SHA256 of `content`, in hexadecimal or base64, with or without `sha256=`
/// before it. The comparison takes constant time. An empty secret signs nothing, so a forgotten setting opens
/// no webhook.
bool has_signature(std::string_view content, std::string_view secret, std::string_view signature);

// Each of these throws `troupe::refused` unless its sender has signed the request with this secret, within
// the last five minutes if the signature has a time. It returns the idempotency key of the event, which comes
// from the signed content.
std::string check_stripe(const webhook_request& request, std::string_view secret);
std::string check_github(const webhook_request& request, std::string_view secret);
/// Also answers the challenge with which Slack tests a new address, by throwing a webhook_answer.
std::string check_slack(const webhook_request& request, std::string_view secret);
/// For the senders that follow https://www.standardwebhooks.com, such as Svix.
std::string check_standard_webhook(const webhook_request& request, std::string_view secret);

/// A webhook throws this to give the sender 200 with this JSON. No actor gets a message.
struct webhook_answer {
  std::string json;
};

/// What a webhook returns. With `{}`, the request is confirmed, and no actor gets a message.
using webhook_call = std::optional<call_request>;

/// Senders repeat their requests, so pass the id of their event as the idempotency key.
template <class Kind, class Message>
webhook_call webhook_to(std::string key, const Message& message,
                        std::optional<std::string> idempotency_key = std::nullopt) {
  if (idempotency_key == "") // It would count as no key, and each repeat would take effect.
    throw std::invalid_argument{"the idempotency key of the webhook is empty: does the event have an id?"};
  require_message<Kind, Message, true>();
  return call_request{{letter_role::message,
                       {Kind::kind, std::move(key)},
                       std::string{codec<Message>::table},
                       codec<Message>::pack(message)},
                      idempotency_key.value_or("")};
}

struct webhook {
  std::string name; ///< The public port serves `POST /hooks/NAME`.
  /// Anybody can send the request, so this function must check it, and otherwise throw `troupe::refused`.
  std::function<webhook_call(const webhook_request&)> read;
};

} // namespace troupe::durable
