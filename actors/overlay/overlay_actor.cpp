// SPDX-License-Identifier: BSD-3-Clause
// The actor of the hive, and the service itself.
#include "actors/overlay/overlay_actor.hpp"

#include "actors/peer/lane_sink_interface.hpp"
#include "actors/runtime/shell/shell.hpp"
#include "actors/runtime/state_interface.hpp"
#include "messages/codec/hex.hpp"
#include "messages/codec/packed.hpp"
#include "wire/crypto_generated.h" // before the other, which uses it

#include "wire/overlay_generated.h"

#include <caf/typed_response_promise.hpp>
#include <fmt/format.h>

namespace troupe::overlay {
namespace {

constexpr const char* protocol = "/troupe/overlay/1";
constexpr std::string_view saved_key = "overlay/peers";
constexpr std::chrono::milliseconds table_told_every{50};

struct tell_table {};

using hive_lane = overlay_handle::extend<
  takes<peer::received, flat<wire::OverlayHello>>, takes<peer::received, flat<wire::OverlayPeers>>,
  takes<peer::received, flat<wire::OverlayDepth>>, takes<peer::received, flat<wire::OverlayFind>>,
  takes<peer::received, flat<wire::OverlayFound>>, takes<peer::joined>, takes<peer::left>,
  takes<peer::connected>, takes<peer::identified>, takes<peer::disconnected>, takes<peer::trouble>,
  takes<peer::locate>>;
using inside = with_timers<hive_lane>::extend<takes<tell_table>>;
using self_pointer = self_ptr<inside, struct hive_state>;

struct hive_setup {
  service_links links;
  hive::options options;
  hive_lane address;
  std::shared_ptr<overlay_counters> counters;
  std::shared_ptr<std::vector<bytes>> saved; ///< for restarts; only used by the actor
  providers_handle files;
  /// Likewise.
  std::shared_ptr<std::vector<table_watcher>> watchers = std::make_shared<std::vector<table_watcher>>();
};

/// Carries out the machine's effects.
struct hive_wiring {
  self_pointer self;
  hive_setup with;
  void operator()(hive::send order) const;
  void operator()(hive::dial order) const;
  void operator()(hive::need order) const;
  void operator()(const hive::refuse& order) const;
  void operator()(hive::save order) const;
  void operator()(const hive::changed&) const;
  void operator()(const finder::ended& over) const;
};

void save_peers(const hive_setup& with, std::vector<bytes> records) {
  packer made;
  for (const auto& one : records)
    made.text(one);
  *with.saved = std::move(records);
  post(with.links.store, store::record_order{{{to_bytes(as_bytes(saved_key)), made.take()}}, true});
}

struct hive_state {
  std::optional<shell<hive, inside, hive_wiring>> core;
  request_id last;
  std::map<request_id, caf::typed_response_promise<lookup::found>> asked;
  std::map<request_id, peer_id> located; ///< lookups for the peers actor
  bool is_telling = false;               ///< watchers will hear of the table soon
  static inline const char* name = "overlay";

