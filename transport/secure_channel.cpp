// SPDX-License-Identifier: BSD-3-Clause
#include "transport/secure_channel.hpp"

#include "messages/codec/peer_id_text.hpp"

namespace troupe::transport {

std::string explain_wrong_peer(const peer_id& answered, const peer_id& wanted) {
  return "another peer answered, " + short_name(answered) + " instead of " + short_name(wanted) +
         "; its id is " + to_base58(answered);
}

} // namespace troupe::transport
