// SPDX-License-Identifier: BSD-3-Clause
// The structs in this file have the layout of version 1 of LMDB's data format, which uses the machine's byte
// order and word size.
#include "actors/store/lmdb/page_check.hpp"

#include "actors/store/posix_file.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>
#include <iterator>
#include <optional>
#include <utility>

namespace troupe::store::lmdb {
namespace {

struct page_head {
  std::size_t number;
  std::uint16_t unused;
  std::uint16_t kind;
  // The offsets of the nodes end at `lower`, and the nodes begin at `upper`. An overflow page has its number
  // of pages in the place of both.
  std::uint16_t lower;
  std::uint16_t upper;
};
constexpr std::uint16_t branch_page = 1;
constexpr std::uint16_t leaf_page = 2;
constexpr std::uint16_t overflow_page = 4;

struct node_head {
  std::uint32_t size;  ///< That of the value in a leaf. In a branch, the low bits of the child's number.
  std::uint16_t flags; ///< In a branch, the high bits of the child's number.
  std::uint16_t key_size;
};
constexpr std::uint16_t has_overflow_value = 1;
constexpr std::uint16_t has_database_value = 2;

struct tree_head {
  std::uint32_t page_size; ///< Only in the tree of the free pages.
  std::uint16_t flags;
  std::uint16_t depth;
  std::array<std::size_t, 4> counts;
  std::size_t root;
};
constexpr std::uint16_t has_integer_keys = 8;

/// The first two pages have one each, and the later transaction counts.
struct meta_page {
  page_head head;
  std::uint32_t magic;
  std::uint32_t version;
  std::size_t address;
  std::size_t map_size;
  tree_head free_pages;
  tree_head databases;
  std::size_t last_page;
  std::size_t transaction;
};

/// Returns zeros if `from` is too short.
template <class Struct>
Struct struct_in(byte_view from, std::size_t offset = 0) {
  Struct found{};
  if (offset <= from.size() && sizeof found <= from.size() - offset)
    std::memcpy(&found, from.data() + offset, sizeof found);
  return found;
}

class page_check {
public:
  enum class tree_kind : std::uint8_t { free_pages, databases, records };

  page_check(int file, const std::function<bool(byte_view, byte_view)>& is_valid)
    : file_(file), is_valid_(&is_valid) {}

  /// Returns the later one of the two meta pages, unless they are damaged.
  std::optional<meta_page> check_head() {
    constexpr std::size_t page_size_min = 512;
    // A commit of another process can tear a read, but hardly two of them in the same way.
    bytes head;
    for (auto again = read_head(); again != head; again = read_head())
      head = again;
    const auto first = struct_in<meta_page>(head);
    const auto second = struct_in<meta_page>(head, sizeof(meta_page));
    const auto& latest = second.transaction > first.transaction ? second : first;
    const bool is_new = latest.transaction == 0 && first.last_page == 1 && second.last_page == 1;
    if (!std::has_single_bit(page_size_) || page_size_ < page_size_min || latest.version != 1 ||
        second.free_pages.page_size != page_size_ || first.transaction % 2 != 0 ||
        (!is_new && std::min(first.transaction, second.transaction) + 1 != latest.transaction))
      return std::nullopt;
    return latest;
  }

  /// `main` says what the unnamed database has.
  bool check_all(tree_kind main) {
    const auto latest = check_head();
    if (!latest)
      return false;
    last_page_ = latest->last_page;
    if (!check_tree(latest->free_pages, tree_kind::free_pages) || !check_tree(latest->databases, main))
      return false;
    std::ranges::sort(seen_);
    return seen_.size() + 1 == last_page_ && std::ranges::adjacent_find(seen_) == seen_.end();
  }

private:
  struct node {
    node_head head;
    byte_view key;
    byte_view value;
  };
  /// All keys of a page must be at least `from`, and below `until`.
  struct key_range {
    std::optional<byte_view> from = std::nullopt;
    std::optional<byte_view> until = std::nullopt;
  };

  /// Returns nothing unless the file has all these bytes.
  bytes read(std::size_t offset, std::size_t size) const {
    bytes content(offset + size <= file_size_ ? size : 0);
    if (::pread(file_, content.data(), content.size(), static_cast<off_t>(offset)) != std::ssize(content))
      content.clear();
    return content;
  }

  /// Returns both meta pages, and notes the sizes of a page and of the file.
  bytes read_head() {
    file_size_ = static_cast<std::size_t>(std::max<off_t>(::lseek(file_, 0, SEEK_END), 0));
    auto both = read(0, sizeof(meta_page));
    page_size_ = struct_in<meta_page>(both).free_pages.page_size;
    std::ranges::copy(read(page_size_, sizeof(meta_page)), std::back_inserter(both));
    return both;
  }

  bool note_page(std::size_t number) {
    seen_.push_back(number);
    return number >= 2 && number <= last_page_ && seen_.size() < last_page_;
  }

  static bool is_before(byte_view left, byte_view right, tree_kind in) {
    return in == tree_kind::free_pages ? struct_in<std::size_t>(left) < struct_in<std::size_t>(right)
                                       : std::ranges::lexicographical_compare(left, right);
  }

