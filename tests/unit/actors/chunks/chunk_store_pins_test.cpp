// SPDX-License-Identifier: BSD-3-Clause
// What a node keeps for its users: pinned files, and uploaded chunks that no other node has.
#include "tests/support/faulty_storage.hpp"
#include "tests/unit/actors/chunks/chunk_machine.hpp"

namespace chunk_store_test {

TEST_CASE("chunk store: pinned chunks stay until they are unpinned", "[unit][chunks]") {
  machine on;
  const auto root = at(1, 1);
  const auto pinned = several(0, 10, 5);
  REQUIRE(put(*on.now, several(0, 0, 50)));
  REQUIRE(pin(*on.now, root, 0, pinned));
  REQUIRE(pin(*on.now, root, 5, {at(0, 20), at(0, 9'999)})); // the second one is not stored
  REQUIRE(pin(*on.now, at(1, 2), 0, pinned));
  on.open();
  CHECK(on->pinned().size() == 2);
  REQUIRE(put(*on.now, several(1, 100, 90)));
  CHECK(on->deleted() == 44);
  for (const auto& one : pinned)
    CHECK(on->read(one).value() == content_of(one));
  CHECK(has(on, at(0, 20)));
  CHECK_FALSE(has(on, at(0, 21)));
  const auto before = on->newest();
  REQUIRE(put(*on.now, pinned));
  CHECK(on->newest() == before); // peers still find them in the bin
  CHECK(listed_in(on, 0, 20) == addresses{pinned[0], pinned[1], pinned[2], pinned[3], pinned[4], at(0, 20)});

  REQUIRE(on->unpin(at(1, 2)));
  REQUIRE(on->unpin(at(1, 3)));
  REQUIRE(on->pinned().size() == 1);
  CHECK(on->pinned().front().root == root);
  REQUIRE(put(*on.now, several(2, 200, 90)));
  CHECK(has(on, pinned[0]));
  REQUIRE(on->unpin(root));
  on.open();
  CHECK(has(on, pinned[0])); // until the room is needed
  REQUIRE(put(*on.now, several(3, 300, 90)));
  CHECK_FALSE(has(on, pinned[0]));
}

TEST_CASE("chunk store: there is no room if all chunks are pinned", "[unit][chunks]") {
  machine on;
  const auto all = several(0, 0, 100);
  REQUIRE(put(*on.now, all));
  REQUIRE(pin(*on.now, at(1, 1), 0, all));
  CHECK(put(*on.now, {at(5, 500)}).error() == store_errc::quota_exceeded);
  CHECK(put(*on.now, all));
  CHECK(on->size() == 100);
  REQUIRE(on->unpin(at(1, 1)));
  CHECK(put(*on.now, {at(5, 500)}));
}

using pins = std::vector<chunk_store::pinned_file>;

TEST_CASE("chunk store: a pin that was interrupted goes on after a restart", "[unit][chunks]") {
  machine on;
  const auto root = at(1, 1);
  const auto all = several(0, 0, 20);
  REQUIRE(put(*on.now, all));
  REQUIRE(on->begin_pin(root));
  on.open();
  CHECK(on->pinned() == pins{{root, false, false}}); // no chunk has come yet
  const auto upload = std::make_shared<int>();
  on->work_for(upload);
  REQUIRE(pin(*on.now, root, 0, {all.begin(), all.begin() + 12}));
  CHECK(on->pinned() == pins{{root, false, true}});
  on.open();
  CHECK(on->pinned() == pins{{root, false, false}});
  CHECK_FALSE(on->end_pin(root, 20).value());

  const auto before = on->newest();
  REQUIRE(pin(*on.now, root, 0, {all.begin(), all.begin() + 12}));
  CHECK(on->newest() == before); // they are pinned already
  REQUIRE(pin(*on.now, root, 12, {all.begin() + 12, all.end()}));
  CHECK(on->end_pin(root, 20).value());
  on.open();
  CHECK(on->pinned() == pins{{root, true, false}});
}

TEST_CASE("chunk store: an upload cannot pin a file that was unpinned since it began", "[unit][chunks]") {
  machine on;
  const auto root = at(1, 1);
  const auto all = several(0, 0, 20);
  REQUIRE(put(*on.now, all));
  REQUIRE(pin(*on.now, root, 0, {all.begin(), all.begin() + 10}));
  REQUIRE(on->unpin(root));
  CHECK_FALSE(on->pin(root, 0, all).value());
  CHECK_FALSE(on->end_pin(root, 10).value());
  CHECK(on->pinned().empty());
  REQUIRE(on->begin_pin(root)); // by another upload, which has not come so far
  CHECK_FALSE(on->pin(root, 10, {all.begin() + 10, all.end()}).value());
  CHECK_FALSE(on->end_pin(root, 20).value());
}

TEST_CASE("chunk store: only incomplete pins are given up", "[unit][chunks]") {
  machine on;
  const auto all = several(0, 0, 20);
  REQUIRE(put(*on.now, all));
  REQUIRE(pin(*on.now, at(1, 1), 0, all));
  REQUIRE(pin(*on.now, at(1, 2), 0, all));
  REQUIRE(on->end_pin(at(1, 1), 20).value());
  for (const auto& root : several(1, 1, 3))
    REQUIRE(on->give_up_pin(root));
  CHECK(on->pinned() == pins{{at(1, 1), true, false}});
}

TEST_CASE("chunk store: what an upload needs stays until it ends", "[unit][chunks]") {
  machine on;
  const auto found = several(0, 0, 10);
  const auto added = several(0, 100, 40);
  REQUIRE(put(*on.now, found));
  REQUIRE(put(*on.now, several(1, 200, 10)));
  auto upload = std::make_shared<int>();
  on->work_for(upload);
  REQUIRE(on->has(found));
  REQUIRE(put(*on.now, added));
  on->work_for({});
  for (std::uint64_t i = 1; i < 4; ++i)
    REQUIRE(put(*on.now, several(9, 1'000 * i, 45))); // closer, so the others would be deleted first
  CHECK(put(*on.now, several(9, 5'000, 51)).error() == store_errc::quota_exceeded);
  for (const auto& one : listed_in(on, 0))
    CHECK(has(on, one));
  CHECK(listed_in(on, 0).size() == 50);
  upload.reset();
  CHECK(put(*on.now, several(9, 5'000, 51)));
  CHECK_FALSE(has(on, found[0]));
}

TEST_CASE("chunk store: an upload that pins need not remember what it has found", "[unit][chunks]") {
  machine on;
  const auto found = several(0, 0, 10);
  REQUIRE(put(*on.now, found));
  const auto upload = std::make_shared<int>();
  on->work_for(upload);
  REQUIRE(on->has(found));
  REQUIRE(pin(*on.now, at(1, 1), 0, found));
  on->work_for({});
  for (std::uint64_t i = 1; i < 4; ++i)
    REQUIRE(put(*on.now, several(9, 1'000 * i, 45)));
  CHECK(on->list(0, 1, 10, 99).value().addresses.empty()); // only their new numbers are left
  CHECK(on->has(found).value() == std::vector<bool>(10, true));
}

TEST_CASE("chunk store: an upload remembers only so many chunks that it has found", "[unit][chunks]") {
  machine on;
  on.how.quota = 600'000;
  on.open();
  const auto found = several(0, 0, chunk_store::found_max);
  REQUIRE(put(*on.now, found, 32));
  auto upload = std::make_shared<int>();
  on->work_for(upload);
  REQUIRE(on->has(found));
  on->work_for({});
  CHECK(on->newest()[0] == 2 * found.size()); // new groups keep them
  CHECK(put(*on.now, several(9, 0, 90)).error() == store_errc::quota_exceeded);
  CHECK(on->has(found).value() == std::vector<bool>(found.size(), true));
  upload.reset();
  CHECK(put(*on.now, several(9, 0, 90)));
}

TEST_CASE("chunk store: knows how many chunks are on no other node", "[unit][chunks]") {
  machine on;
  REQUIRE(put(*on.now, several(1, 0, 5)));
  REQUIRE(put(*on.now, several(4, 0, 3)));
  CHECK(on->only_here() == 8);
  on->note_copies(1, 4);
  CHECK(on->only_here() == 4);
  on->note_copies(1, 2); // of another peer
  CHECK(on->only_here() == 4);
  on->note_copies(4, 1'000); // more than there are
  REQUIRE(put(*on.now, several(4, 100, 1)));
  CHECK(on->only_here() == 2);
}

/// Has room for 150,000 bytes, and a few short records.
class small_disk final : public test::faulty_storage {
public:
  using faulty_storage::faulty_storage;
  std::size_t room = 150'000;
  outcome append(const std::string& name, byte_view data) override {
    auto used = data.size();
    for (const auto files = list().value(); const auto& file : files)
      used += size(file).value();
    return data.size() > 1'000 && used > room ? outcome{unexpected(store_errc::no_space)}
                                              : faulty_storage::append(name, data);
  }
};

TEST_CASE("chunk store: an upload gets room on a full disk that is smaller than the quota",
          "[unit][chunks]") {
  const auto disk = std::make_shared<small_disk>(std::make_shared<store::memory_storage>());
  const auto values =
    store::value_store::open(disk, std::make_shared<store::memory_record_store>(), {1'000'000, 10'000});
  const auto on = chunk_store::open(values.value().store, self, true, 7).value();
  std::uint64_t stored = 0;
  while (stored < 1'000 && put(*on, several(1, stored, 5)))
    stored += 5;
  REQUIRE(stored < 150);
  CHECK(put(*on, several(1, 2'000, 5)).error() == store_errc::no_space); // chunks of a peer
  const auto upload = std::make_shared<int>();
  on->work_for(upload);
  CHECK(put(*on, several(1, 3'000, 5)));
  CHECK(on->has(several(1, 3'000, 5)).value() == std::vector<bool>(5, true));
  disk->room = 0; // deleting does not help, so it is tried only once
  REQUIRE_FALSE(put(*on, several(1, 4'000, 5)));
  const auto left = on->size();
  REQUIRE_FALSE(put(*on, several(1, 4'000, 5)));
  CHECK(on->size() == left);
}

TEST_CASE("chunk store: deleted chunks do not wait for another node", "[unit][chunks]") {
  machine on;
  REQUIRE(put(*on.now, several(1, 0, 60)));
  REQUIRE(put(*on.now, several(4, 100, 60))); // takes the place of the others
  CHECK(on->only_here() == 60);
  on->note_copies(4, endless);
  CHECK(on->only_here() == 0);
}

TEST_CASE("chunk store: uploaded chunks stay until another node has them", "[unit][chunks]") {
  machine on;
  const bool is_repeated = GENERATE(false, true); // as an earlier upload was interrupted
  const bool restarts = GENERATE(false, true);
  auto upload = std::make_shared<int>();
  const auto mine = several(1, 0, 60);
  if (is_repeated) {
    REQUIRE(put(*on.now, mine));
    on.open();
  }
  on->work_for(upload);
  REQUIRE(on->has(mine));
  if (!is_repeated)
    REQUIRE(put(*on.now, mine));
  REQUIRE(on->keep_uploaded(at(9, 1)));
  on->work_for({});
  upload.reset();
  if (restarts)
    on.open();
  REQUIRE(put(*on.now, several(1, 100, 30)));
  CHECK(put(*on.now, several(1, 200, 50)).error() == store_errc::quota_exceeded);
  CHECK(has(on, mine.front()));
  on->note_copies(1, endless);
  REQUIRE(on->sync());
  if (restarts)
    on.open();
  REQUIRE(put(*on.now, several(1, 300, 50)));
  CHECK_FALSE(has(on, mine.front()));
}

TEST_CASE("chunk store: chunks of an upload that fails do not stay, although another one has ended meanwhile",
          "[unit][chunks]") {
  machine on;
  auto failing = std::make_shared<int>();
  auto ending = std::make_shared<int>();
  on->work_for(failing);
  REQUIRE(put(*on.now, several(1, 0, 60)));
  on->work_for(ending);
  const auto kept = several(1, 100, 10);
  REQUIRE(put(*on.now, kept));
  REQUIRE(on->keep_uploaded(at(9, 1)));
  on->work_for({});
  failing.reset();
  ending.reset();
  REQUIRE(put(*on.now, several(1, 200, 50)));
  CHECK_FALSE(has(on, at(1, 0)));
  CHECK(has(on, kept.front()));
}

TEST_CASE("chunk store: a user can let go of a file, without harm to others that share chunks with it",
          "[unit][chunks]") {
  machine on;
  const bool restarts = GENERATE(false, true);
  const auto upload = [&](const digest& file, const addresses& all) {
    const auto running = std::make_shared<int>();
    on->work_for(running);
    REQUIRE(on->has(all));
    REQUIRE(put(*on.now, all));
    REQUIRE(on->keep_uploaded(file));
    on->work_for({});
  };
  const auto first = several(1, 0, 60);
  const auto second = several(1, 50, 30); // begins with 10 chunks of the first one
  upload(at(9, 1), first);
  const auto before = on->newest();
  upload(at(9, 1), first);
  CHECK(on->newest() == before); // peers are not offered it again
  upload(at(9, 2), second);
  if (restarts)
    on.open();
  const auto next = several(2, 1'000, 50);
  CHECK(put(*on.now, next).error() == store_errc::quota_exceeded);
  CHECK(on->let_go(at(9, 1)).value());
  CHECK_FALSE(on->let_go(at(9, 1)).value());
  if (restarts)
    on.open();
  REQUIRE(put(*on.now, next));
  CHECK_FALSE(has(on, first.front()));
  CHECK(on->has(second).value() == std::vector<bool>(second.size(), true));
}

TEST_CASE("chunk store: letting go of a file unpins it", "[unit][chunks]") {
  machine on;
  const auto all = several(0, 0, 100);
  REQUIRE(put(*on.now, all));
  REQUIRE(pin(*on.now, at(1, 1), 0, all));
  CHECK(on->let_go(at(1, 1)).value());
  CHECK(on->pinned().empty());
  CHECK(put(*on.now, {at(5, 500)}));
}

} // namespace chunk_store_test
