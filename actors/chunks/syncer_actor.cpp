// SPDX-License-Identifier: BSD-3-Clause
// The actor that gets one stream of one peer. It checks and stores the chunks.
#include "actors/chunks/exchange_interface.hpp"
#include "actors/chunks/file_stream.hpp"
#include "actors/runtime/shell/shell.hpp"
#include "wire/crypto_generated.h" // before the other, which uses it

#include "wire/chunks_generated.h"

namespace troupe::chunks {
namespace {

using syncer_inside = with_timers<syncer_handle>;
using syncer_pointer = self_ptr<syncer_inside, struct syncer_state>;

/// Carries out the machine's effects.
struct syncer_wiring {
  syncer_pointer self;
  syncer_setup of;
  syncer_owner owner;
  setup_pointer with;
  std::shared_ptr<offered_file> file; ///< null for other streams
  syncer::view last = {};             ///< that the owner knows

  template <class What>
  syncer_told news(What what) const {
    return {of.peer, of.options.stream, of.options.first_id, std::move(what)};
  }
  template <class What>
  void tell(What what) const {
    send(self, owner, news(std::move(what)));
  }
  void operator()(syncer::send order) const { tell(syncer_told::send{std::move(order.what)}); }
  void operator()(syncer::check order) const { tell(std::move(order)); }
  void operator()(const syncer::release& order) const { tell(order); }
  void operator()(const syncer::ended& order) const {
    const bool again = order.why == quit_reason::failed || order.why == quit_reason::too_many;
    tell(syncer_told::over{again, order.why});
  }
  void operator()(const syncer::refuse& order) const { refuse(order.why); }
  void operator()(const syncer::save& order) const;
  void operator()(const syncer::keep& order) const;

