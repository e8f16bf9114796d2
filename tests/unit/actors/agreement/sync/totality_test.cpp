// SPDX-License-Identifier: BSD-3-Clause
// Members tell each other what they have delivered, and send certificates to those that lag.
#include "actors/agreement/sync/totality.hpp"

#include "tests/support/machine_driver.hpp"

#include <catch2/catch.hpp>

namespace totality_test {

using namespace troupe;
using namespace troupe::brb;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

using peers = std::vector<peer_id>;
using slots = std::vector<std::uint64_t>;

constexpr std::size_t source = 4;
/// From a delivery to the first try. The next heartbeat notices the lag.
constexpr duration first_try = heartbeat + help_after;

/// One of the members 0 to 4.
struct member : machine_driver {
  explicit member(std::size_t self = 1, std::size_t members = 5) : machine_driver(self, view_of(members)) {
    on_effect = [this](const effect& one) {
      if (std::holds_alternative<delivered>(one))
        machine.on_progress();
    };
  }

  /// `who` connects and tells how far it has delivered.
  void meet(std::size_t who, std::uint64_t sequence = 0) {
    machine.on_connected(actor_number(who));
    tells(who, sequence);
  }
  void tells(std::size_t who, std::uint64_t sequence, std::size_t of = source) {
    machine.on_vector(actor_number(who), {{actor_number(of), sequence}});
  }
  /// The peers that get our vector within this time.
  peers told_in(duration span) {
    pass(span);
    peers all;
    for (const auto& one : sent<delivered_message>())
      all.push_back(one.to);
    return all;
  }
  /// The slots that `who` gets within this time. Nobody else may get any.
  slots helped_in(duration span, std::size_t who = 0) {
    pass(span);
    slots all;
    for (const auto& one : sent<certificate_packet>()) {
      CHECK(one.to == actor_number(who));
      all.push_back(one.what.what->header.sequence);
    }
    return all;
  }

  totality machine{shared()};
};

} // namespace

TEST_CASE("totality: deliveries are told once to every connected member", "[unit][brb]") {
  member one;
  for (const std::size_t who : {0u, 4u, 9u})
    one.meet(who);
  CHECK(one.told_in(1s) == peers{actor_number(0), actor_number(4)});
  one.deliver_up_to(source, 2);
  CHECK(one.told_in(heartbeat) == peers{actor_number(0), actor_number(4)});
  CHECK(one.told_in(1min).empty());
}

TEST_CASE("totality: a vector has an entry for every member, so each finds its own", "[unit][brb]") {
  member one;
  one.view = next_generation(one.view, {1, 2, 4});
  one.deliver_up_to(source, 2);
  one.meet(0); // a former member
  one.pass(heartbeat);
  CHECK(
    one.sent<delivered_message>().at(0).what.delivered ==
    delivered_vector{{actor_number(0), 0}, {actor_number(1), 0}, {actor_number(2), 0}, {actor_number(4), 2}});
}

TEST_CASE("totality: a vector with more than 256 entries is not sent", "[unit][brb]") {
  member one{1, delivered_max};
  one.meet(0);
  CHECK(one.told_in(1s).size() == 1);
  one.deliver_up_to(delivered_max, 1);
  CHECK(one.told_in(1s).empty());
}

TEST_CASE("totality: deliveries are not told before their records are synced", "[unit][brb]") {
  member one;
  one.meet(0, 1);
  one.told_in(1s);
  one.holds_writes = true;
  one.deliver_up_to(source, 1);
  CHECK(one.told_in(1s).empty());
  one.answer_write();
  CHECK(one.told_in(0s) == peers{actor_number(0)});
}

TEST_CASE("totality: a member that asks gets an answer even if nothing has changed", "[unit][brb]") {
  member one;
  one.meet(0);
  one.told_in(1s);
  one.tells(0, 0);
  CHECK(one.told_in(1s).empty());
  one.machine.tell_again(actor_number(0));
  one.machine.tell_again(actor_number(2)); // not connected
  CHECK(one.told_in(1s) == peers{actor_number(0)});
}

