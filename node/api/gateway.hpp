// SPDX-License-Identifier: BSD-3-Clause
// Serves the folders and feeds that a node can find to browsers, read-only (docs/guides/files.md). It
// has a port and a thread of its own. Destroy it before the node.
#pragma once

#include "messages/types/expected.hpp"
#include "messages/types/gateway_rules.hpp"

#include <memory>
#include <string>

namespace troupe {

class service_host;
struct node_config;

class gateway {
public:
  struct options {
    std::string address; ///< host:port. Port 0 chooses a free one.
    gateway_rules rules = {};
    std::string certificate = {}; ///< With this PEM file and its key, the gateway speaks TLS.
    std::string key = {};
  };
  static options options_of(const node_config& config);

  static expected<gateway, explained> start(const service_host& on, const options& with);
  /// `domain`: see gateway_rules::domain.
  static expected<gateway, explained> start(const service_host& on, const std::string& address,
                                            const std::string& domain = {}) {
    return start(on, options{address, {domain}});
  }

  /// The new rules hold from the next request on. After an error, the old ones stay. Any thread.
  expected<void, explained> set_rules(const service_host& on, const gateway_rules& rules) const;
  const std::string& url() const { return url_; }

private:
  struct current_handler;

  std::shared_ptr<current_handler> handler_;
  std::shared_ptr<const void> server_;
  std::string url_;
};

} // namespace troupe
