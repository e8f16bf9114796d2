// SPDX-License-Identifier: BSD-3-Clause
#include "actors/pubsub/topic_actor.hpp"

#include "actors/pubsub/topic_key.hpp"
#include "actors/runtime/shell/shell.hpp"
#include "messages/types/fifo.hpp"

#include <boost/unordered/unordered_flat_map.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <exception>
#include <mutex>

namespace troupe::pubsub {
namespace {

constexpr std::size_t signing_max = 1u << 20; ///< bytes of own messages that wait for signatures

using topic_inside = with_shell<topic_handle>::extend<takes<topic::flush>, takes<topic::judged>>;
using topic_pointer = self_ptr<topic_inside, struct topic_state>;

/// Carries out the machine's effects.
struct topic_wiring {
  topic_pointer self;
  topic_setup with;
  std::map<peer_id, peer_came> peers = {};
  /// By number of the message.
  boost::unordered_flat_map<std::uint64_t, std::shared_ptr<submission>> publishing = {};
  std::vector<topic::judge> to_judge = {};
  bool is_in_batch = false; ///< the validators are asked when it ends
  bool has_met_stranger = false; ///< A message has come that the topic's key does not open.

  void operator()(mesh::send_rpc order) const {
    if (const auto known = peers.find(order.to); known != peers.end())
      topic_counters::add(with.counters->dropped, known->second.to->send(std::move(order.what)));
  }
  void operator()(mesh::flush_soon) const;
  void operator()(const mesh::observed& seen) const {
    topic_counters::add(with.counters->seen[static_cast<std::size_t>(seen.what)]);
    if (seen.what == conduct::joined_mesh || seen.what == conduct::left_mesh)
      with.mesh_changed();
  }
  void operator()(const mesh::one_sided& direct) const;
  void operator()(announcement news) const;
  void operator()(topic::judge order) {
    to_judge.push_back(std::move(order));
    if (!is_in_batch)
      ask_validators();
  }
  void operator()(const topic::deliver& order);
  message_ptr readable(const message_ptr& came);
  void operator()(const topic::published& done);
  void operator()(const topic::lost& one) { publishing.erase(one.seqno); } // which answers with an error
  void operator()(const topic::refused& one) { answer(one.seqno, unexpected(explained{not_accepted})); }
  void operator()(topic::idle) const;
  void answer(std::uint64_t seqno, outcome how) {
    if (const auto waiting = publishing.find(seqno); waiting != publishing.end()) {
      waiting->second->end(std::move(how));
      publishing.erase(waiting);
    }
  }
  void ask_validators();
  void failed(const std::exception& why) const;
  /// True if publishers should wait: half of the subscribers or more cannot keep up.
  bool is_crowded() const {
    std::size_t subscribers = 0;
    std::size_t full = 0;
    for (const auto& [id, one] : peers)
      if (one.who.subscribed) {
        ++subscribers;
        full += one.to->is_crowded() ? 1u : 0u;
      }
    return full > 0 && 2 * full >= subscribers;
  }
  /// Why an own message would reach nobody, or null.
  const char* obstacle() const;
};

struct topic_state {
  std::optional<shell<topic, topic_inside, topic_wiring>> core;
  fifo<publish_order> waiting;
  std::vector<std::shared_ptr<const peer::credit_lease>>
    held; ///< from peers that sent more than can be checked
  static inline const char* name = "topic";

