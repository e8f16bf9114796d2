// SPDX-License-Identifier: BSD-3-Clause
// The actor that speaks the protocol for single chunks, and its children, each of which gets one chunk.
#include "actors/chunks/exchange_interface.hpp"
#include "actors/runtime/shell/shell.hpp"

namespace troupe::chunks {
namespace {

constexpr std::size_t unpaid_max = 4u << 20;
/// Chunks are stored together, as each order adds groups to the store. Until then they are read from memory.
constexpr std::size_t unstored_max = 256;
constexpr duration unstored_wait = std::chrono::seconds{1};
constexpr supervision_options fetch_restarts{.intensity = 100};

// ---- a fetch

using fetch_handle = handle<takes<retrieval::tell_fetch>, takes<from_peer<wire::ChunkAnswer>>>;
using fetch_inside = with_timers<fetch_handle>;
using fetch_owner = handle<takes<retrieval::report>>;

/// Carries out the machine's effects.
struct fetch_wiring {
  digest chunk;
  fetch_owner owner;
  service_pointer service;

  void say(const peer_id& to, chunk_ptr frame) const {
    post(service->links.peers, peer::send_frames{to, retrieval_protocol, std::move(frame)});
  }
  void operator()(fetch::request order) const { say(order.to, request_frame(order.id, chunk, order.hops)); }
  void operator()(fetch::cancelled order) const {
    say(order.to, make_frame(wire::CreateChunkCancel, order.id));
  }
  void operator()(auto news) const { post(owner, retrieval::report{chunk, std::move(news)}); }
};

struct fetch_state {
  std::optional<shell<fetch, fetch_inside, fetch_wiring>> core;
  static inline const char* name = "fetch";
};

fetch_inside::behavior_type fetch_actor(self_ptr<fetch_inside, fetch_state> self, node_context context,
                                        const retrieval::plan& plan, const fetch_wiring& wiring) {
  constexpr std::uint32_t false_chunk_cost = 20;
  auto& core = self->state.core.emplace(self, context, ticket_desk{}, plan.first, wiring);
  for (const auto& waiter : plan.second)
    core.feed(waiter);
  if (plan.second.empty()) // all have left while it was restarted
    wiring(fetch::over{});
  return {
    [&core](const retrieval::tell_fetch& told) {
      std::visit([&](const auto& input) { core.feed(input); }, told.input);
    },
    [&core](const from_peer<wire::ChunkAnswer>& answer) {
      if (!core.machine().has_asked(answer.peer, answer.message->id()))
        return;
      const auto chunk = bytes_in(answer.message->data());
      const bool is_found = checked_address(chunk) == core.own().chunk;
      // An old store may still have chunks with spans of 2^56 bytes and more. Drop them without a penalty.
      if (is_found || chunk.empty() || (checked_span(chunk) && address_of_chunk(chunk) == core.own().chunk))
        return core.feed_from(
          answer.peer,
          fetch::answered{answer.message->id(), is_found ? std::optional{to_bytes(chunk)} : std::nullopt});
      core.own().service->punish(answer.peer, "sent a false chunk", false_chunk_cost);
      core.feed(fetch::failed{answer.peer});
    },
    [&core](timer_fired fired) { core.wake(fired); }};
}

// ---- their owner

using retrieval_address = peer::with_messages<retrieval_handle, retrieval_messages>;
using retrieval_inside = with_timers<retrieval_address>::extend<takes<retrieval::report>, takes<resume>>;
using retrieval_pointer = self_ptr<retrieval_inside, struct retrieval_state>;

/// Carries out the machine's effects, and passes on the messages of peers.
struct retrieval_state {
  retrieval_pointer self = nullptr;
  service_pointer service;
  std::optional<supervisor> fetches;
  std::map<std::uint64_t, reply_promise<found_chunk>> users; ///< by id
  std::uint64_t last_user = 0;
  std::vector<retrieval::retrieved> unstored;
  bool is_store_timed = false;
  std::shared_ptr<const peer::credit_lease> credit; ///< of the message that is being handled
  std::optional<shell<retrieval, retrieval_inside, std::reference_wrapper<retrieval_state>>> core;
  static inline const char* name = "retrieval";
  retrieval_state() = default;

