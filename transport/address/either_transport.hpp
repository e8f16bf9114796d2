// SPDX-License-Identifier: BSD-3-Clause
// HOST:PORT does not say whether the node there speaks TCP or QUIC, so both are dialled. Pure.
#pragma once

#include "messages/types/multiaddr.hpp"

#include <vector>

namespace troupe::transport {

/// Returns the address. If it ends with /tcp/PORT, the QUIC address with the same host and port follows.
inline std::vector<multiaddr> with_quic(const multiaddr& address) {
  const auto port = address.value_of(multiaddr_code::tcp).value_or("");
  const auto text = address.text();
  const auto tcp = "/tcp/" + port;
  if (!text.ends_with(tcp))
    return {address};
  return {address,
          multiaddr::parse(text.substr(0, text.size() - tcp.size()) + "/udp/" + port + "/quic-v1").value()};
}

} // namespace troupe::transport
