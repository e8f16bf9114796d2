// SPDX-License-Identifier: BSD-3-Clause
// A receiver whose source sends fragments: what it forwards, when it echoes, and which peers it blames.
#include "actors/agreement/broadcast/fragments.hpp"

#include "tests/support/blob_type.hpp"
#include "tests/support/replica_driver.hpp"

#include <catch2/catch.hpp>

namespace fragments_test {

using namespace troupe;
using namespace troupe::brb;
using namespace troupe::test;

namespace {

const auto seven = view_of(7); // so three fragments are needed

using blames = std::vector<std::pair<peer_id, brb_errc>>;

send_ptr whole(std::uint64_t sequence, std::uint64_t value = 1) {
  return request_of(seven, 0, sequence, value);
}
std::vector<fragment_ptr> parts(std::uint64_t sequence, std::uint64_t value = 1) {
  const auto request = whole(sequence, value);
  return cut(request->header, request->seal, request->payload, 7);
}
certificate_ptr proof(std::uint64_t sequence, std::uint64_t value = 1) {
  return certificate_of(seven, whole(sequence, value), {0, 2, 3, 4, 5});
}

/// Member 1. The source is member 0.
struct receiver : replica_driver {
  receiver() : replica_driver(1, seven) {}

  /// Each of these members sends its fragment. The source sends ours.
  void give(const std::vector<fragment_ptr>& all, std::initializer_list<std::size_t> senders) {
    for (const auto from : senders)
      receive(from, all[from == 0 ? 1 : from]);
  }
  blames blamed() {
    blames all;
    for (const auto& one : take<refusal>())
      all.emplace_back(one.from, std::get<brb_errc>(one.why));
    return all;
  }
  std::size_t echoes() { return sent<echo_message>().size(); }
  std::uint64_t held() const { return memory->counters.fragment_bytes; }
  const source_memory& source() const { return memory->of(actor_number(0)); }
};

} // namespace

TEST_CASE("fragments: ours is forwarded once to all members but the source", "[unit][brb]") {
  receiver node;
  node.give(parts(1), {0});
  const auto forwarded = node.sent<fragment_ptr>();
  CHECK(receivers_of(forwarded) == actor_numbers({2, 3, 4, 5, 6}));
  CHECK(forwarded.at(0).what->index == 1);
  node.give(parts(1), {0, 2});
  CHECK(node.echoes() == 0);
  CHECK(node.held() > 0);
  node.give(parts(1), {3});
  CHECK(node.echoes() == 1);
  CHECK(node.source().locks.at(1)->payload == whole(1)->payload);
  CHECK(node.held() == 0);
  CHECK(node.sent<fragment_ptr>().empty());
  CHECK(node.refused().empty());
}

TEST_CASE("fragments: three others replace ours which is still forwarded", "[unit][brb]") {
  receiver node;
  node.give(parts(1), {2, 3, 4});
  CHECK(node.echoes() == 1);
  CHECK(node.sent<fragment_ptr>().empty());
  node.give(parts(1), {0});
  CHECK(node.sent<fragment_ptr>().size() == 5);
  CHECK(node.echoes() == 1); // a request of the source is answered again
}

TEST_CASE("fragments: they count only with their owner's index", "[unit][brb]") {
  receiver node;
  const auto all = parts(1);
  node.receive(0, all[2]);
  node.receive(3, all[4]);
  node.receive(3, all[1]);
  const auto bad = brb_errc::bad_fragment;
  CHECK(node.blamed() == blames{{actor_number(0), bad}, {actor_number(3), bad}, {actor_number(3), bad}});
  CHECK(node.sent<fragment_ptr>().empty());
  CHECK(node.held() == 0);
}

TEST_CASE("fragments: a member that forwards a wrong one is blamed and delays nobody", "[unit][brb]") {
  receiver node;
  node.give(parts(1), {0});
  node.receive(5, edited(parts(1)[5], [](auto& copy) { copy.fragment[3] ^= 1; }));
  node.give(parts(1), {2, 3});
  CHECK(node.blamed() == blames{{actor_number(5), brb_errc::bad_fragment}});
  CHECK(node.echoes() == 1);
  node.receive(0, without_payload(proof(1)));
  CHECK(node.source().delivered() == 1);
}

TEST_CASE("fragments: a source that sends those of another payload is blamed and gets no lock",
          "[unit][brb]") {
  receiver node;
  const auto all = cut(whole(1)->header, whole(1)->seal, whole(1, 2)->payload, 7);
  node.give(all, {0, 2});
  node.receive(0, without_payload(proof(1)));
  CHECK(node.take<behind>().empty());
  node.give(all, {3});
  CHECK(node.blamed() ==
        blames{{actor_number(0), brb_errc::bad_encoding}, {actor_number(0), brb_errc::payload_missing}});
  CHECK(node.take<behind>().size() == 1);
  CHECK(node.echoes() == 0);
  CHECK(node.source().locks.empty());
  node.receive(0, whole(1)); // the whole payload may still come
  CHECK(node.echoes() == 1);
}

TEST_CASE("fragments: a source with two payloads for a slot is caught", "[unit][brb]") {
  receiver node;
  node.give(parts(1, 1), {0});
  node.give(parts(1, 2), {2, 3});
  node.give(parts(1, 1), {4, 5});
  node.give(parts(1, 2), {6}); // late
  CHECK(node.echoes() == 1);
  CHECK(node.take<suspected>().empty());
  node.give(parts(1, 2), {0});
  CHECK(node.blamed() == blames{{actor_number(0), brb_errc::source_already_has_pending_msg}});
  CHECK(node.memory->evidence.contains(actor_number(0)));
  CHECK(node.echoes() == 0);
}

TEST_CASE("fragments: a complete payload is checked like a request of its source", "[unit][brb]") {
  receiver node;
  SECTION("its signature") {
    node.give(cut(whole(1)->header, signature{1}, whole(1)->payload, 7), {0, 2, 3});
    CHECK(node.blamed() == blames{{actor_number(0), brb_errc::signature}});
  }
  SECTION("its operation") {
    node.memory->value = blob_type.make();
    node.give(parts(1), {0, 2, 3});
    CHECK(node.blamed() == blames{{actor_number(0), brb_errc::data_type_failed_validation}});
  }
  CHECK(node.echoes() == 0);
}

TEST_CASE("fragments: a certificate waits for them or for the whole request", "[unit][brb]") {
  receiver node;
  node.give(parts(1), {0});
  node.receive(0, without_payload(proof(1)));
  CHECK(node.source().delivered() == 0);
  SECTION("fragments") {
    node.give(parts(1), {2, 3});
  }
  SECTION("the request") {
    node.receive(0, whole(1));
  }
  SECTION("a certificate with the payload") {
    node.receive(3, proof(1));
  }
  CHECK(node.memory->value->read() == "{1}");
  CHECK(node.held() == 0);
  CHECK(node.take<behind>().empty());
  CHECK(node.refused().empty());
}

TEST_CASE("fragments: a certificate does not wait for those that may never come", "[unit][brb]") {
  receiver node;
  node.give(parts(2), {2});
  node.receive(0, without_payload(proof(1)));
  node.receive(3, without_payload(proof(2)));    // not from the source
  node.receive(0, without_payload(proof(2, 2))); // for another header
  const auto missing = brb_errc::payload_missing;
  CHECK(node.refused() == reasons(missing, missing, missing));
  CHECK(node.take<behind>().size() == 3);
}

TEST_CASE("fragments: one from the source for a known slot gets the known answer", "[unit][brb]") {
  receiver node;
  node.give(parts(1), {2});
  node.receive(0, whole(1));
  CHECK(node.held() == 0);
  CHECK(node.echoes() == 1);
  node.give(parts(1), {0});
  CHECK(node.held() == 0);
  CHECK(node.echoes() == 1); // the source has lost the echo in a restart
  node.receive(0, without_payload(proof(1)));
  node.give(parts(1), {0});
  CHECK_FALSE(node.sent<certificate_packet>().at(0).what.with_payload);
  CHECK(node.held() == 0);
}

TEST_CASE("fragments: those outside the window or the group are dropped without blame", "[unit][brb]") {
  receiver node;
  const auto early = edited(parts(1)[1], [](auto& copy) { copy.header.gen = generation{1}; });
  node.give(parts(window_size + 1), {2});
  node.receive(2, edited(parts(1)[2], [](auto& copy) { copy.header.group[0] ^= 1; }));
  node.receive(2, edited(parts(1)[2], [](auto& copy) { copy.header.source = actor_number(7); }));
  node.receive(2, edited(parts(1)[2], [](auto& copy) { copy.header.source = actor_number(1); })); // ours
  node.receive(2, early);
  node.receive(7, parts(1)[2]);
  CHECK(node.refused().empty());
  node.receive(0, early);
  CHECK(node.take<behind>().size() == 1);
  CHECK(node.sent<fragment_ptr>().empty());
  CHECK(node.held() == 0);
}

TEST_CASE("fragments: a member with too many that wait is refused", "[unit][brb]") {
  receiver node;
  for (std::uint64_t sequence = 1; sequence <= coded_payloads::given_max + 1; ++sequence)
    node.give(parts(sequence), {2});
  CHECK(node.blamed() == blames{{actor_number(2), brb_errc::overloaded}});
  const replica_driver restarted{1, node.memory};
  CHECK(node.held() == 0);
}

} // namespace fragments_test
