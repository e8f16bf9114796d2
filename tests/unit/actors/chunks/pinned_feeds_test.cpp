// SPDX-License-Identifier: BSD-3-Clause
// What a chunk store keeps of feeds.
#include "messages/codec/hex.hpp"
#include "tests/unit/actors/chunks/chunk_machine.hpp"

namespace chunk_store_test {
namespace {

using chunks::feed_table;
using chunks::pinned_feeds;
using numbers = std::vector<std::uint64_t>;

/// The store checks no signatures.
chunks::feed_update update_of(std::uint64_t feed, std::uint64_t number, std::string content = "text") {
  return {digest{1}, sha256(as_bytes(std::to_string(feed))), number, {}, std::move(content)};
}

struct feed_machine : machine {
  pinned_feeds& pins() { return static_cast<pinned_feeds&>(*now); }
  feed_table& table() { return static_cast<feed_table&>(*now); }
  void take(const chunks::feed_update& update) {
    const auto chunk = encode_update(update);
    REQUIRE(now->put({{{chunks::address_of_update(update.feed(), update.number), chunk}}}));
  }
  void complete(const digest& file) {
    REQUIRE((now->pin(nullptr, file, 0, batch_of({file})) && now->end_pin(file, 1).value()));
  }
  addresses pinned_files() {
    addresses all;
    for (const auto& file : state().pinned)
      all.push_back(file.root);
    std::ranges::sort(all);
    return all;
  }

  const digest feed = update_of(1, 1).feed();
};

} // namespace

TEST_CASE("pinned feeds: the last complete file stays until a later one is complete", "[unit][chunks]") {
  feed_machine on;
  addresses files{at(1, 1), at(1, 2), at(1, 3)};
  std::ranges::sort(files);
  REQUIRE(on.pins().pin(update_of(1, 1, to_hex(files[0])), false));
  on.complete(files[0]);
  REQUIRE(on.pins().sweep());
  REQUIRE(on.pins().pin(update_of(2, 1, to_hex(files[0]) + "/docs"), false));
  REQUIRE(on.pins().keep(on.feed, {update_of(1, 2, to_hex(files[1]))}));
  REQUIRE(on.pins().keep(on.feed, {update_of(1, 3, to_hex(files[2]))}));
  on.open();
  CHECK(on.pinned_files() == addresses{files[0], files[2]});
  on.complete(files[2]);
  REQUIRE(on->tidy(0));
  CHECK(on.pinned_files() == addresses{files[0], files[2]}); // The other feed needs the first one.
  CHECK(on.pins().unpin(update_of(2, 1).feed()).value());
  REQUIRE(on.pins().keep(on.feed, {update_of(1, 4, "back soon")}));
  CHECK(on.pinned_files() == addresses{files[2]});
  CHECK(on.pins().unpin(on.feed).value());
  CHECK(on.pinned_files().empty());
  CHECK_FALSE(on.pins().keep(on.feed, {update_of(1, 4)}).value());
}

TEST_CASE("pinned feeds: a feed only counts as complete while its file is pinned", "[unit][chunks]") {
  feed_machine on;
  const auto file = at(1, 1);
  const auto update = update_of(1, 1, to_hex(file));
  REQUIRE(on->begin_pin(file, false));
  on.complete(file);
  CHECK(on.pins().pin(update, false).value()->complete == file);
  REQUIRE(on->unpin(file));
  CHECK(on.pinned_files() == addresses{file});
  REQUIRE(on->remove(file));
  CHECK(on.pins().list().value().at(0).is_complete() == false);
  REQUIRE(on.pins().keep(on.feed, {update}));
  CHECK(on.pinned_files() == addresses{file});
}

TEST_CASE("pinned feeds: a lost update counts as lacking until it has come again", "[unit][chunks]") {
  feed_machine on;
  REQUIRE(on.pins().pin(update_of(1, 100), false));
  CHECK(on.pins().lacking(on.feed, 100).value().size() == pinned_feeds::lacking_max);
  REQUIRE(on.pins().keep(on.feed, {update_of(1, 1), update_of(1, 3)}));
  CHECK(on.pins().lacking(on.feed, 5) == numbers{4, 2});
  REQUIRE(on.values.store->forget(chunks::address_of_update(on.feed, 3)));
  CHECK(on.pins().lacking(on.feed, 5) == numbers{4, 3, 2});
  REQUIRE(on.pins().keep(on.feed, {update_of(1, 3)}));
  CHECK(on.pins().lacking(on.feed, 5) == numbers{4, 2});
  CHECK(on.table().latest_of_own().value().empty());
}

TEST_CASE("pinned feeds: their number and their room have limits", "[unit][chunks]") {
  feed_machine on;
  for (std::uint64_t feed = 1; feed <= pinned_feeds::feeds_max; ++feed)
    REQUIRE(on.pins().pin(update_of(feed, 1), false).value());
  CHECK_FALSE(on.pins().pin(update_of(0, 1), false).value());
  std::uint64_t number = 1;
  while (on.pins().keep(on.feed, {update_of(1, ++number, std::string(3'900, 'x'))}))
    REQUIRE(on.state().used <= on.state().quota);
  CHECK(number > 2);
}

TEST_CASE("feed table: it looks back behind deleted updates, but not for ever", "[unit][chunks]") {
  feed_machine on;
  const auto gap = GENERATE(feed_table::looked_back - 1, feed_table::looked_back);
  on.take(update_of(1, 5));
  on.take(update_of(1, 5 + gap));
  REQUIRE(on.values.store->forget(chunks::address_of_update(on.feed, 5 + gap)));
  CHECK(on.table().latest(on.feed).value().number == (gap < feed_table::looked_back ? 5 : 0));
}

TEST_CASE("feed table: a feed beyond the limit replaces another one", "[unit][chunks]") {
  feed_machine on;
  const auto before = on.values.store->collections().value().size();
  for (std::uint64_t feed = 0; feed < feed_table::feeds_max + 10; ++feed) {
    const auto chunk = encode_update(update_of(feed, 1));
    const store::value_store::value value{{}, chunk};
    if (!on.table().note({&value, 1}))
      FAIL("feed " << feed);
  }
  CHECK(on.values.store->collections().value().size() == before + feed_table::feeds_max);
  CHECK(on.table().take_news().size() == 1'024);
}

TEST_CASE("chunk store: a check reports a pin that was interrupted", "[unit][chunks]") {
  machine on;
  REQUIRE(on->begin_pin(at(1, 1), false));
  CHECK(on->check_some({}).value().incomplete == addresses{at(1, 1)});
}

TEST_CASE("chunk store: a file whose list is lost never counts as copied", "[unit][chunks]") {
  machine on;
  const auto ticket = store::make_upload_ticket();
  const auto file = several(2, 0, 3);
  REQUIRE((on->begin_upload(ticket, store::writer::owner) && on->add_to_upload(ticket, batch_of(file)) &&
           on->finish_upload(ticket, file[0])));
  REQUIRE(on->tidy(0));
  const auto name = store::value_log::file_of(1);
  const auto place = as_text(on.disk->read(name).value()).find(as_text(file[1]));
  on.disk->flip(name, place, 0);
  on.disk->flip(name, place, 1);
  CHECK(listed_in(on, 2).empty());
  CHECK(on->summary().damaged == 1);
  for (int run = 0; run < 2; ++run, on.open()) {
    REQUIRE(on->set_copies(on.newest(), on.newest()));
    CHECK(on->kept_files(file[0]).value().at(0).only_here == 3);
    CHECK(on.state().only_here == 3);
  }
}

} // namespace chunk_store_test
