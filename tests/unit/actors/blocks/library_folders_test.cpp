// SPDX-License-Identifier: BSD-3-Clause
// Folders in the block store: what they share, what their pins keep, and what a failure leaves.
#include "actors/blocks/library.hpp"

#include "messages/codec/blocks_codec.hpp"
#include "messages/codec/folder_pack.hpp"
#include "tests/support/faulty_storage.hpp"
#include "tests/support/mortal_disk.hpp"

#include <catch2/catch.hpp>
#include <fmt/format.h>

namespace library_folders_test {

using namespace troupe;
using namespace troupe::blocks;
constexpr auto blocks_store = folders::store_kind::blocks;

// Parts of packs:
std::string file(const std::string& name, const std::string& text) {
  return fmt::format("file {} - {}\n{}", text.size(), name, text);
}
std::string folder(const std::string& name, const std::string& entries) {
  return fmt::format("folder 0 - {}\n{}end\n", name, entries);
}
const std::string images = file("a", "image") + file("b", "");
std::string site(const std::string& page) {
  return folder("img", images) + file("index", "start") +
         folder("pages", file("news", page) + file("same", "start"));
}

struct place {
  std::uint64_t quota;
  std::shared_ptr<store::memory_storage> disk = std::make_shared<store::memory_storage>();
  std::shared_ptr<store::memory_record_store> records = std::make_shared<store::memory_record_store>();
  std::shared_ptr<test::death> end = std::make_shared<test::death>();
  std::shared_ptr<test::faulty_storage> faults =
    std::make_shared<test::faulty_storage>(std::make_shared<test::mortal_storage>(disk, end));
  std::shared_ptr<store::value_store> values;
  std::unique_ptr<library> files;

  explicit place(std::uint64_t bytes_max = 1U << 30U) : quota(bytes_max) { restart(); }
  void restart(bool loses_power = true) {
    files.reset();
    values.reset();
    end->undo();
    if (loses_power)
      disk->lose_unsynced();
    records->lose_unsynced();
    values =
      store::value_store::open(faults, std::make_shared<test::mortal_records>(records, end), {.quota = quota})
        .value()
        .store;
    REQUIRE(values->remove_undeclared());
    files = std::make_unique<library>(values);
  }
  library* operator->() const { return files.get(); }

