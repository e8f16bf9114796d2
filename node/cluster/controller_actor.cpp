// SPDX-License-Identifier: BSD-3-Clause
#include "node/cluster/controller_actor.hpp"

#include "actors/runtime/shell/promise.hpp"
#include "actors/runtime/shell/shell.hpp"
#include "node/cluster/cluster_status.hpp"
#include "node/cluster/node_calls.hpp"
#include "node/cluster/worker_traces.hpp"

#include <caf/typed_response_promise.hpp>
#include <fmt/format.h>

namespace troupe::cluster {
namespace {

constexpr std::chrono::seconds save_again_after{1};
constexpr std::chrono::milliseconds last_answers_time{500};

using inside = with_timers<controller_handle>::extend<takes<resume>>;
using answer_promise = caf::typed_response_promise<flat<wire::ClusterAnswer>>;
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
    std::string api;
  };
  std::optional<shell<placement, inside, controller_wiring>> core;
  std::map<std::string, connection> workers;
  struct waiting_call {
    std::string worker;
    std::size_t bytes;
    answer_promise answer;
  };
  std::map<std::uint64_t, waiting_call> calls;
  std::uint64_t last_call = 0;
  bool ending = false; ///< workers have been told to end
  std::optional<controller_setup> setup;
  bool is_saving = false;
  std::string save_error;                 ///< of the last try
  std::vector<answer_promise> after_save; ///< for orders that have changed the roster
  static inline const char* name = "controller";

  flat<wire::ClusterWelcome> welcome(self_pointer self, const wire::ClusterJoin& who);
  std::string join(self_pointer self, const wire::ClusterJoin& who);
  std::string obey(self_pointer self, const std::string& order, const std::string& subject);
  std::string remove(const std::string& subject);
  std::string upgrade();
  reply<flat<wire::ClusterAnswer>> administer(self_pointer self, const std::string& order,
                                              const std::string& subject);
  void save(self_pointer self);
  void end_if_alone(self_pointer self) const;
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
  const auto identities = b.CreateVectorOfStrings(what.identities);
  const auto probes = b.CreateVectorOfStrings(what.probes);
  const auto colleagues = b.CreateVectorOfStrings(what.colleagues);
  send(self, to->second.at,
       finished(b, wire::CreateClusterOrders(b, nodes, peers, identities, probes, colleagues)));
}

flat<wire::ClusterWelcome> controller_state::welcome(self_pointer self, const wire::ClusterJoin& who) {
  const auto worker = who.worker()->str();
  flatbuffers::FlatBufferBuilder b;
  if (!setup->probe.empty() && text_of(who.found_probe()) != setup->probe) {
    if (who.found_probe()) // it has looked
      setup->refused->add(worker, "it does not see the files and locks of the controller's folder");
    return finished(
      b, wire::CreateClusterWelcomeDirect(b, "its folder has to be checked", true, setup->probe.c_str()));
  }
  // Another process with this name is connected. Perhaps it has just ended, and this is its successor.
  const auto known = workers.find(worker);
  const bool is_taken = known != workers.end() && known->second.process != who.process();
  const auto refused = is_taken
                         ? fmt::format("{} is connected already: choose another name for this one", worker)
                         : join(self, who);
  if (!refused.empty())
    setup->refused->add(worker, refused);
  return finished(b, wire::CreateClusterWelcomeDirect(b, refused.c_str(), is_taken));
}

/// Returns why the worker is refused, or an empty text.
std::string controller_state::join(self_pointer self, const wire::ClusterJoin& who) {
  const auto worker = who.worker()->str();
  if (who.cluster()->str() != setup->cluster)
    return fmt::format("it belongs to another cluster ({})", who.cluster()->str());
  if (who.protocol_max() != durable::cluster_protocol)
    return fmt::format("it has version {}, and {}", who.version()->str(), durable::mixed_releases_advice);
  if (ending)
    return "the cluster is being ended";
  const auto address = caf::actor_cast<worker_handle>(self->current_sender());
  if (const auto known = workers.find(worker); known != workers.end())
    self->demonitor(known->second.at.address());
  workers[worker] = {address, who.process(), text_of(who.api())};
  self->monitor(address);
  const auto stored = texts_of(who.stored());
  auto refused = core->feed(placement::joined{worker,
                                              text_of(who.host()),
                                              read_nodes(who.nodes()),
                                              text_of(who.machine()),
                                              text_of(who.probe()),
                                              texts_of(who.listed()),
                                              {stored.begin(), stored.end()},
                                              roster_from(text_of(who.roster())).value_or(roster{}).nodes});
  if (!refused.empty())
    workers.erase(worker);
  else
    core->context().line(log_level::info, fmt::format("{} has joined from {}", worker, text_of(who.host())));
  save(self);
  return refused;
}

