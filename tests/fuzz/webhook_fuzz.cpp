// SPDX-License-Identifier: BSD-3-Clause
// The first line of the input is the value of each header of a webhook, and the rest is its body.
#include "actors/durable/api/webhook.hpp"
#include "messages/codec/utf8.hpp"

#include <boost/json.hpp>

#include <cstdlib>

using namespace troupe;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto text = as_text(byte_view{data, size});
  const std::string line{text.substr(0, text.find('\n'))};
  durable::webhook_request request{std::string{text.substr(std::min(line.size() + 1, text.size()))}};
  for (const auto* name :
       {"stripe-signature", "x-hub-signature-256", "x-slack-signature", "x-slack-request-timestamp",
        "webhook-id", "webhook-timestamp", "webhook-signature"})
    request.headers.emplace_back(name, line);
  for (const auto check :
       {durable::check_stripe, durable::check_github, durable::check_slack, durable::check_standard_webhook})
    try {
      check(request, "whsec_c2VjcmV0");
      std::abort();
    } catch (const durable::refused&) { // NOLINT(bugprone-empty-catch): no input has the secret
    }

  boost::system::error_code is_broken;
  const auto whole = boost::json::parse(request.body, is_broken);
  try {
    const auto field = request.field("a");
    const auto* const known = whole.is_object() ? whole.get_object().if_contains("a") : nullptr;
    if (!is_utf8(as_bytes(field)) || (known != nullptr && known->is_string() && field != known->get_string()))
      std::abort();
    if (known != nullptr && known->is_structured())
      boost::json::parse(field).is_structured();
  } catch (const std::runtime_error&) {
    if (!is_broken)
      std::abort();
  }

  request.headers.emplace_back("content-type", "application/x-www-form-urlencoded");
  try {
    request.field("/a/0");
  } catch (const std::runtime_error&) { // NOLINT(bugprone-empty-catch): the body is neither a form nor JSON
  }
  return 0;
}
