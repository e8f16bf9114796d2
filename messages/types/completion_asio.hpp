// SPDX-License-Identifier: BSD-3-Clause
// Lets a function that takes a callback take any completion token of Asio instead: a callback, `use_future`,
// `use_awaitable`, `deferred` and so on. It includes little of Asio, and nothing that does I/O.
#pragma once

#include <utility> // before Asio, which forgets it in some versions

#include <boost/asio/associated_executor.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/dispatch.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>

#include <memory>

namespace troupe {

/// Matches the executor of an `io_context`, a pool or a strand, also inside an `any_io_executor`. It excludes
/// the executor of `use_future`, as posting to that would start Asio's own pool of threads.
template <class Executor>
concept queueing_executor = requires(const Executor& executor) { executor.running_in_this_thread(); } ||
                            requires(const Executor& executor) { executor.target_type(); };

/// Calls `start` with a copyable callback, which must then be called once with the `Result`, on any thread.
/// The token's handler runs on its own executor, which does not run out of work meanwhile. One without an
/// executor runs at once.
template <class Result, class Token, class Start>
auto complete_with(Token&& token, Start start) {
  namespace asio = boost::asio;
  auto initiation = []<class Handler>(Handler handler, Start begin) {
    if constexpr (std::is_same_v<asio::associated_executor_t<Handler>, asio::system_executor> &&
                  std::is_copy_constructible_v<Handler>) {
      begin(std::move(handler));
    } else {
      auto work = asio::make_work_guard(asio::get_associated_executor(handler));
      begin([waiting = std::make_shared<std::pair<Handler, decltype(work)>>(std::move(handler),
                                                                            std::move(work))](Result result) {
        auto [finish, guard] = std::move(*waiting);
        const auto executor = guard.get_executor();
        auto complete = [run = std::move(finish), value = std::move(result)]() mutable {
          std::move(run)(std::move(value));
        };
        // A call can fail before `start` returns. If the handler ran at once and called again, the calls
        // would nest until the stack overflows.
        if constexpr (queueing_executor<decltype(executor)>)
          asio::post(executor, std::move(complete));
        else
          asio::dispatch(executor, std::move(complete));
      });
    }
  };
  return asio::async_initiate<Token, void(Result)>(initiation, token, std::move(start));
}

} // namespace troupe
