// SPDX-License-Identifier: BSD-3-Clause
// The actor of the broadcaster machine, the two routers that it sends with, and the service itself.
#include "actors/broadcast/broadcast_interface.hpp"
#include "actors/broadcast/member_file.hpp"
#include "actors/peer/lane_sink_interface.hpp"
#include "actors/pubsub/pubsub_interface.hpp"
#include "actors/runtime/message_feed.hpp"
#include "actors/runtime/shell/shell.hpp"
#include "actors/runtime/trace/active_trace.hpp"
#include "messages/codec/utf8.hpp"
#include "wire/crypto_generated.h" // before the other, which uses it

#include "wire/broadcast_generated.h"

#include <fmt/format.h>

#include <algorithm>
#include <exception>

namespace troupe::broadcast {
namespace {

constexpr const char* protocol = "/troupe/broadcast/1"; // of direct messages, and the name of the topic
constexpr std::size_t load_max = 8u << 20;
constexpr std::chrono::seconds look_at_voters_every{1};
constexpr std::chrono::seconds session_lookup_limit{5};
constexpr std::chrono::seconds tree_status_limit{5};

constexpr const char* no_session = "there is no session with that node: connect to it first";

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
    return unexpected(explained{no_session});
  }
}

/// How messages leave the node. `who` is answered when they are on their way.
class router {
public:
  using sender = std::shared_ptr<submission>;
  virtual ~router() = default;
  virtual void broadcast(const bytes_ptr& envelope, const sender& who) const = 0;
  virtual void send(const peer_id& to, const bytes_ptr& envelope, const sender& who) const = 0;
};

/// For nodes outside of the agreed list.
class gossip_router : public router {
public:
  gossip_router(const service_links& links, pubsub::topics topics, shared_count unacknowledged)
    : caller_(links.caller), peers_(links.peers), topics_(std::move(topics)),
      unacknowledged_(std::move(unacknowledged)) {}
  void broadcast(const bytes_ptr& envelope, const sender& who) const override {
    publish(envelope, [who](submission::outcome how) { who->end(std::move(how)); });
  }
  void send(const peer_id& to, const bytes_ptr& envelope, const sender& who) const override {
    const auto refuse = [who](const std::string&) { who->end(unexpected(explained{no_session})); };
    // The receipt outlives the answer. It gives `who` away, which takes room from other messages.
    const auto receipt = [caller = caller_, waiting = who,
                          pending =
                            std::make_shared<counted>(unacknowledged_)](peer::admission verdict) mutable {
      post(caller, call{[asker = std::move(waiting), verdict](auto*) { asker->end(outcome_of(verdict)); }});
    };
    request_from<peer::peer_list>(
      caller_, peers_, session_lookup_limit, peer::list_peers{to},
      [=, peers = peers_](const peer::peer_list& known) {
        if (known.empty() || !known.front().in_session)
          return refuse("");
        post(peers, peer::send_frames{to, protocol, background_frame(*envelope), receipt});
      },
      refuse);
  }

protected:
  void publish(const bytes_ptr& envelope, submission::answer done) const {
    topics_.publish_valid(protocol, encode_background(*envelope), std::move(done));
  }
  caller_handle caller_;

private:
  peer::peers_handle peers_;
  pubsub::topics topics_;
  shared_count unacknowledged_;
};

/// For members of the list. Gossip reaches everybody else, and members that the tree has missed.
class member_router final : public gossip_router {
public:
  member_router(const gossip_router& others, raintree::tree_handle tree)
    : gossip_router(others), tree_(std::move(tree)) {}
  void broadcast(const bytes_ptr& envelope, const sender& who) const override {
    post(tree_, raintree::tree::broadcast{envelope});
    publish(envelope, [*this, who](const submission::outcome& how) {
      if (how || how.error().text == pubsub::nobody_reads) // the tree leads to the same peers
        return who->end(how);
      // Gossip did not take it. That only matters if the tree has reached nobody.
      request_from<raintree::tree::status>(
        caller_, tree_, tree_status_limit, raintree::get_status{},
        [=](const raintree::tree::status& told) {
          who->end(told.connected > 0 ? submission::outcome{} : how);
        },
        [=](const std::string&) { who->end(how); });
    });
  }

private:
  raintree::tree_handle tree_;
};

/// Gossip asks whether to forward a message.
struct gossip_came {
  pubsub::message_ptr what;
  peer_id from;
  std::function<void(pubsub::verdict)> answer;
};
struct look_at_voters {};
struct counters {
  std::atomic<std::uint64_t> sent{0};
  std::atomic<std::uint64_t> delivered{0};
  std::array<std::atomic<std::uint64_t>, broadcaster::happenings> happened{};
};

using gossip_taker = handle<takes<gossip_came>>;
using lane_taker = handle<takes<peer::received, flat<wire::BackgroundMessage>>>;
using inside = with_shell<messenger_handle>::extend_with<raintree::tree_output, gossip_taker,
                                                         lane_taker>::extend<takes<look_at_voters>>;
