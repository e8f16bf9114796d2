// SPDX-License-Identifier: BSD-3-Clause
// Carries out the decisions of a `supervision` inside an actor: starts, monitors, stops and kills children.
// Children are monitored, not linked, so the end of a child is a message. The actor also owns a list of
// children to kill, which works even if the actor itself is killed. Used by supervisor_actor and by actors
// that supervise their own children (peers, brb). These must forward timer_fired to wake().
#pragma once

#include "actors/runtime/shell/proxy.hpp"
#include "actors/runtime/shell/spawn.hpp"
#include "actors/runtime/supervision.hpp"
#include "actors/runtime/timer_table.hpp"

#include <caf/scheduled_actor.hpp>

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

namespace troupe {

/// A child: its rules, and how to start it. `address`, if set, is the proxy that other actors use.
struct child {
  child_spec spec;
  /// Starts the child with its own context, through spawn(). Called again for each restart, so it must
  /// capture everything that has to survive.
  std::function<caf::strong_actor_ptr(caf::actor_system&, const node_context&)> start;
  caf::actor address;
};

/// True for the handle of a supervisor that is an actor of its own (supervisor_interface.hpp).
template <class Handle>
inline constexpr bool is_supervisor = false;

/// Gives a supervisor all the time that its children need to stop, unless the user has chosen a time.
template <class Start>
child_spec spec_for(child_spec spec) {
  using started = std::invoke_result_t<Start, caf::actor_system&, const node_context&>;
  if (is_supervisor<started> && spec.stop_within == child_spec{}.stop_within)
    spec.stop_within = child_spec::no_deadline;
  return spec;
}

/// Makes a child with a stable address from spawn_proxy<Handle>. The handle may be null if
/// nobody sends to the child.
template <class Handle, class Start>
child make_child(child_spec spec, const Handle& address, Start start) {
  auto begin = [start](caf::actor_system& system, const node_context& context) {
    // The start function must return an actor with the interface of the address.
    const Handle started = start(system, context);
    return caf::actor_cast<caf::strong_actor_ptr>(started);
  };
  return {spec_for<Start>(std::move(spec)), std::move(begin), caf::actor_cast<caf::actor>(address)};
}

/// Makes a child without a proxy.
template <class Start>
child make_child(child_spec spec, Start start) {
  auto begin = [start](caf::actor_system& system, const node_context& context) {
    return caf::actor_cast<caf::strong_actor_ptr>(start(system, context));
  };
  return {spec_for<Start>(std::move(spec)), std::move(begin), {}};
}

struct supervisor_hooks {
  /// Called when a peer's input has crashed a child. Must score and disconnect the peer.
  std::function<void(const peer_id& peer, const std::string& why)> blame;
  std::function<void(const child_down&)> down;
};

class supervisor {
public:
  /// Replaces the actor's handlers for down and exit messages. When the actor must exit, its children
  /// stop first, in reverse order.
  supervisor(caf::scheduled_actor* self, node_context context, supervision_options options,
             std::vector<child> children, supervisor_hooks hooks = {});
  supervisor(const supervisor&) = delete;
  supervisor& operator=(const supervisor&) = delete;

  void start();
  /// Starts a child at run time. Returns the actor or an error.
  expected<caf::strong_actor_ptr, runtime_errc> add(child what);
  expected<void, runtime_errc> remove(const std::string& key);
  void wake(const timer_fired& fired);

  /// The running child, or null.
  caf::strong_actor_ptr find(const std::string& key) const;
  supervision::state snapshot() const { return brain_.snapshot(); }

private:
  struct runner {
    child what;
    caf::strong_actor_ptr actor;
    generation which{};
    std::shared_ptr<actor_record> record; ///< kept, so that it still counts after a restart
  };
  // Outlives the actor's state: it is owned by a function that runs last when the actor ends.
  struct kill_list;

  void drain();
  void call_me();
  void child_ended(const caf::actor_addr& who, const caf::error& reason);
  void forget_actor(runner& one);
  void serve(const supervision::start_child& order);
  void serve(const supervision::ask_child_to_stop& order);
  void serve(const supervision::kill_child& order);
  void serve(const supervision::forget_child& order);
  void serve(const supervision::report_down& event);
  void serve(const supervision::blame& event);
  void serve(const supervision::finished& end);
  void serve(const arm& timer);
  void serve(const cancel& timer);
  void serve(const note& line);

  caf::scheduled_actor* self_;
  node_context context_;
  supervision brain_;
  supervisor_hooks hooks_;
  timer_table timers_;
  std::unordered_map<std::string, runner> runners_; // only used for lookups, so its order does not matter
  std::map<caf::actor_addr, std::string> by_address_;
  std::shared_ptr<kill_list> kills_;
  caf::error exit_;
  bool draining_ = false;
};

} // namespace troupe
