// SPDX-License-Identifier: BSD-3-Clause
// The callers of `troupe bench durable`, and the node whose counters they call. The functions block.
#pragma once

#include "actors/durable/api/actors.hpp"
#include "node/node.hpp"
#include "tools/bench/counter_kinds.hpp"
#include "tools/bench/flows_bench.hpp"

#include <algorithm>
#include <fstream>
#include <latch>

namespace troupe::bench {

using bench_clock = std::chrono::steady_clock;

inline std::vector<durable::kind> node_kinds() {
  return with_flow_kinds(durable::kinds<stored_counter, memory_counter, troublemaker, indexed_counter,
                                        follower, collector, open_counter>);
}

inline std::unique_ptr<node> start_counters(runtime& shared, const std::string& folder,
                                            const std::string& store = {},
                                            decltype(node_config::services) settings = {}) {
  node::options options{.kinds = node_kinds()};
  options.config.services = std::move(settings);
  options.config.data = folder + "/troupe";
  options.config.services["durable.store"] = store;
  auto started = node::start(shared, std::move(options));
  if (!started)
    throw std::runtime_error{started.error().text};
  return *std::move(started);
}

inline double anonymous_mib(pid_t process) {
  std::ifstream status{"/proc/" + std::to_string(process) + "/status"};
  for (std::string word; status >> word;)
    if (double kib = 0; word == "RssAnon:" && status >> kib)
      return kib / 1'024;
  throw std::runtime_error{"the server has ended"};
}

/// Chooses the keys of one caller's calls: those of a range once each, or random ones until a time.
class key_source {
public:
  key_source(std::size_t first, std::size_t step, std::size_t keys,
             std::optional<bench_clock::time_point> until)
    : next_(first), step_(step), keys_(keys), until_(until), rng_(first) {}

  /// Empty at the end.
  std::string next(bench_clock::time_point now) {
    if (until_ ? now >= *until_ : next_ >= keys_)
      return {};
    return "k" + std::to_string(until_ ? rng_.below(keys_) : std::exchange(next_, next_ + step_));
  }

private:
  std::size_t next_;
  std::size_t step_;
  std::size_t keys_;
  std::optional<bench_clock::time_point> until_;
  random_stream rng_;
};

struct call_load {
  std::size_t callers;
  std::size_t keys;
  std::optional<duration> lasts = std::nullopt; ///< nothing: each key is called once
  bool adds = true;
  bool is_idempotent = false; ///< only over HTTP

  std::optional<bench_clock::time_point> until() const {
    return lasts ? std::optional{bench_clock::now() + *lasts} : std::nullopt;
  }
};

struct call_tally {
  std::vector<float> times_ms;
  std::int64_t sum = 0; ///< The sum of the counts that the calls have returned.

  void add(std::int64_t answer, duration taken) {
    sum += answer;
    times_ms.push_back(std::chrono::duration<float, std::milli>{taken}.count());
  }
  double quantile_ms(double share) {
    const auto at =
      times_ms.begin() + static_cast<std::ptrdiff_t>(share * static_cast<double>(times_ms.size() - 1));
    std::ranges::nth_element(times_ms, at);
    return *at;
  }
};

template <class Kind>
struct process_caller {
  durable::actors actors;
  key_source keys;
  bool adds;
  std::latch* finished;
  call_tally tally = {};
  std::string error = {};
  bench_clock::time_point begun = {};

  void call_next(bench_clock::time_point now) {
    auto key = error.empty() ? keys.next(now) : "";
    if (key.empty())
      return finished->count_down();
    begun = now;
    const auto answered = [this](const expected<CountT, durable::call_error>& count) {
      const auto ended = bench_clock::now();
      count ? tally.add(count->value, ended - begun) : void(error = count.error().text);
      call_next(ended);
    };
    const auto counter = actors.at<Kind>(std::move(key));
    adds ? counter.ask(AddT{}, std::chrono::minutes{1}, answered)
         : counter.ask(GetT{}, std::chrono::minutes{1}, answered);
  }
};

template <class Kind>
call_tally call_in_process(const durable::actors& actors, const call_load& load) {
  std::latch finished{static_cast<std::ptrdiff_t>(load.callers)};
  std::vector<process_caller<Kind>> callers;
  for (std::size_t i = 0; i < load.callers; ++i)
    callers.push_back({actors, {i, load.callers, load.keys, load.until()}, load.adds, &finished});
  for (auto& caller : callers)
    caller.call_next(bench_clock::now());
  finished.wait();
  call_tally all;
  for (const auto& caller : callers) {
    if (!caller.error.empty())
      throw std::runtime_error{"a call has failed: " + caller.error};
    all.sum += caller.tally.sum;
    all.times_ms.insert(all.times_ms.end(), caller.tally.times_ms.begin(), caller.tally.times_ms.end());
  }
  return all;
}

} // namespace troupe::bench
