// SPDX-License-Identifier: BSD-3-Clause
// Each kind of chunk belongs at one address, and no changed chunk belongs there.
#include "messages/coding/chunk_kinds.hpp"

#include "messages/codec/chunks_codec.hpp"
#include "messages/codec/hex.hpp"
#include "tests/support/chunk_pool.hpp"

#include <catch2/catch.hpp>

namespace chunk_kinds_test {

using namespace troupe;
using namespace troupe::chunks;
using test::signed_update;

/// Each byte with a flipped bit, and each other length, with zeros at the end.
std::vector<bytes> changes_of(const bytes& chunk) {
  std::vector<bytes> all;
  for (std::size_t i = 0; i < chunk.size(); ++i)
    all.emplace_back(chunk)[i] ^= 1;
  for (std::size_t size = 0; size <= chunk_data_max; size += size < 200 ? 1 : 8)
    if (size != chunk.size())
      all.emplace_back(chunk).resize(size);
  return all;
}

TEST_CASE("update: the first key of RFC 8032 gives the known id and address", "[unit][feeds]") {
  digest seed{};
  std::ranges::copy(from_hex("9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60").value(),
                    seed.begin());
  const auto update = signed_update(1, "text", key_pair::from_seed(seed));
  CHECK(to_hex(update.feed()) == "52afe901cb18ba345f9f275e69944102ec53db91c67f801804fa3847a1c2b1cc");
  CHECK(to_hex(checked_address(encode_update(update)).value()) ==
        "5ae76f1aa5333948834bb19a5e5a5cee811678fc3d7c573b1a5750be3e5d6776");
}

TEST_CASE("update: content and number are limited", "[unit][feeds]") {
  for (const std::size_t size : {0U, 24U, 3'960U}) {
    const auto update = signed_update(~std::uint64_t{0}, test::random_content(size));
    const auto chunk = encode_update(update);
    CHECK(checked_address(chunk) == address_of_update(update.feed(), update.number));
    CHECK(decode_update(chunk).value().content == update.content);
    CHECK((is_of_other_kind(chunk) && chunk.size() <= chunk_data_max));
  }
  CHECK_FALSE(checked_address(encode_update(signed_update(1, std::string(3'961, 'a')))));
  CHECK_FALSE(checked_address(encode_update(signed_update(0, "a"))));
}

TEST_CASE("update: with a changed content, number or key it belongs nowhere", "[unit][feeds]") {
  auto update = signed_update(7, "text");
  CHECK(std::ranges::none_of(changes_of(encode_update(update)),
                             [](const bytes& one) { return checked_address(one).has_value(); }));
  update.seal = key_pair::from_seed({2}).sign(update.signed_digest());
  CHECK_FALSE(checked_address(encode_update(update)));
  CHECK_FALSE(checked_address(encode_update({.number = 1}))); // a key of small order
}

TEST_CASE("root copies: eight of them lie at addresses that follow from the file's", "[unit][parity]") {
  test::chunk_pool pool;
  const auto file = pool.put(test::random_content(GENERATE(0U, 5U, 4'096U, 5'000U, 96U * 4'096)), 32);
  const auto root = pool.stored.at(file);
  for (std::uint8_t number = 0; number < 8; ++number) {
    const auto address = sha256({as_bytes("root"), file, byte_view{&number, 1}});
    const auto& copy = pool.stored.at(address);
    CHECK(checked_address(copy) == address);
    CHECK(to_bytes(root_in_copy(copy)) == root);
    CHECK((is_of_other_kind(copy) && copy.size() <= chunk_data_max));
  }
  CHECK_FALSE(checked_address(copy_of_root(root, 8)));
  CHECK_FALSE(checked_address(copy_of_root(copy_of_root(root, 0), 0)));
}

TEST_CASE("chunk kinds: no changed root or copy passes for the true one", "[unit][parity]") {
  test::chunk_pool pool;
  const auto root =
    pool.stored.at(pool.put(test::random_content(5'000), GENERATE(as<std::uint8_t>{}, 0, 1, 2)));
  CHECK(is_of_other_kind(root) == (root[7] > 0));
  for (const auto& chunk : {root, copy_of_root(root, 3)})
    CHECK(std::ranges::count(changes_of(chunk), checked_address(chunk), checked_address) == 0);
}

TEST_CASE("chunk kinds: only intermediate chunks have parity, and at most 64", "[unit][parity]") {
  const auto is_valid = [](const tree_shape& shape) {
    return checked_address(make_chunk(shape.span(), bytes(shape.content_size()))).has_value();
  };
  CHECK(is_valid({4'097, 64}));
  CHECK(is_valid({(std::uint64_t{1} << 56U) - 1, 64}));
  CHECK_FALSE(is_valid({4'097, 65}));
  CHECK_FALSE(is_valid({4'096, 1}));
}

} // namespace chunk_kinds_test
