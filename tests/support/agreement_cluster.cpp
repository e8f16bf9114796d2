// SPDX-License-Identifier: BSD-3-Clause
#include "tests/support/agreement_cluster.hpp"

#include "actors/agreement/checkpoint/checkpoint_records.hpp"
#include "actors/agreement/checkpoint/recovery.hpp"
#include "messages/types/overloaded.hpp"

namespace troupe::test {

namespace {

constexpr request_id for_execute{1};
constexpr request_id for_change{2};

} // namespace

// ---- one node

agreement_node::agreement_node(agreement_cluster& cluster, std::size_t number, const known_data_type& type)
  : id(actor_number(number)), cluster_(cluster), number_(number),
    driver_(std::make_unique<machine_driver>(number, view_of(0))) {
  auto& options = driver_->options;
  options.type = type;
  options.batch_operations = 1;
  options.checkpoint_every = 0;
  options.anti_entropy_every = std::chrono::hours{1000};
  start();
}

void agreement_node::start() {
  driver_->out.verbose = false;
  driver_->on_effect = [this](const brb::effect& next) {
    if (!alive)
      return;
    replica_->on_event(next);
    carry_out(next);
  };
  driver_->on_flush = [this] { replica_->flush(); };
  feed([this] { replica_.emplace(driver_->shared()); });
}

void agreement_node::restart() {
  instances_.clear();
  replica_.reset();
  auto& records = driver_->records;
  records.resize(std::exchange(records_at_death_, std::nullopt).value_or(records.size()));
  std::vector<std::string> remarks;
  auto next =
    std::make_unique<machine_driver>(number_, brb::recover({nullptr, records}, driver_->checkpoint_store,
                                                           driver_->options.type, cluster_network, remarks)
                                                .value());
  next->options = driver_->options;
  next->options.may_have_signed = true;
  next->records = std::move(records);
  for (const auto& stored : driver_->checkpoint_store.scan(as_bytes("\1"), {}, SIZE_MAX).value())
    static_cast<void>(next->checkpoint_store.write({{stored.key, stored.value}}));
  driver_ = std::move(next);
  alive = true;
  start();
}

void agreement_node::feed(const brb::outbox::task& input) {
  if (!alive)
    return;
  input();
  driver_->settle();
  stopped_.clear();
  std::erase_if(driver_->effects, [](const brb::effect& one) {
    return !std::holds_alternative<brb::refusal>(one) && !std::holds_alternative<note>(one);
  });
}

void agreement_node::carry_out(const brb::effect& order) {
  std::visit(overloaded{
               [&](const brb::send_packet& one) { cluster_.send(id, one.to, one.what); },
               [&](const persist& one) { die_if_told(one); },
               [&](const brb::change_records& one) {
                 static_cast<void>(driver_->checkpoint_store.write(one.all));
               },
               [&](const brb::answer& one) {
                 if (one.to == for_execute)
                   answers.push_back(one.errors.at(0));
                 else if (one.to == for_change)
                   last_change_ = one.errors.at(0);
               },
               [&](const brb::start_instance& one) {
                 instances_[one.request->header.sequence] =
                   std::make_unique<brb::instance>(driver_->options, driver_->out, one);
               },
               [&](const brb::tell_instance& one) {
                 std::visit([&](const auto& input) { instances_.at(one.sequence)->handle(input); }, one.what);
               },
               [&](const brb::stop_instance& one) {
                 if (auto ended = instances_.extract(one.sequence))
                   stopped_.push_back(std::move(ended.mapped()));
               },
               [](const auto&) {},
             },
             order);
}

void agreement_node::die_if_told(const persist& order) {
  const auto first = driver_->records.size();
  for (auto n = first; alive && cluster_.kill_at_record && n < first + order.records.size(); ++n)
    if (const int fate = cluster_.kill_at_record(*this, n); fate != 0) {
      alive = false;
      records_at_death_ = fate == 1 ? n : n + 1;
    }
}

std::string agreement_node::change(membership::change_kind kind, std::size_t other, bool forced,
                                   bool keeps_quorum, const peer_id& replaced) {
  last_change_.reset();
  feed([&] {
    replica_->change_members(for_change, {kind, actor_number(other), replaced}, forced, keeps_quorum);
  });
  return last_change_.value_or("");
}

std::string agreement_node::join(std::size_t other, std::optional<std::size_t> replaced) {
  change(membership::change_kind::join, other, false, false, replaced ? actor_number(*replaced) : peer_id{});
  if (!last_change_ && cluster_.deliver_one(id, actor_number(other)))
    cluster_.deliver_one(actor_number(other), id);
  return last_change_.value_or("");
}

void agreement_node::execute(std::string action, std::uint64_t value, brb::answer_when when) {
  execute(command{std::move(action), {std::to_string(value)}}, when);
}

void agreement_node::execute(command what, brb::answer_when when) {
  feed([&] { replica_->execute(for_execute, {what}, when); });
}

void agreement_node::forget_ids() {
  feed([&] { replica_->give_up_ids(for_change); });
}

void agreement_node::connect(std::size_t other) {
  feed([&] { replica_->on_connected(actor_number(other)); });
}

void agreement_node::disconnect(std::size_t other) {
  feed([&] { replica_->on_disconnected(actor_number(other)); });
}

void agreement_node::ask(std::size_t other) {
  feed([&] { replica_->catch_up(actor_number(other)); });
}

void agreement_node::retry() {
  feed([&] { replica_->retry(); });
}

void agreement_node::receive(const peer_id& from, const brb::packet& what) {
  feed([&] {
    if (const auto decoded = brb::to_packet(brb::to_frame(what), cluster_network))
      replica_->on_packet(from, *decoded);
    else
      driver_->out.refuse(from, decoded.error());
  });
}

bool agreement_node::quiet() const {
  return instances_.empty() && memory().of(id).locks.empty() && view().in_progress.empty();
}

// ---- the cluster

agreement_cluster::agreement_cluster(std::size_t count, std::size_t members, std::uint64_t seed,
                                     std::string_view type)
  : agreement_cluster(count, members, seed, **find_data_type(type)) {}

agreement_cluster::agreement_cluster(std::size_t count, std::size_t members, std::uint64_t seed,
                                     const known_data_type& type)
  : rng(seed) {
  for (std::size_t i = 0; i < count; ++i)
    nodes.push_back(std::make_unique<agreement_node>(*this, i, type));
  for (auto& one : nodes) {
    for (std::size_t i = 0; i < members; ++i)
      one->trust(i);
    for (const auto& other : nodes)
      if (other != one)
        one->feed([&] { one->replica_->on_connected(other->id); });
  }
  run();
  pass(brb::heartbeat);
  run();
  for (auto& one : nodes)
    one->driver().effects.clear();
}

agreement_node* agreement_cluster::find(const peer_id& id) {
  const auto found = std::ranges::find(nodes, id, &agreement_node::id);
  return found == nodes.end() ? nullptr : found->get();
}

void agreement_cluster::configure(const std::function<void(brb::agreement_options&)>& change) {
  for (auto& one : nodes)
    change(one->driver().options);
}

void agreement_cluster::send(const peer_id& from, const peer_id& to, brb::packet what) {
  if (!find(to))
    return;
  if (std::holds_alternative<membership::consent_request>(what) ||
      std::holds_alternative<membership::consent_answer>(what))
    links[{from, to}].push_front({order_++, std::move(what)}); // for agreement_node::join
  else if (!lose || !lose(from, to, what))
    links[{from, to}].push_back({order_++, std::move(what)});
}

bool agreement_cluster::deliver_one(const peer_id& from, const peer_id& to) {
  const auto link = links.find({from, to});
  if (link == links.end() || link->second.empty())
    return false;
  const auto next = std::move(link->second.front());
  link->second.pop_front();
  find(to)->receive(from, next.what);
  return true;
}

bool agreement_cluster::deliver_random() {
  std::vector<const std::pair<peer_id, peer_id>*> busy;
  for (const auto& [ends, queue] : links)
    if (!queue.empty())
      busy.push_back(&ends);
  if (busy.empty())
    return false;
  const auto& [from, to] = *busy[static_cast<std::size_t>(rng.below(busy.size()))];
  return deliver_one(from, to);
}

void agreement_cluster::run() {
  const auto age = [](const auto& link) {
    return link.second.empty() ? ~std::uint64_t{0} : link.second.front().order;
  };
  for (bool more = !links.empty(); more;) {
    const auto& [from, to] = std::ranges::min_element(links, {}, age)->first;
    more = deliver_one(from, to);
  }
}

void agreement_cluster::pass(duration span) {
  for (auto& one : nodes)
    one->feed([&] { one->driver().pass(span); });
}

void agreement_cluster::anti_entropy_round() {
  run();
  for (std::size_t i = 0; i < size(); ++i)
    for (std::size_t j = 0; j < size(); ++j)
      if (i != j && nodes[j]->alive)
        nodes[i]->ask(j);
  run();
  pass(brb::page_lost_after);
  run();
}

void agreement_cluster::restart(std::size_t i) {
  auto& one = *nodes[i];
  for (auto& [ends, queue] : links)
    if (ends.first == one.id || ends.second == one.id)
      queue.clear();
  one.restart();
  for (auto& other : nodes) {
    if (other->id == one.id || !other->alive)
      continue;
    one.feed([&] { one.replica_->on_connected(other->id); });
    other->feed([&] {
      other->replica_->on_disconnected(one.id);
      other->replica_->on_connected(one.id);
    });
  }
}

std::size_t agreement_cluster::queued() const {
  std::size_t result = 0;
  for (const auto& [ends, queue] : links)
    result += queue.size();
  return result;
}

bool agreement_cluster::all_read(const std::string& expected) const {
  return std::ranges::all_of(nodes, [&](const auto& one) { return one->read() == expected; });
}

void drain(agreement_cluster& cluster) {
  for (int round = 0; round < 3; ++round)
    cluster.anti_entropy_round();
}

} // namespace troupe::test
