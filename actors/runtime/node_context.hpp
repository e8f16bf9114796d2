// SPDX-License-Identifier: BSD-3-Clause
// The clock, randomness, log and name that every actor of a node is spawned with. Actors must not use any
// other source of time, random numbers or log. So the laboratory can skew, pause or kill a single node, and a
// process can run many nodes. The actors of a node share clock and log; `named` makes the context of a child.
#pragma once

#include "messages/types/random_stream.hpp"
#include "messages/types/time.hpp"

#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace troupe {

enum class log_level : std::uint8_t { trace, debug, info, warn, error, off };

/// Receives log lines. Implementations are thread-safe and bounded, and collapse repeated lines.
class log_sink {
public:
  virtual ~log_sink() = default;
  virtual bool wants(log_level level) const = 0;
  /// `actor` is the logical path, e.g. "n1/agreement/replica". `line` has no newline.
  virtual void write(log_level level, std::string_view actor, time_point at, std::string_view line) = 0;
};

/// The node's clock. `now` never decreases. Use wall time only for certificates and file names.
class node_clock {
public:
  virtual ~node_clock() = default;
  virtual time_point now() const = 0;
  /// Milliseconds since 1970; virtual in simulation.
  virtual std::uint64_t wall_ms() const = 0;
};

/// Is told about every actor that a node spawns, so that the laboratory knows the node of each actor.
class spawn_observer {
public:
  virtual ~spawn_observer() = default;
  /// `actor` is CAF's id, `name` the logical path.
  virtual void spawned(std::uint64_t actor, std::string_view name) = 0;
};

class actor_table;
class trace_recorder;

struct node_context {
  std::shared_ptr<const node_clock> clock;
  std::shared_ptr<log_sink> log;
  random_stream rng;                                ///< for this actor only; never shared
  std::string name;                                 ///< the actor's logical path
  std::shared_ptr<spawn_observer> spawns = nullptr; ///< null in production
  std::shared_ptr<trace_recorder> traces = nullptr; ///< null: traces are off
  std::shared_ptr<actor_table> actors = nullptr;    ///< null: actors are not counted

  /// Writes a line under this actor's name, if the sink accepts its level.
  void line(log_level level, std::string_view text) const {
    if (log && log->wants(level))
      log->write(level, name, clock->now(), text);
  }

  /// The context of a child actor. It has the same clock and log, its own random stream, and a longer name.
  node_context named(std::string_view child) const {
    return {clock, log, rng.split(child), name + "/" + std::string{child}, spawns, traces, actors};
  }
};

} // namespace troupe
