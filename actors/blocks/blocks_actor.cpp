// SPDX-License-Identifier: BSD-3-Clause
// The service itself: settings, storage, metrics and routes.
#include "actors/blocks/blocks_interface.hpp"
#include "actors/overlay/overlay_interface.hpp"
#include "actors/runtime/served_file.hpp"
#include "actors/store/segments/open_values.hpp"
#include "messages/codec/typed_text.hpp"
#include "messages/codec/utf8.hpp"

#include <fmt/format.h>

namespace troupe::blocks {
namespace {

constexpr std::size_t waiting_max = 4u << 20; // bytes of readers that wait, about 8,000 of them
constexpr std::uint64_t day_ms = 86'400'000;
constexpr std::chrono::seconds search_limit{20}; // longer than any search takes

// ---- storage

expected<std::shared_ptr<store::value_store>, explained>
open_store(const service_links& links, std::uint64_t quota, stored_state& state) {
  const auto folder = state.directory ? state.directory->path() / "files" : std::filesystem::path{};
  const auto opened =
    store::open_values(folder, state.values ? state.values("files") : nullptr, links.self, {.quota = quota});
  if (!opened)
    return unexpected(opened.error());
  if (const auto done = opened->store->remove_undeclared(); !done)
    return unexpected(explained{
      fmt::format("incomplete files cannot be deleted: {} (check the disk)", store::describe(done.error()))});
  if (opened->damaged > 0)
    state.remarks.push_back(fmt::format(
      "{} parts of files were damaged on the disk: they are downloaded again when needed", opened->damaged));
  return opened->store;
}

// ---- providers

/// Also finds nodes that this one is not connected to.
class overlay_directory final : public provider_directory {
public:
  overlay_directory(caller_handle caller, overlay::providers_handle at)
    : caller_(std::move(caller)), at_(std::move(at)) {}

