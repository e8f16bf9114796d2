// SPDX-License-Identifier: BSD-3-Clause
// What the laboratory observes of nodes from outside: through their disks, lanes and logs. Checks use these
// observations. They are in the order of the events. Times count from the start of the run.
#pragma once

#include "tools/lab/run/run_record.hpp"

#include <compare>
#include <memory>
#include <string>
#include <string_view>
#include <variant>

namespace troupe::lab {

/// The operation with number `sequence` of a node, from 1.
struct slot {
  node_index source = 0;
  std::uint64_t sequence = 0;
  friend auto operator<=>(const slot&, const slot&) = default;
};
std::string text(const slot& which); ///< For example "n2.7".

/// An actor was crashed on purpose, and why.
struct injected {
  std::string what;
};
/// Something that must not happen: an unexpected crash, a supervisor with too many restarts, an
/// actor that had to be killed.
struct misfortune {
  std::string what;
};
/// A life begins. The content of its disk is reported next, as if it happened now.
struct started {};
struct stopped {};

/// An observation about one service. Only the checks of that service know its content.
class service_event {
public:
  virtual ~service_event() = default;
  virtual std::uint64_t number() const = 0; ///< for the trace hash
  virtual std::string text() const = 0;     ///< for the report's diagram; empty: not shown there
};

/// A node has found that a peer misbehaves.
class blame_event final : public service_event {
public:
  blame_event(std::string whom, std::string why) : whom_(std::move(whom)), why_(std::move(why)) {}

  const std::string& whom() const { return whom_; } ///< its short name
  std::uint64_t number() const override { return why_.size(); }
  std::string text() const override { return "blames " + whom_ + ": " + why_; }

private:
  std::string whom_;
  std::string why_;
};

struct observation {
  duration at{};
  node_index node = 0;
  std::variant<injected, misfortune, started, stopped, std::shared_ptr<const service_event>> what;
};

/// For people, such as "is down". Empty if it is not worth showing.
std::string observation_text(const observation& seen);

/// A frame between two nodes that arrived or was lost.
struct frame_seen {
  node_index from = 0;
  node_index to = 0;
  std::string_view name; ///< such as "brb.echo"; a static text
  std::size_t bytes = 0; ///< size of the payload
  duration sent{};
  duration received{};
  bool lost = false;
};

/// Receives all observations, on the laboratory's own thread.
class witness {
public:
  virtual ~witness() = default;
  virtual void saw(const observation& what) = 0;
  virtual void passed(const frame_seen& what) = 0;
};

} // namespace troupe::lab
