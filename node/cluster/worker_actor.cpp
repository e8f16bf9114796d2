// SPDX-License-Identifier: BSD-3-Clause
#include "node/cluster/worker_actor.hpp"

#include "actors/runtime/shell/promise.hpp"
#include "actors/runtime/shell/spawn.hpp"
#include "messages/crypto/random.hpp"
#include "node/cluster/cluster_file.hpp"
#include "node/cluster/controller_actor.hpp"
#include "node/cluster/folder_probe.hpp"
#include "node/cluster/node_calls.hpp"
#include "node/cluster/worker_traces.hpp"
#include "node/version.hpp"

#include <caf/typed_response_promise.hpp>
#include <fmt/format.h>

#include <csignal>

#include <unistd.h>

namespace troupe::cluster {
namespace {

constexpr std::chrono::seconds join_limit{2};
constexpr std::chrono::seconds verify_every{1};
constexpr std::chrono::seconds verify_limit{5};
constexpr std::chrono::milliseconds try_again_after{200};
constexpr std::chrono::seconds complain_after{2};    // a controller needs less to move
constexpr std::chrono::milliseconds quit_after{100}; // so that the controller's answer still gets out

using worker_inside = worker_address::extend<takes<resume>>;

struct worker_state {
  static inline const char* name = "worker";
  worker_state() = default;

  struct waiting_call {
    caf::typed_response_promise<flat<wire::ClusterAnswer>> answer;
    std::chrono::steady_clock::time_point since;
    std::size_t bytes;
    bool is_relayed;
  };

  void after(duration delay, std::function<void()> work) const {
    send_after(self, asker{self}, delay, resume{std::move(work)});
  }
  bool is_from_controller() const {
    return controller && caf::actor_cast<caf::actor_addr>(self->current_sender()) == controller.address();
  }
  void look();
  void join(const controller_handle& at);
  void take_welcome(const controller_handle& at, const wire::ClusterWelcome& welcome);
  void look_again(const std::string& why, duration pause = try_again_after);
  void verify_membership();
  void watch_separation();
  void obey(const wire::ClusterOrders& orders);
  void report() const;
  reply<flat<wire::ClusterAnswer>> call(const flat<wire::ClusterCall>& request);
  void end_call(std::uint64_t number, const flat<wire::ClusterAnswer>& answer);

