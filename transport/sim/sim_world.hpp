// SPDX-License-Identifier: BSD-3-Clause
// The simulated network as a whole: a queue of events in virtual time, the attached nodes, and the faults
// between them. Pure and single-threaded: the same seed and calls give the same run. Handlers and observers
// are called only from within advance() and stop(). It must outlive its networks. The owner of the clock
// calls next_due() and advance(); for actors that is actors/runtime/shell/sim_scheduler.hpp.
#pragma once

#include "messages/codec/peer_record.hpp"
#include "messages/types/multiaddr.hpp"
#include "messages/types/random_stream.hpp"
#include "messages/types/strong.hpp"
#include "transport/sim/fault_plan.hpp"

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <queue>

namespace troupe::transport {

class sim_network;
class sim_link;
class sim_dialer;

enum class trace_kind : std::uint8_t { delivered = 1, dropped = 2, duplicated = 3 };

/// One delivery on a lane, or one frame that a raw fault dropped or duplicated.
struct trace_record {
  time_point at;
  time_point sent; ///< when it was sent; equal to `at` for a dropped or duplicated frame
  peer_id from;
  peer_id to;
  link_id link; ///< the same at both ends
  lane_id lane;
  trace_kind what;
  std::uint64_t size;
  std::uint64_t bytes_hash;
};

/// Combines all records into one number, which is equal for equal runs.
class trace_digest {
public:
  void add(const trace_record& record);
  void add_number(std::uint64_t number);
  std::uint64_t value() const { return value_; }

private:
  std::uint64_t value_ = 0x6a09e667f3bcc908ull;
};

class sim_world {
public:
  /// Attached networks are numbered from 1; a restarted node gets a new number.
  using node_number = std::uint64_t;

  explicit sim_world(random_stream rng, std::size_t events_max = std::size_t{1} << 20)
    : rng_(rng), events_max_(events_max) {}
  sim_world(const sim_world&) = delete;
  sim_world& operator=(const sim_world&) = delete;

  // ---- time
  time_point now() const { return now_; }
  /// Time of the next event, or nothing if there is none.
  std::optional<time_point> next_due() const;
  /// Runs all events up to `now`, ordered by time and then by when they were
  /// scheduled. Time must not decrease.
  void advance(time_point now);
  /// Runs `task` at time `at`, or in the next advance() if that is past. More than events_max waiting
  /// events are a programming error.
  void schedule(time_point at, std::function<void()> task);

  // ---- faults
  const fault_plan& faults() const { return faults_; }
  void set_conditions(const link_conditions& everywhere) { faults_.set_default(everywhere); }
  void set_conditions(const peer_id& from, const peer_id& to, const link_conditions& conditions) {
    faults_.set(from, to, conditions);
  }
  void set_detection(duration unnoticed) { faults_.detection = unnoticed; }
  /// Blocks everything from `from` to `to`. Their links end at both ends after the detection delay, unless
  /// the cut is healed before.
  void cut(const peer_id& from, const peer_id& to);
  void heal(const peer_id& from, const peer_id& to);
  void partition(const std::vector<std::vector<peer_id>>& groups);
  void heal_all();
  void stall(const peer_id& from, const peer_id& to, duration how_long) {
    faults_.stall(from, to, now_ + how_long);
  }
  void refuse_dials(const peer_id& from, const peer_id& to) { faults_.refuse_dials(from, to); }
  void accept_dials(const peer_id& from, const peer_id& to) { faults_.accept_dials(from, to); }
  /// Stops the node until resume(); what arrives waits. Other nodes lose their links to it after the
  /// detection delay, as with a cut. Ignored for unknown and paused nodes.
  void pause(const peer_id& who);
  void resume(const peer_id& who);
  /// Closes every link between the two at once. An arbitrary tail of each lane is lost.
  void break_links(const peer_id& a, const peer_id& b);

  /// The nodes that have a link which nothing blocks; the one that has dialled comes first.
  std::vector<std::pair<peer_id, peer_id>> working_links();

  /// Each neighbour of a node checks the same record, and Ed25519 costs more than the rest of a connection.
  expected<peer_record, codec_errc> verify_record(byte_view envelope);

  // ---- trace
  /// `data` belongs to the record and is valid only during the call.
  using trace_hook = std::function<void(const trace_record& record, byte_view data)>;
  void on_trace(trace_hook hook) { trace_ = std::move(hook); }
  bool is_traced() const { return static_cast<bool>(trace_); }
  struct traced {
    const peer_id& from;
    const peer_id& to;
    link_id link;
    lane_id lane;
    trace_kind what;
    time_point sent;
  };
  void trace(const traced& piece, byte_view data);

private:
  friend class sim_network;
  friend class sim_dialer;

  struct event {
    /// The node it belongs to, or 0 for the world itself; events of a node that is gone are skipped.
    node_number node;
    std::function<void()> task;
  };
  struct due {
    time_point at;
    std::uint64_t sequence;
    std::size_t slot; ///< in events_
    bool operator>(const due& other) const {
      return at != other.at ? at > other.at : sequence > other.sequence;
    }
  };

  node_number attach(sim_network& node);
  void detach(node_number node, const peer_id& id);
  sim_network* find(const peer_id& id);
  void schedule_for(node_number node, time_point at, std::function<void()> task);
  void release_held();
  void end_blocked_links(time_point blocked_by);
  void for_each_link(const std::function<void(sim_link&)>& task);

  random_stream rng_;
  std::size_t events_max_;
  fault_plan faults_;
  time_point now_{};
  std::uint64_t sequence_ = 0;
  std::priority_queue<due, std::vector<due>, std::greater<>> queue_;
  std::vector<event> events_; ///< kept apart from the queue, which moves its entries often
  std::vector<std::size_t> free_slots_;
  node_number last_node_ = 0;
  std::uint64_t last_link_ = 0;
  std::uint64_t last_port_ = 9999;
  std::map<node_number, sim_network*> nodes_;
  std::map<peer_id, node_number> numbers_;
  std::map<multiaddr, peer_id> listeners_;
  struct pause_of {
    time_point since;
    std::vector<event> waiting; ///< due, but held back; in order
  };
  std::map<node_number, pause_of> paused_;
  trace_hook trace_;
  std::map<bytes, expected<peer_record, codec_errc>> records_; ///< about one for each node
};

} // namespace troupe::transport
