// SPDX-License-Identifier: BSD-3-Clause
// How an actor gets an answer from another one without a request of CAF, which needs a timer and is slow to
// compile. The answer is a message to the actor that has asked, and only that actor runs the code that waits
// for it (docs/decisions/0023-file-services.md).
#pragma once

#include "actors/runtime/shell/caller.hpp"
#include "actors/runtime/sure_answer.hpp"
#include "messages/types/expected.hpp"

#include <memory>

namespace troupe {

/// An actor that can wait for answers. Its behaviour must have `resumes`.
using asker = handle<takes<resume>>;
inline constexpr auto resumes = [](const resume& answer) { answer.run(); };

/// The error of work that was lost, as an actor has restarted.
template <class Error>
unexpected<Error> lost() {
  if constexpr (std::is_enum_v<Error>)
    return unexpected(Error::restarted);
  else if constexpr (requires(Error error) { error.status; })
    return unexpected(Error{503, job_was_lost});
  else
    return unexpected(Error{job_was_lost});
}

/// Gives one answer, an expected<>. If the last copy is gone before that, the answer is lost(). Any thread.
template <class Result>
class reply_promise {
public:
  reply_promise() = default; ///< nobody waits
  reply_promise(const asker& to, std::function<void(Result)> then)
    : once_(std::make_shared<sure_answer<Result>>(
        [to, then = std::move(then)](Result result) mutable {
          post(to, resume{[then = std::move(then), result = std::move(result)]() mutable {
                 then(std::move(result));
               }});
        },
        lost<typename Result::error_type>())) {}

  explicit operator bool() const { return once_ != nullptr; }
  void operator()(Result result) const {
    if (once_)
      once_->end(std::move(result));
  }

private:
  std::shared_ptr<sure_answer<Result>> once_;
};

/// Wraps the callback of an embedder. It is called once, even if the node stops first, and its exceptions are
/// only logged.
template <class Result>
std::function<void(Result)> guarded(const node_context& context, std::function<void(Result)> callback) {
  const auto once = std::make_shared<sure_answer<Result>>(
    [context, callback = std::move(callback)](Result result) {
      run_guarded(context, [&] { callback(std::move(result)); });
    },
    lost<typename Result::error_type>());
  return [once](Result result) { once->end(std::move(result)); };
}

} // namespace troupe