using self_pointer = self_ptr<inside, struct state>;

struct setup {
  service_links links;
  pubsub::topics topics;
  raintree::tree_handle tree;
  bool members_are_voters;
  std::shared_ptr<counters> counts;
  std::shared_ptr<handler_list<message_handler>> handlers;
  std::shared_ptr<raintree::member_list> members; ///< outlives the actor; only used by it
  shared_count unacknowledged = std::make_shared<shared_count::element_type>(0);
};

/// Carries out the machine's effects.
struct wiring {
  self_pointer self;
  setup with;
  std::shared_ptr<const router> out = nullptr;
  std::map<std::uint64_t, std::shared_ptr<submission>> requests = {};
  std::map<std::uint64_t, std::function<void(pubsub::verdict)>> questions = {};

  void operator()(const broadcaster::send_to_all& order) {
    with.counts->sent.fetch_add(1, std::memory_order_relaxed);
    out->broadcast(order.envelope, sender_of(order.request));
  }
  void operator()(const broadcaster::send_to& order) {
    with.counts->sent.fetch_add(1, std::memory_order_relaxed);
    out->send(order.to, order.envelope, sender_of(order.request));
  }
  void operator()(const broadcaster::failed& order) {
    sender_of(order.request);
  } // which answers with an error
  void operator()(broadcaster::judged how);
  void operator()(const broadcaster::deliver& came) const;
  void operator()(const broadcaster::happened& what) const {
    with.counts->happened[static_cast<std::size_t>(what.which)].fetch_add(1, std::memory_order_relaxed);
  }
  std::shared_ptr<submission> sender_of(std::uint64_t request);
  void use(const raintree::member_list& members);
};

struct state {
  std::optional<shell<broadcaster, inside, wiring>> core;
  std::uint64_t last_request = 0;
  std::vector<subscription> subscriptions;
  static inline const char* name = "broadcast";
};

std::shared_ptr<submission> wiring::sender_of(std::uint64_t request) {
  return std::move(requests.extract(request).mapped());
}

void wiring::operator()(broadcaster::judged how) {
  if (const auto waiting = questions.extract(how.question))
    waiting.mapped()(!how.valid   ? pubsub::verdict::ignore
                     : *how.valid ? pubsub::verdict::accept
                                  : pubsub::verdict::reject);
}

void wiring::operator()(const broadcaster::deliver& came) const {
  with.counts->delivered.fetch_add(1, std::memory_order_relaxed);
  const auto& context = self->state.core->context();
  std::optional<trace_step> step;
  if (came.what.trace.valid()) {
    step.emplace(context, "deliver", came.what.trace);
    describe_step("origin",
                  short_name(came.what.origin)); // the page draws the path of a broadcast from these
    describe_step("from", short_name(came.from));
    describe_step("route", std::string{name_of(came.by)});
  }
  const bool to_all = came.by != route::direct;
  if (context.log && context.log->wants(log_level::info))
    context.line(log_level::info,
                 fmt::format("[{}] {}: {}", to_all ? "broadcast" : "to me", short_name(came.what.origin),
                             printable(as_text(came.what.content), printed_max)));
  for (const auto all = with.handlers->now(); const auto& [id, on_message] : *all)
    try {
      on_message({came.what.origin, came.from, came.what.content, to_all});
    } catch (const std::exception& why) {
      context.line(log_level::error, fmt::format("a handler of messages has failed: {}", why.what()));
    }
}

