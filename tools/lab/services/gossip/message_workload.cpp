// SPDX-License-Identifier: BSD-3-Clause
// The workloads "pubsub" and "broadcast". They know which nodes have got which message, and from whom.
#include "tools/lab/report/timeline.hpp"
#include "tools/lab/run/drawn_time.hpp"
#include "tools/lab/scenario/scenario_form.hpp"
#include "tools/lab/services/gossip/channel.hpp"
#include "tools/lab/services/gossip/gossip.hpp"
#include "tools/lab/shrink/smaller.hpp"
#include "tools/lab/workload/workload.hpp"

#include <fmt/format.h>

#include <deque>

namespace troupe::lab {
namespace {

using namespace std::chrono_literals;

constexpr duration look_every = 50ms; ///< for nodes that have started or are gone
/// A node takes part when it has been up for so long, as it has to find its peers first. After a crash, the
/// time begins when they have noticed it, as they keep their old links until then.
constexpr duration settled_after = 2s;
/// How long messages may take that are still missing when the load ends.
constexpr duration stragglers_limit = 5s;

struct arrival {
  duration at;
  std::optional<node_index> from;
};

struct sent_message {
  node_index by;
  duration at;
  std::string error; ///< why it was not sent, or empty
  std::set<node_index> wanted;
  std::map<node_index, arrival> arrived;

  std::size_t reached() const {
    return static_cast<std::size_t>(
      std::ranges::count_if(wanted, [this](node_index who) { return arrived.contains(who); }));
  }
  /// The number of hops from the sender to this node, or nothing if it is not known.
  std::optional<std::size_t> hops_to(node_index who) const {
    for (std::size_t hops = 0; hops <= arrived.size(); ++hops) {
      if (who == by)
        return hops;
      const auto came = arrived.find(who);
      if (came == arrived.end() || !came->second.from)
        break;
      who = *came->second.from;
    }
    return std::nullopt;
  }
};

class message_workload final : public workload {
public:
  message_workload(const message_load& spec, std::string_view kind, opener open, workload_options options)
    : workload(std::move(options)), spec_(spec), kind_(kind), open_(std::move(open)),
      first_id_(options_.rng.next() >> 1) {}

  void start() override {
    look_again();
    plan_next(options_.load_from + spec_.first);
  }
  bool done() const override { return asked_ == spec_.count; }
  std::string missing(const std::map<node_index, node_status>&) override;
  void add_operations(std::vector<operation_record>& to) const override;
  std::optional<spread_record> spread() const override;

private:
  struct listener {
    std::uint64_t life; ///< id of an actor that runs as long as the node
    duration since;
    channel at;
  };
  using sent_messages = std::deque<sent_message>;

  void look_again();
  void look();
  void plan_next(duration from);
  void send();
  taker taker_of(node_index who) const;
  std::string name_of(std::size_t index) const { return fmt::format("{} {}", kind_, index + 1); }
  double copies() const;

