// SPDX-License-Identifier: BSD-3-Clause
#include "node/cluster/controller_actor.hpp"

#include "actors/runtime/shell/shell.hpp"
#include "node/cluster/node_calls.hpp"
#include "node/version.hpp"

#include <caf/typed_response_promise.hpp>
#include <fmt/format.h>

namespace troupe::cluster {
namespace {

using inside = controller_inside::extend<takes<persisted>, takes<verified>, takes<signed_off>>;
using self_pointer = self_ptr<inside, struct controller_state>;

/// Carries out the machine's effects.
struct controller_wiring {
  self_pointer self;
  void operator()(const placement::orders& what) const;
};

struct controller_state {
  struct connection {
    worker_handle at;
    std::uint64_t process; ///< that the worker has chosen
  };
  std::optional<shell<placement, inside, controller_wiring>> core;
  std::map<std::string, connection> workers;
  struct waiting_call {
    std::string worker;
    std::size_t bytes;
    caf::typed_response_promise<flat<wire::ClusterAnswer>> answer;
  };
  std::map<std::uint64_t, waiting_call> calls;
  std::uint64_t last_call = 0;
  bool ending = false; ///< workers have been told to end
  decltype(controller_setup::remember) remember;
  static inline const char* name = "controller";

  bool is_taken(const wire::ClusterJoin& who) const;
  std::string join(self_pointer self, const wire::ClusterJoin& who, const std::string& cluster);
  void order(self_pointer self, const worker_order& what);
  void lost(const std::string& worker);
  reply<flat<wire::ClusterAnswer>> call(self_pointer self, const flat<wire::ClusterCall>& what);
  void answer(std::uint64_t which, const flat<wire::ClusterAnswer>& how);
  /// Empty: no worker has this address.
  std::string worker_at(const caf::actor_addr& address) const {
    for (const auto& [worker, one] : workers)
      if (one.at.address() == address)
        return worker;
    return {};
  }
};

void controller_wiring::operator()(const placement::orders& what) const {
  const auto& workers = self->state.workers;
  const auto to = workers.find(what.worker);
  if (to == workers.end())
    return;
  flatbuffers::FlatBufferBuilder b;
  const auto nodes = b.CreateVectorOfStrings(what.nodes);
  const auto peers = b.CreateVectorOfStrings(what.peers);
  send(self, to->second.at, finished(b, wire::CreateClusterOrders(b, nodes, peers)));
}

/// Another process with this name is connected. Perhaps it has just ended, and this is its successor.
bool controller_state::is_taken(const wire::ClusterJoin& who) const {
  const auto known = workers.find(who.worker()->str());
  return known != workers.end() && known->second.process != who.process();
}

/// Returns why the worker is refused, or an empty text.
std::string controller_state::join(self_pointer self, const wire::ClusterJoin& who,
                                   const std::string& cluster) {
  const auto worker = who.worker()->str();
  if (who.cluster()->str() != cluster)
    return fmt::format("it belongs to another cluster ({})", who.cluster()->str());
  if (who.version()->str() != source_revision())
    return fmt::format("it has version {}, and the controller {}: use the same", who.version()->str(),
                       source_revision());
  if (ending)
    return "the cluster is being ended";
  if (is_taken(who))
    return fmt::format("{} is connected already: choose another name for this one", worker);
  const auto address = caf::actor_cast<worker_handle>(self->current_sender());
  if (const auto known = workers.find(worker); known != workers.end())
    self->demonitor(known->second.at.address());
  workers[worker] = {address, who.process()};
  self->monitor(address);
  auto refused = core->feed(placement::joined{worker, text_of(who.host()), read_nodes(who.nodes())});
  if (!refused.empty())
    workers.erase(worker);
  else
    core->context().line(log_level::info, fmt::format("{} has joined from {}", worker, text_of(who.host())));
  return refused;
}

void controller_state::order(self_pointer self, const worker_order& what) {
  using kind = worker_order::kind;
  const bool all = what.what == kind::end || what.what == kind::balance;
  if (what.what == kind::resume && !core->machine().is_drained(what.worker))
    return what.done(
      unexpected(explained{fmt::format("{} is not drained (see troupe cluster status)", what.worker)}));
  if (!all && what.what != kind::resume && !workers.contains(what.worker))
    return what.done(unexpected(
      explained{fmt::format("there is no worker '{}' now (see troupe cluster status)", what.worker)}));
  if (what.what == kind::drain || what.what == kind::resume) {
    const bool drained = what.what == kind::drain;
    if (const auto kept = remember(what.worker, drained); !kept)
      core->context().line(log_level::warn, kept.error().text + " (so a new controller will not know of it)");
    if (drained)
      core->feed(placement::drain{what.worker});
    else
      core->feed(placement::resume{what.worker});
  } else if (what.what == kind::balance) {
    core->feed(placement::balance{});
  } else {
    ending |= what.what == kind::end;
    flatbuffers::FlatBufferBuilder b;
    const auto quit = finished(b, wire::CreateClusterQuit(b, what.what == kind::kill));
    for (const auto& [worker, one] : workers)
      if (all || what.worker == worker)
        send(self, one.at, quit);
  }
  what.done({});
}

void controller_state::lost(const std::string& worker) {
  workers.erase(worker);
  for (auto one = calls.begin(); one != calls.end();)
    if (one->second.worker == worker) {
      one->second.answer.deliver(call_failed("the worker of this node was lost during the call"));
      one = calls.erase(one);
    } else {
      ++one;
    }
  core->feed(placement::left{worker, "its connection has ended"});
}

/// Passes the call on to the worker that runs the node.
reply<flat<wire::ClusterAnswer>> controller_state::call(self_pointer self,
                                                        const flat<wire::ClusterCall>& what) {
  const auto to = workers.find(core->machine().worker_of(what->node()->str()));
  if (to == workers.end())
    return core->machine().has_node(what->node()->str())
             ? not_running(what->node()->str())
             : call_failed(
                 fmt::format("there is no node {} (see troupe cluster status)", what->node()->str()));
  if (!has_room(calls, what))
    return call_failed(no_room);
  const auto which = ++last_call;
  auto promise = self->make_response_promise<flat<wire::ClusterAnswer>>();
  calls.emplace(which, waiting_call{to->first, what.view().size(), promise});
  request(self, to->second.at, call_limit, what)
    .then(
      [this, which](const flat<wire::ClusterAnswer>& told) {
        answer(which, told ? told : call_failed("the answer was damaged"));
      },
      [this, which](const caf::error&) {
        answer(which, call_failed("the worker of this node does not answer"));
      });
  return promise;
}

void controller_state::answer(std::uint64_t which, const flat<wire::ClusterAnswer>& how) {
  if (auto waiting = calls.extract(which))
    waiting.mapped().answer.deliver(how);
}

inside::behavior_type controller_actor(self_pointer self, node_context context, controller_setup with) {
  auto& state = self->state;
  auto& core =
    state.core.emplace(self, context, ticket_desk{}, placement{with.nodes}, controller_wiring{self});
  state.remember = with.remember;
  self->set_down_handler([&state](const caf::down_msg& down) {
    if (const auto worker = state.worker_at(down.source); !worker.empty())
      state.lost(worker);
  });
  core.start();
  return {
    checked<wire::ClusterJoin>([&state, self, cluster = with.cluster, counted = with.refused](
                                 const flat<wire::ClusterJoin>& who) -> reply<flat<wire::ClusterWelcome>> {
      const bool try_again = state.is_taken(*who);
      const auto refused = state.join(self, *who, cluster);
      if (!refused.empty())
        counted->add(who->worker()->str(), refused);
      flatbuffers::FlatBufferBuilder b;
      return finished(b, wire::CreateClusterWelcomeDirect(b, refused.c_str(), try_again));
    }),
    checked<wire::ClusterReport>([&state, &core, self](const flat<wire::ClusterReport>& news) {
      if (const auto worker = state.worker_at(caf::actor_cast<caf::actor_addr>(self->current_sender()));
          !worker.empty())
        core.feed(placement::reported{worker, read_nodes(news->nodes())});
    }),
    checked<wire::ClusterCall>(
      [&state, self](const flat<wire::ClusterCall>& what) { return state.call(self, what); }),
    [&core](timer_fired fired) { core.wake(fired); },
    [&core](get_view) { return core.snapshot(); },
    [&state, self](const worker_order& what) { state.order(self, what); },
    [](const persisted&) {},
    [](const verified&) {},
    [](const signed_off&) {}};
}

} // namespace

controller_inside spawn_controller(caf::actor_system& system, const node_context& context,
                                   const controller_setup& with) {
  return spawn(system, context, controller_actor, with);
}

std::vector<node_status> read_nodes(const flatbuffers::Vector<flatbuffers::Offset<wire::ClusterNode>>* from) {
  std::vector<node_status> all;
  if (from)
    for (const auto* each : *from)
      all.push_back({each->name()->str(), static_cast<node_state>(each->state()), text_of(each->peer()),
                     text_of(each->address()), text_of(each->why())});
  return all;
}

flatbuffers::Offset<flatbuffers::Vector<flatbuffers::Offset<wire::ClusterNode>>>
write_nodes(flatbuffers::FlatBufferBuilder& to, const std::vector<node_status>& all) {
  std::vector<flatbuffers::Offset<wire::ClusterNode>> made;
  for (const auto& one : all)
    made.push_back(wire::CreateClusterNodeDirect(to, one.name.c_str(),
                                                 static_cast<wire::ClusterNodeState>(one.state),
                                                 one.peer.c_str(), one.address.c_str(), one.why.c_str()));
  return to.CreateVector(made);
}

} // namespace troupe::cluster
