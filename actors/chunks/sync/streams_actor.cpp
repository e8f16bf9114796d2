// SPDX-License-Identifier: BSD-3-Clause
// The actor that speaks the protocol of the streams. It runs `upstream`, `downstream` and `handover`, and
// supervises the servers and syncers.
#include "actors/chunks/exchange_interface.hpp"
#include "actors/chunks/sync/file_stream.hpp"
#include "actors/peer/send_lane.hpp"
#include "actors/runtime/shell/shell.hpp"

namespace troupe::chunks {
namespace {

constexpr std::size_t stream_bytes_max = 1u << 20;   // that wait to be sent to a peer
constexpr std::size_t stream_window_max = 4U << 20U; // so that hashing goes on while the store syncs
/// A stream that keeps failing, as its peer is busy or the disk is full, must not end the others.
constexpr supervision_options stream_restarts{.intensity = ~std::size_t{0},
                                              .wait = {std::chrono::seconds{1}, std::chrono::minutes{1}}};

using streams_address =
  peer::with_messages<streams_handle::extend<takes<peer::lane_credit>, takes<overlay::view_answer>>,
                      stream_messages>;
using streams_inside = with_timers<streams_address>::extend<takes<downstream::report>, takes<resume>>;
using streams_pointer = self_ptr<streams_inside, struct streams_state>;

/// A peer that has not asked for anything yet needs no server.
struct unserved_peer {
  std::size_t credit = 0;
  bin_set bins;
};

/// Carries out the effects of the machines, and passes on the messages of peers.
struct streams_state {
  template <class Machine>
  using shell_of = std::optional<shell<Machine, streams_inside, std::reference_wrapper<streams_state>>>;

  streams_pointer self = nullptr;
  service_pointer service;
  std::optional<peer::lane_children<server_handle>> children;
  std::map<peer_id, unserved_peer> unserved;
  std::optional<store_summary> durable; ///< the store before its latest sync for peers
  shell_of<upstream> up;
  shell_of<downstream> down;
  shell_of<handover> giving;
  std::map<std::uint64_t, want_copies> files; ///< of `giving`, by id
  std::uint64_t last_file = 0;
  bool is_light = false;
  bool is_placed = false;         ///< the overlay has told whether this is a light node
  std::vector<want_copies> early; ///< requests that wait until is_placed is true
  std::weak_ptr<const void> current_withdrawal;
  std::vector<std::pair<withdrawal, want_withdrawal>> withdrawing; ///< one for each upload that waits for it
  std::vector<peer_id> silent; ///< in that withdrawal; their confirmations may be older than it
  static inline const char* name = "streams";
  streams_state() = default;

  void to_server(const peer_id& peer, auto input) {
    if (const auto idle = unserved.extract(peer)) {
      children->take({peer, idle.mapped().credit});
      post(children->of(peer), server_input{stream_server::credit{idle.mapped().credit}});
      post(children->of(peer), upstream::serve{peer, idle.mapped().bins});
    }
    post(children->of(peer), server_input{std::move(input)});
  }
  stream_taker taker_of(const peer_id& peer, std::uint32_t id) const {
    return is_light ? stream_taker{service->downloads}
                    // the only streams that it gets are files for its users
                    : caf::actor_cast<stream_taker>(children->find(down->machine().syncer_of(peer, id)));
  }

  void operator()(outlet order) {
    const auto idle = unserved.find(order.to);
    const auto cost = peer::credit_cost(*order.frames);
    if (idle == unserved.end() || idle->second.credit <= cost)
      return to_server(order.to, stream_server::say{std::move(order.frames)});
    idle->second.credit -= cost;
    post(service->links.peers, peer::send_frames{order.to, streams_protocol, std::move(order.frames)});
  }
  void operator()(const moved& to) {
    is_light = to.now->is_light;
    is_placed = true;
    store::tell<&chunk_store::set_depth>(service->store, {to.now->depth, service->syncs && !is_light});
    post(service->retrieval, to);
    down->feed(to);
  }
  void operator()(const upstream::reachable& to) {
    if (is_light)
      post(service->downloads, moved{to.now});
    giving->feed(moved{to.now});
    for (const auto& file : std::exchange(early, {}))
      take(file);
  }
  void operator()(const upstream::serve& order) {
    if (const auto idle = unserved.find(order.peer); idle != unserved.end())
      idle->second.bins = order.bins;
    post(children->of(order.peer), order);
  }
  void operator()(const upstream::grown& bins) const {
    for (const auto& [peer, key] : children->peers())
      post(children->of(peer), bins);
  }
  void operator()(const upstream::copies& now) const {
    store::tell<&chunk_store::set_copies>(service->store, {now.copied, now.safe});
  }

