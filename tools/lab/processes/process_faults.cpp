// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/processes/process_faults.hpp"

#include "tools/lab/run/drawn_time.hpp"
#include "tools/lab/scenario/scenario_names.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>

namespace troupe::lab {
namespace {

constexpr duration slow_period = std::chrono::milliseconds{100};
// A supervisor allows three restarts in five seconds. More would end the node.
constexpr duration between_actor_faults = std::chrono::milliseconds{2500};
constexpr duration ask_again_after = std::chrono::milliseconds{200};
constexpr duration effect_limit = std::chrono::seconds{20}; // enough for a busy machine
constexpr duration surely_lost_after =
  std::chrono::seconds{8};                       // the controller bears five seconds of silence
constexpr std::size_t calls_while_blocked = 200; // leaves room for the calls of the workload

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
    // A fault acts at the next message, and only these surely get one.
    const bool is_reached = last == "store" || last == "peers" || last == "replica";
    if (style.empty() || style == "any" ? is_reached : last == style)
      all.push_back(name);
  }
  return all;
}

/// What the answer of `actors` says about one, such as "2 restarts, busy for 1.4 s".
std::string state_of_actor(const std::string& actor, const std::string& told) {
  const auto line = ("\n" + told).find("\n" + actor + ": ");
  if (line == told.npos)
    return {};
  const auto from = line + actor.size() + 2;
  return told.substr(from, told.find('\n', from) - from);
}

/// 0 while the actor is stopped.
unsigned long restarts_in(const std::string& state) {
  return state.find(" restart") == state.npos ? 0 : std::strtoul(state.c_str(), nullptr, 10);
}

/// A command that gives the actor a message. Workloads never use the number 0.
std::vector<std::string> work_for(const std::string& actor) {
  if (actor.ends_with("peers"))
    return {"peers"};
  return {"add", "0"};
}

bool silences_worker(const fault_spec& spec) {
  return spec.kind == fault_kind::partition || spec.kind == fault_kind::cut || spec.kind == fault_kind::stall;
}