reply<flat<wire::ClusterAnswer>> controller_state::administer(self_pointer self, const std::string& order,
                                                              const std::string& subject) {
  if (order == "status") {
    cluster_view view{setup->cluster, core->snapshot(), {}, setup->refused->count(), save_error};
    for (const auto& [worker, one] : workers)
      view.connections[worker] = {one.process, one.api};
    if (setup->member)
      view.place = setup->member->place();
    view.is_store_away = view.place && view.place->lease_until < core->now();
    view.now = core->now();
    return call_succeeded(status_json(view));
  }
  if (order == "verify")
    return worker_at(caf::actor_cast<caf::actor_addr>(self->current_sender())).empty()
             ? call_failed("this worker has not joined", wire::ClusterFailure::not_running)
             : call_succeeded("{}");
  if (after_save.size() >= calls_max)
    return call_failed(no_room);
  const auto before = core->machine().wanted_roster();
  if (const auto refused = obey(self, order, subject); !refused.empty())
    return call_failed(refused, wire::ClusterFailure::command);
  if (core->machine().wanted_roster() == before)
    return call_succeeded("{}");
  auto promise = after_save.emplace_back(self->make_response_promise<flat<wire::ClusterAnswer>>());
  save(self);
  return promise;
}

/// Returns why the order is refused, or an empty text.
std::string controller_state::obey(self_pointer self, const std::string& order, const std::string& subject) {
  if (order == "add")
    return core->feed(placement::add{subject});
  if (order == "remove")
    return remove(subject);
  if (order == "upgrade")
    return upgrade();
  if (order == "resume" && !core->machine().is_drained(subject))
    return fmt::format("{} is not drained (see troupe cluster status)", subject);
  if ((order == "drain" || order == "kill") && !workers.contains(subject))
    return fmt::format("there is no worker '{}' now (see troupe cluster status)", subject);
  if (order == "drain") {
    core->feed(placement::drain{subject});
  } else if (order == "resume") {
    core->feed(placement::resume{subject});
  } else if (order == "balance") {
    core->feed(placement::balance{});
  } else if (order == "kill" || order == "end") {
    ending |= order == "end";
    flatbuffers::FlatBufferBuilder b;
    const auto quit = finished(b, wire::CreateClusterQuit(b, order == "kill"));
    for (const auto& [worker, one] : workers)
      if (order == "end" || subject == worker)
        send(self, one.at, quit);
    end_if_alone(self);
  } else {
    return fmt::format("the controller does not know the order '{}'", order);
  }
  return {};
}

std::string controller_state::remove(const std::string& subject) {
  const auto plan = setup->member ? setup->member->place().plan : durable::membership{}.plan;
  const auto* const entry = plan->find(subject);
  const bool is_worker = entry != nullptr || std::ranges::count(core->snapshot().workers, subject,
                                                                &placement::worker_view::name) > 0;
  // If a worker and a node have the same name, the worker is meant: forgetting it stops nothing that runs.
  if (!is_worker && (core->machine().has_node(subject) || !subject.starts_with("worker-")))
    return core->feed(placement::remove{subject});
  if (workers.contains(subject) || (entry != nullptr && !entry->is_gone()))
    return fmt::format("{} still runs: stop it first", subject);
  if (!is_worker)
    return fmt::format("there is no worker '{}' (see troupe cluster status)", subject);
  core->feed(placement::forget{subject});
  if (setup->member)
    setup->member->wish({core->machine().wanted_roster().drained, {subject}});
  return {};
}

std::string controller_state::upgrade() {
  const auto plan = setup->member ? setup->member->place().plan : durable::membership{}.plan;
  const auto* const upgraded = plan->find_upgraded();
  if (upgraded == nullptr)
    return "no worker waits with another version (start one with the new program first)";
  setup->member->wish({core->machine().wanted_roster().drained, {}, upgraded->build});
  return {};
}

