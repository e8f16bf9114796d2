// SPDX-License-Identifier: BSD-3-Clause
// The actor of the broadcaster machine, which hands own messages to the routers, and the service itself.
#include "actors/broadcast/broadcast_interface.hpp"
#include "actors/broadcast/broadcaster.hpp"
#include "actors/broadcast/member_file.hpp"
#include "actors/peer/lane_sink_interface.hpp"
#include "actors/peer/stream.hpp"
#include "actors/pubsub/pubsub_interface.hpp"
#include "actors/raintree/tree_state_interface.hpp"
#include "actors/runtime/message_feed.hpp"
#include "actors/runtime/shell/shell.hpp"
#include "actors/runtime/trace/active_trace.hpp"
#include "wire/crypto_generated.h" // before the other, which uses it

#include "wire/broadcast_generated.h"

#include <fmt/format.h>

#include <algorithm>
#include <exception>
#include <mutex>

namespace troupe::broadcast {
namespace {

constexpr std::size_t load_max = 8u << 20; ///< bytes of own messages; the same for packets of own routers
constexpr std::chrono::seconds look_at_voters_every{1};
constexpr std::chrono::seconds tree_status_limit{5};

using shared_count = std::shared_ptr<std::atomic<std::size_t>>;

/// Counts as one as long as it lives.
class counted {
public:
  explicit counted(shared_count count) : count_(std::move(count)) { ++*count_; }
  counted(const counted&) = delete;
  counted& operator=(const counted&) = delete;
  ~counted() { --*count_; }

private:
  shared_count count_;
};

submission::outcome outcome_of(peer::admission verdict) {
  switch (verdict) {
  case peer::admission::taken:
    return {};
  case peer::admission::full:
  case peer::admission::over_budget:
    return unexpected(explained{"too many messages are waiting for that node: send more slowly"});
  case peer::admission::unwanted:
    return unexpected(explained{"that node runs without broadcasts"});
  default:
    return unexpected(explained{"the session with that node has just ended: send it again"});
  }
}

/// Answers a submission with success as soon as one router has taken the message, or with the first error
/// once all have failed. It always waits for gossip, which slows down a sender that is too fast. Thread-safe.
class router_answers {
public:
  router_answers(std::shared_ptr<submission> who, std::size_t custom_routers, bool uses_gossip)
    : who_(std::move(who)), custom_left_(custom_routers), waits_for_gossip_(uses_gossip) {}

  void take(route by, outcome how) {
    std::unique_lock hold{guard_};
    if (!who_)
      return;
    if (how || !best_)
      best_ = std::move(how);
    if (by == route::gossip)
      waits_for_gossip_ = false;
    else
      --custom_left_;
    if (waits_for_gossip_ || (custom_left_ > 0 && !best_->has_value()))
      return;
    const auto who = std::exchange(who_, nullptr);
    hold.unlock();
    who->end(*best_);
  }

private:
  std::mutex guard_;
  std::shared_ptr<submission> who_; // null once it is answered
  std::size_t custom_left_;
  bool waits_for_gossip_;
  std::optional<outcome> best_;
};

/// Takes the answer of one router of the program, which may give none, or several.
class single_answer {
public:
  explicit single_answer(std::shared_ptr<router_answers> to) : to_(std::move(to)) {}
  single_answer(const single_answer&) = delete;
  single_answer& operator=(const single_answer&) = delete;
  ~single_answer() { take(unexpected(explained{"a router has dropped the message without an answer"})); }
  void take(outcome how) {
    if (!is_taken_.exchange(true))
      to_->take(route::custom, std::move(how));
  }

private:
  std::shared_ptr<router_answers> to_;
  std::atomic<bool> is_taken_{false};
};

/// Calls a method of a router of the program. An exception counts as its answer.
void ask_router(const std::shared_ptr<router_answers>& answers,
                const std::function<void(router::answer)>& method) {
  const auto answer = std::make_shared<single_answer>(answers);
  try {
    method([answer](outcome how) { answer->take(std::move(how)); });
  } catch (const std::exception& why) {
    answer->take(unexpected(explained{fmt::format("a router has failed: {}", why.what())}));
  }
}

struct look_at_voters {};
using sender_handle = messenger_handle::extend_with<peer::subscriber>;
using inside = with_shell<sender_handle>::extend<takes<look_at_voters>, takes<broadcaster::dialled>>;
using self_pointer = self_ptr<inside, struct state>;

struct setup {
  service_links links;
  pubsub::topics topics;
  raintree::tree_handle tree;
  peer::subscriber address;
  bool members_are_voters;
  std::shared_ptr<raintree::member_list> members; ///< outlives the actor; only used by it
  std::shared_ptr<handler_list<std::shared_ptr<router>>> routers =
    std::make_shared<handler_list<std::shared_ptr<router>>>();
  std::shared_ptr<std::atomic<std::uint64_t>> sent = std::make_shared<std::atomic<std::uint64_t>>(0);
  shared_count unacknowledged = std::make_shared<shared_count::element_type>(0);
};

/// Carries out the machine's effects.
struct wiring {
  struct request {
    std::shared_ptr<submission> who;
    std::shared_ptr<router> via; ///< reaches the only receiver; null: its session is used
  };

