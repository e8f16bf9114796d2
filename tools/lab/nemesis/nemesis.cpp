// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/nemesis/nemesis.hpp"

#include "tools/lab/scenario/scenario_names.hpp"
#include "tools/lab/services/durable/actor_database.hpp"
#include "tools/lab/venue/sim_venue.hpp"

#include <algorithm>

namespace troupe::lab {
namespace {

bool is_network(fault_kind kind) {
  return kind <= fault_kind::refuse_dials;
}
bool is_disk(fault_kind kind) {
  return kind >= fault_kind::torn_write && kind <= fault_kind::sync_fails;
}
bool is_actor(fault_kind kind) {
  return kind >= fault_kind::throw_in_handler;
}

} // namespace

bool works_locally(fault_kind kind) {
  switch (kind) {
  case fault_kind::stall:
  case fault_kind::slow_link:
  case fault_kind::pause:
  case fault_kind::slow:
  case fault_kind::kill_actor:
  case fault_kind::block_actor:
    return false;
  default:
    return true;
  }
}

void nemesis::start() {
  for (const auto& spec : options_.what->faults)
    add(spec, options_.load_from);
}

void nemesis::add(const fault_spec& spec, duration from) {
  if (options_.virtual_at || works_locally(spec.kind))
    plan_next(specs_.emplace_back(spec), 0, from);
  else
    left_out_.insert(spec.kind);
}

void nemesis::plan_next(const fault_spec& spec, std::uint32_t done, duration from) {
  if (spec.every && spec.count != 0 && done == spec.count)
    return;
  if (spec.at && done > 0)
    return;
  const auto due = spec.at ? due_time{from + *spec.at} : drawn_after(from, rng(), *spec.every);
  options_.plan->at(due, [this, &spec, done](duration when) {
    if (over_)
      return;
    strike(spec);
    plan_next(spec, done + 1, when);
  });
}

void nemesis::strike(const fault_spec& spec) {
  if (spec.kind == fault_kind::churn)
    return begin_churn(spec);
  if (spec.kind == fault_kind::upgrade) {
    faults_.push_back({std::string{name_of(spec.kind)}, "all", now(), now()});
    return upgrade(spec, faults_.size() - 1, 0);
  }
  auto done = inflict(spec);
  if (!done)
    return;
  const auto index = faults_.size();
  const auto end = spec.lasts > duration{0} && spec.every ? drawn_after(now(), rng(), spec.lasts)
                                                          : due_time{now() + spec.lasts};
  faults_.push_back({std::string{name_of(spec.kind)}, std::move(done->subject), now(), now()});
  if (!done->undo)
    return;
  to_mend_.emplace(index, [this, index, undo = std::move(done->undo)] {
    faults_[index].until = now();
    undo();
  });
  if (spec.kind == fault_kind::jump && spec.lasts == duration{0})
    return; // mend_all() sets the clock right
  options_.plan->at(end, [this, index](duration) {
    if (auto mending = to_mend_.extract(index))
      mending.mapped()();
  });
}

void nemesis::mend_all() {
  over_ = true;
  while (!to_mend_.empty())
    to_mend_.extract(to_mend_.begin()).mapped()();
  wire().heal_all();
  for (node_index i = 0; i < options_.nodes->size(); ++i) {
    options_.nodes->log(i).arm(0);
    options_.nodes->start(i);
  }
}

std::optional<nemesis::deed> nemesis::inflict(const fault_spec& spec) {
  if (is_network(spec.kind))
    return on_network(spec);
  if (spec.kind == fault_kind::store_outage) {
    ++options_.nodes->database()->outages;
    return deed{"all", [database = options_.nodes->database()] { --database->outages; }};
  }
  if (spec.kind == fault_kind::store_rollback)
    return deed{"all", [this, go_back = options_.nodes->database()->begin_lag(now())] { go_back(now()); }};
  const auto who = victim(spec);
  if (!who)
    return std::nullopt;
  if (is_disk(spec.kind))
    return on_disk(spec, *who);
  return is_actor(spec.kind) ? on_actor(spec, *who) : on_node(spec, *who);
}

/// A node that the fault may hit and that is up and not affected by another fault.
std::optional<node_index> nemesis::victim(const fault_spec& spec) {
  std::vector<node_index> able;
  for (node_index i = 0; i < options_.nodes->size(); ++i) {
    const bool named =
      spec.nodes.empty() || std::find(spec.nodes.begin(), spec.nodes.end(), i) != spec.nodes.end();
    if (named && options_.nodes->up(i) && !afflicted_.contains(i))
      able.push_back(i);
  }
  if (able.empty())
    return std::nullopt;
  return able[rng().below(able.size())];
}

/// Two different nodes: the named ones, or drawn ones.
std::pair<node_index, node_index> nemesis::pair(const fault_spec& spec) {
  const auto a = spec.nodes.empty() ? any() : spec.nodes[0];
  if (spec.nodes.size() > 1)
    return {a, spec.nodes[1]};
  const auto others = options_.nodes->size() - 1;
  const auto b = static_cast<node_index>((a + 1 + rng().below(others)) % options_.nodes->size());
  return {a, b};
}

} // namespace troupe::lab
