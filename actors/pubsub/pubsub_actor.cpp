// SPDX-License-Identifier: BSD-3-Clause
// The service itself: its metrics and routes.
#include "actors/pubsub/router_actor.hpp"
#include "actors/runtime/message_feed.hpp"
#include "actors/runtime/state_interface.hpp"
#include "messages/codec/utf8.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace troupe::pubsub {
namespace {

constexpr std::size_t load_max = 8u << 20; ///< bytes of own messages that wait

std::vector<metric> metrics_of(const router_memory& from) {
  constexpr std::array<std::string_view, conducts> names{
    "joined_mesh", "left_mesh",      "first_delivery", "duplicate", "invalid",    "ignored",
    "early_graft", "broken_promise", "excess",         "throttled", "timely_copy"};
  constexpr std::array<std::string_view, router::refusals> reasons{"malformed", "foreign_topic",
                                                                   "too_many_subscriptions", "graylisted"};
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

boost::json::object topic_state(const topic_report& report) {
  constexpr std::size_t name_max = 200; // bytes
  std::vector<std::string> mesh;
  for (const auto& member : report.peers)
    if (member.in_mesh)
      mesh.push_back(short_name(member.peer));
  return {{"name", printable(report.name, name_max)},
          {"subscribed", report.subscribed},
          {"subscribers", report.subscribers},
          {"mesh", boost::json::value_from(mesh)}};
}

state_part topics_state(const topics& facade, const std::shared_ptr<router_memory>& kept) {
  return [facade, counts = kept->topic_counts](const state_taker& done) {
    facade.list(
      [done, counts](topic_reports reports) {
        std::ranges::stable_partition(reports, &topic_report::subscribed); // those of peers are cut first
        boost::json::object fields{{"published", counts->published.load()},
                                   {"delivered", counts->delivered.load()}};
        add_list(fields, "topics", reports, topic_state);
        done(std::move(fields));
      },
      [done](const std::string& why) { done(unexpected(explained{why})); });
  };
}

http_handler topic_list(const topics& of, const peer_id& self, bool is_scoring) {
  return [=](const http_request&, const http_reply& reply) {
    const auto failed = [reply](const std::string& why) { reply(http_error(503, why)); };
    const auto with_scores = [=](const topic_reports& all) {
      of.scores(
        [=](const score_reports& scores) {
          reply(json_response(topics_json(self, all, scores, is_scoring)));
        },
        failed);
    };
    of.list(with_scores, failed);
  };
}

http_handler topic_publisher(const topics& of) {
  return [of](const http_request& request, const http_reply& reply) {
    const auto publish = [=, topic = request.name](const expected<std::string, http_response>& body) {
      if (!body)
        return reply(body.error());
      if (const auto valid = check_topic_name(topic); !valid)
        return reply(http_error(400, valid.error().text));
      of.publish(topic, as_bytes(*body), [reply](const outcome& how) {
        reply(how ? json_response("{}")
                  : http_error(how.error().text == not_accepted ? 400 : 503, how.error().text));
      });
    };
    read_whole(request, publish, publish_size_max);
  };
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
    "pubsub", configuration::settings(),
    [](const service_links& links, const section_values& with,
       stored_state& stored) -> expected<std::optional<service_parts>, explained> {
      const auto chosen = configuration::read(with);
      if (!chosen)
        return unexpected(chosen.error());
      const auto address = spawn_proxy<pubsub_handle::extend_with<peer::connection_watcher>>(
        *links.system, links.context.named("pubsub-address"));
      const router_setup setup{links, address, *chosen, std::make_shared<router_memory>()};
      // js-libp2p also starts with the time, so that numbers grow over restarts.
      setup.kept->topic_counts->last_seqno = links.context.clock->wall_ms() * 1'000'000;
      const running at{address, std::make_shared<submission::desk>(load_max, links.context),
                       setup.kept->users,
                       [kept = setup.kept] { return kept->topic_counts->published > 0 && *kept->queued > 0; },
                       [settings = std::make_shared<const configuration>(*chosen)](const std::string& topic) {
                         return settings->options_of(topic).with;
                       }};
      const topics facade{links, at};
      service_parts parts;
      parts.save = save_json([] { return "{}"; }); // for strangers
      parts.save_for_observers = save_parts(links, {topics_state(facade, setup.kept)});
      parts.children.push_back(make_child(
        {"pubsub"}, at.at, [setup](auto& on, const auto& as) { return spawn_router(on, as, setup); }));
      parts.metrics = [kept = setup.kept] { return metrics_of(*kept); };
      parts.commands =
        console_commands(links, facade, with.flag("keep_subscriptions") ? stored.records.get() : nullptr);
      parts.conditions = console_conditions(facade);
      parts.routes.push_back({"", topic_list(facade, links.self, chosen->all_topics.scoring.is_on)});
      parts.routes.push_back({"/*", topic_publisher(facade), "POST"});
      parts.routes.push_back({"/*", topic_events(facade)});
      parts.has_unsent = [facade] { return facade.has_unsent(); };
      parts.handles = at;
      return parts;
    },
    nullptr, [](const section_values& with) { return configuration::read(with).map([](const auto&) {}); }};
}

} // namespace troupe::pubsub