TEST_CASE("totality: a node without its checkpoint tells and sends nothing", "[unit][brb]") {
  member one;
  one.deliver_up_to(source, 1);
  one.memory->lost.emplace();
  one.meet(0);
  CHECK(one.told_in(10s).empty());
  CHECK(one.helped_in(0s).empty());
}

TEST_CASE("totality: a member that lags gets the missing certificate", "[unit][brb]") {
  member one;
  one.meet(0);
  one.meet(2, 1);
  one.machine.on_connected(actor_number(3)); // has not told what it has
  one.meet(9);                               // no member
  one.deliver_up_to(source, 1);
  CHECK(one.helped_in(first_try - 1ms).empty());
  CHECK(one.helped_in(1ms) == slots{1});
}

TEST_CASE("totality: the next member helps first, the others later and the source last", "[unit][brb]") {
  const std::size_t order[] = {3, 0, 1, source}; // for member 2
  const auto place = GENERATE(0, 1, 2, 3);
  member one{order[place]};
  one.meet(2);
  for (const auto who : order)
    if (who != order[place])
      one.meet(who, 1);
  one.deliver_up_to(source, 1);
  CHECK(one.helped_in(first_try + place * help_after - 1ms, 2).empty());
  CHECK(one.helped_in(1ms, 2) == slots{1});
}

TEST_CASE("totality: a helper that is absent or lacks the certificate is skipped", "[unit][brb]") {
  member one;
  one.meet(2);
  one.meet(3);
  one.meet(0, 1);
  one.machine.on_disconnected(actor_number(0));
  one.deliver_up_to(source, 1);
  one.pass(first_try);
  const auto sent = one.sent<certificate_packet>();
  REQUIRE(sent.size() == 2);
  CHECK(sent[0].to == actor_number(2));
}

TEST_CASE("totality: a member that has echoed gets the payload only with the second try", "[unit][brb]") {
  member one;
  one.meet(0);
  const bool has_echoed = GENERATE(true, false);
  one.deliver_up_to(source, 1, {has_echoed ? 0u : 1u, 2, 3, 4});
  one.pass(first_try + help_again_first);
  const auto sent = one.sent<certificate_packet>();
  REQUIRE(sent.size() == 2);
  CHECK(sent[0].what.with_payload == !has_echoed);
  CHECK(sent[1].what.with_payload);
}

TEST_CASE("totality: nothing is sent and no timer runs if all members are up to date", "[unit][brb]") {
  member one;
  for (const std::size_t who : {0u, 2u, 3u, 4u})
    one.meet(who);
  one.deliver_up_to(source, 1);
  one.pass(heartbeat);
  for (const std::size_t who : {0u, 2u, 3u, 4u})
    one.tells(who, 1);
  one.tells(0, 0); // an older vector changes nothing
  CHECK(one.helped_in(10s).empty());
  std::size_t rounds = 0;
  one.on_flush = [&] { ++rounds; };
  one.pass(10s);
  CHECK(rounds == 1); // each timer would add one
}

TEST_CASE("totality: a member without progress is tried less and less often", "[unit][brb]") {
  member one;
  one.meet(0);
  one.deliver_up_to(source, 1);
  for (const duration wait :
       std::initializer_list<duration>{first_try, 1s, 2s, 4s, 8s, 16s, help_again_max, help_again_max}) {
    CHECK(one.helped_in(wait - 1ms).empty());
    CHECK(one.helped_in(1ms) == slots{1});
  }
  one.machine.retry();
  CHECK(one.helped_in(0s) == slots{1});
}

TEST_CASE("totality: a try has four certificates, and the next follows when all have arrived",
          "[unit][brb]") {
  member one;
  one.meet(0, 1);
  one.deliver_up_to(source, 20);
  CHECK(one.helped_in(first_try) == slots{2, 3, 4, 5});
  one.tells(0, 1 + help_certificates_max);
  CHECK(one.helped_in(heartbeat) == slots{6, 7, 8, 9});
}

TEST_CASE("totality: slow progress does not cause more tries", "[unit][brb]") {
  member one;
  one.meet(0);
  one.deliver_up_to(source, 20);
  CHECK(one.helped_in(first_try + 1s + 2s).size() == 3 * help_certificates_max);
  one.tells(0, 2);
  CHECK(one.helped_in(4s - 1ms).empty());
  CHECK(one.helped_in(1ms) == slots{3, 4, 5, 6});
}

