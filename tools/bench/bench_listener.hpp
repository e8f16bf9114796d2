// SPDX-License-Identifier: BSD-3-Clause
// The second process of `troupe bench link`: a complete node with the benchmark's protocols. It prints its
// address, then answers each line it reads with one line. It stops at the end of its input.
#pragma once

#include "node/node.hpp"
#include "tools/process/child_process.hpp"

#include <memory>
#include <string>

namespace troupe::bench {

/// A node on loopback without log and data directory. Both processes of the benchmark use one.
/// `transport` is tcp, noise or quic. With a `relay`, all others must connect through that one.
expected<std::unique_ptr<node>, explained> quiet_node(runtime& on, const std::string& transport,
                                                      const std::string& host = "127.0.0.1",
                                                      const std::optional<peer_id>& relay = {});

/// Resident memory of this process in bytes.
std::uint64_t resident_bytes();
/// User and system time of this process.
std::uint64_t cpu_microseconds();

/// Starts the listener process and talks to it.
class listener {
public:
  listener(const std::string& troupe_binary, const std::string& transport);

  bool healthy() const { return !address_.empty(); }
  const multiaddr& address() const { return address_; }
  const std::string& transport() const { return transport_; }
  /// Returns the listener's resident memory, after it has returned free memory to the system.
  std::uint64_t resident();
  /// The number of nodes that are connected to it and identified.
  std::size_t identified();
  std::uint64_t cpu_used() { return ask_number("cpu"); } ///< in microseconds

private:
  std::uint64_t ask_number(const char* question);
  child_process process_;
  std::string transport_;
  multiaddr address_;
};

} // namespace troupe::bench
