// SPDX-License-Identifier: BSD-3-Clause
// The routes that pause actors and kinds, and that list what is paused (docs/reference/http-api.md, "Stored
// work"). Each shard stores its own pauses, so that it knows them before it handles anything. Pausing a kind
// therefore takes one request to each shard.
#include "actors/durable/http/sweep_interface.hpp"

#include "actors/durable/api/limits.hpp"
#include "actors/durable/snapshot/cut_reader.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

namespace troupe::durable {
namespace {

class pause_sweep : public record_sweep {
public:
  using record_sweep::record_sweep;

  void list(std::vector<shard_range> ranges) {
    read({std::move(ranges), SIZE_MAX}, [this](listing found) {
      for (const auto& each : found.records)
        for (const auto stored = decode<mailboxes_record>(each.value).value_or(mailboxes_record{});
             const auto& name : stored.paused)
          ++shards_[name];
      if (!found.rest.empty())
        return list(std::move(found.rest));
      boost::json::array entries;
      for (const auto& [name, shards] : shards_)
        entries.push_back(name.key.empty() ? boost::json::object{{"kind", name.kind},
                                                                 {"key", nullptr},
                                                                 {"path", name.kind},
                                                                 {"in_all_shards",
                                                                  shards == service->addresses.shards.size()}}
                                           : actor_json(name));
      reply(json_of(boost::json::object{{"paused", std::move(entries)}}));
    });
  }

  void change(const actor_name& name, call_request::action asks) {
    const auto shards = service->addresses.shards.size();
    const call_request request{.message = {.to = name}, .asks = asks};
    const auto confirm = [this] { reply(json_response("{}")); };
    if (!name.key.empty())
      return ask(shard_of(name, shards), request, [confirm](const std::string&) { confirm(); });
    std::vector<shard_request> requests;
    for (std::size_t shard = 0; shard < shards; ++shard)
      requests.emplace_back(static_cast<shard_id>(shard), request);
    ask_all(std::move(requests), confirm);
  }

  void resume(const actor_name& name) {
    ask(shard_of(name, service->addresses.shards.size()),
        {.message = {.to = name}, .asks = call_request::action::activity},
        [this, name](const std::string& answer) {
          const auto activity = decode<activity_record>(answer).value_or(activity_record{});
          // A pause can outlive its kind. Without a pause, an unknown kind is probably mistyped.
          if (!activity.is_paused && kind_for(*service, name.kind, reply) == nullptr)
            return;
          // Resuming the actor alone would report a success, and change nothing that its user can see.
          if (activity.is_kind_paused && !name.key.empty())
            return reply(rejection(409, "the actor's whole kind is paused (resume the kind first)"));
          // The request also ends the waits of suspect letters, so the shard gets it in any case.
          if (!activity.is_paused && !name.key.empty())
            return ask(shard_of(name, service->addresses.shards.size()),
                       {.message = {.to = name}, .asks = call_request::action::resume},
                       [this](const std::string&) { reply(json_response(R"({"was_paused":false})")); });
          change(name, call_request::action::resume);
        });
  }

private:
  std::map<actor_name, std::size_t> shards_; // How many shards have paused each name.
};

void serve_pauses(const worker_pointer& service, const http_request&, const http_reply& reply) {
  std::make_shared<pause_sweep>(service, reply)
    ->list(ranges_in_all(service->addresses.shards.size(), {mailboxes_prefix}));
}

void serve_pause(const worker_pointer& service, const http_request& request, const http_reply& reply) {
  auto segments = segments_of(request);
  const bool is_for_kind = segments.size() == 2;
  const actor_name name{segments.at(1), is_for_kind ? "" : segments.at(2)};
  const bool pauses = request.method == "PUT";
  if (((pauses || name.kind.size() > kind_name_max) && kind_for(*service, name.kind, reply) == nullptr) ||
      !has_no_condition(request, "a pause", reply))
    return;
  // A script with an unset variable sends an empty key. That must not pause the whole kind.
  if (!is_for_kind && (name.key.empty() || name.key.size() > key_max))
    return reply(rejection(400, fmt::format("a key has 1 to {} bytes", key_max)));
  const auto sweep = std::make_shared<pause_sweep>(service, reply);
  pauses ? sweep->change(name, call_request::action::pause) : sweep->resume(name);
}

} // namespace

std::vector<api_route> pause_routes(const worker_pointer& service) {
  std::vector routes{route_of(service, "GET", "/_paused", serve_pauses)};
  for (const auto* path : {"/_paused/*", "/_paused/*/*"})
    for (const auto* method : {"PUT", "DELETE"})
      routes.push_back(route_of(service, method, path, serve_pause));
  return routes;
}

} // namespace troupe::durable
