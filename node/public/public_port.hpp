// SPDX-License-Identifier: BSD-3-Clause
// The port on which end users call durable actors (docs/guides/public-port.md). It has threads of its own,
// so its load never keeps an operator from the API. Destroy it before its node.
#pragma once

#include "actors/durable/api/webhook.hpp"
#include "actors/runtime/service_interface.hpp"

namespace troupe {

class public_port {
public:
  /// Serves the section [public] of the node's settings. Returns null if that section opens no port.
  /// With a `state_folder`, the port keeps a copy of the provider's keys there, for a start while that
  /// provider is away.
  static expected<std::unique_ptr<public_port>, explained> start(const service_host& node,
                                                                 std::vector<durable::webhook> hooks = {},
                                                                 const std::string& state_folder = {});
  ~public_port();

  /// Takes no more connections, and waits until the requests under way are answered, but at most `limit`.
  void finish(duration limit);
  /// False until the keys for tokens were read once. A rolling restart then waits for a provider that is
  /// away.
  bool is_ready() const;
  const std::string& url() const;

private:
  struct impl;
  std::unique_ptr<impl> impl_;
  public_port();
};

/// Lists what a program opens, as in "POST /api/v1/durable/room/KEY/Say", each with those to whom it is open.
std::vector<std::pair<std::string, std::string>> open_routes(const std::vector<durable::kind>& kinds,
                                                             const std::vector<durable::webhook>& hooks);

} // namespace troupe