  worker_inside::pointer self = nullptr;
  std::optional<worker_setup> setup;
  node_context context{nullptr, nullptr, random_stream{0}, {}};
  std::uint64_t process = seed_from_system();
  std::string api;
  controller_handle controller; ///< null: it is looked for
  std::uint64_t attempt = 0;    ///< to join; answers to earlier ones do not count
  time_point apart_since{};     ///< from a controller that may run
  time_point joined_until{};
  std::optional<std::string> found_probe; ///< of the controller; empty if it was not found
  std::map<std::string, bool> probes;     ///< of other workers
  std::map<std::uint64_t, waiting_call> calls;
  std::uint64_t last_call = 0;
  std::string said; ///< the last reason that was logged why there is no controller
};

void worker_state::look() {
  const auto address = setup->controller_address();
  if (address.empty())
    return look_again("there is no controller now");
  if (address == setup->own_address)
    return join(setup->own_gateway);
  const auto place = transport::parse_http_address(address);
  if (!place)
    return look_again(place.error().text);
  connect(
    self, *setup->through, *place,
    [this, mine = attempt](const controller_handle& found) {
      if (mine == attempt)
        join(found);
    },
    [this, mine = attempt](const std::string& why) {
      if (mine == attempt)
        look_again(why);
    });
}

void worker_state::look_again(const std::string& why, duration pause) {
  const auto now = context.clock->now();
  if (controller) {
    self->demonitor(controller.address());
    apart_since = joined_until = now;
  }
  controller = controller_handle{};
  *setup->is_joined = false;
  for (const auto& [number, waiting] : std::map{calls})
    if (waiting.is_relayed)
      end_call(number, call_failed(
                         "the controller was lost during the call, which may have been carried out or not"));
  const bool is_usual = !setup->own_address.empty() && now < joined_until + complain_after;
  if (!is_usual && std::exchange(said, why) != why)
    context.line(log_level::warn, fmt::format("not in the cluster: {} (it tries again)", why));
  after(pause, [this, mine = ++attempt] {
    if (mine == attempt)
      look();
  });
}

void worker_state::join(const controller_handle& at) {
  const auto listed = read_cluster_file(setup->folder).value_or(cluster_file{}).nodes;
  const auto earlier = setup->own_address.empty() ? roster{} : read_roster(setup->folder).value_or(roster{});
  std::vector<std::string> stored;
  std::error_code none;
  for (std::filesystem::directory_iterator each{setup->folder / "nodes", none}, end; !none && each != end;
       each.increment(none))
    stored.push_back(each->path().filename());
  flatbuffers::FlatBufferBuilder b;
  const auto text = [&b](std::string_view content) { return b.CreateString(content.data(), content.size()); };
  const auto join = wire::CreateClusterJoin(
    b, text(setup->through->cluster()), text(source_revision()), text(setup->name), process,
    text(host_name()), write_nodes(b, setup->nodes->report()), durable::cluster_protocol,
    durable::cluster_protocol, text(machine_id()), text(api), text(setup->probe),
    found_probe ? text(*found_probe) : 0, b.CreateVectorOfStrings(listed), b.CreateVectorOfStrings(stored),
    text(to_text(earlier)));
  request(self, at, join_limit, finished(b, join))
    .then(
      [this, at, mine = attempt](const flat<wire::ClusterWelcome>& welcome) {
        if (mine == attempt)
          welcome ? take_welcome(at, *welcome) : look_again("its answer was damaged");
      },
      [this, mine = attempt](const caf::error&) {
        if (mine == attempt)
          look_again("it does not answer");
      });
}

void worker_state::take_welcome(const controller_handle& at, const wire::ClusterWelcome& welcome) {
  if (const auto probe = text_of(welcome.probe()); !probe.empty()) {
    found_probe = is_probe_locked(setup->folder, probe) ? probe : "";
    if (!found_probe->empty())
      return join(at);
    return look_again(
      fmt::format("{} is not the folder of the controller, or its locks are not shared: mount the "
                  "same storage on all machines, or use --store",
                  setup->folder.string()),
      std::chrono::seconds{1});
  }
  if (const auto refused = text_of(welcome.refused()); !refused.empty())
    return welcome.try_again() ? look_again(refused)
                               : setup->ended("the controller has refused this worker: " + refused);
  controller = caf::actor_cast<controller_handle>(self->current_sender()); // a gateway only leads to it
  self->monitor(controller);
  found_probe.reset();
  said.clear();
  *setup->is_joined = true;
  setup->joined();
  context.line(log_level::info, "joined the cluster");
  report();
  verify_membership();
}

/// A controller can lose a worker that still has a connection. For example, CAF may report the end of an
/// old connection after the worker has joined over a new one.
void worker_state::verify_membership() {
  const auto if_still_joined = [this, mine = attempt](bool is_member) {
    if (mine != attempt)
      return;
    if (!is_member)
      return look_again("the controller has lost this worker");
    after(verify_every, [this, mine] {
      if (mine == attempt)
        verify_membership();
    });
  };
  request(self, controller, verify_limit, order_call("verify"))
    .then(
      [if_still_joined](const flat<wire::ClusterAnswer>& told) {
        if_still_joined(!told || told->failure() != wire::ClusterFailure::not_running);
      },
      [if_still_joined](const caf::error&) { if_still_joined(false); });
}

/// Otherwise nobody could call the nodes of a worker that is cut off, nor start them elsewhere.
void worker_state::watch_separation() {
  const auto now = context.clock->now();
  if (controller || setup->nodes->report().empty() || !setup->may_have_controller()) {
    apart_since = now;
  } else if (now - apart_since >= nodes_given_up_after) {
    context.line(log_level::warn, "it does not reach the controller, and stops its nodes");
    setup->nodes->want({}, {});
    apart_since = now;
  }
  after(std::chrono::milliseconds{500}, [this] { watch_separation(); });
}

void worker_state::obey(const wire::ClusterOrders& orders) {
  if (controller && !is_from_controller()) // the first orders come before the welcome
    return;
  setup->nodes->set_colleagues(texts_of(orders.colleagues()));
  setup->nodes->want(texts_of(orders.nodes()), texts_of(orders.peers()), texts_of(orders.identities()));
  const auto earlier = std::exchange(probes, {});
  for (const auto& probe : texts_of(orders.probes()))
    probes[probe] = earlier.contains(probe) ? earlier.at(probe) : is_probe_locked(setup->folder, probe);
  report(); // a node that was moved away and back may never have stopped
}

void worker_state::report() const {
  std::vector<std::string> found;
  std::vector<std::string> missed;
  for (const auto& [probe, is_found] : probes)
    (is_found ? found : missed).push_back(probe);
  flatbuffers::FlatBufferBuilder b;
  const auto news =
    wire::CreateClusterReport(b, write_nodes(b, setup->nodes->report()), b.CreateVectorOfStrings(found),
                              b.CreateVectorOfStrings(missed));
  send(self, controller, finished(b, news));
}

reply<flat<wire::ClusterAnswer>> worker_state::call(const flat<wire::ClusterCall>& request) {
  // A controller that has just been replaced counts as any other caller.
  const bool is_relayed = !is_from_controller();
  if (setup->traces && asks_for_trace(*request) && request->node()->str() == setup->name)
    return setup->traces->answer(*request);
  const auto now = std::chrono::steady_clock::now();
  while (!calls.empty() && calls.begin()->second.since + 2 * call_limit < now)
    calls.erase(calls.begin()); // its node has ended, and the controller has given it up
  if (is_relayed && !controller)
    return call_failed(setup->name + " does not reach a controller now", wire::ClusterFailure::not_running);
  if (!has_room(calls, request))
    return call_failed(no_room);
  const auto number = ++last_call;
  auto answer = self->make_response_promise<flat<wire::ClusterAnswer>>();
  calls.emplace(number, waiting_call{answer, now, request.view().size(), is_relayed});
  const auto carry_out_here = [&](node& on, const std::shared_ptr<void>& in_use) {
    carry_out(on, request, [this, to = asker{self}, number, in_use](const flat<wire::ClusterAnswer>& told) {
      post(to, resume{[this, number, told] { end_call(number, told); }});
    });
  };
  if (is_relayed)
    troupe::request(self, controller, call_limit + join_limit, request)
      .then(
        [this, number](const flat<wire::ClusterAnswer>& told) {
          end_call(number, told ? told : call_failed("the answer was damaged"));
        },
        [this, number](const caf::error&) {
          end_call(number, call_failed("the controller does not answer"));
        });
  else if (!setup->nodes->with_node(request->node()->str(), carry_out_here))
    send(self, asker{self},
         resume{[this, number, request] { end_call(number, not_running(request->node()->str())); }});
  return answer;
}

void worker_state::end_call(std::uint64_t number, const flat<wire::ClusterAnswer>& answer) {
  if (auto waiting = calls.extract(number))
    waiting.mapped().answer.deliver(answer);
}

worker_inside::behavior_type worker_actor(self_ptr<worker_inside, worker_state> self, node_context context,
                                          const worker_setup& setup) {
  auto& state = self->state;
  state.self = self;
  state.context = context;
  state.setup = setup;
  state.apart_since = state.joined_until = context.clock->now();
  self->set_down_handler([&state](const caf::down_msg& down) {
    if (state.controller && down.source == state.controller.address())
      state.look_again("the connection has ended");
  });
  state.watch_separation();
  return {
    checked<wire::ClusterOrders>([&state](const flat<wire::ClusterOrders>& orders) { state.obey(*orders); }),
    checked<wire::ClusterQuit>([&state](const flat<wire::ClusterQuit>& how) {
      state.after(quit_after, [&state, crash = how->crash()] {
        if (crash)
          ::kill(::getpid(), SIGKILL);
        state.setup->ended({});
      });
    }),
    checked<wire::ClusterCall>(
      [&state](const flat<wire::ClusterCall>& request) { return state.call(request); }),
    [&state](nodes_changed) { state.report(); },
    [&state](controller_moved) {
      if (state.attempt > 0)
        state.look_again("the controller has moved", {});
    },
    [](probe_worker asked) { *asked.answered = true; },
    [&state](api_announced& api) {
      state.api = std::move(api.url);
      ++state.attempt;
      state.look();
    },
    resumes};
}

} // namespace

worker_address spawn_worker(caf::actor_system& system, const node_context& context,
                            const worker_setup& setup) {
  return spawn(system, context, worker_actor, setup);
}

} // namespace troupe::cluster
