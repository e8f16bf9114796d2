// SPDX-License-Identifier: BSD-3-Clause
// Which peers get answers to anti-entropy requests, how often, and what is in a page.
#include "actors/agreement/sync/page_server.hpp"

#include "tests/support/crafted_votes.hpp"

#include <catch2/catch.hpp>

namespace page_server_test {

using namespace troupe;
using namespace troupe::brb;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

/// Member 0. It is also the source.
struct server : machine_driver {
  explicit server(std::size_t members = 4) : machine_driver(0, view_of(members)) {}

  anti_entropy_request request(std::uint64_t has, std::uint64_t gen = 0) const {
    return {*view.group, generation{gen}, {{options.self, has}}};
  }
  /// Returns the number of pages that were sent since the last call.
  std::size_t asks(std::size_t who, std::uint64_t has = 0) {
    machine.on_request(actor_number(who), request(has));
    return pages();
  }
  std::size_t pages() { return sent<anti_entropy_page>().size(); }
  anti_entropy_page page_for(const anti_entropy_request& what) {
    pass(page_lost_after);
    machine.on_request(actor_number(1), what);
    return sent<anti_entropy_page>().at(0).what;
  }
  void decide_next() {
    const crafted_votes by{4, view.gen.value() + 1};
    view = next_generation(view, {0, 1, 2});
    view.history[view.gen] = by.majority(1, {by.majority(1, {by.leave(1, 3)})});
  }

  page_server machine{shared()};
};

} // namespace

TEST_CASE("page server: present and former members are answered and others are refused", "[unit][brb]") {
  server node;
  node.decide_next();
  CHECK(node.asks(1) == 1);
  CHECK(node.asks(3) == 1);
  CHECK(node.asks(9) == 0);
  CHECK(node.refused() == reasons(brb_errc::not_invited));
  CHECK(name(brb_errc::not_invited) == "NotInvited");
}

TEST_CASE("page server: a vote on a join lets the joiner ask, and a vote on a leave does not",
          "[unit][brb]") {
  server node;
  node.view.in_progress = {crafted_votes{}.join(1, 9), crafted_votes{}.leave(2, 8)};
  CHECK(node.asks(9) == 1);
  CHECK(node.asks(8) == 0);
  CHECK(node.asks(7) == 0);
}

TEST_CASE("page server: a request must be of our group or of none", "[unit][brb]") {
  server node;
  CHECK(node.page_for({}).group == *node.view.group);
  node.machine.on_request(actor_number(1), server{5}.request(0));
  CHECK(node.refused() == reasons(brb_errc::foreign_group));
  server alone{0};
  alone.machine.on_request(actor_number(1), {});
  CHECK(alone.refused() == reasons(brb_errc::no_group));
  CHECK(node.pages() + alone.pages() == 0);
}

TEST_CASE("page server: a peer gets the next page only when the last one was applied or lost",
          "[unit][brb]") {
  server node;
  node.deliver_up_to(0, 3);
  CHECK(node.asks(1) == 1);
  for (int i = 0; i < 10; ++i)
    CHECK(node.asks(1, 2) == 0);
  CHECK(node.asks(1, 3) == 1);
  CHECK(node.asks(1) == 1); // it has lost its disk, and the last page was empty
  CHECK(node.asks(1) == 0);
  CHECK(node.asks(1, 2) == 0);
  node.pass(page_lost_after - 1ms);
  CHECK(node.pages() == 0);
  node.pass(1ms);
  CHECK(node.sent<anti_entropy_page>().at(0).what.certificates.size() == 1); // for the last request
  node.pass(10s);
  CHECK(node.pages() == 0);
}

TEST_CASE("page server: a page with a decision is applied when the peer has its generation", "[unit][brb]") {
  server node;
  node.decide_next();
  CHECK(node.asks(1) == 1);
  CHECK(node.asks(1) == 0);
  node.machine.on_request(actor_number(1), node.request(0, 1));
  CHECK(node.pages() == 1);
}

TEST_CASE("page server: a peer gets 8 pages at once and 32 in a second, and delays nobody", "[unit][brb]") {
  server node; // has no operations, so every page counts as applied
  std::size_t pages = 0;
  for (int i = 0; i < 100; ++i)
    pages += node.asks(1);
  CHECK(pages == pages_at_once_max);
  CHECK(node.asks(2) == 1);
  for (int i = 0; i < 1000; ++i) {
    node.pass(10ms);
    pages += node.asks(1);
  }
  CHECK(pages == pages_at_once_max + 10 * 32);
}

