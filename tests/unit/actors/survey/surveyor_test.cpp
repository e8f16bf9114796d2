// SPDX-License-Identifier: BSD-3-Clause
#include "actors/survey/surveyor.hpp"

#include "messages/crypto/box.hpp"
#include "messages/types/overloaded.hpp"

#include <catch2/catch.hpp>

#include <deque>

namespace surveyor_test {

using namespace troupe;
using namespace troupe::survey;
using namespace std::chrono_literals;

namespace {

key_pair key_number(std::size_t number) {
  return key_pair::from_seed({static_cast<std::uint8_t>(number), static_cast<std::uint8_t>(number >> 8U), 7});
}

/// Surveyors whose messages take 1 ms. The clock of node i is i hours ahead, and it answers "secret i".
struct network {
  struct node {
    peer_id id;
    std::shared_ptr<observers> allowed;
    surveyor machine;
    std::map<timer_id, time_point> timers = {};
    std::size_t consulted = 0;
    std::size_t reports = 0;
    std::size_t limited = 0;
    bool is_silent = false;
  };

  std::deque<node> nodes;
  std::vector<std::pair<peer_id, surveyor::send_message>> under_way;
  std::function<void(const peer_id& from, surveyor::send_message&)> tamper = [](auto&, auto&) {};
  std::vector<findings> results;
  std::size_t padding = 0; ///< of answers
  time_point now{};

  explicit network(std::size_t size) {
    for (std::size_t i = 0; i < size; ++i) {
      const auto allowed = std::make_shared<observers>();
      nodes.push_back({key_number(i).id(), allowed,
                       surveyor{key_number(i), "test", {{}, (i + 1) * 3'600'000'000'000}, allowed}});
    }
  }
  void link(std::size_t first, std::size_t second, bool is_local = true) {
    nodes[first].machine.handle(surveyor::joined{nodes[second].id, is_local}, now);
    nodes[second].machine.handle(surveyor::joined{nodes[first].id, is_local}, now);
  }
  void line(bool is_local = true) {
    for (std::size_t i = 1; i < nodes.size(); ++i)
      link(i - 1, i, is_local);
  }
  void drain(std::size_t index) {
    auto& own = nodes[index];
    const auto body = to_bytes(as_bytes("secret " + std::to_string(index) + std::string(padding, ' ')));
    while (auto effect = own.machine.poll())
      std::visit(overloaded{[&](surveyor::send_message& order) { under_way.emplace_back(own.id, order); },
                            [&](surveyor::consult& order) {
                              ++own.consulted;
                              own.machine.handle(surveyor::consulted{order.asked.id, body}, now);
                            },
                            [&](surveyor::ended& survey) { results.push_back(survey.nodes); },
                            [&](surveyor::declined& refusal) {
                              own.limited += refusal.reason == outcome::busy ? 1 : 0;
                            },
                            [&](report&) { ++own.reports; },
                            [&](arm& order) { own.timers[order.timer] = now + order.after; },
                            [&](cancel& order) { own.timers.erase(order.timer); }},
                 *effect);
  }
  void step() {
    for (std::size_t i = 0; i < nodes.size(); ++i) {
      for (const auto& [timer, due] : std::map{nodes[i].timers})
        if (due <= now) {
          nodes[i].timers.erase(timer);
          nodes[i].machine.expire(timer, now);
        }
      drain(i);
    }
    now += 1ms;
    for (auto& sent : std::exchange(under_way, {})) {
      tamper(sent.first, sent.second);
      if (auto& receiver = *std::ranges::find(nodes, sent.second.to, &node::id); !receiver.is_silent)
        std::visit(
          [&]<class Message>(const Message& message) {
            receiver.machine.handle(surveyor::received<Message>{sent.first, message}, now);
          },
          sent.second.message);
    }
  }
  /// The outcome for each node, from a survey of node 0.
  std::string ask(const inquiry& request = {"any"}) {
    results.clear();
    REQUIRE(nodes[0].machine.handle(request, now));
    for (const auto end = now + 10s; results.empty() && now < end;)
      step();
    std::string letters;
    for (const auto& each : nodes)
      letters +=
        results.at(0).contains(each.id) ? "AFSRB?O+"[static_cast<int>(results[0].at(each.id).result)] : '-';
    return letters;
  }
  /// A question of node 0 to its first peer, which is not sent.
  question fresh_question() {
    surveyor origin{key_number(0), "test", {{}, ++questions}, nullptr};
    origin.handle(surveyor::joined{nodes[1].id}, {});
    REQUIRE(origin.handle(inquiry{"any"}, {}));
    return std::get<question>(std::get<surveyor::send_message>(origin.poll().value()).message);
  }
  void hand_over(const question& message) {
    nodes[1].machine.handle(surveyor::received<question>{nodes[0].id, message}, now);
    drain(1);
  }

