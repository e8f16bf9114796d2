// SPDX-License-Identifier: BSD-3-Clause
// The parsed body of one webhook_request, which a webhook may ask for thousands of fields. One thread uses
// it.
#pragma once

#include "actors/durable/api/webhook.hpp"

#include <boost/json/value.hpp>

#include <optional>

namespace troupe::durable {

/// While this object exists, webhook_request::field() of its request uses it on this thread. So that request
/// must not change meanwhile.
class webhook_fields {
public:
  explicit webhook_fields(const webhook_request& of);
  ~webhook_fields();
  webhook_fields(const webhook_fields&) = delete;
  webhook_fields& operator=(const webhook_fields&) = delete;

  /// Implements webhook_request::field().
  static std::string find(const webhook_request& in, std::string_view name);

private:
  std::string text_of(std::string_view name);

  const webhook_request& request_;
  webhook_fields* outer_;
  // Nothing is parsed before the first field is read, as the signature is only checked by then.
  std::optional<boost::json::value> form_; // Null if the body is no form.
  std::optional<boost::json::value> json_; // The body, or the field `payload` of its form.
};

} // namespace troupe::durable
