// SPDX-License-Identifier: BSD-3-Clause
// The actor that gets one stream of one peer. It checks and stores the chunks. If the stream can be tried
// again later, it ends, and its supervisor starts it again.
#include "actors/chunks/exchange_interface.hpp"
#include "actors/chunks/sync/file_stream.hpp"
#include "actors/runtime/ordered_work.hpp"
#include "actors/runtime/shell/shell.hpp"

#include <caf/scheduler/abstract_coordinator.hpp>

namespace troupe::chunks {
namespace {

/// Each order costs a group in the store, but a read waits for the order that the store has begun.
constexpr std::size_t sync_order_chunks = 64;
// An honest peer has at most one batch on its way for each of the two subscriptions, and a few offers.
static_assert(ordered_work::jobs_max >= 4 * batch_max);

using syncer_inside = with_timers<syncer_handle>::extend<takes<resume>>;
using syncer_pointer = self_ptr<syncer_inside, struct syncer_state>;

/// Under which the store keeps the progress of a stream.
digest progress_key(const peer_id& peer, const stream_name& stream) {
  auto all = to_bytes(peer.multihash());
  all.insert(all.end(), stream.name.begin(), stream.name.end());
  all.insert(all.end(), stream.key.begin(), stream.key.end());
  all.push_back(chunks_version); // progress that was saved with another one lacks some kinds of chunks
  return sha256(all);
}

/// Chunks of a subscription that wait for more, so that they are stored together.
struct checked_chunks {
  std::vector<store::value_store::value> chunks;
  std::vector<digest> claims; ///< one for each chunk
  std::size_t delivered = 0;  ///< A chunk with several claims counts once here.
  std::vector<deliveries_came> buffers;
};
/// The claims under which the chunks of a subscription's batch were offered.
struct offered_claims {
  std::vector<digest> in_order;
  std::multimap<digest, digest> by_chunk; ///< only of the missing chunks
};
using checked_addresses = std::vector<std::optional<digest>>;

/// Carries out the machine's effects.
struct syncer_state {
  syncer_pointer self = nullptr;
  downstream::plan plan;
  syncer_owner owner;
  service_pointer service;
  std::optional<offered_file> file; ///< only for the stream of a file
  stream_progress progress;
  std::optional<syncer::view> told;
  bool has_failed = false;
  bool has_quit = false;
  std::optional<ordered_work> inbox;               ///< what the peer has sent, while its chunks are hashed
  std::map<std::uint32_t, checked_chunks> unsaved; ///< by subscription
  std::map<std::uint32_t, offered_claims> offers;  ///< likewise
  std::optional<shell<syncer, syncer_inside, std::reference_wrapper<syncer_state>>>
    core; ///< once the progress is known
  static inline const char* name = "syncer";
  syncer_state() = default;

  void tell(auto news) const {
    post(owner, downstream::report{plan.peer, plan.options.first_id, std::move(news)});
  }
  void end(quit_reason why, bool is_temporary);
  /// An error ends the stream. Otherwise `then` gets the result.
  template <auto Method>
  void ask_store(store::arguments_of<Method> arguments, std::function<void(store::result_of<Method>)> then) {
    store::ask<Method>(service->store, std::move(arguments), asker{self}, [this, then](auto result) {
      result ? then(std::move(result)) : fail(result.error());
    });
  }
  void fail(store::store_errc why) {
    if (std::exchange(has_failed, true)) // the orders after a failed one find their upload undone
      return;
    service->links.context.line(log_level::error,
                                std::string{"chunks of peers cannot be stored: "} + describe(why));
    const bool is_full = why == store::store_errc::quota_exceeded || why == store::store_errc::no_space;
    end(is_full ? quit_reason::no_room : quit_reason::failed, true);
  }
  void feed(const auto& input) {
    if (!core)
      return;
    core->feed_from(plan.peer, input);
    if (const auto view = core->snapshot(); std::exchange(told, view) != view)
      tell(view);
  }
  void begin(const node_context& context, const stream_progress& before) {
    progress = before;
    plan.options.done = before.done;
    core.emplace(self, context, ticket_desk{}, syncer{plan.options}, std::ref(*this)).start();
    tell(*(told = core->snapshot())); // the peer may have forgotten how far it is
  }

