// SPDX-License-Identifier: BSD-3-Clause
// The chunks of a node, in bins by their proximity to the node's address (docs/protocols/chunks.md). Each
// chunk has a number in its bin. Numbers only grow, so that peers can ask for what is new. If there is no
// room, chunks that belong on other nodes are deleted first, the farthest ones before the others, and then
// the oldest ones. Pinned ones stay, those of uploads that have not ended yet, and uploaded ones that no
// other node has. Blocking. Single-threaded.
#pragma once

#include "actors/chunks/address_filter.hpp"
#include "actors/chunks/intervals.hpp"
#include "actors/store/segments/value_store.hpp"

#include <algorithm>
#include <array>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <numeric>
#include <set>

namespace troupe::chunks {

class chunk_store {
public:
  static constexpr std::size_t bins = 17;          ///< the last one also has all closer chunks
  static constexpr std::size_t found_max = 16'384; ///< see work_for()
  struct item {
    digest address;
    byte_view data; ///< 8 bytes of span, then the content
  };

  /// Opens the chunks in `in`, which has nothing else. `self`: the node's address in the overlay. `complete`:
  /// whether `in` was opened without lost or damaged data. If not, or if the store is new, it gets a new
  /// epoch from `random`.
  static expected<std::shared_ptr<chunk_store>, store::store_errc>
  open(std::shared_ptr<store::value_store> in, const digest& self, bool complete, std::uint64_t random);

  /// Stores up to 16,384 chunks, whose addresses must have been checked. Leaves out those that are stored
  /// already. Fails with quota_exceeded if there is no room although everything that may be deleted was.
  /// After other errors, some of the chunks may be stored.
  expected<void, store::store_errc> put(std::span<const item> chunks);
  /// With its span. Nothing if it is not stored, or has changed on the disk. Then it can be put again.
  expected<std::optional<bytes>, store::store_errc> read(const digest& address);
  expected<std::vector<bool>, store::store_errc> has(std::span<const digest> addresses);
  std::shared_ptr<const address_filter> filter() const { return filter_; }

  struct listed {
    std::vector<digest> addresses; ///< by number, ascending
    /// All chunks up to this number are listed, or are gone. Continue with the next one. `first` - 1: there
    /// is no chunk with the number `first` yet, so wait until the bin grows.
    std::uint64_t last;
  };
  /// Up to `count` chunks of a bin, with numbers from `first` to `last`, which may not exist yet.
  expected<listed, store::store_errc> list(std::size_t bin, std::uint64_t first, std::uint64_t last,
                                           std::size_t count);
  /// The number of the latest chunk in each bin; 0: none yet. It is up to 65,536 larger after a restart, so
  /// that no number is used again if the latest chunks were lost in a power cut.
  const std::array<std::uint64_t, bins>& newest() const { return newest_; }
  /// Different for each store, and after damage. Numbers of another epoch mean nothing here.
  std::uint64_t epoch() const { return epoch_; }

  /// The node is not responsible for chunks in bins below the depth. If some were deleted, and it becomes
  /// responsible for their bin, earlier progress is not found any more. So set the depth before you look for
  /// progress, and only to a steady_depth: one that is too low for a moment costs all of it.
  void set_depth(std::size_t depth);
  /// As it was set last, also before a restart.
  std::size_t depth() const { return depth_; }

  /// The next calls are for this upload; for none if it is null. Chunks that it has put, or found with has(),
  /// are not deleted as long as it exists. So either the whole file is stored in the end, or put() has
  /// failed. To save memory, only `found_max` found chunks are remembered at a time. Then they are put into
  /// new groups, which gives them new numbers, like pinned ones.
  void work_for(std::weak_ptr<const void> upload) { upload_ = std::move(upload); }
  /// The upload has all chunks of this file here. They are not deleted before another node has them, also
  /// after a restart if sync() follows.
  expected<void, store::store_errc> keep_uploaded(const digest& file);
  /// The chunks of this file may be deleted although no other node may have them. Those that other files need
  /// stay. Returns whether keep_uploaded() was called for it.
  expected<bool, store::store_errc> release_uploaded(const digest& file);

