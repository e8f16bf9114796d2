// SPDX-License-Identifier: BSD-3-Clause
// What only the stores in a folder do: they survive kills, notice damage, and are copied and converted.
#include "actors/durable/store/lmdb_table.hpp"
#include "actors/durable/store/rocks_table.hpp"
#include "actors/store/posix_file.hpp"
#include "tests/system/store_scene.hpp"

#include <unistd.h>

#include <atomic>
#include <future>

namespace actor_store_test {

namespace fs = std::filesystem;

expected<void, explained> back_up(const fs::path& folder, const fs::path& copy) {
  return copy_embedded_store(folder, copy, [](std::size_t) {});
}

std::string content_of(const fs::path& file) {
  return std::string{as_text(store::read_file(file, SIZE_MAX).value())};
}

TEST_CASE("embedded store: the next process takes the leases at once, and it grows as needed",
          "[system][durable]") {
  store_scene now;
  const std::string large(70U << 20U, 'x');
  REQUIRE(now.commit(now.claim("a").epoch, {{"k", large}}) == commit_outcome::done);
  now.reopen(now.folder);
  CHECK(now.commit(1) == commit_outcome::fenced);
  const auto taken = now.claim("b");
  CHECK((taken.epoch == 2 && taken.was_abandoned));
  CHECK((now.load("k") == large));
}

TEST_CASE("embedded store: it has what a map has, through flushes and kills", "[system][durable]") {
  store_scene now;
  random_stream rng{1};
  std::map<std::string, std::string> model;
  auto epoch = now.claim("a").epoch;
  for (int round = 0; round < 600; ++round) {
    record_changes changes;
    for (auto left = rng.below(4); left > 0; --left) {
      const auto key = "k" + std::to_string(rng.below(20));
      // The large values fill several logs.
      const auto value = std::to_string(round) + std::string(rng.below(4) == 0 ? 400'000 : 0, 'x');
      changes[key] = rng.below(3) == 0 ? std::nullopt : std::optional{value};
      changes[key] ? void(model[key] = value) : void(model.erase(key));
    }
    REQUIRE(now.commit(epoch, changes) == commit_outcome::done);
    if (round % 300 == 299 || round == 20) {
      now.kill();
      now.reopen(now.folder);
      epoch = now.claim("a").epoch;
    }
    const auto from = "k" + std::to_string(rng.below(20));
    const auto page = now.store->scan(1, {from, "l", SIZE_MAX}).value();
    REQUIRE((page.records == decltype(page.records){model.lower_bound(from), model.end()}));
    REQUIRE((now.load(from) == (model.contains(from) ? std::optional{model[from]} : std::nullopt)));
  }
}

TEST_CASE("embedded store: only a commit that was not confirmed may be torn", "[system][durable]") {
  store_scene now;
  const auto epoch = now.claim("a").epoch;
  const auto earlier_mark = content_of(now.folder / "commits");
  REQUIRE(now.commit(epoch, {{"a", "first"}}) == commit_outcome::done);
  const auto mark = content_of(now.folder / "commits");
  REQUIRE(now.commit(epoch, {{"a", "second"}, {"b", "last"}}) == commit_outcome::done);
  now.kill();
  const auto log = now.file_with(".log");
  SECTION("a torn commit is gone as a whole, and the next one takes its place") {
    std::ofstream{now.folder / "commits"} << mark;
    now.damage(log, "last");
    const auto files = now.file_sizes();
    CHECK(back_up(now.folder, now.data.path() + "/copy"));
    CHECK(now.file_sizes() == files);
    now.reopen(now.folder);
    CHECK_THAT(*now.log, Catch::Contains("unfinished or damaged last commit"));
    CHECK(now.load("a") == "first");
    CHECK_FALSE(now.load("b"));
    REQUIRE(now.commit(now.claim("b").epoch, {{"c", "next"}}) == commit_outcome::done);
    now.kill();
    now.log->clear();
    now.reopen(now.folder);
    CHECK(now.load("c") == "next");
    CHECK(now.log->empty());
  }
  SECTION("a mark that a power cut has left behind") {
    std::ofstream{now.folder / "commits"} << mark;
    now.reopen(now.folder);
    CHECK(now.load("b") == "last");
  }
  SECTION("a commit is damaged that only a later one in the log shows to be confirmed") {
    std::ofstream{now.folder / "commits"} << earlier_mark;
    now.damage(log, "first");
    CHECK_THAT(now.refusal(), Catch::Contains("lack some commits"));
  }
  SECTION("a confirmed commit is damaged or missing") {
    const std::string text = GENERATE("first", "last", "");
    text.empty() ? void(fs::remove(now.folder / log)) : now.damage(log, text);
    const auto before = now.file_sizes();
    CHECK_THAT(now.refusal(), Catch::Contains("lack some commits"));
    CHECK(now.file_sizes() == before);
    CHECK(back_up(now.folder, now.data.path() + "/copy").error().text == now.refusal());
    CHECK_FALSE(fs::exists(now.data.path() + "/copy"));
  }
}

TEST_CASE("embedded store: a commit may end anywhere in a block of the log", "[system][durable]") {
  constexpr std::size_t block_size = 32U << 10U;
  store_scene now;
  const auto epoch = now.claim("a").epoch;
  const auto end_of_commit = [&](std::size_t value_size) {
    REQUIRE(now.commit(epoch, {{"k", std::string(value_size, 'x')}}) == commit_outcome::done);
    return content_of(now.folder / now.file_with(".log")).find_last_not_of('\0') + 1;
  };
  const auto begin = end_of_commit(1);
  const auto overhead = end_of_commit(20'000) - begin - 20'000;
  for (std::size_t beyond = 0; beyond < 10; ++beyond) {
    const auto room = block_size - end_of_commit(1) % block_size;
    end_of_commit((room < overhead + 10 ? room + block_size : room) - overhead + beyond);
    CHECK(rocks_table::open(now.folder, rocks_table::mode::reading));
  }
}

TEST_CASE("embedded store: a manifest that lacks a flush is noticed, although the last commit is there",
          "[system][durable]") {
  store_scene now;
  const auto epoch = now.claim("a").epoch;
  const auto manifest = now.file_with("MANIFEST");
  const auto size = now.file_sizes().at(manifest);
  const auto first_log = now.file_with(".log");
  for (int i = 0; now.file_sizes().contains(first_log); ++i)
    REQUIRE(now.commit(epoch, {{i == 0 ? "first" : "k", std::string(100'000, 'x')}}) == commit_outcome::done);
  now.kill();
  fs::resize_file(now.folder / manifest, size);
  CHECK_THAT(now.refusal(), Catch::Contains("lack some commits"));
}

TEST_CASE("embedded store: no flipped bit gives a wrong record", "[system][durable]") {
  store_scene now;
  std::map<std::string, std::string> model;
  for (const auto& [round, count] : {std::pair{"in a file", 150}, std::pair{"in the log", 20}}) {
    now.reopen(now.folder);
    const auto epoch = now.claim("a").epoch;
    for (int i = 0; i < count; ++i) {
      const auto key = "k" + std::to_string(i);
      REQUIRE(now.commit(epoch, {{key, model[key] = round + key}}) == commit_outcome::done);
    }
  }
  now.kill();
  fs::remove(now.folder / "reserve");
  std::vector<std::pair<std::string, std::size_t>> places; // Each file is hit equally often.
  for (const auto& [name, size] : now.file_sizes())
    if (size > 0 && name != "format" && !name.starts_with("OPTIONS"))
      places.emplace_back(name, content_of(now.folder / name).find_last_not_of('\0') + 1);
  random_stream rng{1};
  std::size_t noticed = 0;
  for (int round = 0; round < 1'000; ++round) {
    const auto& [name, size] = places[rng.below(places.size())];
    const auto at = rng.below(size);
    const auto bit = 1U << rng.below(8);
    INFO(name << " at " << at << ", bit " << bit);
    const auto flip = [&, file = now.folder / name] {
      std::fstream stream{file, std::ios::in | std::ios::out | std::ios::binary};
      const auto byte = static_cast<unsigned>(stream.seekg(static_cast<std::streamoff>(at)).get());
      stream.seekp(static_cast<std::streamoff>(at)).put(static_cast<char>(byte ^ bit));
    };
    flip();
    const auto table = rocks_table::open(
      now.folder, round % 2 == 0 ? rocks_table::mode::reading : rocks_table::mode::reading_beside_writer);
    bool is_noticed = !table;
    for (auto each = model.begin(); table && each != model.end(); ++each) {
      const auto value = (*table)->find(table_key(1, each->first)).value();
      is_noticed = is_noticed || value == "";
      if (value != "" && value != each->second)
        FAIL(each->first << " is wrong");
    }
    noticed += is_noticed ? 1U : 0U;
    flip();
  }
  CHECK(noticed > 500);
}

TEST_CASE("embedded store: a damaged file fails its records, and commits go on", "[system][durable]") {
  store_scene now;
  const std::string large(10'000, 'x');
  REQUIRE(now.commit(now.claim("a").epoch, {{"a", large}, {"k", "the needle" + large}, {"z", large}}) ==
          commit_outcome::done);
  now.store = nullptr;
  now.damage(now.file_with(".sst"), "needle");
  CHECK_THAT(back_up(now.folder, now.data.path() + "/copy").error().text,
             Catch::Contains(now.folder.string() + " are damaged"));
  for (int round = 0; round < 5; ++round) { // Each round adds a file, so that compactions meet the damage.
    now.reopen(now.folder);
    REQUIRE(now.commit(now.claim("a").epoch, {{"b", std::to_string(round)}}) == commit_outcome::done);
  }
  const auto epoch = now.claim("a").epoch;
  while (now.log->find("are damaged") == std::string::npos)
    REQUIRE(now.commit(epoch, {{"b", "last"}}) == commit_outcome::done);
  CHECK(now.load("k") == "");
  CHECK(now.load("z") == large);
  CHECK(now.store->scan(1, {"a", "z", SIZE_MAX}).error() == store::store_errc::record_damaged);
  REQUIRE(now.commit(epoch, {{"k", std::nullopt}}) == commit_outcome::done);
  CHECK_FALSE(now.load("k"));
}

TEST_CASE("embedded store: a folder that is missing or of a later format is refused", "[system][durable]") {
  store_scene now{GENERATE("embedded", "shared")};
  now.store = nullptr;
  std::ofstream{now.folder / "format"} << "troupe durable actors 6\n";
  CHECK_THAT(now.refusal(), Catch::Contains("use the newer one"));
  fs::remove_all(now.folder);
  CHECK_THAT(now.refusal(), Catch::Contains("are missing"));
  CHECK(open_shared_store(now.folder, now.clock).error().text == now.refusal());
  fs::remove(now.data.path() + "/durable.made");
  CHECK(now.refusal().empty());
}

TEST_CASE("embedded store: a copy replaces nothing, and only opens whole", "[system][durable]") {
  store_scene now{GENERATE("embedded", "shared")};
  REQUIRE(now.commit(now.claim("a").epoch, {{"k", "kept"}}) == commit_outcome::done);
  GENERATE(false, true) ? now.kill() : now.store.reset();
  const fs::path copy = now.data.path() + "/copy";
  CHECK(back_up(now.folder, copy.string() + "/"));
  CHECK_FALSE(back_up(now.folder, copy));
  CHECK_FALSE(back_up(now.data.path() + "/nothing", now.data.path() + "/other"));
  now.folder = now.data.path() + "/restored";
  for (const auto& file : fs::directory_iterator{copy})
    for (const int quarters : {-1, 0, 1, 2, 3, 4}) {
      fs::remove_all(now.folder);
      fs::copy(copy, now.folder);
      const auto restored = now.folder / file.path().filename();
      INFO(restored << " has " << quarters << " quarters");
      quarters < 0 ? void(fs::remove(restored))
                   : fs::resize_file(restored, file.file_size() * static_cast<unsigned>(quarters) / 4);
      now.store = now.open(now.folder).value_or(nullptr);
      CHECK((now.store ? now.load("k") == "kept" : quarters < 4));
      now.store = nullptr;
    }
}

TEST_CASE("embedded store: a copy does not mix with another one, or with the files of a store",
          "[system][durable]") {
  store_scene now;
  REQUIRE(now.commit(now.claim("a").epoch, {{"k", "kept"}}) == commit_outcome::done);
  now.kill();
  const auto copy = now.data.path() + "/copy";
  CHECK(copy_embedded_store(now.folder, copy, [&](std::size_t) {
    CHECK_THAT(back_up(now.folder, copy).error().text, Catch::Contains("another process"));
  }));
  fs::copy(copy, now.folder, fs::copy_options::overwrite_existing | fs::copy_options::recursive);
  CHECK_THAT(now.refusal(), Catch::Contains("are damaged"));
}

TEST_CASE("embedded store: a copy has one moment, while commits and compactions go on", "[system][durable]") {
  store_scene now;
  const auto epoch = now.claim("a").epoch;
  std::atomic<std::uint64_t> answered{0};
  std::atomic<bool> is_over{false};
  auto writer = std::async(std::launch::async, [&] {
    for (auto next = answered + 1; !is_over; answered = next++)
      if (now.commit(epoch, {{"a", big_endian(next)},
                             {"m" + std::to_string(next % 50), std::string(100'000, 'x')},
                             {"z", big_endian(next)}}) != commit_outcome::done)
        return false;
    return true;
  });
  store_scene restored{"memory"};
  std::string wrong;
  while (wrong.empty() && answered < 1'500 && writer.wait_for(0s) != std::future_status::ready) {
    const auto before = answered.load();
    restored.store = nullptr;
    fs::remove_all(restored.folder);
    if (const auto copied = back_up(now.folder, restored.folder); !copied)
      wrong = copied.error().text;
    else if (restored.reopen(restored.folder);
             restored.load("a") != restored.load("z") || number_in(restored.load("a").value_or("")) < before)
      wrong = "the copy lacks a commit";
  }
  is_over = true;
  CHECK(writer.get());
  INFO(wrong);
  CHECK(wrong.empty());
}

TEST_CASE("embedded store: a migration keeps all records, also after one that was cut short",
          "[system][durable]") {
  store_scene now{"shared"};
  REQUIRE(now.commit(now.claim("a").epoch, {{"good", "whole"}, {"k", "the needle"}}) == commit_outcome::done);
  now.store = nullptr;
  now.damage("data.mdb", "needle");
  const auto old_file = content_of(now.folder / "data.mdb");
  const auto old_mark = content_of(now.folder / "data.commits");
  REQUIRE(needs_migration(now.folder));
  REQUIRE(migrate_embedded_store(now.folder));
  // The process has ended just before or just after it changed the format.
  std::ofstream{now.folder / "data.mdb"} << old_file;
  std::ofstream{now.folder / "data.commits"} << old_mark;
  if (GENERATE(true, false)) {
    std::ofstream{now.folder / "format"} << "troupe durable actors 1\n";
    REQUIRE(migrate_embedded_store(now.folder));
  }
  now.reopen(now.folder);
  CHECK_FALSE(needs_migration(now.folder));
  CHECK_FALSE(fs::exists(now.folder / "data.mdb"));
  CHECK(now.load("good") == "whole");
  CHECK(now.load("k") == "");
  CHECK(now.claim("b").epoch == 2);
}

TEST_CASE("shared store: its file may lack free pages at its end", "[system][durable]") {
  store_scene now{"shared"};
  const auto checkpoint = [&](const std::string& value) {
    REQUIRE(now.commit(now.claim("a").epoch, {{"k", value}}) == commit_outcome::done);
    now.reopen(now.folder);
  };
  const auto rewrite = [&] {
    for (int i = 0; i < 10; ++i) // so that LMDB has free pages at the front, and uses them
      checkpoint("kept");
  };
  rewrite();
  checkpoint(std::string(1U << 20U, 'x'));
  rewrite();
  now.store = nullptr;
  const auto file = now.folder / "data.mdb";
  std::filesystem::resize_file(file, std::filesystem::file_size(file) - 8192);
  now.reopen(now.folder);
  CHECK(now.load("k") == "kept");
}

TEST_CASE("shared store: a key that is damaged while it is open hides no record", "[system][durable]") {
  const store_scene now{"shared"};
  record_changes records;
  for (int i = 1000; i < 1600; ++i)
    records["key" + std::to_string(i)] = std::string(50, 'v');
  REQUIRE(now.commit(now.claim("a").epoch, records) == commit_outcome::done);
  const auto content = content_of(now.folder / "data.mdb");
  std::fstream file{now.folder / "data.mdb", std::ios::in | std::ios::out | std::ios::binary};
  const auto bit = GENERATE(1, 8);
  std::size_t refused = 0;
  // The first keys of the pages also stand in the page above them, so both sorts of pages are hit.
  for (auto at = content.find("key1"); at != std::string::npos; at = content.find("key1", at + 1)) {
    const auto key = content.substr(at, 7);
    const auto set = [&](int byte) {
      file.seekp(static_cast<std::streamoff>(at + 5)).put(static_cast<char>(byte)).flush();
    };
    set(key[5] ^ bit);
    const auto loaded = now.store->load(1, std::array{key});
    refused += loaded ? 0U : 1U;
    REQUIRE((loaded ? loaded->front().has_value() : loaded.error() == store::store_errc::record_damaged));
    const auto page = now.store->scan(1, {key, key + '\0', SIZE_MAX});
    REQUIRE((!page || page->records.size() == 1));
    set(key[5]);
  }
  CHECK(refused >= records.size());
}

TEST_CASE("shared store: a page that is damaged while it is open gives no wrong record",
          "[system][durable]") {
  const store_scene now{"shared"};
  const auto epoch = now.claim("a").epoch;
  record_changes records;
  for (const char round : {'o', 'n'}) { // The older versions stay in free pages.
    for (int i = 1000; i < 1200; ++i)
      records["key" + std::to_string(i)] = std::string(50, round);
    REQUIRE(now.commit(epoch, records) == commit_outcome::done);
  }
  const auto intact = content_of(now.folder / "data.mdb");
  const auto page_size = static_cast<std::size_t>(::getpagesize());
  std::size_t refused = 0;
  const auto check_with = [&](std::size_t at, const std::string& damage) {
    INFO("at " << at);
    std::fstream file{now.folder / "data.mdb", std::ios::in | std::ios::out | std::ios::binary};
    file.seekp(static_cast<std::streamoff>(at)).write(damage.data(), std::ssize(damage)).flush();
    for (const auto& [key, value] : records)
      if (const auto loaded = now.store->load(1, std::array{key}); loaded && loaded->front() != value)
        FAIL(key << " is wrong or missing");
    for (const bool is_backward : {false, true}) {
      const auto page = now.store->scan(1, {"k", "l", SIZE_MAX, SIZE_MAX, is_backward});
      REQUIRE((!page || page->records.size() == records.size()));
      refused += page ? 0U : 1U;
    }
    file.seekp(static_cast<std::streamoff>(at)).write(&intact[at], std::ssize(damage)).flush();
  };
  const auto page_with = [&](char round) {
    constexpr std::size_t flags = 10;
    constexpr char leaf = 2;
    auto at = intact.size() - page_size;
    while (intact.at(at + flags) != leaf || intact.substr(at + page_size - 9, 8) != std::string(8, round))
      at -= page_size;
    return at;
  };
  SECTION("a page has lost its last entry") {
    constexpr std::size_t end_of_entries = 12; // Each entry takes 2 bytes behind a head of 16.
    for (auto at = 2 * page_size + end_of_entries; at < intact.size(); at += page_size)
      if (const auto end = static_cast<unsigned char>(intact[at]); end >= 22)
        check_with(at, {static_cast<char>(end - 2)});
  }
  SECTION("a page has gone back") {
    check_with(page_with('n') + 8, intact.substr(page_with('o') + 8, page_size - 8));
  }
  CHECK(refused > 0);
}

TEST_CASE("shared store: a lost commit is noticed, also while it is open", "[system][durable]") {
  store_scene now{"shared"};
  const auto epoch = now.claim("a").epoch;
  const auto earlier = content_of(now.folder / "data.mdb");
  const auto earlier_mark = content_of(now.folder / "data.commits");
  for (const auto* value : {"first", "second"})
    REQUIRE(now.commit(epoch, {{"k", value}}) == commit_outcome::done);
  SECTION("the file has gone back") {
    std::fstream{now.folder / "data.mdb", std::ios::in | std::ios::out} << earlier;
    CHECK_FALSE(now.store->load(1, std::array{std::string{"k"}}));
    CHECK(now.commit(epoch, {{"k", "third"}}) != commit_outcome::done);
    CHECK_THAT(now.refusal(), Catch::Contains("lacks some commits"));
    CHECK_FALSE(back_up(now.folder, now.data.path() + "/copy"));
  }
  SECTION("the folder was replaced") {
    fs::rename(now.folder, now.data.path() + "/old");
    fs::copy(now.data.path() + "/old", now.folder);
    CHECK(now.commit(epoch, {{"k", "third"}}) != commit_outcome::done);
  }
  SECTION("a mark that a power cut has left behind is no damage") {
    std::ofstream{now.folder / "data.commits"} << earlier_mark;
    now.reopen(now.folder);
    CHECK(now.load("k") == "second");
  }
}

TEST_CASE("shared store: no flipped bit gives a wrong record", "[system][durable]") {
  store_scene now{"shared"};
  const auto epoch = now.claim("a").epoch;
  std::map<std::string, std::string> model;
  for (std::size_t round = 0; round < 3; ++round) {
    record_changes changes;
    for (std::size_t i = round; i < 60; ++i) {
      const auto key = "k" + std::to_string(i);
      changes[key] = model[key] = std::to_string(round) + std::string(i == 30 ? 5'000 : 60, 'x');
    }
    REQUIRE(now.commit(epoch, changes) == commit_outcome::done);
  }
  now.store = nullptr;
  const auto file = now.folder / "data.mdb";
  const auto page_size = static_cast<std::size_t>(::getpagesize());
  constexpr std::size_t head_bits = 8 * 152;
  random_stream rng{1};
  // All bits of the two heads, and then some of the other pages.
  for (std::size_t round = 0; round < 2 * head_bits + 1'000; ++round) {
    const auto place = round < 2 * head_bits ? round / head_bits * 8 * page_size + round % head_bits
                                             : rng.below(8 * fs::file_size(file));
    INFO("bit " << place % 8 << " at " << place / 8);
    const auto flip = [&] {
      std::fstream stream{file, std::ios::in | std::ios::out | std::ios::binary};
      const auto at = static_cast<std::streamoff>(place / 8);
      const auto byte = static_cast<unsigned>(stream.seekg(at).get());
      stream.seekp(at).put(static_cast<char>(byte ^ 1U << place % 8));
    };
    flip();
    std::size_t right = 0;
    const auto count = [&](std::string_view key, std::string_view value) {
      const auto wanted = model.find(std::string{key.substr(2)});
      right += wanted != model.end() && (value.empty() || value == wanted->second) ? 1U : 0U;
      return true;
    };
    if (const auto view = lmdb_table::view(now.folder);
        view && (*view)(all_keys, count) && right != model.size())
      FAIL("a record is wrong or missing");
    flip();
  }
  CHECK(now.refusal().empty());
}

TEST_CASE("shared store: a healthy file always passes the checks", "[system][durable]") {
  store_scene now{"shared"};
  random_stream rng{1};
  for (int round = 0; round < 20; ++round) {
    const auto epoch = now.claim("a").epoch;
    // A reader makes the list of free pages grow.
    auto reader = round % 2 == 0 ? now.store->freeze().value() : nullptr;
    for (int i = 0; i < 5; ++i) {
      record_changes changes;
      for (auto left = rng.below(60); left > 0; --left) {
        const std::string value(1 + rng.below(1U << rng.below(17)), 'x');
        changes["k" + std::to_string(rng.below(300))] =
          rng.below(2) == 0 ? std::nullopt : std::optional{value};
      }
      REQUIRE(now.commit(epoch, changes) == commit_outcome::done);
    }
    reader = nullptr;
    REQUIRE(now.refusal().empty());
    now.reopen(now.folder);
  }
}

TEST_CASE("shared store: damage is found", "[system][durable]") {
  store_scene now{"shared"};
  REQUIRE(now.commit(now.claim("a").epoch, {{"good", "whole"}, {"key", "the needle"}}) ==
          commit_outcome::done);
  now.store = nullptr;
  SECTION("a changed value") {
    now.damage("data.mdb", "needle");
    now.reopen(now.folder);
    CHECK(now.load("key") == "");
    CHECK(now.load("good") == "whole");
    now.store = nullptr;
  }
  SECTION("a changed key") {
    now.damage("data.mdb", "key");
    CHECK_THAT(now.refusal(), Catch::Contains("wrong key"));
    CHECK_FALSE(migrate_embedded_store(now.folder));
  }
  SECTION("a file that was cut") {
    fs::resize_file(now.folder / "data.mdb", GENERATE(0U, 8192U));
    CHECK_THAT(now.refusal(), Catch::Contains("restore a backup"));
  }
  SECTION("a key with several wrong bits, which keeps its place") {
    auto content = content_of(now.folder / "data.mdb");
    std::ofstream{now.folder / "data.mdb"} << content.replace(content.find("key"), 3, "kit");
    CHECK_THAT(now.refusal(), Catch::Contains("wrong key"));
  }
  SECTION("a lost count of commits") {
    fs::remove(now.folder / "data.commits");
    CHECK_THAT(now.refusal(), Catch::Contains("`data.commits` is missing"));
  }
  CHECK_THAT(back_up(now.folder, now.data.path() + "/copy").error().text, Catch::Contains("damaged"));
}

} // namespace actor_store_test
