// SPDX-License-Identifier: BSD-3-Clause
// What a node keeps for its users: the files that they have pinned or put.
#include "messages/codec/packed.hpp"
#include "tests/support/faulty_storage.hpp"
#include "tests/unit/actors/chunks/chunk_machine.hpp"

namespace chunk_store_test {

TEST_CASE("chunk store: pinned chunks stay until they are unpinned", "[unit][chunks]") {
  machine on;
  const auto root = at(1, 1);
  const auto pinned = several(0, 10, 5);
  REQUIRE(put(*on.now, several(0, 0, 50)));
  REQUIRE(pin(*on.now, root, 0, pinned));
  REQUIRE(pin(*on.now, root, 5, {at(0, 20)}));
  REQUIRE(pin(*on.now, at(1, 2), 0, pinned));
  on.open();
  on.only_cache();
  CHECK(on.state().pinned.size() == 2);
  REQUIRE(put(*on.now, several(1, 100, 90)));
  CHECK(on.state().deleted == 44);
  for (const auto& one : pinned)
    CHECK(has(on, one));
  CHECK(has(on, at(0, 20)));
  CHECK_FALSE(has(on, at(0, 21)));
  const auto before = on.newest();
  REQUIRE(put(*on.now, pinned));
  CHECK(on.newest() == before); // peers still find them in the bin
  CHECK(listed_in(on, 0, 20) == addresses{pinned[0], pinned[1], pinned[2], pinned[3], pinned[4], at(0, 20)});

  REQUIRE(on->unpin(at(1, 2)));
  REQUIRE(on->unpin(at(1, 3)));
  REQUIRE(on.state().pinned.size() == 1);
  CHECK(on.state().pinned.front().root == root);
  REQUIRE(put(*on.now, several(2, 200, 90)));
  CHECK(has(on, pinned[0]));
  REQUIRE(on->unpin(root));
  on.open();
  on.only_cache();
  CHECK(has(on, pinned[0])); // until the room is needed
  REQUIRE(put(*on.now, several(3, 300, 90)));
  CHECK_FALSE(has(on, pinned[0]));
}

TEST_CASE("chunk store: there is no room if all chunks are pinned", "[unit][chunks]") {
  machine on;
  const auto all = several(0, 0, 100);
  REQUIRE(pin(*on.now, at(1, 1), 0, all));
  on.only_cache();
  on.spread();
  CHECK(upload(*on.now, digest{1}, {at(5, 500)}).error() == store_errc::quota_exceeded);
  CHECK(put(*on.now, {at(5, 500)}).error() == store_errc::quota_exceeded);
  CHECK(put(*on.now, all));
  CHECK(on.state().chunks == 100);
  REQUIRE(on->unpin(at(1, 1)));
  CHECK(put(*on.now, {at(5, 500)}));
}

TEST_CASE("chunk store: an unpinned chunk stays while it is the only copy", "[unit][chunks]") {
  machine on;
  const auto pinned = several(0, 0, 60);
  REQUIRE(pin(*on.now, digest{1}, 0, pinned));
  REQUIRE(on->end_pin(digest{1}, 60).value());
  CHECK(on->find_missing(pinned, nullptr).value() == std::vector<bool>(60)); // so a peer deletes its own
  REQUIRE(on->unpin(digest{1}));
  CHECK(on->collect_garbage(false).value() == 0);
  CHECK(upload(*on.now, digest{2}, several(1, 100, 60)).error() == store_errc::quota_exceeded);
  CHECK(has_all(on, pinned));
  on.spread();
  CHECK(upload(*on.now, digest{2}, several(1, 100, 60)));
}

TEST_CASE("chunk store: a file that was put and pinned is an own one after an unpin", "[unit][chunks]") {
  machine on;
  const auto all = several(0, 0, 20);
  const bool is_complete = GENERATE(true, false);
  REQUIRE(upload(*on.now, digest{1}, all));
  REQUIRE(pin(*on.now, digest{1}, 0, {all.begin(), is_complete ? all.end() : all.begin() + 5}));
  REQUIRE(on->end_pin(digest{1}, 20).value() == is_complete);
  REQUIRE(on->unpin(digest{1}));
  CHECK(on->collect_garbage(true).value() == 0);
  CHECK(has_all(on, all));
  CHECK((!is_complete || on->kept_files(digest{1}).value().front().only_here == 20));
  REQUIRE(on->remove(digest{1}).value());
  CHECK(on.state().chunks == 0);
}

TEST_CASE("chunk store: chunks that belong here only give way during a withdrawal", "[unit][chunks]") {
  machine on;
  const auto held = several(3, 0, 60);
  const std::size_t depth = GENERATE(0U, 4U);
  REQUIRE(on->set_depth(depth, true));
  REQUIRE(put(*on.now, held));
  on.spread();
  on.withdrawn = nullptr;
  const auto ticket = begin_upload(*on.now, several(5, 100, 60));
  if (depth == 0) {
    CHECK(on->finish_upload(ticket, digest{1}).error() == store_errc::relied_on);
    on->settle();
    CHECK(has_all(on, held));
    REQUIRE(on->set_withdrawal(on.withdrawn = std::make_shared<char>()));
  }
  CHECK(on->finish_upload(ticket, digest{1}));
  CHECK(has_all(on, several(5, 100, 60)));
  CHECK_FALSE(has(on, held.front()));
}

TEST_CASE("chunk store: a bin that a peer counts on is kept, whatever the depth is", "[unit][chunks]") {
  machine on;
  REQUIRE(on->set_depth(2, true));
  REQUIRE(put(*on.now, several(1, 0, 5)));
  on.spread();
  REQUIRE(on->set_counted_on(1));
  CHECK(on->collect_garbage(false).value() == 0);
  REQUIRE(on->set_counted_on(2));
  auto progress = on->find_progress(digest{1}, 7).value();
  progress.done.add({1, 5});
  REQUIRE(on->save_progress(digest{1}, progress));
  CHECK(on->collect_garbage(false).value() == 5 * chunk_size);
  CHECK(on->find_progress(digest{1}, 7).value().done.last() == 5);
  CHECK(on->find_progress(digest{1}, 7, 1).value().done.last() == 0); // its peer counts on bin 1 again
}

TEST_CASE("chunk store: a pin that is repaired stays, even if the store is too full", "[unit][chunks]") {
  machine on;
  const auto all = several(0, 0, 90);
  REQUIRE(pin(*on.now, digest{1}, 0, all));
  REQUIRE(on->end_pin(digest{1}, 90).value());
  damage(on, all[3]);
  REQUIRE(on.read(all[3]).empty());
  on->settle();
  on.how.quota = 50 * chunk_size;
  on.open();
  REQUIRE_FALSE(on.state().pinned.at(0).is_complete);
  REQUIRE(pin(*on.now, digest{1}, 0, all));
  CHECK(on->end_pin(digest{1}, 90).value());
  CHECK(has_all(on, all));
}

TEST_CASE("chunk store: a pin deletes nothing for an upload that may still fail", "[unit][chunks]") {
  machine on;
  REQUIRE(put(*on.now, several(0, 0, 50)));
  on.spread();
  const auto ticket = begin_upload(*on.now, several(1, 100, 60));
  REQUIRE(pin(*on.now, digest{1}, 0, several(2, 200, 10)));
  CHECK(on->end_pin(digest{1}, 10).value());
  CHECK(has_all(on, several(0, 0, 50)));
}

TEST_CASE("chunk store: an upload cannot pass the quota by sharing chunks with another one",
          "[unit][chunks]") {
  machine on;
  REQUIRE(upload(*on.now, digest{1}, several(0, 0, 60)));
  auto first = begin_upload(*on.now, several(1, 100, 60));
  const auto second = begin_upload(*on.now, several(1, 100, 60));
  if (GENERATE(true, false))
    first = nullptr;
  on->settle();
  CHECK(on->finish_upload(second, digest{2}).error() == store_errc::quota_exceeded);
}

TEST_CASE("chunk store: a pin that adds nothing needs no room", "[unit][chunks]") {
  machine on;
  REQUIRE(upload(*on.now, digest{1}, several(0, 0, 90)));
  on.how.quota = 50 * chunk_size;
  on.open();
  REQUIRE(pin(*on.now, digest{1}, 0, several(0, 0, 90)));
  CHECK(on->end_pin(digest{1}, 90).value());
}

using pins = std::vector<chunk_store::pinned_file>;

TEST_CASE("chunk store: a pin that was interrupted goes on after a restart", "[unit][chunks]") {
  machine on;
  const auto root = at(1, 1);
  const auto all = several(0, 0, 20);
  REQUIRE(put(*on.now, all));
  REQUIRE(on->begin_pin(root, false));
  on.open();
  CHECK(on.state().pinned == pins{{root, false, false}}); // no chunk has come yet
  const auto ticket = store::make_upload_ticket();
  REQUIRE(pin(*on.now, root, 0, {all.begin(), all.begin() + 12}, ticket));
  CHECK(on.state().pinned == pins{{root, false, true}});
  on.open();
  CHECK(on.state().pinned == pins{{root, false, false}});
  CHECK_FALSE(on->end_pin(root, 20).value());

  const auto before = on.newest();
  REQUIRE(pin(*on.now, root, 0, {all.begin(), all.begin() + 12}));
  CHECK(on.newest() == before); // they are pinned already
  REQUIRE(pin(*on.now, root, 12, {all.begin() + 12, all.end()}));
  CHECK(on->end_pin(root, 20).value());
  on.open();
  CHECK(on.state().pinned == pins{{root, true, false}});
}

TEST_CASE("chunk store: an upload cannot pin a file that was unpinned since it began", "[unit][chunks]") {
  machine on;
  const auto root = at(1, 1);
  const auto all = several(0, 0, 20);
  REQUIRE(put(*on.now, all));
  REQUIRE(pin(*on.now, root, 0, {all.begin(), all.begin() + 10}));
  REQUIRE(on->unpin(root));
  CHECK_FALSE(on->pin(nullptr, root, 0, batch_of(all)).value());
  CHECK_FALSE(on->end_pin(root, 10).value());
  CHECK(on.state().pinned.empty());
  REQUIRE(on->begin_pin(root, false)); // by another upload, which has not come so far
  CHECK_FALSE(on->pin(nullptr, root, 10, batch_of({all.begin() + 10, all.end()})).value());
  CHECK_FALSE(on->end_pin(root, 20).value());
}

TEST_CASE("chunk store: a pin that does not fit is given up, and takes nothing from others",
          "[unit][chunks]") {
  machine on;
  const auto all = several(0, 0, 20);
  REQUIRE(pin(*on.now, at(1, 1), 0, all));
  REQUIRE(on->end_pin(at(1, 1), 20).value());
  REQUIRE(pin(*on.now, at(1, 2), 0, several(0, 10, 100)));
  CHECK(on->end_pin(at(1, 2), 100).error() == store_errc::quota_exceeded);
  CHECK(on.state().pinned == pins{{at(1, 1), true, false}});
  CHECK(on.state().chunks == 20);
  CHECK(has_all(on, all));
}

// ---- uploads

TEST_CASE("chunk store: what an upload needs stays until it ends", "[unit][chunks]") {
  machine on;
  on.only_cache();
  const auto found = several(0, 0, 10);
  const auto added = several(0, 100, 40);
  REQUIRE(put(*on.now, found));
  auto ticket = begin_upload(*on.now, added);
  REQUIRE(on->find_missing(found, ticket).value() == std::vector<bool>(10, false));
  for (std::uint64_t i = 1; i < 4; ++i)
    REQUIRE(put(*on.now, several(9, 1'000 * i, 45)));
  CHECK(put(*on.now, several(9, 5'000, 51)).error() == store_errc::quota_exceeded);
  CHECK(has_all(on, found));
  CHECK(has_all(on, added));
  ticket.reset();
  on->settle();
  CHECK(put(*on.now, several(9, 5'000, 51)));
  CHECK_FALSE(has(on, found[0]));
}

TEST_CASE("chunk store: an upload is listed, and takes the room of others, only when it is finished",
          "[unit][chunks]") {
  machine on;
  REQUIRE(put(*on.now, several(1, 0, 60)));
  on.spread();
  const auto mine = several(2, 100, 60);
  const auto ticket = begin_upload(*on.now, mine);
  CHECK(listed_in(on, 2).empty());
  CHECK(on.state().chunks == 120);
  REQUIRE(on->finish_upload(ticket, digest{1}));
  CHECK(on.state().chunks == 60);
  CHECK(on->finish_upload(ticket, digest{1}).error() == store_errc::restarted);
  on.disk->lose_unsynced();
  on.records->lose_unsynced();
  on.open();
  CHECK(listed_in(on, 2) == mine);
  CHECK(has_all(on, mine));
}

TEST_CASE("chunk store: nothing is deleted for an upload that cannot succeed", "[unit][chunks]") {
  machine on;
  REQUIRE(put(*on.now, several(1, 0, 20)));
  on.spread();
  REQUIRE(put(*on.now, several(1, 100, 50))); // only here
  const auto size = GENERATE(std::size_t{51}, std::size_t{101}, std::size_t{250});
  const auto losses = on.losses();
  CHECK(upload(*on.now, digest{1}, several(2, 200, size)).error() == store_errc::quota_exceeded);
  CHECK(on.state().chunks == 70);
  CHECK(has_all(on, several(1, 0, 20)));
  CHECK(on.losses() == losses);
}

TEST_CASE("chunk store: an upload does not survive a restart", "[unit][chunks]") {
  machine on;
  const auto ticket = begin_upload(*on.now, several(1, 0, 5));
  REQUIRE(on->sync());
  const auto losses = on.losses();
  on.open();
  CHECK(on.state().chunks == 0);
  CHECK(on.losses() > losses); // a peer may have relied on them
  CHECK(on->add_to_upload(ticket, batch_of({at(1, 5)})).error() == store_errc::restarted);
}

TEST_CASE("chunk store: a chunk outlasts an undone upload if a peer has heard of it", "[unit][chunks]") {
  machine on;
  const auto chunk = at(1, 1);
  auto ticket = begin_upload(*on.now, {chunk});
  const bool has_heard = GENERATE(false, true);
  if (has_heard)
    REQUIRE((GENERATE(false, true) ? put(*on.now, {chunk}).has_value()
                                   : on->find_missing({chunk}, nullptr).has_value()));
  const auto losses = on.losses();
  ticket.reset();
  on->settle();
  CHECK(has(on, chunk) == has_heard);
  CHECK(on.losses() == losses);
}

TEST_CASE("chunk store: a confirmed chunk does not vanish silently with the last upload that has it",
          "[unit][chunks]") {
  machine on;
  const auto chunk = at(1, 1);
  chunk_store::ticket last;
  SECTION("the upload has begun after the peer has asked") {
    const auto first = begin_upload(*on.now, {chunk});
    REQUIRE(on->find_missing({chunk}, nullptr).value() == std::vector<bool>{false});
    last = begin_upload(*on.now, {chunk});
  }
  SECTION("the upload has found the chunk in a file that is removed") {
    REQUIRE(upload(*on.now, digest{1}, {chunk}));
    last = begin_upload(*on.now, {chunk});
    REQUIRE(on->remove(digest{1}).value());
    REQUIRE(on->find_missing({chunk}, nullptr).value() == std::vector<bool>{false});
  }
  on->settle();
  REQUIRE(has(on, chunk));
  const auto losses = on.losses();
  last.reset();
  on->settle();
  CHECK((has(on, chunk) || on.losses() > losses));
}

TEST_CASE("chunk store: knows how many chunks are on no other node", "[unit][chunks]") {
  machine on;
  REQUIRE(put(*on.now, several(1, 0, 5)));
  REQUIRE(put(*on.now, several(4, 0, 3)));
  CHECK(on.state().only_here == 8);
  REQUIRE(on->set_copies({0, 4, 0, 0, 3}, {}));
  CHECK(on.state().only_here == 1);
  REQUIRE(put(*on.now, several(4, 100, 1)));
  CHECK(on.state().only_here == 2);
  REQUIRE(on->set_copies({}, {})); // the peer has left
  CHECK(on.state().only_here == 9);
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

TEST_CASE("chunk store: a full disk loses nothing, and takes uploads again after a removal",
          "[unit][chunks]") {
  const auto disk = std::make_shared<small_disk>(std::make_shared<store::memory_storage>());
  const auto values =
    store::value_store::open(disk, std::make_shared<store::memory_record_store>(), {1'000'000, 10'000});
  const auto store = chunk_store::open(values.value().store, self, true, 7).value();
  REQUIRE(upload(*store, digest{1}, several(2, 5'000, 30)));
  std::uint64_t stored = 0;
  while (stored < 1'000 && put(*store, several(1, stored, 5)))
    stored += 5;
  REQUIRE(stored < 120);
  CHECK(put(*store, several(1, 2'000, 5)).error() == store_errc::no_space);
  CHECK(upload(*store, digest{2}, several(1, 3'000, 5)).error() == store_errc::no_space);
  CHECK(store->status().value().chunks == stored + 30);
  REQUIRE(store->remove(digest{1}).value());
  CHECK(upload(*store, digest{2}, several(1, 3'000, 5)));
  CHECK(store->broken_invariant().empty());
}

TEST_CASE("chunk store: deleted chunks do not wait for another node", "[unit][chunks]") {
  machine on;
  on.only_cache();
  REQUIRE(put(*on.now, several(1, 0, 60)));
  REQUIRE(put(*on.now, several(4, 100, 60))); // takes the place of the others
  CHECK(on.state().only_here == 60);
  REQUIRE(on->set_copies({0, 0, 0, 0, 60}, {}));
  CHECK(on.state().only_here == 0);
}

TEST_CASE("chunk store: the upload of a peer stays until enough other nodes have it", "[unit][chunks]") {
  machine on;
  const auto mine = several(1, 0, 60);
  if (GENERATE(false, true)) { // copies of the earlier numbers do not count
    REQUIRE(put(*on.now, mine));
    on.spread();
  }
  REQUIRE(on->set_depth(2, true));
  REQUIRE(upload(*on.now, {}, mine, store::writer::peer));
  if (GENERATE(false, true))
    on.open();
  const auto next = several(2, 200, 50);
  CHECK(put(*on.now, next).error() == store_errc::quota_exceeded);
  REQUIRE(on->set_copies(on.newest(), {}));
  CHECK(put(*on.now, next).error() == store_errc::quota_exceeded);
  CHECK(upload(*on.now, at(9, 2), next).error() == store_errc::quota_exceeded);
  CHECK(has_all(on, mine));
  on.spread();
  REQUIRE(put(*on.now, next));
  CHECK_FALSE(has(on, mine.front()));
}

TEST_CASE("chunk store: a file that was put here gives way to nothing, whatever peers say",
          "[unit][chunks]") {
  machine on;
  const auto mine = several(1, 0, 60);
  const auto next = several(2, 200, 50);
  REQUIRE(upload(*on.now, at(9, 1), mine));
  REQUIRE(on->note_given(at(9, 1)));
  if (GENERATE(false, true))
    on.open();
  REQUIRE(on->set_depth(GENERATE(0U, 2U), GENERATE(false, true)));
  on.spread();
  CHECK(put(*on.now, next).error() == store_errc::quota_exceeded);
  CHECK(upload(*on.now, at(9, 2), next).error() == store_errc::quota_exceeded);
  CHECK(on->collect_garbage(true).value() == 0);
  CHECK(has_all(on, mine));
  REQUIRE(on->remove(at(9, 1)).value());
  CHECK(upload(*on.now, at(9, 2), next));
}

TEST_CASE("chunk store: chunks of an upload that fails do not stay, although another one has ended meanwhile",
          "[unit][chunks]") {
  machine on;
  auto failing = begin_upload(*on.now, several(1, 0, 95));
  const auto kept = several(1, 90, 10);
  REQUIRE(upload(*on.now, at(9, 1), kept));
  failing.reset();
  on->settle();
  CHECK(on.state().chunks == 10);
  CHECK(has_all(on, kept));
}

TEST_CASE("chunk store: a second upload of a file gives its chunks new numbers", "[unit][chunks]") {
  machine on;
  const auto all = several(1, 0, 10);
  REQUIRE(upload(*on.now, at(9, 1), all));
  on.spread();
  const auto before = on.newest()[1];
  REQUIRE(upload(*on.now, at(9, 1), all));
  CHECK(on->list(1, 1, before, 99).value().addresses.empty());
  CHECK(on->list(1, before + 1, 0, 99).value().addresses == all);
  CHECK(on.state().only_here == 10);
}

TEST_CASE("chunk store: removing a file deletes it, without harm to others that share chunks with it",
          "[unit][chunks]") {
  machine on;
  const auto second = several(1, 50, 30); // begins with 10 chunks of the first one
  REQUIRE(upload(*on.now, at(9, 1), several(1, 0, 60)));
  REQUIRE(upload(*on.now, at(9, 2), second));
  if (GENERATE(false, true))
    on.open();
  CHECK(on->remove(at(9, 1)).value());
  CHECK_FALSE(on->remove(at(9, 1)).value());
  CHECK(on.state().chunks == 30);
  on.open();
  CHECK(has_all(on, second));
}

TEST_CASE("chunk store: a removed file leaves the chunks that the node holds for its neighbours",
          "[unit][chunks]") {
  machine on;
  REQUIRE(on->set_depth(2, true));
  REQUIRE(upload(*on.now, digest{1}, {at(1, 1), at(2, 2)}));
  on.spread();
  REQUIRE(on->remove(digest{1}).value());
  CHECK_FALSE(has(on, at(1, 1)));
  CHECK(has(on, at(2, 2)));
}

TEST_CASE("chunk store: a released file stays until its room is needed", "[unit][chunks]") {
  machine on;
  REQUIRE(upload(*on.now, digest{1}, several(1, 0, 60)));
  REQUIRE(on->release(digest{1}));
  on.open();
  on.only_cache();
  CHECK(has_all(on, several(1, 0, 60)));
  CHECK(put(*on.now, several(2, 100, 60)));
}

TEST_CASE("chunk store: removing a file unpins it", "[unit][chunks]") {
  machine on;
  REQUIRE(pin(*on.now, at(1, 1), 0, several(0, 0, 100)));
  CHECK(on->remove(at(1, 1)).value());
  CHECK(on.state().pinned.empty());
  CHECK(on.state().chunks == 0);
}

// ---- the records of an earlier release

TEST_CASE("chunk store: groups that 01d6d71 has written keep their roles", "[unit][chunks]") {
  machine on;
  auto& values = *on.values.store;
  const digest pinned_file{9, 1}, own_file{9, 2};
  const auto held = several(1, 0, 10), pinned = several(1, 100, 10), own = several(1, 200, 10);
  const auto write = [&](std::uint8_t first, const addresses& all, const bytes& record) {
    const digest id{2, 1, 0, 0, 0, 0, 0, 0, 0, first};
    REQUIRE(values.declare({id, 0, record}));
    REQUIRE(values.put(id, 0, {}, batch_of(all).chunks));
  };
  write(1, held, {});
  write(11, pinned, to_bytes(pinned_file));
  write(21, own, packer{}.raw(own_file).u64(30).take());
  REQUIRE(values.declare({{4, 1}, 0, packer{}.raw(pinned_file).u64(~std::uint64_t{0}).u64(1).take()}));
  packer state;
  state.u64(77);
  for (std::size_t i = 0; i < 3 * chunk_store::bins + 1; ++i) // reserved numbers, losses, depth and copies
    state.u64(i == 1 ? 65'546 : 0);
  REQUIRE(values.declare({{1}, 0, state.take()}));
  on.open();

  CHECK(on.epoch() == 77);
  CHECK(on.state().pinned == pins{{pinned_file, true, false}});
  CHECK(listed_in(on, 1).size() == 30);
  CHECK(on->list(1, 15, 22, 99).value().addresses.size() == 8);
  CHECK(put(*on.now, several(2, 300, 71)).error() == store_errc::quota_exceeded);
  on.only_cache();
  CHECK(put(*on.now, several(2, 300, 81)).error() == store_errc::quota_exceeded);
  REQUIRE(put(*on.now, several(2, 300, 80)));
  CHECK_FALSE(has(on, held[0]));
  CHECK(has_all(on, own));
  CHECK(on->remove(own_file).value());
  CHECK_FALSE(has(on, own[0]));
  CHECK(has_all(on, pinned));
  REQUIRE(on->unpin(pinned_file)); // writes the group in the new form
  on.open();
  CHECK(listed_in(on, 1) == pinned);
  CHECK(on->broken_invariant().empty());
}

TEST_CASE("chunk store: lists the files that were put or pinned here", "[unit][chunks]") {
  machine on;
  REQUIRE(put(*on.now, several(0, 0, 5)));
  REQUIRE(upload(*on.now, digest{1}, several(1, 10, 4)));
  REQUIRE(pin(*on.now, digest{2}, 0, several(2, 20, 3)));
  const auto all = on->kept_files(std::nullopt).value();
  REQUIRE(all.size() == 2);
  CHECK((all[0].address == digest{1} && !all[0].is_pinned && all[0].is_complete));
  CHECK(all[0].only_here == 4);
  CHECK((all[1].address == digest{2} && all[1].is_pinned && !all[1].is_complete));
  CHECK_FALSE(all[1].size.has_value());
  CHECK(on->describe_upload(digest{1}).value().last == bin_numbers{0, on.newest()[1]});
  on.spread();
  const auto one = on->kept_files(digest{1}).value();
  REQUIRE(one.size() == 1);
  CHECK(one[0].only_here == 0);
  CHECK(on->kept_files(digest{3}).value().empty());
}

TEST_CASE("chunk store: garbage is what has moved on to other nodes", "[unit][chunks]") {
  machine on;
  const auto own = several(0, 0, 2);
  const auto pinned = several(0, 10, 3);
  REQUIRE(on->set_depth(2, true));
  REQUIRE(upload(*on.now, digest{1}, own));
  REQUIRE(pin(*on.now, digest{2}, 0, pinned));
  REQUIRE(pin(*on.now, digest{3}, 0, several(0, 20, 4)));
  REQUIRE(put(*on.now, several(1, 30, 5)));
  REQUIRE(put(*on.now, several(2, 40, 6))); // these belong here
  CHECK(on->collect_garbage(false).value() == 0);
  REQUIRE(on->unpin(digest{3}));
  CHECK(on->collect_garbage(false).value() == 0);
  on.spread();
  CHECK(on->collect_garbage(false).value() == (4 + 5) * chunk_size);
  CHECK(on->collect_garbage(true).value() == 6 * chunk_size);
  CHECK(on->broken_invariant().empty());
  on.open();
  CHECK(has_all(on, own));
  CHECK(has_all(on, pinned));
}

TEST_CASE("chunk store: a full disk only makes room for an upload that then fits", "[unit][chunks]") {
  machine on;
  on.how.quota = 100'000'000;
  on.how.free_space = [] { return store::disk_space{50'000'000, 50'000'000}; };
  on.open();
  on.only_cache();
  REQUIRE(put(*on.now, several(0, 0, 10)));
  const auto fits = on.values.store->room(store::writer::owner) / 17 * 16; // records need the rest
  REQUIRE(on->begin_upload(store::make_upload_ticket(), store::writer::owner, fits + 20 * chunk_size));
  CHECK(on.state().chunks == 10);
  REQUIRE(on->begin_upload(store::make_upload_ticket(), store::writer::owner, fits + 5 * chunk_size));
  CHECK(on.state().chunks == 0);
}

} // namespace chunk_store_test
