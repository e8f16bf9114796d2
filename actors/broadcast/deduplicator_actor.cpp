// SPDX-License-Identifier: BSD-3-Clause
#include "actors/broadcast/deduplicator_actor.hpp"

#include "actors/runtime/shell/shell.hpp"
#include "actors/runtime/trace/active_trace.hpp"
#include "messages/codec/utf8.hpp"
#include "wire/crypto_generated.h" // before the other, which uses it

#include "wire/broadcast_generated.h"

#include <fmt/format.h>

#include <exception>

namespace troupe::broadcast {

class receipt {
public:
  receipt(const peer_id& from, std::function<void(reception)> done) : from_(from), done_(std::move(done)) {}
  receipt(const receipt&) = delete;
  receipt& operator=(const receipt&) = delete;
  ~receipt() { tell(reception::ignored); }

  const peer_id& from() const { return from_; }
  void tell(reception result) {
    if (const auto done = std::exchange(done_, nullptr))
      done(result);
  }

private:
  peer_id from_;
  std::function<void(reception)> done_;
};

namespace {

using deduplicator_inside = with_shell<deduplicator_handle>;
using deduplicator_pointer = self_ptr<deduplicator_inside, struct deduplicator_state>;

/// Carries out the machine's effects.
struct deduplicator_wiring {
  deduplicator_setup with;
  node_context context;
  std::map<std::uint64_t, std::shared_ptr<receipt>> questions = {};

  void operator()(deduplicator::judged answer) {
    const trace_scope scope{answer.trace};
    questions.extract(answer.question).mapped()->tell(answer.result);
  }
  void operator()(deduplicator::dropped copy) const { with.counts->drop(copy.why); }
  void operator()(const deduplicator::deliver& fresh) const;
};

void deduplicator_wiring::operator()(const deduplicator::deliver& fresh) const {
  with.counts->delivered.fetch_add(1, std::memory_order_relaxed);
  const auto& envelope = *fresh.envelope;
  const incoming message{origin_of(envelope), fresh.from, content_of(envelope), !receiver_of(envelope),
                         type_of(envelope)};
  std::optional<trace_step> step;
  if (const auto trace = trace_of(envelope); trace.valid()) {
    step.emplace(context, "deliver", trace);
    // The page draws the path of a broadcast from these.
    describe_step("origin", short_name(message.origin));
    describe_step("from", short_name(message.from));
    describe_step("route", std::string{name_of(fresh.by)});
  }
  if (context.log && context.log->wants(log_level::info))
    context.line(log_level::info, fmt::format("[{}] {}{}: {}", message.to_all ? "broadcast" : "to me",
                                              short_name(message.origin),
                                              message.type.empty() ? "" : fmt::format(" ({})", message.type),
                                              printable(as_text(message.content), printed_max)));
  for (const auto all = with.handlers->now(); const auto& [id, on_message] : *all)
    try {
      on_message(message);
    } catch (const std::exception& why) {
      context.line(log_level::error, fmt::format("a handler of messages has failed: {}", why.what()));
    }
}

struct deduplicator_state {
  std::optional<shell<deduplicator, deduplicator_inside, deduplicator_wiring>> core;
  std::uint64_t last_question = 0;
  /// Ends with the actor. After a restart, the node subscribes again, and peers offer it recent messages.
  subscription membership;
  static inline const char* name = "deduplicator";

