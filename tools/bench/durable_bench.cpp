// SPDX-License-Identifier: BSD-3-Clause
// `troupe bench durable`: callers add 1 to counters, and the sums are verified after a restart
// (docs/reference/benchmarks.md).
#include "actors/store/posix_file.hpp"
#include "node/api/api_server.hpp"
#include "node/cluster/cluster_client.hpp"
#include "node/cluster/worker.hpp"
#include "node/public/public_port.hpp"
#include "tools/bench/base64_bench.hpp"
#include "tools/bench/collections_bench.hpp"
#include "tools/bench/counter_load.hpp"
#include "tools/bench/counter_servers.hpp"
#include "tools/bench/flows_bench.hpp"
#include "tools/bench/http_load.hpp"
#include "tools/bench/message_pair.hpp"
#include "tools/bench/pgbench.hpp"
#include "tools/bench/public_bench.hpp"
#include "tools/bench/trouble_bench.hpp"
#include "tools/cli/commands.hpp"
#include "tools/cli/progress_line.hpp"

#include <boost/json.hpp>
#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <iostream>

namespace troupe::bench {
namespace {

call_tally call_over_http(const counter_server& server, const call_load& load) {
  call_tally tally;
  key_source keys{0, 1, load.keys, load.until()};
  post_all(
    server.ports, load.callers,
    [&] {
      const auto key = keys.next(bench_clock::now());
      return key.empty() ? key : server.prefix + key + (load.adds ? server.add : server.get);
    },
    [&](std::string_view body, duration taken) { tally.add(count_in(body), taken); },
    server.closes_idle_connections, load.is_idempotent ? post_style::idempotent : post_style::plain);
  return tally;
}

class durable_bench {
public:
  explicit durable_bench(const cli::durable_bench_options& options)
    : options_(options),
      lasts_(std::chrono::duration_cast<duration>(std::chrono::duration<double>{options.seconds})) {}

  void measure_http(const counter_system& system) try {
    const temporary_directory data;
    std::optional server{system.start(data.path())};
    const auto keys = std::min(system.keys, options_.keys);
    std::vector<call_load> loads{{64, keys}, {64, 1}, {1, keys}};
    if (system.name == troupe_counters.name)
      loads.push_back({.callers = 64, .keys = keys, .is_idempotent = true});
    const bool is_own_process = &system == &troupe_counters;
    measure(
      {system.name, system.store, "http", system.workers,
       is_own_process ? server->processes.front().pid() : 0},
      loads, [&](const call_load& load) { return call_over_http(*server, load); },
      [&] {
        server.reset();
        server = system.start(data.path());
      });
  } catch (const std::runtime_error& failure) {
    throw std::runtime_error{
      fmt::format("{} with the store {}: {}", system.name, system.store, failure.what())};
  }

  /// An empty `store` is the embedded one.
  void measure_process(const std::string& store) {
    const temporary_directory data;
    runtime shared;
    auto host = start_counters(shared, data.path(), store);
    const auto keys = options_.keys;
    measure(
      {"troupe", store.empty() ? "embedded" : "postgres", "process", 1, ::getpid()},
      {{1'024, keys}, {64, keys}, {1'024, 1}, {1, keys}},
      [&](const call_load& load) { return call_in_process<stored_counter>(durable::actors{*host}, load); },
      [&] {
        host = nullptr;
        host = start_counters(shared, data.path(), store);
      });
    if (store.empty())
      measure(
        {"troupe", "memory", "process"}, {{1'024, std::min<std::size_t>(keys, 10'000)}},
        [&](const call_load& load) { return call_in_process<memory_counter>(durable::actors{*host}, load); },
        [] {});
  }

  /// From a client in this process to a kind in memory on a worker. Each of Erlang's callers has one counter,
  /// so there are as many keys as callers.
  void measure_remote(const std::string& store) {
    const temporary_directory data;
    const auto server = troupe_workers(store, 1).start(data.path());
    runtime shared{0, cluster::configure};
    const auto client = cluster::client::connect(shared, data.path() + "/certificates",
                                                 server.workers.front().address("listen"));
    if (!client)
      throw std::runtime_error{client.error().text};
    measure(
      {"troupe", "memory", "tls"}, {{1'024, 1'024}, {64, 64}},
      [&](const call_load& load) { return call_in_process<memory_counter>((*client)->actors(), load); },
      [] {});
  }