  /// Returns no node unless the nodes fill the end of the page without a gap or an overlap.
  static std::vector<node> nodes_of(byte_view page) {
    const auto head = struct_in<page_head>(page);
    std::vector<node> nodes;
    std::vector<std::pair<std::size_t, std::size_t>> extents;
    for (auto at = sizeof head; at < head.lower; at += sizeof(std::uint16_t)) {
      const std::size_t offset = struct_in<std::uint16_t>(page, at);
      const auto found = struct_in<node_head>(page, offset);
      const std::size_t value_size = head.kind == branch_page            ? 0
                                     : found.flags == has_overflow_value ? sizeof(std::size_t)
                                                                         : found.size;
      const auto key_at = offset + sizeof found;
      const auto end = key_at + found.key_size + value_size;
      if (end > page.size())
        return {};
      nodes.push_back(
        {found, page.subspan(key_at, found.key_size), page.subspan(end - value_size, value_size)});
      extents.emplace_back(offset, end + end % 2);
    }
    std::ranges::sort(extents);
    std::size_t next = head.upper;
    for (const auto& [begin, end] : extents)
      if (std::exchange(next, end) != begin)
        return {};
    return next == page.size() && head.lower <= head.upper && head.lower % 2 == 0 ? nodes
                                                                                  : std::vector<node>{};
  }

  bool check_tree(const tree_head& tree, tree_kind kind) {
    constexpr std::size_t depth_max = 32;
    return tree.flags == (kind == tree_kind::free_pages ? has_integer_keys : 0) && tree.depth <= depth_max &&
           (tree.depth == 0 ? tree.root == SIZE_MAX : check_page(tree.root, tree.depth, kind, {}));
  }

  bool check_page(std::size_t number, std::size_t height, tree_kind kind, key_range range) {
    const auto page = note_page(number) ? read(number * page_size_, page_size_) : bytes{};
    const auto head = struct_in<page_head>(page);
    const auto nodes = nodes_of(page);
    if (head.number != number || head.kind != (height > 1 ? branch_page : leaf_page) || nodes.empty())
      return false;
    for (std::size_t i = 0; i < nodes.size(); ++i) {
      // The first key of a branch has no meaning.
      const auto from = height > 1 && i == 0 ? range.from : nodes[i].key;
      const auto until = i + 1 < nodes.size() ? nodes[i + 1].key : range.until;
      if (from &&
          ((range.from && is_before(*from, *range.from, kind)) || (until && !is_before(*from, *until, kind))))
        return false;
      const auto child =
        static_cast<std::size_t>(std::uint64_t{nodes[i].head.flags} << 32U | nodes[i].head.size);
      if (!(height > 1 ? check_page(child, height - 1, kind, {from, until}) : check_record(nodes[i], kind)))
        return false;
    }
    return true;
  }

  bool check_record(const node& record, tree_kind kind) {
    if (kind == tree_kind::databases)
      return record.head.flags == has_database_value && record.value.size() == sizeof(tree_head) &&
             check_tree(struct_in<tree_head>(record.value), tree_kind::records);
    const auto check_value = [&](byte_view value) {
      return kind == tree_kind::records ? (*is_valid_)(record.key, value)
                                        : record.key.size() == sizeof(std::size_t) && check_free_list(value);
    };
    if (record.head.flags != has_overflow_value)
      return record.head.flags == 0 && check_value(record.value);
    const auto first = struct_in<std::size_t>(record.value);
    const auto pages =
      note_page(first) ? read(first * page_size_, sizeof(page_head) + record.head.size) : bytes{};
    const auto head = struct_in<page_head>(pages);
    const std::size_t count = struct_in<std::uint32_t>(pages, offsetof(page_head, lower));
    for (std::size_t i = 1; i < count; ++i)
      if (!note_page(first + i))
        return false;
    return head.number == first && head.kind == overflow_page && pages.size() <= count * page_size_ &&
           check_value(byte_view{pages}.subspan(sizeof head));
  }

  /// The list has its length, and then the numbers of the pages.
  bool check_free_list(byte_view list) {
    const auto count = struct_in<std::size_t>(list);
    bool is_valid = count < list.size() / sizeof count;
    for (std::size_t i = 1; is_valid && i <= count; ++i)
      is_valid = note_page(struct_in<std::size_t>(list, i * sizeof count));
    return is_valid;
  }

  int file_;
  const std::function<bool(byte_view, byte_view)>* is_valid_;
  std::size_t file_size_ = 0;
  std::size_t page_size_ = 0;
  std::size_t last_page_ = 0;
  std::vector<std::size_t> seen_; // The numbers of the pages that are in a tree or free.
};

} // namespace

bool is_intact(const std::filesystem::path& file,
               const std::function<bool(byte_view key, byte_view value)>& is_valid) {
  const auto opened = open_file(file, O_RDONLY);
  return opened && page_check{opened->get(), is_valid}.check_all(page_check::tree_kind::databases);
}

bool has_intact_head(const std::filesystem::path& file) {
  const auto opened = open_file(file, O_RDONLY);
  return opened && page_check{opened->get(), nullptr}.check_head();
}

bool has_intact_pages(const std::filesystem::path& file) {
  const auto opened = open_file(file, O_RDONLY);
  return opened && page_check{opened->get(), [](byte_view, byte_view) { return true; }}.check_all(
                     page_check::tree_kind::records);
}

} // namespace troupe::store::lmdb
