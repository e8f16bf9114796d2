// SPDX-License-Identifier: BSD-3-Clause
// The groups of a chunk store, and its pins. A group lists chunks of one bin that have consecutive numbers,
// and says why the node has them. A chunk can be in several groups, and is deleted with the last of them.
// Each group is a collection of the value store (docs/protocols/chunks.md, "On the disk"). Blocking.
// Single-threaded.
#pragma once

#include "actors/store/files/check_report.hpp"
#include "actors/store/segments/value_store.hpp"
#include "messages/coding/upload_claim.hpp"

#include <array>
#include <deque>
#include <map>
#include <set>

namespace troupe::chunks {

template <class T = void>
using store_result = expected<T, store::store_errc>;

constexpr std::size_t bin_count = 17; ///< the last bin also has all closer chunks
/// A number for each bin.
using bin_numbers = std::array<std::uint64_t, bin_count>;

/// The first byte of the id of a collection.
enum collection_kind : std::uint8_t {
  state_kind = 1,
  group_kind,
  progress_kind,
  pin_kind,
  log_kind,
  hold_kind,
  receipt_kind,
  cheat_kind,
  horizon_kind,
  feed_kind,
  feed_pin_kind,
  unconfirmed_kind,
  own_claim_kind,
  version_kind
};

/// Makes the id of the collection of this kind that belongs to a feed.
inline digest id_about(const digest& feed, collection_kind kind) {
  auto id = sha256(feed);
  id[0] = kind;
  return id;
}

struct listed_chunks {
  std::vector<digest> addresses;   ///< by number, ascending
  std::uint64_t first, last;       ///< all chunks with these numbers are listed, or are gone
  std::uint64_t newest = 0;        ///< the highest number in the bin
  std::vector<digest> claims = {}; ///< one for each chunk of a bin
};

/// What peers need to get the chunks of a group.
struct group_traits {
  bool is_bundle = false;       ///< they were put as more than the tree of one file, such as a folder
  bool has_other_kinds = false; ///< see is_of_other_kind

  /// The stream of a file has them all.
  bool is_plain() const { return !is_bundle && !has_other_kinds; }
  void add(const group_traits& other) {
    is_bundle |= other.is_bundle;
    has_other_kinds |= other.has_other_kinds;
  }
  friend bool operator==(const group_traits&, const group_traits&) = default;
};

/// The chunks that were put under one address.
struct upload_summary {
  bin_numbers last = {}; ///< their highest number in each bin
  std::uint64_t chunks = 0;
  group_traits traits = {};
  digest claim = no_claim;
  friend bool operator==(const upload_summary&, const upload_summary&) = default;
};

class group_table {
public:
  static constexpr std::size_t chunks_max = 1'024;   ///< in a group
  static constexpr std::size_t released_max = 1'024; ///< uploads, as many as can wait for copies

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
    group_traits traits = {};
    std::uint64_t update =
      0; ///< not 0: its chunk is this update of the own or pinned feed `file`, and stays pinned
    bool is_given = false; ///< A light node has given it to a full one. This is not saved.
    digest claim = no_claim;
  };
  struct claimed_groups {
    std::set<place> places;
    bin_numbers editions{}; ///< That of a bin changes whenever a group in it is changed or removed.
    bool has_ended = false;
  };

  static constexpr auto all_chunks = ~std::uint64_t{0};
  struct pin {
    std::uint64_t chunks = 0;              ///< so many are pinned, from the first one on, or all_chunks
    std::weak_ptr<const void> upload = {}; ///< that adds more
    bool was_complete = false;             ///< at some time; if it is not now, it has lost chunks
    bool is_for_feeds = false; ///< Only pinned feeds want the file, so the pin ends when they move on.
  };

  explicit group_table(store::value_store& values) : values_(values) {}

  /// Makes the id of a group's collection from its bin and a number. No two places have the same id.
  static digest id_for(const place& number);
  /// Takes the groups and pins among the collections.
  void load(const std::vector<store::value_store::collection_entry>& collections);
  /// Adds a group whose collection has its chunks, or changes one.
  store_result<> save(const place& at, group changed);
  store_result<> change_use(const place& at, role use);
  /// Gives a group another claim, and new numbers from `first` on, so that peers are offered its chunks
  /// again.
  store_result<> renumber(const place& at, std::uint64_t first, const digest& claim);
  store_result<> remove(const place& at);

