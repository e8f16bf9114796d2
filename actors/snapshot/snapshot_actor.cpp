// SPDX-License-Identifier: BSD-3-Clause
// The actor of the coordinator, the service, and its class for embedders.
#include "actors/peer/lane_sink_interface.hpp"
#include "actors/runtime/charged.hpp"
#include "actors/runtime/shell/shell.hpp"
#include "actors/snapshot/node_cut_interface.hpp"
#include "actors/snapshot/snapshot_interface.hpp"
#include "actors/snapshot/snapshot_json.hpp"
#include "actors/survey/survey_interface.hpp"
#include "wire/snapshot_generated.h"

#include <caf/typed_response_promise.hpp>

#include <atomic>

namespace troupe::snapshot {
namespace {

constexpr duration answer_within = 2 * coordinator::time_max + std::chrono::seconds{1};
// Longer than a node waits for markers and shorter than the coordinator waits, so that the most precise error
// comes first.
constexpr duration report_within = std::chrono::milliseconds{4'500};

/// The plan of a snapshot has come.
struct cut_wanted {
  cut_plan plan;
  survey_answer done;
};

using session_events = handle<takes<peer::joined>, takes<peer::left>>;
using frames_handle =
  handle<takes<peer::received, flat<wire::SnapshotMarker>>, takes<peer::received, flat<wire::SnapshotReport>>,
         takes<peer::received, flat<wire::SnapshotAcknowledgement>>,
         takes<peer::received, flat<wire::SnapshotAbort>>>;
using actor_handle = snapshots_handle::extend_with<session_events>::extend_with<frames_handle>::extend<
  takes<services_saved>, takes<roll_called>, takes<network_cut>, takes<cut_wanted>>;
using inside = with_timers<actor_handle>;
using self_pointer = self_ptr<inside, struct state>;

struct counters {
  std::atomic<std::uint64_t> consistent{0};
  std::atomic<std::uint64_t> inconsistent{0};
  std::atomic<std::uint64_t> aborted{0};
};

struct fixed_parts {
  std::shared_ptr<const saved_node> node;
  actor_handle address; ///< survives restarts

  std::shared_ptr<counters> counted = std::make_shared<counters>();
};

/// Carries out the machine's effects.
struct wiring {
  self_pointer self;
  std::shared_ptr<const fixed_parts> with;
  void operator()(const coordinator::send_message& order) const;
  void operator()(const coordinator::save_services& order) const;
  void operator()(const ended& done) const;
};

struct state {
  std::optional<shell<coordinator, inside, wiring>> core;
  std::map<snapshot_id, caf::typed_response_promise<ended>> asked;
  static inline const char* name = "snapshot";
};

void wiring::operator()(const coordinator::send_message& order) const {
  send(self, with->node->links.peers, peer::send_frames{order.to, lane_protocol, encode(order.what)});
}

void wiring::operator()(const coordinator::save_services& order) const {
  save_public_state(with->node, order.what, [to = with->address, id = order.what.id](auto report) {
    post(to,
         services_saved{id, std::move(report).map([](cut_report all) { return std::move(all.services); })});
  });
}

// The request is in `asked` only after feed(take) has returned, so the machine must not end it before that.
void wiring::operator()(const ended& done) const {
  const auto& what = *done.what;
  ++(what.consistent()                    ? with->counted->consistent
     : what.how == result::state::aborted ? with->counted->aborted
                                          : with->counted->inconsistent);
  if (!what.consistent())
    self->state.core->context().line(log_level::warn, "snapshot " + summary(what));
  if (auto waiting = self->state.asked.extract(what.id))
    waiting.mapped().deliver(done);
  with->node->links.changed();
  with->node->links.news(service_name);
}

/// Asks the network. The findings come back as `Input`.
template <class Input>
void ask_members(const fixed_parts& with, const snapshot_id& id, survey::inquiry request) {
  survey::ask(with.node->links, std::move(request),
              [to = with.address, id](auto nodes) { post(to, Input{id, std::move(nodes)}); });
}

/// An empty question is the roll call, and any other is a plan.
survey_function answer_with(const actor_handle& address) {
  return [address](const peer_id& origin, const bytes& question, survey_answer done) {
    if (question.empty())
      done(bytes{});
    else if (auto plan = cut_plan::decode(origin, question))
      post(address, cut_wanted{*std::move(plan), std::move(done)});
    else
      done(unexpected(explained{"the plan is malformed"}));
  };
}

void cut(const fixed_parts& with, const cut_wanted& order, std::vector<peer_id> peers) {
  // The cut is made all the same, as the other peers hold frames back until its markers come.
  const bool is_whole = peers.size() == order.plan.links_of(with.node->links.self);
  cut_node(
    with.node, order.plan.members(), std::move(peers), [is_whole, done = order.done](const auto& report) {
      done(is_whole ? report.and_then(encode_report) : unexpected(explained{"one of its peers has left"}));
    });
}

inside::behavior_type snapshot_actor(self_pointer self, node_context context, peer_id own,
                                     std::shared_ptr<const fixed_parts> with) {
  const auto& links = with->node->links;
  auto& core = self->state.core.emplace(
    self, context, ticket_desk{}, coordinator{own, with->node->anchor, links.observers}, wiring{self, with});
  send(self, links.peers, peer::subscribe{with->address});
  const auto told = [&core](const peer::received& how, const auto& frame) {
    if (auto what = charged_to(how.from, [&] { return decode(*frame); }))
      core.feed_from(how.from, told_by_peer{how.from, std::move(*what)});
  };
  return {
    [self, &core, with](const take& what) -> reply<ended> {
      const bool has_surveys = with->node->links.surveyor != nullptr;
      const auto id = has_surveys ? core.feed(take_network{}) : core.feed(what);
      if (id && has_surveys)
        ask_members<roll_called>(*with, *id, {std::string{service_name}});
      if (id)
        return self->state.asked.emplace(*id, self->template make_response_promise<ended>()).first->second;
      auto refused = std::make_shared<result>();
      refused->how = result::state::aborted;
      refused->why = id.error().text;
      return ended{std::move(refused)};
    },
    [&core](const recent&) { return recent_results{core.snapshot()}; },
    [&core](const peer::joined& who) {
      core.feed(joined_session{who.peer, who.is_local, (who.features & survey::session_feature) == 0});
    },
    [&core](const peer::left& who) { core.feed(left_session{who.peer}); },
    [told](const peer::received& how, const flat<wire::SnapshotMarker>& frame) { told(how, frame); },
    [told](const peer::received& how, const flat<wire::SnapshotReport>& frame) { told(how, frame); },
    [told](const peer::received& how, const flat<wire::SnapshotAcknowledgement>& frame) { told(how, frame); },
    [told](const peer::received& how, const flat<wire::SnapshotAbort>& frame) { told(how, frame); },
    [&core](const services_saved& what) { core.feed(what); },
    [&core, with](const roll_called& roll) {
      if (const auto members = core.feed(roll))
        ask_members<network_cut>(
          *with, roll.id,
          {std::string{service_name}, members->plan.encode(), report_within, members->observed});
    },
    [&core](const network_cut& reports) { core.feed(reports); },
    [&core, with](const cut_wanted& order) {
      if (auto peers = core.machine().peers_in(order.plan, core.now()))
        cut(*with, order, *std::move(peers));
      else
        order.done(unexpected(peers.error()));
    },
    [&core](timer_fired fired) { core.wake(fired); }};
}

console_command command(const snapshots& on) {
  console_command made{"snapshot", "help: snapshot", "take a consistent snapshot of all connected nodes"};
  made.timeout = answer_within + std::chrono::seconds{1};
  made.run = [on](const auto&, const console_answer& done) {
    on.take([done](const result_ptr& one) {
      if (one->consistent())
        done(summary(*one) + coverage_lines(*one));
      else
        done(unexpected(explained{"snapshot: " + summary(*one)}));
    });
  };
  return made;
}

std::vector<api_route> routes(const snapshots& on) {
  const auto taken = [](const http_reply& answer) {
    return [answer](const result_ptr& one) { answer({.body = result_json(*one)}); };
  };
  api_route all{"", [on](const http_request&, const http_reply& answer) {
                  on.list([answer](const auto& list) { answer({.body = list_json(list)}); });
                }};
  api_route one{"/*", [on, taken](const http_request& asked, const http_reply& answer) {
                  on.list([=, id = asked.path.substr(asked.path.rfind('/') + 1)](const auto& list) {
                    for (const auto& each : list)
                      if (text_of(each->id) == id)
                        return taken(answer)(each);
                    answer(
                      {.status = 404, .body = R"({"error":"no such snapshot; only recent ones are kept"})"});
                  });
                }};
  api_route take_one{
    "", [on, taken](const http_request&, const http_reply& answer) { on.take(taken(answer)); }, "POST"};
  return {std::move(all), std::move(one), std::move(take_one)};
}

} // namespace

snapshots::snapshots(const service_host& on)
  : caller_(on.links().caller), at_(std::any_cast<snapshots_handle>(*on.handles_of(service_name))) {}

void snapshots::take(std::function<void(result_ptr)> done) const {
  const auto failed = [done](const std::string& why) {
    auto none = std::make_shared<result>();
    none->how = result::state::aborted;
    none->why = why;
    done(std::move(none));
  };
  request_from<ended>(
    caller_, at_, answer_within, snapshot::take{}, [done](const ended& what) { done(what.what); }, failed);
}

void snapshots::list(std::function<void(std::vector<result_ptr>)> done) const {
  request_from<recent_results>(
    caller_, at_, answer_within, recent{}, [done](const recent_results& what) { done(what.all); },
    [done](const std::string&) { done({}); });
}

running_service snapshot_service(const service_links& links, const std::vector<running_service>& others) {
  const auto address = spawn_proxy<actor_handle>(*links.system, links.context.named("snapshot-address"));
  auto with = std::make_shared<fixed_parts>();
  with->address = address;
  saved_node node{links, survey::anchor_of(links.context), {}};
  for (const auto& service : others)
    node.services.emplace_back(service);
  with->node = std::make_shared<const saved_node>(std::move(node));
  const snapshots on{links.caller, address};
  service_parts parts;
  parts.lanes.push_back(
    {.protocol = lane_protocol,
     .sink = peer::deliver_to<flat<wire::SnapshotMarker>, flat<wire::SnapshotReport>,
                              flat<wire::SnapshotAcknowledgement>, flat<wire::SnapshotAbort>>(address)});
  parts.children.push_back(
    make_child({"snapshot"}, address, [own = links.self, with](auto& on_system, const auto& as) {
      return spawn(on_system, as, snapshot_actor, own, std::shared_ptr<const fixed_parts>{with});
    }));
  parts.metrics = [counted = with->counted] {
    return std::vector{
      counter("consistent_total", "snapshots that are consistent", counted->consistent),
      counter("inconsistent_total", "snapshots that are not consistent", counted->inconsistent),
      counter("aborted_total", "snapshots that were aborted", counted->aborted)};
  };
  parts.commands.push_back(command(on));
  parts.routes = routes(on);
  parts.answer_survey = answer_with(address);
  parts.handles = snapshots_handle{address};
  return {std::string{service_name}, std::move(parts)};
}

} // namespace troupe::snapshot
