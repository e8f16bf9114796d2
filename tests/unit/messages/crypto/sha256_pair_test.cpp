// SPDX-License-Identifier: BSD-3-Clause
// Two hashes at once, compared with those of OpenSSL.
#include "messages/crypto/sha256_pair.hpp"

#include "messages/types/random_stream.hpp"

#include <catch2/catch.hpp>

namespace sha256_pair_test {

using namespace troupe;

TEST_CASE("sha256 pair: both hashes are those of single messages, at any size and alignment",
          "[unit][messages]") {
  bytes content(140'000);
  random_stream{1}.fill(content);
  constexpr std::array<std::size_t, 8> sizes{0, 1, 63, 64, 65, 128, 4'096, 65'536};
  for (const auto first_size : sizes)
    for (const auto second_size : sizes) {
      const auto first = byte_view{content}.subspan(3, first_size);
      const auto second = byte_view{content}.last(second_size);
      CAPTURE(first_size, second_size);
      CHECK(sha256_pair(first, second) == std::array{sha256(first), sha256(second)});
    }
}

TEST_CASE("sha256 padded: each hash is that of its message and the zeros", "[unit][messages]") {
  const std::size_t size = GENERATE(64U, 192U, 65'536U);
  random_stream rng{size};
  bytes content(size + 40);
  rng.fill(content);
  std::vector<byte_view> messages;
  std::vector<digest> expected;
  for (std::size_t i = 0; i < 40; ++i) {
    CHECK(sha256_padded(messages, size) == expected);
    const auto next = messages.emplace_back(byte_view{content}.subspan(i, i == 0    ? 0
                                                                          : i == 20 ? size
                                                                                    : rng.below(size)));
    expected.push_back(sha256({next, bytes(size - next.size())}));
  }
}

} // namespace sha256_pair_test
