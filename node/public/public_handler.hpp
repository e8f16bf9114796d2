// SPDX-License-Identifier: BSD-3-Clause
// Decides what a request on the public port gets. Each call passes these checks in turn: the origin of its
// page, its token, the limits of its caller, and then what the program opens and allows.
#pragma once

#include "actors/durable/http/public_interface.hpp"
#include "node/public/caller_limits.hpp"
#include "node/public/site_folder.hpp"
#include "node/public/token_checker.hpp"

#include <list>
#include <set>

namespace troupe {

/// The handler must outlive its server. Answers that come later do not use the handler. Thread-safe.
class public_handler {
public:
  public_handler(const service_host& host, public_settings with, std::vector<durable::webhook> hooks,
                 const std::string& state_folder);

  /// Implements listener_options::admits.
  bool admits_connection(const std::string& peer);
  void serve(const http_request& request, http_reply reply);
  /// Implements listener_options::amend.
  void amend(const http_request& request, http_response& response);
  /// Implements listener_options::body_bytes_of.
  std::uint64_t body_bytes_of(const http_request& request) const;
  bool has_keys() const;

private:
  const durable::webhook* hook_for(const http_request& request) const;
  void serve_hook(const durable::webhook& hook, const http_request& request, http_reply reply);
  void serve_page(const http_request& request, const http_reply& reply);
  bool allows_origin(const http_request& request) const;
  void identify(const http_request& request, http_reply reply, bool may_refresh);
  void verify(std::string_view token, const http_request& request, http_reply reply, bool may_refresh);
  void serve_caller(const identity_pointer& identity, const http_request& request, http_reply reply);
  void open_socket(const identity_pointer& identity, const http_request& request, const http_reply& reply);
  http_reply admit(const identity_pointer& identity, const http_request& request, http_reply reply);

  const public_settings with_;
  const node_context context_;
  const std::vector<durable::webhook> hooks_;
  const durable::public_routes actors_;
  const caller_handle timers_;
  const std::shared_ptr<site_folder> site_;
  const std::shared_ptr<std::atomic<std::uint64_t>> large_hook_bytes_ =
    std::make_shared<std::atomic<std::uint64_t>>();
  std::map<std::string, http_response> documents_;
  std::set<std::string> blocked_; // Names as in identified_caller::account.
  caller_limits limits_;
  std::atomic<time_point> next_hook_warning_;
  std::list<token_checker> tokens_; // Their threads use the other members, so they have to end first.
};

} // namespace troupe
