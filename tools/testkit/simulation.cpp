// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/agreement_interface.hpp"
#include "node/services.hpp"
#include "node/tree/node_tree.hpp"
#include "tools/testkit/simulation_parts.hpp"

#include <fmt/format.h>

#include <stdexcept>

namespace troupe::test {
namespace {

constexpr duration look_every = std::chrono::milliseconds{10};
constexpr duration time_to_connect = std::chrono::seconds{1}; // many round trips

lab::fault_kind kind_of(fault::kind what) {
  switch (what) {
  case fault::crash:
  case fault::power_failure:
    return lab::fault_kind::crash;
  case fault::pause:
    return lab::fault_kind::pause;
  case fault::disk_full:
    return lab::fault_kind::no_space;
  case fault::partition:
    return lab::fault_kind::partition;
  case fault::cut:
    return lab::fault_kind::cut;
  case fault::lost_connection:
    return lab::fault_kind::break_link;
  case fault::slow_link:
    return lab::fault_kind::slow_link;
  case fault::actor_crash:
    return lab::fault_kind::kill_actor;
  }
  throw std::invalid_argument{"there is no such kind of fault"};
}

lab::fault_spec spec_of(const fault& of, std::size_t nodes) {
  if (of.lasts <= duration{0} || of.delay <= duration{0} || (!of.at && of.every <= duration{0}))
    throw std::invalid_argument{"a fault needs times above 0: check lasts, every and delay"};
  lab::fault_spec spec;
  spec.kind = kind_of(of.what);
  spec.at = of.at;
  if (!of.at)
    spec.every = of.every;
  spec.lasts = of.lasts;
  spec.conditions.delay_min = spec.conditions.delay_mean = of.delay;
  for (const auto index : of.nodes) {
    if (index >= nodes)
      throw std::invalid_argument{
        fmt::format("a fault names node {}, but there are {} nodes, counted from 0", index, nodes)};
    spec.nodes.push_back(static_cast<lab::node_index>(index));
  }
  if (of.what == fault::power_failure)
    spec.style = "torn-write";
  if (of.what == fault::actor_crash)
    spec.style = "any";
  if (of.what == fault::partition && !of.nodes.empty())
    spec.style = "isolate"; // exactly these
  return spec;
}

lab::node_index number(std::size_t index) {
  return static_cast<lab::node_index>(index);
}

const node_handles& running(const lab::cluster& all, std::size_t index) {
  const auto* const life = all.life(number(index));
  if (!life)
    throw std::logic_error{lab::node_name(number(index)) + " is down: call start() or heal() first"};
  return *life->tree();
}

} // namespace

// ---- one node

const service_links& simulation::node::links() const {
  return running(all_.cluster, index_).links;
}

const std::any* simulation::node::handles_of(std::string_view service) const {
  return tree_host{running(all_.cluster, index_)}.handles_of(service);
}

const peer_id& simulation::node::self() const {
  return all_.ids->id(number(index_));
}

std::string simulation::node::name() const {
  return lab::node_name(number(index_));
}

bool simulation::node::up() const {
  return all_.cluster.up(number(index_));
}

void simulation::node::connect(const node& to) const {
  if (to.index_ == index_)
    return;
  all_.members[index_].contacts.insert(number(to.index_));
  if (auto* const life = all_.cluster.life(number(index_)))
    life->connect_to(number(to.index_));
}

void simulation::node::crash() const {
  all_.venue.resume(number(index_), self()); // a paused node could not end
  all_.cluster.crash(number(index_));
}

void simulation::node::start() const {
  all_.start(number(index_));
}

void simulation::node::change_frames(const std::string& protocol, frame_change how) const {
  all_.members[index_].changes[protocol] = std::move(how);
}

// ---- all nodes

simulation::simulation(std::uint64_t seed) : parts_(std::make_unique<parts>(seed)) {}

simulation::~simulation() {
  parts_->venue.end_hunts();
  for (const auto& each : parts_->nodes)
    each.crash();
}

const simulation::node& simulation::add_node(node_options with) {
  auto all = services_with(agreement::agreement_service(nullptr, with.data_type));
  all.insert(all.end(), with.services.begin(), with.services.end());
  if (const auto valid = check_services(all, with.settings); !valid)
    throw std::invalid_argument{valid.error().text};
  parts_->members.push_back({std::move(with)});
  const auto& made = parts_->nodes.emplace_back(*parts_, parts_->cluster.add());
  made.start();
  return made;
}

const std::deque<simulation::node>& simulation::nodes() const {
  return parts_->nodes;
}

void simulation::connect_all() {
  for (const auto& from : nodes())
    for (const auto& to : nodes())
      from.connect(to);
}

void simulation::form_group() {
  for (const auto& each : nodes()) {
    const agreement::group group{each};
    for (const auto& voter : nodes()) {
      const auto trusted =
        ask<agreement::group::outcome>([&](auto done) { group.trust(voter.self(), done); });
      if (!trusted)
        throw std::runtime_error{fmt::format("{} forms no group: {}", each.name(), trusted.error().text)};
    }
  }
  connect_all(); // only now, when all have the same group
  run_for(time_to_connect);
}

// ---- time

duration simulation::now() const {
  return parts_->venue.now();
}

void simulation::run_for(duration span) {
  parts_->pass(span);
}

bool simulation::run_until(const std::function<bool()>& holds, duration limit) {
  for (const auto end = now() + limit; !holds(); run_for(look_every))
    if (now() >= end)
      return false;
  return true;
}

void simulation::eventually(duration limit, const std::function<bool()>& holds,
                            const std::source_location& line) {
  if (!run_until(holds, limit))
    throw std::runtime_error{
      fmt::format("{}:{}: still not so after {} s", line.file_name(), line.line(), in_seconds(limit))};
}

// ---- faults

void simulation::faults(const std::vector<fault>& what) {
  for (const auto& each : what)
    parts_->nemesis->add(spec_of(each, nodes().size()), now());
}

void simulation::heal() {
  parts_->plan.clear();
  parts_->nemesis->mend_all();
  parts_->venue.end_hunts(); // for an actor to crash
  parts_->renew_faults();
  for (const auto& each : nodes())
    each.start();
}

// ---- the seed

std::uint64_t simulation::seed() const {
  return parts_->seed;
}

random_stream& simulation::rng() {
  return parts_->rng;
}

std::string simulation::story() const {
  std::string all;
  std::size_t index = 0;
  for (const auto& each : nodes())
    all += fmt::format("{} is nodes()[{}], with the id {}\n", each.name(), index++, short_name(each.self()));
  for (const auto& each : parts_->all_faults())
    all += fmt::format("{:.6f} s: fault: {} {}\n", in_seconds(each.from), each.kind, each.subject);
  for (const auto& line : *parts_->lines)
    all += line + "\n";
  return all;
}

} // namespace troupe::test
