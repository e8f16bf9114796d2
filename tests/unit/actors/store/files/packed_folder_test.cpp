// SPDX-License-Identifier: BSD-3-Clause
// Reading a stored folder as a pack, also one that a stranger has made to do harm.
#include "actors/store/files/packed_folder.hpp"

#include "tests/support/memory_folders.hpp"

#include <catch2/catch.hpp>
#include <fmt/format.h>

namespace packed_folder_test {

using namespace troupe;
using namespace troupe::folders;

struct scene : test::memory_folders {
  std::string line(const entry& listed) const { return line_of(listed, store); }
  /// The text of the pack's line `error`, if it has one.
  std::string error_in(const entry& root) {
    const auto pack = get(root).value();
    const auto at = pack.find(pack_error);
    return at == std::string::npos ? "" : pack.substr(at + pack_error.size());
  }
  auto next_hashes(folder_index& index, std::size_t count) {
    std::optional<expected<std::vector<digest>, explained>> got;
    index.next(count, [&](const auto& some) { got = some; });
    run();
    return got.value();
  }
};

std::vector<entry> repeated(const entry& one, std::size_t count, int name_size = 5) {
  std::vector<entry> all(count, one);
  for (std::size_t i = 0; i < count; ++i)
    all[i].name = fmt::format("{:0{}}", i, name_size);
  return all;
}

TEST_CASE("packed folder: the pack gives the same folder again", "[unit][folders]") {
  scene on{{GENERATE(store_kind::blocks, store_kind::overlay)}};
  std::vector<entry> entries;
  for (std::size_t i = 100; i < 400; ++i) // more listings than are kept
    entries.push_back(on.folder(
      std::to_string(i), {on.file("a b", std::string(i, 'x')), on.folder("none", {}), {.name = "zero"}}));
  entries.push_back(on.file("large", std::string(5'000'000, 'y')));
  const auto root = on.folder("", entries);
  scene copy{{on.store}};
  CHECK(copy.put(on.get(root).value()).value() == root);
}

TEST_CASE("packed folder: skipped content is not read, and all lines still come", "[unit][folders]") {
  scene on{{.piece_size = 2}};
  const auto first = on.file("a", "123");
  const auto second = on.file("b", "4567");
  const auto inner = on.folder("d", {second});
  const auto root = on.folder("", {first, inner});
  const auto skipped = GENERATE(range<std::uint64_t>(0, 9), std::uint64_t{skip_all});
  const auto gone = std::min<std::size_t>(skipped, 7);
  const auto pack = on.get(root, skipped).value();
  CHECK(pack == on.line(first) + std::string{"123"}.erase(0, gone) + on.line(inner) + on.line(second) +
                  std::string{"1234567"}.substr(std::max<std::size_t>(gone, 3)) + "end\nend\n");
  CHECK(on.served == root.size + inner.size + 7 - gone);
  folder_cutter reader{on.store, {[](byte_view) {}, [] { return digest{1}; }}, skipped};
  CHECK((reader.add(pack) && reader.is_complete()));
}

TEST_CASE("packed folder: a missing or false entry is named, after those before it", "[unit][folders]") {
  scene on;
  auto bad = GENERATE(false, true) ? on.file("b", "content") : on.folder("b", {{.name = "x"}});
  std::string why = "the file has another size than its folder says";
  SECTION("longer") {
    --bad.size;
  }
  SECTION("shorter") {
    ++bad.size;
  }
  SECTION("missing") {
    on.files.erase(bad.hash);
    why = "not found";
  }
  SECTION("unsafe") {
    bad = on.folder("b", {{.name = ".."}});
    why = "the listing of the folder is invalid: the name \"..\" would lead to another folder";
  }
  const auto root = on.folder("", {on.folder("d", {on.file("a", "before"), bad, on.file("c", "after")})});
  CHECK(on.error_in(root) == "d/b: " + why + "\n");
  CHECK(on.get(root).value().find("before") != std::string::npos);
}

TEST_CASE("packed folder: an error within a file breaks off the pack", "[unit][folders]") {
  scene on;
  auto large = on.file("a", std::string(300'001, 'x'));
  large.size = GENERATE(300'000U, 300'002U);
  const auto pack = on.get(on.folder("", {large}));
  REQUIRE_FALSE(pack);
  CHECK(pack.error().text.starts_with("a: the file has another size"));
}

TEST_CASE("packed folder: depth is limited", "[unit][folders]") {
  scene on;
  auto root = on.folder("d", {});
  for (std::size_t levels = 1; levels < levels_max; ++levels)
    root = on.folder(std::string(entry_name_max, 'd'), {root});
  CHECK(on.error_in(root).empty());
  const auto copy = on.put(on.get(on.folder("", {root})).value());
  REQUIRE_FALSE(copy);
  CHECK(copy.error().text.ends_with("more than 64 levels"));
  CHECK(on.error_in(on.folder("", {root})).ends_with("more than 64 levels\n"));
}

TEST_CASE("packed folder: listings that repeat are read once, and end at the limit", "[unit][folders]") {
  scene on;
  entry root;
  for (int level = 0; level < 10; ++level)
    root = on.folder("", repeated(root, 500));
  CHECK(on.error_in(root).ends_with("more than a million entries\n"));
  CHECK(on.opened == 10);
}

TEST_CASE("packed folder: a long listing is read in pieces", "[unit][folders]") {
  scene on;
  auto entries = repeated({}, 5'000, entry_name_max);
  entries.front() = on.folder("0", {on.file("inner", "content")});
  const auto root = on.folder("", entries);
  folder_index index{on.source(), root};
  CHECK(on.next_hashes(index, 9).value().size() == 2);
  CHECK(on.opened == 4);
  std::swap(entries[1'984], entries[1'985]); // where the first piece ends
  CHECK(on.error_in(on.folder("", entries)).ends_with("in the wrong order\n"));
}

TEST_CASE("packed folder: little is read ahead of a slow reader", "[unit][folders]") {
  scene on;
  const auto file = on.file("", std::string(GENERATE(4'096U, 10'000'000U), 'x'));
  auto pack = packed_folder(on.source(), on.folder("", repeated(file, 2'000)), 0);
  REQUIRE(on.next_of(*pack));
  CHECK(on.served < 3'000'000);
  bool has_failed = false;
  pack->next([&](const auto& piece) { has_failed = !piece; });
  SECTION("nothing when it has left") {
    const auto before = on.served;
    pack = nullptr;
    on.run();
    CHECK(on.served == before);
  }
  SECTION("a node that stops answers it") {
    on.jobs.clear();
    CHECK(has_failed);
  }
}

TEST_CASE("folder index: lists the hashes from the listings alone", "[unit][folders]") {
  scene on;
  const entry giant{entry_kind::file, std::uint64_t{1} << 56U, {1}, "g"};
  const auto inner = on.folder("d", {{.name = "empty"}, giant});
  folder_index index{on.source(), on.folder("", {inner, giant})};
  CHECK(on.next_hashes(index, 2).value() == std::vector{inner.hash, giant.hash});
  CHECK(on.next_hashes(index, 2).value() == std::vector{giant.hash});
  CHECK(on.next_hashes(index, 2).value().empty());
  CHECK(on.opened == 2);
  folder_index overflowing{on.source(), on.folder("", repeated(giant, 257))};
  CHECK_FALSE(on.next_hashes(overflowing, 1'000));
}

TEST_CASE("folder: a listing is known by its first line", "[unit][folders]") {
  scene on;
  for (const auto& one : {on.folder("", {}), on.file("", "short"), on.file("", "troupe-folder 10\n")}) {
    std::vector<bool> answers;
    sniff_folder(on.source(), one.hash, one.size, [&](const auto& is) { answers.push_back(is.value()); });
    read_listing(on.source(), one, 0, 9,
                 [&](const auto& entries) { answers.push_back(entries.has_value()); });
    on.run();
    CHECK(answers == std::vector(2, one.is_folder()));
  }
}

} // namespace packed_folder_test
