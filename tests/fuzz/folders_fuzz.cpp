// SPDX-License-Identifier: BSD-3-Clause
// Listings and packs of strangers. The first byte chooses the store and the size of pieces. The rest is read
// as a listing, and as a pack.
#include "tests/support/memory_folders.hpp"

#include <algorithm>
#include <cstdlib>

using namespace troupe;
using namespace troupe::folders;

namespace {

void require(bool holds) {
  if (!holds)
    std::abort();
}

bool is_printable(std::string_view text) {
  return std::ranges::none_of(as_bytes(text), [](std::uint8_t byte) { return byte < ' ' || byte == 0x7f; });
}

/// What is accepted has one spelling, and no name that leaves the folder or occurs twice.
void read_as_listing(std::string_view text, store_kind store) {
  const auto entries = parse_listing(text, store);
  if (!entries)
    return require(is_printable(entries.error().text));
  std::string again{listing_head};
  for (std::string before; const auto& one : *entries) {
    require(one.name != "." && one.name != ".." && one.name.find('/') == std::string::npos);
    require(std::exchange(before, one.name) < one.name && one.name.size() <= 255 && is_printable(one.name));
    again += line_of(one, store);
  }
  require(again == text);
}

/// The pieces do not matter, and what was put can be read again, also from the middle.
void read_as_pack(std::string_view text, store_kind store, std::size_t choice) {
  test::memory_folders pieces{store, 1 + choice};
  test::memory_folders whole{store, 1 + text.size()};
  const auto root = pieces.put(text);
  const auto same = whole.put(text);
  require(root.has_value() == same.has_value() && pieces.files == whole.files);
  if (!root)
    return require(root.error().text == same.error().text && is_printable(root.error().text));
  read_as_listing(pieces.files.at(root->hash), store);
  const auto pack = pieces.get(*root).value();
  require(whole.put(pack) == *root);
  const auto content_size = pack.size() - whole.get(*root, skip_all).value().size();
  const auto rest = whole.get(*root, choice).value();
  folder_cutter reader{store, {[](byte_view) {}, [] { return digest{1}; }}, choice};
  require(rest.size() == pack.size() - std::min(choice, content_size) && reader.add(rest) &&
          reader.is_complete());
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0)
    return 0;
  const auto store = data[0] % 2 == 0 ? store_kind::overlay : store_kind::blocks;
  const auto text = as_text(byte_view{data + 1, size - 1});
  read_as_listing(text, store);
  read_as_pack(text, store, data[0] / 2U % 24);
  return 0;
}
