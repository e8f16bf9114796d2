// SPDX-License-Identifier: BSD-3-Clause
#include "messages/types/random_stream.hpp"
#include "node/cluster/placement.hpp"

#include <catch2/catch.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace placement_test {

using namespace troupe;
using namespace troupe::cluster;
using std::chrono::seconds;

using names = std::vector<std::string>;

/// A controller's view of a cluster, and what its workers were told last.
struct scene {
  placement machine;
  time_point now{seconds{100}};
  std::map<std::string, names> ordered;
  std::map<std::string, names> colleagues;

  explicit scene(const names& nodes, bool settled = true, const std::set<std::string>& drained = {})
    : machine({nodes, 0, drained}) {
    machine.start(now);
    if (settled)
      settle();
  }
  explicit scene(placement::options how) : machine(std::move(how)) { settle(); }
  void settle() {
    machine.expire(timer_id{1}, now);
    take();
  }
  void wait_for_groups() {
    machine.expire(timer_id{2}, now);
    take();
  }
  void take() {
    while (const auto next = machine.poll())
      if (const auto* order = std::get_if<placement::orders>(&*next)) {
        ordered[order->worker] = order->nodes;
        colleagues[order->worker] = order->colleagues;
      }
  }
  std::string join(const std::string& worker, const names& running = {}) {
    std::vector<node_status> all;
    for (const auto& name : running)
      all.push_back({name, node_state::running});
    const auto refused = machine.handle(
      placement::joined{worker, "host", all, "machine of " + worker, "probe of " + worker}, now);
    take();
    return refused;
  }
  void lose(const std::string& worker) {
    machine.handle(placement::left{worker, "test"}, now);
    ordered.erase(worker);
    take();
  }
  void drain(const std::string& worker) {
    machine.handle(placement::drain{worker}, now);
    take();
  }
  void resume(const std::string& worker) {
    machine.handle(placement::resume{worker}, now);
    take();
  }
  /// The worker has done what it was told, and the roster is saved. `like` has all but the name and the id.
  void report(const std::string& worker, node_status like, const std::map<std::string, bool>& probes = {}) {
    std::vector<node_status> all;
    for (const auto& name : ordered[worker]) {
      like.name = name;
      like.peer = like.state == node_state::running ? "id of " + name : "";
      all.push_back(like);
    }
    machine.handle(placement::reported{worker, all, probes}, now);
    machine.handle(placement::saved{machine.wanted_roster()}, now);
    take();
  }
  /// The worker has done what it was told.
  void obey(const std::string& worker) {
    std::vector<node_status> all;
    for (const auto& name : ordered[worker])
      all.push_back({name, node_state::running});
    machine.handle(placement::reported{worker, all}, now);
    take();
  }
};

TEST_CASE("cluster: nodes are spread over the workers", "[unit][cluster]") {
  scene on{{"a", "b", "c", "d"}, false};
  on.join("w1");
  on.join("w2");
  REQUIRE(on.ordered["w1"].empty()); // others may still come, and may run some
  on.settle();
  REQUIRE(on.ordered["w1"].size() == 2);
  REQUIRE(on.ordered["w2"].size() == 2);
}

TEST_CASE("cluster: all workers hear which nodes belong to the cluster", "[unit][cluster]") {
  scene on{{"a", "b"}, false};
  on.join("w1");
  on.join("w2");
  on.settle();
  for (const auto* worker : {"w1", "w2"})
    on.report(worker, {"", node_state::running});
  for (const auto* worker : {"w1", "w2"})
    CHECK(on.colleagues[worker] == names{"id of a", "id of b"});
  REQUIRE(on.machine.handle(placement::remove{"a"}, on.now).empty());
  on.take();
  for (const auto* worker : {"w1", "w2"})
    CHECK(on.colleagues[worker] == names{"id of b"});
}

