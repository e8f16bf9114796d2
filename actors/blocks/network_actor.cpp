// SPDX-License-Identifier: BSD-3-Clause
// The actor that speaks the protocol of the block exchange, and supervises the contexts and downloads.
#include "actors/blocks/exchange_interface.hpp"
#include "actors/blocks/payments/payments_interface.hpp"
#include "actors/blocks/provider_directory.hpp"
#include "actors/blocks/small_entries.hpp"
#include "actors/runtime/shell/shell.hpp"
#include "messages/codec/hex.hpp"

#include <fmt/format.h>

#include <deque>
#include <set>

namespace troupe::blocks {
namespace {

constexpr std::size_t downloads_max = 16;      // at the same time
constexpr std::size_t queued_max = 4'096;      // orders that wait for their turn
constexpr std::chrono::hours offered_every{1}; // also notices files that were deleted, or have expired
constexpr std::chrono::minutes offered_again_after{1}; // if the store has failed
constexpr std::chrono::seconds folder_offered_after{10};
constexpr const char* protection = "files";    // the mark of peers that had a file which is being downloaded
// Each try to complete pinned files asks other nodes, so the pauses grow.
constexpr std::chrono::seconds pins_pause_min{10};
constexpr std::chrono::minutes pins_pause_max{10};

struct offer_all {};
/// One after the other, so that they leave room for the downloads of users.
struct complete_pins {
  std::optional<digest> after; ///< empty: a new round begins
};
using exchange_address =
  peer::with_messages<network_handle::extend<takes<peer::lane_credit>>, exchange_messages>;
using network_inside =
  with_timers<exchange_address>::extend<takes<download_over>, takes<link_in_use>, takes<offer_all>,
                                        takes<complete_pins>, takes<resume>>;
using network_pointer = self_ptr<network_inside, struct network_state>;

struct network_state {
  network_pointer self = nullptr;
  service_pointer service;
  std::optional<peer::lane_children<context_handle>> children;
  /// The peers that the lane is open to. Each gets its child with the first message, and its credit waits
  /// here.
  std::map<peer_id, std::size_t> lanes;
  std::map<digest, std::string> keys; ///< of the downloads
  std::set<digest> probes;            ///< downloads that store nothing
  std::deque<wait_order> queued;      ///< the oldest first
  std::set<digest> incomplete_pins;
  std::set<digest> growing;           ///< folders that have got entries lately
  std::optional<duration> pins_pause; ///< empty: no round of complete_pins runs or is planned
  known_providers known;
  std::map<digest, digest> folder_of; ///< downloads that belong to a folder
  std::optional<shell<small_entries, network_inside, std::reference_wrapper<network_state>>> small;
  std::multimap<digest, wait_order> small_orders;
  std::uint64_t started = 0;
  static inline const char* name = "blocks";
  network_state() = default;

  download_handle download_of(const digest& file) const {
    const auto found = keys.find(file);
    return found == keys.end() ? download_handle{}
                               : caf::actor_cast<download_handle>(children->find(found->second));
  }
  /// The file that is being downloaded and whose digest begins with these 8 bytes.
  std::optional<digest> downloaded(std::uint64_t prefix) const {
    const auto found =
      std::ranges::find_if(keys, [&](const auto& entry) { return prefix_of(entry.first) == prefix; });
    return found == keys.end() ? std::nullopt : std::optional{found->first};
  }
  /// The file that is being downloaded and that this answer of a peer is about.
  std::optional<digest> downloaded_in(const auto& answer) const {
    const auto file = downloaded(prefix_of(file_in(answer)));
    return file && alias_of(*file, service->links.self) == file_in(answer) ? file : std::nullopt;
  }

  void take(const peer::lane_credit& credit) {
    const bool is_open = credit.bytes > 0;
    if (is_open != lanes.contains(credit.peer)) {
      tell_cashier(*service, {cashier::lane_changed{credit.peer, is_open}});
      for (const auto& [file, key] : keys)
        post(download_of(file), is_open ? download_input{download::peer_came{credit.peer}}
                                        : download_input{download::peer_went{credit.peer}});
    }
    if (!is_open) {
      lanes.erase(credit.peer);
      children->take(credit);
    } else if (children->peers().contains(credit.peer)) {
      post(children->of(credit.peer), context_input{peer_context::credit{credit.bytes}});
    } else {
      lanes[credit.peer] += credit.bytes;
    }
  }
  /// Starts it if necessary. Null if the lane is closed.
  context_handle context_of(const peer_id& peer) {
    if (const auto lane = lanes.find(peer);
        lane != lanes.end() && lane->second > 0 && children->take({peer, lane->second}))
      post(children->of(peer), context_input{peer_context::credit{std::exchange(lane->second, 0)}});
    return children->of(peer);
  }

