// SPDX-License-Identifier: BSD-3-Clause
// Crashes the actors of six subsystems while they have work, and checks that the work completes.
#include "actors/agreement/broadcast/instance_actor.hpp"
#include "actors/chunks/chunks_interface.hpp"
#include "actors/pubsub/pubsub_interface.hpp"
#include "tests/support/lab_nodes.hpp"

#include <catch2/catch.hpp>
#include <troupe/broadcast.hpp>

namespace subsystems_test {

using namespace troupe;
using namespace std::chrono_literals;

constexpr std::size_t nodes = 4;

/// A voting group, in which actors crash just before they would handle a message.
struct crashing_group {
  explicit crashing_group(std::uint64_t seed) : cluster(seed, nodes) {
    for (std::size_t i = 0; i < nodes; ++i)
      cluster.start(i);
    for (std::size_t i = 0; i < nodes * nodes; ++i)
      cluster.trust(i / nodes, i % nodes);
    pass(3s);
  }
  ~crashing_group() { cluster.scheduler().before_each_job(nullptr); }

  void pass(duration span) { cluster.scheduler().run_for(span); }

  /// The next `count` actors of this kind that have had `turns` turns from now on crash in their next one.
  void crash(std::string_view kind, std::size_t count, std::size_t turns) {
    cluster.scheduler().before_each_job(
      [=, this, seen = std::map<caf::actor_id, std::size_t>{}](caf::resumable& job) mutable {
        const auto* actor = dynamic_cast<caf::scheduled_actor*>(&job);
        if (count > 0 && actor != nullptr && actor->name() == kind && seen[actor->id()]++ == turns) {
          --count;
          cluster.sink().crash(actor->address(), actor->name());
        }
      });
  }

  void add_on(std::size_t node) {
    const auto value = added.size() + 1;
    added.insert(value);
    cluster.execute(node, "add", value, [this](const std::string& error) { answers.push_back(error); });
  }

  void check_operations() {
    CHECK(answers == std::vector<std::string>(added.size()));
    const auto agreed = cluster.delivered(0);
    for (std::size_t i = 0; i < nodes; ++i) {
      const auto status = cluster.ask(i);
      pass(10ms);
      CHECK(status->values == added);
      for (const auto& [slot, proof] : cluster.stored(i))
        CHECK(proof->header == agreed.at(slot)->header);
      const auto& memory = cluster.memory(i);
      CHECK(memory.counters.delivered == added.size());
      CHECK(memory.evidence.empty());
      CHECK(cluster.locked(i).empty());
    }
    CHECK(cluster.sink().crashes().empty());
  }

  /// Only restarts of the direct children of services count.
  std::uint64_t restarts(const std::string& service) const {
    std::uint64_t sum = 0;
    for (std::size_t i = 0; i < nodes; ++i)
      sum += cluster.restarts(i, service);
    return sum;
  }

  std::set<std::uint64_t> added;
  std::vector<std::string> answers;
  test::lab_nodes cluster;
};

void read_into(std::string& text, const std::shared_ptr<http_body>& body) {
  body->next([&text, body](const expected<std::string, explained>& piece) {
    text += piece ? *piece : piece.error().text;
    if (piece && !piece->empty())
      read_into(text, body);
  });
}

TEST_CASE("instances: a crash in any phase loses nothing, and the replica goes on",
          "[sim][brb][subsystems]") {
  // An instance takes up to five turns for its start, the echoes, their checks and its end.
  const auto turns = GENERATE(range(0u, 5u));
  const auto seed = GENERATE(1u, 2u);
  CAPTURE(turns, seed);
  crashing_group group{seed};
  for (int round = 0; round < 10; ++round) {
    group.crash("instance", 2, turns);
    for (std::size_t i = 0; i < 2 * nodes; ++i) {
      group.add_on(i % nodes);
      group.pass(3ms);
    }
  }
  group.pass(3s);
  CHECK(group.cluster.sink().injected() >= 5);
  CHECK(group.restarts("agreement") == 0);
  group.check_operations();
  CHECK(group.cluster.stop_all(30s));
  CHECK(group.cluster.tear_down() == 0);
}

TEST_CASE("instances: one that always crashes ends the replica, and the next replica delivers its slot",
          "[sim][brb][subsystems]") {
  const auto beyond_limit = GENERATE(0u, 1u);
  crashing_group group{1};
  group.crash("instance", brb::instance_restarts_max + beyond_limit, 0);
  group.add_on(0);
  group.pass(3s);
  CHECK(group.cluster.sink().injected() == brb::instance_restarts_max + beyond_limit);
  CHECK(group.cluster.sink().escalations().size() == beyond_limit);
  CHECK(group.restarts("agreement") == beyond_limit);
  group.check_operations();
}

TEST_CASE("subsystems: each of the six crashes under load, and its work goes on", "[sim][node][subsystems]") {
  const std::string kind = GENERATE("peer", "instance", "fetch", "syncer", "topic", "deduplicator");
  CAPTURE(kind);
  std::multiset<std::string> sent;
  std::array<std::multiset<std::string>, nodes> published;
  std::array<std::multiset<std::string>, nodes> broadcasts;
  std::map<std::string, std::string> downloads; // by what was put
  crashing_group group{1};
  const auto host = [&](std::size_t node) { return group.cluster.host(node); };
  std::vector<subscription> subscriptions;
  for (std::size_t i = 0; i < nodes; ++i) {
    subscriptions.push_back(pubsub::topics{host(i)}.subscribe(
      "news", [&, i](const auto& message) { published[i].emplace(as_text(message->data())); }));
    subscriptions.push_back(broadcast::messenger{host(i)}.on_message(
      [&, i](const auto& message) { broadcasts[i].emplace(as_text(message.content)); }));
  }
  group.pass(3s);

  for (std::size_t round = 0; round < 30; ++round) {
    const auto text = *sent.insert("text " + std::to_string(round));
    pubsub::topics{host(0)}.publish("news", as_bytes(text));
    broadcast::messenger{host(0)}.broadcast(as_bytes(text));
    group.cluster.scheduler().settle(); // The sender has accepted both.
    if (round % 10 == 5)
      group.crash(kind, 1, round / 10 % 2);
    group.add_on(round % nodes);
    chunks::files{host(0)}.put(whole_body(text), [&, text](const auto& address) {
      if (address)
        read_into(downloads[text], chunks::files{host(1)}.read_from_peers(*address));
    });
    group.pass(100ms);
  }
  group.pass(30s);

  CHECK(group.cluster.sink().injected() == 3);
  CHECK(group.cluster.sink().escalations().empty());
  CHECK(group.restarts("agreement") + group.restarts("chunks") + group.restarts("pubsub") == 0);
  group.check_operations();
  for (const auto& text : sent)
    CHECK(downloads[text] == text);
  std::size_t lost = 0;
  for (std::size_t i = 1; i < nodes; ++i) {
    CHECK(std::ranges::includes(sent, published[i]));
    lost += sent.size() - published[i].size();
    CHECK(std::ranges::includes(sent, broadcasts[i]));
    lost += sent.size() - broadcasts[i].size();
    std::uint64_t synchronised = 0;
    chunks::files{host(i)}.status([&](const auto& state) { synchronised = state ? state->chunks : 0; });
    group.pass(1s);
    CHECK(synchronised == sent.size());
  }
  // Gossipsub repeats nothing within a mesh, so each crash of a topic can lose the message in its mailbox.
  // That may be a broadcast, as those travel on a topic, too.
  CHECK(lost <= (kind == "topic" ? 3 : 0));
}

} // namespace subsystems_test