TEST_CASE("cluster: the nodes of a lost worker go to the others, with the reason", "[unit][cluster]") {
  scene on{{"a", "b", "c", "d"}, false};
  on.join("w1");
  on.join("w2");
  on.settle();
  on.obey("w1");
  on.obey("w2");
  REQUIRE(on.machine.worker_of("b") == "w2");
  on.lose("w2");
  REQUIRE(on.ordered["w1"] == names{"a", "b", "c", "d"});
  REQUIRE(on.machine.worker_of("b").empty()); // not yet
  on.obey("w1");
  REQUIRE(on.machine.worker_of("b") == "w1");
  REQUIRE(on.machine.snapshot().nodes[1].moved_why == "w2 was lost");
  REQUIRE(on.machine.snapshot().nodes[0].moves == 0);
}

TEST_CASE("cluster: without another worker, nodes wait for the next one", "[unit][cluster]") {
  scene on{{"a"}};
  on.join("w1");
  on.obey("w1");
  on.lose("w1");
  on.join("w2");
  REQUIRE(on.ordered["w2"] == names{"a"});
}

TEST_CASE("cluster: a drained worker keeps its nodes until another one can take them", "[unit][cluster]") {
  scene on{{"a", "b"}};
  on.join("w1");
  on.obey("w1");
  on.drain("w1");
  REQUIRE(on.ordered["w1"] == names{"a", "b"});
  on.join("w2");
  REQUIRE(on.ordered["w1"].empty());
  REQUIRE(on.ordered["w2"] == names{"a", "b"});
}

TEST_CASE("cluster: a drained worker takes nodes again when the operator says so, and not before",
          "[unit][cluster]") {
  scene on{{"a"}, true, {"w1"}}; // it was drained before this controller was started
  on.join("w1");
  REQUIRE(on.ordered["w1"].empty());
  on.lose("w1");
  on.join("w1");
  REQUIRE(on.machine.snapshot().workers.front().drained);
  REQUIRE(on.ordered["w1"].empty());
  on.resume("w1");
  REQUIRE(on.ordered["w1"] == names{"a"});
}

TEST_CASE("cluster: a drained worker that crashes gets its nodes back if nobody else can take them",
          "[unit][cluster]") {
  scene on{{"a"}};
  on.join("w1");
  on.obey("w1");
  on.drain("w1");
  on.lose("w1");
  on.join("w1");
  REQUIRE(on.ordered["w1"] == names{"a"});
}

TEST_CASE("cluster: after a restart of the controller, nodes stay where they run", "[unit][cluster]") {
  scene on{{"a", "b", "c"}, false};
  on.join("w1", {"b", "c"});
  on.join("w2", {"a"});
  on.settle();
  REQUIRE(on.ordered["w1"] == names{"b", "c"});
  REQUIRE(on.ordered["w2"] == names{"a"});
  for (const auto& node : on.machine.snapshot().nodes)
    REQUIRE(node.moves == 0);
}

TEST_CASE("cluster: a worker that was only disconnected gets its nodes back", "[unit][cluster]") {
  scene on{{"a"}};
  on.join("w1");
  on.obey("w1");
  on.join("w2");
  on.lose("w1"); // but it goes on running the node, so w2 cannot start it
  REQUIRE(on.ordered["w2"] == names{"a"});
  on.join("w1", {"a"});
  REQUIRE(on.ordered["w1"] == names{"a"});
  REQUIRE(on.ordered["w2"].empty());
  on.lose("w1");
  on.obey("w2");        // now it has started
  on.join("w1", {"a"}); // an old report
  REQUIRE(on.ordered["w1"].empty());
  REQUIRE(on.ordered["w2"] == names{"a"});
}

TEST_CASE("cluster: a worker that joins with unknown nodes must stop them", "[unit][cluster]") {
  scene on{{"a"}};
  on.join("w1", {"x"});
  REQUIRE(on.ordered["w1"] == names{"a"});
}

const node_status runs{"", node_state::running};

