// SPDX-License-Identifier: BSD-3-Clause
// One end of a simulated connection: its lanes, and an inbox of the items under way to it.
// The sending end adds an item to the other end's inbox and schedules an event for its arrival. A cut
// holds these events back, a stall postpones them. Owned by its sim_network; the two ends have weak
// references to each other.
#pragma once

#include "transport/sim/sim_lane.hpp"
#include "transport/sim/sim_options.hpp"
#include "transport/sim/sim_world.hpp"
#include "transport/sim/wire_item.hpp"

#include <boost/container/flat_map.hpp>
#include <boost/container/flat_set.hpp>

#include <map>
#include <optional>

namespace troupe::transport {

class sim_link final : public link, public std::enable_shared_from_this<sim_link> {
public:
  struct parties {
    link_id id;
    peer_id remote;
    multiaddr remote_address;
    direction dialled;
  };

  sim_link(std::shared_ptr<sim_network* const> on, parties who, random_stream rng)
    : node_(std::move(on)), who_(std::move(who)), rng_(rng),
      next_lane_(who_.dialled == direction::outbound ? 1 : 2) {}

  // ---- link
  link_id id() const override { return who_.id; }
  const peer_id& remote() const override { return who_.remote; }
  const multiaddr& remote_address() const override { return who_.remote_address; }
  direction dialled() const override { return who_.dialled; }
  void open(std::vector<std::string> protocols, lane_handler_ptr handler) override;
  void close(transport_errc why) override;
  void probe(duration limit) override;

  // ---- for the world and the network, callable at any time
  const peer_id& local() const;
  void pair_with(const std::shared_ptr<sim_link>& other) { other_ = other; }
  std::shared_ptr<sim_link> other() const { return other_.lock(); }
  /// Nothing arrives here before `at`, when this end comes up.
  void not_before(time_point at) { floor_ = at; }
  /// Closes this end after `delay`, as if the other side were gone.
  void fail_after(duration delay, transport_errc why);
  /// Closes this end now. A random part of each lane's items under way still arrives.
  void break_off();
  /// Delivers what a cut held back.
  void release_held();
  /// Drops all handlers without telling them, because the node crashed.
  void abandon();

  // ---- for the network, from within an event
  void came_up(std::optional<dial_id> dialled);
  /// Closes all lanes, then the link. Tells the other end if `goodbye` is set.
  void end(transport_errc why, bool goodbye);
  std::size_t lanes_of(direction opened_by, const std::vector<std::string>& protocols) const;

  // ---- for its lanes
  bool closing() const { return closing_.has_value(); }
  const sim_options& options() const;
  const link_conditions& outbound_conditions() const;
  random_stream split_rng(lane_id lane) const { return rng_.split(std::to_string(lane.value())); }
  void schedule(duration after, std::function<void()> task);
  void transmit(lane_id lane, wire_item item);
  /// The lane may have something to send now.
  void wake(lane_id lane);
  void forget(lane_id lane);
  void trace_fault(lane_id lane, trace_kind what, byte_view frame);

private:
  struct arrival {
    wire_item item;
    time_point due;
  };

  sim_world& world() const;
  void wake_at(time_point at);
  void pump();
  std::shared_ptr<sim_lane> next_sender();
  void finish_closing();
  void close_after(duration wait); ///< closes the link as superseded after `wait`
  void enqueue(lane_id lane, wire_item item, time_point due);
  void schedule_arrival(lane_id lane, time_point at);
  void arrive(lane_id lane);
  void handle_next(lane_id lane);
  void handle(lane_id lane, const wire_item& item);
  void handle_open(lane_id lane, const wire_item& item);
  void handle_data(sim_lane& lane, const wire_item& item);
  void deliver_all();

  sim_network* node() const { return *node_; }

  std::shared_ptr<sim_network* const> node_; ///< points to null once the node is gone
  parties who_;
  random_stream rng_;
  std::weak_ptr<sim_link> other_;
  bool up_ = false;
  bool down_ = false;
  std::optional<transport_errc> closing_;
  bool draining_ = false;
  bool superseded_ = false; ///< closes once its lanes have ended

  std::uint64_t next_lane_;
  boost::container::flat_map<lane_id, std::shared_ptr<sim_lane>> lanes_;
  boost::container::flat_set<lane_id> woken_; ///< includes all lanes that want to send
  lane_id last_sender_{};
  bool pump_scheduled_ = false;
  time_point busy_until_{}; ///< the bandwidth is used up until then

  std::multimap<lane_id, arrival> inbox_; ///< the items of a lane are in the order in which they were sent
  std::vector<lane_id> held_; ///< one entry for each arrival that a cut held back
  time_point floor_{};
};

} // namespace troupe::transport