  void learn(const digest& file, const peer_id& who) override { known_.learn(file, who); }
  void find(const digest& file, const finder& found) override { known_.find(file, found); }
  void search(const digest& file, std::function<void(bool)> done) override {
    request_from<overlay::providers::sought>(
      caller_, at_, search_limit, overlay::providers::seek{file},
      [done](const overlay::providers::sought& how) { done(how.found > 0); },
      [done](const std::string&) { done(false); });
  }
  void offer(std::vector<digest> files, bool all) override {
    if (all || !files.empty())
      post(at_, overlay::providers::offer{std::move(files), all});
  }

private:
  const caller_handle caller_;
  const overlay::providers_handle at_;
  known_providers known_;
};

std::shared_ptr<provider_directory> directory_for(const service_links& links) {
  const auto nodes = links.services.find("overlay");
  if (nodes == links.services.end())
    return std::make_shared<known_providers>();
  return std::make_shared<overlay_directory>(links.caller,
                                             std::any_cast<const overlay::running&>(nodes->second).files);
}

// ---- the service

std::vector<metric> metrics_of(const exchange_counters& from) {
  return {
    counter("sent_bytes_total", "content sent to peers", from.sent),
    counter("received_bytes_total", "content of peers that was missing here", from.received),
    counter("duplicate_bytes_total", "content of peers that was stored already", from.duplicate),
    counter("control_bytes_total", "sent bytes that are no content", from.control),
    counter("bans_total", "peers that sent false data", from.bans),
    counter("downloads_total", "downloads that were started", from.downloads),
    counter("downloads_failed_total", "downloads that ended before the file was complete", from.failed)};
}

expected<std::optional<service_parts>, explained> make(const service_links& links, const section_values& with,
                                                       stored_state& state) {
  const auto store = open_store(links, with.number("quota_mb") << 20, state);
  if (!store)
    return unexpected(store.error());
  const auto shelf = spawn_proxy<library_handle>(*links.system, links.context.named("files-address"));
  const auto counters = std::make_shared<exchange_counters>();
  auto exchange = make_exchange({.links = links,
                                 .files = shelf,
                                 .keep_ms = with.number("keep_days") * day_ms,
                                 .counters = counters,
                                 .directory = directory_for(links)});
  const running at{exchange.at, shelf, std::make_shared<submission::desk>(waiting_max, links.context),
                   // Larger than those of earlier runs, whose uploads may have left something.
                   std::make_shared<std::atomic<std::uint64_t>>(links.context.clock->wall_ms())};
  service_parts parts;
  parts.save = save_json([] { return "{}"; }); // files never change
  parts.lanes.push_back(std::move(exchange.lane));
  const bool on_disk = state.directory != nullptr;
  parts.children.push_back(make_child({"files"}, shelf, [store = *store, on_disk](auto& on, const auto& as) {
    return spawn_library(on, as, store, on_disk);
  }));
  parts.children.push_back(std::move(exchange.actor));
  parts.supervision.plan = strategy::rest_for_one; // the exchange waits for answers of jobs that are lost
  parts.metrics = [counters] { return metrics_of(*counters); };
  parts.routes = file_routes(files{links, at});
  parts.handles = at;
  return parts;
}

} // namespace

service blocks_service() {
  return {
    "blocks",
    {setting{"quota_mb", "space for files in MiB; without a data directory at most 1,024",
             std::uint64_t{20'480}}
       .range(1, std::uint64_t{1} << 40),
     setting{"keep_days", "how long files of other nodes are kept; 0: for ever", std::uint64_t{30}}.range(
       0, 100'000)},
    make};
}

// ---- routes

namespace {

constexpr const char* unknown_type = "application/octet-stream";

void refuse(const http_reply& reply, const file_problem& why) {
  reply(http_error(why.status, why.text));
}

/// `%` and what may not stand in a header becomes %xx (RFC 8187).
std::string attachment(const std::string& name) {
  std::string encoded;
  for (const char each : name)
    if (std::isalnum(static_cast<unsigned char>(each)) != 0 || each == '.' || each == '-' || each == '_')
      encoded += each;
    else
      encoded += fmt::format("%{:02X}", static_cast<unsigned char>(each));
  return name.empty() ? "attachment" : "attachment; filename*=UTF-8''" + encoded;
}

http_response content_of(const files& of, const content_id& id, const manifest& about) {
  auto answer = served_file(
    id.text(), {about.size, [of, id](std::uint64_t first, std::uint64_t) { return of.read(id, first); }});
  if (!about.type.empty())
    answer.content_type = about.type;
  answer.headers.emplace_back("Content-Disposition", attachment(about.name));
  return answer;
}

void put(const files& of, const http_request& asked, std::string name, const http_reply& reply) {
  if (!asked.body)
    return reply(http_error(422, "an empty file cannot be stored"));
  if (auto why = refused_upload(asked))
    return reply(*std::move(why));
  std::string type{asked.header("content-type")};
  if (type.starts_with("application/x-www-form-urlencoded") || type == unknown_type) // as curl sends it
    type.clear();
  asked.body->allow(file_size_max);
  of.put(asked.body, std::move(name), std::move(type), [reply](const auto& how) {
    how ? reply(json_response(fmt::format(R"({{"cid":"{}"}})", how->text()))) : refuse(reply, how.error());
  });
}

/// Makes a handler of requests whose path has an address in its second segment.
template <class Serve>
http_handler with_address(Serve serve) {
  return [serve](const http_request& asked, const http_reply& reply) {
    constexpr std::string_view before = "/api/v1/blocks/";
    const auto rest = std::string_view{asked.path}.substr(before.size());
    const auto id = parse_content_id(typed::canonical_id(rest.substr(0, rest.find('/'))));
    if (!id || id->kind != content::manifest)
      return reply(http_error(400, "this is not the address of a file, which begins with zDv"));
    serve(*id, reply);
  };
}

} // namespace

std::vector<api_route> file_routes(const files& of) {
  const auto list = [of](const http_request&, const http_reply& reply) {
    of.list([of, reply](const auto& all) {
      if (!all)
        return refuse(reply, all.error());
      of.transfers(
        [reply, all](const downloads& running) { reply(json_response(files_json(*all, running))); });
    });
  };
  const auto get = [of](const content_id& id, const http_reply& reply) {
    of.find(id, [of, id, reply](const auto& about) {
      about ? reply(content_of(of, id, *about)) : refuse(reply, about.error());
    });
  };
  const auto status = [of](const content_id& id, const http_reply& reply) {
    of.status(id, [reply](const auto& known) {
      known ? reply(json_response(file_json(*known))) : refuse(reply, known.error());
    });
  };
  const auto remove = [of](const content_id& id, const http_reply& reply) {
    of.remove(id,
              [reply](const auto& how) { how ? reply(json_response("{}")) : refuse(reply, how.error()); });
  };
  const auto fetch = [of](const content_id& id, const http_reply& reply) {
    of.fetch(id, [](const auto&) {}); // the list of files shows how far it is
    reply({202, "application/json", "{}"});
  };
  const auto post = [of](const http_request& asked, const http_reply& reply) {
    put(of, asked, std::string{asked.parameter("name")}, reply);
  };
  const auto put_named = [of](const http_request& asked, const http_reply& reply) { // for `curl -T FILE URL/`
    put(of, asked, asked.has_parameter("name") ? std::string{asked.parameter("name")} : asked.name, reply);
  };
  return {{"", list},
          {.path = "", .serve = post, .method = "POST", .parameters = {"name"}},
          {.path = "/*", .serve = put_named, .method = "PUT", .parameters = {"name"}},
          {"/*", with_address(get)},
          {"/*", with_address(fetch), "POST"},
          {"/*", with_address(remove), "DELETE"},
          {"/*/status", with_address(status)}};
}

} // namespace troupe::blocks