  void operator()(const downstream::start_syncer& order) {
    const auto start = [this, stream = order.stream](caf::actor_system& system, const node_context& context) {
      return spawn_syncer(system, context, down->feed(stream), syncer_owner{self}, service);
    };
    static_cast<void>(
      children->add(make_child({.key = order.key}, start))); // only fails while this actor stops
  }
  void operator()(const downstream::stop_syncer& order) { static_cast<void>(children->remove(order.key)); }
  void operator()(downstream::permit order) const {
    const auto syncer = caf::actor_cast<syncer_handle>(children->find(order.key));
    post(syncer, std::move(order));
  }
  void operator()(const downstream::reassure& order) const {
    post(caf::actor_cast<syncer_handle>(children->find(order.key)), syncer::reassured{});
  }
  /// Each new chunk changes the summary. If it is the same, all chunks are durable already.
  void operator()(downstream::flush) {
    store::ask<&chunk_store::describe>(service->store, {}, asker{self}, [this](const auto& now) {
      now && *now == durable ? down->feed(downstream::flushed{true})
                             : sync_store(now ? std::optional{*now} : std::nullopt);
    });
  }
  void sync_store(const std::optional<store_summary>& before) {
    store::ask<&chunk_store::sync>(service->store, {}, asker{self}, [this, before](const auto& done) {
      durable = done ? before : std::nullopt;
      if (!done)
        down->context().line(log_level::error, std::string{"new chunks could not be written to the disk: "} +
                                                 describe(done.error()));
      down->feed(downstream::flushed{done.has_value()});
    });
  }
  void operator()(const downstream::withdrawn& news) {
    silent = news.silent;
    for (const auto& peer : silent)
      up->feed(upstream::forgot{peer});
    store::tell<&chunk_store::set_withdrawal>(service->store, {current_withdrawal.lock()});
    for (auto& [lasts, order] : std::exchange(withdrawing, {}))
      order.done(std::move(lasts));
  }
  void operator()(const downstream::counted_on& now) const {
    store::tell<&chunk_store::set_counted_on>(service->store, {now.first_bin});
  }
  void operator()(const downstream::changed& now) const {
    service->counters.lag = now.lag;
    service->links.news("chunks");
  }

  void operator()(const handover::invite& order) {
    const auto& file = files.at(order.id);
    const bool is_plain = file.upload.traits.is_plain();
    const auto stream = is_plain ? stream_of_file(order.file) : stream_of_upload(order.file);
    const auto last = is_plain ? last_in_stream(file.size) : file.upload.chunks + 1;
    (*this)(outlet{order.to, invite_frame(stream, 0, last, file.upload.claim)});
  }
  void operator()(const handover::over& order) {
    const auto file = files.extract(order.id).mapped();
    std::string advice = file.copies ? "" : "; the file is only on this node: put it again later";
    if (service->counters.cheats > 0)
      advice += "; insurers that are proven cheats do not count";
    if (order.how != handover::outcome::safe)
      return file.done(
        unexpected(chunk_problem{order.how == handover::outcome::no_room ? 507u : 503u,
                                 describe(order.how) + advice, order.how != handover::outcome::too_many}));
    if (is_light && order.is_on_disk) // no peer gets its bins, so none would say that it has the chunks
      store::tell<&chunk_store::note_given>(service->store, {file.address});
    file.done(order.copies);
  }