void wiring::use(const raintree::member_list& members) {
  const gossip_router gossip{with.links, with.topics, with.unacknowledged};
  if (std::ranges::count(members.members, with.links.self) > 0)
    out = std::make_shared<member_router>(gossip, with.tree);
  else
    out = std::make_shared<gossip_router>(gossip);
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
  core.start();
  core.own().use(*with.members);
  const auto set_members = [&core, with](const raintree::member_list& now) {
    *with.members = now;
    core.own().use(now);
    post(with.tree, raintree::tree::members_changed{now});
  };
  const gossip_taker me{self};
  state.subscriptions.push_back(
    with.topics.validate(protocol, [me](const pubsub::message_ptr& what, const peer_id& from,
                                        std::function<void(pubsub::verdict)> answer) {
      post(me, gossip_came{what, from, std::move(answer)});
    }));
  state.subscriptions.push_back(with.topics.subscribe(protocol, [](const pubsub::message_ptr&) {}));
  const auto wall_ms = [clock = context.clock] { return clock->wall_ms(); };
  if (with.members_are_voters)
    follow_voters(self, with, set_members);
  return {[&state, &core, wall_ms](outgoing& order) {
            const auto request = ++state.last_request;
            core.own().requests.emplace(request, std::move(order.who));
            broadcaster::submit what{request, order.to, std::move(order.content), wall_ms(),
                                     current_trace().context};
            core.feed(std::move(what));
          },
          [set_members](const happened& event) {
            std::visit([&](const raintree::member_list& now) { set_members(now); }, event.what);
          },
          [&core](timer_fired fired) { core.wake(fired); },
          [](const persisted&) {},
          [&core](const verified& told) { core.feed(told); },
          [&core](const signed_off& told) { core.feed(told); },
          [&core, wall_ms](const raintree::tree::deliver& came) {
            core.feed_from(came.from, broadcaster::arrived{came.from, route::tree, came.data, wall_ms()});
          },
          [&state, &core, wall_ms](gossip_came& came) {
            const auto envelope = decode_background(came.what->data());
            if (!envelope)
              return came.answer(pubsub::verdict::reject);
            const auto question = ++state.last_request;
            core.own().questions.emplace(question, std::move(came.answer));
            core.feed_from(came.from, broadcaster::arrived{came.from, route::gossip,
                                                           std::make_shared<const bytes>(*envelope),
                                                           wall_ms(), question});
          },
          [&core, wall_ms](const peer::received& how, const flat<wire::BackgroundMessage>& frame) {
            core.feed_from(how.from, broadcaster::arrived{
                                       how.from, route::direct,
                                       std::make_shared<const bytes>(to_bytes(decode(*frame))), wall_ms()});
          },
          [self, set_members, with](look_at_voters) { follow_voters(self, with, set_members); }};
}

std::vector<metric> metrics_of(const counters& from) {
  constexpr std::array<std::string_view, broadcaster::happenings> names{
    "malformed", "misdirected", "too_old", "wrong_signature", "repeated", "overloaded"};
  std::vector<metric> made{counter("sent_total", "own messages that were signed", from.sent),
                           counter("delivered_total", "messages of others", from.delivered)};
  for (std::size_t i = 0; i < names.size(); ++i)
    made.push_back(counter("dropped_total", "copies of messages that were not delivered", from.happened[i],
                           {{"reason", std::string{names[i]}}}));
  return made;
}

/// The node gets all broadcasts anyway, so a new handler is in effect at once.
http_handler broadcast_events(const messenger& of) {
  return [of, feed = message_feed{}](const http_request&, const http_reply& reply) {
    reply(feed.open([&](const message_feed::sink& pass) {
      return of.on_message([pass](const incoming& came) { pass({came.origin, came.content, came.to_all}); });
    }));
  };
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
  const auto address = spawn_proxy<messenger_handle::extend_with<raintree::tree_output, lane_taker>>(
    *links.system, links.context.named("broadcast-address"));
  const auto tree = raintree::make_tree(
    links,
    {.self = links.self,
     .mode = settings.text("tree") == "pocket" ? raintree::tree_mode::pocket : raintree::tree_mode::interval,
     .candidates = settings.number("candidates")},
    listed->list, address);
  const pubsub::topics topics{links, std::any_cast<const pubsub::running&>(pubsub->second)};
  // Each message is signed by its origin. A second signature would only cost time.
  // Nobody is punished for an invalid one, as a peer of another network cannot know which are valid here.
  topics.configure(protocol, false, {.scoring = {.invalid_weight = 0}});
  const setup with{links,
                   topics,
                   tree.at,
                   voters,
                   std::make_shared<counters>(),
                   std::make_shared<handler_list<message_handler>>(),
                   std::make_shared<raintree::member_list>(listed->list)};
  for (const auto& at : listed->addresses)
    post(links.peers, peer::connect{{at}});
  const running parts_running{address, tree.at, std::make_shared<submission::desk>(load_max, links.context),
                              with.handlers, with.unacknowledged};
  service_parts parts;
  parts.save = save_json([] { return "{}"; }); // messages on their way belong to nobody
  parts.lanes = {tree.lane,
                 {.protocol = protocol,
                  .frame_max = 2u << 20,
                  .sink = peer::deliver_to<flat<wire::BackgroundMessage>>(address)}};
  parts.children = {tree.actor, make_child({"broadcast"}, address, [with](auto& on, const auto& as) {
                      return spawn(on, as, broadcast_actor, with);
                    })};
  parts.metrics = [counts = with.counts, tree_counts = tree.counters] {
    auto all = metrics_of(*counts);
    std::ranges::copy(raintree::metrics_of(*tree_counts), std::back_inserter(all));
    return all;
  };
  const messenger facade{links, parts_running};
  parts.commands = console_commands(facade);
  parts.routes.push_back({"",
                          [facade](const http_request& asked, const http_reply& reply) {
                            read_whole(asked, [=](const auto& body) {
                              if (!body)
                                return reply(body.error());
                              facade.broadcast(as_bytes(*body), [reply](const outcome& how) {
                                reply(how ? json_response("{}") : http_error(503, how.error().text));
                              });
                            });
                          },
                          "POST"});
  parts.routes.push_back({"", broadcast_events(facade)});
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
