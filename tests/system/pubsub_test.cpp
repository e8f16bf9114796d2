// SPDX-License-Identifier: BSD-3-Clause
// Topics and broadcasts between real nodes, as users type them.
#include "tests/system/node_processes.hpp"

#include <catch2/catch.hpp>

namespace pubsub_system_test {

using namespace troupe;
using namespace troupe::test;

TEST_CASE("pubsub: a chat between consoles", "[system][pubsub]") {
  node_process first{{"--type", "none"}};
  node_process second{{"--type", "none", "--peer", first.address()}};
  node_process third{{"--type", "none", "--peer", first.address()}};
  for (auto* each : {&first, &second, &third})
    each->await("peers 3");
  REQUIRE(first.reply("publish chat hello", "publish:").find("nobody") != std::string::npos);
  REQUIRE(first.reply("subscribe chat", "subscribed") == "subscribed to chat");
  REQUIRE(second.reply("subscribe chat", "subscribed") == "subscribed to chat");
  for (auto* each : {&first, &second, &third})
    each->await("topic chat");
  REQUIRE(third.reply("publish chat good morning", "sent") == "sent");
  REQUIRE(first.reply("", "[chat]") == "[chat] " + third.actor() + ": good morning");
  REQUIRE(second.reply("", "[chat]") == "[chat] " + third.actor() + ": good morning");
  REQUIRE(first.reply("topics", "chat: ").starts_with("chat: subscribed, 1 peer"));
}

TEST_CASE("pubsub: the last messages of a script arrive before its node ends", "[system][pubsub]") {
  node_process reader{{"--type", "none"}};
  REQUIRE(reader.reply("subscribe t", "subscribed") == "subscribed to t");
  std::string script = "wait topic t\n";
  for (int i = 0; i < 50; ++i)
    script += "publish t message " + std::to_string(i) + "\n";
  const auto done = run({TROUPE_BINARY, "node", "--type", "none", "--peer", reader.address()}, script);
  INFO(done.output);
  REQUIRE(done.code == 0);
  for (int i = 0; i < 50; ++i) // in any order
    REQUIRE(reader.reply("", "[t]").starts_with("[t]"));
}

TEST_CASE("pubsub: the chat of the documentation", "[system][pubsub][examples]") {
  const std::string greeting = "others join with: chat ";
  child_process first{{TROUPE_PROGRAMS "/chat"}};
  const auto address = first.read_line().value_or("").substr(greeting.size());
  child_process second{{TROUPE_PROGRAMS "/chat", address}};
  REQUIRE(second.read_until(greeting));
  // Until the first one has heard of the other's subscription, its lines are refused.
  std::optional<std::string> came;
  for (int tries = 0; tries < 50 && !came; ++tries) {
    first.write_line("hello");
    came = second.read_until(": hello", child_process::seconds{0.2});
  }
  REQUIRE(came);
  second.write_line("hello too");
  REQUIRE(first.read_until(": hello too"));
}

TEST_CASE("broadcast: everybody gets it, over the tree or by gossip", "[system][broadcast]") {
  node_process first{{"--type", "none"}};
  node_process second{{"--type", "none", "--peer", first.address()}};
  for (auto* each : {&first, &second})
    each->await("topic /troupe/broadcast/1");
  REQUIRE(first.reply("broadcast hello all", "sent") == "sent");
  REQUIRE(second.reply("", "[broadcast]") == "[broadcast] " + first.actor() + ": hello all");
  REQUIRE(second.reply("send " + first.actor() + " hello you", "sent") == "sent");
  REQUIRE(first.reply("", "[to me]") == "[to me] " + second.actor() + ": hello you");
}

} // namespace pubsub_system_test