  /// StreamSubscribe, StreamWanted and StreamUnsubscribe. If the lane is not open yet, an invite will follow.
  template <class Table>
  void take(const from_peer<Table>& request) {
    to_server(request.peer, request.message);
  }
  void take(const from_peer<wire::StreamStored>& stored) {
    if (!current_withdrawal.expired() && std::ranges::count(silent, stored.peer) > 0)
      return;
    up->feed(stored);
    giving->feed(handover::progress{stored.peer});
  }
  void take(const from_peer<wire::StreamInvite>& invite) { down->feed(invite); }
  void take(const from_peer<wire::StreamQuit>& quit) {
    down->feed(quit);
    post(taker_of(quit.peer, quit.message->id()), quit);
  }
  void take(const from_peer<wire::StreamOffered>& offer) {
    const auto taker = taker_of(offer.peer, offer.message->id());
    // Without one, the peer has not noticed yet that its subscriber is gone.
    taker ? post(taker, offer) : (*this)(outlet{offer.peer, unsubscribe_frame(offer.message->id())});
  }
  void take(const from_peer<wire::StreamRefused>& refusal) {
    const quit_reason why{refusal.message->why()};
    giving->feed(handover::refused{refusal.peer, file_of(stream_in(*refusal.message)), why});
  }
  void take(const from_peer<wire::ChunksSynced>& told) {
    down->feed(told);
    up->feed(told);
    if (!told.message->forgot())
      return;
    to_server(told.peer, stream_server::forget{});
    up->feed(upstream::forgot{told.peer});
  }
  template <class Table>
  void receive(const peer::received& how, const flat<Table>& message) {
    if (service->accepts(how.from, *message))
      take(from_peer<Table>{how.from, message});
  }
  void receive(const peer::received& how, const batch<wire::StreamDelivery>& all) {
    down->feed(downstream::delivering{how.from});
    peer::each_run(
      all, [](const auto& delivery) { return delivery.id() & ~1u; },
      [&](auto id, auto first, auto end) {
        post(taker_of(how.from, id), deliveries_came{how, all, first, end});
      });
  }
  void take(const peer::lane_credit& credit) {
    bool has_changed = false;
    if (children->peers().contains(credit.peer)) {
      has_changed = children->take(credit);
      to_server(credit.peer, stream_server::credit{credit.bytes});
    } else if (credit.bytes == 0) {
      has_changed = unserved.erase(credit.peer) > 0;
    } else {
      has_changed = !unserved.contains(credit.peer);
      unserved[credit.peer].credit += credit.bytes;
    }
    if (!has_changed)
      return giving->feed(handover::progress{credit.peer}); // it has taken some bytes
    up->feed(lane_changed{credit.peer, credit.bytes > 0});  // first, as `down` may complete a withdrawal
    down->feed(lane_changed{credit.peer, credit.bytes > 0});
  }
  void take(const want_copies& file) {
    if (!is_placed && service->syncs && early.size() < handover::files_max)
      return early.push_back(file);
    if (!is_placed && service->syncs)
      return file.done(unexpected(chunk_problem{503, describe(handover::outcome::too_many)}));
    if (!file.copies && (!service->syncs || !is_light))
      return file.done(0);
    if (!service->syncs)
      return file.done(
        unexpected(chunk_problem{409, "this node gives no chunks to others (set chunks.sync = true)"}));
    files.emplace(++last_file, file);
    giving->feed(handover::file{last_file, file.address, file.copies.value_or(1), file.upload.last,
                                file.copies.has_value()});
  }
  /// Uploads share a withdrawal that has begun already.
  void take(const want_withdrawal& order) {
    if (const auto lasts = current_withdrawal.lock())
      return withdrawing.empty() ? order.done(lasts) : withdrawing.push_back({lasts, order});
    silent.clear();
    current_withdrawal = withdrawing.emplace_back(std::make_shared<char>(), order).first;
    down->feed(downstream::withdraw{current_withdrawal});
  }
  void take(const store_summary& summary) {
    up->feed(summary);
    down->feed(summary);
  }
};

surroundings surroundings_in(const overlay::hive::view& view) {
  surroundings table{view.table.self(), view.table.depth(), {}, view.as != overlay::role::full};
  for (const auto& member : view.members)
    if (member.as == overlay::role::full)
      table.full.push_back({member.who, member.at});
  return table;
}

streams_inside::behavior_type streams_actor(streams_pointer self, node_context context,
                                            const service_pointer& service, bool is_restart) {
  auto& state = self->state;
  state.self = self;
  state.service = service;
  state.children.emplace(
    self, context, stream_restarts, service->links.peers,
    [service](auto& system, const auto& as, const peer_id& peer) {
      return spawn_server(system, as, peer, service);
    },
    [&state](const child_down& child) {
      child.comes_back ? state.down->feed(downstream::paused{child.key}) : void();
    });
  state.up.emplace(self, context, ticket_desk{}, upstream{service->syncs, service->is_in_memory},
                   std::ref(state));
  state.down
    .emplace(self, context, ticket_desk{}, downstream{service->syncs, is_restart, service->is_in_memory},
             std::ref(state))
    .start();
  state.giving.emplace(self, context, ticket_desk{}, handover{&state.up->machine().snapshot()},
                       std::ref(state));
  store::ask<&chunk_store::describe>(service->store, {}, asker{self}, [&state](const auto& summary) {
    summary ? state.take(*summary) : void();
  });
  post(service->overlay, overlay::watch_table{caf::actor_cast<overlay::table_watcher>(service->streams)});
  return peer::behavior_for<streams_inside>(
    stream_messages,
    [&state](const peer::received& how, const auto& message) { state.receive(how, message); },
    [&state](const store_summary& summary) { state.take(summary); },
    [&state](const want_copies& file) { state.take(file); }, [&state](const outlet& order) { state(order); },
    [&state](const want_withdrawal& order) { state.take(order); },
    [&state](const get_sync_state& order) { order.done(state.down->snapshot()); },
    [&state](const handover::progress& progress) { state.giving->feed(progress); },
    [&state](const peer::lane_credit& credit) { state.take(credit); },
    [&state](const overlay::view_answer& now) { state.up->feed(surroundings_in(*now.what)); },
    [&state](const downstream::report& told) { state.down->feed(told); },
    [&state](const timer_fired& fired) {
      state.children->wake(fired);
      state.up->wake(fired);
      state.down->wake(fired);
      state.giving->wake(fired);
    },
    resumes);
}

} // namespace

void add_streams(const std::shared_ptr<running>& service, service_parts& parts) {
  const auto address =
    spawn_proxy<streams_address>(*service->links.system, service->links.context.named("streams-address"));
  service->streams = address;
  auto& lane = parts.lanes.emplace_back(peer::lane_spec{.protocol = streams_protocol,
                                                        .retained_max = stream_bytes_max,
                                                        .frame_max = 32u << 10,
                                                        .window_max = stream_window_max});
  parts.children.push_back(peer::lane_owner({"streams"}, address, stream_messages, lane, service->links.peers,
                                            [service](auto& system, const auto& context, bool is_restart) {
                                              return spawn(system, context, streams_actor,
                                                           service_pointer{service}, is_restart);
                                            }));
}

} // namespace troupe::chunks
