// SPDX-License-Identifier: BSD-3-Clause
// The routes that show the logs and maps of an actor (docs/reference/http-api.md, "Durable actors").
// Converting an older entry to JSON runs the user's `migrate`, which may block, so that work is done on a
// thread for handlers.
#include "actors/durable/http/routes_interface.hpp"

#include "actors/durable/calls/client_interface.hpp"
#include "actors/durable/http/json/table_json.hpp"
#include "actors/durable/http/public_interface.hpp"
#include "actors/durable/shard/shared_status.hpp"
#include "actors/durable/shard/turn_runner.hpp"
#include "actors/durable/snapshot/cut_reader.hpp"
#include "messages/codec/hex.hpp"
#include "messages/codec/typed_text.hpp"
#include "messages/codec/utf8.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::durable {

namespace {

namespace json = boost::json;

/// The collection that a request names.
struct shown_collection {
  worker_pointer service;
  actor_name actor;
  const kind* of;
  const kind::collection* kept;
  json_form form;

  expected<json::value, call_error> value_json(std::string_view stored) const try {
    const auto entry = decode_entry(stored);
    if (entry &&
        entry->version > of->version) // This program would leave out the fields that it does not know.
      return unexpected(call_error{call_errc::unavailable,
                                   "a newer program has written an entry: ask one of its workers", true});
    auto value =
      !entry
        ? json::value{}
        : message_to_json(
            kept->table,
            entry->version < of->version ? kept->migrated(entry->body, entry->version) : entry->body, form);
    if (value.is_null())
      throw std::runtime_error{"an entry is damaged: restore a backup"};
    return value;
  } catch (...) {
    return unexpected(call_error{call_errc::failed, error_of_exception().text});
  }
};

std::optional<shown_collection> collection_for(const worker_pointer& service, bool is_log,
                                               const http_request& request, const http_reply& reply) {
  const auto segments = segments_of(request);
  const auto* const of = kind_for(*service, segments.at(0), reply);
  const auto form = of == nullptr ? std::nullopt : form_in(request, reply);
  if (!form)
    return std::nullopt;
  if (segments.at(1).size() > key_max) {
    reply(rejection(400, fmt::format("a key has 1 to {} bytes, not {}", key_max, segments[1].size())));
    return std::nullopt;
  }
  std::vector<std::string_view> names;
  for (const auto& kept : of->collections)
    if (kept.is_log() == is_log && names.emplace_back(kept.name) == segments.at(3))
      return shown_collection{service, {segments[0], segments[1]}, of, &kept, *form};
  reply(rejection(404, fmt::format("{} has no {} {}{}{}", of->name, is_log ? "log" : "map",
                                   printable(segments.at(3), printed_max), names.empty() ? "" : ", but ",
                                   fmt::join(names, ", "))));
  return std::nullopt;
}

void reply_with(const http_reply& reply, const expected<json::object, call_error>& page) {
  auto response = page ? json_of(*page) : response_to({page.error().code, page.error().text, true}, true);
  response.headers.emplace_back("Cache-Control", "no-store");
  reply(std::move(response));
}

// ---- logs

/// Reads the id of an event, or a number alone.
std::optional<log_position> position_in(std::string_view text) {
  const auto dash = text.find('-');
  const auto term = dash == std::string_view::npos ? 0 : typed::parse_number(text.substr(0, dash));
  const auto number = typed::parse_number(text.substr(dash + 1));
  return term && number ? std::optional{log_position{*number, *term}} : std::nullopt;
}

/// One reader of server-sent events. Either the server or the feed has the turn, so the members need no lock.
class event_stream final : public http_body,
                           public log_reader,
                           public std::enable_shared_from_this<event_stream> {
public:
  event_stream(shown_collection log, std::optional<log_position> after, bool is_public)
    : log_(std::move(log)), after_(after), is_public_(is_public) {}

  void next(taker wanted) override {
    // A page can have megabytes, which each of many readers would otherwise copy at once.
    constexpr std::size_t event_piece_bytes = 8U << 10U;
    if (unsent_.empty() && !has_failed_) {
      news_ = nullptr;
      wanted_ = std::move(wanted);
      return log_.service->client->feeds().wait(
        {log_.actor, std::string{log_.kept->name}, after_.value_or(log_position{}), !has_begun_},
        weak_from_this());
    }
    std::string piece{unsent_.substr(0, event_piece_bytes)};
    unsent_.remove_prefix(piece.size());
    wanted(piece.empty() ? std::exchange(last_event_, {}) : std::move(piece));
  }

  void take(const std::shared_ptr<log_news>& news) override {
    auto& events = news->events.at(static_cast<std::size_t>(log_.form));
    if (events.empty())
      write_events(*news, events);
    news_ = news;
    unsent_ = events;
    has_begun_ = true;
    has_failed_ = news->failure.has_value();
    if (news->failure)
      last_event_ = failure_event(*news->failure);
    if (news->page && news->page->is_reset && !after_) // A reader without a position has missed nothing.
      unsent_.remove_prefix(unsent_.find("\n\n") + 2);
    if (news->page)
      after_ = news->page->end;
    next(std::exchange(wanted_, nullptr));
  }

private:
  /// After a mere comment, the client connects again.
  std::string failure_event(const call_error& why) const {
    if (is_public_ && !may_pass(why))
      log_.service->settings.links.context.line(
        log_level::error, fmt::format("a public reader of {} {} has failed: {}", log_.actor.kind,
                                      printable(log_.actor.key), why.text));
    return (may_pass(why) ? ": " : "event: failed\ndata: ") +
           json::serialize(
             json::object{{"error", is_public_ ? public_failure_text(!may_pass(why)) : why.text}}) +
           "\n\n";
  }

  /// JSON has no line breaks, so no entry can pass for a further field or event.
  void write_events(log_news& news, std::string& events) const {
    const auto fail = [&](const call_error& why) { news.failure = why; };
    if (!news.page)
      return fail(news.page.error());
    auto at = news.page->start();
    if (news.page->is_reset)
      events = fmt::format("event: reset\nid: {}\ndata: {{\"first\":{}}}\n\n", at.text(), at.number + 1);
    // An id without data is no event, but a browser sends it when it connects again.
    if (news.page->entries.empty())
      events += fmt::format("id: {}\n\n", at.text());
    for (const auto& entry : news.page->entries) {
      const auto value = log_.value_json(entry);
      if (!value)
        return fail(value.error());
      ++at.number;
      events += fmt::format("id: {}\ndata: {}\n\n", at.text(), json::serialize(*value));
    }
  }

  shown_collection log_;
  std::optional<log_position> after_;
  bool is_public_;
  taker wanted_;
  std::shared_ptr<log_news> news_;
  std::string_view unsent_; // A part of the text in news_.
  std::string last_event_;  // Tells of a failure.
  bool has_begun_ = false;
  bool has_failed_ = false;
};

expected<json::object, call_error> log_page_json(const shown_collection& log, bool has_position,
                                                 const log_page& page) {
  json::array entries;
  auto at = page.start();
  for (const auto& entry : page.entries)
    if (auto value = log.value_json(entry))
      entries.push_back(json::object{{"number", ++at.number}, {"value", *std::move(value)}});
    else if (entries.empty())
      return unexpected(value.error());
    else
      break;
  return json::object{{"entries", std::move(entries)},
                      {"first", page.first},
                      {"last", page.last},
                      {"reset", page.is_reset && has_position},
                      {"next", at.text()}};
}

// ---- maps

expected<json::object, call_error> map_page_json(const shown_collection& map,
                                                 const actor_store::result<listing>& found) {
  if (!found)
    return unexpected(call_error{call_errc::unavailable, describe(found.error())});
  json::array entries;
  for (const auto& each : found->records) {
    auto value = map.value_json(each.value);
    if (!value)
      return unexpected(value.error());
    entries.push_back(
      json::object{{"key", entry_key_json(*map.kept, key_in_space(each.key))}, {"value", *std::move(value)}});
  }
  return json::object{{"entries", std::move(entries)},
                      {"next", found->rest.empty()
                                 ? json::value{}
                                 : json::value(to_hex(as_bytes(key_in_space(found->last_read.key + '\0'))))}};
}

void serve_map(const worker_pointer& service, const http_request& request, const http_reply& reply) {
  const auto map = collection_for(service, false, request, reply);
  const auto limit = map ? limit_in(request, reply) : std::nullopt;
  if (!limit)
    return;
  const auto from = from_hex(request.parameter("after"));
  if (!from || from->size() > key_max + 1)
    return reply(rejection(400, "after is the value of `next` in the answer before"));
  const auto answer = [=](const actor_store::result<listing>& found) {
    service->client->call_back([=](const call_outcome&) { reply_with(reply, map_page_json(*map, found)); },
                               {});
  };
  service->client->call(
    {.message = {.to = map->actor}, .asks = call_request::action::inspect}, http_call_timeout,
    [=](const call_outcome& outcome) {
      if (!outcome)
        return reply_with(reply, unexpected(outcome.error()));
      const auto space =
        decode<state_record>(*outcome).value().collections[std::string{map->kept->name}].space;
      const shard_range keys{
        shard_of(map->actor, service->statuses.size()),
        {entry_key(space, as_text(*from)), entry_key(space + 1), listed_page_bytes, *limit + 1}};
      post(service->addresses.store,
           listing_order{{{keys}, *limit}, {service->settings.links.caller, answer}});
    });
}

} // namespace

