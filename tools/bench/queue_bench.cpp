// SPDX-License-Identifier: BSD-3-Clause
#include "tools/bench/queue_bench.hpp"

#include "tools/bench/counter_load.hpp"
#include "tools/bench/counter_servers.hpp"
#include "tools/process/pause.hpp"

namespace troupe::bench {
namespace {

using namespace std::chrono_literals;

constexpr std::uint32_t queue_places = 5;
constexpr std::size_t tasks_of_a_call = 10;

struct queuer {
  static constexpr auto kind = "queuer";
  using takes = durable::messages<AddT, StartT, GetT>;
  using tasks = durable::messages<AddT, BlockT>;
  CountT state;
  static inline std::atomic<bool> is_open, is_exceeded, is_cancellable;
  static inline std::atomic<std::size_t> running, ended;

  void on(const AddT& work, durable::turn& current) const {
    for (std::size_t i = 0; i < tasks_of_a_call; ++i)
      current.start(work, {}, {.at_once = {"bench", queue_places}});
  }
  static void run(const AddT&, durable::task&) {
    if (++running > queue_places)
      is_exceeded = true;
    is_open.wait(false);
    --running;
    ++ended;
  }

  static durable::waits<> on(StartT, durable::flow<queuer>& flow) {
    const auto work = flow.start(BlockT{}, {.may_cancel = true});
    co_await work;
  }
  void on(const GetT&, durable::turn& current) const { current.cancel_flows<StartT>(); }
  static void run(const BlockT&, durable::task& current) {
    for (is_cancellable = true; !current.should_stop();)
      pause(1ms);
    is_cancellable = false;
  }
};

void tell_queuer(const durable::actors& actors, std::size_t key, const auto& message) {
  std::latch answered{1};
  std::string failure;
  actors.at<queuer>(std::to_string(key)).ask(message, 1min, [&](const auto& answer) {
    failure = answer ? "" : answer.error().text;
    answered.count_down();
  });
  answered.wait();
  if (!failure.empty())
    throw std::runtime_error{failure};
}

/// Returns the longest time from a call that cancels a flow until its running task has noticed that.
double slowest_cancellation_ms(const durable::actors& actors) {
  duration slowest{};
  for (std::size_t key = 0; key < 20; ++key) {
    actors.at<queuer>(std::to_string(key)).ask(StartT{}, 1min, [](const auto&) {});
    await("a task", [] { return queuer::is_cancellable.load(); });
    const auto begun = bench_clock::now();
    tell_queuer(actors, key, GetT{});
    while (queuer::is_cancellable)
      pause(1ms);
    slowest = std::max<duration>(slowest, bench_clock::now() - begun);
  }
  return 1'000 * in_seconds(slowest);
}

void measure_queue(std::size_t calls, const std::string& name, boost::json::object& figures) {
  const temporary_directory data;
  runtime shared;
  node::options options{.kinds = durable::kinds<queuer>};
  options.config.data = data.path() + "/troupe";
  const auto host = node::start(shared, std::move(options));
  if (!host)
    throw std::runtime_error{host.error().text};
  const durable::actors actors{**host};
  queuer::is_open = false;
  queuer::ended = 0;
  for (std::size_t key = 0; key < calls; ++key)
    tell_queuer(actors, key, AddT{});
  figures["cancel_ms"] = slowest_cancellation_ms(actors);

  const auto tasks = calls * tasks_of_a_call;
  const auto begun = bench_clock::now();
  queuer::is_open = true;
  queuer::is_open.notify_all();
  for (std::size_t seen = 0; seen < tasks; seen = queuer::ended)
    await("the next task", [seen] { return queuer::ended > seen; });
  figures[name] = static_cast<double>(tasks) / in_seconds(bench_clock::now() - begun);
  if (queuer::is_exceeded)
    throw std::runtime_error{"more tasks have run at once than their limit allows"};
}

} // namespace

void measure_queues(std::size_t tasks, boost::json::object& figures) {
  measure_queue(std::max<std::size_t>(1, tasks / 100 / tasks_of_a_call), "short_queue_tasks_s", figures);
  measure_queue(tasks / tasks_of_a_call, "long_queue_tasks_s", figures);
}

} // namespace troupe::bench
