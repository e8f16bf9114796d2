// SPDX-License-Identifier: BSD-3-Clause
// The service itself: settings, storage and metrics.
#include "actors/chunks/exchange_interface.hpp"
#include "actors/runtime/state_interface.hpp"
#include "actors/store/directory/directory_format.hpp"
#include "actors/store/files/facade_interface.hpp"
#include "actors/store/segments/open_values.hpp"
#include "messages/codec/hex.hpp"
#include "messages/crypto/random.hpp"

#include <caf/scheduler/abstract_coordinator.hpp>

namespace troupe::chunks {
namespace {

std::vector<metric> metrics_of(const chunk_counters& from) {
  return {
    counter("synced_total", "chunks of peers that were missing here", from.synced),
    counter("sent_total", "chunks that were sent to peers on streams", from.sent),
    counter("offered_total", "chunks that peers have offered", from.offered),
    counter("retrieved_total", "single chunks that were requested from other nodes", from.retrieved),
    counter("not_found_total", "chunks that a user wanted, and no node has sent", from.not_found),
    counter("forwarded_total", "requests of peers for chunks that are not here", from.forwarded),
    counter("refused_total", "messages of peers that broke a rule", from.refused),
    counter("damaged_total", "chunks that were found damaged on the disk", from.damaged),
    counter("feed_lookups_total", "updates that were requested to find the latest one of a feed",
            from.feed_lookups),
    counter("challenges_total", "challenges that this node has answered", from.challenges),
    gauge("insured", "insured chunks that this node must keep, as it has no receipt for them", from.insured),
    gauge("receipts", "receipts of insurers that have taken chunks over", from.receipts),
    gauge("cheats", "insurers that are proven to have broken their duty", from.cheats),
    gauge("feed_followers", "users that follow a feed", from.followers),
    gauge("fetching", "chunks that this node looks for", from.fetching),
    gauge("lag", "chunks that peers have, and this node has not looked at yet", from.lag)};
}

expected<boost::json::object, explained> stored_chunks_state(chunk_store& store) {
  const auto stored = store.status();
  if (!stored)
    return unexpected(explained{std::string{describe(stored.error())}});
  boost::json::object fields{{"chunks", stored->chunks}, {"used", stored->used}};
  auto& newest = fields["newest"].emplace_object(); // by bin
  for (std::size_t bin = 0; const auto number : store.summary().newest) {
    if (number > 0)
      newest[std::to_string(bin)] = number;
    ++bin;
  }
  add_list(fields, "pinned", stored->pinned, [](const auto& file) {
    return boost::json::object{{"address", to_hex(file.root)}, {"complete", file.is_complete}};
  });
  return fields;
}

boost::json::object cursors_state(const sync_state& sync, const chunk_counters& counters) {
  std::map<peer_id, boost::json::object> cursors; // by bin; to be compared with the peer's `newest`
  for (const auto& stream : sync.streams)
    if (auto& of_peer = cursors[stream.peer]; stream.now.newest > 0)
      of_peer[std::to_string(stream.bin)] = stream.now.complete_to;
  boost::json::object fields{{"synced", sync.is_synced},
                             {"lag", sync.lag},
                             {"fetching", counters.fetching.load()},
                             {"insured", counters.insured.load()}};
  add_list(fields, "peers", cursors, [](const auto& entry) {
    return boost::json::object{{"node", short_name(entry.first)}, {"cursors", entry.second}};
  });
  return fields;
}

state_part streams_state(const service_pointer& service) {
  return [service](const state_taker& done) {
    files{service}.streams([service, done](const expected<sync_state, chunk_problem>& sync) {
      sync ? done(cursors_state(*sync, service->counters)) : done(unexpected(explained{sync.error().text}));
    });
  };
}

expected<custody::insurer_list, explained> insurers_in(const section_values& with,
                                                       const std::string& network) {
  return custody::parse_insurers(network, with.list("insurers")).map_error([](const explained& why) {
    return explained{"chunks.insurers " + why.text};
  });
}

secret_source secrets_for(const service_links& links) {
  const bool is_simulated = !links.system->scheduler().detaches_utility_actors();
  return [is_simulated, context = links.context.named("chunk-secrets")]() mutable {
    digest secret{};
    if (is_simulated)
      std::ranges::generate(secret, [&] { return static_cast<std::uint8_t>(context.rng.next()); });
    else
      fill_from_system(secret);
    return secret;
  };
}

expected<std::optional<service_parts>, explained> make(const service_links& links, const section_values& with,
                                                       stored_state& state) {
  const auto overlay = links.services.find("overlay");
  const auto self = overlay::address_of(links.self);
  if (!with.flag("enabled") || overlay == links.services.end() || !self)
    return std::nullopt; // chunks move along the overlay
  const auto insurers = insurers_in(with, links.network);
  if (!insurers)
    return unexpected(insurers.error());
  if (insurers->has(links.self) && store::keeps_nothing(links, state))
    return unexpected(
      explained{"this insurer has no data directory, so a restart would make it guilty of losing "
                "its chunks (start it with --data DIR, or with --in-memory to accept that)"});
  if (state.directory)
    if (const auto raised = store::raise_format(*state.directory, store::format_with_chunk_roles); !raised)
      return unexpected(raised.error());
  const auto quota = with.number("quota_mb") << 20;
  const auto filter = std::make_shared<address_filter>(quota / chunk_size);
  const auto chunks = std::make_shared<store::home<chunk_store>>();
  const auto view = std::make_shared<store::value_view>();
  chunks->open = [open_values = store::values_in(state.directory, state.values, "chunks", links.self,
                                                 {.quota = quota}, view),
                  self, filter, secrets = std::make_shared<secret_source>(secrets_for(links)),
                  context = links.context.named("chunks")]() mutable {
    return open_values().and_then([&](const store::value_store::opened& values) {
      const bool complete = values.lost == 0 && values.damaged == 0;
      if (values.was_index_damaged)
        context.line(log_level::warn, store::index_was_damaged);
      if (!complete)
        context.line(log_level::warn, "chunks were damaged on the disk: peers that have them send them "
                                      "again, and `troupe check` says what is missing");
      return chunk_store::open(values.store, *self, complete, context.rng.next(), filter,
                               [secrets] { return (*secrets)(); })
        .map_error(store::as_disk_error("the chunks of this node cannot be read"));
    });
  };
  if (const auto opened = chunks->open_first(); !opened)
    return unexpected(opened.error());
  const std::shared_ptr<running> service{
    new running{links,
                std::any_cast<const overlay::running&>(overlay->second).at,
                with.flag("sync"),
                filter,
                {*insurers, with.number("insure_days_max")},
                !state.directory && !state.values}};
  service->keeps_nothing = store::keeps_nothing(links, state);
  service_parts parts;
  add_actors(service, chunks, state.directory != nullptr, parts);
  if (state.directory != nullptr)
    service->reader = store::add_reader(view, links, "chunks", parts);
  parts.save = save_json([] { return "{}"; }); // for strangers
  parts.save_for_observers =
    save_parts(links, {state_of_store(service->store, chunks, stored_chunks_state), streams_state(service)});
  parts.metrics = [service] { return metrics_of(service->counters); };
  parts.routes = chunk_routes(files{service});
  parts.commands = chunk_commands(files{service});
  parts.handles = service_pointer{service};
  return parts;
}

} // namespace

void add_actors(const std::shared_ptr<running>& service, std::shared_ptr<store::home<chunk_store>> chunks,
                bool own_thread, service_parts& parts) {
  const auto& links = service->links;
  service->store = spawn_proxy<store_actor::address>(*links.system, links.context.named("chunks-address"));
  service->uploads = spawn_proxy<caller_handle>(*links.system, links.context.named("chunk-uploads-address"));
  chunks->tell_changes = [service, told = store_summary{}, work = claim_work{}](chunk_store& store) mutable {
    const auto now = store.summary();
    if (now.damaged > told.damaged) {
      service->counters.damaged += now.damaged - told.damaged;
      service->links.context.line(log_level::warn, "a chunk is damaged on the disk: peers send it again");
    }
    if (now.duties != told.duties)
      post(service->insurer, now.duties);
    if (std::exchange(told, now) != now)
      post(service->streams, now);
    if (const auto claims = store.describe_claims().value(); std::exchange(work, claims) != claims)
      post(service->claims, claims);
    for (auto& update : static_cast<feed_table&>(store).take_news())
      post(service->feed_exchange, spread_update{std::move(update), false});
  };
  parts.supervision.plan = strategy::rest_for_one; // the others must learn what the new store has
  // A store that cannot be opened is tried 9 times in the first 5 s. That must not end the service.
  parts.supervision.intensity = 12;
  parts.children.push_back(store_actor::make({"store"}, service->store, std::move(chunks), own_thread));
  add_retrieval(service, parts);
  add_downloads(service, parts);
  add_streams(service, parts);
  parts.children.push_back(make_child({"uploads"}, service->uploads, spawn_caller));
  parts.children.push_back(make_pins(files{service}));
  parts.children.push_back(make_claims(service));
  add_feed_exchange(service, parts);
  add_feeds(service, parts);
  add_feed_pins(service, parts);
  custody::add_custody(service, parts);
}

service chunks_service() {
  return {
    "chunks",
    {setting{"enabled", "store chunks for the overlay, and read them", true},
     setting{"sync", "exchange chunks with peers, so that they get where they belong", true},
     setting{"quota_mb", "space for chunks in MiB; without a data directory at most 1,024",
             std::uint64_t{20'480}}
       .range(1, std::uint64_t{1} << 40),
     setting{"insurers", "peer ids of the nodes that answer for insured files; the same list on all of them",
             std::vector<std::string>{}},
     setting{"insure_days_max", "as an insurer, take no duty for longer",
             custody::insurer_settings{}.days_max}
       .range(1, custody::insured_days_max)},
    make,
    nullptr,
    [](const section_values& with) { return insurers_in(with, "").map([](const auto&) {}); }};
}

} // namespace troupe::chunks