  void operator()(syncer::send order) const { tell(std::move(order)); }
  void operator()(const syncer::release& order) const { tell(order); }
  void operator()(syncer::check order) {
    offers[order.id] = {std::exchange(order.claims, {}), {}};
    service->counters.offered += order.hashes.size();
    if (service->counters.fetching > 0)
      post(service->retrieval, retrieval::offered{plan.peer, order.hashes});
    tell(std::move(order));
  }
  void operator()(const syncer::ended& order) {
    end(order.why, order.why == quit_reason::failed || order.why == quit_reason::too_many);
  }
  void operator()(const syncer::refuse& order) {
    service->punish(plan.peer, describe(order.why), cost_of(order.why));
    end(quit_reason::failed, order.why == stream_errc::too_slow); // it may only be busy
  }
  void operator()(const syncer::save& order) {
    progress.done = order.done;
    if (!plan.upload) // a file is always offered as a whole, as the hashes are needed
      store::tell<&chunk_store::save_progress>(service->store,
                                               {progress_key(plan.peer, plan.options.stream), progress});
  }
  void operator()(const syncer::keep& order) {
    // The file of a peer must not pass for one of this node's user, which never gives way.
    ask_store<&chunk_store::finish_upload>({plan.upload, digest{}, {plan.options.claim}},
                                           [this, order](auto) { feed(syncer::stored{order.id, 1}); });
  }

  void save(const syncer::stored& count, chunk_batch batch) {
    const auto were_stored = [this, count](auto) {
      service->counters.synced += count.count;
      feed(count);
    };
    plan.upload ? ask_store<&chunk_store::add_to_upload>({plan.upload, std::move(batch)}, were_stored)
                : ask_store<&chunk_store::put>({std::move(batch)}, were_stored);
  }
  /// Checks what is offered of a file, and stores the intermediate chunks above it. So when the last offer is
  /// answered, the whole file is stored.
  void take(const flat<wire::StreamOffered>& offer) {
    if (file) {
      auto above = file->add(*offer);
      if (!above)
        return (*this)(syncer::refuse{above.error()});
      const auto chunks = std::make_shared<const std::vector<offered_file::chunk>>(*std::move(above));
      chunk_batch batch{{}, chunks};
      for (const auto& [address, chunk] : *chunks)
        batch.chunks.push_back({address, chunk});
      save({offer->id(), 0}, std::move(batch));
    } else if (plan.upload && offer->hashes()->size() == 0 && offer->first() != plan.options.last) {
      return (*this)(syncer::refuse{stream_errc::incomplete_file});
    }
    feed(offer);
  }
  void take(const deliveries_came& came, const checked_addresses& addresses) {
    std::map<std::uint32_t, std::vector<store::value_store::value>> by_id;
    for (auto i = came.first; core && i < came.end; ++i) {
      const auto& delivery = came.all.root(i);
      const auto chunk = bytes_in(delivery.data());
      const auto& address = addresses[i - came.first];
      // An old store may still have chunks with spans of 2^56 bytes and more. Drop them without a penalty.
      if (!address && !checked_span(chunk))
        return (*this)(syncer::refuse{stream_errc::false_chunk});
      if (!core->feed(syncer::delivered{delivery.id(), address ? *address : address_of_chunk(chunk)}))
        return;
      address ? by_id[delivery.id()].push_back({*address, chunk}) : feed(syncer::stored{delivery.id(), 1});
    }
    for (const auto& [id, chunks] : by_id) {
      auto& waiting = unsaved[id];
      for (const auto& chunk : chunks)
        for (auto [at, end] = offers[id].by_chunk.equal_range(chunk.key); at != end; ++at) {
          waiting.chunks.push_back(chunk);
          waiting.claims.push_back(at->second);
        }
      waiting.delivered += chunks.size();
      waiting.buffers.push_back(came);
    }
  }
  /// Stores the chunks right from the buffers that they came in.
  void save_checked() {
    std::size_t count = 0;
    for (const auto& [id, checked] : unsaved)
      count += checked.chunks.size();
    if (count < sync_order_chunks && inbox->size() > 0)
      return;
    for (auto& [id, checked] : std::exchange(unsaved, {})) {
      const auto kept = std::make_shared<checked_chunks>(std::move(checked));
      save({id, kept->delivered}, {kept->chunks, kept, false, kept->claims});
    }
  }