bool works_on_processes(const fault_spec& spec) {
  switch (spec.kind) {
  case fault_kind::throw_in_handler:
  case fault_kind::kill_actor:
  case fault_kind::block_actor:
  case fault_kind::cut:
  case fault_kind::break_link:
  case fault_kind::stall:
  case fault_kind::slow_link:
  case fault_kind::pause:
  case fault_kind::slow:
    return true;
  case fault_kind::partition:
    return spec.style != "bridge"; // that needs links between nodes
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
    if (over_ || !planning_)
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
  if (spec.kind == fault_kind::crash && with_.on->process(*whom.begin()) <= 0)
    return; // only real kills are counted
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
  if (silences_worker(spec) && lasts >= surely_lost_after)
    to_lose_.insert(whom.begin(), whom.end());
  with_.plan->at(with_.now() + lasts, [this, index, whom] { end_fault(index, whom); });
}

/// A long silence goes on until the controller has noticed it, which takes longer on a busy machine.
void process_faults::end_fault(std::size_t index, const workers& whom) {
  if (over_)
    return;
  if (std::ranges::any_of(whom,
                          [this](auto each) { return to_lose_.contains(each) && !with_.on->is_lost(each); }))
    return with_.plan->at(with_.now() + ask_again_after, [this, index, whom] { end_fault(index, whom); });
  for (const auto each : whom)
    to_lose_.erase(each);
  if (auto mending = to_mend_.extract(index))
    mending.mapped()();
}

std::string process_faults::awaited() const {
  for (const auto& [spec, struck] : has_struck_)
    if (!struck)
      return fmt::format("{} has never struck", name_of(spec->kind));
  for (const auto each : to_lose_)
    if (!with_.on->is_lost(each))
      return fmt::format("{} was cut off, but not lost", with_.on->name(each));
  return hit_ ? fmt::format("the fault of an actor of {} has not ended", node_name(hit_->on)) : std::string{};
}

/// Asks a node for its actors, and hits one of them.
void process_faults::strike_actor(const fault_spec& spec) {
  has_struck_.try_emplace(&spec, false);
  std::vector<node_index> able;
  for (node_index i = 0; i < with_.nodes->size(); ++i) {
    const bool named = spec.nodes.empty() || std::ranges::count(spec.nodes, i) > 0;
    const auto last = actor_struck_.find(i);
    if (named && (*with_.nodes)[i].running &&
        (last == actor_struck_.end() || with_.now() >= last->second + between_actor_faults))
      able.push_back(i);
  }
  if (able.empty() || hit_)
    return try_again(spec);
  const auto victim = able[with_.rng.below(able.size())];
  hit_ = actor_hit{&spec, victim, (*with_.nodes)[victim].address, with_.now()};
  with_.call(victim, {"actors"}, [this, &spec](const auto& told) {
    const auto names = told ? actors_named(spec.style, *told) : std::vector<std::string>{};
    if (over_ || names.empty())
      return give_up_hit();
    hit_->actor = names[with_.rng.below(names.size())];
    hit_->restarts = restarts_in(state_of_actor(hit_->actor, *told));
    hit_actor();
  });
}

/// Each fault of the file must strike at least once.
void process_faults::try_again(const fault_spec& spec) {
  with_.plan->at(with_.now() + ask_again_after, [this, &spec] {
    if (!over_ && !has_struck_.at(&spec))
      strike_actor(spec);
  });
}

void process_faults::give_up_hit() {
  try_again(*hit_->spec);
  hit_.reset();
}

void process_faults::hit_actor() {
  const auto ms = std::chrono::ceil<std::chrono::milliseconds>(hit_->spec->lasts).count();
  const auto order = hit_->spec->kind == fault_kind::block_actor
                       ? std::vector<std::string>{"block", hit_->actor, std::to_string(ms)}
                       : std::vector<std::string>{"crash", hit_->actor};
  with_.call(hit_->on, order, [this](const auto& told) { told ? watch_actor() : give_up_hit(); });
}

/// Gives the actor messages until its node says that it is blocked, or was restarted.
void process_faults::watch_actor() {
  with_.call(hit_->on, work_for(hit_->actor), [](const auto&) {});
  with_.call(hit_->on, {"actors"}, [this](const auto& told) {
    if (over_ || !told || (*with_.nodes)[hit_->on].address != hit_->address)
      return give_up_hit(); // the run or the node has ended
    const bool blocks = hit_->spec->kind == fault_kind::block_actor;
    const auto state = state_of_actor(hit_->actor, *told);
    if (blocks ? state.find("busy for") != state.npos : restarts_in(state) > hit_->restarts)
      return confirm_hit();
    if (with_.now() < hit_->at + effect_limit)
      return with_.plan->at(with_.now() + ask_again_after, [this] { watch_actor(); });
    if (missed_.empty())
      missed_ = fmt::format("{} did not report that {} was {}", node_name(hit_->on), hit_->actor,
                            blocks ? "blocked" : "restarted");
    give_up_hit();
  });
}

void process_faults::confirm_hit() {
  const auto& spec = *hit_->spec;
  const bool blocks = spec.kind == fault_kind::block_actor;
  const auto lasts = blocks ? spec.lasts : duration{};
  has_struck_[&spec] = true;
  actor_struck_[hit_->on] = with_.now();
  done_.push_back(
    {std::string{name_of(spec.kind)}, node_name(hit_->on) + ", " + hit_->actor, hit_->at, hit_->at + lasts});
  for (std::size_t i = 0; blocks && i < calls_while_blocked; ++i)
    with_.call(hit_->on, work_for(hit_->actor), [](const auto&) {});
  with_.plan->at(with_.now() + lasts, [this] { hit_.reset(); });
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
    else if (spec.style == "one-way")
      then.muted = true;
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