  // ---- pins (chunk_store_pins.cpp)
  struct pinned_file {
    digest root;
    bool is_complete; ///< all of its chunks are pinned
    bool is_active;   ///< an upload is adding them now
    friend bool operator==(const pinned_file&, const pinned_file&) = default;
  };
  /// Lists a file as pinned, which survives a restart. pin() then adds its chunks, and end_pin() completes
  /// it. Does nothing if the file is listed already.
  expected<void, store::store_errc> begin_pin(const digest& root);
  /// These chunks are not deleted before unpin(root). They must come in the order of the file: `first` is how
  /// many are before them. Returns false if some of those are not pinned, because of an unpin(): then stop.
  /// Chunks that are not stored are left out. Newly pinned ones get new numbers, so they are offered to peers
  /// once more. An upload that pins must pin all chunks that it finds, as it forgets here which these were.
  expected<bool, store::store_errc> pin(const digest& root, std::uint64_t first,
                                        std::span<const digest> chunks);
  /// The file has `count` chunks. Returns false if not all of them are pinned, as above.
  expected<bool, store::store_errc> end_pin(const digest& root, std::uint64_t count);
  expected<void, store::store_errc> unpin(const digest& root);
  /// A user does not need this file any more: unpins and releases it. Returns whether anything kept it here.
  expected<bool, store::store_errc> let_go(const digest& file);
  /// How many chunks of a file are pinned, from the first one on. 0 if all are, as it is not known how many.
  std::uint64_t pinned_chunks(const digest& root) const;
  /// Unpins a file that does not fit, so that a part of it does not take the space. Complete ones stay.
  expected<void, store::store_errc> give_up_pin(const digest& root);
  std::vector<pinned_file> pinned() const;

  // ---- what this node has got from others
  struct progress {
    std::uint64_t epoch = 0; ///< of the peer's store
    intervals done{1};
  };
  /// What has come of a peer's stream. Nothing if this is unknown, or if chunks may have been lost since
  /// then.
  expected<std::optional<progress>, store::store_errc> find_progress(const digest& of);
  /// Saved in the same log as the chunks, so it never promises more than what survives a crash. Only the
  /// latest 4,096 streams are kept.
  expected<void, store::store_errc> save_progress(const digest& of, const progress& what);

  // ---- what others have got from this node
  /// A peer has stored all chunks of a bin up to this number.
  void note_copies(std::size_t bin, std::uint64_t last) {
    last = std::min(last, newest_.at(bin));
    has_new_copies_ |= last > copied_[bin];
    copied_[bin] = std::max(copied_[bin], last);
  }
  /// About how many chunks are on no other node yet. After a restart there may be more, until peers have
  /// told.
  std::uint64_t only_here() const {
    const auto numbers = std::transform_reduce(newest_.begin(), newest_.end(), copied_.begin(),
                                               std::uint64_t{}, std::plus{}, std::minus{});
    return std::min(numbers, size()); // some numbers have no chunk any more
  }

