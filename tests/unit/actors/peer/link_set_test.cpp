// SPDX-License-Identifier: BSD-3-Clause
#include "actors/peer/link_set.hpp"
#include "actors/peer/peer_book.hpp"

#include <catch2/catch.hpp>

namespace link_set_test {

using namespace troupe;
using namespace troupe::peer;
using namespace std::chrono_literals;
using transport::transport_errc;

namespace {

using lines = std::vector<std::string>;

lines drained(link_set& links) {
  lines all;
  while (auto effect = links.poll()) {
    if (const auto* bound = std::get_if<link_set::bind>(&*effect))
      all.push_back("bind " + std::to_string(bound->link.value()));
    else if (const auto* asked = std::get_if<link_set::probe>(&*effect))
      all.push_back("probe " + std::to_string(asked->link.value()));
    else if (std::holds_alternative<link_set::unbind>(*effect))
      all.push_back("unbind");
    else if (std::holds_alternative<link_set::seek_direct>(*effect))
      all.push_back("seek");
    else if (const auto* close = std::get_if<link_set::close>(&*effect))
      all.push_back("close " + std::to_string(close->link.value()) + " " + std::string{name_of(close->why)});
  }
  return all;
}

constexpr link_id one{1}, two{2}, three{3};
constexpr bool by_us = true, by_them = false;

peer_id someone(std::uint8_t which) {
  bytes multihash(38, which);
  multihash[0] = 0x00;
  multihash[1] = 36;
  return *peer_id::from_multihash(multihash);
}

time_point at(duration after) {
  return time_point{} + after;
}

} // namespace

TEST_CASE("link set: the link of a peer that has restarted is closed at once", "[unit][peer]") {
  const bool has_restarted = GENERATE(true, false);
  link_set links{true};
  links.up(one, by_them, at(0s));
  links.established(incarnation{1});
  links.settled();
  links.up(two, by_them, at(1s));
  drained(links);
  links.established(incarnation{has_restarted ? 2u : 1u});
  CHECK(drained(links) == (has_restarted ? lines{"close 1 connection_lost"} : lines{}));
}

TEST_CASE("link set: a single link is kept, whoever dialled it", "[unit][peer]") {
  for (const bool smaller : {true, false})
    for (const bool dialled : {by_us, by_them}) {
      link_set links{smaller};
      links.up(one, dialled, {});
      REQUIRE(drained(links) == lines{"bind 1"});
      REQUIRE(links.settled());
      REQUIRE_FALSE(links.settled());
      REQUIRE(drained(links).empty());
      links.down(one, {});
      REQUIRE(drained(links) == lines{"unbind"});
    }
}

TEST_CASE("link set: both ends keep the link dialled by the smaller id, in every order", "[unit][peer]") {
  // Link 1 is dialled by the smaller peer id, link 2 by the larger.
  for (const bool first_order : {true, false})
    for (const bool smaller : {true, false}) {
      link_set links{smaller};
      const bool one_by_us = smaller;
      if (first_order) {
        links.up(one, one_by_us, {});
        links.up(two, !one_by_us, {});
      } else {
        links.up(two, !one_by_us, {});
        links.up(one, one_by_us, {});
      }
      REQUIRE(links.bound() == one);
      links.settled();
      drained(links);
      links.expire(link_set::surplus_timer, {});
      REQUIRE(drained(links) == lines{"close 2 superseded"});
      links.down(two, {});
      REQUIRE(drained(links).empty());
      REQUIRE(links.bound() == one);
    }
}

TEST_CASE("link set: a dead link loses against a new one that would otherwise be closed", "[unit][peer]") {
  link_set links{true};
  links.up(one, by_us, {});
  links.settled();
  drained(links);
  links.up(two, by_them, {});
  REQUIRE(drained(links) == lines{"probe 1"});
  links.down(one, {}); // it did not answer
  REQUIRE(drained(links) == lines{"bind 2"});
  links.settled();
  links.expire(link_set::surplus_timer, {});
  REQUIRE(drained(links).empty());
  STATIC_REQUIRE(link_set::answer_within < link_set::surplus_after);
}

TEST_CASE("link set: of two links by one dialler the newer is kept", "[unit][peer]") {
  link_set links{true};
  links.up(one, by_us, {});
  links.up(two, by_us, {});
  REQUIRE(drained(links) == lines{"bind 1", "probe 1", "bind 2"});
}

TEST_CASE("link set: the dialler decides which of its two links is newer", "[unit][peer]") {
  link_set links{true};
  links.up(one, by_them, {});
  links.up(two, by_them, {}); // the other way round at the other end
  drained(links);
  links.followed(one, {});
  REQUIRE(drained(links) == lines{"bind 1"});
  links.followed(one, {});
  REQUIRE(drained(links).empty());
  links.up(three, by_us, {});
  drained(links);
  links.followed(two, {});
  REQUIRE(links.bound() == three);
  link_set ours{true};
  ours.up(one, by_us, {});
  ours.up(two, by_us, {});
  ours.followed(one, {});
  REQUIRE(ours.bound() == two);
}

TEST_CASE("link set: the old link stays until the new one is settled", "[unit][peer]") {
  link_set links{true};
  links.up(one, by_them, {});
  links.settled();
  links.up(two, by_us, {});
  REQUIRE(drained(links) == lines{"bind 1", "probe 1", "bind 2"});
  links.expire(link_set::surplus_timer, {});
  REQUIRE(drained(links).empty());
  links.settled();
  REQUIRE(drained(links) == lines{"close 1 superseded"});
}

TEST_CASE("link set: falls back to the other link when the kept one is lost", "[unit][peer]") {
  link_set links{true};
  links.up(one, by_us, {});
  links.up(two, by_them, {});
  drained(links);
  links.down(one, {});
  REQUIRE(drained(links) == lines{"bind 2"});
}

TEST_CASE("link set: does not fall back to a link that is being closed", "[unit][peer]") {
  link_set links{true};
  links.up(one, by_us, {});
  links.up(two, by_them, {});
  links.settled();
  links.expire(link_set::surplus_timer, {});
  drained(links);
  links.down(one, {});
  REQUIRE(drained(links) == lines{"unbind"});
  links.down(two, {});
  REQUIRE(drained(links).empty());
}

TEST_CASE("link set: a fifth link replaces the oldest without a session", "[unit][peer]") {
  link_set links{true};
  links.up(link_id{1}, by_us, {});
  for (std::uint64_t i = 2; i <= 4; ++i)
    links.up(link_id{i}, by_them, {});
  drained(links);
  links.up(link_id{5}, by_them, {});
  const auto effects = drained(links);
  REQUIRE(effects.back() == "close 2 too_many_connections");
  REQUIRE(links.size() == 4);
  REQUIRE(links.bound() == link_id{1});
}

TEST_CASE("peer book: 100 points ban a peer for a while, and points expire", "[unit][peer]") {
  peer_book book;
  REQUIRE(book.charge(someone(1), 60, at(0s)) == peer_book::verdict::tolerated);
  REQUIRE(book.score(someone(1), at(60s)) == 50);
  REQUIRE(book.charge(someone(1), 49, at(60s)) == peer_book::verdict::tolerated);
  REQUIRE(book.charge(someone(1), 1, at(60s)) == peer_book::verdict::banned);
  REQUIRE(book.is_banned(someone(1), at(60s + 299s)));
  REQUIRE_FALSE(book.is_banned(someone(1), at(60s + 301s)));
  REQUIRE(book.charge(someone(2), 0xffffffff, at(0s)) == peer_book::verdict::banned);
  REQUIRE_FALSE(book.is_banned(someone(3), at(0s)));
}

TEST_CASE("peer book: at its limit the peer not seen for longest is dropped, but none in use",
          "[unit][peer]") {
  peer_book book{{.peers_max = 3, .point_decays_in = 6s, .banned_for = 5min}};
  for (std::uint8_t i = 1; i <= 3; ++i)
    REQUIRE(book.seen(someone(i), at(std::chrono::seconds{i})));
  book.hold(someone(1), true);
  REQUIRE(book.seen(someone(4), at(9s)));
  REQUIRE(book.peers() == std::vector{someone(1), someone(3), someone(4)});
  // Banned peers are forgotten last, and only when there is no room for a peer that is needed.
  REQUIRE(book.charge(someone(3), 100, at(9s)) == peer_book::verdict::banned);
  REQUIRE(book.seen(someone(5), at(10s)));
  REQUIRE(book.peers() == std::vector{someone(1), someone(3), someone(5)});
  book.hold(someone(5), true);
  REQUIRE(book.seen(someone(4), at(11s)));
  REQUIRE(book.peers() == std::vector{someone(1), someone(4), someone(5)});
  book.hold(someone(4), true);
  REQUIRE_FALSE(book.seen(someone(6), at(12s)));
  REQUIRE(book.charge(someone(6), 1, at(12s)) == peer_book::verdict::banned);
  REQUIRE(book.size() == 3);
}

TEST_CASE("peer book: the latest addresses are kept and tried first", "[unit][peer]") {
  peer_book book;
  const auto port = [](int number) {
    return multiaddr::parse("/ip4/10.0.0.1/tcp/" + std::to_string(number)).value();
  };
  for (int i = 1; i <= 40; ++i)
    book.found_at(someone(1), {port(i)}, at(0s));
  book.told(someone(1), {port(100), port(40)}, at(0s));
  auto known = book.addresses(someone(1));
  REQUIRE(known.size() == addresses_max + 1);
  REQUIRE(known[0] == port(40));
  REQUIRE(known[1] == port(100));
  REQUIRE(known[2] == port(39));
  REQUIRE(known.back() == port(9));
  book.found_at(someone(1), {port(9), multiaddr{}}, at(0s));
  REQUIRE(book.addresses(someone(1)).front() == port(9));
  // The addresses that a peer announces replace its earlier ones. However many there are, they do not push
  // out the addresses where it was found.
  for (int round = 0; round < 3; ++round) {
    std::vector<multiaddr> many;
    for (int i = 0; i < 1000; ++i)
      many.push_back(port(1000 + 1000 * round + i));
    book.told(someone(1), many, at(0s));
  }
  known = book.addresses(someone(1));
  REQUIRE(known.size() == 2 * addresses_max);
  REQUIRE(known[0] == port(9));
  REQUIRE(known[1] == port(3000));
}

TEST_CASE("link set: a direct link wins against a relayed one, whoever dialled", "[unit][peer]") {
  link_set links{true};
  links.up(one, by_us, {}, true);
  links.up(two, by_them, {});
  links.up(three, by_them, {}, true);
  links.followed(three, {});
  CHECK(links.bound() == two);
  links.down(two, {});
  CHECK(links.bound() == one);
}

TEST_CASE("link set: the hello of a restarted peer ends the preferred link from before", "[unit][peer]") {
  link_set links{true};
  links.up(one, by_us, {});
  links.established(incarnation{1});
  links.settled();
  links.up(two, by_them, {});
  drained(links);
  links.greeted(two, incarnation{1});
  CHECK(drained(links).empty());
  links.greeted(two, incarnation{2});
  CHECK(drained(links) == lines{"close 1 connection_lost", "bind 2"});
}

TEST_CASE("peer book: an address whose links keep dying goes to the back for a while", "[unit][peer]") {
  const auto quic = *multiaddr::parse("/ip4/10.0.0.1/udp/1/quic-v1");
  const auto tcp = *multiaddr::parse("/ip4/10.0.0.1/tcp/1");
  peer_book book;
  book.found_at(someone(1), {quic, tcp}, {});
  const auto dial = [&](duration now) { return book.ranked({{}, someone(1), {quic, tcp}}, at(now)); };
  book.link_ended(someone(1), quic, transport_errc::closed_remotely, 9s, {});
  book.link_ended(someone(1), quic, transport_errc::keepalive_timeout, 9s, {});
  CHECK(dial(0s).addresses.front() == quic);
  book.link_ended(someone(1), quic, transport_errc::keepalive_timeout, 9s, {});
  CHECK(dial(0s).addresses.front() == tcp);
  CHECK(dial(0s).last_resorts == std::vector{quic});
  CHECK(book.direct_addresses(someone(1), {}) == std::vector{tcp});
  CHECK(dial(10min).last_resorts.empty());
  SECTION("a link that lasts clears it") {
    book.link_ended(someone(1), quic, transport_errc::keepalive_timeout, 2min, {});
  }
  SECTION("only the latest deaths are kept") {
    for (std::size_t deaths = 0; deaths < addresses_max; ++deaths)
      book.link_ended(someone(1), tcp, transport_errc::connection_lost, 9s, {});
  }
  CHECK(std::ranges::count(dial(0s).last_resorts, quic) == 0);
}

TEST_CASE("link set: a direct link is sought as long as there is only a relayed one", "[unit][peer]") {
  link_set links{true};
  links.up(one, by_us, {}, true);
  links.identified();
  links.identified();
  CHECK(drained(links) == lines{"bind 1", "seek"});
  links.expire(link_set::direct_timer, {});
  CHECK(drained(links) == lines{"seek"});
  links.up(two, by_us, {});
  links.identified();
  links.expire(link_set::direct_timer, {});
  CHECK(drained(links) == lines{"probe 1", "bind 2"});
}

} // namespace link_set_test