  self_pointer self;
  setup with;
  std::map<std::uint64_t, request> requests = {};

  void operator()(const broadcaster::send_to_all& order);
  void operator()(const broadcaster::send_to& order);
  void operator()(const broadcaster::dial& order) const;
  void operator()(broadcaster::failed order) {
    requests.extract(order.request).mapped().who->end(unexpected(explained{std::move(order.why)}));
  }
  request take_signed(std::uint64_t number) {
    with.sent->fetch_add(1, std::memory_order_relaxed);
    return std::move(requests.extract(number).mapped());
  }
  void spread(const bytes_ptr& envelope, byte_view packet, const submission::answer& done) const;
  std::shared_ptr<router> router_to(const peer_id& peer) const;
};

struct state {
  std::optional<shell<broadcaster, inside, wiring>> core;
  std::uint64_t last_request = 0;
  static inline const char* name = "broadcast";
};

/// Uses gossip, and the tree if this node is on the agreed list.
void wiring::spread(const bytes_ptr& envelope, byte_view packet, const submission::answer& done) const {
  if (std::ranges::count(with.members->members, with.links.self) == 0)
    return with.topics.publish_valid(protocol_name, packet, done);
  post(with.tree, raintree::tree::broadcast{envelope});
  with.topics.publish_valid(
    protocol_name, packet, [done, caller = with.links.caller, tree = with.tree](const outcome& how) {
      if (how || how.error().text == pubsub::nobody_reads) // the tree leads to the same peers
        return done(how);
      // Gossip did not take it. That only matters if the tree has reached nobody.
      request_from<raintree::tree::status>(
        caller, tree, tree_status_limit, raintree::get_status{},
        [=](const raintree::tree::status& told) { done(told.connected > 0 ? outcome{} : how); },
        [=](const std::string&) { done(how); });
    });
}

void wiring::operator()(const broadcaster::send_to_all& order) {
  const auto packet = encode_background(*order.envelope);
  const auto added = with.routers->now();
  const auto answers = std::make_shared<router_answers>(take_signed(order.request).who, added->size(), true);
  spread(order.envelope, packet, [answers](outcome how) { answers->take(route::gossip, std::move(how)); });
  for (const auto& entry : *added)
    ask_router(answers, [&](router::answer done) { entry.second->broadcast(packet, std::move(done)); });
}

void wiring::operator()(const broadcaster::send_to& order) {
  auto asked = take_signed(order.request);
  if (asked.via)
    return ask_router(std::make_shared<router_answers>(std::move(asked.who), 1, false),
                      [&](router::answer done) {
                        asked.via->send(order.to, encode_background(*order.envelope), std::move(done));
                      });
  // The receipt outlives the answer. It lets go of the submission, which then stops counting against the
  // limit.
  auto admitted = [caller = with.links.caller, waiting = std::move(asked.who),
                   pending =
                     std::make_shared<counted>(with.unacknowledged)](peer::admission verdict) mutable {
    post(caller, call{[asker = std::move(waiting), verdict](auto*) { asker->end(outcome_of(verdict)); }});
  };
  post(with.links.peers,
       peer::send_frames{order.to, protocol_name, background_frame(*order.envelope), std::move(admitted)});
}

/// Opening a stream makes the peers actor try all that it has: its book of addresses, and then the overlay.
/// The stream only serves to get a connection. It is one of ping, which most nodes of libp2p accept.
void wiring::operator()(const broadcaster::dial& order) const {
  const auto tell = [to = handle<takes<broadcaster::dialled>>{self}, who = order.peer,
                     is_told = std::make_shared<bool>(false)](std::optional<std::string> failure) {
    if (!std::exchange(*is_told, true))
      post(to, broadcaster::dialled{who, std::move(failure)});
  };
  peer::stream_events events;
  events.opened = [tell](const peer::stream& probe, std::string_view) {
    tell(std::nullopt);
    probe.close();
  };
  events.closed = [tell](auto why) {
    using errc = decltype(why);
    // Both errors come from a peer that is connected. With the second, a ping to it is running.
    if (why == errc::protocol_unknown || why == errc::too_many_lanes)
      return tell(std::nullopt);
    tell(
      std::string{why == errc::dial_failed ? "no address of it is known, or none answers" : meaning_of(why)});
  };
  send(self, with.links.peers, peer::open_stream_to(order.peer, {}, {"/ipfs/ping/1.0.0"}, std::move(events)));
}

std::shared_ptr<router> wiring::router_to(const peer_id& peer) const {
  for (const auto added = with.routers->now(); const auto& entry : *added) {
    bool reaches = false;
    run_guarded(with.links.context, [&] { reaches = entry.second->reaches(peer); });
    if (reaches)
      return entry.second;
  }
  return nullptr;
}

/// Keeps the list equal to the voting group of this node.
void follow_voters(self_pointer self, const setup& with,
                   const std::function<void(raintree::member_list)>& use) {
  const auto look_again = [self] {
    send_after(self, handle<takes<look_at_voters>>{self}, look_at_voters_every, look_at_voters{});
  };
  request(self, with.links.peers, look_at_voters_every, peer::list_peers{})
    .then(
      [=](const peer::peer_list& all) {
        raintree::member_list voters;
        for (const auto& one : all)
          if (std::ranges::count(one.marks, "voting") > 0)
            voters.members.push_back(one.peer);
        if (voters.members != with.members->members)
          use(std::move(voters));
        look_again();
      },
      [=](const caf::error&) { look_again(); });
}

inside::behavior_type broadcast_actor(self_pointer self, node_context context, const setup& with) {
  auto& state = self->state;
  auto& core = state.core.emplace(
    self, context, with.links.desk,
    broadcaster{{.self = with.links.self, .network = with.links.network}, context.rng}, wiring{self, with});
  const auto set_members = [with](const raintree::member_list& now) {
    *with.members = now;
    post(with.tree, raintree::tree::members_changed{now});
  };
  if (with.members_are_voters)
    follow_voters(self, with, set_members);
  send(self, with.links.peers, peer::subscribe{with.address});
  return {[&state, &core](outgoing& order) {
            const auto via = order.to ? core.own().router_to(*order.to) : nullptr;
            core.own().requests.emplace(++state.last_request, wiring::request{std::move(order.who), via});
            core.feed(broadcaster::submit{state.last_request, order.to, std::move(order.content),
                                          core.context().clock->wall_ms(), current_trace().context,
                                          std::move(order.type), via == nullptr});
          },
          [set_members](const happened& event) {
            std::visit([&](const raintree::member_list& now) { set_members(now); }, event.what);
          },
          [&core](const peer::joined& who) { core.feed(broadcaster::joined{who.peer}); },
          [&core](const peer::left& who) { core.feed(broadcaster::left{who.peer}); },
          [&core](timer_fired fired) { core.wake(fired); },
          [](const persisted&) {},
          [](const verified&) {},
          [&core](const signed_off& told) { core.feed(told); },
          [self, with, set_members](look_at_voters) { follow_voters(self, with, set_members); },
          [&core](const broadcaster::dialled& result) { core.feed(result); }};
}

std::vector<metric> metrics_of(std::uint64_t sent, const delivery_counters& received,
                               const raintree::tree_counters& tree) {
  constexpr std::array<std::string_view, deduplicator::drop_reasons> names{
    "malformed", "misdirected", "too_old", "wrong_signature", "repeated", "overloaded"};
  std::vector<metric> made{counter("sent_total", "own messages that were signed", sent),
                           counter("delivered_total", "messages of others", received.delivered)};
  for (std::size_t i = 0; i < names.size(); ++i)
    made.push_back(counter("dropped_total", "copies of messages that were not delivered", received.dropped[i],
                           {{"reason", std::string{names[i]}}}));
  std::ranges::copy(raintree::metrics_of(tree), std::back_inserter(made));
  return made;
}

state_part counts_state(const setup& sending, const deduplicator_setup& receiving) {
  return [sent = sending.sent, open = sending.unacknowledged,
          received = receiving.counts](const state_taker& done) {
    done(boost::json::object{
      {"sent", sent->load()}, {"delivered", received->delivered.load()}, {"unacknowledged", open->load()}});
  };
}

/// The messenger for the type that a request names, if it names one.
expected<messenger, http_response> messenger_for(const http_request& request, const messenger& untyped) {
  if (request.method == "POST" && (request.has_parameter("to") || request.has_parameter("peer")))
    return unexpected(http_error(400, "this route sends to all nodes, so it takes no receiver"));
  if (!request.has_parameter("type"))
    return untyped;
  const auto type = request.parameter("type");
  if (!is_type_name(type))
    return unexpected(http_error(400, type_rule));
  return untyped.with_type(std::string{type});
}

std::vector<api_route> routes_of(const messenger& untyped) {
  const auto send_body = [untyped](const http_request& request, const http_reply& reply) {
    const auto send = [reply, sender = messenger_for(request, untyped)](const auto& body) {
      if (!body || !sender)
        return reply(body ? sender.error() : body.error());
      sender->broadcast(as_bytes(*body), [reply](const outcome& how) {
        reply(how ? json_response("{}") : http_error(503, how.error().text));
      });
    };
    read_whole(request, send, content_max);
  };
  // The node gets all broadcasts anyway, so a new handler is in effect at once.
  const auto stream_events = [untyped, feed = message_feed{}](const http_request& request,
                                                              const http_reply& reply) {
    const auto receiver = messenger_for(request, untyped);
    if (!receiver)
      return reply(receiver.error());
    reply(feed.open([&](const message_feed::sink& pass) {
      return receiver->on_message(
        [pass](const incoming& came) { pass({came.origin, came.content, came.to_all, came.type}); });
    }));
  };
  return {{.path = "", .serve = send_body, .method = "POST", .parameters = {"type"}},
          {.path = "", .serve = stream_events, .parameters = {"type"}}};
}

expected<std::optional<service_parts>, explained> make(const service_links& links,
                                                       const section_values& settings, stored_state&) {
  const auto pubsub = links.services.find("pubsub");
  if (pubsub == links.services.end())
    return std::nullopt;
  const auto& source = settings.text("members");
  const bool voters = names_voters(source);
  auto listed = source.empty() || voters ? expected<listed_members, explained>{} : read_member_file(source);
  if (!listed)
    return unexpected(listed.error());
  const auto address = spawn_proxy<sender_handle>(*links.system, links.context.named("broadcast-address"));
  const auto receiver =
    spawn_proxy<deduplicator_handle>(*links.system, links.context.named("deduplicator-address"));
  const auto tree = raintree::make_tree(
    links,
    {.self = links.self,
     .mode = settings.text("tree") == "pocket" ? raintree::tree_mode::pocket : raintree::tree_mode::interval,
     .candidates = settings.number("candidates")},
    listed->list, receiver);
  const auto& gossip = std::any_cast<const pubsub::running&>(pubsub->second);
  const pubsub::topics topics{links, gossip};
  auto parameters = gossip.parameters_of(protocol_name);
  // Each message is signed by its origin. A second signature would only cost time.
  // Nobody is punished for an invalid one, as a peer of another network cannot know which are valid here.
  parameters.scoring.invalid_weight = 0;
  topics.configure(protocol_name, false, parameters);
  const setup with{links,   topics, tree.at,
                   address, voters, std::make_shared<raintree::member_list>(listed->list)};
  const deduplicator_setup receiving{
    links, topics, std::make_shared<handler_list<message_handler>>(),
    std::make_shared<deduplicator::memory>(links.context.rng.split("deduplicator"))};
  // It lasts as long as the service, so that gossip forwards nothing unchecked while the deduplicator is
  // down.
  const auto validation = std::make_shared<subscription>(
    topics.validate_batches(protocol_name, validator_for(receiver, receiving.counts)));
  for (const auto& at : listed->addresses)
    post(links.peers, peer::connect{{at}});
  const running parts_running{address,
                              tree.at,
                              std::make_shared<submission::desk>(load_max, links.context),
                              receiving.handlers,
                              with.unacknowledged,
                              with.routers,
                              receiver,
                              std::make_shared<waiting_bytes>(load_max),
                              receiving.counts};
  service_parts parts;
  parts.save = save_json([] { return "{}"; }); // for strangers
  parts.save_for_observers =
    save_parts(links, {counts_state(with, receiving), raintree::tree_state(tree.at)});
  parts.lanes = {tree.lane,
                 {.protocol = protocol_name,
                  .frame_max = 2u << 20,
                  .sink = peer::deliver_to<batch<wire::BackgroundMessage>>(receiver)}};
  parts.children = {make_child({"deduplicator"}, receiver,
                               [receiving, validation](auto& on, const auto& as) {
                                 return spawn_deduplicator(on, as, receiving);
                               }),
                    tree.actor, make_child({"broadcast"}, address, [with](auto& on, const auto& as) {
                      return spawn(on, as, broadcast_actor, with);
                    })};
  parts.metrics = [sent = with.sent, received = receiving.counts, tree_counts = tree.counters] {
    return metrics_of(*sent, *received, *tree_counts);
  };
  const messenger facade{links, parts_running};
  parts.commands = console_commands(facade);
  parts.routes = routes_of(facade);
  parts.has_unsent = [facade] { return facade.has_unsent(); };
  parts.handles = parts_running;
  return parts;
}

} // namespace

service broadcast_service() {
  return {
    "broadcast",
    {setting{
       "members",
       "the agreed list of nodes that pass messages on over a tree: 'voting' for the voting group, or a "
       "file with a peer id or address on each line; empty: none",
       std::string{}}
       .as_path(),
     setting{"tree", "shape of the tree; the same on all members", std::string{"interval"}}.one_of(
       {"interval", "pocket"}),
     setting{"candidates", "members that are tried for each part of the tree", std::uint64_t{3}}.range(1,
                                                                                                       100)},
    make,
    nullptr,
    [](const section_values& with) { return check_members(with.text("members")); }};
}

} // namespace troupe::broadcast
