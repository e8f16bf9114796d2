// SPDX-License-Identifier: BSD-3-Clause
#include "tools/bench/flows_bench.hpp"

#include "actors/durable/store/embedded_store.hpp"
#include "actors/durable/store_check.hpp"
#include "tools/bench/counter_load.hpp"
#include "tools/bench/counter_servers.hpp"
#include "tools/bench/http_load.hpp"
#include "tools/cli/progress_line.hpp"
#include "tools/process/pause.hpp"
#include "tools/process/postgres_process.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <iostream>

namespace troupe::bench {
namespace {

constexpr int tasks_of_a_flow = 3;
constexpr std::size_t many_flow_callers = 64;

struct adder {
  static constexpr auto kind = "adder";
  using takes = durable::messages<StartT>;
  using tasks = durable::messages<CountT>;
  CountT state;

  static durable::waits<CountT> on(StartT, durable::flow<adder>& flow) {
    CountT count;
    for (int i = 0; i < tasks_of_a_flow; ++i) {
      auto added = flow.start(count);
      co_await added;
      count = added.get();
    }
    co_return count;
  }
  static CountT run(const CountT& count, durable::task&) { return {count.value + 1}; }
};

struct sleeper {
  static constexpr auto kind = "sleeper";
  using takes = durable::messages<StartT, GetT>;
  CountT state;