  const message_load& spec_;
  std::string_view kind_;
  opener open_;
  std::uint64_t first_id_;
  std::uint32_t asked_ = 0;
  std::map<node_index, listener> listeners_;
  std::map<node_index, duration> noticed_at_; ///< when peers know that the node's last life has ended
  /// Shared, as messages may come after this object is destroyed.
  std::shared_ptr<sent_messages> sent_ = std::make_shared<sent_messages>();
  std::optional<duration> quiet_since_;
};

// ---- nodes

void message_workload::look_again() {
  look();
  options_.plan->at(now() + look_every, [this] { look_again(); });
}

/// Opens a channel in each new life of a node. A node that has been down need not get earlier messages.
void message_workload::look() {
  auto& nodes = *options_.nodes;
  for (node_index i = 0; i < nodes.size(); ++i) {
    const bool takes_part = nodes.up(i) && !nodes.lies(i) && nodes.life(i)->tree();
    const auto life = takes_part ? nodes.life(i)->roots().front() : 0;
    const auto known = listeners_.find(i);
    if (life == (known == listeners_.end() ? 0 : known->second.life))
      continue;
    if (listeners_.erase(i) > 0)
      noticed_at_[i] = now() + options_.what->network.detection;
    for (auto& one : *sent_)
      if (!one.arrived.contains(i))
        one.wanted.erase(i);
    if (takes_part)
      listeners_.emplace(i, listener{life, std::max(now(), noticed_at_[i]),
                                     open_(tree_host{*nodes.life(i)->tree()}, taker_of(i))});
  }
}

taker message_workload::taker_of(node_index who) const {
  return [=, nodes = options_.nodes, sent = sent_, first = first_id_, kind = kind_](std::uint64_t id,
                                                                                    const peer_id& from) {
    nodes->at().hand_over([=] {
      if (id < first || id >= first + sent->size())
        return;
      const auto index = static_cast<std::size_t>(id - first);
      const auto at = nodes->at().now();
      (*sent)[index].arrived.emplace(who, arrival{at, nodes->who().find(from)});
      nodes->tell(
        {at, who, std::make_shared<const message_event>(id, fmt::format("{} {}", kind, index + 1))});
    });
  };
}

// ---- messages

void message_workload::plan_next(duration from) {
  options_.plan->at(drawn_after(from, options_.rng, spec_.every), [this](duration when) {
    send();
    if (!done())
      plan_next(when);
  });
}

void message_workload::send() {
  ++asked_;
  look();
  std::vector<node_index> settled;
  for (const auto& [who, one] : listeners_)
    if (one.since + settled_after <= now())
      settled.push_back(who);
  auto senders = settled;
  if (!spec_.from.empty())
    std::erase_if(senders, [&](node_index who) { return std::ranges::count(spec_.from, who) == 0; });
  if (senders.empty()) {
    const auto who = spec_.from.empty() ? node_index{0} : spec_.from.front();
    sent_->emplace_back(sent_message{who, now(), "no node was ready to send it", {}, {}});
    return;
  }
  const auto by = senders[options_.rng.below(senders.size())];
  auto& made = sent_->emplace_back(sent_message{by, now(), {}, {}, {}});
  made.wanted.insert(settled.begin(), settled.end());
  made.wanted.erase(by);
  const auto index = sent_->size() - 1;
  listeners_.at(by).at.send(as_bytes(content_of(first_id_ + index, spec_.bytes)),
                            [sent = sent_, index, nodes = options_.nodes](const submission::outcome& how) {
                              if (!how)
                                nodes->at().hand_over(
                                  [=, why = how.error().text] { (*sent)[index].error = why; });
                            });
}

std::string message_workload::missing(const std::map<node_index, node_status>&) {
  if (!quiet_since_)
    quiet_since_ = now();
  if (now() > *quiet_since_ + stragglers_limit)
    return {};
  for (std::size_t i = 0; i < sent_->size(); ++i)
    for (const auto& one = (*sent_)[i]; const auto who : one.wanted)
      if (one.error.empty() && !one.arrived.contains(who))
        return fmt::format("{} has not got {}", node_name(who), name_of(i));
  return {};
}

// ---- results

void message_workload::add_operations(std::vector<operation_record>& to) const {
  for (std::size_t i = 0; i < sent_->size(); ++i) {
    const auto& one = (*sent_)[i];
    operation_record made;
    made.on = one.by;
    made.what = name_of(i);
    made.invoked = one.at;
    made.workload = kind_;
    made.answered = one.at;
    for (const auto& [who, came] : one.arrived)
      if (one.wanted.contains(who)) // others may get it late, as they were down
        made.answered = std::max(*made.answered, came.at);
    made.error = one.error;
    const auto lacks = std::ranges::find_if(one.wanted, [&](auto who) { return !one.arrived.contains(who); });
    if (made.error.empty() && lacks != one.wanted.end())
      made.error = fmt::format("reached {} of {} nodes, but not {}", one.reached(), one.wanted.size(),
                               node_name(*lacks));
    made.outcome = made.error.empty() ? operation_record::result::ok : operation_record::result::failed;
    to.push_back(std::move(made));
  }
}

/// How often a message has come to a node, for each one that was delivered. Counted by the nodes that are up.
double message_workload::copies() const {
  double came = 0;
  double delivered = 0;
  auto& nodes = *options_.nodes;
  for (const auto& [who, unused] : listeners_)
    if (nodes.up(who))
      for (const auto& service : nodes.life(who)->tree()->services)
        for (const auto& one : service.parts.metrics ? service.parts.metrics() : std::vector<metric>{}) {
          if (service.name == kind_ && one.name == "delivered_total")
            delivered += one.value;
          const auto label = one.labels.empty() ? "" : one.labels.front().second;
          if (service.name == "pubsub" && (label == "first_delivery" || label == "duplicate"))
            came += one.value;
          if (kind_ == broadcast_spec::kind && one.name == "tree_sent_total")
            came += one.value;
        }
  return delivered > 0 ? came / delivered : 0;
}

std::optional<spread_record> message_workload::spread() const {
  spread_record made;
  made.workload = kind_;
  made.messages = sent_->size();
  made.copies = copies();
  std::vector<duration> latencies;
  std::size_t hops = 0;
  std::size_t counted = 0;
  for (const auto& one : *sent_) {
    made.wanted += one.wanted.size();
    made.reached += one.reached();
    for (const auto& [who, came] : one.arrived) {
      if (!one.wanted.contains(who))
        continue;
      latencies.push_back(came.at - one.at);
      if (const auto known = one.hops_to(who)) {
        hops += *known;
        ++counted;
        made.hops_max = std::max<std::uint64_t>(made.hops_max, *known);
      }
    }
  }
  if (!latencies.empty()) {
    made.latency_p50 = percentile(latencies, 500);
    made.latency_p99 = percentile(latencies, 990);
  }
  made.hops = counted > 0 ? static_cast<double>(hops) / static_cast<double>(counted) : 0;
  return made;
}

// ---- scenario files

void describe_load(form& on, message_load& keys, const scenario& in, node_index nodes) {
  on.number("count", keys.count, {1, 100'000});
  on.span("first", keys.first, {0s, 24h}, presence::optional);
  on.span("every", keys.every, {1us, 1h}, presence::optional);
  on.nodes("from", keys.from, nodes);
  on.number("bytes", keys.bytes, {20, 900'000});
  if (in.algorithm != algorithm::troupe)
    on.complain("kind", "this workload needs algorithm = \"troupe\"");
}

template <class Spec>
std::vector<smaller_workload> fewer_messages(const workload_spec& of) {
  std::vector<smaller_workload> all;
  auto next = *of.as<Spec>();
  for (const auto count : smaller_numbers(next.count, 1)) {
    next.count = static_cast<std::uint32_t>(count);
    all.push_back({next, fmt::format("messages cut to {}", count)});
  }
  return all;
}

template <class Spec>
workload_kind kind_of() {
  workload_kind made{};
  made.name = Spec::kind;
  made.fresh = []() -> workload_spec { return Spec{}; };
  made.operations = [](const workload_spec& spec) -> std::size_t { return spec.as<Spec>()->count; };
  made.smaller = fewer_messages<Spec>;
  return made;
}

} // namespace

workload_kind pubsub_kind() {
  auto made = kind_of<pubsub_spec>();
  made.describe = [](form& on, workload_spec& value, const scenario& in, node_index nodes) {
    describe_load(on, *value.as<pubsub_spec>(), in, nodes);
  };
  made.make = [](const workload_spec& spec, workload_options options) -> std::unique_ptr<workload> {
    return std::make_unique<message_workload>(*spec.as<pubsub_spec>(), pubsub_spec::kind, open_topic,
                                              std::move(options));
  };
  made.without = [](workload_spec& from, node_index gone) {
    return drop_node(from.as<pubsub_spec>()->from, gone);
  };
  return made;
}

workload_kind broadcast_kind() {
  auto made = kind_of<broadcast_spec>();
  made.describe = [](form& on, workload_spec& value, const scenario& in, node_index nodes) {
    describe_load(on, *value.as<broadcast_spec>(), in, nodes);
    on.nodes("members", value.as<broadcast_spec>()->members, nodes);
  };
  made.make = [](const workload_spec& spec, workload_options options) -> std::unique_ptr<workload> {
    const auto& keys = *spec.as<broadcast_spec>();
    const auto& who = options.nodes->who();
    raintree::member_list members;
    for (node_index i = 0; i < who.size(); ++i)
      if (keys.members.empty() || std::ranges::count(keys.members, i) > 0)
        members.members.push_back(who.id(i));
    return std::make_unique<message_workload>(
      keys, broadcast_spec::kind,
      [members](const tree_host& on, taker take) { return open_broadcasts(on, std::move(take), members); },
      std::move(options));
  };
  made.without = [](workload_spec& from, node_index gone) {
    auto& keys = *from.as<broadcast_spec>();
    const bool has_members = drop_node(keys.members, gone);
    return drop_node(keys.from, gone) && has_members;
  };
  return made;
}

} // namespace troupe::lab
