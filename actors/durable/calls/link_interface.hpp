// SPDX-License-Identifier: BSD-3-Clause
// How the router reaches other processes: over CAF's middleman in a cluster, and over a simulated link in the
// laboratory. A channel delivers packets in order, and loses some only if an end later sees it close. The
// router relies on that: it has no timer for repeating calls, so a call in a packet that vanished silently
// would wait until its deadline.
#pragma once

#include "actors/durable/calls/open_calls.hpp"
#include "actors/runtime/shell/typed.hpp"
#include "messages/types/flat.hpp"
#include "wire/workers_generated.h"

namespace troupe::durable {

using packet = flat<wire::WorkerPacket>;

/// The link has connected to this address. A new watcher also gets this message, with an empty address, for
/// the channels that other processes have dialled, because their first packets may have been dropped.
struct channel_opened {
  channel_id channel;
  std::string address;
};
struct channel_closed {
  channel_id channel;
};
struct packet_arrived {
  channel_id channel;
  packet content;
};
using link_watcher = handle<takes<channel_opened>, takes<channel_closed>, takes<packet_arrived>>;

/// The routers of one process.
class link_watchers {
public:
  void set(link_watcher router, std::size_t number, std::size_t count) {
    all_.resize(count, link_watcher{});
    all_[number] = std::move(router);
  }
  const link_watcher& of(channel_id channel) const { return all_[router_of(channel, all_.size())]; }
  std::size_t size() const { return all_.size(); }

private:
  std::vector<link_watcher> all_{link_watcher{}};
};

/// Any thread may call these methods. None may block, as a router serves many calls and deadlines.
class worker_link {
public:
  virtual ~worker_link() = default;
  /// Replaces one of `count` watchers. The new one is first told of its open channels, or a restarted router
  /// would know none.
  virtual void watch(link_watcher watcher, std::size_t number, std::size_t count) = 0;
  /// From now on, the link dials these addresses whenever it has no channel to them.
  virtual void keep(std::set<std::string> addresses) = 0;
  virtual void send(channel_id channel, packet content) = 0;
};

} // namespace troupe::durable
