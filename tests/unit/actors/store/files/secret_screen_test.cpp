// SPDX-License-Identifier: BSD-3-Clause
#include "actors/store/files/secret_screen.hpp"

#include "messages/crypto/keys.hpp"

#include <catch2/catch.hpp>

namespace secret_screen_test {

using namespace troupe;
using namespace troupe::folders;

const std::string encoded(64, 'A');

std::string armoured(const std::string& label, const std::string& line_end = "\n") {
  return "-----BEGIN " + label + "-----" + line_end + encoded + line_end + "-----END " + label + "-----\n";
}

/// Gives a text in pieces of one size.
struct cut_body : http_body {
  cut_body(std::string text, std::size_t piece) : rest(std::move(text)), size(piece) {}
  void next(taker take) override {
    const auto piece = rest.substr(0, size);
    rest.erase(0, size);
    take(piece);
  }
  std::string rest;
  std::size_t size;
};

/// Returns the error, or "".
std::string refusal_of(const std::string& text, std::optional<store_kind> pack, http_fields query = {}) {
  http_request asked{"POST", "", std::move(query)};
  asked.body = std::make_shared<cut_body>(text, text.size() / 3 + 1);
  const auto body = screened_body(asked, pack, [](const auto&) { FAIL("a parameter was refused"); });
  for (std::string all;;) {
    expected<std::string, explained> piece;
    body->next([&](auto next) { piece = std::move(next); });
    if (!piece)
      return piece.error().text;
    if (piece->empty())
      return all == text ? "" : "the body was changed";
    all += *piece;
  }
}

std::string line_for(const std::string& name, const std::string& content) {
  return line_of({entry_kind::file, content.size(), {}, name}, {}) + content;
}

TEST_CASE("secrets: keys are known by their content", "[unit][folders]") {
  const auto identity = key_pair::from_seed({1}).to_protobuf();
  for (const auto& key :
       {std::string{as_text(identity)}, armoured("PRIVATE KEY"), armoured("OPENSSH PRIVATE KEY", "\r\n"),
        armoured("PGP PRIVATE KEY BLOCK"), armoured("CERTIFICATE") + armoured("EC PRIVATE KEY"),
        R"({"private_key":")" + armoured("PRIVATE KEY", "\\n"), "AGE-SECRET-KEY-1" + encoded.substr(0, 58),
        "PuTTY-User-Key-File-3: ssh-ed25519\nPublic-Lines: 2\n" + encoded})
    CHECK(secret_in(key) == secret::private_key);
  for (const auto* format : {"troupe data 2\n", "troupe durable actors 3\n"})
    CHECK(secret_in(format) == secret::data_directory);
}

TEST_CASE("secrets: public keys, and texts about keys, are none", "[unit][folders]") {
  for (const auto& text :
       {std::string{}, std::string{"troupe data is in 2 stores"}, armoured("PUBLIC KEY"),
        armoured("CERTIFICATE"),
        "-----BEGIN PRIVATE KEY-----\n...\n-----END PRIVATE KEY-----\n" + armoured("CERTIFICATE"),
        std::string{as_text(key_pair::from_seed({1}).id().multihash())}})
    CHECK_FALSE(secret_in(text));
}

TEST_CASE("secrets: the upload of a key fails before its end", "[unit][folders]") {
  const auto key = armoured("PRIVATE KEY") + std::string(GENERATE(0U, 1U) * screened_bytes, ' ');
  CHECK_THAT(refusal_of(key, std::nullopt), Catch::Contains("secrets=true"));
  CHECK(refusal_of(key, std::nullopt, {{"secrets", "true"}}).empty());
}

TEST_CASE("secrets: each entry of a pack is screened by itself", "[unit][folders]") {
  const auto first = line_for(".well-known", std::string(screened_bytes + 1, 'x'));
  CHECK(refusal_of(first + "end\n", store_kind::blocks).empty());
  CHECK_THAT(refusal_of(first + line_for("a", armoured("PRIVATE KEY")) + "end\n", store_kind::blocks,
                        {{"hidden", "true"}}),
             Catch::Contains("a has a private key"));
  CHECK_THAT(refusal_of(line_for(".env", "") + "end\n", store_kind::blocks, {{"secrets", "true"}}),
             Catch::Contains(".env is hidden"));
}

} // namespace secret_screen_test
