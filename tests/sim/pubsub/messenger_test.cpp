// SPDX-License-Identifier: BSD-3-Clause
// Tests broadcast::messenger on simulated nodes.
#include "tests/support/lab_nodes.hpp"

#include <catch2/catch.hpp>
#include <troupe/broadcast.hpp>

namespace messenger_test {

using namespace troupe;
using namespace troupe::broadcast;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;
using texts = std::vector<std::string>;

/// Keeps the packets, which the test then carries by hand.
struct mailbag final : router {
  peer_id reached;
  std::vector<bytes> packets;
  std::function<void(answer)> finish = [](const answer& done) { done({}); };

  void broadcast(byte_view packet, answer done) override {
    packets.push_back(to_bytes(packet));
    finish(std::move(done));
  }
  bool reaches(const peer_id& peer) const override { return peer == reached; }
  void send(const peer_id&, byte_view packet, answer done) override { broadcast(packet, std::move(done)); }
};

struct network {
  std::vector<texts> got;
  std::string answer;
  std::optional<reception> result;
  test::lab_nodes cluster;
  std::vector<messenger> nodes;
  std::vector<subscription> subscriptions;

  /// Each entry says whom a node connects to.
  explicit network(const std::vector<std::set<std::size_t>>& contacts)
    : got(contacts.size()), cluster(1, contacts.size()) {
    for (std::size_t i = 0; i < contacts.size(); ++i) {
      cluster.start(i, contacts[i]);
      nodes.emplace_back(cluster.host(i));
      subscriptions.push_back(nodes[i].on_message([this, i](const incoming& message) {
        got[i].push_back(std::string{message.type} + (message.to_all ? ":" : ">") +
                         std::string{as_text(message.content)});
      }));
    }
    pass(3s);
  }
  void pass(duration span) { cluster.scheduler().run_for(span); }
  submission::answer note() {
    answer = "no answer";
    return [this](const outcome& how) { answer = how ? "sent" : how.error().text; };
  }
  std::string to_all(const messenger& by, std::string_view text) {
    by.broadcast(as_bytes(text), note());
    pass(1s);
    return answer;
  }
  std::string to_one(const messenger& by, const peer_id& to, std::string_view text) {
    by.send(to, as_bytes(text), note());
    pass(25s);
    return answer;
  }
  reception bring(std::size_t to, byte_view packet) {
    result.reset();
    nodes[to].receive({}, packet, [this](reception told) { result = told; });
    pass(100ms);
    return result.value();
  }
  std::uint64_t dropped(std::size_t on, deduplicator::drop_reason why) const {
    const auto parts = std::any_cast<running>(*cluster.host(on).handles_of("broadcast"));
    return parts.counts->dropped.at(static_cast<std::size_t>(why));
  }
};

TEST_CASE("messenger: send dials a node that is not connected, or says why it cannot", "[sim][broadcast]") {
  network on{{{}, {0}, {0}}};
  post(on.cluster.host(1).links().peers, peer::disconnect{on.cluster.id(2)});
  post(on.cluster.host(2).links().peers, peer::disconnect{on.cluster.id(1)});
  on.pass(2s);
  REQUIRE_FALSE(on.cluster.in_session(1, 2));
  CHECK(on.to_one(on.nodes[1], on.cluster.id(2), "a") == "sent");
  CHECK(on.got == std::vector<texts>{{}, {}, {">a"}});
  CHECK_THAT(on.to_one(on.nodes[1], key_pair::from_seed({77}).id(), "b"),
             Contains("cannot be found or reached"));
  CHECK(on.to_one(on.nodes[1], on.cluster.id(1), "c") == "that is this node");
  bytes hashed_key(34, 1); // such as one of RSA
  hashed_key[0] = 0x12;
  hashed_key[1] = 0x20;
  CHECK_THAT(on.to_one(on.nodes[1], peer_id::from_multihash(hashed_key).value(), "d"), Contains("Ed25519"));
  CHECK_FALSE(on.nodes[1].has_unsent());
  CHECK(on.cluster.restarts(1, "broadcast") == 0);
}

TEST_CASE("messenger: a handler for a type only gets messages of that type", "[sim][broadcast]") {
  network on{{{}, {0}}};
  texts chat;
  const auto listening = on.nodes[1].with_type("chat").on_message(
    [&](const incoming& message) { chat.emplace_back(as_text(message.content)); });
  on.to_all(on.nodes[0], "a");
  on.to_all(on.nodes[0].with_type("chat"), "b");
  on.to_all(on.nodes[0].with_type("vote"), "c");
  on.to_one(on.nodes[0].with_type("chat"), on.cluster.id(1), "d");
  CHECK(on.got[1] == texts{":a", "chat:b", "vote:c", "chat>d"});
  CHECK(chat == texts{"b", "d"});
  for (const auto* type : {"", "two words"})
    CHECK_THAT(on.to_all(on.nodes[0].with_type(type), "e"), Contains("the name of a type"));
}

TEST_CASE("messenger: a router of the program reaches nodes that have no connection", "[sim][broadcast]") {
  network on{{{}, {}, {}}};
  const auto bag = std::make_shared<mailbag>();
  bag->reached = on.cluster.id(1);
  auto added = on.nodes[0].add_router(bag);
  CHECK(on.to_all(on.nodes[0], "all") == "sent");
  CHECK(on.to_one(on.nodes[0], on.cluster.id(1), "you") == "sent");
  REQUIRE(bag->packets.size() == 2);
  auto forged = bag->packets[0];
  *std::ranges::search(forged, as_bytes("all")).begin() = 'e';
  CHECK(on.bring(1, forged) == reception::invalid);
  CHECK(on.bring(1, {}) == reception::invalid);
  CHECK(on.dropped(1, deduplicator::drop_reason::malformed) == 2);
  CHECK(on.bring(1, bag->packets[0]) == reception::fresh);
  CHECK(on.bring(1, bag->packets[0]) == reception::known);
  CHECK(on.bring(0, bag->packets[0]) == reception::known);
  CHECK(on.bring(1, bag->packets[1]) == reception::fresh_private);
  CHECK(on.bring(2, bag->packets[1]) == reception::invalid);
  CHECK(on.got == std::vector<texts>{{}, {":all", ">you"}, {}});
  added = {};
  CHECK_THAT(on.to_all(on.nodes[0], "more"), Contains("nobody"));
  CHECK(bag->packets.size() == 2);
}

TEST_CASE("messenger: each message has one answer, whatever a router does", "[sim][broadcast]") {
  network on{{{}, {0}, {}}};
  const auto bag = std::make_shared<mailbag>();
  bag->reached = on.cluster.id(2);
  const auto added = on.nodes[0].add_router(bag);
  std::string expected_text;
  SECTION("it throws") {
    bag->finish = [](const auto&) { throw std::runtime_error{"torn"}; };
    expected_text = "torn";
  }
  SECTION("it forgets to answer") {
    bag->finish = [](const auto&) {};
    expected_text = "without an answer";
  }
  SECTION("it answers twice") {
    bag->finish = [](const router::answer& done) {
      done(unexpected(explained{"first"}));
      done({});
    };
    expected_text = "first";
  }
  CHECK_THAT(on.to_one(on.nodes[0], on.cluster.id(2), "a"), Contains(expected_text));
  CHECK(on.to_all(on.nodes[0], "b") == "sent"); // by gossip
  CHECK(on.got[1] == texts{":b"});
  CHECK_FALSE(on.nodes[0].has_unsent());
  CHECK(on.cluster.restarts(0, "broadcast") == 0);
}

TEST_CASE("messenger: a router that hangs does not hold up broadcasts that gossip takes",
          "[sim][broadcast]") {
  network on{{{}, {0}}};
  std::vector<router::answer> kept;
  const auto bag = std::make_shared<mailbag>();
  bag->finish = [&](const router::answer& done) { kept.push_back(done); };
  const auto added = on.nodes[0].add_router(bag);
  for (int i = 0; i < 10; ++i)
    CHECK(on.to_all(on.nodes[0], std::string(content_max, 'x')) == "sent");
  CHECK(kept.size() == 10);
}

TEST_CASE("messenger: packets of own routers that wait for their check are limited", "[sim][broadcast]") {
  network on{{{}, {}}};
  const auto bag = std::make_shared<mailbag>();
  const auto added = on.nodes[0].add_router(bag);
  on.to_all(on.nodes[0], std::string(content_max, 'x'));
  std::map<reception, int> results;
  for (int i = 0; i < 12; ++i)
    on.nodes[1].receive({}, bag->packets.at(0), [&](reception result) { ++results[result]; });
  on.pass(1s);
  CHECK(results ==
        std::map<reception, int>{{reception::fresh, 1}, {reception::known, 8}, {reception::ignored, 3}});
  CHECK(on.dropped(1, deduplicator::drop_reason::overloaded) == 3);
  CHECK(on.bring(1, bag->packets[0]) == reception::known);
}

TEST_CASE("messenger: the deduplicator knows its messages after a restart", "[sim][broadcast]") {
  network on{{{}, {0}}};
  const auto bag = std::make_shared<mailbag>();
  const auto added = on.nodes[0].add_router(bag);
  on.to_all(on.nodes[0], "before");
  on.cluster.crash_service(1, {"broadcast", "deduplicator"});
  on.pass(2s);
  REQUIRE(on.cluster.restarts(1, "broadcast") == 1);
  CHECK(on.bring(1, bag->packets.at(0)) == reception::known);
  on.to_all(on.nodes[0], "after");
  CHECK(on.got[1] == texts{":before", ":after"});
}

TEST_CASE("messenger: crashes under load never deliver a message twice", "[sim][broadcast]") {
  const std::string victim = GENERATE("deduplicator", "broadcast", "raintree");
  CAPTURE(victim);
  network on{{{}, {0}, {0, 1}}};
  for (const auto& each : on.nodes)
    each.handle_event(raintree::member_list{1, {on.cluster.id(0), on.cluster.id(1), on.cluster.id(2)}});
  on.pass(1s);
  for (int i = 0; i < 600; ++i) {
    on.nodes[0].broadcast(as_bytes(std::to_string(i)));
    on.pass(10ms);
    if (i % 200 == 100)
      on.cluster.crash_service(1, {"broadcast", victim});
  }
  on.pass(15s);
  const std::set<std::string> different{on.got[1].begin(), on.got[1].end()};
  CHECK(different.size() == on.got[1].size());
  CHECK(different.size() == 600);
}

} // namespace messenger_test