  hive_state() = default;
  hive_state(const hive_state&) = delete;
  hive_state& operator=(const hive_state&) = delete;
  ~hive_state() {
    if (core) // the node stops, or this actor has failed
      save_peers(core->own().with, core->machine().to_save());
  }
  request_id next() { return last = last.next(); }
};

void hive_wiring::operator()(hive::send order) const {
  send(self, with.links.peers, peer::send_frames{order.to, protocol, std::move(order.what)});
}

void hive_wiring::operator()(hive::dial order) const {
  ++with.counters->dials;
  send(self, with.links.peers, peer::reach{order.who, std::move(order.addresses)});
}

void hive_wiring::operator()(hive::need order) const {
  send(self, with.links.peers, peer::protect{"overlay", std::move(order.who)});
}

void hive_wiring::operator()(const hive::refuse& order) const {
  charge(with.links, self->state.core->context(), *with.counters, order.who, order.why);
}

void hive_wiring::operator()(hive::save order) const {
  save_peers(with, std::move(order.records));
}

void hive_wiring::operator()(const hive::changed&) const {
  const auto& table = self->state.core->machine().table();
  // Users who see that the node is connected must not be told that nobody has their file.
  if (with.counters->connected.exchange(table.connected_count()) == 0 && table.connected_count() > 0)
    for (const auto& watcher : *with.watchers)
      send(self, watcher, view_answer{self->state.core->snapshot()});
  with.counters->known = table.known_count();
  if (with.counters->depth.exchange(table.depth()) != table.depth())
    send(self, with.files, providers::resized{});
  with.links.news("overlay");
  if (!with.watchers->empty() && !std::exchange(self->state.is_telling, true))
    send_after(self, handle<takes<tell_table>>{self}, table_told_every, tell_table{});
}

void hive_wiring::operator()(const finder::ended& over) const {
  auto& state = self->state;
  if (auto answer = state.asked.extract(over.which))
    answer.mapped().deliver(over.found);
  else if (const auto who = state.located.extract(over.which))
    send(self, with.links.peers,
         peer::located{who.mapped(), over.found.nodes.empty() ? std::vector<multiaddr>{}
                                                              : over.found.nodes.front()->addresses});
}

/// Finds a peer for the peers actor, which has no address of it, or only old ones.
void locate(self_pointer self, const peer_id& who) {
  auto& state = self->state;
  const auto id = state.next();
  state.located.emplace(id, who);
  const auto at = address_of(who);
  if (!at || !state.core->feed(hive::find{id, *at, true, true})) {
    state.located.erase(id);
    send(self, state.core->own().with.links.peers, peer::located{who, {}});
  }
}

reply<lookup::found> answer_lookup(self_pointer self, const look_up& what) {
  auto& state = self->state;
  const auto id = state.next();
  auto answer = state.asked.emplace(id, self->make_response_promise<lookup::found>()).first->second;
  ++state.core->own().with.counters->lookups;
  if (!state.core->feed(hive::find{id, what.target, what.exact, false}))
    state.asked.extract(id).mapped().deliver(error_of(runtime_errc::overloaded));
  return answer;
}

inside::behavior_type hive_actor(self_pointer self, node_context context, const hive_setup& with) {
  auto options = with.options;
  options.restored = *with.saved;
  auto& core =
    self->state.core.emplace(self, context, ticket_desk{}, hive{std::move(options)}, hive_wiring{self, with});
  // So a late answer to an earlier run matches no lookup.
  self->state.last = request_id{static_cast<std::uint64_t>(core.now().time_since_epoch().count())};
  core.start();
  send(self, with.links.peers, peer::subscribe{with.address});
  send(self, with.links.peers, peer::watch_connections{with.address});
  send(self, with.links.peers, peer::watch_trouble{with.address});
  send(self, with.links.peers, peer::use_locator{with.address});
  return {[&core](get_view) { return view_answer{core.snapshot()}; },
          [self](const look_up& what) { return answer_lookup(self, what); },
          [self, &core](const watch_table& order) {
            auto& all = *core.own().with.watchers;
            if (std::ranges::count(all, order.who) == 0) // it may have restarted
              all.push_back(order.who);
            send(self, order.who, view_answer{core.snapshot()});
          },
          taker<hive, wire::OverlayHello>(core),
          taker<hive, wire::OverlayPeers>(core),
          taker<hive, wire::OverlayDepth>(core),
          taker<hive, wire::OverlayFind>(core),
          taker<hive, wire::OverlayFound>(core),
          [&core](const peer::joined& who) { core.feed(hive::joined{who.peer}); },
          [&core](const peer::left& who) { core.feed(hive::left{who.peer}); },
          [](const peer::connected&) {},
          [&core](const peer::identified& who) {
            if (!who.told->signed_record.empty())
              core.feed(hive::identified{who.peer, who.told->signed_record});
          },
          [](const peer::disconnected&) {},
          [&core](const peer::trouble& what) {
            if (what.peer)
              core.feed(hive::unreachable{*what.peer});
          },
          [self](const peer::locate& what) { locate(self, what.peer); },
          [&core](timer_fired fired) { core.wake(fired); },
          [self, &core](tell_table) {
            self->state.is_telling = false;
            for (const auto& one : *core.own().with.watchers)
              send(self, one, view_answer{core.snapshot()});
          }};
}

// ---- the service

std::vector<metric> metrics_of(const overlay_counters& from) {
  std::vector<metric> made{gauge("connected", "full nodes in the table that are connected", from.connected),
                           gauge("known", "full nodes in the table", from.known),
                           gauge("depth", "neighbourhood depth", from.depth),
                           counter("dials_total", "nodes that were dialled", from.dials),
                           counter("lookups_total", "lookups of this node's users", from.lookups)};
  made.push_back(
    gauge("provider_records", "files of other nodes that this one remembers", from.provider_records));
  made.push_back(counter("searches_total", "searches for nodes that have a file", from.searches));
  made.push_back(
    counter("providers_found_total", "nodes that such searches have found", from.providers_found));
  for (std::size_t i = 1; i < errors_max; ++i)
    if (const auto why = static_cast<overlay_errc>(i); !name_of(why).empty())
      made.push_back(counter("refused_total", "messages or peers that were refused", from.refused.at(i),
                             {{"reason", std::string{name_of(why)}}}));
  return made;
}

boost::json::object table_state(self_pointer self) {
  auto& core = *self->state.core;
  const auto view = core.snapshot();
  const auto& table = view->table;
  boost::json::object fields{{"overlay", to_hex(table.self())},
                             {"depth", table.depth()},
                             {"connected", table.connected_count()},
                             {"known", table.known_count()},
                             {"open_lookups", self->state.asked.size() + self->state.located.size()},
                             {"provider_records", core.own().with.counters->provider_records.load()}};
  add_list(fields, "peers", view->members, [&table](const auto& other) {
    return boost::json::object{{"node", short_name(other.who)},
                               {"bin", proximity(table.self(), other.at)},
                               {"full", other.as == role::full}};
  });
  return fields;
}

const std::vector<setting>& overlay_settings() {
  static const std::vector<setting> all{
    setting{"enabled", "take part in the overlay", true},
    setting{"bootnode", "only introduce nodes to each other", false}.with_flag("-"),
    setting{"light", "use the network, but store nothing for others", false}.with_flag("-"),
    setting{"network", "number of the overlay network; nodes of others are refused", std::uint64_t{1}},
    setting{"peers_max", "connects to no more nodes than this", std::uint64_t{64}}.range(4, 1'024),
    setting{"neighbourhood_size", "at least so many of the nearest nodes are neighbours", std::uint64_t{2}}
      .range(1, 256),
    setting{"min_bin_size", "connections that each bin needs", std::uint64_t{2}}.range(1, 256),
    setting{"max_bin_size", "connections of a bin that are kept when there are too many", std::uint64_t{4}}
      .range(1, 256),
    setting{"retry_interval_ms", "wait before a node is dialled again", std::uint64_t{4'200}}.range(
      1, 1'000'000'000),
    setting{"retry_exponent", "each further wait is so many times longer", std::uint64_t{2}}.range(2, 6),
    setting{"max_retries", "then a node is no longer dialled", std::uint64_t{42}}.range(0, 1'000),
    setting{"discovery", "learn of other nodes from peers, dial them, and tell peers about others", true},
    setting{"relay_peers", "peers that are told about a new node; 0: all that need it", std::uint64_t{0}}
      .range(0, 1'024),
    setting{"records_per_message", "nodes that one message tells about", std::uint64_t{records_max}}.range(
      1, records_max),
    setting{"connect_interval_ms", "how often the node looks for nodes that may be dialled again",
            std::uint64_t{500}}
      .range(10, 5'000)};
  return all;
}

hive::options options_of(const section_values& with) {
  const auto number = [&](std::string_view name) { return static_cast<std::uint32_t>(with.number(name)); };
  hive::options made;
  made.network = with.number("network");
  made.as = with.flag("bootnode") ? role::bootnode : with.flag("light") ? role::light : role::full;
  made.peers_max = number("peers_max");
  made.table.neighbourhood_size = number("neighbourhood_size");
  made.table.min_bin_size = number("min_bin_size");
  made.table.max_bin_size = number("max_bin_size");
  made.table.retry_interval = std::chrono::milliseconds{number("retry_interval_ms")};
  made.table.retry_exponent = number("retry_exponent");
  made.table.retries_max = number("max_retries");
  made.discovery = with.flag("discovery");
  made.telling = {number("relay_peers"), number("records_per_message")};
  made.connects_every = std::chrono::milliseconds{number("connect_interval_ms")};
  return made;
}

std::vector<bytes> saved_peers(stored_state& state) {
  std::vector<bytes> made;
  const auto saved = state.records ? state.records->read(as_bytes(saved_key)) : std::optional<bytes>{};
  if (!saved || !*saved)
    return made; // if it is damaged, peers are found again
  for (unpacker from{**saved}; from.good() && !from.done();)
    made.push_back(to_bytes(from.text()));
  return made;
}

expected<void, explained> check_role(const section_values& with) {
  if (with.flag("enabled") && with.flag("bootnode") && with.flag("light"))
    return unexpected(explained{"a bootnode cannot be a light node: choose one of the two"});
  return {};
}

expected<std::optional<service_parts>, explained> make(const service_links& links, const section_values& with,
                                                       stored_state& state, const record_book::opener& open) {
  if (!with.flag("enabled"))
    return std::nullopt;
  if (const auto valid = check_role(with); !valid)
    return unexpected(valid.error());
  auto options = options_of(with);
  const auto self = address_of(links.self);
  if (!self)
    return unexpected(explained{"the overlay needs an Ed25519 key: make one with troupe keygen"});
  options.self = *self;
  options.open = open;
  options.is_reachable = [may_connect = links.may_connect](const node_record& other) {
    return std::ranges::any_of(other.addresses, [&](const auto& at) { return may_connect(other.who, at); });
  };
  const auto address = spawn_proxy<hive_lane>(*links.system, links.context.named("overlay-address"));
  const auto counters = std::make_shared<overlay_counters>();
  service_parts parts;
  const running at{address, add_providers(parts, links, address, options.as == role::full, counters)};
  const hive_setup setup{
    links,   std::move(options), address, counters, std::make_shared<std::vector<bytes>>(saved_peers(state)),
    at.files};
  parts.save = save_json([] { return "{}"; }); // for strangers
  parts.save_for_observers = save_parts(links, {state_inside<self_pointer>(address, table_state)});
  parts.lanes.push_back(
    {.protocol = protocol,
     .frame_max = 64u << 10,
     .sink = peer::deliver_to<flat<wire::OverlayHello>, flat<wire::OverlayPeers>, flat<wire::OverlayDepth>,
                              flat<wire::OverlayFind>, flat<wire::OverlayFound>>(address)});
  parts.children.push_back(make_child(
    {"overlay"}, address, [setup](auto& on, const auto& as) { return spawn(on, as, hive_actor, setup); }));
  parts.metrics = [counters] { return metrics_of(*counters); };
  const nodes users{links, at};
  parts.routes = overlay_routes(users, links.reachable);
  parts.commands = overlay_commands(users, links.reachable);
  parts.handles = at;
  return parts;
}

} // namespace

void charge(const service_links& with, const node_context& as, overlay_counters& counters, const peer_id& who,
            overlay_errc why) {
  ++counters.refused.at(static_cast<std::size_t>(why));
  if (cost_of(why) > 0)
    post(with.peers, peer::misbehaved{who, std::string{describe(why)}, cost_of(why)});
  else
    as.line(log_level::debug, short_name(who) + " " + std::string{describe(why)});
}

service overlay_service() {
  return overlay_service_with(open_record);
}

service overlay_service_with(record_book::opener open) {
  const auto make_parts = [open = std::move(open)](const auto& links, const auto& settings, auto& state) {
    return make(links, settings, state, open);
  };
  return {.name = "overlay", .settings = overlay_settings(), .make = make_parts, .check = check_role};
}

} // namespace troupe::overlay
