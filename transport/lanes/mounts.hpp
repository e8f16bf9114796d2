// SPDX-License-Identifier: BSD-3-Clause
// The protocols mounted on a network, by id. Can be changed on any thread. The I/O thread reads them.
#pragma once

#include "transport/protocol.hpp"

#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::transport {

using mounted_protocol = std::shared_ptr<const protocol>;

class mounts {
public:
  /// Replaces earlier protocols with the same ids.
  void add(protocol what);
  void remove(const std::string& id);
  /// Returns null if the id is not mounted.
  mounted_protocol find(std::string_view id) const;
  /// Returns the protocol that peers may open under this id, or null.
  mounted_protocol served(std::string_view id) const;
  /// All ids that peers may open, ascending.
  std::vector<std::string> served_ids() const;

private:
  mutable std::mutex mutex_;
  std::map<std::string, mounted_protocol, std::less<>> by_id_;
};

} // namespace troupe::transport