  /// `carrier` is a message of a router. Its field `data` is the envelope.
  template <class Table>
  void take(const flat<Table>& carrier, deduplicator::arrived copy) {
    copy.envelope = open_envelope(carrier.owner(), {carrier->data()->data(), carrier->data()->size()});
    if (copy.by == route::custom) // its sender need not be a peer, so nobody is charged for a crash
      return core->feed(std::move(copy));
    const auto from = copy.from;
    core->feed_from(from, std::move(copy));
  }
  template <class Table>
  void take(route by, const peer::received& how, const batch<Table>& carriers) {
    const auto wall_ms = core->context().clock->wall_ms();
    for (std::size_t i = 0; i < carriers.size(); ++i)
      take(carriers[i], {how.from, by, {}, wall_ms, std::nullopt, how.credit});
  }
  void take(const routed& how, const batch<wire::BackgroundMessage>& carriers) {
    const auto wall_ms = core->context().clock->wall_ms();
    for (std::size_t i = 0; i < carriers.size(); ++i) {
      core->own().questions.emplace(++last_question, how.receipts[i]);
      take(carriers[i], {how.receipts[i]->from(), how.by, {}, wall_ms, last_question});
    }
  }
};

pubsub::verdict verdict_for(reception result) {
  switch (result) {
  case reception::fresh:
  case reception::known: // it may have come another way, so peers of the topic may still lack it
    return pubsub::verdict::accept;
  case reception::invalid:
    return pubsub::verdict::reject;
  default:
    return pubsub::verdict::unchecked;
  }
}

deduplicator_inside::behavior_type deduplicator_actor(deduplicator_pointer self, node_context context,
                                                      const deduplicator_setup& with) {
  auto& state = self->state;
  auto& core =
    state.core.emplace(self, context, with.links.desk,
                       deduplicator{{.self = with.links.self, .network = with.links.network}, with.memory},
                       deduplicator_wiring{with, context});
  state.membership = with.topics.subscribe(protocol_name, [](const pubsub::message_ptr&) {});
  return {[&state](const peer::received& how, const batch<wire::RainTreeMessage>& carriers) {
            state.take(route::tree, how, carriers);
          },
          [&state](const routed& how, const batch<wire::BackgroundMessage>& carriers) {
            state.take(how, carriers);
          },
          [&state](const peer::received& how, const batch<wire::BackgroundMessage>& carriers) {
            state.take(route::direct, how, carriers);
          },
          [&core](timer_fired fired) { core.wake(fired); },
          [](const persisted&) {},
          [&core](const verified& told) { core.feed(told); },
          [](const signed_off&) {}};
}

} // namespace

void pass_on(const deduplicator_handle& to, delivery_counters& counts, route by,
             std::vector<packet> packets) {
  std::size_t size = 0;
  for (const auto& each : packets)
    size += padded(each.encoded.size());
  const auto owner = chunk::make(size);
  std::vector<batch<wire::BackgroundMessage>::item> items;
  routed how{by, {}};
  for (auto& [from, encoded, done] : packets) {
    const auto offset = owner->size();
    std::ranges::copy(encoded, owner->data() + offset);
    if (!flat<wire::BackgroundMessage>::adopt(owner, owner->data() + offset, encoded.size())) {
      counts.drop(deduplicator::drop_reason::malformed);
      done(reception::invalid);
      continue;
    }
    owner->commit(padded(encoded.size()));
    items.push_back({offset, static_cast<std::uint32_t>(encoded.size())});
    how.receipts.push_back(std::make_shared<receipt>(from, std::move(done)));
  }
  if (!items.empty())
    post(to, std::move(how), batch<wire::BackgroundMessage>{owner, std::move(items)});
}

pubsub::batch_validator validator_for(const deduplicator_handle& to,
                                      std::shared_ptr<delivery_counters> counts) {
  return [to, counts = std::move(counts)](const std::vector<pubsub::validation>& questions) {
    std::vector<packet> packets;
    packets.reserve(questions.size());
    for (const auto& [message, from, done] : questions)
      packets.push_back(
        {from, message->data(), [done = done](reception result) { done(verdict_for(result)); }});
    pass_on(to, *counts, route::gossip, std::move(packets));
  };
}

deduplicator_handle spawn_deduplicator(caf::actor_system& system, const node_context& context,
                                       deduplicator_setup setup) {
  return spawn(system, context, deduplicator_actor, std::move(setup));
}

} // namespace troupe::broadcast
