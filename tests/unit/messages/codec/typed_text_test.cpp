// SPDX-License-Identifier: BSD-3-Clause
#include "messages/codec/typed_text.hpp"

#include "messages/codec/peer_id_text.hpp"
#include "messages/crypto/keys.hpp"

#include <catch2/catch.hpp>

#include <algorithm>
#include <cctype>

namespace typed_text_test {

using namespace troupe;
using namespace std::string_view_literals;

namespace {

std::string upper_case(std::string text) {
  std::ranges::transform(text, text.begin(),
                         [](unsigned char letter) { return static_cast<char>(std::toupper(letter)); });
  return text;
}

} // namespace

TEST_CASE("typed text: what cannot be seen is trimmed, but only at the ends", "[unit][typed]") {
  CHECK(typed::trimmed("\ufeff \tone two\u00a0 \r\n") == "one two");
  CHECK(typed::trimmed(" \r\n").empty());
  CHECK(typed::trimmed("voilà") == "voilà"); // its last byte is also that of a no-break space
}

TEST_CASE("typed text: a file may have a byte order mark and any line ends", "[unit][typed]") {
  CHECK(typed::plain_text("\ufeffa\r\n\r\nb\rc\n\nd").value() == "a\n\nb\nc\n\nd");
  CHECK(typed::plain_text("").value().empty());
}

TEST_CASE("typed text: UTF-16 is refused by name", "[unit][typed]") {
  for (const auto content : {"\xff\xfe#\0"sv, "\xfe\xff\0#"sv, "#\0 \0"sv, "\0#\0 "sv})
    CHECK(typed::plain_text(content).error().text == "seems to be UTF-16 or UTF-32: save it as UTF-8");
}

TEST_CASE("typed text: a number is decimal, and is read to its end", "[unit][typed]") {
  CHECK(typed::parse_number(" 010\r") == 10u);
  CHECK(typed::parse_number("18446744073709551615") == ~std::uint64_t{0});
  for (const auto* text : {"", " ", "-1", "1k", "1.5", "1,000", "1 2", "18446744073709551616"}) {
    INFO(text);
    CHECK_FALSE(typed::parse_number(text));
  }
}

TEST_CASE("typed text: a switch has the usual words", "[unit][typed]") {
  for (const auto* text : {"true", "True", "YES", "on", "1\r"})
    CHECK(typed::parse_switch(text) == std::optional{true});
  for (const auto* text : {"false", " FALSE", "No", "off", "0"})
    CHECK(typed::parse_switch(text) == std::optional{false});
  for (const auto* text : {"", "ture", "2"})
    CHECK_FALSE(typed::parse_switch(text));
}

TEST_CASE("typed text: ids lose their capitals, unless these have a meaning", "[unit][typed]") {
  const auto peer = key_pair::generate().id();
  for (const auto& text :
       {to_base58(peer) + "\r\n", upper_case(to_cid_base32(peer)), upper_case(to_cid_base36(peer))})
    CHECK(parse_peer_id(typed::canonical_id(text)).value() == peer);
  CHECK(typed::canonical_id("I:8F4E1") == "i:8f4e1");
  CHECK(typed::canonical_id("0xAB01") == "ab01");
  CHECK(typed::canonical_id(" zDvZRwzm") == "zDvZRwzm");
}

TEST_CASE("typed text: in a multiaddr, only protocols and ids lose their capitals", "[unit][typed]") {
  CHECK(typed::canonical_multiaddr(" /IP6ZONE/TCP/IP6/::1/Tcp/1/P2P/K51Q/\r") ==
        "/ip6zone/TCP/ip6/::1/tcp/1/p2p/k51q/");
  CHECK(typed::canonical_multiaddr("/UNIX/TCP/Socket") == "/unix/TCP/Socket");
  CHECK(typed::canonical_multiaddr("/Nonsense//") == "/Nonsense//");
  CHECK(typed::canonical_multiaddr(" Host:1") == "Host:1");
}

TEST_CASE("typed text: the URL of an API stands for its host and port", "[unit][typed]") {
  CHECK(typed::canonical_host_port("HTTP://LocalHost:4080/\n") == "localhost:4080");
  CHECK(typed::canonical_host_port("[FE80::1%Eth0]:1") == "[fe80::1%Eth0]:1");
  CHECK(typed::canonical_host_port("https://a:1") == "https://a:1"); // not the same: the API has no TLS
}

} // namespace typed_text_test
