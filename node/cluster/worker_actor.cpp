// SPDX-License-Identifier: BSD-3-Clause
#include "actors/runtime/shell/clock.hpp"
#include "actors/runtime/shell/spawn.hpp"
#include "messages/crypto/random.hpp"
#include "node/cluster/controller_actor.hpp"
#include "node/cluster/node_calls.hpp"
#include "node/cluster/worker.hpp"
#include "node/config/config_loader.hpp"
#include "node/version.hpp"

#include <caf/typed_response_promise.hpp>
#include <fmt/format.h>

#include <atomic>
#include <csignal>

#include <unistd.h>

namespace troupe::cluster {
namespace {

constexpr std::chrono::seconds join_limit{2};
constexpr std::chrono::milliseconds try_again_after{200};
constexpr std::chrono::seconds unresponsive_after{30}; // far more than a busy machine needs

struct look_for_controller {};
struct nodes_changed {};
struct probe_worker {
  std::atomic<bool>* answered;
};
struct call_ended {
  std::uint64_t which;
  flat<wire::ClusterAnswer> how;
};
using worker_inside = worker_handle::extend<takes<look_for_controller>, takes<nodes_changed>,
                                            takes<probe_worker>, takes<call_ended>>;
using worker_pointer = self_ptr<worker_inside, struct worker_state>;

/// The worker keeps these until its actor has ended.
struct worker_parts {
  const worker::options* with;
  const plane* through;
  node_host* nodes;
};

struct worker_state {
  std::optional<worker_parts> parts;
  node_context context{nullptr, nullptr, random_stream{0}, {}};
  std::uint64_t process = seed_from_system();
  controller_handle controller; ///< null: it is looked for
  std::uint64_t attempt = 0;    ///< to join; answers to earlier ones do not count
  struct waiting_call {
    caf::typed_response_promise<flat<wire::ClusterAnswer>> answer;
    std::chrono::steady_clock::time_point since;
    std::size_t bytes;
  };
  std::map<std::uint64_t, waiting_call> calls;
  std::uint64_t last_call = 0;
  std::string said; ///< the last reason that was logged why there is no controller
  static inline const char* name = "worker";

