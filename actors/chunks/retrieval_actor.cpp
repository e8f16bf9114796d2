// SPDX-License-Identifier: BSD-3-Clause
// Gets single chunks from other nodes, for this node's users and for peers whose requests are forwarded. It
// starts one fetch for each chunk that somebody waits for.
#include "actors/chunks/exchange_interface.hpp"
#include "messages/codec/hex.hpp"
#include "wire/crypto_generated.h" // before the other, which uses it

#include "wire/chunks_generated.h"

#include <fmt/format.h>

namespace troupe::chunks {
namespace {

constexpr std::size_t fetches_max = 4'096;
constexpr std::size_t waiters_max = 65'536;
constexpr std::size_t requests_max = 1'024; // of one peer, that wait for other nodes
constexpr std::size_t unpaid_max = 4u << 20;
constexpr std::chrono::seconds forwarded_within{10};
constexpr std::uint32_t bad_request_cost = 20;
constexpr std::uint32_t fetch_crash_cost = 25;

/// A peer wants a chunk that is not stored here.
struct not_stored {
  peer_id from;
  request_message what;
};
using requests_from_peers =
  handle<takes<peer::received, flat<wire::ChunkRequest>>, takes<peer::received, flat<wire::ChunkCancel>>,
         takes<peer::received, flat<wire::ChunkAnswer>>>;
using retrieval_address = retrieval_handle::extend_with<requests_from_peers>;
using retrieval_inside =
  retrieval_address::extend_with<fetch_owner>::extend<takes<not_stored>, takes<timer_fired>>;
using retrieval_pointer = self_ptr<retrieval_inside, struct retrieval_state>;

struct retrieval_state {
  using request_key = std::pair<peer_id, std::uint64_t>;
  using waiter_key = std::pair<digest, std::uint64_t>; ///< the chunk, and who waits for it
  struct waiter {
    fetch::wait how;
    chunk_answer done;                  ///< of a user; null: a peer waits
    std::optional<request_key> request; ///< of a peer
  };
  struct open_fetch {
    std::string key;
    std::uint64_t first_id; ///< of its requests
  };

  setup_pointer with;
  std::optional<supervisor> children;
  std::shared_ptr<const surroundings> around = std::make_shared<surroundings>();
  answer_times times;
  std::map<digest, open_fetch> fetches;
  std::map<std::uint64_t, digest> by_id; ///< by the first id of the requests
  std::map<waiter_key, waiter> waiters;
  std::map<request_key, waiter_key> requests;
  std::uint64_t last_waiter = 0;
  std::uint64_t next_id = 1;
  static inline const char* name = "retrieval";

  void tell(retrieval_pointer self, const digest& chunk, fetch_input what) const;
  bool start(retrieval_pointer self, const digest& chunk);
  void add(retrieval_pointer self, const digest& chunk, waiter who);
  void look_for(retrieval_pointer self, const waiter_key& who);
  std::vector<waiter_key> waiting_for(const digest& chunk) const;
  void answer(retrieval_pointer self, const waiter_key& who, expected<bytes, explained> how);
  void reply_to(retrieval_pointer self, const request_key& request, std::optional<byte_view> chunk) const;

