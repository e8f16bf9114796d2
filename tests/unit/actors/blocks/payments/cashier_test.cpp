// SPDX-License-Identifier: BSD-3-Clause
#include "actors/store/memory_record_store.hpp"
#include "tests/support/market.hpp"

#include <catch2/catch.hpp>

namespace cashier_test {

using namespace troupe;
using namespace troupe::blocks;
using namespace std::chrono_literals;
using test::market;

constexpr std::size_t mib = part_size;

std::pair<std::uint64_t, std::uint64_t> both(std::uint64_t total) {
  return {total, total};
}

/// The parts that all buyers together get without signing.
std::size_t steal(market& on) {
  std::size_t parts = 0;
  for (std::size_t i = 0; i < 200; ++i)
    parts += on.reserve(1 + i % (on.nodes.size() - 1)) == true ? 1U : 0U;
  on.wait(sales::patience);
  return parts;
}

void fill_book(market& on, std::size_t node, std::size_t accounts) {
  for (std::size_t i = 0; i < accounts; ++i)
    on.nodes[node].disk[actor_of(wire::Key32{sha256(as_bytes(std::to_string(i)))})] = {};
  on.restart(node);
}

TEST_CASE("without trade, a cashier does nothing", "[payments]") {
  market on{2};
  CHECK(on.flush(1) == true);
  for (const auto& node : on.nodes)
    CHECK(node.frames + node.writes + node.timers.size() == 0);
}

TEST_CASE("a flush ends when both disks have the total, which few writes make", "[payments]") {
  market on{2};
  REQUIRE(on.buy(1, 100'000'000));
  CHECK(on.flush(1) == true);
  CHECK(on.totals(1) == both(200'000'000));
  CHECK(on.nodes[1].writes == 13);
  CHECK(on.nodes[0].writes == 1);
}

TEST_CASE("buyers that never sign get 24 MiB, and 1 MiB each minute", "[payments]") {
  market on{1 + GENERATE(6U, 100U)};
  CHECK(steal(on) == 24);
  on.restart(1);
  CHECK(steal(on) == 0);
  on.restart(0);
  CHECK(steal(on) == 0);
  on.wait(1min);
  CHECK(steal(on) == 1);
  on.wait(2min);
  CHECK(steal(on) == 2);
  on.nodes[1].is_known = true; // strangers take nothing from such a peer
  on.restart(1);
  CHECK(on.buy(1, 30 * mib));
}

TEST_CASE("a buyer that never signs leaves the shared allowance to others", "[payments]") {
  market on{3};
  std::size_t parts = 0;
  for (std::size_t i = 0; i < 30; ++i)
    parts += on.reserve(1) == true ? 1U : 0U;
  CHECK(parts * mib == sales::newcomer_max);
  CHECK(on.buy(2, 50 * mib));
}

TEST_CASE("strangers that have signed do not share their allowance", "[payments]") {
  market on{31};
  for (std::size_t buyer = 1; buyer <= 30; ++buyer) { // Each pays for a part, and is then interrupted.
    REQUIRE(on.buy(buyer, mib));
    on.flush(buyer);
    for (std::size_t i = 0; i < sales::unsigned_max / mib; ++i)
      REQUIRE(on.reserve(buyer) == true);
    CHECK(on.reserve(buyer) != true);
  }
}

TEST_CASE("each stranger has a credit of its own", "[payments]") {
  market on{5, 4 * mib};
  on.say(3, 0, payment_frame(on.id(3), on.id(0), on.signed_by(3, 0, total_max), true));
  for (const auto buyer : {1U, 1U, 2U}) {
    REQUIRE(on.buy(buyer, mib));
    on.flush(buyer);
  }
  on.restart(0);
  for (const auto buyer : {1U, 2U, 3U, 4U})
    CHECK(on.reserve(buyer) == (buyer % 2 == 0));
}

TEST_CASE("a stranger beyond the limit gets no credit by paying first", "[payments]") {
  market on{2};
  for (std::size_t i = 0; i < 3; ++i)
    on.nodes[0].disk[actor_of(wire::Key32{sha256(as_bytes(std::to_string(i)))})].received.total = 1;
  const auto strangers = on.terms.strangers = GENERATE(3U, 4U);
  on.restart(0);
  on.say(1, 0, payment_frame(on.id(1), on.id(0), on.signed_by(1, 0, 1), true));
  CHECK(on.reserve(1) == (strangers == 4));
  on.terms.strangers = 0;
  on.restart(0);
  CHECK(on.reserve(1) == false);
}

TEST_CASE("peers that serve each other half their credit 100 times never wait", "[payments]") {
  market on{2, 12'000'000};
  on.nodes[0].is_known = on.nodes[1].is_known = GENERATE(false, true);
  for (int round = 0; round < 100; ++round)
    for (const auto buyer : {0U, 1U}) {
      REQUIRE(on.buy(buyer, 3'000'000, 1 - buyer));
      REQUIRE(on.flush(buyer) == true);
    }
  CHECK(on.totals(1) == both(600'000'000));
}

TEST_CASE("a buyer settles at half its credit, and the seller believes its own replica", "[payments]") {
  market on{2, 400};
  on.nodes[1].is_known = true;
  for (const auto size : {99U, 1U, 100U}) {
    on.buy(1, size);
    on.flush(1);
    CHECK(on.nodes[1].settles == (size == 99 ? 0 : 1));
  }
  on.give(1, purchases::settling_ended{on.id(0), "no quorum"});
  on.wait(purchases::settle_pause);
  CHECK(on.nodes[1].settles == 2);
  const auto& part = on.reserve(1);
  CHECK_FALSE(part.has_value());
  on.give(0, cashier::settled{on.id(1), on.id(0), 400});
  CHECK(part == true);
}

TEST_CASE("a flood of forged payments gets few checks, and the first result bans", "[payments]") {
  market on{2};
  auto& seller = on.nodes[0].machine;
  const auto forged = payment_frame(on.id(1), on.id(0), {9}, false);
  const auto flood = [&] {
    std::vector<ticket> checks;
    for (int i = 0; i < 100; ++i)
      seller.handle(from_peer<wire::BlocksPayment>{on.id(1), test::only_frame<wire::BlocksPayment>(forged)},
                    on.now);
    while (const auto effect = seller.poll())
      if (const auto* check = std::get_if<verify>(&*effect))
        checks.push_back(check->id);
    REQUIRE(checks.size() == till::checks_max);
    return checks.front();
  };
  flood();
  on.wait(till::checked_within);
  on.give(0, verified{flood(), false});
  CHECK(on.nodes[0].punished + on.nodes[1].punished == 1);
}

TEST_CASE("a part that failed its check costs nothing", "[payments]") {
  market on{2};
  on.buy(1, 5);
  on.give(1, purchases::part_checked{on.id(0), 2, 100, false});
  on.flush(1);
  CHECK(on.totals(1) == both(10));
}

TEST_CASE("a payment is bound to its network, payer, payee and total", "[payments]") {
  market on{3};
  for (const auto& payment :
       {on.signed_by(1, 0, 9, "other"), on.signed_by(2, 0, 9), on.signed_by(1, 2, 9), on.signed_by(0, 1, 9),
        signed_total{9, on.signed_by(1, 0, 8).seal}, on.signed_by(1, 0, total_max + 1)}) {
    on.buy(1, 0);
    on.say(1, 0, payment_frame(on.id(1), on.id(0), payment, true));
    on.say(0, 1, account_frame(2, 100, payment));
  }
  on.say(1, 0, payment_frame(on.id(2), on.id(0), on.signed_by(2, 0, 9), true));
  on.wait(1s);
  CHECK(on.nodes[0].punished == 6);
  CHECK(on.nodes[1].punished == 7);
  CHECK(on.totals(1) == both(0));
}

TEST_CASE("either side learns its total again after losing its disk", "[payments]") {
  market on{2};
  on.buy(1, 50);
  on.flush(1);
  const auto loser = GENERATE(0U, 1U);
  on.nodes[loser].disk.clear();
  on.nodes[0].is_muted = true; // so the part comes before the account
  on.terms.price = 3;
  on.restart(loser);
  on.restart(1 - loser);
  on.buy(1, 5);
  on.wait(1s);
  on.nodes[0].is_muted = false;
  on.wait(3s);
  CHECK(on.totals(1) == both(115));
  on.say(0, 1, account_frame(3, 100, on.signed_by(1, 0, 100))); // old messages change nothing
  on.say(1, 0, payment_frame(on.id(1), on.id(0), on.signed_by(1, 0, 100), true));
  on.wait(3s);
  CHECK(on.totals(1) == both(115));
}

TEST_CASE("a payment is sent when it is stored, and until it has come", "[payments]") {
  market on{2};
  on.nodes[1].is_full = true;
  on.buy(1, 50);
  CHECK(on.flush(1) == false);
  on.wait(3s);
  CHECK(on.totals(1) == both(0));
  on.nodes[1].is_full = false;
  on.nodes[1].is_muted = true;
  const auto& flushed = on.flush(1);
  CHECK_FALSE(flushed.has_value());
  on.wait(purchases::patience);
  CHECK(flushed == true);
  on.nodes[1].is_muted = false;
  if (GENERATE(false, true))
    on.restart(1);
  on.wait(2s);
  CHECK(on.totals(1) == both(100));
}

TEST_CASE("a cashier has limits", "[payments]") {
  market on{3};
  SECTION("totals") {
    on.nodes[1].disk[on.id(0)].bought = total_max - 1;
    on.restart(1);
    on.give(1, purchases::part_checked{on.id(0), price_max, mib, true});
    on.flush(1);
    CHECK(on.totals(1) == both(total_max - 1));
    CHECK(on.nodes[1].notes == 1);
  }
  SECTION("accounts") {
    fill_book(on, 0, account_book::strangers_max);
    fill_book(on, 2, account_book::accounts_max);
    on.nodes[2].is_known = true;
    CHECK(on.reserve(1) == false);
    CHECK(on.buy(2, 1));
    CHECK(on.nodes[2].notes == 1);
  }
  SECTION("parts that wait") {
    steal(on);
    for (std::size_t i = 0; i < sales::waiting_max; ++i)
      on.reserve(1);
    CHECK(on.reserve(1) == false);
  }
  SECTION("flushes") {
    on.nodes[1].is_muted = true;
    on.buy(1, 1);
    for (std::size_t i = 0; i < purchases::flushes_max; ++i)
      on.flush(1);
    CHECK(on.flush(1) == false);
  }
}

TEST_CASE("stored accounts are read back, but not damaged ones", "[payments]") {
  const market on{2};
  const peer_account account{on.signed_by(1, 0, 9), 2, 3, 4, 5, true};
  store::memory_record_store records;
  REQUIRE(
    records.write({account_record(on.id(0), account), {account_record(on.id(1), account).key, bytes{1}}}));
  std::vector<std::string> remarks;
  CHECK((read_accounts(records, remarks).value() == peer_accounts{{on.id(0), account}}));
  CHECK(remarks.size() == 1);
}

} // namespace cashier_test
