// SPDX-License-Identifier: BSD-3-Clause
// The routes that list dead letters, and that send them again or delete them, one by one or in bulk
// (docs/reference/http-api.md, "Dead letters").
#include "actors/durable/http/sweep_interface.hpp"

#include "actors/durable/calls/client_interface.hpp"
#include "actors/durable/catalog.hpp"
#include "messages/codec/typed_text.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

namespace troupe::durable {
namespace {

using record_filter = std::function<bool(const listed_record&)>;

/// Returns the id by which users name a dead letter: its shard and its serial, as in "17-42".
std::string dead_letter_id(const listed_record& record) {
  return fmt::format("{}-{}", record.shard, serial_in(record.key));
}

/// Returns the shard and the key of the record that an id names, or nullopt if the id is malformed.
std::optional<listed_record> dead_letter_with(std::string_view id, std::size_t shards) {
  const auto dash = id.find('-');
  const auto shard = typed::parse_number(id.substr(0, dash));
  const auto serial =
    dash == std::string_view::npos ? std::nullopt : typed::parse_number(id.substr(dash + 1));
  if (!shard || !serial || *shard >= shards)
    return std::nullopt;
  return listed_record{static_cast<shard_id>(*shard), serial_key(dead_prefix, *serial)};
}

boost::json::value dead_letter_json(const listed_record& record) {
  // A damaged dead letter is still listed, as an operator needs its id to delete it.
  const auto dead = decode<letter>(record.value).value_or(letter{.reason = "this dead letter is damaged"});
  auto entry = letter_json(dead);
  entry["id"] = dead_letter_id(record);
  entry["needs_force"] = dead.needs_force();
  return entry;
}

/// Returns null if the request has none of the parameters that choose dead letters. One that is given but
/// empty matches nothing, as it may come from a variable that is not set.
record_filter dead_letter_filter(const http_request& request) {
  const auto wanted = [&](const char* name) {
    return request.has_parameter(name) ? std::optional{std::string{request.parameter(name)}} : std::nullopt;
  };
  if (!wanted("kind") && !wanted("key") && !wanted("message"))
    return nullptr;
  return
    [kind = wanted("kind"), key = wanted("key"), message = wanted("message")](const listed_record& record) {
      const auto dead = decode<letter>(record.value);
      return dead && (!kind || *kind == dead->to.kind) && (!key || *key == dead->to.key) &&
             (!message || *message == short_name_of(dead->table));
    };
}

void serve_dead_letters(const worker_pointer& service, const http_request& request, const http_reply& reply) {
  const auto shards = service->addresses.shards.size();
  const auto after = request.parameter("after");
  const auto last_listed = dead_letter_with(after, shards);
  if (!after.empty() && !last_listed)
    return reply(rejection(400, "after is the value of `next` in the answer before"));
  serve_listing(*service, {ranges_in_all(shards, {dead_prefix}, last_listed), 0, dead_letter_filter(request)},
                request, reply, "dead_letters", dead_letter_json, dead_letter_id);
}

/// Returns what the request asks for each dead letter, without naming one.
std::optional<call_request> dead_letter_request(const http_request& request, const http_reply& reply) {
  const auto is_forced = switch_in(request, "force", reply);
  if (!is_forced || !has_no_condition(request, "a dead letter", reply))
    return std::nullopt;
  return call_request{.message = {},
                      .asks = request.method == "DELETE" ? call_request::action::discard
                                                         : call_request::action::resend,
                      .is_forced = *is_forced};
}

void serve_dead_letter(const worker_pointer& service, const http_request& request, const http_reply& reply) {
  const auto record = dead_letter_with(segments_of(request).at(1), service->addresses.shards.size());
  if (!record)
    return reply(rejection(404, "there is no such dead letter: an id looks like 17-42"));
  auto asked = dead_letter_request(request, reply);
  if (!asked)
    return;
  asked->message.tag = record->key;
  service->client->call(record->shard, *std::move(asked), http_call_timeout,
                        [reply](const call_outcome& outcome) {
                          reply(outcome ? json_response("{}") : response_to(outcome.error(), false));
                        });
}

class dead_letter_sweep : public record_sweep {
public:
  using record_sweep::record_sweep;

  void start(call_request asked, record_filter is_wanted, const http_request& request) {
    const std::string cursor{request.parameter("after")};
    kind_ = cursor.empty() ? request.parameter("kind") : "";
    message_ = cursor.empty() ? request.parameter("message") : "";
    asked_ = std::move(asked);
    is_wanted_ = std::move(is_wanted);
    read_heads([this, cursor](const std::vector<head_record>& heads) {
      if (auto ranges = existing_letters(dead_prefix, heads, cursor))
        go_on(*std::move(ranges));
    });
  }

private:
  void go_on(std::vector<shard_range> ranges) {
    read({std::move(ranges), batch_max, is_wanted_}, [this](const listing& found) {
      std::vector<shard_request> requests;
      for (const auto& each : found.records)
        requests.emplace_back(each.shard, asked_).second.message.tag = each.key;
      ask_all(std::move(requests), [this, rest = found.rest] {
        if (!rest.empty())
          is_out_of_time() ? postpone(rest) : go_on(rest);
        else if (done + skipped > 0 || has_known_names())
          finish();
      });
    });
  }

  /// If no dead letter has matched, a name that the program lacks is probably mistyped. Replies in that case.
  bool has_known_names() const {
    return (kind_.empty() || kind_for(*service, kind_, reply) != nullptr) &&
           (message_.empty() || knows_message(*service, message_, reply));
  }

  call_request asked_;
  record_filter is_wanted_;
  std::string kind_;
  std::string message_;
};

void serve_many_dead_letters(const worker_pointer& service, const http_request& request,
                             const http_reply& reply) {
  const auto takes_all = switch_in(request, "all", reply);
  auto asked = takes_all ? dead_letter_request(request, reply) : std::nullopt;
  if (!asked)
    return;
  auto is_wanted = dead_letter_filter(request);
  // The path of one dead letter becomes this one if its id is empty by mistake.
  if (!is_wanted && !*takes_all)
    return reply(rejection(400, "choose dead letters with kind, key or message, or take all with all=true"));
  std::make_shared<dead_letter_sweep>(service, reply)
    ->start(*std::move(asked), std::move(is_wanted), request);
}

} // namespace

std::vector<api_route> dead_letter_routes(const worker_pointer& service) {
  const auto path = fmt::format("/{}", dead_letters_segment);
  std::vector routes{
    route_of(service, "GET", path, serve_dead_letters, {"after", "limit", "kind", "key", "message"}),
    route_of(service, "DELETE", path, serve_many_dead_letters, {"after", "all", "kind", "key", "message"}),
    route_of(service, "POST", path + "/resend", serve_many_dead_letters,
             {"after", "all", "kind", "key", "message", "force"}),
    route_of(service, "DELETE", path + "/*", serve_dead_letter),
    route_of(service, "POST", path + "/*/resend", serve_dead_letter, {"force"})};
  for (auto& each : routes)
    each.takes_any_bytes = false; // These paths have ids, and no keys.
  return routes;
}

} // namespace troupe::durable