  static durable::waits<> on(StartT, durable::flow<sleeper>& flow) {
    flow.with("count", [](sleeper& self, durable::turn&) { ++self.state.value; });
    auto month = flow.sleep(std::chrono::days{30});
    co_await month;
  }
  CountT on(const GetT&, durable::turn&) const { return state; }
};

void require_count(std::string_view body, std::int64_t wanted) {
  if (count_in(body) != wanted)
    throw std::runtime_error{fmt::format("the answer is {} instead of {}", body, wanted)};
}

void add_flow_rows(const counter_system& system, duration lasts, bool is_quiet,
                   boost::json::array& rows) try {
  cli::progress_line progress{is_quiet ? "" : fmt::format("flows of {}", system.name), 0};
  progress.show("warming up");
  const temporary_directory data;
  const auto server = system.start(data.path());
  std::size_t flows = 0;
  const auto new_path = [&]() -> std::string {
    ++flows;
    return system.name == troupe_counters.name ? fmt::format("/api/v1/durable/adder/k{}/Start", flows)
                                               : "/adder/run";
  };
  const auto row_for = [&](std::size_t callers) {
    call_tally tally;
    const auto begun = bench_clock::now();
    post_all(
      server.ports, callers,
      [&] { return tally.times_ms.empty() || bench_clock::now() < begun + lasts ? new_path() : ""; },
      [&](std::string_view body, duration taken) {
        require_count(body, tasks_of_a_flow);
        tally.add(0, taken);
      });
    return boost::json::object{
      {"system", system.name},
      {"store", system.store},
      {"callers", callers},
      {"flows_s", static_cast<double>(tally.times_ms.size()) / in_seconds(bench_clock::now() - begun)},
      {"p50_ms", tally.quantile_ms(0.5)}};
  };
  // Without this run, the rivals would be timed while they compile their code and open their connections.
  row_for(many_flow_callers);
  for (const auto callers : {std::size_t{1}, many_flow_callers}) {
    progress.show(fmt::format("{} at a time", callers));
    rows.push_back(row_for(callers));
  }
} catch (const std::runtime_error& failure) {
  throw std::runtime_error{
    fmt::format("flows of {} with the store {}: {}", system.name, system.store, failure.what())};
}

/// Does the work of `durable check`, which must find so many flows and no fault.
void check_sleepers(const std::filesystem::path& data, std::size_t flows) {
  const auto records = durable::view_embedded_store(data / durable::embedded_store_folder);
  if (!records)
    throw std::runtime_error{records.error().text};
  const auto report = durable::check_store(node_kinds(), **records, [](std::size_t) {});
  if (!report)
    throw std::runtime_error{report.error().text};
  if (!report->refusals.empty() || !report->failures.empty() || !report->lacking.empty())
    throw std::runtime_error{"the sleeping flows do not pass `durable check`"};
  if (const auto found = report->kinds.at(sleeper::kind).flows; found != flows)
    throw std::runtime_error{fmt::format("{} flows have begun, but the store has {}", flows, found)};
}

} // namespace

std::vector<durable::kind> with_flow_kinds(std::vector<durable::kind> others) {
  const std::vector<durable::kind> own = durable::kinds<adder, sleeper>;
  others.insert(others.end(), own.begin(), own.end());
  return others;
}

boost::json::array measure_flows(duration lasts, bool with_rivals, bool is_quiet,
                                 std::vector<std::string>& left_out) {
  boost::json::array rows;
  const auto add_rival = [&](const char* name, const expected<counter_system, explained>& system) {
    if (system)
      add_flow_rows(*system, lasts, is_quiet, rows);
    else
      left_out.push_back(fmt::format("the flows of {} are left out: {}", name, system.error().text));
  };
  add_flow_rows(troupe_counters, lasts, is_quiet, rows);
  if (postgres_process::programs().empty()) {
    left_out.push_back(fmt::format("the flows with PostgreSQL{} are left out: install the package postgresql",
                                   with_rivals ? " and those of DBOS" : ""));
  } else { // Each server lives until the end of its statement.
    add_flow_rows(troupe_workers(postgres_process{}.url(), 1), lasts, is_quiet, rows);
    if (with_rivals)
      add_rival("DBOS", dbos_flows(postgres_process{}.url()));
  }
  if (with_rivals) {
    add_rival("Restate", restate_flows());
    add_rival("Temporal", temporal_flows());
  }
  return rows;
}

void print_flows(const boost::json::array& rows) {
  if (!rows.empty())
    std::cout << fmt::format("{:<9}{:<10}{:>9}{:>11}{:>9}\n", "system", "store", "callers", "flows/s",
                             "p50 ms");
  for (const auto& row : rows)
    std::cout << fmt::format("{:<9}{:<10}{:>9}{:>11.1f}{:>9.2f}\n", row.at("system").as_string().c_str(),
                             row.at("store").as_string().c_str(), row.at("callers").as_uint64(),
                             row.at("flows_s").as_double(), row.at("p50_ms").as_double());
}

boost::json::object measure_sleeping(std::size_t flows, duration lasts) {
  const temporary_directory data;
  std::optional server{troupe_counters.start(data.path())};
  const auto memory_mib = [&] { return anonymous_mib(server->processes.front().pid()); };
  const auto paths = [](std::size_t count, const char* message) {
    return [count, message, key = std::size_t{0}]() mutable {
      return key < count ? fmt::format("/api/v1/durable/sleeper/k{}/{}", key++, message) : "";
    };
  };
  post_all(
    server->ports, many_flow_callers, paths(flows, "Start"), [](std::string_view, duration) {}, false,
    post_style::async);
  boost::json::object figures{{"flows", flows}, {"anonymous_before_mib", memory_mib()}};
  server.reset();

  const auto restarted = bench_clock::now();
  server = troupe_counters.start(data.path());
  post_all(server->ports, 1, paths(1, "Get"),
           [](std::string_view body, duration) { require_count(body, 1); });
  figures["restart_ms"] = 1'000 * in_seconds(bench_clock::now() - restarted);
  // One look at the memory would miss what the server loads after its first answer.
  auto most_mib = memory_mib();
  for (const auto until = bench_clock::now() + lasts; bench_clock::now() < until;) {
    pause(std::chrono::milliseconds{20});
    most_mib = std::max(most_mib, memory_mib());
  }
  figures["anonymous_after_mib"] = most_mib;
  server.reset();

  const auto checked = bench_clock::now();
  check_sleepers(data.path() + "/troupe", flows);
  figures["check_flows_s"] = static_cast<double>(flows) / in_seconds(bench_clock::now() - checked);
  return figures;
}

} // namespace troupe::bench
