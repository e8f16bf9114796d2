// SPDX-License-Identifier: BSD-3-Clause
#include "node/assembly.hpp"

#include "actors/durable/durable_interface.hpp"
#include "actors/peer/peer_records.hpp"
#include "actors/runtime/shell/clock.hpp"
#include "actors/store/memory_record_store.hpp"
#include "actors/store/memory_storage.hpp"
#include "actors/survey/survey_interface.hpp"
#include "messages/codec/peer_id_text.hpp"
#include "messages/crypto/random.hpp"
#include "node/api/event_feed.hpp"
#include "node/config/check_config.hpp"
#include "node/config/check_start.hpp"
#include "node/config/default_folder.hpp"
#include "node/config/insurer_mark.hpp"
#include "node/config/network_settings.hpp"
#include "node/peer_layer.hpp"
#include "node/program.hpp"
#include "node/public/public_settings.hpp"
#include "node/services.hpp"
#include "node/unsent_messages.hpp"

#include <caf/actor_system.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <iostream>

namespace troupe {
namespace {

// Long, as a node may have a large state to load; real failures are reported earlier.
constexpr std::chrono::seconds start_limit{60};
// Longer than the tree's own deadlines, and within the promised two seconds.
constexpr std::chrono::milliseconds stop_limit{1500};
constexpr std::chrono::milliseconds unsent_limit{400}; // most of what is left of the two seconds

/// The program's services, with the data type, kinds and services of this one node.
expected<std::vector<service>, explained> services_of(const node::options& with) {
  auto all = services();
  if (with.data_type) {
    auto agreement = agreement_on(*with.data_type);
    if (!agreement)
      return unexpected(agreement.error());
    replace_or_add(all, *std::move(agreement));
  }
  if (auto own_settings = durable::settings_service(with.kinds)) {
    if (const auto of_program = durable::settings_service(this_program().kinds))
      std::erase_if(all, [&](const service& each) { return each.name == of_program->name; });
    all.insert(all.begin(), *std::move(own_settings));
  }
  if (!with.kinds.empty())
    replace_or_add(all, durable::durable_service(with.kinds));
  for (const auto& own : with.services)
    if (own.name == durable::service_name && with.kinds.empty())
      replace_or_add(all, own); // a worker of a cluster gives its nodes their durable actors
    else
      all.push_back(own);
  if (!with.kinds.empty())
    add_public_section(all);
  return all;
}

void choose_folder(node::options& with) {
  // A worker of a cluster gives its nodes the actors of its own store.
  if (std::ranges::count(with.services, durable::service_name, &service::name) > 0 ||
      !use_default_folder(with.config, with.kinds.empty() ? this_program().kinds : with.kinds))
    return;
  // Not to the log, which a program need not have.
  std::cerr << fmt::format("{}: {} (set node.data for another folder)\n", program_invocation_short_name,
                           describe_default_folder());
}

} // namespace

expected<std::unique_ptr<assembly>, explained> assembly::make(runtime& on, node::options with) {
  choose_folder(with);
  const auto& config = with.config;
  const auto listed = services_of(with);
  if (!listed)
    return unexpected(listed.error());
  const auto& all = *listed;
  if (const auto problems = check_start(config, all); !problems.empty())
    return unexpected(problems.front());
  auto key = read_configured_key(config);
  if (!key)
    return unexpected(key.error());
  std::error_code unknown;
  const std::filesystem::path folder{config.data};
  const bool has_new_key = !*key && (folder.empty() || !std::filesystem::exists(folder / "identity.key", unknown));
  std::optional<store::data_directory> data;
  if (!config.data.empty()) {
    auto opened = store::data_directory::open(config.data, *key);
    if (!opened)
      return unexpected(opened.error());
    data = std::move(*opened);
  }
  auto identity = data ? data->identity() : *key ? **key : key_pair::generate();
  node_context context{make_system_clock(on.actors()), with.log, random_stream{seed_from_system()},
                       short_name(identity.id())};
  context.traces = on.traces();
  context.actors = on.names();
  std::unique_ptr<assembly> made{new assembly{std::move(context), std::move(identity)}};
  made->config_ = config;
  made->data_ = std::move(data);
  made->stored_.has_new_key = has_new_key;
  made->stored_.key_file = *key ? folder / config.key : std::filesystem::path{};
  if (auto opened = made->open_store(config, all); !opened)
    return unexpected(opened.error());
  if (auto opened = made->open_network(with); !opened)
    return unexpected(opened.error());
  auto services = made->open_services(on, with, all);
  if (!services)
    return unexpected(services.error());
  if (const auto marked = make_insurer_mark(config, made->key_.id()); !marked)
    made->stored_.remarks.push_back(marked.error().text);
  if (auto opened = made->open_collector(config, all); !opened)
    return unexpected(opened.error());
  if (with.listening)
    with.listening(made->listen_addresses());
  for (const auto& line : made->stored_.remarks)
    made->context_.line(log_level::warn, line);
  made->trace_start();
  made->start_tree(with, std::move(*services));
  if (const auto up = await_tree(made->handles_, start_limit); !up)
    return unexpected(explained{"the node cannot start: " + up.error().text});
  made->network_->start(*made->bridge_); // only now: peers that connect earlier would find no protocols
  *made->ready_ = true;
  when_given_up(made->handles_, [ready = made->ready_, changes = made->changes_,
                                 told = std::move(with.gave_up)](const std::string& why) {
    *ready = false;
    changes->raise();
    if (told)
      told(why);
  });
  post(made->handles_.links.peers, peer::configure{peer_addresses(config)});
  return made;
}

expected<void, explained> assembly::open_store(const node_config& config,
                                               const std::vector<service>& services) {
  if (data_) // again, as only now the directory is locked
    if (const auto fits = check_purpose(*data_, config, services); !fits)
      return fits;
  auto opened = data_ ? data_->open_promises()
                      : store::promise_log::create(std::make_shared<store::memory_storage>(), key_.id());
  if (!opened)
    return unexpected(opened.error());
  auto records = data_ ? data_->open_records(opened->compacted)
                       : expected<std::shared_ptr<store::record_store>, explained>{
                           std::make_shared<store::memory_record_store>()};
  if (!records)
    return unexpected(records.error());
  if (opened->torn_bytes > 0)
    stored_.remarks.push_back(fmt::format(
      "the promise log ended in {} bytes of a write that never finished: they are cut off, as nothing was "
      "said that depends on them",
      opened->torn_bytes));
  if (auto peers = peer::read_peers(**records))
    known_ = std::move(*peers);
  else
    stored_.remarks.push_back(peers.error().text + " (they are learnt again)");
  first_seq_ = peer::next_seq(**records, context_.clock->wall_ms());
  stored_.promises = std::move(*opened);
  stored_.records = std::move(*records);
  stored_.directory = data_ ? &*data_ : nullptr;
  return {};
}

expected<std::vector<running_service>, explained>
assembly::open_services(runtime& on, const node::options& with, const std::vector<service>& services) {
  const auto own = network_->listen_addresses();
  addresses_ = std::make_shared<address_table>(key_.id(), own.empty() ? multiaddr{} : own.front());
  crypto::options crypto;
  crypto.counted = signatures_;
  crypto.in_place = key_;
  links_ = make_links(on.actors(), context_, key_.id(), with.config.network, crypto);
  links_.may_forget = with.config.in_memory;
  links_.may_connect = std::bind_front(&access_filter::admits, access_);
  links_.reachable = [weak = std::weak_ptr{network_}] {
    const auto network = weak.lock();
    return network ? network->reachable() : peer::reachability{};
  };
  links_.changed = [changes = changes_] { changes->raise(); };
  links_.news = [events = on.events()](std::string_view topic) { events->changed(topic); };
  survey::enable(links_, std::make_shared<survey::observers>(with.may_look));
  if (const auto listed = set_observers(with.config.observers); !listed)
    return unexpected(listed.error());
  auto made = make_services(services, links_, with.config.services, stored_);
  // Without agreement, nothing has checked whether the promises of an old directory belong to this network.
  const bool fits = stored_.promises.records.empty() ||
                    (made && std::ranges::count(*made, "agreement", &running_service::name) > 0);
  if (made && data_ && fits && !data_->recorded(store::purpose::network).value())
    if (const auto recorded = data_->record(store::purpose::network, with.config.network); !recorded)
      return unexpected(recorded.error());
  return made;
}

expected<void, explained> assembly::open_collector(const node_config& config,
                                                   const std::vector<service>& services) {
  const auto tracing = std::ranges::find(services, "trace", &service::name);
  const auto collector = section_of(*tracing, config.services).text("otlp");
  if (collector.empty())
    return {};
  return span_pusher::start(context_, collector).map([this](std::unique_ptr<span_pusher> started) {
    pusher_ = std::move(started);
  });
}

void assembly::trace_start() const {
  const auto own = network_->listen_addresses();
  if (own.empty())
    return;
  const auto say = [&](const std::string& line) { context_.line(log_level::trace, line); };
  say(fmt::format("[P2P] router cmd SayHello({})", own.front().text()));
  say("[P2P] Sent network msg successfully.");
  say(fmt::format("[P2P] router cmd AddPeer({}, {})", short_name(key_.id()), own.front().text()));
}

expected<void, explained> assembly::set_access(const std::vector<std::string>& allow,
                                               const std::vector<std::string>& deny) {
  return read_peer_access(allow, deny).map([this](peer_access access) {
    access_->set(std::move(access));
    network_->check_links();
  });
}

expected<void, explained> assembly::set_observers(const std::vector<std::string>& observers) {
  return read_observers(observers).map(
    [this](auto listed) { links_.observers->set_listed(std::move(listed)); });
}

expected<void, explained> assembly::open_network(const node::options& with) {
  const auto& config = with.config;
  access_ = std::make_shared<access_filter>(with.may_connect);
  auto network = network_options_of(key_, config).and_then([this](transport::network_options options) {
    options.identify.first_seq = first_seq_;
    options.may_connect = [access = access_, context = context_](const peer_id& who,
                                                                 const multiaddr& address) {
      const bool is_admitted = access->admits(who, address);
      if (!is_admitted)
        context.line(log_level::debug,
                     fmt::format("{} at {} is not allowed", to_base58(who), address.text()));
      return is_admitted;
    };
    options.log = [context = context_](const std::string& line) {
      context.line(log_level::info, "[P2P] " + line);
    };
    return make_network(std::move(options));
  });
  if (!network)
    return unexpected(network.error());
  network_ = std::move(*network);
  bridge_ = std::make_shared<peer::network_bridge>(*network_);
  if (auto restricted = set_access(config.allow, config.deny); !restricted)
    return restricted;
  network_->announce(announced_addresses(config).value());
  for (const auto& problem : check_announced(config, key_.id()))
    stored_.remarks.push_back(problem.text);
  // Whoever turns QUIC off must not get a QUIC listener by default.
  const bool has_only_tcp = !config.dial_quic && config.listen == node_config{}.listen;
  for (const auto& address : has_only_tcp ? std::vector{config.listen.front()} : config.listen)
    if (const auto bound = network_->listen(*multiaddr::parse(address)); !bound)
      return unexpected(explained{bound.error().detail});
  return {};
}

void assembly::start_tree(const node::options& with, std::vector<running_service> services) {
  const auto& config = with.config;
  unit_ = std::make_shared<io_unit>(*links_.system, [network = network_.get()] { network->post([] {}); });
  network_->at_turn_end([unit = unit_] { unit->run(); });

  node_parts parts{key_, {}, {}, {}, addresses_};
  parts.peers.network = network_;
  parts.peers.bridge = bridge_;
  parts.peers.unit = unit_;
  parts.peers.network_id = config.network;
  parts.peers.local_networks = networks_of("peers.local_networks", config.local_networks).value();
  // With a token, the API does not take a user's word either.
  parts.peers.trusted_users = config.trust_local_users   ? peer::local_users::all
                              : config.api_token.empty() ? peer::local_users::own
                                                         : peer::local_users::none;
  parts.peers.tries_quic = config.dial_quic;
  parts.peers.introduce = config.introductions;
  parts.peers.connections_low = config.connections_low;
  parts.peers.connections_high = config.connections_high;
  parts.peers.grace = std::chrono::seconds{config.connections_grace_s};
  // Leaves room for new peers, until they have a session.
  parts.peers.links_max = network_->connections_max() - network_->connections_max() / 8;
  parts.peers.peers_max = std::max(parts.peers.peers_max, config.max_connections);
  retained_ = std::make_shared<peer::retained_budget>(static_cast<std::size_t>(config.max_retained_bytes));
  parts.peers.retained = retained_;
  parts.peers.counters = counters_;
  parts.peers.address_of = [addresses = addresses_](const peer_id& who) { return addresses->of(who); };
  parts.restarts = restarts_;
  parts.service_gave_up = with.service_gave_up;
  parts.crypto.counted = signatures_;
  parts.remember_peers = data_.has_value();
  parts.peers.memory->remembered = peer::remembered_peers{known_};
  for (const auto& one : known_) { // dialled while there is room
    parts.peers.memory->introduced.insert(one.peer);
    parts.peers.memory->book.found_at(one.peer, one.addresses, context_.clock->now());
  }
  // Memory never blocks, so it needs no thread of its own.
  const auto where = data_ ? store::placement::own_thread : store::placement::pool;
  parts.start_store = [options = store::store_options{stored_.promises.log, "", where, stored_.records}](
                        caf::actor_system& system, const node_context& context) -> store::orders_handle {
    return store::spawn_store(system, context, options);
  };
  // So first_seq_ is durable before a peer hears of it. If that fails, the store's next sync writes it.
  static_cast<void>(stored_.records->sync());
  stored_ = {}; // the services have copied what they need
  handles_ = troupe::start_tree(links_, std::move(parts), std::move(services));
  started_ = true;
}

std::vector<multiaddr> assembly::listen_addresses() const {
  std::vector<multiaddr> all;
  for (const auto& address : network_->listen_addresses())
    all.push_back(address.with_peer(key_.id()));
  return all;
}

assembly::~assembly() {
  stop();
}

void assembly::stop() {
  *ready_ = false;
  if (!std::exchange(started_, false))
    return;
  if (!wait_until_sent(handles_.links, handles_.services, unsent_limit))
    context_.line(log_level::warn, "the node stops with messages that may not have arrived");
  stop_tree(handles_, stop_limit);
  network_->stop();
  unit_->retire();
}

} // namespace troupe