TEST_CASE("cluster: a worker on which a node does not start gets no more", "[unit][cluster]") {
  scene on{{"a"}};
  on.join("w1");
  on.join("w2");
  on.report("w1", {.name = "", .why = "no room", .failures = placement::failures_max - 1});
  REQUIRE(on.ordered["w1"] == names{"a"});
  on.report("w1", {.name = "", .why = "no room", .failures = placement::failures_max});
  REQUIRE(on.ordered["w2"] == names{"a"});
  SECTION("it runs on the next one") {
    on.report("w2", runs);
    REQUIRE(on.machine.handle(placement::add{"b"}, on.now).empty());
    on.machine.handle(placement::balance{}, on.now);
    on.take();
    REQUIRE(on.ordered["w2"] == names{"a", "b"});
    REQUIRE_FALSE(on.machine.snapshot().workers.front().warning.empty());
  }
  SECTION("but a node that starts nowhere stays, and blames nobody") {
    on.report("w2", {.name = "", .why = "damaged", .failures = placement::failures_max});
    REQUIRE(on.ordered["w2"] == names{"a"});
    REQUIRE(on.machine.snapshot().workers.front().warning.empty());
  }
}

TEST_CASE("cluster: the voters of a group move apart, one at a time", "[unit][cluster]") {
  scene on{{"a", "b", "c"}};
  for (const auto* worker : {"w1", "w2", "w3"})
    on.join(worker);
  const node_status votes{.name = "", .state = node_state::running, .group = "g"};
  on.report("w1", votes);
  on.wait_for_groups();
  REQUIRE(on.ordered["w1"].size() == 2);
  on.report("w1", votes);
  on.wait_for_groups();
  REQUIRE(on.ordered["w1"].size() == 2); // the first one does not run yet
  on.report("w2", votes);
  on.wait_for_groups();
  on.report("w3", votes);
  for (const auto* worker : {"w1", "w2", "w3"})
    REQUIRE(on.ordered[worker].size() == 1);
}

TEST_CASE("cluster: no voter moves to a worker whose nodes have yet to name their group", "[unit][cluster]") {
  scene on{{"a", "b", "c", "d"}, false};
  on.join("w1");
  on.join("w2");
  on.settle();
  const node_status votes{.name = "", .state = node_state::running, .group = "g"};
  on.report("w1", votes);
  on.wait_for_groups();
  on.report("w2", {.name = "", .state = node_state::running});
  on.report("w2", votes);
  on.wait_for_groups();
  for (const auto& node : on.machine.snapshot().nodes)
    CHECK(node.moves == 0);
}

TEST_CASE("cluster: with a store, a node only goes to workers that have found the probe of its own",
          "[unit][cluster]") {
  scene on{placement::options{.nodes = {"a"}, .is_shared = false}};
  for (const auto* worker : {"w1", "w2", "w3"})
    on.join(worker);
  on.report("w2", runs, {{"probe of w1", false}});
  on.report("w3", runs, {{"probe of w1", true}});
  on.report("w1", runs);
  scene next{
    placement::options{.nodes = {}, .records = on.machine.wanted_roster().nodes, .is_shared = false}};
  next.join("w2");
  REQUIRE(next.ordered["w2"].empty());
  REQUIRE(next.machine.snapshot().nodes.front().now.why == "it waits for w1 or w3, where its data is");
  next.join("w3");
  REQUIRE(next.ordered["w3"] == names{"a"});
  next.report("w3", runs); // the copy of w1 may be out of date now
  next.lose("w3");
  next.join("w1");
  REQUIRE(next.ordered["w1"].empty());
  REQUIRE(next.machine.handle(placement::remove{"a"}, next.now).empty());
  REQUIRE(next.machine.handle(placement::add{"a"}, next.now).empty());
  next.take();
  REQUIRE(next.ordered["w1"] == names{"a"});
}

TEST_CASE("cluster: a store takes the ids that nodes have had without it", "[unit][cluster]") {
  scene on{placement::options{.nodes = {}, .is_shared = false}};
  on.machine.handle(placement::joined{.worker = "w1",
                                      .host = "",
                                      .nodes = {},
                                      .listed = {"a", "b"},
                                      .records = {{"a", {"id"}}, {"b", {.is_removed = true}}}},
                    on.now);
  REQUIRE(on.machine.snapshot().nodes.size() == 1);
  REQUIRE(on.machine.snapshot().nodes.front().now.peer == "id");
}

