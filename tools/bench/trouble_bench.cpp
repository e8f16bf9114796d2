// SPDX-License-Identifier: BSD-3-Clause
#include "tools/bench/trouble_bench.hpp"

#include "tools/bench/counter_load.hpp"
#include "tools/bench/counter_servers.hpp"
#include "tools/bench/http_load.hpp"
#include "tools/bench/queue_bench.hpp"
#include "tools/process/pause.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

namespace troupe::bench {
namespace {

constexpr std::size_t blocked_handlers = 8;
constexpr std::size_t hanging_tasks = 1'000;

/// Sends the message to so many troublemakers, and waits for their answers.
void tell_troublemakers(const durable::actors& actors, std::size_t count, const auto& message) {
  constexpr std::size_t batch = 2'048;
  for (std::size_t first = 0; first < count; first += batch) {
    const auto size = std::min(batch, count - first);
    std::latch answered{static_cast<std::ptrdiff_t>(size)};
    std::atomic<bool> has_failed{false};
    for (auto key = first; key < first + size; ++key)
      actors.at<troublemaker>(std::to_string(key))
        .ask(message, std::chrono::minutes{1}, [&](const auto& answer) {
          if (!answer)
            has_failed = true;
          answered.count_down();
        });
    answered.wait();
    if (has_failed)
      throw std::runtime_error{"a call of a troublemaker has failed"};
  }
}

/// Measures the rate of calls before, while and after other actors block.
void measure_blocking(std::size_t keys, duration lasts, boost::json::object& trouble) {
  const temporary_directory data;
  runtime shared;
  const auto host =
    start_counters(shared, data.path(), "", {{"durable.task_threads", std::uint64_t{hanging_tasks}}});
  const durable::actors actors{*host};
  const auto rate = [&] {
    const auto begun = bench_clock::now();
    const auto calls = call_in_process<stored_counter>(actors, {64, keys, lasts}).times_ms.size();
    return static_cast<double>(calls) / in_seconds(bench_clock::now() - begun);
  };
  call_in_process<stored_counter>(actors, {64, keys});
  const auto calm_before = rate();
  tell_troublemakers(actors, hanging_tasks, StartT{});
  for (std::size_t key = 0; key < blocked_handlers; ++key)
    actors.at<troublemaker>(std::to_string(key)).ask(BlockT{}, std::chrono::hours{1}, [](const auto&) {});
  await("blocking", [] { return troublemaker::blocked == blocked_handlers + hanging_tasks; });
  trouble["blocked_calls_s"] = rate();
  troublemaker::is_released = true;
  troublemaker::is_released.notify_all();
  // The store gets slower as it fills, so the calm rate is taken on both sides of the blocked one.
  call_in_process<stored_counter>(actors, {64, keys});
  trouble["calm_calls_s"] = (calm_before + rate()) / 2;
}

/// Measures the calls and the memory of a server that starts with an overdue timer in each of many actors.
void measure_overdue(std::size_t timers, boost::json::object& trouble) {
  std::optional<temporary_directory> data;
  // No timer may fire before the node has stopped, so a slow machine begins anew with later ones.
  for (duration delay = std::chrono::microseconds{1'000'000 + 40 * timers};; delay *= 2) {
    const auto due = std::chrono::system_clock::now() + delay;
    {
      runtime shared;
      const auto host = start_counters(shared, data.emplace().path());
      tell_troublemakers(durable::actors{*host}, timers,
                         RemindT{.at_ms = due.time_since_epoch() / std::chrono::milliseconds{1}});
    }
    if (const auto left = due - std::chrono::system_clock::now(); left > duration::zero()) {
      pause(std::chrono::ceil<std::chrono::milliseconds>(left));
      break;
    }
  }

  const auto begun = bench_clock::now();
  auto server = troupe_counters.start(data->path());
  call_tally tally;
  double memory_mib = 0;
  // The timers that were set last fire last. Their actors are asked until each has counted its timer.
  auto key = timers - std::min<std::size_t>(timers, 1'000);
  post_all(
    server.ports, 1,
    [&] { return key < timers ? fmt::format("/api/v1/durable/troublemaker/{}/Get", key) : ""; },
    [&](std::string_view body, duration taken) {
      tally.add(0, tally.times_ms.empty() ? bench_clock::now() - begun : taken);
      memory_mib = std::max(memory_mib, anonymous_mib(server.processes.front().pid()));
      key += body.find('1') == std::string_view::npos ? 0U : 1U;
    });
  trouble["overdue_timers"] = timers;
  trouble["catch_up_s"] = in_seconds(bench_clock::now() - begun);
  trouble["slowest_call_ms"] = tally.quantile_ms(1);
  trouble["anonymous_mib"] = memory_mib;
}

} // namespace

boost::json::object measure_trouble(std::size_t keys, duration lasts) {
  boost::json::object trouble;
  measure_blocking(keys, lasts, trouble);
  measure_overdue(100 * keys, trouble);
  measure_queues(10 * keys, trouble);
  return trouble;
}

} // namespace troupe::bench