  /// Whether the order can join a download now, or start one.
  bool has_turn(const wait_order& order) const {
    if (keys.contains(order.file))
      return probes.contains(order.file) == order.is_probe;
    return keys.size() < downloads_max && !downloaded(prefix_of(order.file));
  }
  // ---- small files of folders

  /// Returns false if the order needs a download.
  bool take_small(const wait_order& order) {
    if (!order.is_small || keys.contains(order.file) || small_orders.size() >= queued_max ||
        !(small_orders.contains(order.file) || small->feed(small_entries::want{*order.folder, order.file})))
      return false;
    small_orders.emplace(order.file, order);
    return true;
  }
  void operator()(small_entries::send order) { take(order.to, peer_context::say{std::move(order.frame)}); }
  void operator()(const small_entries::missed& entry) {
    while (auto order = small_orders.extract(entry.file)) {
      order.mapped().is_small = false;
      take(order.mapped());
    }
  }
  void operator()(small_entries::got came) {
    for (std::size_t i = 0; i < came.entries.size(); ++i) {
      service->received += came.entries[i].content.size();
      offer_later(came.orders[i].folder);
    }
    store_small(std::move(came));
  }
  void store_small(small_entries::got batch) {
    auto entries = batch.entries;
    auto answer = [this, all = std::move(batch)](const expected<void, blocks_errc>& stored) {
      for (std::size_t i = 0; i < all.entries.size(); ++i)
        if (stored || all.entries.size() == 1)
          end_small(all.orders[i].file, all.entries[i].content, stored);
        else // The store may still have room for some of the files.
          store_small({{all.orders[i]}, {all.entries[i]}});
      service->links.news("blocks");
    };
    store::ask<&library::add_whole_entries>(service->store, {std::move(entries), service->expiry()},
                                            asker{self}, std::move(answer));
  }
  void end_small(const digest& file, const bytes& content, const expected<void, blocks_errc>& stored) {
    while (const auto order = small_orders.extract(file)) {
      if (order.mapped().content)
        *order.mapped().content = content;
      order.mapped().done(stored.map_error(file_problem::of));
    }
  }

  // ---- downloads

  void take(const wait_order& order) {
    if (take_small(order))
      return;
    if (has_turn(order)) {
      if (order.folder)
        folder_of[order.file] = *order.folder;
      if (!keys.contains(order.file))
        start(order.file, order.is_probe);
      return post(download_of(order.file), order);
    }
    if (queued.size() >= queued_max)
      return order.done(unexpected(
        file_problem{503, "too many files are being downloaded: try again when some are complete"}));
    queued.push_back(order);
    if (order.folder) // these come by the thousand, and the downloads also look by themselves
      return;
    for (const auto& [file, key] : keys) // some may have no readers any more
      post(download_of(file), look_at_readers{});
  }
  void start(const digest& file, bool is_probe) {
    if (is_probe)
      probes.insert(file);
    const auto key = fmt::format("{}-{}", to_hex(byte_view{file}.first(4)), ++started);
    const auto begin = [this, file, is_probe](caf::actor_system& system, const node_context& context) {
      auto actor = spawn_download(system, context, file, is_probe, download_owner{self}, service);
      for (const auto& [peer, credit] : lanes) // here, as one that has crashed starts again without any
        post(actor, download_input{download::peer_came{peer}});
      return actor;
    };
    if (children->add(make_child({.key = key}, begin)))
      keys.emplace(file, key);
    downloads_changed();
  }
  void take(const download_over& over) {
    if (const auto gone = keys.extract(over.file))
      static_cast<void>(children->remove(gone.mapped()));
    downloads_changed();
    if (!over.is_entry) {
      offer(over.file);
      note_if_incomplete_pin(over.file);
    }
    probes.erase(over.file);
    if (const auto folder = folder_of.extract(over.file))
      offer_later(folder.mapped());
    std::erase_if(queued, [&](const wait_order& order) {
      const bool is_due = order.reader.expired() || has_turn(order);
      if (is_due && !order.reader.expired())
        take(order);
      return is_due;
    });
  }
  /// Stays connected to peers that had one of the files before.
  void downloads_changed() const {
    service->links.news("blocks");
    peer::protect providers{protection, {}};
    for (const auto& [file, key] : keys)
      known.find(file, [&](const peer_id& peer) { providers.who.insert(peer); });
    post(service->links.peers, std::move(providers));
  }

  void take(const link_in_use& news) const {
    for (const auto& [file, key] : keys)
      if (file != news.file)
        post(download_of(file), download_input{download::peer_busy{news.peer}});
  }

  // ---- pinned files that lack parts

