// SPDX-License-Identifier: BSD-3-Clause
// The contract of the stores of durable actors, and what only the embedded one does.
#include "actors/durable/store/embedded_store.hpp"
#include "actors/durable/store/journal.hpp"
#include "actors/durable/store/memory_store.hpp"
#include "tools/lab/services/durable/actor_database.hpp"
#include "tools/process/child_process.hpp"

#include <catch2/catch.hpp>

#include <fstream>

namespace actor_store_test {

using namespace troupe;
using namespace troupe::durable;
using namespace std::chrono_literals;

struct hand_clock final : node_clock {
  time_point at{};
  time_point now() const override { return at; }
  std::uint64_t wall_ms() const override { return 0; }
};

struct store_scene {
  explicit store_scene(std::string_view type = "embedded") {
    if (type == "embedded")
      store = open_embedded_store(folder, clock).value();
    else if (type == "memory")
      store = std::make_shared<memory_store>(clock);
    else
      store = std::make_shared<lab::actor_database>(clock)->connect(std::make_shared<lab::disk>(), 0,
                                                                    random_stream{1});
  }

  claim_result claim(const std::string& owner, shard_id shard = 1) const {
    return store->claim(owner, std::array{lease_of(shard)}, 3s).value().at(0);
  }
  bool renew(std::uint64_t epoch) const {
    return store->renew(std::array{lease{lease_of(1), epoch}}, 3s).value().at(0);
  }
  commit_outcome commit(std::uint64_t epoch, record_changes changes = {}) const {
    return store->commit(std::array{shard_commit{1, epoch, std::move(changes)}}).at(0);
  }
  std::optional<std::string> load(const std::string& key, shard_id shard = 1) const {
    return store->load(shard, std::array{key}).value().at(0);
  }
  void reopen(const std::filesystem::path& at) {
    store = nullptr;
    store = open_embedded_store(at, clock).value();
  }
  /// Goes on with the files as kill -9 would leave them.
  void kill() {
    const auto left = folder.string() + "-killed";
    std::filesystem::copy(folder, left);
    store = nullptr;
    folder = left;
  }
  void damage(const std::string& name, std::string_view text) const {
    std::fstream file{folder / name, std::ios::in | std::ios::out | std::ios::binary};
    const std::string content{std::istreambuf_iterator<char>{file}, {}};
    REQUIRE(content.find(text) != std::string::npos);
    file.seekp(static_cast<std::streamoff>(content.find(text))).put('!').flush();
  }
  std::string refusal() {
    store = nullptr;
    const auto opened = open_embedded_store(folder, clock);
    return opened ? "" : opened.error().text;
  }

