// SPDX-License-Identifier: BSD-3-Clause
// The simulated link between the workers of a run. Its connections behave like those of a real cluster: they
// have the delays, bandwidth, stalls and cuts of the simulated network, and close after five seconds of a
// cut, or when a worker ends. Without a simulated network, packets arrive at once. Thread-safe.
#pragma once

#include "actors/durable/calls/link_interface.hpp"
#include "transport/sim/sim_world.hpp"

#include <deque>
#include <mutex>

namespace troupe::lab {

class actor_watch;

class switchboard : public std::enable_shared_from_this<switchboard> {
public:
  /// `world` and `watch` may be null. `breaks_per_million` of a million packets close their connection.
  switchboard(transport::sim_world* world, std::uint32_t breaks_per_million, random_stream rng,
              std::shared_ptr<actor_watch> watch)
    : world_(world), breaks_per_million_(breaks_per_million), rng_(rng), watch_(std::move(watch)) {}

  /// For one life of a node. It ends the connections of the life before.
  std::shared_ptr<durable::worker_link> plug_in(const std::string& address, const peer_id& node);

  struct traffic {
    std::uint64_t packets = 0; ///< Those that have arrived.
    std::uint64_t bytes = 0;
  };
  traffic carried();

private:
  class plug;
  struct line_end {
    peer_id node;
    const plug* owner;
    durable::link_watchers watchers = {};
    std::set<std::string> wanted = {};
    std::map<std::string, durable::channel_id> channels = {}; ///< by the other address
    std::set<durable::channel_id> announced = {};
  };
  struct parcel {
    time_point due;
    durable::packet content;
  };
  struct connection {
    std::array<std::string, 2> addresses;
    std::array<std::deque<parcel>, 2> under_way = {}; ///< from each of these
    std::array<time_point, 2> busy_until = {};        ///< when the last packet of each has left
  };

  // All need the lock.
  void unplug(const std::string& address);
  void dial(const std::string& address);
  void send(const std::string& from, durable::channel_id channel, durable::packet content);
  void deliver(durable::channel_id channel);
  void arrive(const line_end& at, durable::channel_id channel, durable::packet content);
  void close(durable::channel_id channel);
  void look_after_all();
  std::optional<time_point> cut_since(const std::string& from, const std::string& to) const;
  void later(time_point at, std::function<void(switchboard&)> work);

  std::mutex guard_;
  transport::sim_world* world_;
  std::uint32_t breaks_per_million_;
  random_stream rng_;
  std::shared_ptr<actor_watch> watch_;
  std::map<std::string, line_end> ends_;
  std::map<durable::channel_id, connection> connections_;
  durable::channel_id last_channel_ = 0;
  bool is_looked_after_ = false;
  traffic carried_;
};

} // namespace troupe::lab
