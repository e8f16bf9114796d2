// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/processes/store_cluster.hpp"

#include "node/cluster/cluster_file.hpp"
#include "tools/lab/run/drawn_time.hpp"
#include "tools/lab/scenario/scenario_names.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>

namespace troupe::lab {
namespace {

bool works_with_store(fault_kind kind) {
  using enum fault_kind;
  constexpr std::array known{partition, cut,   break_link, stall,        slow_link,
                             crash,     pause, upgrade,    store_outage, sync_fails};
  return std::ranges::count(known, kind) > 0;
}

} // namespace

store_cluster::store_cluster(const scenario& what, agenda& plan, std::function<duration()> now,
                             random_stream rng)
  : what_(what), plan_(plan), now_(std::move(now)), rng_(rng) {
  if (const auto made = troupe::cluster::make_cluster(folder_, 0, what.nodes); !made)
    throw std::runtime_error{made.error().text};
  for (node_index node = 0; node < what.nodes; ++node) {
    machines_.emplace_back(server_.port());
    start_worker(node);
  }
}

void store_cluster::start_worker(node_index node) {
  auto& own = machines_[node];
  // If all workers restarted on new ports, the client would go on dialling the old ports, and reach nobody.
  constexpr bool keeps_ports = true;
  own.worker.emplace(folder_, fmt::format("worker-{}", node + 1), server_.url(own.link.port()),
                     fmt::format("lab+{}", own.upgrades), keeps_ports);
}

std::string store_cluster::addresses() const {
  std::string all;
  for (const auto& each : machines_)
    all += (all.empty() ? "" : ",") + each.worker->address("listen");
  return all;
}

void store_cluster::start_faults() {
  for (const auto& spec : what_.faults)
    if (works_with_store(spec.kind))
      plan_next(spec, 0, {});
    else
      left_out_.insert(spec.kind);
}

void store_cluster::plan_next(const fault_spec& spec, std::uint32_t done, duration from) {
  if (spec.at ? done > 0 : spec.count != 0 && done == spec.count)
    return;
  const auto when = spec.at ? *spec.at : from + drawn_exponential(rng_, *spec.every);
  plan_.at(when, [this, &spec, done, when] {
    if (is_over_)
      return;
    strike(spec);
    plan_next(spec, done + 1, when);
  });
}

void store_cluster::strike(const fault_spec& spec) {
  std::vector<node_index> able;
  for (node_index node = 0; node < machines_.size(); ++node)
    if (!machines_[node].is_afflicted && (spec.nodes.empty() || std::ranges::count(spec.nodes, node) > 0))
      able.push_back(node);
  const bool hits_all = spec.kind == fault_kind::upgrade || spec.kind == fault_kind::store_outage;
  if (able.empty() && !hits_all)
    return;
  const auto victim = hits_all ? 0 : able[rng_.below(able.size())];
  const auto record = faults_.size();
  faults_.push_back({std::string{name_of(spec.kind)}, hits_all ? "all" : node_name(victim), now_(), now_()});
  if (spec.kind == fault_kind::upgrade) {
    is_upgrading_ = true;
    return upgrade(spec, record, 0, false);
  }
  machines_[victim].is_afflicted |= !hits_all;
  to_mend_[record] = [this, record, victim, hits_all, undo = inflict(spec, victim)] {
    faults_[record].until = now_();
    machines_[victim].is_afflicted &= hits_all;
    undo();
  };
  plan_.at(now_() +
             (spec.every && spec.lasts > duration{} ? drawn_exponential(rng_, spec.lasts) : spec.lasts),
           [this, record] {
             if (const auto waiting = to_mend_.extract(record))
               waiting.mapped()();
           });
}

store_cluster::mend store_cluster::inflict(const fault_spec& spec, node_index victim) {
  auto& own = machines_[victim];
  switch (spec.kind) {
  case fault_kind::store_outage:
    server_.crash();
    return [this] { server_.start(); };
  case fault_kind::crash:
    own.worker.reset();
    return [this, victim] { start_worker(victim); };
  case fault_kind::pause: {
    // Also the process that would kill the frozen one. That goes on last, so that it finds a beat.
    const auto signal_both = [processes =
                                std::array{own.worker->child(), own.worker->keeper().pid}](int number) {
      for (const auto each : processes)
        if (each > 0)
          ::kill(each, number);
    };
    signal_both(SIGSTOP);
    return [signal_both] { signal_both(SIGCONT); };
  }
  case fault_kind::break_link:
    own.link.close_connections();
    return [] {};
  case fault_kind::slow_link:
    own.link.set({.delay = std::chrono::ceil<std::chrono::milliseconds>(spec.conditions.delay_mean)});
    return [&own] { own.link.set({}); };
  default:
    own.link.set({.held = spec.style != "one-way", .muted = spec.style == "one-way"});
    return [&own] { own.link.set({}); };
  }
}

/// One step of it. It waits for a worker that has another fault.
void store_cluster::upgrade(const fault_spec& spec, std::size_t record, node_index node, bool is_stopping) {
  constexpr std::chrono::milliseconds look_after{20};
  faults_[record].until = now_();
  is_upgrading_ = node < machines_.size();
  if (!is_upgrading_)
    return;
  auto& own = machines_[node];
  if (is_stopping && !is_running(own.worker->keeper())) {
    ++own.upgrades;
    own.is_afflicted = false;
    start_worker(node);
    return plan_.at(now_() + spec.lasts, [=, this, &spec] { upgrade(spec, record, node + 1, false); });
  }
  if (!is_stopping && !std::exchange(own.is_afflicted, true)) {
    is_stopping = true;
    if (is_running(own.worker->keeper()))
      ::kill(own.worker->keeper().pid, SIGTERM);
  }
  plan_.at(now_() + look_after, [=, this, &spec] { upgrade(spec, record, node, is_stopping); });
}

void store_cluster::mend_all() {
  is_over_ = true;
  while (!to_mend_.empty())
    to_mend_.extract(to_mend_.begin()).mapped()();
}

} // namespace troupe::lab
