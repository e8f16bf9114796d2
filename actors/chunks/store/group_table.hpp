// SPDX-License-Identifier: BSD-3-Clause
// The groups of a chunk store, and its pins. A group lists chunks of one bin that have consecutive numbers,
// and says why the node has them. A chunk can be in several groups, and is deleted with the last of them.
// Each group is a collection of the value store (docs/protocols/chunks.md, "On the disk"). Blocking.
// Single-threaded.
#pragma once

#include "actors/store/check_report.hpp"
#include "actors/store/segments/value_store.hpp"

#include <array>
#include <map>
#include <set>

namespace troupe::chunks {

template <class T = void>
using store_result = expected<T, store::store_errc>;

constexpr std::size_t bin_count = 17; ///< the last bin also has all closer chunks
/// A number for each bin.
using bin_numbers = std::array<std::uint64_t, bin_count>;

/// The first byte of the id of a collection.
enum collection_kind : std::uint8_t { state_kind = 1, group_kind, progress_kind, pin_kind };

struct listed_chunks {
  std::vector<digest> addresses; ///< by number, ascending
  std::uint64_t first, last;     ///< all chunks with these numbers are listed, or are gone
  std::uint64_t newest = 0;      ///< of the bin
};

class group_table {
public:
  static constexpr std::size_t chunks_max = 1'024; ///< in a group
  enum class role : std::uint8_t {
    held = 0,   ///< for other nodes
    own = 2,    ///< of a file that was put here
    pinned = 3, ///< of a pinned file
  };
  using place = std::pair<std::size_t, std::uint64_t>; ///< the bin, and the first number
  struct group {
    digest id;
    std::uint64_t last; ///< number; too large if the release 01d6d71 has written the group
    role use = role::held;
    digest file = {};      ///< if it is own or pinned
    std::uint64_t age = 0; ///< the order in which the groups of all bins were added
  };

  static constexpr auto all_chunks = ~std::uint64_t{0};
  struct pin {
    std::uint64_t chunks = 0;              ///< so many are pinned, from the first one on, or all_chunks
    std::weak_ptr<const void> upload = {}; ///< that adds more
    bool was_complete = false;             ///< at some time; if it is not now, it has lost chunks
  };

  explicit group_table(store::value_store& values) : values_(values) {}

  /// Makes the id of a group's collection from its bin and a number. No two places have the same id.
  static digest id_for(const place& number);
  /// Takes the groups and pins among the collections.
  void load(const std::vector<store::value_store::collection_entry>& collections);
  /// Adds a group whose collection has its chunks, or changes one.
  store_result<> save(const place& at, group changed);
  store_result<> change_use(const place& at, role use);
  store_result<> remove(const place& at);

  /// Empty if the list of the group is damaged.
  store_result<std::vector<digest>> chunks_of(const group& which);
  /// Lists at most `count` chunks of a bin whose numbers are from `first` to `last`.
  store_result<listed_chunks> list(std::size_t bin, std::uint64_t first, std::uint64_t last,
                                   std::size_t count);
  /// The groups of a file that have this role.
  std::vector<place> of_file(const digest& file, role use) const;
  const std::map<place, group>& all() const { return groups_; }
  const std::map<digest, std::set<place>>& by_file() const { return files_; }
  /// About how many chunks of these groups have numbers above `copied`.
  std::uint64_t count_above(const bin_numbers& copied, const std::optional<digest>& only_of = {}) const;
  /// The highest number of the file in each bin. Fails with record_damaged if it has lost a chunk.
  store_result<bin_numbers> last_numbers(const digest& file);
  /// Reads the chunks of the next group, and forgets those that are damaged.
  store_result<store::check_report> check_some(store::check_report report);

  const std::map<digest, pin>& pins() const { return pins_; }
  store_result<> save_pin(const digest& root, std::uint64_t chunks);
  void note_pinner(const digest& root, std::weak_ptr<const void> upload) {
    pins_.at(root).upload = std::move(upload);
  }
  /// Call it before the groups change, so that the file never counts as complete without some of them.
  store_result<> drop_pin(const digest& root);
  /// If there is new damage, or `in_any_case`: files that have lost chunks are pinned from the start again.
  store_result<> check_pins(bool in_any_case = false);

private:
  void remember(const place& at, const group& which);
  void forget(const place& at);

  store::value_store& values_;
  std::map<place, group> groups_;
  std::map<digest, std::set<place>> files_;
  std::map<digest, pin> pins_;
  std::uint64_t added_ = 0;
  std::uint64_t pins_checked_ = 0; // value_store::forgotten() then
};

} // namespace troupe::chunks