TEST_CASE("page server: requests of at most 256 peers are kept", "[unit][brb]") {
  server node{askers_max + 2};
  for (std::size_t who = 1; who <= askers_max; ++who)
    REQUIRE(node.asks(who) == 1);
  CHECK(node.asks(askers_max + 1) == 0);
  CHECK(node.refused() == reasons(brb_errc::overloaded));
  CHECK(node.asks(1) == 1);
  node.machine.on_disconnected(actor_number(1));
  CHECK(node.asks(askers_max + 1) == 1);
}

TEST_CASE("page server: a page waits until our vote in it is stored", "[unit][brb]") {
  server node;
  node.holds_writes = true;
  node.view.in_progress = {crafted_votes{}.leave(0, 3)};
  node.journal.write(own_vote_promise{node.view.in_progress[0]});
  CHECK(node.asks(1) == 0);
  node.answer_write();
  CHECK(node.sent<anti_entropy_page>().at(0).what.votes == node.view.in_progress);
}

TEST_CASE("page server: a page has the next 256 certificates at most", "[unit][brb]") {
  server node;
  node.deliver_up_to(0, page_certificates_max + 1);
  for (const std::uint64_t has : {0u, 1u}) {
    const auto page = node.page_for(node.request(has));
    REQUIRE(page.certificates.size() == page_certificates_max);
    CHECK(page.certificates.front()->header.sequence == has + 1);
    CHECK(page.more == (has == 0));
  }
  CHECK(node.page_for(node.request(~std::uint64_t{0})).certificates.empty());
}

TEST_CASE("page server: the certificate that fills a page is its last", "[unit][brb]") {
  server node;
  for (std::uint64_t sequence = 1; sequence <= 9; ++sequence) {
    auto large = *certificate_of(node.view, request_of(node.view, 0, sequence, 1), {});
    large.payload.resize(payload_max);
    node.memory->remember(delivered_promise{std::make_shared<const certificate>(std::move(large))});
  }
  const auto page = node.page_for(node.request(0));
  CHECK(page.certificates.size() == page_bytes_max / payload_max);
  CHECK(page.more);
}

TEST_CASE("page server: a page has the next 64 votes at most, and they come first", "[unit][brb]") {
  server node;
  node.deliver_up_to(0, 1);
  for (std::size_t i = 0; i <= page_votes_max; ++i)
    node.decide_next();
  const auto first = node.page_for(node.request(0));
  CHECK(first.votes.size() == page_votes_max);
  CHECK(first.certificates.empty());
  CHECK(first.more);
  const auto second = node.page_for(node.request(0, page_votes_max));
  CHECK(second.votes == std::vector{node.view.history.at(node.view.gen)});
  CHECK(second.certificates.size() == 1);
  CHECK_FALSE(second.more);
}

TEST_CASE("page server: a peer that lacks forgotten slots gets the votes and then the checkpoint",
          "[unit][brb]") {
  server node;
  node.deliver_up_to(0, kept_certificates_max + 1);
  node.decide_next();
  node.memory->rebase(checkpoint_of(node.view, 0, kept_certificates_max + 1, {0, 1, 2}));
  const auto votes = node.page_for(node.request(0));
  CHECK((votes.votes.size() == 1 && votes.more && !votes.checkpoint && votes.certificates.empty()));
  const auto offer = node.page_for(node.request(0, 1));
  CHECK(offer.checkpoint == node.memory->checkpoint.proof);
  CHECK(offer.certificates.empty());
  const auto kept = node.page_for(node.request(1, 1));
  CHECK_FALSE(kept.checkpoint);
  CHECK(kept.certificates.size() == kept_certificates_max);
}

TEST_CASE("page server: a peer that has lost its checkpoint gets ours if we have one", "[unit][brb]") {
  server node;
  node.deliver_up_to(0, 3);
  auto request = node.request(2);
  request.wants_checkpoint = true;
  CHECK_FALSE(node.page_for(request).checkpoint);
  node.memory->rebase(checkpoint_of(node.view, 0, 2, {0, 1, 2}));
  CHECK(node.page_for(request).checkpoint == node.memory->checkpoint.proof);
}

} // namespace page_server_test