void serve_log_to(bool is_public, const worker_pointer& service, const http_request& request,
                  const http_reply& reply) {
  const auto log = collection_for(service, true, request, reply);
  const auto limit = log ? limit_in(request, reply) : std::nullopt;
  if (!limit)
    return;
  // A browser that connects again sends its first URL, so the header has the later position.
  const auto given =
    request.header("last-event-id").empty() ? request.parameter("after") : request.header("last-event-id");
  const auto after = position_in(given);
  if (!after && !given.empty())
    return reply(rejection(400, "after and Last-Event-ID are the number of an entry, or the id of an event"));
  // A stream begins even if the actor cannot be reached, as browsers give up for good after any other status.
  if (typed::lower_case(request.header("accept")).find("text/event-stream") != std::string::npos)
    return reply({.content_type = "text/event-stream",
                  .headers = {{"Cache-Control", "no-store, no-transform"}, {"X-Accel-Buffering", "no"}},
                  .stream = std::make_shared<event_stream>(*log, after, is_public),
                  .is_live = true});
  service->client->call(
    {.message = {.to = log->actor,
                 .body = encode(log_read{after.value_or(log_position{}), *limit}),
                 .tag = std::string{log->kept->name}},
     .asks = call_request::action::read_log},
    http_call_timeout, [=](const call_outcome& outcome) {
      reply_with(reply, page_in(outcome).and_then(std::bind_front(log_page_json, *log, after.has_value())));
    });
}

std::vector<api_route> collection_routes(const worker_pointer& service) {
  return {route_of(service, "GET", "/*/*/_logs/*",
                   [](const auto&... given) { serve_log_to(false, given...); }, {"after", "limit", "bytes"}),
          route_of(service, "GET", "/*/*/_maps/*", serve_map, {"after", "limit", "bytes"})};
}

} // namespace troupe::durable