/// Saves the roster if it has changed, and then answers the orders that have changed it.
void controller_state::save(self_pointer self) {
  if (is_saving)
    return;
  if (core->machine().is_saved()) {
    for (auto& waiting : std::exchange(after_save, {}))
      waiting.deliver(call_succeeded("{}"));
    return;
  }
  is_saving = true;
  const auto content = core->machine().wanted_roster();
  const auto go_on = [this, self] {
    is_saving = false;
    save(self);
  };
  const auto ended = [this, self, content, go_on](const expected<void, explained>& outcome) {
    const auto before = std::exchange(save_error, outcome ? "" : outcome.error().text);
    if (outcome) {
      core->feed(placement::saved{content});
      return go_on();
    }
    if (before != save_error)
      core->context().line(log_level::warn, save_error);
    for (auto& waiting : std::exchange(after_save, {}))
      waiting.deliver(
        call_failed(save_error + " (this controller obeys, but the next one may not know of it)"));
    send_after(self, asker{self}, save_again_after, resume{go_on});
  };
  setup->save(content, reply_promise<expected<void, explained>>{asker{self}, ended});
}

void controller_state::end_if_alone(self_pointer self) const {
  if (ending && workers.empty())
    send_after(self, asker{self}, last_answers_time, resume{setup->ended});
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

/// Passes the call on to the worker that runs the node, or that is asked for a trace.
reply<flat<wire::ClusterAnswer>> controller_state::call(self_pointer self,
                                                        const flat<wire::ClusterCall>& what) {
  const bool is_for_worker = asks_for_trace(*what);
  if (const auto* order = what->request_as_ClusterAdminister(); order && !is_for_worker)
    return administer(self, order->order()->str(), what->node()->str());
  const auto to =
    workers.find(is_for_worker ? what->node()->str() : core->machine().worker_of(what->node()->str()));
  if (to == workers.end() && is_for_worker)
    return call_failed("it is not connected to the controller");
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
  state.setup = with;
  self->set_down_handler([&state, self](const caf::down_msg& down) {
    if (const auto worker = state.worker_at(down.source); !worker.empty())
      state.lost(worker);
    state.end_if_alone(self);
  });
  core.start();
  return {
    checked<wire::ClusterJoin>([&state, self](const flat<wire::ClusterJoin>& who)
                                 -> reply<flat<wire::ClusterWelcome>> { return state.welcome(self, *who); }),
    checked<wire::ClusterReport>([&state, &core, self](const flat<wire::ClusterReport>& news) {
      placement::reported report{state.worker_at(caf::actor_cast<caf::actor_addr>(self->current_sender())),
                                 read_nodes(news->nodes())};
      for (const auto& probe : texts_of(news->found_probes()))
        report.probes[probe] = true;
      for (const auto& probe : texts_of(news->missed_probes()))
        report.probes[probe] = false;
      if (!report.worker.empty())
        core.feed(report);
      state.save(self);
    }),
    checked<wire::ClusterCall>(
      [&state, self](const flat<wire::ClusterCall>& what) { return state.call(self, what); }),
    [&core](timer_fired fired) { core.wake(fired); }, resumes};
}

} // namespace

controller_handle spawn_controller(caf::actor_system& system, const node_context& context,
                                   const controller_setup& with) {
  return spawn(system, context, controller_actor, with);
}

std::vector<node_status> read_nodes(const flatbuffers::Vector<flatbuffers::Offset<wire::ClusterNode>>* from) {
  std::vector<node_status> all;
  if (from)
    for (const auto* each : *from)
      all.push_back({each->name()->str(), static_cast<node_state>(each->state()), text_of(each->peer()),
                     text_of(each->address()), text_of(each->why()), each->failures(),
                     text_of(each->group())});
  return all;
}

flatbuffers::Offset<flatbuffers::Vector<flatbuffers::Offset<wire::ClusterNode>>>
write_nodes(flatbuffers::FlatBufferBuilder& to, const std::vector<node_status>& all) {
  std::vector<flatbuffers::Offset<wire::ClusterNode>> made;
  for (const auto& one : all)
    made.push_back(wire::CreateClusterNodeDirect(
      to, one.name.c_str(), static_cast<wire::ClusterNodeState>(one.state), one.peer.c_str(),
      one.address.c_str(), one.why.c_str(), one.failures, one.group.c_str()));
  return to.CreateVector(made);
}

} // namespace troupe::cluster