  void take(rpcs_came& came);
  void publish_waiting();
  void return_credit();
};

/// The message queues behind those that wait already, so that their results share an RPC.
void topic_wiring::operator()(mesh::flush_soon) const {
  send(self, handle<takes<topic::flush>>{self}, topic::flush{});
}

const char* topic_wiring::obstacle() const {
  const char* why = nobody_listens;
  for (const auto& [id, one] : peers) {
    if (!one.who.subscribed)
      continue;
    const bool is_served = self->state.core->machine().serves(id);
    if (is_served && !one.to->is_stalled())
      return nullptr;
    if (why != nobody_reads)
      why = is_served ? nobody_reads : nobody_is_served;
  }
  return why;
}

/// The last subscriber may have gone while the message was signed.
void topic_wiring::operator()(const topic::published& done) {
  const auto* const why = obstacle();
  answer(done.seqno, why && why != nobody_reads ? outcome{unexpected(explained{why})} : outcome{});
}

void topic_wiring::operator()(topic::idle) const {
  if (self->state.waiting.empty())
    send(self, with.owner, topic_idle{with.options.name});
}

void topic_wiring::operator()(announcement news) const {
  send(self, with.owner, std::move(news));
}

void topic_wiring::operator()(const mesh::one_sided& direct) const {
  self->state.core->context().line(
    log_level::warn,
    fmt::format("{} is a direct peer, but does not list this node as one", short_name(direct.peer)));
}

void topic_wiring::failed(const std::exception& why) const {
  self->state.core->context().line(log_level::error,
                                   fmt::format("a subscriber or validator has failed: {}", why.what()));
}

/// Null if the topic has a key, and the author has used none or another one.
message_ptr topic_wiring::readable(const message_ptr& came) {
  auto plain = with.key ? opened(*came, *with.key) : came;
  if (!plain && !std::exchange(has_met_stranger, true))
    self->state.core->context().line(
      log_level::warn,
      "a message does not fit the key of this topic, so no subscriber gets it (its author needs the "
      "same entry in pubsub.keys). Further ones are not logged");
  return plain;
}

void topic_wiring::operator()(const topic::deliver& order) {
  const auto what = readable(order.what);
  if (!what)
    return;
  topic_counters::add(with.counters->delivered);
  for (const auto all = with.users->subscribers.now(); const auto& [id, on_message] : *all)
    try {
      on_message(what);
    } catch (const std::exception& why) {
      failed(why);
    }
}

/// Collects the verdicts of several validators.
class jury {
public:
  jury(std::size_t size, std::function<void(verdict)> done) : left_(size), done_(std::move(done)) {}
  void take(verdict one) {
    const std::lock_guard hold{guard_};
    if (left_ == 0)
      return;
    // The first that does not accept decides.
    left_ = one == verdict::accept ? left_ - 1 : 0;
    if (left_ == 0)
      done_(one);
  }

private:
  std::mutex guard_;
  std::size_t left_;
  std::function<void(verdict)> done_;
};

void topic_wiring::ask_validators() {
  if (to_judge.empty())
    return;
  const auto validators = with.users->validators.now();
  std::vector<validation> questions;
  for (auto& order : std::exchange(to_judge, {})) {
    const auto tell = [to = handle<takes<topic::judged>>{self}, id = order.id](verdict how) {
      post(to, topic::judged{id, how});
    };
    if (validators->empty()) {
      tell(verdict::accept);
      continue;
    }
    auto what = readable(order.what);
    if (!what) {
      tell(verdict::ignore);
      continue;
    }
    const auto all = std::make_shared<jury>(validators->size(), tell);
    questions.push_back({std::move(what), order.from, [all](verdict how) { all->take(how); }});
  }
  for (const auto& [id, judge] : *validators)
    try {
      judge(questions);
    } catch (const std::exception& why) {
      failed(why);
      for (const auto& each : questions)
        each.done(verdict::ignore);
    }
}

void topic_state::take(rpcs_came& came) {
  core->own().is_in_batch = true;
  for (auto& rpc : came.rpcs)
    core->feed_from(came.from->peer(), topic::received{came.from, std::move(rpc)});
  core->own().is_in_batch = false;
  core->own().ask_validators();
  if (core->machine().check_load() > 2 * topic::busy_load)
    held.push_back(std::move(came.credit));
}

void topic_state::publish_waiting() {
  while (!waiting.empty() && !core->own().is_crowded() && core->machine().bytes_to_sign() < signing_max) {
    auto next = std::move(waiting.front());
    waiting.pop_front();
    if (const auto* const why = core->own().obstacle()) {
      next.who->end(unexpected(explained{why}));
      continue;
    }
    auto& counters = *core->own().with.counters;
    topic_counters::add(counters.published);
    const auto seqno = ++counters.last_seqno;
    core->own().publishing.emplace(seqno, std::move(next.who));
    if (const auto& with = core->own().with; with.key) {
      const auto context =
        context_of(with.options.name, with.options.with_signatures ? with.options.self : peer_id{});
      next.data = to_bytes(as_bytes(with.key->seal_message(next.data, context, seqno)));
    }
    core->feed(topic::publish{std::move(next.data), seqno, next.is_valid});
  }
}

void topic_state::return_credit() {
  if (!held.empty() && core->machine().check_load() < topic::busy_load)
    held.clear();
}

topic_inside::behavior_type topic_actor(topic_pointer self, node_context context, const topic_setup& setup) {
  auto& state = self->state;
  auto& core = state.core.emplace(self, context, setup.desk, topic{setup.options, context.rng},
                                  topic_wiring{self, setup});
  core.start();
  const auto room = setup.options.with.message_max;
  const auto message_max = room - std::min(room, setup.key ? shared_key::message_overhead : 0);
  return {[&state, &core, message_max](publish_order& order) {
            if (core.machine().subscribers() == 0)
              return order.who->end(unexpected(explained{nobody_listens}));
            if (order.data.size() > message_max)
              return order.who->end(unexpected(
                explained{fmt::format("a message of this topic has at most {} bytes", message_max)}));
            state.waiting.push_back(std::move(order));
            state.publish_waiting();
          },
          [&core, self](users_changed) {
            const auto& with = core.own().with;
            core.feed(topic::use_validators{!with.users->validators.empty()});
            if (!with.users->subscribers.empty())
              return core.feed(topic::join{});
            core.feed(topic::leave{});
            send(self, with.owner, topic_left{with.options.name});
          },
          [&state, &core](const peer_came& came) {
            core.own().peers.insert_or_assign(came.who.peer, came);
            core.feed(topic::peer_came{came.who});
            state.publish_waiting();
          },
          [&state, &core](const topic::peer_went& who) {
            core.feed(who);
            core.own().peers.erase(who.peer);
            state.publish_waiting();
          },
          [&state](rpcs_came& came) { state.take(came); },
          [&state](outlet_drained) { state.publish_waiting(); },
          [&core](get_status) { return core.snapshot(); },
          [&state, &core](timer_fired fired) {
            core.wake(fired);
            // Results may never come, and peers may stop reading: whoever waits for them goes on.
            state.return_credit();
            state.publish_waiting();
          },
          [](const persisted&) {},
          [&state, &core](const verified& told) {
            core.feed(told);
            state.return_credit();
          },
          [&state, &core](const signed_off& told) {
            core.feed(told);
            state.publish_waiting();
          },
          [&core](topic::flush order) { core.feed(order); },
          [&state, &core](const topic::judged& told) {
            core.feed(told);
            state.return_credit();
          }};
}

} // namespace

topic_handle spawn_topic(caf::actor_system& system, const node_context& context, topic_setup setup) {
  return spawn(system, context, topic_actor, std::move(setup));
}

} // namespace troupe::pubsub
