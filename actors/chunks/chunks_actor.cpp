// SPDX-License-Identifier: BSD-3-Clause
// The service itself: settings, storage and metrics.
#include "actors/chunks/chunks_interface.hpp"
#include "actors/store/segments/open_values.hpp"

#include <fmt/format.h>

namespace troupe::chunks {
namespace {

std::vector<metric> metrics_of(const chunk_counters& from) {
  return {counter("synced_total", "chunks of peers that were missing here", from.synced),
          counter("sent_total", "chunks that were sent to peers on streams", from.sent),
          counter("offered_total", "chunks that peers have offered", from.offered),
          counter("retrieved_total", "single chunks that were requested from other nodes", from.retrieved),
          counter("not_found_total", "chunks that a user wanted, and no node had", from.not_found),
          counter("forwarded_total", "requests of peers for chunks that are not here", from.forwarded),
          counter("refused_total", "messages of peers that broke a rule", from.refused),
          gauge("fetching", "chunks that this node looks for", from.fetching),
          gauge("lag", "chunks that peers have, and this node has not looked at yet", from.lag)};
}

expected<std::shared_ptr<chunk_store>, explained> open_chunks(const service_links& links, const digest& self,
                                                              std::uint64_t quota, stored_state& state) {
  const auto folder = state.directory ? state.directory->path() / "chunks" : std::filesystem::path{};
  const auto values = store::open_values(folder, state.values ? state.values("chunks") : nullptr, links.self,
                                         {.quota = quota, .keeps_damaged = true});
  if (!values)
    return unexpected(values.error());
  const bool complete = values->lost == 0 && values->damaged == 0;
  auto rng = links.context.rng.split("chunks");
  const auto made = chunk_store::open(values->store, self, complete, rng.next());
  if (!made)
    return unexpected(explained{fmt::format("the chunks of this node cannot be read: {} (check the disk)",
                                            store::describe(made.error()))});
  if (!complete)
    state.remarks.push_back("chunks were damaged on the disk: peers send them again");
  return *made;
}

expected<std::optional<service_parts>, explained> make(const service_links& links, const section_values& with,
                                                       stored_state& state) {
  const auto overlay = links.services.find("overlay");
  const auto self = overlay::address_of(links.self);
  if (!with.flag("enabled") || overlay == links.services.end() || !self)
    return std::nullopt; // chunks move along the overlay
  const auto store = open_chunks(links, *self, with.number("quota_mb") << 20, state);
  if (!store)
    return unexpected(store.error());
  const auto setup = std::make_shared<exchange_setup>();
  setup->links = links;
  setup->store = spawn_proxy<store_handle>(*links.system, links.context.named("chunks-address"));
  setup->filter = (*store)->filter();
  setup->counters = std::make_shared<chunk_counters>();
  setup->overlay = std::any_cast<const overlay::running&>(overlay->second).at;
  setup->syncs = with.flag("sync");
  setup->depth = std::make_shared<steady_depth>((*store)->depth());
  auto retrieval = make_retrieval(setup);
  auto streams = make_streams(setup);
  const bool on_disk = state.directory != nullptr;
  service_parts parts;
  parts.save = save_json([] { return "{}"; }); // chunks never change
  parts.children.push_back(make_child(
    {"store"}, setup->store, [store = *store, up = setup->upstream, on_disk](auto& on, const auto& as) {
      return spawn_store(on, as, store, up, on_disk);
    }));
  for (auto* const some : {&retrieval, &streams}) {
    std::ranges::move(some->actors, std::back_inserter(parts.children));
    parts.lanes.push_back(std::move(some->lane));
  }
  parts.supervision.plan = strategy::rest_for_one; // the others wait for answers of jobs that are lost
  parts.metrics = [counters = setup->counters] { return metrics_of(*counters); };
  const running at{setup->store, setup->upstream, setup->downstream, chunk_source{*setup}, setup->downloads};
  const files users{links, at};
  parts.children.push_back(make_pins(users));
  parts.routes = chunk_routes(users);
  parts.commands = chunk_commands(users);
  parts.handles = at;
  return parts;
}

} // namespace

service chunks_service() {
  return {"chunks",
          {setting{"enabled", "store chunks for the overlay, and read them", true},
           setting{"sync", "exchange chunks with peers, so that they get where they belong", true},
           setting{"quota_mb", "space for chunks in MiB; without a data directory at most 1,024",
                   std::uint64_t{20'480}}
             .range(1, std::uint64_t{1} << 40)},
          make};
}

} // namespace troupe::chunks
