// SPDX-License-Identifier: BSD-3-Clause
// Caches the parsed body of one webhook_request, as a webhook may read thousands of fields. Not thread-safe.
#pragma once

#include "actors/durable/api/webhook.hpp"

#include <boost/json/value.hpp>

#include <optional>

namespace troupe::durable {

/// Create this object on the thread that runs the webhook. The request's field() then reads from this cache,
/// so the request must not change until the cache is destroyed.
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
  // Both are filled by the first field(), so a request with a wrong signature is never parsed.
  std::optional<boost::json::value> form_; // Null if the body is no form.
  std::optional<boost::json::value> json_; // The body, or the field `payload` of its form.
};

} // namespace troupe::durable