TEST_CASE("totality: nothing is sent again before an answer could have arrived", "[unit][brb]") {
  member one;
  one.meet(0);
  one.deliver_up_to(source, 1);
  CHECK(one.helped_in(first_try + 1s + 2s + 3s).size() == 3);
  one.tells(0, 1); // 3 s after the last try
  one.deliver_up_to(source, 2);
  CHECK(one.helped_in(first_try) == slots{2});
  CHECK(one.helped_in(6s - 1ms).empty());
  CHECK(one.helped_in(1ms) == slots{2});
}

TEST_CASE("totality: forgotten certificates are left to anti-entropy", "[unit][brb]") {
  member one;
  one.deliver_up_to(source, kept_certificates_max + 1);
  one.memory->forget(one.memory->delivered());
  one.meet(0);
  CHECK(one.helped_in(10s).empty());
  one.tells(0, 1);
  CHECK(one.helped_in(first_try) == slots{2, 3, 4, 5});
}

TEST_CASE("totality: sources take turns", "[unit][brb]") {
  member one;
  one.meet(0);
  one.deliver_up_to(3, 8);
  one.deliver_up_to(source, 8);
  CHECK(one.helped_in(first_try) == slots{1, 2, 3, 4});
  one.tells(0, 4, 3);
  CHECK(one.helped_in(heartbeat) == slots{1, 2, 3, 4}); // of the other source
  one.tells(0, 4);
  CHECK(one.helped_in(heartbeat) == slots{5, 6, 7, 8});
}

TEST_CASE("totality: an absent member gets nothing, and starts anew when it returns", "[unit][brb]") {
  member one;
  one.meet(0, 1);
  one.told_in(1s);
  one.deliver_up_to(source, 2);
  one.machine.on_disconnected(actor_number(0));
  one.tells(0, 1);
  CHECK(one.told_in(5s).empty());
  CHECK(one.helped_in(0s).empty());
  one.meet(0); // without its disk
  CHECK(one.told_in(first_try) == peers{actor_number(0)});
  CHECK(one.helped_in(0s) == slots{1, 2});
}

TEST_CASE("totality: a former member gets no certificates", "[unit][brb]") {
  member one;
  one.meet(0);
  one.deliver_up_to(source, 1);
  one.view = next_generation(one.view, {1, 2, 3, 4});
  CHECK(one.helped_in(10s).empty());
}

TEST_CASE("totality: with manual anti-entropy a source sends only what it owes", "[unit][brb]") {
  member own{source};
  own.options.manual_anti_entropy = true;
  own.deliver_up_to(3, 2);
  own.deliver_up_to(source, 1);
  own.view = next_generation(own.view, {0, 1, 2, 3, 4, 5});
  own.meet(0);
  own.meet(1, 1); // would help first otherwise
  own.meet(5);    // has joined later
  CHECK(own.helped_in(first_try) == slots{1});
}

TEST_CASE("totality: slots that we cannot send do not hold back later ones of other sources", "[unit][brb]") {
  member own{source};
  own.deliver_up_to(3, kept_certificates_max + 1);
  SECTION("they are forgotten") {
    own.memory->forget(own.memory->delivered());
  }
  SECTION("they are not ours") {
    own.options.manual_anti_entropy = true;
  }
  own.meet(0);
  own.deliver_up_to(source, 1);
  CHECK(own.helped_in(first_try) == slots{1});
  own.deliver_up_to(source, 2);
  own.tells(0, 1);
  CHECK(own.helped_in(1s) == slots{2});
}

TEST_CASE("totality: the first vector of a member is answered, as it may have refused ours", "[unit][brb]") {
  member one;
  one.machine.on_connected(actor_number(0));
  CHECK(one.told_in(1s) == peers{actor_number(0)});
  one.tells(0, 0);
  CHECK(one.told_in(1s) == peers{actor_number(0)});
  one.tells(0, 0);
  CHECK(one.told_in(1s).empty());
}

} // namespace totality_test
