// SPDX-License-Identifier: BSD-3-Clause
// Many connections from one process. Each uses a network and key of its own, as a listener
// keeps one connection per peer.
#pragma once

#include "tools/bench/bench_listener.hpp"

#include <cstddef>
#include <memory>

namespace troupe::bench {

struct handshake_figures {
  double per_second = 0;
  double cpu_ms = 0; ///< of one handshake with its identify, for both processes together
};

/// Measured from the first dial to the last link, with at most `at_once` dials under way. All figures are 0
/// if one failed.
handshake_figures measure_handshakes(listener& to, std::size_t count, std::size_t at_once);

class idle_connections {
public:
  /// Opens `count` connections and waits until both sides have identified each other.
  idle_connections(const listener& to, std::size_t count);
  ~idle_connections();
  idle_connections(const idle_connections&) = delete;
  idle_connections& operator=(const idle_connections&) = delete;

  /// Returns false if a connection failed or an echo was incomplete.
  bool echo_on_each(std::size_t size);

private:
  struct impl;
  std::unique_ptr<impl> impl_;
};

} // namespace troupe::bench