  /// All messages of the peer pass here, so that none overtakes the chunks before it.
  void in_turn(ordered_work::slices work, auto then) {
    const bool has_room = inbox->add(std::move(work), [this, then] {
      if (has_quit)
        return;
      charged_to(plan.peer, then);
      save_checked();
    });
    if (!has_room)
      (*this)(syncer::refuse{stream_errc::unrequested_chunk});
  }
  void hash(const deliveries_came& came) {
    const auto addresses = std::make_shared<checked_addresses>();
    const auto hash_some = [addresses, peer = plan.peer, all = came.all, next = came.first,
                            last = came.end]() mutable {
      constexpr std::size_t slice_chunks = 6;
      for (const auto pause = std::min(next + slice_chunks, last); next < pause; ++next)
        addresses->push_back(
          charged_to(peer, [&] { return checked_address(bytes_in(all.root(next).data())); }));
      return next < last;
    };
    in_turn(hash_some, [this, came, addresses] { take(came, *addresses); });
  }
  void find_missing(std::uint32_t id, const std::vector<digest>& hashes, const std::vector<bool>& known = {});
};

/// The store reads the chunks that it has, so they go in small orders, one after the other.
void syncer_state::find_missing(std::uint32_t id, const std::vector<digest>& hashes,
                                const std::vector<bool>& known) {
  auto last = hashes.begin();
  for (std::size_t stored = 0; last != hashes.end() && stored < sync_order_chunks; ++last)
    stored += service->filter->may_have(*last) ? 1U : 0U;
  const std::vector some(hashes.begin(), last);
  const auto claims = std::span{offers.at(id).in_order}.subspan(known.size(), some.size());
  ask_store<&chunk_store::find_missing>(
    {some, plan.upload, {claims.begin(), claims.end()}},
    [this, id, known, some, rest = std::vector(last, hashes.end())](auto missing) {
      auto& [in_order, by_chunk] = offers.at(id);
      for (std::size_t i = 0; i < some.size(); ++i)
        if ((*missing)[i])
          by_chunk.emplace(some[i], in_order.at(known.size() + i));
      missing->insert(missing->begin(), known.begin(), known.end());
      rest.empty() ? feed(syncer::checked{id, *std::move(missing)}) : find_missing(id, rest, *missing);
    });
}

/// The peer looks for another node for a file, so only the stream of a bin is tried again.
void syncer_state::end(quit_reason why, bool is_temporary) {
  tell(downstream::over{why, is_temporary && !plan.upload});
  has_quit = has_quit || (is_temporary && !plan.upload);
  if (has_quit)
    self->quit();
}

syncer_inside::behavior_type syncer_actor(syncer_pointer self, node_context context,
                                          const downstream::plan& plan, const syncer_owner& owner,
                                          const service_pointer& service) {
  auto& state = self->state;
  state.self = self;
  state.plan = plan;
  state.owner = owner;
  state.service = service;
  const auto wake = [&state, actor = asker{self}] {
    post(actor, resume{[&state] { state.inbox->go_on(); }});
  };
  const bool has_threads = self->system().scheduler().detaches_utility_actors(); // not in simulations
  state.inbox.emplace(has_threads ? wake : ordered_work::step{}, context.clock);
  if (const auto address = file_of(plan.options.stream)) {
    if (!is_upload(plan.options.stream))
      state.file.emplace(*address, plan.options.last);
    state.ask_store<&chunk_store::begin_upload>({plan.upload, store::writer::peer, 0},
                                                [&state, context](auto) { state.begin(context, {}); });
  } else {
    state.ask_store<&chunk_store::find_progress>(
      {progress_key(plan.peer, plan.options.stream), plan.epoch, plan.counted_on},
      [&state, context](auto found) { state.begin(context, *found); });
  }
  return {[&state](const from_peer<wire::StreamOffered>& offer) {
            state.in_turn(nullptr, [&state, offer] { state.take(offer.message); });
          },
          [&state](const from_peer<wire::StreamQuit>& quit) {
            state.in_turn(nullptr, [&state, quit] { state.feed(quit.message); });
          },
          [&state](const deliveries_came& came) { state.hash(came); },
          [&state](const downstream::permit& permit) {
            state.find_missing(permit.chunks.id, permit.chunks.hashes);
          },
          [&state](syncer::reassured news) { state.feed(news); },
          [&state](timer_fired fired) {
            if (state.inbox->size() > 0) // The peer is not silent: its chunks wait to be hashed.
              state.feed(syncer::reassured{});
            state.core->wake(fired);
          },
          resumes};
}

} // namespace

syncer_handle spawn_syncer(caf::actor_system& system, const node_context& context,
                           const downstream::plan& plan, const syncer_owner& owner,
                           const service_pointer& service) {
  return spawn(system, context, syncer_actor, plan, owner, service);
}

} // namespace troupe::chunks
