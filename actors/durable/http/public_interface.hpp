// SPDX-License-Identifier: BSD-3-Clause
// What end users may do with durable actors (docs/guides/public-port.md). These routes are a list of their
// own, so a new route for operators is never open by mistake. node/public checks tokens and limits before it
// gets here, and hides the texts of failures afterwards. Thread-safe.
#pragma once

#include "actors/durable/api/webhook.hpp"
#include "actors/runtime/service_interface.hpp"

namespace troupe::durable {

struct worker_state;

constexpr std::string_view actors_path = "/api/v1/durable/";

/// What end users read in place of the reason for a failure.
inline const char* public_failure_text(bool is_final) {
  return is_final ? "the request has failed, and the server's log says why"
                  : "the service is not available now";
}

class public_routes {
public:
  /// The node must run durable actors.
  explicit public_routes(const service_host& host);

  /// The raw path of the request must begin with actors_path.
  void serve(const std::shared_ptr<const caller>& who, const http_request& request,
             const http_reply& reply) const;
  void serve(const webhook& hook, const http_request& request, const http_reply& reply) const;
  /// Runs work that may block on a thread for handlers.
  void run_aside(std::function<void()> work) const;

private:
  std::shared_ptr<worker_state> service_;
};

} // namespace troupe::durable
