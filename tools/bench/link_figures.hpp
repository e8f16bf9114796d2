// SPDX-License-Identifier: BSD-3-Clause
// The figures of `troupe bench link`. Each call measures once; the caller repeats calls and computes medians.
#pragma once

#include "tools/bench/dial_bench.hpp"
#include "tools/bench/samples.hpp"

namespace troupe::bench {

class link_figures {
public:
  link_figures(std::string troupe_binary, std::string transport)
    : binary_(std::move(troupe_binary)), transport_(std::move(transport)) {}

  /// Returns an empty text, or why the processes could not be started. With the address of a listener that
  /// runs already, handshakes cannot be measured.
  std::string start(const std::string& running_listener);

  /// MB/s (10^6 bytes) over `streams` lanes of one connection together.
  double stream_mb_s(std::size_t streams, std::uint64_t total);
  double messages_s(std::uint64_t count);
  /// Round trips in microseconds without other traffic.
  std::vector<double> idle_pings(std::size_t count);
  /// Runs a bulk transfer, a lane whose consumer never returns credit, and pings on one connection.
  struct loaded {
    std::vector<double> pings; ///< only those that ended before the bulk transfer
    double stream_mb_s;
  };
  loaded loaded_pings(std::uint64_t total);
  /// Handshakes (connect, security, muxer) with `at_once` under way, each from a peer with its own key.
  /// With 1, a single peer dials, waits for identify and closes again and again, as the rivals do.
  handshake_figures handshakes(std::size_t count, std::size_t at_once);
  /// The listener's memory per identified connection, after an echo of 60 kB on each.
  double idle_connection_bytes(std::size_t count);

private:
  std::string binary_;
  std::string transport_;
  peer_id peer_;
  runtime runtime_{1};
  std::unique_ptr<listener> listener_;
  std::unique_ptr<node> node_;
};

} // namespace troupe::bench
