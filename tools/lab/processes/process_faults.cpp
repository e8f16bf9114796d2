// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/processes/process_faults.hpp"

#include "tools/lab/run/drawn_time.hpp"
#include "tools/lab/scenario/scenario_names.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>

namespace troupe::lab {
namespace {

constexpr duration slow_period = std::chrono::milliseconds{100};
// A supervisor allows three restarts in five seconds. More would end the node.
constexpr duration between_actor_faults = std::chrono::milliseconds{2500};
constexpr duration ask_again_after = std::chrono::milliseconds{200};

bool hits_actor(const fault_spec& spec) {
  return spec.kind == fault_kind::throw_in_handler || spec.kind == fault_kind::kill_actor ||
         spec.kind == fault_kind::block_actor;
}

/// The names in the answer of `actors`, which ends each with a colon if there is more to say.
std::vector<std::string> actors_named(const std::string& style, std::string_view told) {
  std::vector<std::string> all;
  while (!told.empty()) {
    const auto line = told.substr(0, told.find('\n'));
    told.remove_prefix(std::min(told.size(), line.size() + 1));
    const std::string name{line.substr(0, line.find(": "))};
    const auto last = name.substr(name.rfind('/') + 1);
    if (style.empty() || style == "any" || last == style)
      all.push_back(name);
  }
  return all;
}

bool works_on_processes(const fault_spec& spec) {
  switch (spec.kind) {
  case fault_kind::throw_in_handler:
  case fault_kind::kill_actor:
  case fault_kind::block_actor:
  case fault_kind::partition:
  case fault_kind::cut:
  case fault_kind::break_link:
  case fault_kind::stall:
  case fault_kind::slow_link:
  case fault_kind::pause:
  case fault_kind::slow:
    return true;
  case fault_kind::crash:
    return spec.style.empty() || spec.style == "restart";
  default:
    return false;
  }
}

} // namespace

void process_faults::start() {
  for (const auto& spec : with_.what->faults)
    if (works_on_processes(spec))
      plan_next(spec, 0, duration{});
    else
      left_out_.insert(spec.kind);
}

void process_faults::plan_next(const fault_spec& spec, std::uint32_t done, duration from) {
  if (spec.at ? done > 0 : spec.count != 0 && done == spec.count)
    return;
  const auto when = spec.at ? *spec.at : from + drawn_exponential(with_.rng, *spec.every);
  with_.plan->at(when, [this, &spec, done, when] {
    if (over_)
      return;
    strike(spec);
    plan_next(spec, done + 1, when);
  });
}

void process_faults::strike(const fault_spec& spec) {
  if (hits_actor(spec))
    return strike_actor(spec);
  const auto whom = victims(spec);
  if (whom.empty())
    return;
  const auto index = done_.size();
  done_.push_back({std::string{name_of(spec.kind)}, subject(whom), with_.now(), with_.now()});
  auto undo = inflict(spec, whom);
  if (!undo)
    return;
  afflicted_.insert(whom.begin(), whom.end());
  to_mend_.emplace(index, [this, index, whom, undo = std::move(undo)] {
    undo();
    done_[index].until = with_.now();
    for (const auto each : whom)
      afflicted_.erase(each);
  });
  const auto lasts = spec.every ? drawn_exponential(with_.rng, spec.lasts) : spec.lasts;
  with_.plan->at(with_.now() + lasts, [this, index] {
    if (auto mending = to_mend_.extract(index))
      mending.mapped()();
  });
}

/// Asks a node for its actors, and hits one of them.
void process_faults::strike_actor(const fault_spec& spec) {
  std::vector<node_index> able;
  for (node_index i = 0; i < with_.nodes->size(); ++i) {
    const bool named = spec.nodes.empty() || std::ranges::count(spec.nodes, i) > 0;
    const auto last = actor_struck_.find(i);
    if (named && (*with_.nodes)[i].running &&
        (last == actor_struck_.end() || with_.now() >= last->second + between_actor_faults))
      able.push_back(i);
  }
  if (able.empty())
    return;
  const auto victim = able[with_.rng.below(able.size())];
  actor_struck_[victim] = with_.now();
  with_.call(victim, {"actors"}, [this, &spec, victim](const auto& told) {
    const auto names = told ? actors_named(spec.style, *told) : std::vector<std::string>{};
    if (!over_ && !names.empty())
      hit_actor(spec, victim, names[with_.rng.below(names.size())]);
  });
}

void process_faults::hit_actor(const fault_spec& spec, node_index on, const std::string& actor) {
  const bool blocks = spec.kind == fault_kind::block_actor;
  const auto ms = std::chrono::ceil<std::chrono::milliseconds>(spec.lasts).count();
  const auto order = blocks ? std::vector<std::string>{"block", actor, std::to_string(ms)}
                            : std::vector<std::string>{"crash", actor};
  with_.call(on, order, [this, &spec, on, actor, blocks](const auto& told) {
    if (!told)
      return; // the node has ended meanwhile
    const auto end = with_.now() + (blocks ? spec.lasts : duration{});
    done_.push_back({std::string{name_of(spec.kind)}, node_name(on) + ", " + actor, with_.now(), end});
    if (blocks)
      expect_report(on, actor, end);
  });
}

/// While an actor is blocked, its node must say so.
void process_faults::expect_report(node_index on, const std::string& actor, duration until) {
  with_.call(on, {"actors"}, [this, on, actor, until](const auto& told) {
    if (!told)
      return; // the node has ended
    const auto line = told->find(actor + ": ");
    if (line != told->npos &&
        told->substr(line, told->find('\n', line) - line).find("busy for") != told->npos)
      return void(++blocked_seen_);
    if (with_.now() < until)
      return with_.plan->at(with_.now() + ask_again_after,
                            [this, on, actor, until] { expect_report(on, actor, until); });
    if (blocked_missed_.empty())
      blocked_missed_ = fmt::format("{} did not report that {} was blocked", node_name(on), actor);
  });
}

void process_faults::mend_all() {
  over_ = true;
  while (!to_mend_.empty())
    to_mend_.extract(to_mend_.begin()).mapped()();
}

process_faults::mend process_faults::inflict(const fault_spec& spec, const workers& whom) {
  const auto first = *whom.begin();
  switch (spec.kind) {
  case fault_kind::crash:
    if (const auto process = with_.on->process(first); process > 0)
      ::kill(process, SIGKILL);
    return nullptr; // it is started again by itself
  case fault_kind::pause:
    return freeze(first);
  case fault_kind::slow:
    return slow(first, spec.amount);
  case fault_kind::break_link:
    with_.on->link(first).close_connections();
    return nullptr;
  default: {
    link_proxy::conditions then;
    if (spec.kind == fault_kind::slow_link)
      then.delay = std::chrono::ceil<std::chrono::milliseconds>(spec.conditions.delay_mean);
    else
      then.held = true;
    for (const auto each : whom)
      with_.on->link(each).set(then);
    return [this, whom] {
      for (const auto each : whom)
        with_.on->link(each).set({});
    };
  }
  }
}

process_faults::mend process_faults::freeze(std::size_t worker) {
  const auto process = with_.on->process(worker);
  if (process <= 0)
    return nullptr;
  ::kill(process, SIGSTOP);
  return [this, worker, process] {
    if (with_.on->process(worker) == process) // or else it was killed, as it did not answer
      ::kill(process, SIGCONT);
  };
}

process_faults::mend process_faults::slow(std::size_t worker, double share) {
  const auto going = std::make_shared<bool>(true);
  keep_slow(worker, share, going);
  return [going] { *going = false; };
}

/// Stops it for a part of each period.
void process_faults::keep_slow(std::size_t worker, double share, const std::shared_ptr<bool>& going) {
  const auto go_on = freeze(worker);
  const duration stopped{static_cast<duration::rep>(static_cast<double>(slow_period.count()) * (1 - share))};
  with_.plan->at(with_.now() + stopped, [=, this] {
    if (go_on)
      go_on();
    if (*going)
      with_.plan->at(with_.now() + slow_period - stopped, [=, this] {
        if (*going)
          keep_slow(worker, share, going);
      });
  });
}

/// The workers of the named nodes, or of drawn ones. Only partitions hit more than one.
process_faults::workers process_faults::victims(const fault_spec& spec) {
  const bool many = spec.kind == fault_kind::partition && spec.style != "isolate";
  const auto wanted = many ? std::max<std::size_t>(1, with_.on->workers() / 2) : 1;
  std::vector<std::size_t> able; // once for each node, so that it is a node that is drawn
  for (node_index i = 0; i < with_.nodes->size(); ++i) {
    const bool named = spec.nodes.empty() || std::ranges::count(spec.nodes, i) > 0;
    for (std::size_t worker = 0; worker < with_.on->workers(); ++worker)
      if (named && with_.on->name(worker) == (*with_.nodes)[i].worker && !afflicted_.contains(worker))
        able.push_back(worker);
  }
  workers chosen;
  while (!able.empty() && chosen.size() < wanted) {
    const auto drawn = able[with_.rng.below(able.size())];
    chosen.insert(drawn);
    std::erase(able, drawn);
  }
  return chosen;
}

/// For example "worker-1 (n1 n3)".
std::string process_faults::subject(const workers& whom) const {
  std::string all;
  for (const auto worker : whom) {
    std::string nodes;
    for (node_index i = 0; i < with_.nodes->size(); ++i)
      if ((*with_.nodes)[i].worker == with_.on->name(worker))
        nodes += (nodes.empty() ? "" : " ") + node_name(i);
    all += fmt::format("{}{} ({})", all.empty() ? "" : ", ", with_.on->name(worker), nodes);
  }
  return all;
}

} // namespace troupe::lab