  template <class Job>
  void run_job(Job job) const;
  void tell_stored(const intervals& done) const;
  void refuse(stream_errc why) const;
  void take(const deliveries_came& came);
  bool accepts(const offered_message& offer) const;
  template <class Owner>
  void store(const syncer::stored& what, std::vector<chunk_store::item> chunks, const Owner& keep) const;
  void tell_view();
};

struct syncer_state {
  std::optional<shell<syncer, syncer_inside, syncer_wiring>> core;
  static inline const char* name = "syncer";
};

/// The store deletes no chunks of a file before all of it is here.
template <class Job>
void syncer_wiring::run_job(Job job) const {
  send(self, with->store, store_job{[job = std::move(job), upload = file](chunk_store& in) {
         in.work_for(upload);
         job(in);
         in.work_for({});
       }});
}

void syncer_wiring::refuse(stream_errc why) const {
  ++with->counters->refused;
  send(self, with->links.peers, peer::misbehaved{of.peer, std::string{describe(why)}, cost_of(why)});
  tell(syncer_told::over{why == stream_errc::too_slow}); // it may only be busy
}

void syncer_wiring::operator()(const syncer::save& order) const {
  if (file)
    return; // it is always offered as a whole, as the hashes are needed
  send(self, with->store,
       store_job{[key = progress_key(of.peer, of.options.stream),
                  what = chunk_store::progress{of.epoch, order.done}](chunk_store& in) {
         (void)in.save_progress(key, what);
       }}); // if it fails, hashes come again
  tell_stored(order.done);
}

/// So the user of the peer knows when others have its chunks. A power cut must not take them after that.
void syncer_wiring::tell_stored(const intervals& done) const {
  if (file || done.complete_to() == 0)
    return;
  const auto stored = news(syncer_told::send{encode(stored_message{of.options.stream, done.complete_to()})});
  run_job([stored, to = owner](chunk_store& in) {
    in.when_synced([stored, to](bool is_safe) {
      if (is_safe)
        post(to, stored);
    });
  });
}

/// For a light node, its file is safe then.
void syncer_wiring::operator()(const syncer::keep& order) const {
  const auto answer = [kept = syncer_input{syncer::stored{order.id, 1}}, me = syncer_handle{self},
                       failed = news(syncer_told::over{true}),
                       to = owner](bool is_safe) { is_safe ? post(me, kept) : post(to, failed); };
  run_job([answer, root = *file_of(of.options.stream)](chunk_store& in) {
    in.keep_uploaded(root) ? in.when_synced(answer) : answer(false);
  });
}

/// Stores the chunks right from the buffer that they came in.
void syncer_wiring::take(const deliveries_came& came) {
  std::map<std::uint32_t, std::vector<chunk_store::item>> good;
  for (auto i = came.first; i < came.end; ++i) {
    const auto one = view_of(came.all.root(i));
    if (!one || !checked_span(one->data))
      return refuse(stream_errc::false_chunk);
    const auto address = address_of_chunk(one->data);
    if (!self->state.core->feed(syncer::delivered{one->id, address}))
      return;
    good[one->id].push_back({address, one->data});
  }
  for (auto& [id, chunks] : good) {
    const syncer::stored what{id, chunks.size()};
    store(what, std::move(chunks), came);
  }
}

/// Checks what is offered of a file, and stores the intermediate chunks above it. The store does that before
/// it looks for the offered ones. So when the last offer is answered, the whole file is stored.
bool syncer_wiring::accepts(const offered_message& offer) const {
  if (!file)
    return true;
  auto made = file->add(offer);
  if (!made) {
    refuse(made.error());
    return false;
  }
  const auto chunks = std::make_shared<const std::vector<offered_file::chunk>>(*std::move(made));
  std::vector<chunk_store::item> items;
  auto all = offer.hashes;
  for (const auto& [address, chunk] : *chunks) {
    items.push_back({address, chunk});
    all.push_back(address);
  }
  // Chunks of the file that are stored already must stay, too.
  run_job([all = std::move(all)](chunk_store& in) { (void)in.has(all); });
  if (!items.empty())
    store({offer.id, 0}, std::move(items), chunks);
  return true;
}

/// `what`: for the syncer. `keep`: owns the chunks.
template <class Owner>
void syncer_wiring::store(const syncer::stored& what, std::vector<chunk_store::item> chunks,
                          const Owner& keep) const {
  const auto failed = news(syncer_told::over{true});
  const auto full = news(syncer_told::over{true, quit_reason::no_room});
  const auto job = [=, me = syncer_handle{self}, setup = with, to = owner](chunk_store& in) {
    const auto done = in.put(chunks);
    if (!done) { // for example a full disk; the peer can do nothing about it
      setup->links.context.line(log_level::error, std::string{"chunks of peers cannot be stored: "} +
                                                    store::describe(done.error()));
      const bool is_full =
        done.error() == store::store_errc::quota_exceeded || done.error() == store::store_errc::no_space;
      return post(to, is_full ? full : failed);
    }
    setup->counters->synced += what.count;
    post(me, syncer_input{what});
    (void)keep; // with deliveries, this holds the buffer, and the credit of the peer, until here
  };
  run_job(job);
}

void syncer_wiring::tell_view() {
  const auto now = self->state.core->snapshot();
  if (now.newest == last.newest && now.lag == last.lag && now.is_synced == last.is_synced)
    return;
  last = now;
  tell(now);
}

syncer_inside::behavior_type syncer_actor(syncer_pointer self, node_context context, const syncer_setup& of,
                                          const syncer_owner& owner, const setup_pointer& with) {
  const auto address = file_of(of.options.stream);
  const auto file = address ? std::make_shared<offered_file>(*address, of.options.last) : nullptr;
  auto& core = self->state.core.emplace(self, context, ticket_desk{}, syncer{of.options},
                                        syncer_wiring{self, of, owner, with, file});
  core.start();
  core.own().tell_stored(of.options.done); // the peer may have forgotten it
  core.own().tell_view();
  return {[&core, peer = of.peer](const syncer_input& came) {
            const auto* const offer = std::get_if<offered_message>(&came.what);
            if (offer && !charged_to(peer, [&] { return core.own().accepts(*offer); }))
              return;
            std::visit([&](const auto& what) { core.feed_from(peer, what); }, came.what);
            core.own().tell_view();
          },
          [&core](const deliveries_came& came) { charged_to(came.how.from, [&] { core.own().take(came); }); },
          [&core](timer_fired fired) { core.wake(fired); }};
}

} // namespace

digest progress_key(const peer_id& peer, const stream_name& stream) {
  auto all = to_bytes(peer.multihash());
  all.insert(all.end(), stream.name.begin(), stream.name.end());
  all.insert(all.end(), stream.key.begin(), stream.key.end());
  return sha256(all);
}

syncer_handle spawn_syncer(caf::actor_system& system, const node_context& context, const syncer_setup& of,
                           const syncer_owner& owner, const setup_pointer& setup) {
  return spawn(system, context, syncer_actor, of, owner, setup);
}

} // namespace troupe::chunks
