// SPDX-License-Identifier: BSD-3-Clause
#include "transport/muxer.hpp"

#include <cstring>

namespace troupe::transport {

void stream_events::deliver(stream_id id, byte_view data) {
  while (!data.empty()) {
    const auto room = prepare(id, data.size());
    std::memcpy(room.data(), data.data(), room.size());
    data = data.subspan(room.size());
    commit(room.size());
  }
}

} // namespace troupe::transport
