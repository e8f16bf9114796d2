// SPDX-License-Identifier: BSD-3-Clause
#include "actors/runtime/shell/caller.hpp"
#include "node/cluster/controller_actor.hpp"
#include "node/cluster/node_calls.hpp"
#include "node/version.hpp"
#include "tests/support/stage.hpp"

#include <caf/typed_response_promise.hpp>
#include <catch2/catch.hpp>

namespace controller_test {

using namespace troupe;
using namespace troupe::cluster;
using std::chrono::seconds;

struct silent_state {
  std::vector<caf::typed_response_promise<flat<wire::ClusterAnswer>>> calls;
  static inline const char* name = "silent";
};

/// A worker that runs the node `a`, and answers no calls.
worker_handle::behavior_type silent_worker(self_ptr<worker_handle, silent_state> self, node_context,
                                           controller_handle controller) {
  flatbuffers::FlatBufferBuilder b;
  const auto nodes = write_nodes(b, {{"a", node_state::running}});
  const auto cluster = b.CreateString("c1");
  const auto version = b.CreateString(source_revision());
  const auto name = b.CreateString("worker-1");
  request(self, controller, seconds{1},
          finished(b, wire::CreateClusterJoin(b, cluster, version, name, 1, 0, nodes,
                                              durable::cluster_protocol, durable::cluster_protocol)))
    .then([](const flat<wire::ClusterWelcome>&) {}, [](const caf::error&) {});
  return {[](const flat<wire::ClusterOrders>&) {}, [](const flat<wire::ClusterQuit>&) {},
          [self](const flat<wire::ClusterCall>&) -> reply<flat<wire::ClusterAnswer>> {
            self->state.calls.push_back(self->make_response_promise<flat<wire::ClusterAnswer>>());
            return self->state.calls.back();
          }};
}

struct scene {
  test::stage on;
  std::vector<std::set<std::string>> drained;
  bool is_disk_full = false;
  std::vector<std::string> logged;
  std::shared_ptr<refusals> refused =
    std::make_shared<refusals>([this](const std::string& line) { logged.push_back(line); });
  controller_handle controller =
    spawn_controller(on.system(), on.context("controller"),
                     {"c1",
                      {{"a"}},
                      [this](const roster& content, const controller_setup::saved& done) {
                        if (is_disk_full)
                          return done(unexpected(explained{"the disk is full"}));
                        drained.push_back(content.drained);
                        done({});
                      },
                      refused});
  caller_handle asking = spawn_caller(on.system(), on.context("asking"));

  ~scene() { on.stop(controller, asking); }
  worker_handle join() {
    auto made = spawn(on.system(), on.context("worker"), silent_worker, controller_handle{controller});
    on.run();
    return made;
  }
  /// Whether the controller carries it out.
  bool tell(const std::string& order, const std::string& worker = {}) {
    std::optional<bool> done;
    request_from<flat<wire::ClusterAnswer>>(
      asking, controller, seconds{1}, order_call(order, worker),
      [&](const flat<wire::ClusterAnswer>& answer) { done = text_of(answer->error()).empty(); },
      [](const std::string&) {});
    on.run();
    return done.value();
  }
};

TEST_CASE("cluster: an order for no worker is refused, and does not reach all of them", "[actor][cluster]") {
  scene now;
  REQUIRE_FALSE(now.tell("kill"));
  REQUIRE_FALSE(now.tell("drain"));
  REQUIRE(now.tell("end"));
}

TEST_CASE("cluster: a drained worker can be resumed while it is away", "[actor][cluster]") {
  scene now;
  const auto worker = now.join();
  REQUIRE_FALSE(now.tell("resume", "worker-1")); // it is not drained
  REQUIRE(now.tell("drain", "worker-1"));
  now.on.stop(worker);
  REQUIRE(now.tell("resume", "worker-1"));
  REQUIRE(now.drained == std::vector<std::set<std::string>>{{}, {"worker-1"}, {}});
}

TEST_CASE("cluster: an order that cannot be saved says so, and is saved later", "[actor][cluster]") {
  scene now;
  const auto worker = now.join();
  now.is_disk_full = true;
  REQUIRE_FALSE(now.tell("drain", "worker-1"));
  now.is_disk_full = false;
  now.on.pass(seconds{2});
  REQUIRE(now.drained.back() == std::set<std::string>{"worker-1"});
  now.on.stop(worker);
}

TEST_CASE("cluster: large calls that wait cannot fill the memory", "[actor][cluster]") {
  scene now;
  const auto worker = now.join();
  const auto caller = spawn_caller(now.on.system(), now.on.context("caller"));
  flatbuffers::FlatBufferBuilder b;
  const auto node = b.CreateString("a");
  const auto data = b.CreateVector(std::vector<std::uint8_t>(call_bytes_max));
  const auto put = wire::CreateClusterPut(b, 0, 0, data);
  const auto call =
    finished(b, wire::CreateClusterCall(b, node, 0, wire::ClusterRequest::ClusterPut, put.Union()));
  std::vector<std::string> refused;
  constexpr std::size_t sent = 100;
  for (std::size_t i = 0; i < sent; ++i) // they share one copy of the data
    request_from<flat<wire::ClusterAnswer>>(
      caller, now.controller, seconds{40}, call,
      [&](const flat<wire::ClusterAnswer>& told) { refused.push_back(text_of(told->error())); },
      [](const std::string&) {});
  now.on.run();
  REQUIRE(refused.size() == sent - calls_bytes_max / call.view().size());
  REQUIRE(refused.front() == no_room);
  now.on.stop(caller, worker);
}

TEST_CASE("cluster: a wrong version, cluster or name is refused, counted and logged once",
          "[actor][cluster]") {
  scene now;
  const auto worker = now.join();
  const auto caller = spawn_caller(now.on.system(), now.on.context("caller"));
  const auto refusal = [&](const char* id, const std::string& version, const char* name,
                           std::uint32_t protocol = durable::cluster_protocol) {
    flatbuffers::FlatBufferBuilder b;
    std::string why;
    request_from<flat<wire::ClusterWelcome>>(
      caller, now.controller, seconds{1},
      finished(b, wire::CreateClusterJoinDirect(b, id, version.c_str(), name, 2, nullptr, nullptr, protocol,
                                                protocol)),
      [&](const flat<wire::ClusterWelcome>& told) { why = text_of(told->refused()); },
      [](const std::string&) {});
    now.on.run();
    return why;
  };
  const std::string ours{source_revision()};
  for (int i = 0; i < 2; ++i) {
    CHECK(refusal("c1", "future", "worker-2", durable::cluster_protocol + 1)
            .starts_with("it has version future"));
    CHECK(refusal("c2", ours, "worker-2").starts_with("it belongs to another cluster"));
    CHECK(refusal("c1", ours, "worker-1").starts_with("worker-1 is connected already"));
  }
  CHECK(refusal("c1", "another build", "worker-3").empty());
  CHECK(now.refused->count() == 6);
  CHECK(now.logged.size() == 3);
  for (std::size_t i = 0; i < refusals::lines_max; ++i)
    now.refused->add(std::to_string(i), "a stranger");
  CHECK(now.logged.size() == refusals::lines_max);
  now.on.stop(caller, worker);
}

} // namespace controller_test
