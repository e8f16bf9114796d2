// SPDX-License-Identifier: BSD-3-Clause
// Visiting all chunks of a file or folder, and restoring those that are missing.
#include "actors/chunks/files/chunk_walk.hpp"

#include "tests/support/chunk_pool.hpp"
#include "tests/support/memory_folders.hpp"

#include <catch2/catch.hpp>

namespace chunk_walk_test {

using namespace troupe;
using namespace troupe::chunks;
using test::random_content;

struct walked {
  std::vector<digest> order;
  std::map<digest, bytes> found; ///< or restored
  std::set<digest> missing;
  std::string error;
};

struct scene : test::chunk_pool {
  test::memory_folders listings;
  chunk_walk::options with{.from = source(), .visits_copies = true};

  walked walk(const digest& root) {
    const auto walker = std::make_shared<chunk_walk>(root, with);
    for (walked all;;) {
      std::optional<chunk_walk::step> step;
      walker->next([&](chunk_walk::step next) { step = std::move(next); });
      for (listings.run(); !open.empty();)
        answer_one();
      if (!step.value())
        all.error = step->error().text;
      if (!*step || step->value().empty())
        return all;
      CHECK(step->value().size() < chunk_walk::step_size + chunk_branches);
      for (const auto& one : **step) {
        all.order.push_back(one.address);
        if (!one.content.empty())
          all.found[one.address] = one.content;
        if (one.missing)
          all.missing.insert(one.address);
      }
    }
  }
};

TEST_CASE("chunk walk: restores chunks of every kind, and keeps its order", "[unit][parity]") {
  scene on;
  const auto parity = GENERATE(as<std::uint8_t>{}, 0, 1, 32);
  const auto file = on.put(random_content(GENERATE(0U, 100U, 96U * 4'096 + 9, 2'000'000U)), parity);
  const auto before = on.walk(file);
  CHECK((before.found == on.stored && before.missing.empty()));
  CHECK(before.order.size() == on.stored.size());
  auto lost = on.choose_below(file, parity);
  if (parity > 0)
    lost.insert({file, addresses_of_copies(file)[0]});
  on.lose(lost);
  const auto after = on.walk(file);
  CHECK((after.found == before.found));
  CHECK((after.order == before.order));
  CHECK((after.missing == lost));
}

TEST_CASE("chunk walk: goes on behind what cannot be restored, and asks the spare source", "[unit][parity]") {
  scene on;
  const auto file = on.put(random_content(600'000), 2);
  const auto all = on.stored;
  const auto lost = on.choose_below(on.group_below(file)[1], 3);
  on.lose(lost);
  const bool has_spare = GENERATE(false, true);
  if (has_spare)
    on.with.spare = [&](const auto& addresses, const auto& done) { done(0, all.at(addresses.at(0))); };
  const auto got = on.walk(file);
  CHECK((got.missing == lost && got.error.empty()));
  CHECK((got.found == (has_spare ? all : on.stored)));
}

TEST_CASE("chunk walk: copies replace a root also if they are not visited", "[unit][parity]") {
  scene on;
  on.with.visits_copies = false;
  const auto file = on.put(random_content(5'000), 2);
  on.stored.erase(file);
  CHECK(on.walk(file).found.size() == 1 + 2 + 2);
  on.lose(addresses_of_copies(file));
  CHECK(on.walk(file).missing == std::set{file});
}

TEST_CASE("chunk walk: notices false parity and false trees before anything is lost", "[unit][parity]") {
  scene on;
  auto group = on.group_below(on.put(random_content(5'000), 2));
  CHECK(on.walk(on.add_parent({5'001, 2}, group)).error == describe(tree_errc::wrong_span));
  std::swap(group[2], group[3]);
  CHECK(on.walk(on.add_parent({5'000, 2}, group)).error == describe(tree_errc::false_parity));
}

TEST_CASE("chunk walk: an update is no file, whatever its length", "[unit][parity]") {
  scene on;
  const std::string content(GENERATE(5U, 24U), 'a'); // 24: as long as the root of a file with this span
  CHECK(on.walk(on.add(encode_update(test::signed_update(1, content)))).error.ends_with("no file"));
}

TEST_CASE("chunk walk: a tree that repeats is visited once", "[unit][parity]") {
  scene on;
  auto root = on.put(random_content(chunk_size), 0);
  for (std::uint64_t level = 1; level <= 6; ++level)
    root = on.add_parent({chunk_size << (7 * level)}, std::vector(chunk_branches, root));
  CHECK(on.walk(root).found.size() == 7);
  CHECK(on.requests <= 1 + 6 * chunk_branches);
}

TEST_CASE("chunk walk: covers all entries of a folder", "[unit][folders]") {
  scene on;
  const auto parity = GENERATE(as<std::uint8_t>{}, 0, 4);
  const auto stored = [&](folders::entry one) {
    const auto content = on.listings.files.at(one.hash);
    one.hash = on.put(content, parity);
    on.listings.files[one.hash] = content;
    return one;
  };
  const auto small = stored(on.listings.file("s", "small"));
  const auto inner =
    stored(on.listings.folder("d", {stored(on.listings.file("l", random_content(9'000))), small}));
  const auto root = stored(on.listings.folder("", {inner, {.name = "empty"}, small}));
  const auto all = on.stored;
  on.stored.erase(small.hash);
  on.with.entries = std::make_shared<folders::folder_index>(on.listings.source(), root);
  const auto got = on.walk(root.hash);
  CHECK(got.missing == std::set{small.hash});
  CHECK((got.found == (parity > 0 ? all : on.stored)));
  on.listings.files.erase(inner.hash);
  on.with.entries = std::make_shared<folders::folder_index>(on.listings.source(), root);
  CHECK(on.walk(root.hash).error == "d: not found");
}

} // namespace chunk_walk_test