  temporary_directory data;
  std::filesystem::path folder = data.path() + "/durable";
  std::shared_ptr<hand_clock> clock = std::make_shared<hand_clock>();
  std::shared_ptr<actor_store> store;
};

TEST_CASE("actor store: a lease has one owner until it expires or is released", "[system][durable]") {
  store_scene now{GENERATE("embedded", "memory", "simulated")};
  CHECK(now.claim("a").epoch == 1);
  CHECK(now.claim("b").epoch == 0);
  CHECK(now.claim("a").epoch == 2);
  CHECK_FALSE(now.renew(1));
  now.clock->at += 4s;
  CHECK(now.renew(2));
  now.clock->at += 2s;
  CHECK(now.claim("b").epoch == 0);
  now.clock->at += 2s;
  const auto taken = now.claim("b");
  CHECK((taken.epoch == 3 && taken.was_abandoned));
  CHECK_FALSE(now.renew(2));
  CHECK(now.store->release("a", std::array{lease_of(1)}));
  CHECK(now.renew(3));
  CHECK(now.store->release("b", std::array{lease_of(1)}));
  CHECK(now.commit(3) == commit_outcome::fenced);
  const auto released = now.claim("a");
  CHECK((released.epoch == 4 && !released.was_abandoned));
}

TEST_CASE("actor store: each shard of a commit needs its own epoch", "[system][durable]") {
  store_scene now{GENERATE("embedded", "memory", "simulated")};
  CHECK(now.commit(0, {{"k", "never claimed"}}) == commit_outcome::fenced);
  now.claim("a", 1);
  now.claim("a", 2);
  now.claim("a", 2);
  CHECK(now.store->commit(std::array{shard_commit{1, 1, {{"k", "one"}, {"gone", std::nullopt}}},
                                     shard_commit{2, 1, {{"k", "two"}}}}) ==
        std::vector{commit_outcome::done, commit_outcome::fenced});
  CHECK(now.load("k", 1) == "one");
  CHECK_FALSE(now.load("k", 2));
  now.clock->at += 1h; // only a claim ends an epoch
  CHECK(now.commit(1, {{"k", std::nullopt}}) == commit_outcome::done);
  CHECK_FALSE(now.load("k"));
}

TEST_CASE("actor store: pages have the records of one shard and range in order", "[system][durable]") {
  store_scene now{GENERATE("embedded", "memory", "simulated")};
  const std::vector<std::string> keys{
    "m", {"m\0", 2}, "m\x7f", "m\x80", "m" + std::string(record_key_max - 1, '\xff')};
  record_changes changes{{"l", "before"}, {"n", "behind"}};
  for (const auto& key : keys)
    changes[key] = std::string(100, 'x');
  REQUIRE(now.commit(now.claim("a").epoch, changes) == commit_outcome::done);
  std::vector<std::string> found;
  std::size_t pages = 0;
  for (key_range rest{"m", "n", 150}; rest.from != rest.until; ++pages) {
    const auto page = now.store->scan(1, rest).value();
    for (const auto& [key, value] : page.records)
      found.push_back(key);
    rest.from = page.next;
  }
  CHECK(found == keys);
  CHECK(pages == 3);
  CHECK(now.store->scan(0, {"a", "z", 1}).value().records.empty());
}

TEST_CASE("actor store: a full one in memory only takes what does not make it grow", "[system][durable]") {
  store_scene now{"memory"};
  now.store = std::make_shared<memory_store>(now.clock, 1'000);
  const auto epoch = now.claim("a").epoch;
  CHECK(now.commit(epoch, {{"a", std::string(500, 'x')}}) == commit_outcome::done);
  CHECK(now.commit(epoch, {{"a", "x"}, {"b", std::string(900, 'x')}}) == commit_outcome::no_space);
  CHECK(now.load("a")->size() == 500);
  CHECK(now.commit(epoch, {{"a", std::nullopt}, {"b", std::string(500, 'x')}}) == commit_outcome::done);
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

TEST_CASE("embedded store: it has what a map has, through checkpoints and kills", "[system][durable]") {
  store_scene now;
  random_stream rng{1};
  std::map<std::string, std::string> model;
  auto epoch = now.claim("a").epoch;
  for (int round = 0; round < 600; ++round) {
    record_changes changes;
    for (auto left = rng.below(4); left > 0; --left) {
      const auto key = "k" + std::to_string(rng.below(20));
      // The large values fill the journal several times.
      const auto value = std::to_string(round) + std::string(rng.below(4) == 0 ? 400'000 : 0, 'x');
      changes[key] = rng.below(3) == 0 ? std::nullopt : std::optional{value};
      changes[key] ? void(model[key] = value) : void(model.erase(key));
    }
    REQUIRE(now.commit(epoch, changes) == commit_outcome::done);
    if (round % 47 == 0) {
      now.kill();
      now.reopen(now.folder);
      epoch = now.claim("a").epoch;
    }
    const auto from = "k" + std::to_string(rng.below(20));
    const auto page = now.store->scan(1, {from, "l", SIZE_MAX}).value();
    REQUIRE((page.records == decltype(page.records){model.lower_bound(from), model.end()}));
    REQUIRE((now.load(from) == (model.contains(from) ? std::optional{model[from]} : std::nullopt)));
  }
  CHECK(std::filesystem::file_size(now.folder / "journal") > journal::size_max / 2);
  CHECK(std::filesystem::file_size(now.folder / "journal") <= journal::size_max);
}

TEST_CASE("embedded store: a large table gets a checkpoint before the journal is full", "[system][durable]") {
  store_scene now;
  const auto epoch = now.claim("a").epoch;
  const auto fill = [&](std::size_t count, std::size_t size) {
    record_changes changes;
    for (std::size_t i = 0; i < count; ++i)
      changes[std::to_string(i)] = std::string(size, 'x');
    REQUIRE(now.commit(epoch, std::move(changes)) == commit_outcome::done);
  };
  fill(20'000, 1'000);
  fill(GENERATE(2'047U, 2'048U), 1);
  const bool is_at_limit = now.load("2047") == "x";
  REQUIRE(now.commit(epoch, {{"k", "the needle"}}) == commit_outcome::done);
  const auto table = store::read_file(now.folder / "data.mdb", SIZE_MAX).value();
  CHECK((as_text(table).find("the needle") != std::string_view::npos) == is_at_limit);
}

TEST_CASE("embedded store: only the last entry of the journal may be torn", "[system][durable]") {
  store_scene now;
  const auto epoch = now.claim("a").epoch;
  REQUIRE(now.commit(epoch, {{"a", "first"}}) == commit_outcome::done);
  REQUIRE(now.commit(epoch, {{"a", "second"}, {"b", "last"}}) == commit_outcome::done);
  now.kill();
  SECTION("a torn commit is gone as a whole, and the next one takes its place") {
    now.damage("journal", "last");
    now.reopen(now.folder);
    CHECK(now.load("a") == "first");
    CHECK_FALSE(now.load("b"));
    REQUIRE(now.commit(now.claim("b").epoch, {{"c", "next"}}) == commit_outcome::done);
    now.kill();
    now.reopen(now.folder);
    CHECK(now.load("c") == "next");
  }
  SECTION("damage before it") {
    now.damage("journal", "first");
    CHECK(now.refusal().find("journal that is damaged") != std::string::npos);
    CHECK(copy_embedded_store(now.folder, now.data.path() + "/copy").error().text == now.refusal());
    CHECK_FALSE(std::filesystem::exists(now.data.path() + "/copy"));
  }
  SECTION("no journal") {
    std::filesystem::remove(now.folder / "journal");
    CHECK(now.refusal().find("journal that is missing") != std::string::npos);
  }
}

TEST_CASE("embedded store: a copy opens, and replaces nothing", "[system][durable]") {
  store_scene now;
  REQUIRE(now.commit(now.claim("a").epoch, {{"k", "kept"}}) == commit_outcome::done);
  GENERATE(false, true) ? now.kill() : now.store.reset();
  CHECK(copy_embedded_store(now.folder, now.data.path() + "/copy/"));
  CHECK_FALSE(copy_embedded_store(now.folder, now.data.path() + "/copy"));
  CHECK_FALSE(copy_embedded_store(now.data.path() + "/nothing", now.data.path() + "/other"));
  now.reopen(now.data.path() + "/copy");
  CHECK(now.load("k") == "kept");
}

TEST_CASE("embedded store: its file may lack free pages at its end", "[system][durable]") {
  store_scene now;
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

TEST_CASE("embedded store: damage is found", "[system][durable]") {
  store_scene now;
  REQUIRE(now.commit(now.claim("a").epoch, {{"good", "whole"}, {"k", "the needle"}}) == commit_outcome::done);
  now.store = nullptr;
  const auto file = now.folder / "data.mdb";
  SECTION("a changed value") {
    now.damage("data.mdb", "needle");
    now.reopen(now.folder);
    CHECK(now.load("k") == "");
    CHECK(now.load("good") == "whole");
  }
  SECTION("a file that was cut") {
    std::filesystem::resize_file(file, GENERATE(0U, 8192U));
    CHECK(now.refusal().find("restore a backup") != std::string::npos);
  }
  SECTION("a later format") {
    std::ofstream{now.folder / "format"} << "troupe durable actors 2\n";
    CHECK(now.refusal().find("use the newer one") != std::string::npos);
  }
}

} // namespace actor_store_test
