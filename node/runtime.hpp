// SPDX-License-Identifier: BSD-3-Clause
// What the nodes of a process share: the actor system and its threads. Create it first and destroy it last.
#pragma once

#include <functional>
#include <memory>

namespace caf {
class actor_system;
class actor_system_config;
} // namespace caf

namespace troupe {

class actor_table;
class event_feed;
class trace_recorder;

/// Prevents problems that would end a process or damage its data. Opens /dev/null for closed standard
/// descriptors. Ignores SIGPIPE and SIGXFSZ unless a handler is set, as the failing call also reports an
/// error. Call it first if your program opens files or prints before it creates a runtime.
void protect_process();

class runtime {
public:
  /// `threads` is the number of scheduler threads; 0 = min(cores, 4). Raises the limit of open files to the
  /// system's maximum, and calls protect_process(). `configure` may add to the configuration of the actor
  /// system before that starts, such as modules and messages; null: nothing.
  explicit runtime(std::size_t threads = 0,
                   const std::function<void(caf::actor_system_config&)>& configure = nullptr);
  /// Runs the nodes in an actor system of your program, which must outlive this object. Call
  /// troupe::configure (actors/runtime/shell/system_config.hpp) on its configuration before it starts.
  explicit runtime(caf::actor_system& on);
  ~runtime();
  runtime(const runtime&) = delete;
  runtime& operator=(const runtime&) = delete;

  /// The actor system of all nodes, also for actors of your own. For any thread, while the runtime exists.
  caf::actor_system& actors();
  /// The traces of all nodes.
  const std::shared_ptr<trace_recorder>& traces() const;
  /// The actors of all nodes by name.
  const std::shared_ptr<actor_table>& names() const;
  /// Tells readers of the HTTP API what has changed in any node.
  const std::shared_ptr<event_feed>& events() const;

private:
  struct impl;
  std::unique_ptr<impl> impl_;
};

} // namespace troupe
