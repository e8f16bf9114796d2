// SPDX-License-Identifier: BSD-3-Clause
// A js-libp2p, go-libp2p or rust-libp2p process that is controlled by a test (tests/interop/README.md).
#pragma once

#include "tools/process/child_process.hpp"

#include <boost/json.hpp>

#include <string>
#include <vector>

namespace troupe::test {

enum class foreign : std::uint8_t { js, go, rust };

/// Why this kind of peer cannot run here, or an empty text. Tests then fail with CI=true; otherwise they
/// print the reason and pass.
std::string missing(foreign kind);
/// Returns false after printing the reason if this kind of peer cannot run here. With CI=true the test fails,
/// except for Rust. The first call for Rust builds that peer.
bool available(foreign kind);

class foreign_peer {
public:
  /// With `policy`, StrictSign or StrictNoSign, it speaks gossipsub. `transport` is tcp, noise, mplex or
  /// quic.
  explicit foreign_peer(foreign kind, const std::string& policy = {}, const std::string& transport = "tcp");

  /// Sends a command and returns its reply. The test fails if there is none.
  boost::json::object ask(const boost::json::object& command,
                          child_process::seconds within = child_process::seconds{60});

  const std::string& id() const { return id_; }
  const std::string& address() const { return address_; } ///< including /p2p

private:
  child_process process_;
  std::string id_;
  std::string address_;
};

} // namespace troupe::test