  /// Empty if the list of the group is damaged.
  store_result<std::vector<digest>> chunks_of(const place& at);
  /// Whether the group is an own one whose list was found damaged. Peers confirm its numbers without getting
  /// its chunks, so it must never count as copied.
  bool is_unlisted(const place& at) const {
    return unlisted_.contains(at) && groups_.at(at).use == role::own;
  }
  /// Lists at most `count` chunks of a bin whose numbers are from `first` to `last`, without those whose
  /// claim has ended.
  store_result<listed_chunks> list(std::size_t bin, std::uint64_t first, std::uint64_t last,
                                   std::size_t count);
  /// The groups of a file that have this role.
  std::vector<place> of_file(const digest& file, role use) const;
  bool is_bundle(const digest& file) const;
  const std::map<place, group>& all() const { return groups_; }
  const std::map<digest, std::set<place>>& by_file() const { return files_; }
  /// About how many chunks of these groups have numbers above `copied`.
  std::uint64_t count_above(const bin_numbers& copied, const std::optional<digest>& only_of = {}) const;
  /// Fails with record_damaged if the upload has lost a chunk.
  store_result<upload_summary> describe_upload(const digest& address);
  /// Up to `count` of its chunks, which are numbered from 1 on. `newest` is the number of all.
  store_result<listed_chunks> list_upload(const digest& address, std::uint64_t first, std::size_t count);
  /// Its chunks count as those of others from now on. They can still be listed for a while.
  store_result<> release(const digest& address);
  void note_given(const digest& file);
  /// Of an own or pinned feed, or 0.
  std::uint64_t latest_update(const digest& feed) const;
  /// The group that keeps this update, or null.
  const group* find_update(const digest& feed, std::uint64_t number) const;
  /// The updates of the feed count as chunks of others from now on.
  store_result<> release_updates(const digest& feed);
  /// The ids of the own and pinned feeds, each with the number of its latest update.
  std::vector<std::pair<digest, std::uint64_t>> kept_feeds() const;

  const std::map<digest, claimed_groups>& by_claim() const { return claims_; }
  bool has_ended(const digest& claim);
  /// Call it with each chunk that was stored, as that may end a claim.
  void note_stored(const store::value_store::value& chunk);
  /// Whether the group is only held for a claim that has ended.
  bool is_unwanted(const group& which) const {
    return which.use == role::held && claims_.at(which.claim).has_ended;
  }
  /// Whether a group that was put or pinned with the file has no claim.
  bool has_unclaimed(const digest& file) const;
  /// Up to `count` claims of held groups that have not ended, in ascending order from behind `after`.
  store_result<std::vector<digest>> live_claims(const digest& after, std::size_t count);
  /// How many addresses all groups have together.
  std::uint64_t listed() const { return addresses_; }

  const std::map<digest, pin>& pins() const { return pins_; }
  /// Without `is_for_feeds`, the pin keeps its mark.
  store_result<> save_pin(const digest& root, std::uint64_t chunks, std::optional<bool> is_for_feeds = {});
  void note_pinner(const digest& root, std::weak_ptr<const void> upload) {
    pins_.at(root).upload = std::move(upload);
  }
  /// Call it before the groups change, so that the file never counts as complete without some of them.
  store_result<> drop_pin(const digest& root);
  /// Drops the pin, and gives its groups another role.
  store_result<> unpin(const digest& root);
  /// If there is new damage, or `in_any_case`: files that have lost chunks are pinned from the start again.
  store_result<> check_pins(bool in_any_case = false);

private:
  void remember(const place& at, const group& which);
  void forget(const place& at);
  std::vector<place> of_upload(const digest& address);

  store::value_store& values_;
  std::map<place, group> groups_;
  std::map<digest, std::set<place>> files_;
  std::map<digest, claimed_groups> claims_;
  std::uint64_t editions_ = 0;
  std::uint64_t addresses_ = 0;
  std::map<digest, pin> pins_;
  std::set<place> unlisted_;
  std::map<digest, std::map<std::uint64_t, place>> feeds_;
  std::deque<std::pair<digest, std::vector<place>>> released_; // the latest first
  // The upload that was listed last: its groups, by the number of their last chunk.
  std::pair<digest, std::map<std::uint64_t, place>> listed_;
  std::uint64_t added_ = 0;
  std::uint64_t pins_checked_ = 0; // value_store::forgotten() then
};

} // namespace troupe::chunks
