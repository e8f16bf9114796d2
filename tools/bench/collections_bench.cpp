// SPDX-License-Identifier: BSD-3-Clause
#include "tools/bench/collections_bench.hpp"

#include "tools/bench/counter_load.hpp"
#include "tools/bench/counter_servers.hpp"
#include "tools/bench/http_load.hpp"
#include "tools/bench/pgbench.hpp"
#include "tools/cli/progress_line.hpp"
#include "tools/process/pause.hpp"
#include "transport/address/interfaces.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <ctime>
#include <future>

namespace troupe::bench {
namespace {

constexpr std::chrono::minutes collections_patience{1};

/// A node in this process, with a store of its own.
struct bench_host {
  std::string store = {};
  temporary_directory data = {};
  runtime shared{};
  std::unique_ptr<node> host = start_counters(shared, data.path(), store);
  durable::actors actors{*host};

  template <class Answer>
  static Answer wait_for(const auto& begin) {
    const auto promise = std::make_shared<std::promise<expected<Answer, durable::call_error>>>();
    auto future = promise->get_future();
    begin([promise](const expected<Answer, durable::call_error>& answer) { promise->set_value(answer); });
    auto answer = future.get();
    if (!answer)
      throw std::runtime_error{"a call has failed: " + answer.error().text};
    return *std::move(answer);
  }
  template <class Message>
  auto ask(const Message& message) const {
    return wait_for<durable::answer_of<collector, Message>>(
      [&](auto done) { actors.at<collector>("k0").ask(message, collections_patience, done); });
  }
  /// Returns the time of the slowest call.
  double fill_to(std::size_t entries) const {
    call_tally calls;
    for (std::int64_t size = ask(CountT{}).value; std::cmp_less(size, entries);) {
      const auto begun = bench_clock::now();
      size = ask(CountT{std::min<std::int64_t>(500, static_cast<std::int64_t>(entries) - size)}).value;
      calls.add(0, bench_clock::now() - begun);
    }
    return calls.quantile_ms(1);
  }
  template <class Kind>
  double rate(const call_load& load) const {
    const auto begun = bench_clock::now();
    const auto count = call_in_process<Kind>(actors, load).times_ms.size();
    return static_cast<double>(count) / in_seconds(bench_clock::now() - begun);
  }
};

/// A bulk load leaves the store with compactions to do, which would slow down whatever is measured next.
void wait_until_quiet() {
  for (const auto until = bench_clock::now() + 10 * collections_patience; bench_clock::now() < until;) {
    const auto before = std::clock();
    pause(std::chrono::milliseconds{500});
    if (std::clock() - before < CLOCKS_PER_SEC / 8)
      return;
  }
}

void measure_entries(std::size_t keys, duration lasts, boost::json::object& figures) {
  const bench_host one;
  one.fill_to(keys);
  figures["small_map_reads_s"] = one.rate<collector>({64, 1, lasts, false});
  figures["slowest_fill_ms"] = one.fill_to(100 * keys);
  wait_until_quiet();
  figures["large_map_reads_s"] = one.rate<collector>({64, 1, lasts, false});
  figures["one_counter_s"] = one.rate<stored_counter>({64, 1, lasts});
  figures["appends_s"] = one.rate<collector>({64, 1, lasts});
  figures["anonymous_mib"] = anonymous_mib(::getpid());
}

double deliveries_per_second(std::size_t keys) {
  const bench_host one;
  one.fill_to(keys);
  const auto begun = bench_clock::now();
  for (one.ask(StartT{}); follower::deliveries < keys; pause(std::chrono::milliseconds{1}))
    if (bench_clock::now() - begun > 10 * collections_patience)
      throw std::runtime_error{"some followers have not got the message"};
  return static_cast<double>(keys) / in_seconds(bench_clock::now() - begun);
}

template <class Kind>
double counts_per_second(std::size_t keys, duration lasts) {
  const bench_host one;
  one.rate<Kind>({1'024, keys});
  return one.rate<Kind>({64, keys, lasts});
}

/// Returns the median time of the first 100 pages.
double query_page_ms(const std::string& store, std::size_t actors) {
  const bench_host one{store};
  one.rate<indexed_counter>({1'024, actors});
  call_tally pages;
  durable::query<std::int64_t> wanted{.is = 1};
  do {
    const auto begun = bench_clock::now();
    const auto found = bench_host::wait_for<durable::found_keys>([&](auto done) {
      one.actors.find<indexed_counter>(indexed_counter::by_value, wanted, collections_patience, done);
    });
    pages.add(std::ssize(found.keys), bench_clock::now() - begun);
    wanted.after = found.next;
  } while (!wanted.after.empty() && pages.times_ms.size() < 100);
  if (std::cmp_not_equal(pages.sum, std::min<std::size_t>(actors, 10'000)))
    throw std::runtime_error{fmt::format("the queries have found {} actors", pages.sum)};
  return pages.quantile_ms(0.5);
}

void measure_readers(std::size_t count, boost::json::object& figures) {
  transport::raise_descriptor_limit(2 * count);
  const temporary_directory data;
  const auto server = troupe_counters.start(data.path());
  const std::string actor = "/api/v1/durable/collector/k0";
  event_readers readers;
  std::size_t last = 0;
  const auto append = [&](std::size_t entries, bool counts_call) {
    call_tally delays;
    post_all(
      server.ports, 1, [&] { return delays.times_ms.size() < entries ? actor + "/Add" : ""; },
      [&](std::string_view, duration taken) {
        const auto answered = bench_clock::now();
        readers.wait_for(fmt::format("-{}\n", ++last));
        delays.add(0, bench_clock::now() - answered + (counts_call ? taken : duration::zero()));
      });
    return delays;
  };
  const auto add_reader = [&] {
    readers.add(server.ports.front(), fmt::format("{}/_logs/log?after={}", actor, last));
  };
  add_reader();
  figures["one_reader_ms"] = append(200, false).quantile_ms(0.5);
  const auto before = anonymous_mib(server.processes.front().pid());
  for (std::size_t i = 1; i < count; ++i)
    add_reader();
  figures["all_readers_ms"] = append(20, true).quantile_ms(1);
  figures["reader_kib"] =
    1'024 * (anonymous_mib(server.processes.front().pid()) - before) / static_cast<double>(count);
}

} // namespace

boost::json::object measure_collections(std::size_t keys, duration lasts) {
  boost::json::object figures;
  cli::progress_line progress{"bench durable", 0};
  progress.show("a large map and log");
  measure_entries(keys, lasts, figures);
  progress.show("followers and readers");
  figures["deliveries_s"] = deliveries_per_second(keys);
  measure_readers(std::clamp<std::size_t>(keys / 10, 1, 10'000), figures);
  progress.show("indexes");
  figures["counters_s"] = counts_per_second<stored_counter>(keys, lasts);
  figures["indexed_counters_s"] = counts_per_second<indexed_counter>(keys, lasts);
  figures["page_ms"] = query_page_ms("", 10 * keys);
  if (!postgres_process::programs().empty())
    figures["postgres_page_ms"] = query_page_ms(postgres_process{}.url(), 10 * keys);
  return figures;
}

} // namespace troupe::bench
