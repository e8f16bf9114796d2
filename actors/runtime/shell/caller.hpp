// SPDX-License-Identifier: BSD-3-Clause
// An actor that sends requests for callers outside the actor system. It runs the functions that it receives,
// and gets the answers. Each node has one, which outlives restarts of the node's other actors.
#pragma once

#include "actors/runtime/shell/spawn.hpp"

#include <functional>

namespace troupe {

/// The answer to something that an actor has asked for, with what that actor does next (promise.hpp).
struct resume {
  std::function<void()> run;
};
struct call;
using caller_handle = handle<takes<call>, takes<resume>>;

struct call {
  std::function<void(caller_handle::pointer self)> run; ///< must not block
};

caller_handle spawn_caller(caf::actor_system& system, node_context context);

/// Runs code of a user. Its exceptions are logged, and go no further.
void run_guarded(const node_context& context, const std::function<void()>& callback);

/// Sends a request from outside the actor system. Calls `then` with the answer, or `failed` with the error,
/// on a thread of the system.
template <class Answer, class Handle, class Question, class Then, class Failed>
void request_from(const caller_handle& caller, const Handle& to, duration within, Question question,
                  Then then, Failed failed) {
  post(caller, call{[=, question = std::move(question)](caller_handle::pointer self) {
         request(self, to, within, question)
           .then([then](const Answer& answer) { then(answer); },
                 [failed](const caf::error& failure) { failed(cause_of(failure).text); });
       }});
}

} // namespace troupe
