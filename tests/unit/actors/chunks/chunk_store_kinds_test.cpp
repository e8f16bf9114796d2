// SPDX-License-Identifier: BSD-3-Clause
// Folders, chunks that peers with version 1 do not get, and the updates of own feeds in the store.
#include "tests/support/chunk_pool.hpp"
#include "tests/support/faulty_storage.hpp"
#include "tests/unit/actors/chunks/chunk_machine.hpp"

namespace chunk_store_test::kinds {

using chunks::group_table;
using chunks::group_traits;
using test::signed_update;

const digest file{1};
const bytes new_kind = chunks::copy_of_root(bytes(chunk_size - 8), 0);

/// If the traits have other kinds, only the last chunk is of one.
chunks::chunk_batch batch_with(const addresses& which, const group_traits& traits) {
  auto batch = batch_of(which);
  batch.is_bundle = traits.is_bundle;
  if (traits.has_other_kinds)
    batch.chunks.back().data = new_kind;
  return batch;
}

void upload_with(const machine& on, const addresses& which, const group_traits& traits,
                 const digest& as = file) {
  const auto ticket = store::make_upload_ticket();
  REQUIRE(on->begin_upload(ticket, store::writer::owner));
  REQUIRE(on->add_to_upload(ticket, batch_with(which, traits)));
  REQUIRE(on->finish_upload(ticket, as));
  on->settle();
}

void pin_with(const machine& on, const addresses& which, const group_traits& traits) {
  REQUIRE(on->begin_pin(file, false));
  REQUIRE(on->pin(nullptr, file, 0, batch_with(which, traits)).value());
  REQUIRE(on->end_pin(file, which.size()).value());
}

addresses listed_upload(const machine& on, const digest& address, std::size_t count = 3) {
  addresses all;
  for (const auto total = on->describe_upload(address).value().chunks; all.size() < total;) {
    const auto some = on->list_upload(address, all.size() + 1, count).value();
    REQUIRE(some.addresses.size() == std::min(count, total - all.size()));
    all.insert(all.end(), some.addresses.begin(), some.addresses.end());
    CHECK((some.last == all.size() && some.newest == total));
  }
  return all;
}

void cut_power(machine& on) {
  on.now.reset();
  on.values.store.reset();
  on.disk->lose_unsynced();
  on.records->lose_unsynced();
  on.open();
}

void reopen_on(machine& on, const std::shared_ptr<store::storage>& disk,
               const std::shared_ptr<store::record_store>& records) {
  on.now.reset();
  on.values.store.reset();
  on.values = store::value_store::open(disk, records, on.how).value();
  on.now = chunk_store::open(on.values.store, self, true, 7).value();
}

digest feed() {
  return signed_update(1, "").feed();
}
digest update_at(std::uint64_t number) {
  return chunks::address_of_update(feed(), number);
}
/// Empty if the update is not stored.
std::string text_of(const machine& on, std::uint64_t number) {
  return chunks::decode_update(on.read(update_at(number))).value_or(chunks::feed_update{}).content;
}

TEST_CASE("chunk store: an upload keeps its traits, and is listed in steps of any size", "[unit][chunks]") {
  machine on;
  const group_traits traits{GENERATE(false, true), GENERATE(false, true)};
  const addresses all{at(0, 1), at(0, 2), at(0, 3), at(2, 4), at(5, 5), at(5, 6)};
  upload_with(on, all, traits);
  upload_with(on, all, traits); // replaces the first
  const auto newest = on.newest();
  REQUIRE(on->sync());
  cut_power(on);
  CHECK(on->describe_upload(file).value() == chunks::upload_summary{newest, 6, traits});
  CHECK(on->kept_files(file).value().at(0).is_folder == traits.is_bundle);
  for (std::size_t count = 1; count <= 7; ++count)
    CHECK(listed_upload(on, file, count) == all);
  for (const auto first : {std::uint64_t{0}, std::uint64_t{7}, ~std::uint64_t{0}})
    CHECK(on->list_upload(file, first, 3).value().addresses.empty());
  REQUIRE(on->release(file));
  CHECK(listed_upload(on, file) == (traits.is_plain() ? addresses{} : all));
}

TEST_CASE("chunk store: only the latest released uploads can still be listed", "[unit][chunks]") {
  machine on;
  for (std::size_t i = 0; i <= group_table::released_max; ++i) {
    upload_with(on, {at(1, 1)}, {.is_bundle = true}, at(0, i));
    REQUIRE(on->release(at(0, i)));
  }
  CHECK(listed_upload(on, at(0, 0)).empty());
  CHECK(listed_upload(on, at(0, 1)).size() == 1);
}

TEST_CASE("chunk store: a plain file does not replace the folder or parity at its address",
          "[unit][chunks]") {
  machine on;
  const auto all = several(1, 0, 3);
  upload_with(on, all, GENERATE(group_traits{true, false}, group_traits{false, true}));
  SECTION("put") {
    upload_with(on, {all[0]}, {});
  }
  SECTION("pinned and unpinned") {
    pin_with(on, {all[0]}, {});
    REQUIRE(on->unpin(file));
  }
  CHECK(on.state().chunks == 3);
  REQUIRE(on->remove(file).value());
  CHECK(on.state().chunks == 0);
}

TEST_CASE("chunk store: pinning and unpinning does not make an upload longer", "[unit][chunks]") {
  machine on;
  const addresses all{at(0, 1), at(1, 2)};
  const group_traits traits{GENERATE(false, true), GENERATE(false, true)};
  upload_with(on, all, traits);
  pin_with(on, all, traits);
  REQUIRE(on->unpin(file));
  CHECK(listed_upload(on, file) == all);
}

// ---- own feeds

TEST_CASE("chunk store: own updates stay, and each number is taken once", "[unit][feeds]") {
  machine on;
  REQUIRE(on->add_update(signed_update(2, "first")).value());
  cut_power(on);
  on.only_cache();
  on.spread();
  CHECK_FALSE(on->remove(feed()).value());
  REQUIRE(on->unpin(feed()));
  CHECK(on->collect_garbage(true).value() == 0);
  CHECK(on->kept_files(std::nullopt).value().empty());
  for (const auto* const text : {"from a peer", "signed twice"})
    REQUIRE(on->put({{{update_at(3), encode_update(signed_update(3, text))}}}));
  for (const auto number : {1U, 2U, 3U})
    CHECK_FALSE(on->add_update(signed_update(number, "second")).value());
  CHECK(on->latest_update(feed()).value() == 2);
  CHECK(on->latest_update(file).value() == 0);
  for (store::check_report report; !report.is_complete;)
    report = on->check_some(report).value();
  CHECK(text_of(on, 2) == "first");
  CHECK(text_of(on, 3) == "from a peer");
}

TEST_CASE("chunk store: an update is handed over by itself", "[unit][feeds]") {
  machine on;
  for (std::uint64_t number = 1; number <= 20; ++number)
    REQUIRE(on->add_update(signed_update(number, std::string{as_text(content_of(at(0, number)))})).value());
  CHECK(listed_upload(on, update_at(2)) == addresses{update_at(2)});
  damage(on, at(0, 2));
  REQUIRE(text_of(on, 2).empty());
  REQUIRE(on->describe_upload(update_at(3)));
  CHECK(listed_upload(on, update_at(3)).at(0) == update_at(3));
}

TEST_CASE("chunk store: after death at any moment, no number that was seen is used again", "[unit][feeds]") {
  using enum test::death::moment;
  const auto when = GENERATE(before, within, after);
  const bool loses_power = GENERATE(false, true);
  bool has_died = true;
  for (std::size_t calls = 0; has_died; ++calls) {
    CAPTURE(calls, when, loses_power);
    machine on;
    on.how.segment_size = 500;
    const auto end = std::make_shared<test::death>();
    reopen_on(on, std::make_shared<test::mortal_storage>(on.disk, end),
              std::make_shared<test::mortal_records>(on.records, end));
    end->comes_after(calls, when);
    std::uint64_t seen = 0;
    while (seen < 3 && on->add_update(signed_update(seen + 1, "old")))
      ++seen;
    has_died = end->happened();
    loses_power ? cut_power(on) : on.open();
    const auto latest = on->latest_update(feed()).value();
    CHECK((latest == seen || latest == seen + 1));
    cut_power(on); // peers may have read what the second run has found
    REQUIRE(on->latest_update(feed()).value() == latest);
    REQUIRE(on->add_update(signed_update(latest + 1, "new")).value());
    cut_power(on);
    for (std::uint64_t number = 1; number <= latest + 1; ++number)
      CHECK(text_of(on, number) == (number <= latest ? "old" : "new"));
    CHECK(on->broken_invariant().empty());
  }
}

TEST_CASE("chunk store: nobody can read an update that the disk has failed to take", "[unit][feeds]") {
  using enum test::death::moment;
  const auto when = GENERATE(before, within, after);
  for (std::size_t calls = 0;; ++calls) {
    CAPTURE(calls, when);
    machine on;
    const auto end = std::make_shared<test::death>();
    reopen_on(on, std::make_shared<test::mortal_storage>(on.disk, end),
              std::make_shared<test::mortal_records>(on.records, end));
    end->comes_after(calls, when);
    if (on->add_update(signed_update(1, "failed")))
      break;
    end->undo(); // the disk works again, and the process goes on
    on->settle();
    const auto read = on->read({update_at(1)});
    CHECK((!read || read->front().empty()));
  }
}

TEST_CASE("chunk store: a feed goes on when a full disk has room again", "[unit][feeds]") {
  using call = test::faulty_storage::call;
  machine on;
  const auto disk = std::make_shared<test::faulty_storage>(on.disk);
  reopen_on(on, disk, on.records);
  REQUIRE(on->add_update(signed_update(1, "first")).value());
  disk->fail(GENERATE(call::append, call::sync), store_errc::no_space);
  CHECK_FALSE(on->add_update(signed_update(2, "failed")));
  CHECK(text_of(on, 2).empty());
  disk->heal();
  REQUIRE(on->add_update(signed_update(2, "second")).value());
  CHECK(text_of(on, 2) == "second");
  cut_power(on);
  CHECK(text_of(on, 2) == "second");
}

} // namespace chunk_store_test::kinds