  static bool is_whole(const file_status& file) {
    return file.parts == file.parts_all() && (!file.folder || file.folder->missing == 0);
  }
  static bool is_incomplete_pin(const expected<file_status, blocks_errc>& file) {
    return file && file->is_pinned && !is_whole(*file);
  }
  void note_if_incomplete_pin(const digest& file) {
    store::ask<&library::full_status>(service->store, {{content::manifest, file}}, asker{self},
                                      [this, file](const auto& stored) {
                                        if (is_incomplete_pin(stored))
                                          incomplete_pins.insert(file);
                                        if (!pins_pause)
                                          plan_pins();
                                      });
  }
  void plan_pins() {
    if (incomplete_pins.empty())
      return pins_pause.reset();
    pins_pause = pins_pause ? std::min<duration>(2 * *pins_pause, pins_pause_max) : duration{pins_pause_min};
    send_after(self, handle<takes<complete_pins>>{self}, *pins_pause, complete_pins{});
  }
  void take(const complete_pins& round) {
    const auto next = round.after ? incomplete_pins.upper_bound(*round.after) : incomplete_pins.begin();
    if (next == incomplete_pins.end())
      return plan_pins();
    const auto go_on = [me = handle<takes<complete_pins>>{self}, file = *next] {
      post(me, complete_pins{file});
    };
    store::ask<&library::full_status>(service->store, {{content::manifest, *next}}, asker{self},
                                      [this, file = *next, go_on](const auto& stored) {
                                        if (is_incomplete_pin(stored))
                                          return repair(service, file, std::nullopt, go_on);
                                        incomplete_pins.erase(file);
                                        go_on();
                                      });
  }

  // ---- news

  /// Tells other nodes that this one has the file, if it is complete.
  void offer(const digest& file) {
    store::ask<&library::holding>(service->store, {file}, asker{self}, [this, file](const auto& found) {
      if (!found || !found->about || found->parts.size() < parts_in(*found->about))
        return; // after an error, the next offer of all files has it
      store::ask<&library::full_status>(
        service->store, {{content::manifest, file}}, asker{self}, [this, file](const auto& status) {
          if (status && is_whole(*status))
            post(service->providers, overlay::providers::offer{{announced_as(file)}, false});
        });
      if (!probes.contains(file))
        post(download_of(file), download_input{*found}); // somebody may have put it here meanwhile
    });
  }
  /// Not after each entry, as it takes a look at all of them.
  void offer_later(const digest& folder) {
    if (growing.insert(folder).second)
      send_after(self, asker{self}, folder_offered_after, resume{[this, folder] {
                   growing.erase(folder);
                   offer(folder);
                 }});
  }

  /// Tells them which files it has, and completes pinned ones. If it cannot find that out, the earlier
  /// announcements stay.
  void take(offer_all) {
    store::ask<&library::list>(service->store, {}, asker{self}, [this](const auto& all) {
      send_after(self, handle<takes<offer_all>>{self}, all ? offered_every : offered_again_after,
                 offer_all{});
      if (!all)
        return service->links.context.line(log_level::error, std::string{"files cannot be announced: "} +
                                                               describe(all.error()));
      overlay::providers::offer complete{{}, true};
      for (const auto& file : all->files) {
        if (is_whole(file))
          complete.files.push_back(announced_as(file.id.hash));
        if (is_incomplete_pin(file))
          repair(service, file.id.hash, std::nullopt);
      }
      post(service->providers, std::move(complete));
    });
  }
  void take(const peer_context::news& news) {
    service->links.news("blocks");
    for (const auto& [peer, key] : children->peers())
      post(children->of(peer), context_input{news});
    if (!news.number) // the file is new here, and may be complete
      offer(news.file);
  }

  void report(const get_downloads& order) {
    const std::shared_ptr<downloads> reports{new downloads, [order](downloads* all) { // after the last answer
                                               order.done(std::move(*std::unique_ptr<downloads>{all}));
                                             }};
    for (const auto& [file, key] : keys)
      post(download_of(file), get_report{{asker{self}, [reports](const auto& told) {
                                            told ? reports->push_back(*told) : void();
                                          }}});
  }

  // ---- messages of peers

