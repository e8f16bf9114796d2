// SPDX-License-Identifier: BSD-3-Clause
// Serves the folders and feeds that a node can find to browsers, read-only (docs/guides/files.md). It
// has a port and a thread of its own. Destroy it before the node.
#pragma once

#include "messages/types/expected.hpp"

#include <memory>
#include <string>

namespace troupe {

class service_host;

class gateway {
public:
  /// `address`: host:port. Port 0 chooses a free one. `domain`: see the setting node.gateway_domain.
  static expected<gateway, explained> start(const service_host& on, const std::string& address,
                                            const std::string& domain = {});

  const std::string& url() const { return url_; }

private:
  std::shared_ptr<const void> server_;
  std::string url_;
};

} // namespace troupe
