// SPDX-License-Identifier: BSD-3-Clause
// Reading files with parity whose chunks are lost, late or false.
#include "tests/support/chunk_pool.hpp"

#include <catch2/catch.hpp>

namespace file_reader_parity_test {

using namespace troupe;
using namespace troupe::chunks;
using test::random_content;

struct scene : test::chunk_pool {
  std::string content;
  digest file;

  scene(std::string text, std::uint8_t parity) : content(std::move(text)), file(put(content, parity)) {}
  void check_whole() {
    const auto got = read(file);
    CAPTURE(got.error, got.content.size());
    CHECK(got.is(content));
    CHECK(open.size() + unanswered.size() == 0);
  }
};

TEST_CASE("parity: ten full groups survive the loss of 32 chunks each, but not of 33", "[unit][parity]") {
  scene on{random_content(3'932'160), 32};
  CHECK(on.stored.size() == 1'323 + 8);
  SECTION("without loss, no parity is requested") {
    on.check_whole();
    CHECK(on.requests == 960 + 10 + 1);
  }
  SECTION("32, and the root") {
    on.lose(on.choose_below(on.file, 32));
    on.stored.erase(on.file);
    on.check_whole();
  }
  SECTION("33") {
    const auto group = on.group_below(on.group_below(on.file)[3]);
    on.lose(std::span{group}.last(33));
    constexpr auto gap = (4 * 96 - 1) * chunk_size;
    const auto got = on.read(on.file);
    CHECK(got.error.ends_with("(at offset " + std::to_string(gap) + ")"));
    CHECK((on.content.starts_with(got.content) && !got.is_worth_retrying));
    on.late_per_million = 500'000; // a hopeless repair does not harm the chunks that are there
    CHECK(on.read(on.file, 0, gap).is(on.content.substr(0, gap)));
  }
}

TEST_CASE("parity: files that end around the borders of groups survive the most loss", "[unit][parity]") {
  const auto parity = GENERATE(as<std::uint8_t>{}, 1, 32, 64);
  const auto group = (chunk_branches - parity) * chunk_size;
  for (const auto border : {std::size_t{1}, chunk_size, group, group + chunk_size, 2 * group})
    for (const auto size : {border - 1, border, border + 1}) {
      CAPTURE(+parity, size);
      scene on{random_content(size), parity};
      on.rng = random_stream{size};
      on.lose(on.choose_below(on.file, parity));
      auto roots = addresses_of_copies(on.file);
      roots[on.rng.below(root_copies)] = on.file; // one copy is left
      on.lose(roots);
      on.check_whole();
    }
}

TEST_CASE("parity: a last chunk that has moved up several levels is restored", "[unit][parity]") {
  constexpr auto full = chunk_size * 64 * 64;
  scene on{random_content(full + GENERATE(1U, 4'097U)), 64};
  const auto top = on.group_below(on.file);
  on.lose(on.choose_below(top[0], 64));
  on.lose(std::span{top}.first(64));
  CHECK(on.read(on.file, full - 300'000).is(on.content.substr(full - 300'000)));
}

TEST_CASE("parity: ranges are read with any loss, silence, delay and order", "[unit][parity]") {
  const auto parity = GENERATE(as<std::uint8_t>{}, 1, 32, 64);
  const scene whole{random_content(1'100'000), parity};
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    auto on = whole;
    on.rng = random_stream{seed};
    on.late_per_million = seed % 2 == 0 ? 0 : 50'000;
    for (const auto& address : on.choose_below(on.file, 1 + on.rng.below(parity)))
      if (on.stored.erase(address); on.rng.below(2) == 0)
        on.silent.insert(address);
    const auto first = on.rng.below(on.content.size());
    const auto end = first + 1 + on.rng.below(seed % 3 == 0 ? 5'000 : 600'000);
    const auto got = on.read(on.file, first, end);
    CAPTURE(+parity, seed, got.error);
    CHECK(got.is(on.content.substr(first, (end + chunk_size - 1) / chunk_size * chunk_size - first)));
    CHECK(on.open.size() + on.unanswered.size() == 0);
  }
}

TEST_CASE("parity: a short range needs only its own chunks, or one group", "[unit][parity]") {
  scene on{random_content(1'100'000), 32};
  const bool is_lost = GENERATE(false, true);
  if (is_lost)
    on.stored.erase(on.group_below(on.group_below(on.file)[0])[1]);
  CHECK(on.read(on.file, 5'000, 8'192).is(on.content.substr(5'000, 3'192)));
  CHECK(on.requests == (is_lost ? 2 + 128 : 2 + 1));
}

TEST_CASE("parity: silent holders are not waited for, and their requests are cancelled", "[unit][parity]") {
  scene on{random_content(GENERATE(100U, 1'000'000U)), 32};
  on.silent = on.choose_below(on.file, 32);
  on.silent.insert({on.file, addresses_of_copies(on.file)[0]});
  on.check_whole();
}

TEST_CASE("parity: chunks may repeat within a group, and in others", "[unit][parity]") {
  const auto pieces = random_content(40 * chunk_size);
  for (std::uint64_t seed = 0; seed < 12; ++seed) {
    CAPTURE(seed);
    std::string content;
    for (std::size_t i = 0; i < 300; ++i)
      content += pieces.substr(i % (3 + 3 * seed) * chunk_size, chunk_size);
    scene on{content, 32};
    on.late_per_million = seed % 3 == 0 ? 100'000 : 0;
    const auto lost = on.group_below(on.group_below(on.file)[0])[seed];
    if (on.stored.erase(lost); seed % 2 == 0)
      on.silent.insert(lost);
    on.check_whole();
  }
}

TEST_CASE("parity: a repeated chunk that comes only once is enough for its group", "[unit][parity]") {
  scene on{std::string(96 * chunk_size, GENERATE('\0', 'x')), 32}; // the parity of zeros is the same chunk
  on.answers_once = true;
  on.check_whole();
}

TEST_CASE("parity: without the root and its copies, the file is not found", "[unit][parity]") {
  test::chunk_pool none;
  CHECK(none.read(digest{1}).error == describe(fetch_errc::not_found));
  CHECK(none.requests == 1 + 8);
}

TEST_CASE("parity: a group that only lacks chunks of busy nodes is worth another try", "[unit][parity]") {
  scene on{random_content(5'000), 1};
  const auto group = on.group_below(on.file);
  on.lose(std::span{group}.last(2));
  on.failures[group[GENERATE(1U, 2U)]] = fetch_errc::busy;
  CHECK(on.read(on.file).is_worth_retrying);
}

TEST_CASE("parity: false parity gives an error, and never false bytes", "[unit][parity]") {
  scene on{random_content(10'000), 1};
  auto group = on.group_below(on.file);
  group.back() = on.put(random_content(GENERATE(4'096U, 100U, 5'000U)), 0);
  on.file = on.add_parent({10'000, 1}, group);
  on.check_whole();
  on.stored.erase(group[GENERATE(0U, 2U)]);
  const auto got = on.read(on.file);
  CHECK(got.error == describe(tree_errc::false_parity));
  CHECK((on.content.starts_with(got.content) && !got.is_worth_retrying));
}

TEST_CASE("parity: a subtree with another parity is refused", "[unit][parity]") {
  scene on{random_content(66 * chunk_size), 64};
  auto group = on.group_below(on.file);
  group[1] = on.put(random_content(2 * chunk_size), GENERATE(as<std::uint8_t>{}, 0, 63));
  CHECK(on.read(on.add_parent({on.content.size(), 64}, group)).error == describe(tree_errc::wrong_span));
}

} // namespace file_reader_parity_test
