// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/cluster/production_life.hpp"

#include "actors/durable/durable_interface.hpp"
#include "actors/store/promise_log.hpp"
#include "actors/survey/survey_interface.hpp"
#include "node/services.hpp"
#include "tools/lab/cluster/lane_tap.hpp"
#include "tools/lab/cluster/stub_signatures.hpp"
#include "tools/lab/disk/lab_store_actor.hpp"
#include "tools/lab/services/services.hpp"

#include <caf/abstract_actor.hpp>
#include <caf/actor_cast.hpp>

namespace troupe::lab {
namespace {

constexpr const char* no_agreement = "this program has no agreement service";

} // namespace

expected<void, explained> production_life::begin(const store::opened_promises& promises) {
  options_.tell->saw({options_.at->now(), options_.self, started{}});
  recall(promises);
  if (const auto tree = start(promises); !tree)
    return tree;
  caf::actor_cast<caf::abstract_actor*>(handles_.root)->attach_functor([ended = ended_] { *ended = true; });
  options_.port.network->start(*options_.port.bridge);
  set_up();
  for (const auto other : options_.contacts)
    connect_to(other);
  return {};
}

void production_life::connect_to(node_index other) {
  post(handles_.links.peers,
       peer::connect{{options_.nodes->address(other).with_peer(options_.nodes->id(other))}});
}

void production_life::execute(const command&, answered done) {
  done(no_agreement);
}

void production_life::join(node_index, answered done) {
  done(no_agreement);
}

void production_life::leave(node_index, answered done) {
  done(no_agreement);
}

std::shared_ptr<node_status> production_life::ask() {
  return std::make_shared<node_status>(node_status{0, {{0, options_.voters}}, ""});
}

std::vector<std::uint64_t> production_life::roots() const {
  return {caf::actor_cast<caf::actor_addr>(handles_.root).id(),
          caf::actor_cast<caf::actor_addr>(handles_.front).id(),
          caf::actor_cast<caf::actor_addr>(handles_.links.caller).id()};
}

expected<void, explained> production_life::start(const store::opened_promises& promises) {
  const auto& own = options_.nodes->key(options_.self);
  node_parts parts{own, {}, {}, {}, std::make_shared<address_table>(own.id(), options_.port.address)};
  parts.peers.network = options_.port.network;
  parts.peers.bridge = options_.port.bridge;
  parts.peers.unit = options_.port.unit;
  parts.peers.network_id = lab_network_id;
  parts.peers.introduce = options_.introduces;
  parts.peers.counters = counters_;
  parts.peers.version_max = static_cast<std::uint16_t>(parts.peers.version_max + (options_.newer ? 1 : 0));
  apply(options_.tuned, parts.crypto);
  if (options_.signatures == lab::signatures::stub)
    parts.crypto.signatures = stub_scheme;
  parts.start_store = [log = promises.log, of = options_, listener = record_listener(),
                       now = store_](caf::actor_system& system, const node_context& as) {
    lab_store_options how{log, of.faults, of.tuned.sync_max, of.port.unit != nullptr, {}, of.records};
    how.stored = listener;
    const auto store = spawn_lab_store(system, as, std::move(how));
    *now = caf::actor_cast<caf::actor_addr>(store);
    return store;
  };
  auto links = make_links(options_.at->system(), options_.context, own.id(), lab_network_id, parts.crypto);
  // All nodes are on this machine, whatever their addresses are.
  survey::enable(links, std::make_shared<survey::observers>([](const peer_id&) { return true; }));
  parts.mounted_as = [tap = tapped(options_), spoil = options_.spoil, peers = links.peers](auto lane) {
    return tap(spoil ? spoil(std::move(lane), peers) : std::move(lane));
  };
  stored_state stored;
  stored.promises = promises;
  stored.records = options_.records;
  stored.has_new_key = options_.first;
  stored.values = [of = options_.storage](const std::string& name) { return of->files(name); };
  auto all = troupe::services();
  adapt(all);
  for (const auto change : lab::services().adapters)
    change(all, options_);
  // That of the program would have a store of its own, and run real tasks. The workload "calls" adds
  // another one.
  std::erase_if(all, [](const service& each) { return each.name == durable::service_name; });
  all.insert(all.end(), options_.services.begin(), options_.services.end());
  auto services = make_services(all, links, options_.settings, stored);
  if (!services)
    return unexpected(services.error());
  if (options_.before_start)
    options_.before_start(parts, *services);
  handles_ = start_tree(std::move(links), std::move(parts), std::move(*services));
  return {};
}

std::string text(const command& what) {
  return what.action + " " + std::to_string(what.value);
}

expected<std::unique_ptr<node_life>, explained> start_production(life_options options) {
  if (!options.log_files)
    options.log_files = options.storage;
  if (!options.records)
    options.records = options.storage;
  const auto& id = options.nodes->id(options.self);
  const auto segment_size = options.tuned.log_segment_size;
  auto promises = options.first ? store::promise_log::create(options.log_files, id, segment_size)
                                : store::promise_log::open(options.log_files, id, segment_size);
  if (!promises)
    return unexpected(promises.error());
  const auto make = lab::services().make_life;
  auto life =
    make ? make(std::move(options), *promises) : std::make_unique<production_life>(std::move(options));
  if (!life)
    return unexpected(life.error());
  if (const auto begun = (*life)->begin(*promises); !begun)
    return unexpected(begun.error());
  return std::unique_ptr<node_life>{*std::move(life)};
}

} // namespace troupe::lab
