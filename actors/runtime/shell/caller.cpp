// SPDX-License-Identifier: BSD-3-Clause
#include "actors/runtime/shell/caller.hpp"

namespace troupe {
namespace {

struct caller_state {
  static inline const char* name = "caller";
};

caller_handle::behavior_type caller_actor(caller_handle::stateful_pointer<caller_state> self,
                                          node_context context) {
  return {[self](const call& what) { what.run(self); },
          [context](const resume& answer) { run_guarded(context, answer.run); }};
}

} // namespace

void run_guarded(const node_context& context, const std::function<void()>& callback) {
  try {
    callback();
  } catch (const std::exception& why) {
    context.line(log_level::error, std::string{"a callback has failed: "} + why.what());
  } catch (...) {
    context.line(log_level::error, "a callback has failed with an exception of unknown type");
  }
}

caller_handle spawn_caller(caf::actor_system& system, node_context context) {
  return spawn(system, std::move(context), caller_actor);
}

} // namespace troupe