  std::uint64_t questions = 0;
};

} // namespace

TEST_CASE("survey: each node of a ring answers once, and the clocks are measured", "[unit][survey]") {
  network ring{6};
  ring.line();
  ring.link(5, 0);
  REQUIRE(ring.ask() == "AAAAAA");
  CHECK(ring.now < time_point{10ms});
  for (std::size_t i = 0; i < 6; ++i) {
    const auto& reply = ring.results[0].at(ring.nodes[i].id);
    CHECK(as_text(reply.body) == "secret " + std::to_string(i));
    CHECK(reply.ahead.likely() == std::chrono::hours{i});
    CHECK(ring.nodes[i].consulted == 1);
  }
  CHECK(clock_offset::measure(100, 190, 190, 200).likely() == 0ns); // a slow way there is no skew
  CHECK(clock_offset{300us, 20ms}.likely() == 300us);
}

TEST_CASE("survey: a full mesh takes one question and one answer for each peer", "[unit][survey]") {
  network mesh{8};
  for (std::size_t i = 0; i < 8; ++i)
    for (std::size_t j = 0; j < i; ++j)
      mesh.link(i, j);
  int messages = 0;
  mesh.tamper = [&](auto&, auto&) { ++messages; };
  CHECK(mesh.ask() == "AAAAAAAA");
  CHECK(messages == 14);
}

TEST_CASE("survey: silent and older nodes are named", "[unit][survey]") {
  network star{4};
  star.link(0, 1);
  star.link(1, 2);
  star.nodes[1].machine.handle(surveyor::joined{star.nodes[3].id, true, true}, {});
  star.nodes[2].is_silent = true;
  CHECK(star.ask() == "AA?O");
  CHECK(star.now < time_point{2'010ms});
  const auto before = star.now;
  CHECK(star.ask({.service = "any", .patience = 1h}) == "AA?O");
  CHECK(star.now - before < surveyor::time_max + 10ms);
  CHECK(star.ask({.service = "any", .only = {star.nodes[1].id}}) == "AA--");
}

TEST_CASE("survey: only those who may look get answers", "[unit][survey]") {
  network far{4};
  far.link(0, 1, false);
  far.link(1, 2, true); // on one machine
  far.link(2, 3, false);
  const std::set origin{far.nodes[0].id};
  CHECK(far.ask() == "AS--");
  far.nodes[1].allowed->set_listed(std::set<peer_id>{});
  CHECK(far.ask() == "AR--");
  CHECK(far.nodes[1].consulted == 0);
  far.nodes[1].allowed->set_listed(origin);
  CHECK(far.ask() == "AAR-");
  far.nodes[2].allowed->set_voters(origin);
  far.nodes[3].allowed->set_listed(std::set{far.nodes[2].id}); // which only passes the question on
  CHECK(far.ask() == "AAAR");
  far.nodes[3].allowed->set_listed(origin);
  CHECK(far.ask() == "AAAA");
  far.nodes[2].allowed->set_voters({});
  CHECK(far.ask() == "AAR-");
}

TEST_CASE("survey: a node in between can neither read, forge nor replay", "[unit][survey]") {
  network row{3};
  row.line();
  const auto last = row.nodes[2].id;
  const auto with_answer = [&](const std::function<void(answer&)>& change) {
    row.tamper = [&](auto&, surveyor::send_message& order) {
      if (auto* passed = std::get_if<answer>(&order.message); passed && passed->node == last)
        change(*passed);
    };
    return row.ask();
  };
  bytes earlier;
  REQUIRE(with_answer([&](answer& passed) { earlier = passed.content; }) == "AAA");
  CHECK(as_text(earlier).find("secret") == std::string::npos);
  CHECK_FALSE(open_box(key_number(1), last, earlier));
  CHECK(with_answer([&](answer& passed) { passed.content = earlier; }) == "AA?");
  CHECK(with_answer([&](answer& passed) {
          passed.content = encode(node_reply{last, passed.id.number, outcome::answered});
        }) == "AA?");
  row.tamper = [&](auto&, surveyor::send_message& order) {
    if (auto* passed = std::get_if<question>(&order.message); passed && order.to == last) {
      auto changed = decode_terms(passed->signed_terms).value();
      changed.service = "another";
      passed->signed_terms = encode(changed);
    }
  };
  CHECK(row.ask() == "AA?");
  CHECK(row.nodes[2].reports == 1);
}

TEST_CASE("survey: own questions wait for their rate, and too many are refused", "[unit][survey]") {
  network pair{2};
  pair.line();
  for (int i = 0; i < 300; ++i)
    REQUIRE(pair.ask() == "AA");
  CHECK(pair.now > time_point{3'900ms});
  auto& machine = pair.nodes[0].machine;
  CHECK_FALSE(machine.handle(inquiry{"any", bytes(question_bytes_max + 1)}, pair.now));
  for (std::size_t i = 0; i < surveyor::own_max; ++i)
    REQUIRE(machine.handle(inquiry{"any"}, pair.now));
  CHECK_FALSE(machine.handle(inquiry{"any"}, pair.now));
}

TEST_CASE("survey: the questions of a peer have a rate, and old ones are forgotten", "[unit][survey]") {
  network pair{2};
  pair.line();
  const auto first = pair.fresh_question();
  pair.hand_over(first);
  for (int i = 0; i < 209; ++i)
    pair.hand_over(pair.fresh_question());
  CHECK(pair.nodes[1].consulted == 200);
  CHECK(pair.nodes[1].limited == 10);
  for (std::size_t i = 200; i <= surveyor::routes_max; ++i) {
    pair.now += 20ms;
    pair.hand_over(pair.fresh_question());
    pair.hand_over(first);
  }
  CHECK(pair.nodes[1].consulted == surveyor::routes_max + 2);
}

TEST_CASE("survey: a question may overtake the news of its session", "[unit][survey]") {
  network crowd{surveyor::early_max + 3};
  for (std::size_t i = 2; i < crowd.nodes.size(); ++i)
    crowd.nodes[1].machine.handle(surveyor::received<question>{crowd.nodes[i].id, crowd.fresh_question()},
                                  {});
  for (std::size_t i = 2; i < crowd.nodes.size(); ++i)
    crowd.link(1, i);
  crowd.drain(1);
  CHECK(crowd.nodes[1].consulted == surveyor::early_max);
}

TEST_CASE("survey: a node passes on a limited amount from each peer that it has asked", "[unit][survey]") {
  network star{5};
  for (const auto leaf : {0U, 2U, 3U})
    star.link(1, leaf);
  star.hand_over(star.fresh_question());
  const auto is_passed = [&](std::size_t leaf) {
    star.under_way.clear();
    const auto sender = star.nodes[leaf].id;
    star.nodes[1].machine.handle(
      surveyor::received<answer>{sender, {{star.nodes[0].id, 1}, sender, bytes(answer_bytes_max)}}, star.now);
    star.drain(1);
    return !star.under_way.empty();
  };
  for (int i = 0; i < 32; ++i)
    REQUIRE(is_passed(2));
  CHECK_FALSE(is_passed(2));
  CHECK(is_passed(3));
  CHECK_FALSE(is_passed(4));
  star.now += surveyor::time_max + 1ms;
  CHECK_FALSE(is_passed(3));
}

TEST_CASE("survey: answers and nodes have limits", "[unit][survey]") {
  network pair{2};
  pair.line();
  pair.padding = answer_bytes_max;
  CHECK(pair.ask() == "FF");

  const auto origin = pair.nodes[0].id;
  std::vector<peer_id> others;
  for (std::size_t i = 2; i < nodes_max + 10; ++i)
    others.push_back(key_number(i).id());
  tally replies{origin, {}, 0};
  replies.add({.node = origin, .result = outcome::answered, .neighbours = others}, 0);
  for (std::size_t i = 0; i < 32; ++i)
    replies.add({.node = others[i], .result = outcome::answered, .body = bytes(answer_bytes_max)}, 0);
  CHECK_FALSE(replies.wants(others.back()));
  const auto found = std::move(replies).take();
  CHECK(found.size() == nodes_max + 1);
  CHECK(found.at(others[30]).why().empty());
  CHECK(found.at(others[31]).why() == "the answers of all nodes together are too large");
  CHECK(found.at(others[nodes_max - 1]).result == outcome::surplus);
}

} // namespace surveyor_test
