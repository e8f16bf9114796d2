// SPDX-License-Identifier: BSD-3-Clause
// The service itself: settings, metrics and routes.
#include "actors/pubsub/router_actor.hpp"
#include "actors/runtime/message_feed.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace troupe::pubsub {
namespace {

constexpr std::size_t load_max = 8u << 20; ///< bytes of own messages that wait

std::vector<setting> settings() {
  const parameters usual;
  return {
    setting{"signed", "sign messages, and refuse those without signature; the same on all nodes of a topic",
            true},
    setting{"d", "peers that a node exchanges all messages of a topic with", std::uint64_t{usual.d}}.range(
      1, 64),
    setting{"d_low", "below so many, more are added", std::uint64_t{usual.d_low}}.range(1, 64),
    setting{"d_high", "above so many, some are removed", std::uint64_t{usual.d_high}}.range(1, 96),
    setting{"heartbeat_ms", "how often a topic's peers are checked and told of missed messages",
            static_cast<std::uint64_t>(usual.heartbeat / std::chrono::milliseconds{1})}
      .range(10, 60'000),
    setting{"flood_publish", "send own messages to all peers of a topic, which is faster but costs more",
            usual.flood_publish},
    setting{"direct_peers",
            "addresses with /p2p of peers that always get all messages; they should list this node too",
            std::vector<std::string>{}},
  };
}

expected<std::map<peer_id, multiaddr>, explained> direct_peers_of(const section_values& with) {
  std::map<peer_id, multiaddr> made;
  for (const auto& text : with.list("direct_peers")) {
    const auto address = multiaddr::parse(text);
    if (!address || !address->peer())
      return unexpected(explained{
        fmt::format("pubsub.direct_peers: '{}' is no address that ends with /p2p and a peer id", text)});
    made.emplace(*address->peer(), *address);
  }
  return made;
}

expected<topic::options, explained> options_of(const section_values& with, const peer_id& self = {}) {
  topic::options made;
  made.self = self;
  made.with_signatures = with.flag("signed");
  auto& how = made.with;
  how.d = with.number("d");
  how.d_low = with.number("d_low");
  how.d_high = with.number("d_high");
  how.d_out = std::min(how.d_out, std::min(how.d_low - 1, (how.d - 1) / 2));
  how.heartbeat = std::chrono::milliseconds{with.number("heartbeat_ms")};
  how.flood_publish = with.flag("flood_publish");
  return how.check().map([&] { return made; }).map_error([&](const explained& why) {
    return explained{
      fmt::format("pubsub: {} (d = {}, d_low = {}, d_high = {})", why.text, how.d, how.d_low, how.d_high)};
  });
}

expected<void, explained> check_settings(const section_values& with) {
  return options_of(with).and_then([&](const auto&) { return direct_peers_of(with); }).map([](const auto&) {
  });
}

std::vector<metric> metrics_of(const router_memory& from) {
  constexpr std::array<std::string_view, conducts> names{
    "joined_mesh", "left_mesh",   "first_delivery", "duplicate", "invalid",
    "ignored",     "early_graft", "broken_promise", "excess",    "throttled"};
  constexpr std::array<std::string_view, router::refusals> reasons{"malformed", "foreign_topic",
                                                                   "too_many_subscriptions"};
  const auto& topics = *from.topic_counts;
  std::vector<metric> made{
    counter("published_total", "own messages", topics.published),
    counter("delivered_total", "messages of others that subscribers got", topics.delivered),
    counter("dropped_total", "messages not sent to a peer, as its queue was full", topics.dropped),
    gauge("silent_streams", "streams of peers on which no complete message has come", from.silent),
    gauge("queued_bytes", "written, but not sent to peers yet", from.queued->load())};
  for (std::size_t i = 0; i < names.size(); ++i)
    made.push_back(
      counter("events_total", "what peers did", topics.seen[i], {{"event", std::string{names[i]}}}));
  for (std::size_t i = 0; i < reasons.size(); ++i)
    made.push_back(counter("refused_total", "parts of messages that were refused", from.refused[i],
                           {{"reason", std::string{reasons[i]}}}));
  return made;
}

/// Answers with the messages of a topic, once the topic's actor has subscribed.
http_handler topic_events(const topics& of) {
  return [of, feed = message_feed{}](const http_request& request, const http_reply& reply) {
    const auto& name = request.name;
    if (const auto valid = check_topic_name(name); !valid)
      return reply(http_error(400, valid.error().text));
    if (!of.has_room_for(name))
      return reply(try_again_response(fmt::format("{} topics are in use", topics_max)));
    const auto events = feed.open([&](const message_feed::sink& pass) {
      return of.subscribe(name, [pass](const message_ptr& came) { pass({came->author(), came->data()}); });
    });
    if (!events.stream)
      return reply(events);
    // This request queues behind the subscription.
    of.list(
      [events, reply, wanted = name](const topic_reports& all) {
        const auto report = std::ranges::find(all, wanted, &topic_report::name);
        const bool is_in_effect = report != all.end() && report->subscribed;
        reply(is_in_effect ? events : try_again_response("the node cannot subscribe at the moment"));
      },
      [reply](const std::string& why) { reply(try_again_response(why)); });
  };
}

} // namespace

service pubsub_service() {
  return {
    "pubsub", settings(),
    [](const service_links& links, const section_values& with,
       stored_state&) -> expected<std::optional<service_parts>, explained> {
      const auto options = options_of(with, links.self);
      if (!options)
        return unexpected(options.error());
      const auto direct = direct_peers_of(with);
      if (!direct)
        return unexpected(direct.error());
      const auto address = spawn_proxy<pubsub_handle::extend_with<peer::connection_watcher>>(
        *links.system, links.context.named("pubsub-address"));
      const router_setup setup{links, address, *options, *direct, std::make_shared<router_memory>()};
      // js-libp2p also starts with the time, so that numbers grow over restarts.
      setup.kept->topic_counts->last_seqno = links.context.clock->wall_ms() * 1'000'000;
      const running at{
        address, std::make_shared<submission::desk>(load_max, links.context), setup.kept->users,
        [kept = setup.kept] { return kept->topic_counts->published > 0 && *kept->queued > 0; }};
      const topics facade{links, at};
      service_parts parts;
      parts.save = save_json([] { return "{}"; }); // subscriptions belong to the program, not to the node
      parts.children.push_back(make_child(
        {"pubsub"}, at.at, [setup](auto& on, const auto& as) { return spawn_router(on, as, setup); }));
      parts.metrics = [kept = setup.kept] { return metrics_of(*kept); };
      parts.commands = console_commands(links, facade);
      parts.conditions = console_conditions(facade);
      parts.routes.push_back(
        {"", [facade, self = links.self](const http_request&, const http_reply& reply) {
           facade.list([=](const topic_reports& all) { reply(json_response(topics_json(self, all))); },
                       [reply](const std::string& why) { reply(http_error(503, why)); });
         }});
      parts.routes.push_back({"/*",
                              [facade](const http_request& asked, const http_reply& reply) {
                                read_whole(asked, [=, topic = asked.name](const auto& body) {
                                  if (!body)
                                    return reply(body.error());
                                  if (const auto valid = check_topic_name(topic); !valid)
                                    return reply(http_error(400, valid.error().text));
                                  facade.publish(topic, as_bytes(*body), [reply](const outcome& how) {
                                    reply(how ? json_response("{}") : http_error(503, how.error().text));
                                  });
                                });
                              },
                              "POST"});
      parts.routes.push_back({"/*", topic_events(facade)});
      parts.handles = at;
      return parts;
    },
    nullptr, check_settings};
}

} // namespace troupe::pubsub