  fetch_handle find(const std::string& key) const {
    return caf::actor_cast<fetch_handle>(fetches->find(key));
  }
  void operator()(const retrieval::start_fetch& order) {
    const auto start = [this, chunk = order.chunk](caf::actor_system& system, const node_context& context) {
      return spawn(system, context, fetch_actor, core->feed(retrieval::starting{chunk}),
                   fetch_wiring{chunk, fetch_owner{self}, service});
    };
    static_cast<void>(
      fetches->add(make_child({.key = order.key}, start))); // only fails while this actor stops
    service->counters.fetching = core->snapshot();
  }
  void operator()(const retrieval::stop_fetch& order) {
    static_cast<void>(fetches->remove(order.key));
    service->counters.fetching = core->snapshot();
  }
  void operator()(const retrieval::tell_fetch& order) const { post(find(order.key), order); }
  void operator()(retrieval::answer order) {
    service->counters.not_found += order.chunk || order.chunk.error() == fetch_errc::cancelled ? 0 : 1;
    users.extract(order.id).mapped()(std::move(order.chunk));
  }
  void operator()(retrieval::send order) const {
    post(service->links.peers, peer::send_frames{order.to, retrieval_protocol, std::move(order.frame)});
  }
  /// It holds the peer's credit until the store has answered. So a peer cannot have too many requests open.
  void operator()(const retrieval::look_up& order) {
    const auto was_read = [this, order, held = credit](store_result<std::vector<bytes>> found) {
      service->counters.forwarded +=
        core->feed(retrieval::looked_up{order.request, found ? std::move(found->front()) : bytes{}}) ? 1 : 0;
    };
    const auto address = address_in(*order.request.message);
    service->filter->may_have(address)
      ? store::ask_reader<&chunk_store::read, read_intact>(*service, {{address}}, asker{self}, was_read)
      : was_read(std::vector<bytes>(1));
  }
  void operator()(retrieval::retrieved order) {
    if (++service->counters.retrieved % 8 == 0) // it takes a while to compute
      service->patience = core->machine().patience();
    if (order.belongs_here)
      unstored.push_back(std::move(order));
    // Chunks that belong elsewhere count, too, as they push these out of the recent ones.
    if (service->counters.retrieved % unstored_max == 0)
      store_unstored();
  }
  void feed_and_store(const auto& input) {
    core->feed(input);
    if (!core->machine().expects_chunks())
      store_unstored();
    if (!unstored.empty() && !std::exchange(is_store_timed, true))
      send_after(self, asker{self}, unstored_wait, resume{[this] {
                   is_store_timed = false;
                   store_unstored();
                 }});
  }
  void store_unstored() {
    if (unstored.empty())
      return;
    const auto chunks = std::make_shared<const decltype(unstored)>(std::exchange(unstored, {}));
    chunk_batch batch{{}, chunks};
    for (const auto& found : *chunks)
      batch.chunks.push_back({found.address, found.chunk});
    batch.claims.assign(batch.chunks.size(), cache_claim); // The streams bring their true claims.
    // If there is no room, others have the chunks. Streams report a disk that has failed.
    store::ask<&chunk_store::put>(service->store, {std::move(batch)}, asker{self}, [](const auto&) {});
  }

  void take(const auto& request) { core->feed(request); }
  void take(const from_peer<wire::ChunkAnswer>& answer) {
    post(find(core->machine().fetch_of(answer.message->id())), answer);
  }
};

retrieval_inside::behavior_type retrieval_actor(retrieval_pointer self, node_context context,
                                                const service_pointer& service) {
  auto& state = self->state;
  state.self = self;
  state.service = service;
  state.fetches
    .emplace(self, context, fetch_restarts, std::vector<child>{},
             supervisor_hooks{peer::blame_crashes(service->links.peers), {}})
    .start();
  auto& core = state.core.emplace(self, context, ticket_desk{}, retrieval{}, std::ref(state));
  core.start();
  return peer::behavior_for<retrieval_inside>(
    retrieval_messages,
    [&state]<class Table>(const peer::received& how, const flat<Table>& message) {
      state.credit = how.credit;
      if (state.service->accepts(how.from, *message))
        state.take(from_peer<Table>{how.from, message});
      state.credit = nullptr;
    },
    [&state](const want_chunk& order) {
      state.users.emplace(++state.last_user, order.done);
      state.core->feed(
        retrieval::want{state.last_user, order.chunk, order.within, order.reader, order.is_probe});
    },
    [&state](const store_retrieved& order) {
      state.store_unstored();
      order.done({});
    },
    [&state](const retrieval::leave& reader) { state.feed_and_store(reader); },
    [&core](const retrieval::offered& offer) { core.feed(offer); },
    [&core](const moved& to) { core.feed(to); },
    [&state](const retrieval::report& told) { state.feed_and_store(told); },
    [&state](const timer_fired& fired) { state.fetches->wake(fired); }, resumes);
}

} // namespace

void add_retrieval(const std::shared_ptr<running>& service, service_parts& parts) {
  const auto address =
    spawn_proxy<retrieval_address>(*service->links.system, service->links.context.named("retrieval-address"));
  service->retrieval = address;
  parts.lanes.push_back({.protocol = retrieval_protocol,
                         .mode = peer::delivery::ephemeral, // what is lost is requested elsewhere
                         .retained_max = unpaid_max,
                         .frame_max = 8u << 10,
                         .sink = peer::sink_for(retrieval_messages, address)});
  parts.children.push_back(make_child({"retrieval"}, address, [service](auto& system, const auto& context) {
    return spawn(system, context, retrieval_actor, service_pointer{service});
  }));
}

} // namespace troupe::chunks