  void measure_erlang() {
    message_pair nodes{erlang_member()};
    for (const std::size_t callers : {1'024U, 64U})
      add_run({"erlang", "memory", "tls"}, {callers, callers},
              nodes.ask(fmt::format("call {} {}", callers, lasts_ / std::chrono::milliseconds{1}),
                        lasts_ + std::chrono::minutes{1}),
              {});
  }

  void measure_pgbench() {
    const postgres_process server;
    for (const auto& load : {call_load{64, options_.keys}, {64, 1}, {1, options_.keys}}) {
      auto done = run_pgbench(server, load.callers, load.keys, options_.seconds);
      add_run({"pgbench", "postgres", "sql"}, load, done.calls_s, {std::move(done.times_ms)});
    }
  }

  duration lasts() const { return lasts_; }

  boost::json::array runs;

private:
  struct subject {
    std::string_view system;
    std::string_view store;
    std::string_view via;
    std::size_t workers = 1;
    pid_t process = 0; ///< The one whose memory is reported, if any.
  };

  void add_run(const subject& of, const call_load& load, double calls_s, call_tally tally) {
    const auto quantile = [&](double share) {
      return tally.times_ms.empty() ? boost::json::value{} : boost::json::value(tally.quantile_ms(share));
    };
    runs.push_back(boost::json::object{{"system", of.system},
                                       {"store", of.store},
                                       {"via", of.via},
                                       {"workers", of.workers},
                                       {"callers", load.callers},
                                       {"keys", load.keys},
                                       {"idempotent", load.is_idempotent},
                                       {"calls_s", calls_s},
                                       {"p50_ms", quantile(0.5)},
                                       {"p99_ms", quantile(0.99)}});
    if (of.process != 0)
      runs.back().as_object()["anonymous_mib"] = anonymous_mib(of.process);
  }

  /// The first load has the most keys. Each of these is called once before.
  void measure(const subject& of, const std::vector<call_load>& loads,
               const std::function<call_tally(const call_load&)>& call,
               const std::function<void()>& restart) {
    cli::progress_line progress{options_.json ? "" : fmt::format("{} by {}", of.system, of.via), 0};
    progress.show("the first call of each key");
    auto added = call(loads.front()).times_ms.size();
    for (auto load : loads) {
      progress.show(fmt::format("{} callers on {} keys", load.callers, load.keys));
      load.lasts = lasts_;
      const auto begun = bench_clock::now();
      auto tally = call(load);
      const auto count = tally.times_ms.size();
      added += count;
      const auto calls_s = static_cast<double>(count) / in_seconds(bench_clock::now() - begun);
      add_run(of, load, calls_s, std::move(tally));
    }
    progress.show("the sum after a restart");
    restart();
    if (const auto sum = call({64, loads.front().keys, std::nullopt, false}).sum;
        std::cmp_not_equal(sum, added))
      throw std::runtime_error{fmt::format("{} has answered {} calls, but counts {}", of.system, added, sum)};
  }

  const cli::durable_bench_options& options_;
  duration lasts_;
};

/// The median time to overwrite a page of a file and sync it.
double sync_ms() {
  const temporary_directory folder;
  const auto file = store::open_file(folder.path() + "/page", O_WRONLY | O_CREAT);
  const bytes page(4096, 1);
  call_tally tally;
  for (int i = 0; i < 200; ++i) {
    const auto begun = bench_clock::now();
    if (!file || ::pwrite(file->get(), page.data(), page.size(), 0) < 0 || ::fdatasync(file->get()) != 0)
      throw std::runtime_error{"cannot write to " + folder.path()};
    tally.add(0, bench_clock::now() - begun);
  }
  return tally.quantile_ms(0.5);
}

void print_durable_runs(const boost::json::array& runs, double sync) {
  constexpr std::string_view columns = "{:<9}{:<10}{:<9}{:>7}{:>9}{:>9}{:>11}{:>9}{:>9}{}\n";
  if (!runs.empty())
    std::cout << fmt::format(columns, "system", "store", "via", "workers", "callers", "keys", "calls/s",
                             "p50 ms", "p99 ms", "");
  for (const auto& run : runs) {
    const auto text = [&](const char* name) { return std::string_view{run.at(name).as_string()}; };
    const auto number = [&](const char* name, int digits) {
      return run.at(name).is_null() ? "-" : fmt::format("{:.{}f}", run.at(name).to_number<double>(), digits);
    };
    std::cout << fmt::format(columns, text("system"), text("store"), text("via"), number("workers", 0),
                             number("callers", 0), number("keys", 0), number("calls_s", 0),
                             number("p50_ms", 2), number("p99_ms", 2),
                             run.at("idempotent").as_bool() ? "  with idempotency keys" : "");
  }
  std::cout << fmt::format("a sync of the disk takes {:.2f} ms\n", sync);
}

} // namespace
} // namespace troupe::bench

namespace troupe::cli {

int run_bench_durable(const durable_bench_options& options) {
  bench::durable_bench all{options};
  const auto sync = bench::sync_ms();
  const auto has_part = [&](const char* part) {
    return options.only.empty() || std::ranges::count(options.only, part) > 0;
  };
  std::vector<std::string> left_out;
  if (has_part("embedded")) {
    all.measure_http(bench::troupe_counters);
    all.measure_process("");
    const auto rivals = options.rivals ? bench::rival_counters() : std::vector<bench::counter_system>{};
    for (const auto& rival : rivals.value_or(std::vector<bench::counter_system>{}))
      all.measure_http(rival);
    if (!rivals)
      left_out.push_back("workerd and Restate are left out: " + rivals.error().text);
  }
  if (has_part("postgres") && postgres_process::programs().empty()) {
    left_out.emplace_back("the runs with PostgreSQL are left out: install the package postgresql");
  } else if (has_part("postgres")) { // each server lives until the end of its statement
    for (const std::size_t workers : {1U, 3U})
      all.measure_http(bench::troupe_workers(postgres_process{}.url(), workers));
    all.measure_process(postgres_process{}.url());
    if (options.rivals)
      all.measure_pgbench();
  }
  if (has_part("remote")) {
    all.measure_remote(std::string{cluster::embedded_store});
    if (const auto missing = options.rivals ? bench::erlang_missing() : ""; !missing.empty())
      left_out.push_back("Erlang is left out: " + missing);
    else if (options.rivals)
      all.measure_erlang();
  }
  // Scripts find the other rows by their places.
  std::stable_partition(all.runs.begin(), all.runs.end(),
                        [](const auto& run) { return !run.at("idempotent").as_bool(); });
  const auto trouble = !options.only.empty() && has_part("trouble")
                         ? bench::measure_trouble(options.keys, all.lasts())
                         : boost::json::object{};
  const auto collections = !options.only.empty() && has_part("collections")
                             ? bench::measure_collections(options.keys, all.lasts())
                             : boost::json::object{};
  const auto flows = has_part("flows")
                       ? bench::measure_flows(all.lasts(), options.rivals, options.json, left_out)
                       : boost::json::array{};
  const auto sleeping = !options.only.empty() && has_part("sleeping")
                          ? bench::measure_sleeping(10 * options.keys, all.lasts())
                          : boost::json::object{};
  boost::json::object port;
  if (!options.only.empty() && has_part("public")) {
    port = bench::measure_public(options.keys, all.lasts());
    bench::measure_base64(options.rivals, port);
  }
  if (options.json) {
    std::cout << boost::json::object{{"runs", all.runs},   {"sync_ms", sync},
                                     {"trouble", trouble}, {"collections", collections},
                                     {"flows", flows},     {"sleeping", sleeping},
                                     {"public", port}}
              << '\n';
  } else {
    bench::print_durable_runs(all.runs, sync);
    bench::print_flows(flows);
    for (const auto* figures : {&trouble, &collections, &sleeping, &std::as_const(port)})
      for (const auto& each : *figures)
        std::cout << fmt::format("{:<21}{:>11.2f}\n", each.key_c_str(), each.value().to_number<double>());
  }
  for (const auto& line : left_out)
    complain("bench durable: " + line);
  return left_out.empty() || !options.rivals ? exit_ok : exit_partial;
}

int run_bench_durable_node(const std::string& folder) {
  runtime shared;
  const auto host = bench::start_counters(shared, folder, "", bench::public_settings_of(folder));
  const auto api = api_server::start(shared, {host.get()}, {"127.0.0.1:0", ""});
  if (!api)
    return fail("bench durable-node", api.error().text);
  const auto port = public_port::start(*host);
  if (!port)
    return fail("bench durable-node", port.error().text);
  const auto url = (*api)->url();
  std::cout << "port " << url.substr(url.rfind(':') + 1) << std::endl;
  if (*port)
    std::cout << "public " << (*port)->url() << std::endl;
  std::cin.ignore(std::numeric_limits<std::streamsize>::max());
  return exit_ok;
}

} // namespace troupe::cli