  void take(const peer_id& peer, const auto& request) { post(context_of(peer), context_input{request}); }
  void take(const peer_id& peer, const flat<wire::BlocksRefusal>& refusal) {
    small->feed(from_peer<wire::BlocksRefusal>{peer, refusal});
    if (const auto file = downloaded_in(*refusal))
      post(download_of(*file), download_input{from_peer<wire::BlocksRefusal>{peer, refusal}});
  }
  void take(const peer_id& peer, const flat<wire::BlocksHave>& have) {
    if (have->price() > 0 && lanes.contains(peer))
      tell_cashier(*service, {purchases::price_seen{peer}});
    const auto file = downloaded_in(*have);
    if (!file)
      return;
    if (have->manifest() || !ranges_in(have->parts()).empty())
      known.learn(*file, peer);
    if (const auto folder = folder_of.find(*file);
        folder != folder_of.end() && have->price() == 0 && !ranges_in(have->parts()).empty())
      small->feed(small_entries::seen{peer, folder->second});
    post(download_of(*file), download_input{from_peer<wire::BlocksHave>{peer, have}});
  }
  template <class Table>
  void receive(const peer::received& how, const flat<Table>& message) {
    is_valid(*message)
      ? take(how.from, message)
      : post(service->links.peers,
             peer::misbehaved{how.from, "malformed message about files", peer::malformed_message_cost});
  }
  void receive(const peer::received& how, const flat<wire::BlocksAccount>& account) {
    tell_cashier(*service, {from_peer<wire::BlocksAccount>{how.from, account}, how});
  }
  void receive(const peer::received& how, const flat<wire::BlocksPayment>& payment) {
    tell_cashier(*service, {from_peer<wire::BlocksPayment>{how.from, payment}, how});
  }
  void receive(const peer::received& how, const batch<wire::BlocksPiece>& all) {
    peer::each_run(
      all, [](const auto& piece) { return piece.name()->file(); },
      [&](auto prefix, auto first, auto end) {
        if (!small_orders.empty())
          small->feed(small_entries::piece_came{how.from, &all.root(first)});
        if (const auto file = downloaded(prefix))
          post(download_of(*file), pieces_came{how, all, first, end});
      });
  }
};

network_inside::behavior_type network_actor(network_pointer self, node_context context,
                                            const service_pointer& service) {
  auto& state = self->state;
  state.self = self;
  state.service = service;
  state.children.emplace(self, context, supervision_options{}, service->links.peers,
                         [service](auto& system, const auto& as, const peer_id& peer) {
                           return spawn_context(system, as, peer, service);
                         });
  state.small.emplace(self, context, ticket_desk{}, small_entries{service->links.self}, std::ref(state));
  state.take(offer_all{});
  return peer::behavior_for<network_inside>(
    exchange_messages,
    [&state](const peer::received& how, const auto& message) { state.receive(how, message); },
    [&state](const wait_order& order) { state.take(order); },
    [&state](const peer_context::news& news) { state.take(news); },
    [&state](const get_downloads& order) { state.report(order); },
    [&state](const peer::lane_credit& credit) { state.take(credit); },
    [&state](const download::send& order) { state.take(order.to, peer_context::say{order.what}); },
    [&state](const download_over& over) { state.take(over); },
    [&state](const link_in_use& news) { state.take(news); },
    [&state](const complete_pins& round) { state.take(round); },
    [&state](const timer_fired& fired) {
      state.children->wake(fired);
      state.small->wake(fired);
    },
    [&state](offer_all) { state.take(offer_all{}); }, resumes);
}

} // namespace

void repair(const service_pointer& service, const digest& file, std::optional<std::uint32_t> number,
            std::function<void()> then) {
  const auto reader = std::make_shared<const int>(0);
  const auto log = [context = service->links.context, file, reader,
                    then = std::move(then)](const expected<void, file_problem>& done) {
    if (!done)
      context.line(
        log_level::warn,
        fmt::format("{} lacks parts: {}", content_id{content::manifest, file}.text(), done.error().text));
    if (then)
      then();
  };
  store::ask<&library::make_room_for_pin>(service->store, {{content::manifest, file}}, service->links.caller,
                                          [](const auto&) {}); // without room, the download fails and says so
  const auto came = [service, file, log](const expected<void, file_problem>& done) {
    done ? complete_folder(service, file, log) : log(done);
  };
  post(service->network,
       wait_order{
         file, number, !number, reader, {service->links.caller, came}, number.value_or(~std::uint32_t{0})});
}

void add_network(const std::shared_ptr<running>& service, service_parts& parts) {
  const auto address =
    spawn_proxy<exchange_address>(*service->links.system, service->links.context.named("blocks-address"));
  service->network = address;
  auto& lane = parts.lanes.emplace_back(peer::lane_spec{.protocol = exchange_protocol,
                                                        .retained_max = lane_bytes_max,
                                                        .frame_max = 128u << 10,
                                                        .window_max = 4u << 20});
  parts.children.push_back(
    peer::lane_owner({"blocks"}, address, exchange_messages, lane, service->links.peers,
                     [service](auto& system, const auto& context, bool) {
                       return spawn(system, context, network_actor, service_pointer{service});
                     }));
}

} // namespace troupe::blocks
