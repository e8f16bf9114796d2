// SPDX-License-Identifier: BSD-3-Clause
// Decides which child a supervisor starts, stops or kills, and when (docs/concepts.md, "Supervision"). Pure.
// actors/runtime/shell/supervisor.hpp carries out the decisions.
//
// Children start in order and stop in reverse order, one at a time; those added at run time come last and
// stop together. A child that has not stopped after stop_within is killed. A crash caused by a peer's input
// is charged to that peer, and the child restarts at once. All other restarts count towards the intensity
// and wait for the backoff.
#pragma once

#include "actors/runtime/child_spec.hpp"
#include "actors/runtime/machine.hpp"
#include "actors/runtime/runtime_errc.hpp"
#include "messages/types/expected.hpp"

#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace troupe {

class supervision {
public:
  // Effects. The generation counts the starts of one supervisor. An exit that names an
  // older generation is ignored.
  struct start_child {
    std::string key;
    generation which;
  };
  struct ask_child_to_stop {
    std::string key;
  };
  struct kill_child {
    std::string key;
  };
  /// The child is removed: its start function and address can be deleted.
  struct forget_child {
    std::string key;
  };
  struct report_down {
    std::string key;
    child_exit how;
    bool comes_back;
  };
  struct blame {
    peer_id peer;
    std::string key;
    std::string why;
  };
  /// All children have ended and the supervisor must end, because it was asked to or for
  /// the reason in `escalated`.
  struct finished {
    std::string escalated; ///< empty = it was asked to stop
  };
  using effect = std::variant<start_child, ask_child_to_stop, kill_child, forget_child, report_down, blame,
                              finished, arm, cancel, note>;

  supervision(supervision_options options, std::vector<child_spec> children, random_stream rng);

  void start(time_point now);
  /// The child of that generation has ended, or could not be started.
  void ended(const std::string& key, generation which, const child_exit& how, time_point now);
  /// Adds a child at run time and starts it. Errors: already_running, overloaded, stopping.
  expected<void, runtime_errc> add(child_spec spec, time_point now);
  /// Stops a child and removes it. Errors: unknown_child.
  expected<void, runtime_errc> remove(const std::string& key, time_point now);
  /// Stops all children in reverse order. `finished` follows.
  void stop(time_point now);
  void expire(timer_id timer, time_point now);
  std::optional<effect> poll();

  struct state {
    std::size_t children;
    std::size_t running;
    std::size_t restarts_counted;
    bool stopping;
  };
  state snapshot() const;
  /// Why it has given up. Empty if it has not.
  const std::string& escalated() const { return escalated_; }

private:
  enum class phase : std::uint8_t { idle, running, asked, killed, waiting };
  struct child {
    child_spec spec;
    backoff wait;
    bool dynamic = false;
    bool removing = false;
    phase at = phase::idle;
    generation which{};
    time_point started{};
  };
  using order = std::uint64_t; // position in the start order, which is also the id of the child's timer
  using children_by_order = std::map<order, child>;

  void launch(order place, child& one, time_point now);
  void failed(order place, child& one, const child_exit& how, time_point now);
  void restart_alone(order place, child& one, duration wait, time_point now);
  void restart_group(order from, duration wait, time_point now);
  void proceed(time_point now);
  bool stop_last(order from);
  void ask(order place, child& one);
  void wind_down(time_point now);
  void forget(const std::string& key);
  bool up(const child& one) const {
    return one.at == phase::running || one.at == phase::asked || one.at == phase::killed;
  }

  supervision_options options_;
  random_stream rng_;
  restart_window window_;
  children_by_order children_;
  std::map<std::string, order> places_;
  order next_place_ = 1;
  generation last_{};
  std::optional<order> group_from_; // from here on, children are being stopped to be restarted together
  bool group_waits_ = false;
  std::size_t asked_ = 0; // children that were asked to stop, or killed, and are still running
  bool stopping_ = false;
  std::string escalated_; // the reason
  bool finished_ = false;
  effect_queue<effect> out_;
};

} // namespace troupe