  expected<content_id, blocks_errc> put(const std::string& entries) const {
    const auto upload = store::make_upload_ticket();
    auto done = files->begin_upload(upload);
    entry_cutter cut{[&](const new_entries& next) {
      done = done.and_then([&] { return files->add_entries(upload, next); });
    }};
    folders::folder_cutter pack{blocks_store,
                                {[&](byte_view more) { cut.add(more); }, [&] { return cut.finish(); },
                                 [&](auto contents) { return cut.add_small(contents); }}};
    REQUIRE(pack.add(entries + "end\n"));
    cut.flush();
    entry_cutter single{[](const new_entries&) {}};
    folders::folder_cutter one_by_one{
      blocks_store, {[&](byte_view more) { single.add(more); }, [&] { return single.finish(); }}};
    REQUIRE(one_by_one.add(entries + "end\n"));
    CHECK(one_by_one.finish().value() == pack.finish().value());
    auto id = done.and_then([&] { return files->finish_upload(upload, "", ""); });
    files->settle();
    CHECK((!id || id->hash == pack.finish().value()));
    return id;
  }
  content_id put_file(const std::string& text) const {
    const auto upload = store::make_upload_ticket();
    REQUIRE(files->begin_upload(upload));
    REQUIRE(files->add_to_upload(upload, new_part{to_bytes(as_bytes(text))}));
    return files->finish_upload(upload, "", "").value();
  }
  /// Caches a file with one part.
  void fetch(const place& from, const digest& hash) const {
    const content_id id{content::manifest, hash};
    const auto about = from->find(id).value().about;
    REQUIRE(files->add_manifest(about, 5'000));
    REQUIRE(files->add_part(check_part(about, 0, from->read(id, 0).value()).value()));
  }

  std::string text_of(const digest& hash) const {
    std::string text;
    for (std::uint64_t number = 0; const auto part = files->read({content::manifest, hash}, number); ++number)
      text += as_text(part->data);
    return text;
  }
  /// What put() was given, if all of it is here.
  std::string get(const content_id& id) const {
    const auto entries = folders::parse_listing(text_of(id.hash), blocks_store);
    std::string pack = entries ? "" : "?";
    for (const auto& one : entries.value_or(std::vector<folders::entry>{}))
      pack += one.is_folder() ? folder(one.name, get({content::manifest, one.hash}))
                              : file(one.name, text_of(one.hash));
    return pack;
  }
  std::size_t listed() const { return files->list().value().files.size(); }
  std::size_t stored() const { return values->collections().value().size(); } ///< files and listings
  bool is_empty() const { return stored() == 0 && values->used() == 0 && files->broken_invariant().empty(); }
};

TEST_CASE("library: a folder is listed as one, and has files of all sizes", "[unit][folders]") {
  place on;
  std::string entries;
  for (int i = 1'000; i < 2'030; ++i) // more than one batch
    entries += file(std::to_string(i), std::to_string(i % 2));
  for (const auto size : {std::size_t{1}, std::size_t{2}, block_size, block_size + 1,
                          part_size + 1}) // they differ only in padding
    entries += file(fmt::format("a{:07}", size), "x" + std::string(size - 1, '\0'));
  const auto id = on.put(entries).value();
  on.restart();
  CHECK((on.get(id) == entries));
  REQUIRE(on.listed() == 1);
  const auto status = on->full_status(id).value().folder.value();
  CHECK((status.entries == 7 && status.missing == 0 && status.size == 7 + 2 * block_size + part_size));
  REQUIRE(on->remove(id));
  CHECK(on.is_empty());
}

TEST_CASE("library: a changed file adds only itself and the listings above it", "[unit][folders]") {
  place on;
  REQUIRE(on.put(site("old")));
  const auto used = on.values->used();
  const auto stored = on.stored();
  const auto root = on.text_of(on.put(site("new")).value().hash);
  CHECK(on.stored() == stored + 3);
  CHECK(on.values->used() ==
        used + root.size() + folders::parse_listing(root, blocks_store).value().back().size + 3);
}

TEST_CASE("library: removing a folder keeps what another one lists", "[unit][folders]") {
  place on;
  const auto first = on.put(site("old")).value();
  REQUIRE(on->remove(on.put_file("other"))); // so the pinned folders are known before the second comes
  const auto second = on.put(site("new")).value();
  const bool is_pinned = GENERATE(false, true);
  if (!is_pinned)
    REQUIRE(on->unpin(second, library::never));
  if (GENERATE(false, true))
    on.restart();
  REQUIRE(on->remove(first));
  CHECK((on.listed() == 1 && on.stored() == 6));
  CHECK(on.get(second) == site("new"));
  CHECK((on->collect_garbage().value() == 0) == is_pinned);
  CHECK(on->remove(second).has_value() == is_pinned);
  CHECK(on.is_empty());
}

TEST_CASE("library: the list of files follows each change of a cached folder", "[unit][folders]") {
  place from;
  place on;
  const auto id = from.put(file("a", "first") + file("b", "second")).value();
  const auto entries = folders::parse_listing(from.text_of(id.hash), blocks_store).value();
  const auto missing = [&] {
    const auto all = on->list().value().files;
    const auto found = std::ranges::find(all, id, &file_status::id);
    REQUIRE(found != all.end());
    return found->folder.value().missing;
  };
  on.fetch(from, id.hash);
  CHECK(missing() == 2);
  on.fetch(from, entries[0].hash);
  CHECK((missing() == 1 && on.listed() == 1));
  const auto other = on.put(file("c", "second")).value();
  CHECK((missing() == 0 && on.listed() == 2));
  REQUIRE(on->remove(other));
  CHECK((missing() == 0 && on.listed() == 1));
  REQUIRE(on->pin({content::manifest, entries[0].hash}));
  CHECK(on.listed() == 2);
  REQUIRE(on->tidy(5'000)); // The listing expires, and leaves both entries behind.
  CHECK((on.listed() == 2 && on.stored() == 2));
}

TEST_CASE("library: a folder with a damaged listing keeps its entries", "[unit][folders]") {
  place on;
  const auto first = on.put(site("old")).value();
  const auto second = on.put(site("new")).value();
  const auto root = on.text_of(second.hash);
  const auto listing =
    GENERATE(false, true) ? root : on.text_of(folders::parse_listing(root, blocks_store).value().back().hash);
  REQUIRE(on.values->forget(hash_block(as_bytes(listing))));
  const auto stored = on.stored();
  CHECK(on->remove(first) == unexpected(blocks_errc::damaged_folder));
  CHECK(on.stored() == stored);
  if (listing != root)
    CHECK(on->pin_entries(second).value().size() == 1);
  REQUIRE(on->remove(second));
  CHECK(on.get(first) == site("old"));
  CHECK(on->remove(first));
}

TEST_CASE("library: an entry stays as long as it or its folder is pinned", "[unit][folders]") {
  place on;
  const auto inner = on.put(images).value();
  const auto outer = on.put(site("old")).value();
  const auto single = on.put_file("start");
  CHECK(on.listed() == 3);
  SECTION("the folder goes") {
    REQUIRE(on->unpin(outer, 5'000));
    REQUIRE(on->tidy(6'000));
    CHECK((on.get(inner) == images && on.text_of(single.hash) == "start" && on.stored() == 3));
  }
  SECTION("their own pins go") {
    for (const auto& id : {inner, single}) {
      REQUIRE(on->remove(id));
      CHECK(on->remove(id) == unexpected(blocks_errc::in_pinned_folder));
      CHECK(on->unpin(id, 5'000) == unexpected(blocks_errc::in_pinned_folder));
    }
    CHECK(on->collect_garbage().value() == 0);
    CHECK((on.get(outer) == site("old") && on.listed() == 1));
  }
}

TEST_CASE("library: a pin learns what is missing level by level, and keeps it", "[unit][folders]") {
  place from;
  place to;
  const auto id = from.put(site("old")).value();
  to.fetch(from, id.hash);
  CHECK(to->pin_entries(id).value().empty());
  REQUIRE(to->pin(id));
  for (const std::size_t count : {3U, 2U, 0U}) {
    const auto missing = to->pin_entries(id).value();
    CHECK((missing.size() == count && to->full_status(id).value().folder.value().missing == count));
    for (const auto& entry : missing)
      to.fetch(from, entry.hash);
  }
  REQUIRE(to->tidy(6'000));
  CHECK(to.get(id) == site("old"));
}

TEST_CASE("library: a false or giant folder cannot be pinned, but removed", "[unit][folders]") {
  place on;
  const auto own = on.put_file("own");
  const auto error_with = [&](const folders::entry& one) {
    const auto id = on.put_file(std::string{folders::listing_head} + line_of(one, blocks_store));
    const auto missing = on->pin_entries(id);
    REQUIRE((!missing && on->remove(id)));
    return missing.error();
  };
  CHECK(error_with({.name = ".."}) == blocks_errc::invalid_folder);
  CHECK(error_with({.size = 4, .hash = own.hash, .name = "a"}) == blocks_errc::invalid_folder);
  CHECK(error_with({.size = std::uint64_t{1} << 56U, .hash = {1}, .name = "a"}) ==
        blocks_errc::quota_exceeded);
  CHECK((on.text_of(own.hash) == "own" && on.stored() == 1));
}

TEST_CASE("library: a folder that repeats itself is looked at once, down to 64 levels", "[unit][folders]") {
  place on;
  std::string listing{folders::listing_head};
  for (std::size_t levels = 1; levels <= folders::levels_max + 1; ++levels) {
    const auto id = on.put_file(listing);
    if (levels >= folders::levels_max)
      CHECK(on->pin_entries(id).has_value() == (levels == folders::levels_max));
    listing = fmt::format("{0}folder {1} {2} a\nfolder {1} {2} b\n", folders::listing_head, listing.size(),
                          id.text());
  }
}

TEST_CASE("library: a folder that does not fit leaves the others as they were", "[unit][folders]") {
  place on{10'000};
  const auto first = on.put(site("old")).value();
  const auto used = on.values->used();
  const auto second = site(std::string(9'000, 'x'));
  SECTION("the quota") {
    CHECK(on.put(second + file("z", std::string(1'000, 'z'))) == unexpected(blocks_errc::quota_exceeded));
  }
  SECTION("the disk") {
    on.faults->fail(GENERATE(test::faulty_storage::call::append, test::faulty_storage::call::sync),
                    store::store_errc::no_space);
    CHECK(on.put(second) == unexpected(blocks_errc::no_space));
    on.faults->heal();
  }
  REQUIRE(on->tidy(0));
  CHECK((on.values->used() == used && on.listed() == 1));
  CHECK(on.get(first) == site("old"));
}

TEST_CASE("library: a put or rm of a folder can be repeated after death at any moment", "[unit][folders]") {
  const bool loses_power = GENERATE(false, true);
  const bool puts_again = GENERATE(false, true);
  const auto second = place{}.put(site("new")).value();
  bool has_died = true;
  for (std::size_t calls = 0; has_died; ++calls) {
    CAPTURE(calls, loses_power, puts_again);
    place on;
    const auto first = on.put(site("old")).value();
    on.end->comes_after(calls, test::death::moment::within);
    const bool is_put = on.put(site("new")).has_value();
    has_died = !is_put || !on->remove(first);
    on.restart(loses_power);
    REQUIRE(on->collect_garbage());
    CHECK(on.get(is_put ? second : first) == site(is_put ? "new" : "old"));
    if (puts_again)
      CHECK(on.get(on.put(site("new")).value()) == site("new"));
    for (const auto& id : {first, second})
      CHECK((!on->find(id) || on->remove(id)));
    CHECK(on.is_empty());
  }
}

TEST_CASE("library: a folder of many small files takes few writes", "[unit][folders]") {
  std::string entries;
  for (int number = 1'000; number < 1'600; ++number) // A file of two blocks interrupts the small ones.
    entries += file(std::to_string(number),
                    number == 1'300 ? std::string(block_size + 1, 'x') : std::to_string(number % 500));
  place on;
  const auto before = on.faults->changes;
  const auto id = on.put(entries).value();
  CHECK(on.faults->changes - before < 20);
  on.restart();
  CHECK(on.get(id) == entries);
  REQUIRE(on->remove(id));
  CHECK(on.is_empty());
}

whole_entry entry_with(const std::string& text) {
  return {to_bytes(as_bytes(text)), hash_block(as_bytes(text))};
}

TEST_CASE("library: small files of a peer are cached together, and a pinned one stays", "[unit][folders]") {
  place on;
  const auto pinned = on.put_file("pinned");
  REQUIRE(on->add_whole_entries({entry_with("first"), entry_with("pinned"), entry_with("first")}, 5'000));
  CHECK(on.text_of(place{}.put_file("first").hash) == "first");
  CHECK(on.stored() == 2);
  REQUIRE(on->tidy(5'000));
  CHECK(on.stored() == 1);
  CHECK(on.text_of(pinned.hash) == "pinned");
  CHECK(on->broken_invariant().empty());
}

TEST_CASE("library: only a file of one piece is read as a small one", "[unit][folders]") {
  const place on;
  CHECK(on->read_small(on.put_file(std::string(piece_size, 'x'))).value().data == bytes(piece_size, 'x'));
  CHECK(on->read_small(on.put_file(std::string(piece_size + 1, 'x'))).error() == blocks_errc::too_long);
  CHECK(on->read_small({content::manifest, {1}}).error() == blocks_errc::unknown_file);
}

TEST_CASE("library: a small file that is found damaged counts as missing", "[unit][folders]") {
  const place on;
  const auto id = on.put_file(std::string(5'000, 'x'));
  on.disk->flip(store::value_log::file_of(1), 2'500, 0);
  CHECK(on->read_small(id).error() == blocks_errc::damaged_block);
  CHECK(on->status(id).value().parts == 0);
}

TEST_CASE("library: small files of a peer are stored one part's size at a time", "[unit][folders]") {
  constexpr std::size_t size = 60'000;
  std::vector<whole_entry> entries;
  for (char letter = 'a'; letter <= 'z'; ++letter)
    entries.push_back(entry_with(std::string(size, letter)));
  const place on{part_size + size};
  CHECK(on->add_whole_entries(entries, 5'000).error() == blocks_errc::quota_exceeded);
  CHECK(on.stored() == part_size / size);
  CHECK(on->broken_invariant().empty());
}

TEST_CASE("library: cleaning up after a failed put does not harm its repetition", "[unit][folders]") {
  for (std::size_t calls = 0;; ++calls) {
    CAPTURE(calls);
    place on;
    on.end->comes_after(calls, test::death::moment::before);
    if (on.put(site("old")))
      break;
    on.end->undo(); // the disk works again, and the process goes on
    const auto id = on.put(site("old"));
    REQUIRE((id && on->tidy(0)));
    CHECK(on.get(*id) == site("old"));
  }
}

} // namespace library_folders_test
