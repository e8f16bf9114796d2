// SPDX-License-Identifier: BSD-3-Clause
// The listing of a folder has one spelling, and only safe names.
#include "messages/codec/folder_listing.hpp"

#include <catch2/catch.hpp>
#include <fmt/format.h>

namespace folder_listing_test {

using namespace troupe;
using namespace troupe::folders;
using namespace std::string_literals;

const digest hash = sha256({});

auto parsed(const std::string& lines, store_kind store = store_kind::overlay) {
  return parse_listing("troupe-folder 1\n" + lines, store);
}

TEST_CASE("listing: entries come back in their own store only", "[unit][folders]") {
  const auto store = GENERATE(store_kind::blocks, store_kind::overlay);
  const std::vector<entry> entries{{entry_kind::file, 0, {}, " two  spaces "},
                                   {entry_kind::program, std::uint64_t{1} << 56U, hash, "..."},
                                   {entry_kind::folder, listing_head.size(), hash, "Z"},
                                   {entry_kind::folder, listing_size_max, hash, std::string(255, 'a')},
                                   {entry_kind::file, 1, {1}, "\u00a0\u00e4"}};
  std::string lines;
  for (const auto& one : entries)
    lines += line_of(one, store);
  CHECK(parsed(lines, store).value() == entries);
  CHECK_FALSE(parsed(lines, store == store_kind::blocks ? store_kind::overlay : store_kind::blocks));
  CHECK(parsed("", store).value().empty());
  CHECK(file_address::parse(file_address{store, hash}.text()) == file_address{store, hash});
}

TEST_CASE("listing: unsafe names are refused, with an error that is safe to print", "[unit][folders]") {
  for (const auto& name :
       {""s, "."s, ".."s, "a/b"s, "/"s, "../a"s, "a\0b"s, "a\r"s, "a\nb"s, "\x1b[2J"s, "\x7f"s, "\xc2\x9b"s,
        "\xff"s, "\xc0\xaf"s, "\xed\xa0\x80"s, std::string(256, 'a')}) {
    CAPTURE(name);
    CHECK_FALSE(check_name(name));
    const auto listing = parsed("file 0 - " + name + "\n");
    REQUIRE_FALSE(listing);
    CHECK(listing.error().text.find_first_of("\0\r\n\x1b\x7f\x9b\xff"s) == std::string::npos);
  }
}

TEST_CASE("listing: other spellings, orders and sizes are refused", "[unit][folders]") {
  const auto address = file_address{store_kind::overlay, hash}.text();
  REQUIRE(parsed("file 1 " + address + " a\n"));
  for (const auto* const start :
       {"pipe 1 ", "link 4096 ", "File 1 ", "file  1 ", "file 1  ", "file 01 ", "file +1 ", "file -1 ",
        "file 1k ", "file 0 ", "file 1 00", "file 72057594037927937 ", "file 18446744073709551617 ",
        "folder 15 ", "folder 369098753 "}) {
    CAPTURE(start);
    CHECK_FALSE(parsed(start + address + " a\n"));
  }
  for (const auto* const lines : {"\n", "file 0 - a", "file 1 - a\n", "folder 0 - a\n",
                                  "file 0 - a\nprogram 0 - a\n", "file 0 - a\nfile 0 - B\n"}) {
    CAPTURE(lines);
    CHECK_FALSE(parsed(lines));
  }
  CHECK_FALSE(parsed("file 1 " + std::string(64, 'A') + " a\n"));
  CHECK_FALSE(parsed("file 0 " + std::string(64, '0') + " a\n"));
  CHECK_FALSE(parse_listing("troupe-folder 2\n", store_kind::overlay));
}

TEST_CASE("listing: it can be read in parts that end anywhere", "[unit][folders]") {
  const std::string text = "troupe-folder 1\nfile 0 - a\nfile 0 - b\nfile 0 - c\n";
  const auto part = [&](std::size_t first, std::size_t size, std::size_t count) {
    return parse_part(std::string_view{text}.substr(first, size), first, text.size(), store_kind::overlay,
                      count);
  };
  const auto first = part(0, 30, 9).value();
  REQUIRE(first.entries.size() == 1);
  CHECK(part(first.next, 99, 1).value().entries.at(0).name == "b");
  CHECK(part(first.next, 99, 9).value().next == text.size());
  CHECK_FALSE(parse_part(std::string(listing_line_max + 1, 'x'), 16, 9'999, store_kind::overlay));
  const entry longest{entry_kind::program, std::uint64_t{1} << 56U, digest{1},
                      std::string(entry_name_max, 'x')};
  CHECK(line_of(longest, store_kind::overlay).size() <= listing_line_max);
}

} // namespace folder_listing_test
