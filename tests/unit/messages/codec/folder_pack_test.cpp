// SPDX-License-Identifier: BSD-3-Clause
// A pack becomes files and listings, unless it is malformed or over a limit.
#include "messages/codec/folder_pack.hpp"

#include "messages/codec/hex.hpp"
#include "messages/coding/chunk_tree.hpp"
#include "tests/support/memory_folders.hpp"

#include <catch2/catch.hpp>
#include <fmt/format.h>

namespace folder_pack_test {

using namespace troupe;
using namespace troupe::folders;

std::string error_of(const std::string& pack) {
  const auto root = test::memory_folders{}.put(pack);
  return root ? "" : root.error().text;
}

/// Folders within each other.
std::string nested(std::size_t levels) {
  return (levels > 1 ? "folder 0 - m\n" + nested(levels - 1) : "") + "end\n";
}

TEST_CASE("pack: the folder with hello.txt has its known address", "[unit][folders]") {
  std::string file;
  folder_cutter cutter{store_kind::overlay,
                       {[&](byte_view more) { file += as_text(more); },
                        [&] { return chunks::tree_of(as_bytes(std::exchange(file, {}))).root; }}};
  REQUIRE(cutter.add("file 11 - hello.txt\nhello worldend\n"));
  CHECK(to_hex(cutter.finish().value()) ==
        "4c8dfcef6d144517e7cb4f45ec313d76fc855b3330ab7a009c2926102e8b9151");
}

TEST_CASE("pack: pieces of any size give the same folder, and a part gives none", "[unit][folders]") {
  const std::string pack =
    "file 4 - a b\nend\nfolder 0 - d\nfolder 0 - a\nend\nfile 8 - b\nerror x\nend\nprogram 0 - end\nend\n";
  test::memory_folders wanted{GENERATE(store_kind::blocks, store_kind::overlay)};
  const auto inner = wanted.folder("d", {wanted.folder("a", {}), wanted.file("b", "error x\n")});
  const auto root =
    wanted.folder("", {wanted.file("a b", "end\n"), inner, {entry_kind::program, 0, {}, "end"}});
  for (std::size_t size = 1; size <= pack.size(); ++size) {
    CAPTURE(size);
    test::memory_folders made{wanted.store, size};
    CHECK(made.put(pack).value() == root);
    CHECK(made.files == wanted.files);
    CHECK_FALSE(made.put(pack.substr(0, size - 1)));
  }
}

TEST_CASE("pack: errors say what is wrong, and where", "[unit][folders]") {
  CHECK(error_of("folder 0 - d\nfile 0 - b\nfile 0 - a\n").starts_with("d/a occurs twice, or"));
  CHECK(error_of("folder 0 - d\nend\nfile 0 - d\n").starts_with("d occurs twice"));
  CHECK(error_of("folder 0 - ..\nend\nend\n") == "the name \"..\" would lead to another folder");
  CHECK(error_of("file 1 - a\nxyend\n") == "the line \"yend\" is not KIND SIZE ADDRESS NAME");
  CHECK(error_of("end\nend\n") == "the pack goes on behind its end");
  CHECK(error_of("error a: not found\n") == "a: not found");
  CHECK(error_of(std::string(32'769, 'a')) == "a line of the pack is too long");
}

TEST_CASE("pack: levels are limited", "[unit][folders]") {
  CHECK(error_of(nested(levels_max)).empty());
  CHECK(error_of(nested(levels_max + 1)).ends_with("more than 64 levels"));
}

TEST_CASE("pack: a million entries are the limit", "[unit][folders]") {
  folder_cutter cutter{store_kind::overlay, {[](byte_view) {}, [] { return digest{1}; }}};
  std::string files;
  for (int i = 0; i < 9'999; ++i)
    files += fmt::format("file 0 - {:04}\n", i);
  for (int i = 0; i < 100; ++i)
    REQUIRE(cutter.add(fmt::format("folder 0 - {:02}\n{}end\n", i, files)));
  CHECK_FALSE(cutter.add("file 0 - z\n"));
}

} // namespace folder_pack_test