  void take(retrieval_pointer self, const want_chunk& order);
  void take(retrieval_pointer self, const peer::received& how, const request_message& what);
  void take(retrieval_pointer self, const peer::received& how, const cancel_message& what);
  void take(retrieval_pointer self, const not_stored& what);
  void take(retrieval_pointer self, const peer::received& how, const answer_view& what);
  void take(retrieval_pointer self, fetch_told& told);
  void end(const digest& chunk);
};

std::string text_of(fetch::failure why) {
  return why == fetch::failure::too_late    ? "no node has sent the chunk in time"
         : why == fetch::failure::not_found ? "no node that was asked has the chunk"
                                            : "too many wait for this chunk: try again later";
}

// ---- fetches

void retrieval_state::tell(retrieval_pointer self, const digest& chunk, fetch_input what) const {
  if (const auto known = fetches.find(chunk); known != fetches.end())
    send(self, caf::actor_cast<fetch_handle>(children->find(known->second.key)), std::move(what));
}

bool retrieval_state::start(retrieval_pointer self, const digest& chunk) {
  if (fetches.contains(chunk))
    return true;
  if (fetches.size() >= fetches_max)
    return false;
  const auto first_id = std::exchange(next_id, next_id + fetch::asked_max);
  const auto key = fmt::format("{}-{}", to_hex(byte_view{chunk}.first(4)), first_id);
  const auto begin = [=, machine = fetch{chunk, around, times.patience(), first_id},
                      owner = fetch_owner{self},
                      setup = with](caf::actor_system& system, const node_context& context) {
    return spawn_fetch(system, context, chunk, machine, owner, setup);
  };
  fetches.emplace(chunk, open_fetch{key, first_id});
  by_id.emplace(first_id, chunk);
  with->counters->fetching = fetches.size();
  // Those who wait for one that has crashed are told, so there is nothing to restart it for.
  return children->add(make_child({.key = key, .kind = restart::temporary}, begin)).has_value();
}

void retrieval_state::end(const digest& chunk) {
  const auto gone = fetches.extract(chunk);
  if (!gone)
    return;
  by_id.erase(gone.mapped().first_id);
  with->counters->fetching = fetches.size();
  (void)children->remove(gone.mapped().key);
}

void retrieval_state::take(retrieval_pointer self, fetch_told& told) {
  if (auto* const found = std::get_if<fetch::found>(&told.what)) {
    answer(self, {told.chunk, found->who}, std::move(found->chunk));
  } else if (const auto* missed = std::get_if<fetch::missed>(&told.what)) {
    answer(self, {told.chunk, missed->who}, unexpected(explained{text_of(missed->why)}));
  } else if (const auto* measured = std::get_if<fetch::measured>(&told.what)) {
    times.add(measured->latency);
  } else {
    auto& over = std::get<fetch::over>(told.what);
    end(told.chunk);
    for (const auto& who : waiting_for(told.chunk)) // they came when the fetch was already over
      over.chunk ? answer(self, who, *over.chunk) : look_for(self, who);
    if (!over.chunk)
      return;
    ++with->counters->retrieved;
    with->recent->add(told.chunk, *over.chunk);
    if (!is_responsible(*around, told.chunk))
      return;
    send(self, with->store, store_job{[which = told.chunk, chunk = std::move(*over.chunk)](chunk_store& in) {
           (void)in.put(std::array{chunk_store::item{which, chunk}}); // if it fails, others have the chunk
         }});
  }
}

// ---- those who wait

void retrieval_state::add(retrieval_pointer self, const digest& chunk, waiter who) {
  who.how.who = ++last_waiter;
  const waiter_key key{chunk, last_waiter};
  if (who.request)
    requests.emplace(*who.request, key);
  waiters.emplace(key, std::move(who));
  look_for(self, key);
}

void retrieval_state::look_for(retrieval_pointer self, const waiter_key& who) {
  const auto how = waiters.at(who).how;
  if (waiters.size() > waiters_max || !start(self, who.first))
    return answer(self, who, unexpected(explained{"too many chunks are being looked for: try again later"}));
  tell(self, who.first, {how});
}

std::vector<retrieval_state::waiter_key> retrieval_state::waiting_for(const digest& chunk) const {
  std::vector<waiter_key> made;
  for (auto at = waiters.lower_bound({chunk, 0}); at != waiters.end() && at->first.first == chunk; ++at)
    made.push_back(at->first);
  return made;
}

void retrieval_state::answer(retrieval_pointer self, const waiter_key& who, expected<bytes, explained> how) {
  const auto gone = waiters.extract(who);
  if (!gone)
    return;
  const auto& waiter = gone.mapped();
  if (waiter.request) {
    requests.erase(*waiter.request);
    reply_to(self, *waiter.request, how ? std::optional<byte_view>{*how} : std::nullopt);
  } else {
    with->counters->not_found += how ? 0 : 1;
    waiter.done(std::move(how));
  }
}

void retrieval_state::reply_to(retrieval_pointer self, const request_key& request,
                               std::optional<byte_view> chunk) const {
  send(self, with->links.peers,
       peer::send_frames{request.first, retrieval_protocol, encode_answer(request.second, chunk)});
}

void retrieval_state::take(retrieval_pointer self, const want_chunk& order) {
  if (const auto known = with->recent->find(order.chunk))
    return order.done(*known);
  add(self, order.chunk,
      {{.who = 0, .until = with->links.context.clock->now() + order.within}, order.done, {}});
}

// ---- messages of peers

void retrieval_state::take(retrieval_pointer self, const peer::received& how, const request_message& what) {
  const auto& from = how.from;
  const request_key key{from, what.id};
  if (const auto known = with->recent->find(what.address))
    return reply_to(self, key, *known);
  const auto first = requests.lower_bound({from, 0});
  const auto open = std::distance(first, requests.upper_bound({from, ~std::uint64_t{0}}));
  if (what.hops == 0 || requests.contains(key) || static_cast<std::size_t>(open) >= requests_max)
    return reply_to(self, key, std::nullopt);
  // `how` holds the peer's credit until the store has answered. So a peer cannot have too many requests open.
  const auto respond = [=, me = handle<takes<not_stored>>{self},
                        peers = with->links.peers](const std::optional<bytes>& found) {
    if (found)
      post(peers, peer::send_frames{how.from, retrieval_protocol, encode_answer(what.id, byte_view{*found})});
    else
      post(me, not_stored{how.from, what});
  };
  chunk_source{*with}.get_stored(what.address, respond);
}

void retrieval_state::take(retrieval_pointer self, const not_stored& what) {
  const request_key key{what.from, what.what.id};
  if (requests.contains(key))
    return;
  ++with->counters->forwarded;
  const auto peer = std::ranges::find(around->full, what.from, &surroundings::neighbour::who);
  add(self, what.what.address,
      {{.who = 0,
        .until = with->links.context.clock->now() + forwarded_within,
        .origin = peer == around->full.end() ? std::nullopt : std::optional{peer->at},
        .hops = what.what.hops},
       nullptr,
       key});
}

void retrieval_state::take(retrieval_pointer self, const peer::received& how, const cancel_message& what) {
  const auto gone = requests.extract({how.from, what.id});
  if (!gone)
    return;
  const auto& [chunk, who] = gone.mapped();
  waiters.erase(gone.mapped());
  tell(self, chunk, {fetch::leave{who}});
}

void retrieval_state::take(retrieval_pointer self, const peer::received& how, const answer_view& what) {
  const auto after = by_id.upper_bound(what.id);
  if (after == by_id.begin())
    return; // the fetch is over
  const auto& chunk = std::prev(after)->second;
  send(self, caf::actor_cast<fetch_handle>(children->find(fetches.at(chunk).key)),
       answer_came{how.from, what.id, what.data ? std::optional{to_bytes(*what.data)} : std::nullopt});
}

/// Makes a handler that reads a message.
template <class Frame, class Read>
auto checked_request(retrieval_pointer self, Read read) {
  return [=](const peer::received& how, const flat<Frame>& frame) {
    if (const auto what = read(*frame))
      return charged_to(how.from, [&] { self->state.take(self, how, *what); });
    ++self->state.with->counters->refused;
    send(self, self->state.with->links.peers,
         peer::misbehaved{how.from, "malformed message about a chunk", bad_request_cost});
  };
}

supervisor_hooks fetch_hooks(retrieval_pointer self) {
  return {[self](const peer_id& who, const std::string& why) {
            send(self, self->state.with->links.peers, peer::misbehaved{who, why, fetch_crash_cost, true});
          },
          [self](const child_down& down) {
            auto& state = self->state;
            const auto which = std::ranges::find_if(
              state.fetches, [&](const auto& one) { return one.second.key == down.key; });
            if (which == state.fetches.end())
              return;
            const auto chunk = which->first;
            state.end(chunk);
            for (const auto& who : state.waiting_for(chunk))
              state.answer(self, who, unexpected(explained{"a part of the node has failed: try again"}));
          }};
}

retrieval_inside::behavior_type retrieval_actor(retrieval_pointer self, node_context context,
                                                const setup_pointer& setup) {
  auto& state = self->state;
  state.with = setup;
  // So answers to an earlier run fit no request.
  state.next_id = static_cast<std::uint64_t>(context.clock->now().time_since_epoch().count());
  state.children.emplace(self, context, supervision_options{}, std::vector<child>{}, fetch_hooks(self));
  state.children->start();
  const auto decoded = [](const auto& frame) { return decode(frame); };
  return {[&state, self](const want_chunk& order) { state.take(self, order); },
          [&state, self](const chunks_offered& what) {
            for (const auto& one : what.which)
              state.tell(self, one, {fetch::offered{what.by}});
          },
          [&state, self](const moved& to) {
            state.around = to.now;
            for (const auto& [chunk, one] : state.fetches)
              state.tell(self, chunk, {to});
          },
          checked_request<wire::ChunkRequest>(self, decoded),
          checked_request<wire::ChunkCancel>(self, decoded),
          checked_request<wire::ChunkAnswer>(self, [](const auto& frame) { return view_of(frame); }),
          [&state, self](fetch_told& told) { state.take(self, told); },
          [&state, self](const not_stored& what) { state.take(self, what); },
          [&state](const timer_fired& fired) { state.children->wake(fired); }};
}

} // namespace

exchange_parts make_retrieval(const std::shared_ptr<exchange_setup>& setup) {
  const auto address =
    spawn_proxy<retrieval_address>(*setup->links.system, setup->links.context.named("retrieval-address"));
  setup->retrieval = address;
  peer::lane_spec lane;
  lane.protocol = retrieval_protocol;
  lane.mode = peer::delivery::ephemeral; // what is lost is requested elsewhere
  lane.retained_max = unpaid_max;
  lane.frame_max = 8u << 10;
  lane.sink =
    peer::deliver_to<flat<wire::ChunkRequest>, flat<wire::ChunkCancel>, flat<wire::ChunkAnswer>>(address);
  const setup_pointer with = setup;
  return {{make_child({"retrieval"}, address,
                      [with](auto& on, const auto& as) { return spawn(on, as, retrieval_actor, with); })},
          std::move(lane)};
}

} // namespace troupe::chunks
