// SPDX-License-Identifier: BSD-3-Clause
// The service itself: settings, storage, metrics and routes.
#include "actors/blocks/exchange_interface.hpp"
#include "actors/blocks/file_census.hpp"
#include "actors/blocks/payments/payments_interface.hpp"
#include "actors/runtime/state_interface.hpp"
#include "actors/store/files/facade_interface.hpp"
#include "actors/store/segments/open_values.hpp"
#include "messages/codec/hex.hpp"

#include <fmt/format.h>

namespace troupe::blocks {
namespace {

constexpr std::uint64_t day_ms = 86'400'000;

std::vector<metric> metrics_of(const running& from) {
  return {
    counter("sent_bytes_total", "content sent to peers", from.sent),
    counter("received_bytes_total", "content of peers that was missing here", from.received),
    counter("duplicate_bytes_total", "content of peers that was stored already", from.duplicate),
    counter("control_bytes_total", "sent bytes that are no content", from.control),
    counter("bans_total", "peers that sent false data", from.bans),
    counter("damaged_total", "parts that were found damaged on the disk", from.damaged),
    counter("downloads_total", "downloads that were started", from.downloads),
    counter("downloads_failed_total", "downloads that ended before the file was complete", from.failed)};
}

boost::json::object download_state(const download::report& report) {
  std::size_t requested = 0;
  for (const auto& source : report.sources)
    requested += source.waiting;
  return {{"announced_as", to_hex(announced_as(report.file))},
          {"stored", report.stored},
          {"sources", report.sources.size()},
          {"requested", requested}};
}

state_part downloads_state(const service_pointer& service) {
  return [service](const state_taker& done) {
    const auto list = [done](const expected<downloads, file_problem>& reports) {
      if (!reports)
        return done(unexpected(explained{reports.error().text}));
      boost::json::object fields;
      add_list(fields, "downloads", *reports, download_state);
      done(std::move(fields));
    };
    post(service->network, get_downloads{{service->links.caller, list}});
  };
}

expected<std::optional<service_parts>, explained> make(const service_links& links, const section_values& with,
                                                       stored_state& state) {
  const auto shelf = std::make_shared<store::home<library>>();
  const auto census = std::make_shared<file_census>();
  const auto view = std::make_shared<store::value_view>();
  shelf->open = [open_values =
                   store::values_in(state.directory, state.values, "files", links.self,
                                    {.quota = with.number("quota_mb") << 20, .evicts_downloads = true}, view),
                 census, context = links.context.named("blocks")] {
    return open_values().and_then([&](const store::value_store::opened& values) {
      if (values.was_index_damaged)
        context.line(log_level::warn, store::index_was_damaged);
      if (values.damaged > 0)
        context.line(
          log_level::warn,
          fmt::format("{} blocks of files were damaged on the disk: they are downloaded again when needed",
                      values.damaged));
      *census = file_census{values.store};
      return values.store->remove_undeclared()
        .map([&] { return std::make_shared<library>(values.store, context.clock->wall_ms() << 16); })
        .map_error(store::as_disk_error("incomplete files cannot be deleted"));
    });
  };
  if (const auto opened = shelf->open_first(); !opened)
    return unexpected(opened.error());
  const auto nodes = links.services.find("overlay");
  const auto providers = nodes == links.services.end()
                           ? overlay::providers_handle{}
                           : std::any_cast<const overlay::running&>(nodes->second).files;
  const std::shared_ptr<running> service{new running{links, with.number("keep_days") * day_ms, providers}};
  service_parts parts;
  service->price = with.number("price");
  service->keeps_nothing = store::keeps_nothing(links, state);
  // First, so that the lanes begin again after it has restarted.
  if (const auto added = add_cashier(service, with, state, parts); !added)
    return unexpected(added.error());
  add_actors(service, shelf, state.directory != nullptr, parts);
  if (state.directory != nullptr)
    service->reader = store::add_reader(view, links, "files", parts);
  const auto count_files = [census, clock = links.context.clock](library& stored) {
    return census->take(stored, clock->now());
  };
  parts.save = save_json([] { return "{}"; }); // for strangers
  parts.save_for_observers =
    save_parts(links, {state_of_store(service->store, shelf, count_files), downloads_state(service)});
  parts.metrics = [service] {
    auto all = metrics_of(*service);
    std::ranges::move(payment_metrics(*service->payments), std::back_inserter(all));
    return all;
  };
  parts.routes = file_routes(files{service});
  parts.handles = service_pointer{service};
  return parts;
}

} // namespace

void add_actors(const std::shared_ptr<running>& service, std::shared_ptr<store::home<library>> files,
                bool own_thread, service_parts& parts) {
  const auto& links = service->links;
  service->store = spawn_proxy<store_actor::address>(*links.system, links.context.named("files-address"));
  service->uploads = spawn_proxy<caller_handle>(*links.system, links.context.named("file-uploads-address"));
  files->tell_changes = [service](library& store) {
    for (const auto& [file, number] : store.take_damaged()) {
      ++service->damaged;
      service->links.context.line(log_level::warn,
                                  fmt::format("part {} of {} is damaged on the disk: it is downloaded again",
                                              number, content_id{content::manifest, file}.text()));
      repair(service, file, number);
    }
  };
  parts.supervision.plan = strategy::rest_for_one; // downloads must learn what the new store has
  // A store that cannot be opened is tried 9 times in the first 5 s. That must not end the service.
  parts.supervision.intensity = 12;
  parts.children.push_back(store_actor::make({"files"}, service->store, std::move(files), own_thread));
  add_network(service, parts);
  parts.children.push_back(make_child({"uploads"}, service->uploads, spawn_caller));
}

service blocks_service() {
  return {
    "blocks",
    {setting{"quota_mb", "space for files in MiB; without a data directory at most 1,024",
             std::uint64_t{20'480}}
       .range(1, std::uint64_t{1} << 40),
     setting{"keep_days", "how long files of other nodes are kept; 0: for ever", std::uint64_t{30}}.range(
       0, 100'000),
     setting{"price", "what peers owe for each byte of a file from this node; the overlay is always free",
             std::uint64_t{0}}
       .range(0, price_max)
       .with_flag("PRICE"),
     setting{"credit", "the debt at which a peer gets no more", std::uint64_t{1'000'000'000}}.range(
       1, total_max),
     setting{"strangers", "how many buyers get credit that are neither voters nor in node.peers",
             std::uint64_t{0}}
       .range(0, account_book::strangers_max)},
    make};
}

} // namespace troupe::blocks
