// SPDX-License-Identifier: BSD-3-Clause
// The HTTP routes of feeds (docs/reference/http-api.md).
#include "actors/chunks/exchange_interface.hpp"
#include "actors/chunks/feeds/feeds_interface.hpp"
#include "actors/runtime/served_file.hpp"
#include "actors/store/files/job_interface.hpp"
#include "messages/codec/hex.hpp"
#include "messages/codec/peer_id_text.hpp"
#include "messages/codec/utf8.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

namespace troupe::chunks {
namespace {

std::string update_json(const feed_update& update) {
  boost::json::object told{{"id", to_hex(update.feed())},
                           {"number", update.number},
                           {"owner", to_base58(public_key::from_ed25519(update.owner).id())},
                           {"content", mended_utf8(update.content)}};
  if (!is_utf8(as_bytes(update.content)))
    told["content_hex"] = to_hex(as_bytes(update.content));
  return boost::json::serialize(told);
}

std::string feeds_json(const std::vector<own_feed>& own) {
  std::string listed;
  for (const auto& [id, number, latest] : own)
    listed += (listed.empty() ? "" : ",") +
              (latest ? update_json(*latest)
                      : fmt::format(R"({{"id":"{}","number":{},"lost":true}})", to_hex(id), number));
  return fmt::format(R"({{"feeds":[{}]}})", listed);
}

boost::json::object pin_object(const pinned_feed& pinned) {
  return {{"id", to_hex(pinned.feed)},
          {"number", pinned.number},
          {"address",
           pinned.content == digest{} ? boost::json::value{} : boost::json::value(to_hex(pinned.content))},
          {"complete", pinned.is_complete()}};
}

std::string pins_json(const std::vector<pinned_feed>& pins) {
  boost::json::array listed;
  for (const auto& pinned : pins)
    listed.push_back(pin_object(pinned));
  return boost::json::serialize(boost::json::object{{"feeds", std::move(listed)}});
}

void change_pin(const feeds& of, const http_request& asked, const http_reply& reply) {
  const auto feed = parse_feed_id(address_in_path(asked.path));
  if (!feed)
    return reply(http_error(400, feed.error().text));
  if (asked.method == "DELETE")
    return of.unpin(*feed, answer_done(reply));
  of.pin(*feed, job::start(of.service()->links.caller, reply).outcome([](const feed_pin_result& done) {
    auto told = pin_object(done.pinned);
    told["all_updates"] = done.has_all_updates;
    return boost::json::serialize(told);
  }));
}

/// A line of JSON for each update. Empty lines show the server whether the client is still there.
class followed_lines final : public fetched_body {
public:
  explicit followed_lines(std::shared_ptr<feed_follower> follower) : follower_(std::move(follower)) {}
  void next(taker take) override {
    follower_->next([take = std::move(take)](const expected<feed_follower::news, chunk_problem>& news) {
      if (!news)
        return take(unexpected(explained{news.error().text}));
      if (const auto& update = news->update)
        return take(update_json(*update) + "\n");
      take(news->lost > 0 ? fmt::format("{{\"number\":{},\"lost\":true}}\n", news->lost) : "\n");
    });
  }
  bool is_worth_retrying() const override { return true; }

private:
  std::shared_ptr<feed_follower> follower_;
};

void put_update(const feeds& of, const http_request& asked, const http_reply& reply) {
  const std::string topic{asked.parameter("topic")};
  if (topic.empty())
    return reply(http_error(400, "name the feed with topic=NAME"));
  if (auto why = refused_upload(asked))
    return reply(*std::move(why));
  if (asked.body)
    asked.body->allow(small_body_bytes); // a light node may have to wait for a full one
  read_whole(asked, [of, topic, reply](const expected<std::string, http_response>& content) {
    if (!content)
      return reply(content.error());
    // Never with Retry-After: the update may have got its number.
    of.put(topic, *content, [reply](const expected<feed_update, chunk_problem>& update) {
      reply(update ? json_response(
                       fmt::format(R"({{"id":"{}","number":{}}})", to_hex(update->feed()), update->number))
                   : http_error(update.error().status, update.error().text));
    });
  });
}

std::string versions_json(const digest& feed, const std::vector<site_version>& versions) {
  boost::json::array listed;
  for (const auto& one : versions)
    listed.push_back({{"address", to_hex(one.address)}, {"number", one.number}});
  return boost::json::serialize(boost::json::object{{"id", to_hex(feed)}, {"versions", std::move(listed)}});
}

void serve_versions(const feeds& of, const http_request& asked, const http_reply& reply) {
  const auto topic = asked.parameter("topic");
  if (topic.empty())
    return reply(http_error(400, "name the feed with topic=NAME"));
  const auto tell = answer_with(reply, std::bind_front(versions_json, own_feed_id(*of.service(), topic)));
  if (asked.method != "DELETE")
    return of.versions(topic, tell);
  const auto address_in = [&](const char* name) {
    return asked.has_parameter(name) ? folders::file_address::parse(asked.parameter(name))
                                     : folders::file_address{};
  };
  const auto spared = address_in("spare");
  const auto abandoned = address_in("abandon");
  if (!spared || !abandoned)
    return reply(http_error(400, "write spare=ADDRESS or abandon=ADDRESS"));
  const auto keep = count_in(asked, "keep", UINT32_MAX, reply);
  const auto keeps_here = keep ? switch_in(asked, "keep_here", reply) : std::nullopt;
  const auto remembers = keeps_here ? switch_in(asked, "remember", reply) : std::nullopt;
  if (!remembers)
    return;
  trim_options options{std::nullopt, spared->hash, *keeps_here, *remembers, abandoned->hash};
  if (asked.has_parameter("keep"))
    options.keep = static_cast<std::uint32_t>(*keep);
  of.trim(topic, options, tell);
}

/// Makes a route whose path begins with an id, and whose first parameter is the number of an update.
template <class Serve>
api_route route_with_id(api_route route, Serve serve) {
  route.serve = [serve, name = route.parameters.front()](const http_request& asked, const http_reply& reply) {
    const auto feed = parse_feed_id(address_in_path(asked.path));
    if (!feed)
      return reply(http_error(400, feed.error().text));
    if (const auto number = count_in(asked, name, INT64_MAX, reply))
      serve(*feed, *number, asked, reply);
  };
  return route;
}

} // namespace

std::vector<api_route> feed_routes(const feeds& of) {
  const auto get = [of](const digest& feed, std::uint64_t number, const http_request&,
                        const http_reply& reply) { of.get(feed, number, answer_with(reply, update_json)); };
  const auto follow = [of](const digest& feed, std::uint64_t first, const http_request&,
                           const http_reply& reply) {
    or_refuse(reply, [&reply](const std::shared_ptr<feed_follower>& follower) {
      reply({200,
             "application/x-ndjson",
             {},
             {{"Cache-Control", "no-store"}},
             std::make_shared<followed_lines>(follower)});
    })(of.follow(feed, first));
  };
  const auto copy = [of](const digest& feed, std::uint64_t number, const http_request& asked,
                         const http_reply& reply) {
    if (const auto copies = count_in(asked, "copies", copies_max, reply))
      of.await_copies(feed, number, *copies,
                      job::start(of.service()->links.caller, reply).outcome([](std::size_t found) {
                        return fmt::format(R"({{"copies":{}}})", found);
                      }));
  };
  const auto list = [of](const http_request&, const http_reply& reply) {
    of.list(answer_with(reply, feeds_json));
  };
  return {
    {"", list},
    storing(
      {.path = "", .serve = std::bind_front(put_update, of), .method = "POST", .parameters = {"topic"}}),
    {"/pins", [of](const http_request&, const http_reply& reply) { of.pins(answer_with(reply, pins_json)); }},
    {.path = "/versions", .serve = std::bind_front(serve_versions, of), .parameters = {"topic"}},
    {.path = "/versions",
     .serve = std::bind_front(serve_versions, of),
     .method = "DELETE",
     .parameters = {"topic", "keep", "spare", "keep_here", "remember", "abandon"}},
    storing({"/*/pin", std::bind_front(change_pin, of), "POST"}),
    {"/*/pin", std::bind_front(change_pin, of), "DELETE"},
    route_with_id({.path = "/*", .serve = {}, .parameters = {"number"}}, get),
    route_with_id({.path = "/*/follow", .serve = {}, .parameters = {"from"}}, follow),
    route_with_id({.path = "/*/copies", .serve = {}, .method = "POST", .parameters = {"number", "copies"}},
                  copy)};
}

} // namespace troupe::chunks
