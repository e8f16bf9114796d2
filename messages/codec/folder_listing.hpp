// SPDX-License-Identifier: BSD-3-Clause
// A folder is a file that lists its entries (docs/protocols/folders.md). Pure.
#pragma once

#include "messages/crypto/sha256.hpp"
#include "messages/types/expected.hpp"

#include <optional>
#include <string>
#include <vector>

namespace troupe::folders {

constexpr std::string_view listing_head = "troupe-folder 1\n";
constexpr std::size_t listing_line_max = 352;         ///< bytes, with the longest name
constexpr std::size_t listing_size_max = 352U << 20U; ///< bytes; enough for entries_max of those lines
constexpr std::size_t levels_max = 64;                ///< folders within each other, with the outermost one
constexpr std::uint64_t entries_max = 1'000'000;
constexpr std::size_t entry_name_max = 255;  ///< bytes
constexpr std::size_t link_size_max = 4'095; ///< Bytes of a target, as in Linux.
constexpr std::size_t path_links_max = 16;   ///< A reader follows so many links on one path.

enum class store_kind : std::uint8_t { blocks, overlay };

/// The address of a file or folder in either store.
struct file_address {
  store_kind store = store_kind::blocks;
  digest hash{};

  std::string text() const;
  static std::optional<file_address> parse(std::string_view text);
  friend bool operator==(const file_address&, const file_address&) = default;
};

/// The ADDRESS or ADDRESS/PATH that an update of a feed points to, without a slash at its end.
std::optional<std::string> path_in_update(std::string_view content);

/// A link is stored like a file whose content is its target.
enum class entry_kind : std::uint8_t { file, program, folder, link };
std::string_view name_of(entry_kind kind);

struct entry {
  entry_kind kind = entry_kind::file;
  std::uint64_t size = 0; ///< bytes; for a folder those of its listing
  digest hash{};          ///< zeros if the file is empty, or not stored yet
  std::string name = {};

  bool is_folder() const { return kind == entry_kind::folder; }
  bool is_link() const { return kind == entry_kind::link; }
  friend bool operator==(const entry&, const entry&) = default;
};

/// The error completes the sentence "The name ..".
expected<void, explained> check_name(std::string_view name);

/// KIND SIZE ADDRESS NAME, and a newline.
std::string line_of(const entry& listed, store_kind store);
/// `line` has no newline. The address may be `-`.
expected<entry, explained> parse_line(std::string_view line, store_kind store);

/// Parses a line of a stored listing. Unlike parse_line(), it checks that the size fits the address and kind.
expected<entry, explained> parse_listed(std::string_view line, store_kind store);
unexpected<explained> invalid_listing(const std::string& why);
/// The error for an entry whose name is not behind that of the entry before it.
unexpected<explained> misplaced(const std::string& name);

/// Some entries of a listing, in its order.
struct listing_part {
  std::vector<entry> entries;
  std::uint64_t next = 0; ///< the byte of the listing at which the next entry begins, or its size
};
/// Parses up to `count` whole lines of `text`, which begins at the byte `first` of a listing with `size`
/// bytes.
expected<listing_part, explained> parse_part(std::string_view text, std::uint64_t first, std::uint64_t size,
                                             store_kind store, std::size_t count = SIZE_MAX);
/// Accepts only the one spelling of a listing, with safe names in the right order.
expected<std::vector<entry>, explained> parse_listing(std::string_view text, store_kind store);

/// The error for a folder that is over one of the limits, if it is.
expected<void, explained> check_limits(std::size_t levels, std::uint64_t entries);

/// The first name of a path, and the rest.
std::pair<std::string, std::string> split_path(std::string_view path);

} // namespace troupe::folders