  expected<void, store::store_errc> sync(store::sync_scope what = store::sync_scope::all);
  /// Calls back once everything that was stored before is durable, within the next sync() that succeeds. So
  /// many can share one. `is_safe`: false if the disk has lost some chunks. Only the latest 4,096 are kept.
  void when_synced(std::function<void(bool is_safe)> done);
  bool is_awaited() const { return !awaiting_.empty(); } ///< somebody waits for a sync
  /// Frees space on the disk. Returns whether there may be more to free.
  expected<bool, store::store_errc> compact() { return in_->compact(); }
  std::uint64_t size() const { return in_->size(); }   ///< chunks
  std::uint64_t used() const { return in_->used(); }   ///< bytes
  std::uint64_t quota() const { return in_->quota(); } ///< bytes
  std::uint64_t deleted() const { return deleted_; }   ///< chunks, to make room

private:
  using result = expected<void, store::store_errc>;
  /// Everything is in collections of the value store. The first byte of an id says what the collection is.
  enum kind : std::uint8_t {
    state_kind = 1, ///< the epoch, what is known about the bins, and the depth
    /// Chunks that were put together, in one part. The id has the bin and the number of the first chunk. The
    /// content is the root of the file that pins them, or that was uploaded with them, and then also the
    /// number of the last chunk.
    group_kind,
    progress_kind, ///< what has come of one stream
    pin_kind,      ///< how much of a file is pinned
  };
  using binned = std::array<std::vector<store::value_store::value>, bins>;
  struct stored_group {
    bool is_pinned;
    std::weak_ptr<const void> upload; ///< that needs some of its chunks
    std::uint64_t last;               ///< of its numbers; may be too large after a restart
    std::optional<digest> file = {};  ///< see keep_uploaded()
    std::uint64_t order = 0;          ///< in which they were added, in all bins
  };
  struct pin_state {
    std::vector<digest> groups = {};
    std::uint64_t chunks = 0;              ///< so many are pinned, from the first one on
    std::weak_ptr<const void> upload = {}; ///< that adds more
  };

  chunk_store(std::shared_ptr<store::value_store> in, const digest& self) : in_(std::move(in)), self_(self) {}

  result load();
  void estimate_order();
  result save();
  result forget_progress();
  static digest group_id(std::size_t bin, std::uint64_t first);
  static digest pin_id(digest root);
  static digest progress_id(const digest& of);
  expected<bool, store::store_errc> is_stored(const digest& address) {
    return filter_->may_have(address) ? in_->has(address) : false;
  }
  expected<binned, store::store_errc> select(std::span<const item> from, bool stored);
  result add_missing(std::span<const item> chunks);
  result add(const binned& what, const std::optional<digest>& root);
  result add_again(std::span<const digest> chunks, const std::optional<digest>& root);
  result reserve(const binned& next);
  bool is_copied(const digest& id, const stored_group& which) const;
  bool is_needed(const digest& id, stored_group& which);
  result make_room(std::uint64_t enough);
  void forget_tail(std::size_t bin);
  void load_pin(byte_view from);
  result save_pin(const digest& root, pin_state& how, std::uint64_t chunks);
  result check_pins();

  std::shared_ptr<store::value_store> in_;
  std::shared_ptr<address_filter> filter_ = std::make_shared<address_filter>(in_->quota() / chunk_size);
  digest self_;
  std::uint64_t epoch_ = 0;
  std::array<std::uint64_t, bins> newest_{};
  std::array<std::uint64_t, bins> copied_{};   // numbers up to these are on other nodes, too
  bool has_new_copies_ = false;                // since the last sync
  std::uint64_t pins_checked_at_ = 0;          // value_store::forgotten() then
  std::array<std::uint64_t, bins> reserved_{}; // numbers up to these are never used again after a restart
  // When chunks were last deleted from each bin while the node was not responsible for it. Each such event is
  // one later than all before.
  std::array<std::uint64_t, bins> losses_{};
  std::map<digest, stored_group> groups_;
  std::uint64_t additions_ = 0;              // of groups
  std::uint64_t disk_full_at_ = 0;           // additions_ when chunks were last deleted for a full disk
  std::map<digest, pin_state> pins_;         // by root
  std::map<digest, std::uint64_t> progress_; // the order in which it was saved
  std::uint64_t saves_ = 0;
  std::size_t depth_ = 0;
  std::uint64_t deleted_ = 0;
  std::deque<std::function<void(bool)>> awaiting_; // see when_synced()
  std::weak_ptr<const void> upload_;               // see work_for()
  // For each running upload: chunks of its file that were stored before. They must not be deleted meanwhile.
  std::map<std::weak_ptr<const void>, std::set<digest>, std::owner_less<>> found_;
};

} // namespace troupe::chunks