  void look(worker_pointer self);
  void join(worker_pointer self, const controller_handle& at);
  void look_again(worker_pointer self, const std::string& why);
  void report(worker_pointer self) const;
  reply<flat<wire::ClusterAnswer>> call(worker_pointer self, const flat<wire::ClusterCall>& what);
};

void worker_state::look(worker_pointer self) {
  connect(
    self, *parts->through, parts->with->controller,
    [this, self](const controller_handle& found) { join(self, found); },
    [this, self](const std::string& why) { look_again(self, why); });
}

void worker_state::look_again(worker_pointer self, const std::string& why) {
  ++attempt;
  if (controller)
    self->demonitor(controller.address());
  controller = controller_handle{};
  if (std::exchange(said, why) != why)
    context.line(log_level::warn,
                 fmt::format("not in the cluster: {} (its nodes go on; it tries again)", why));
  send_after(self, handle<takes<look_for_controller>>{self}, try_again_after, look_for_controller{});
}

void worker_state::join(worker_pointer self, const controller_handle& at) {
  char host[256] = {};
  ::gethostname(host, sizeof host - 1);
  flatbuffers::FlatBufferBuilder b;
  const auto nodes = write_nodes(b, parts->nodes->report());
  const auto cluster = b.CreateString(parts->through->cluster());
  const auto version = b.CreateString(source_revision());
  const auto worker = b.CreateString(parts->with->name);
  const auto here = b.CreateString(host);
  self->monitor(at);
  controller = at;
  request(self, at, join_limit,
          finished(b, wire::CreateClusterJoin(b, cluster, version, worker, process, here, nodes)))
    .then(
      [this, self, mine = attempt](const flat<wire::ClusterWelcome>& welcome) {
        if (mine != attempt)
          return;
        if (const auto refused = welcome ? text_of(welcome->refused()) : std::string{}; !refused.empty())
          return welcome->try_again() ? look_again(self, refused) : parts->with->ended(refused);
        said.clear();
        context.line(log_level::info, fmt::format("joined {}", parts->with->controller.text()));
        report(self);
      },
      [this, self, mine = attempt](const caf::error&) {
        if (mine == attempt)
          look_again(self, "it does not answer");
      });
}

void worker_state::report(worker_pointer self) const {
  flatbuffers::FlatBufferBuilder b;
  const auto nodes = write_nodes(b, parts->nodes->report());
  send(self, controller, finished(b, wire::CreateClusterReport(b, nodes)));
}

reply<flat<wire::ClusterAnswer>> worker_state::call(worker_pointer self,
                                                    const flat<wire::ClusterCall>& what) {
  const auto now = std::chrono::steady_clock::now();
  while (!calls.empty() && calls.begin()->second.since + call_limit < now)
    calls.erase(calls.begin()); // its node has ended, and the controller has given it up
  if (!has_room(calls, what))
    return call_failed(no_room);
  const auto which = ++last_call;
  auto answer = self->make_response_promise<flat<wire::ClusterAnswer>>();
  calls.emplace(which, waiting_call{answer, now, what.view().size()});
  const auto done = [to = handle<takes<call_ended>>{self}, which](flat<wire::ClusterAnswer> how) {
    post(to, call_ended{which, std::move(how)});
  };
  if (!parts->nodes->with_node(what->node()->str(), [&](node& on) { carry_out(on, what, done); }))
    done(not_running(what->node()->str()));
  return answer;
}

std::vector<std::string> texts_of(const flatbuffers::Vector<flatbuffers::Offset<flatbuffers::String>>* from) {
  std::vector<std::string> all;
  if (from)
    for (const auto* each : *from)
      all.push_back(each->str());
  return all;
}

worker_inside::behavior_type worker_actor(worker_pointer self, node_context context, worker_parts parts) {
  auto& state = self->state;
  state.context = context;
  state.parts = std::move(parts);
  self->set_down_handler([&state, self](const caf::down_msg& down) {
    if (state.controller && down.source == state.controller.address())
      state.look_again(self, "the connection has ended");
  });
  state.look(self);
  return {checked<wire::ClusterOrders>([&state, self](const flat<wire::ClusterOrders>& what) {
            state.parts->nodes->want(texts_of(what->nodes()), texts_of(what->peers()));
            state.report(self); // a node that was moved away and back may never have stopped
          }),
          checked<wire::ClusterQuit>([&state](const flat<wire::ClusterQuit>& how) {
            if (how->crash())
              ::kill(::getpid(), SIGKILL);
            state.parts->with->ended({});
          }),
          checked<wire::ClusterCall>(
            [&state, self](const flat<wire::ClusterCall>& what) { return state.call(self, what); }),
          [&state, self](look_for_controller) { state.look(self); },
          [&state, self](nodes_changed) { state.report(self); },
          [](probe_worker asked) { *asked.answered = true; },
          [&state](call_ended& one) {
            if (auto waiting = state.calls.extract(one.which))
              waiting.mapped().answer.deliver(std::move(one.how));
          }};
}

/// The settings in FOLDER/node.toml, with a data directory of its own.
expected<node_config, explained> config_of(const worker::options& with, const std::string& name) {
  config_sources from;
  if (const auto file = with.folder / "node.toml"; std::filesystem::exists(file))
    from.file = file.string();
  auto loaded = load_config(from);
  if (!loaded)
    return unexpected(loaded.error().front());
  auto config = std::move(loaded->config);
  if (loaded->origins.at("node.log") == "default")
    config.log = "warn"; // a worker runs many nodes
  config.data = (with.folder / "nodes" / name).string();
  if (!with.listen.empty())
    config.listen = {with.listen};
  return config;
}

} // namespace

struct worker::impl {
  worker::options with;
  std::unique_ptr<plane> through;
  std::unique_ptr<node_host> nodes;
  worker_inside actor;
  std::atomic<bool> answered{true};
  std::chrono::steady_clock::time_point probed;
};

worker::worker() = default;

expected<std::unique_ptr<worker>, explained> worker::start(runtime& on, options with) {
  if (const auto at = multiaddr::parse(with.listen); !with.listen.empty() && !at)
    return unexpected(at.error());
  const auto is_controller = [](std::string_view name) { return name == "controller"; };
  auto through = plane::open(on, with.folder / "certificates", with.name, is_controller, with.log);
  if (!through)
    return unexpected(through.error());
  std::unique_ptr<worker> made{new worker};
  made->impl_ = std::make_unique<impl>();
  auto& parts = *made->impl_;
  parts.with = with;
  parts.through = std::move(*through);
  // The actor needs the nodes, and these report to the actor.
  const auto actor = std::make_shared<std::pair<std::mutex, handle<takes<nodes_changed>>>>();
  parts.nodes = std::make_unique<node_host>(
    on, node_host::options{[with](const std::string& name) { return config_of(with, name); }, with.log,
                           [actor] {
                             const std::lock_guard hold{actor->first};
                             post(actor->second, nodes_changed{});
                           }});
  const node_context context{make_system_clock(on.actors()), with.log, random_stream{seed_from_system()},
                             with.name};
  const std::lock_guard hold{actor->first}; // so that no change is lost before the next lines
  parts.actor = spawn(on.actors(), context, worker_actor,
                      worker_parts{&parts.with, parts.through.get(), parts.nodes.get()});
  actor->second = parts.actor;
  return made;
}

bool worker::is_responsive() {
  const auto now = std::chrono::steady_clock::now();
  if (impl_->answered.exchange(false)) {
    impl_->probed = now;
    post(impl_->actor, probe_worker{&impl_->answered});
  }
  return now - impl_->probed < unresponsive_after;
}

worker::~worker() {
  end_and_wait(impl_->actor); // it uses the other parts
}

} // namespace troupe::cluster
