// SPDX-License-Identifier: BSD-3-Clause
// Cuts a folder's listing into pages. The lines are sorted by name, so a binary search finds an entry by
// reading only a few pages. Pure. See docs/protocols/folders.md, "Finding an entry".
#pragma once

#include "messages/codec/folder_listing.hpp"

namespace troupe::folders {

/// Page n holds the lines that begin in the n-th 32 KiB of a listing. Only the last page can be empty.
class listing_page {
public:
  static constexpr std::uint64_t stretch = 32'768;

  /// The bytes that parse() needs, if the listing has them. They include the newline before the first line,
  /// and the end of the last one.
  static std::uint64_t first_byte(std::uint64_t number) { return number == 0 ? 0 : (number * stretch) - 1; }
  static constexpr std::size_t bytes_needed = stretch + 512;
  static std::uint64_t count_in(std::uint64_t listing_size) { return (listing_size + stretch - 1) / stretch; }

  /// Checks the names and their order. Addresses take long to decode, so only find() looks at them.
  static expected<listing_page, explained> parse(std::string_view text, std::uint64_t number);

  /// Whether an entry of this name would be on an earlier page, or on a later one.
  bool begins_after(std::string_view name) const { return lines_.empty() || name < name_in(lines_.front()); }
  bool ends_before(std::string_view name) const { return !lines_.empty() && name_in(lines_.back()) < name; }
  expected<std::optional<entry>, explained> find(std::string_view name, store_kind store) const;

private:
  /// Offsets in `text_`.
  struct line {
    std::size_t start;
    std::size_t name;
    std::size_t end;
  };
  std::string_view name_in(const line& at) const {
    return std::string_view{text_}.substr(at.name, at.end - at.name);
  }

  std::string text_;
  std::vector<line> lines_;
};

/// A binary search for one name over the pages of a listing.
class page_search {
public:
  page_search(std::string name, std::uint64_t listing_size)
    : name_(std::move(name)), end_(listing_page::count_in(listing_size)) {}

  /// Whether the listing is known to lack the name.
  bool is_over() const { return first_ == end_; }
  std::string why_absent() const;
  /// The page that take() needs next.
  std::uint64_t page() const { return first_ + ((end_ - first_) / 2); }
  expected<std::optional<entry>, explained> take(const listing_page& read, store_kind store);

private:
  std::string name_;
  std::uint64_t first_ = 0;
  std::uint64_t end_;
};

} // namespace troupe::folders
