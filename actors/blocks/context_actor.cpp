// SPDX-License-Identifier: BSD-3-Clause
// The actor that serves one peer.
#include "actors/blocks/exchange_interface.hpp"
#include "actors/blocks/payments/payments_interface.hpp"
#include "actors/runtime/shell/shell.hpp"

namespace troupe::blocks {
namespace {

using context_inside = with_timers<context_handle>::extend<takes<resume>>;
using context_pointer = self_ptr<context_inside, struct context_state>;

/// Carries out the machine's effects.
struct context_state {
  context_pointer self = nullptr;
  peer_id peer;
  service_pointer service;
  std::deque<std::optional<peer_context::part_read>>
    reads; ///< A slot for each read, empty until its part comes.
  /// The files that the peer has asked about, by their aliases. Only the store's actor can resolve an alias,
  /// and reads should not wait for its writes.
  std::map<digest, content_id> resolved;
  std::optional<shell<peer_context, context_inside, std::reference_wrapper<context_state>>> core;
  static inline const char* name = "blocks-peer";
  context_state() = default;

  void operator()(peer_context::send order) const {
    service->control += order.what->size();
    post(service->links.peers, peer::send_frames{peer, exchange_protocol, std::move(order.what)});
  }
  void operator()(const peer_context::served& part) const {
    service->sent += part.bytes;
    service->control -= part.bytes;
  }
  void operator()(const peer_context::punish& order) const {
    post(service->links.peers, peer::misbehaved{peer, order.why, order.cost});
  }
  void operator()(peer_context::reserve) {
    const auto came = [this](const expected<bool, file_problem>& answer) {
      const bool is_granted = answer.value_or(false);
      service->payments->refusals += is_granted ? 0 : 1;
      core->feed(peer_context::reserved{is_granted});
    };
    post(service->payments->address, reserve_part{peer, {asker{self}, came}});
  }
  void operator()(const peer_context::release& unsent) const {
    tell_cashier(*service, {sales::release{peer, unsent.bytes}});
  }
  void operator()(const peer_context::look_up& order) {
    store::ask<&library::holding_for>(
      service->store, {order.file, peer}, asker{self}, [this, order](const auto& found) {
        if (found && found->about)
          remember(order.file, id_of(*found->about));
        if (!found) // the peer asks again
          core->context().line(log_level::error,
                               std::string{"a file cannot be looked up: "} + describe(found.error()));
        core->feed(found ? peer_context::found{order.file, found->about, found->parts}
                         : peer_context::found{order.file, {}, {}});
      });
  }
  void remember(const digest& alias, const content_id& file) {
    if (resolved.size() >= peer_context::wanted_files_max) // Reads also work without it.
      resolved.clear();
    resolved.insert_or_assign(alias, file);
  }
  /// The machine needs the parts in the order in which it has asked for them. The reader can overtake a read
  /// that it has passed on to the store's actor.
  void operator()(const peer_context::read_part& order) {
    const auto came = [this, order, slot = &reads.emplace_back()](expected<file_part, blocks_errc> part) {
      *slot = peer_context::part_read{order.file, order.number, std::move(part)};
      while (!reads.empty() && reads.front()) {
        const auto next = *std::move(reads.front());
        reads.pop_front();
        core->feed(next);
      }
    };
    if (const auto file = resolved.find(order.file); file != resolved.end() && !order.is_small)
      store::ask_reader<&library::read, read_stored_part>(*service, {file->second, order.number}, asker{self},
                                                          came, false);
    else
      store::ask<&library::read_for>(service->store, {order.file, peer, order.number, order.is_small},
                                     asker{self}, came);
  }

  void take(const auto& input) { core->feed_from(peer, input); }
  /// The machine only knows files by the aliases of its peer.
  void take(const peer_context::news& news) {
    core->feed_from(peer, peer_context::news{alias_of(news.file, peer), news.number});
  }
};

context_inside::behavior_type context_actor(context_pointer self, node_context context, const peer_id& peer,
                                            const service_pointer& service) {
  auto& state = self->state;
  state.self = self;
  state.peer = peer;
  state.service = service;
  auto& core =
    state.core.emplace(self, context, ticket_desk{}, peer_context{service->price}, std::ref(state));
  return {[&state](const context_input& came) {
            std::visit([&](const auto& input) { state.take(input); }, came.input);
          },
          [&core](timer_fired fired) { core.wake(fired); }, resumes};
}

} // namespace

context_handle spawn_context(caf::actor_system& system, const node_context& context, const peer_id& peer,
                             const service_pointer& service) {
  return spawn(system, context, context_actor, peer, service);
}

} // namespace troupe::blocks