TEST_CASE("cluster: a new node takes no calls before its id is saved", "[unit][cluster]") {
  scene on{{"a"}};
  on.join("w1");
  on.machine.handle(placement::reported{"w1", {{"a", node_state::running, "id"}}}, on.now);
  REQUIRE(on.machine.worker_of("a").empty());
  on.machine.handle(placement::saved{roster_from(to_text(on.machine.wanted_roster())).value()}, on.now);
  REQUIRE(on.machine.worker_of("a") == "w1");
}

TEST_CASE("cluster: addresses on loopback are not given to other machines, and show in the status",
          "[unit][cluster]") {
  scene on{{"a"}};
  on.join("w1");
  on.report("w1", {.name = "", .state = node_state::running, .address = "/ip4/127.0.0.1/tcp/1"});
  on.machine.handle(placement::joined{"w2", "host", {}, "another machine"}, on.now);
  while (const auto next = on.machine.poll())
    if (const auto* order = std::get_if<placement::orders>(&*next); order && order->worker == "w2")
      REQUIRE(order->peers.empty());
  REQUIRE_THAT(on.machine.snapshot().workers.front().warning, Catch::Contains("--address"));
}

TEST_CASE("cluster: a removed node is listed until it has stopped, and a folder does not bring it back",
          "[unit][cluster]") {
  scene on{{"a"}};
  on.join("w1");
  on.report("w1", runs);
  REQUIRE(on.machine.handle(placement::remove{"a"}, on.now).empty());
  REQUIRE(on.machine.has_node("a"));
  on.take();
  on.report("w1", runs);
  on.machine.handle(placement::joined{.worker = "w2", .host = "", .nodes = {}, .listed = {"a", "b"}}, on.now);
  REQUIRE((!on.machine.has_node("a") && on.machine.has_node("b")));
  for (const auto* name : {"b", "../a", "worker-1", ""})
    REQUIRE_FALSE(on.machine.handle(placement::add{name}, on.now).empty());
}

TEST_CASE("cluster: the number of nodes is limited", "[unit][cluster]") {
  names all;
  for (std::size_t i = 0; i < placement::nodes_max; ++i)
    all.push_back(fmt::format("n{}", i));
  scene on{all, false};
  REQUIRE_THAT(on.machine.handle(placement::add{"one-more"}, on.now), Catch::Contains("at most"));
}

TEST_CASE("cluster: the number of workers is limited", "[unit][cluster]") {
  scene on{{"a"}};
  for (std::size_t i = 0; i < placement::workers_max; ++i) {
    REQUIRE(on.join(fmt::format("w{}", i)).empty());
    on.lose(fmt::format("w{}", i));
  }
  REQUIRE_FALSE(on.join("one more").empty());
  REQUIRE(on.join("w7").empty()); // known ones may come back
}

TEST_CASE("cluster: whatever happens, each node is ordered at one worker only", "[unit][cluster]") {
  const names nodes{"a", "b", "c", "d", "e", "f", "g"};
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    scene on{nodes, seed % 2 == 0};
    random_stream rng{seed};
    std::set<std::string> present;
    for (int step = 0; step < 60; ++step) {
      const auto worker = fmt::format("w{}", rng.below(4));
      const auto what = rng.below(5);
      if (!present.contains(worker)) {
        on.join(worker, on.ordered[worker]);
        present.insert(worker);
      } else if (what == 0) {
        on.lose(worker);
        present.erase(worker);
      } else if (what == 1) {
        on.drain(worker);
      } else {
        on.obey(worker);
      }
      std::multiset<std::string> all;
      for (const auto& [name, ordered] : on.ordered)
        if (present.contains(name))
          all.insert(ordered.begin(), ordered.end());
      INFO("seed " << seed << ", step " << step);
      REQUIRE(std::set<std::string>{all.begin(), all.end()}.size() == all.size());
    }
    on.settle();
    on.join("last");
    std::size_t ordered = 0;
    present.insert("last");
    for (const auto& name : present)
      ordered += on.ordered[name].size();
    REQUIRE(ordered == nodes.size()); // and none is forgotten
  }
}

} // namespace placement_test
