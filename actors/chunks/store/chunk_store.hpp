// SPDX-License-Identifier: BSD-3-Clause
// The chunks of a node, in bins by their proximity to the node's address (docs/protocols/chunks.md). Each
// chunk has a number in its bin. Numbers only grow, so that peers can ask for what is new. Most methods
// are orders of its actor (actors/store/files/orders_interface.hpp). Blocking. Single-threaded.
#pragma once

#include "actors/chunks/custody/custody_store.hpp"
#include "actors/chunks/store/chunk_intake.hpp"
#include "actors/chunks/store/group_check.hpp"
#include "actors/chunks/store/kept_files.hpp"
#include "actors/chunks/store/progress_table.hpp"
#include "actors/chunks/store/user_files.hpp"
#include "actors/store/files/upload_table.hpp"
#include "messages/coding/chunk_kinds.hpp"

namespace troupe::chunks {

/// Up to 16,384 chunks whose addresses have been checked.
struct chunk_batch {
  std::vector<store::value_store::value> chunks; ///< each has 8 bytes of span, then the content
  std::shared_ptr<const void> owner = nullptr;   ///< of their data
  bool is_bundle = false;                        ///< see group_traits
  std::vector<digest> claims = {};               ///< only for put(): one for each chunk, or none
};
/// What an upload is for. Zeros stand for nothing.
struct upload_purpose {
  digest claim = no_claim; ///< the claim that a peer has sent with its upload
  digest repair_of = {};   ///< the file whose lost chunks the upload has
  digest version_of = {};  ///< the own feed for which the file is put
};
/// What the actor `claims` has to know about the store.
struct claim_work {
  std::size_t untold = 0;     ///< endings of this node
  std::uint64_t refusals = 0; ///< see chunk_space
  bool is_crowded = false;
  friend bool operator==(const claim_work&, const claim_work&) = default;
};
/// What the other actors have to know about the store.
struct store_summary {
  /// Different for each store, and after damage. Numbers of another epoch mean nothing here.
  std::uint64_t epoch = 0;
  /// The highest chunk number in each bin, or 0 if there is none yet. A restart skips up to 65,536 numbers,
  /// so that those of chunks lost in a power cut are not used again.
  bin_numbers newest{};
  std::size_t depth = 0;     ///< as it was set last, also before a restart
  std::uint64_t losses = 0;  ///< grows when chunks are gone that peers may expect to be here
  std::uint64_t damaged = 0; ///< chunks that were found damaged since the store was opened
  std::uint64_t quota = 0;   ///< bytes
  custody::custody_state duties = {};
  friend bool operator==(const store_summary&, const store_summary&) = default;
};
struct store_state;
class chunk_store {
public:
  static constexpr const char* actor_name = "chunk-store";
  static constexpr std::size_t bins = bin_count;
  using ticket = store::upload_ticket;
  struct pinned_file {
    digest root;
    bool is_complete; ///< all of its chunks are pinned
    bool is_active;   ///< an upload is adding them now
    friend bool operator==(const pinned_file&, const pinned_file&) = default;
  };

  /// Opens the chunks in `values`, which has nothing else. `self`: the node's address in the overlay.
  /// `complete`: whether `values` was opened without lost or damaged data. If not, or if the store is new, it
  /// gets a new epoch from `random`. All addresses are added to `filter`; null: the store makes its own.
  /// `secrets` is that of own_claims.
  static store_result<std::shared_ptr<chunk_store>>
  open(std::shared_ptr<store::value_store> values, const digest& self, bool complete, std::uint64_t random,
       std::shared_ptr<address_filter> filter = nullptr, const secret_source& secrets = nullptr);

  // ---- reading
  /// With their spans. Empty ones are not stored, or have changed on the disk. Then they can be put again.
  store_result<std::vector<bytes>> read(const std::vector<digest>& addresses);
  /// Up to `count` chunks of a bin, from the number `first` to `last`; 0: to the latest one. If both are 0,
  /// it begins with the latest one.
  store_result<listed_chunks> list(std::size_t bin, std::uint64_t first, std::uint64_t last,
                                   std::size_t count);
  store_result<store_state> status();
  /// All files that were put or pinned here, or only this one if it is among them.
  store_result<std::vector<kept_file>> kept_files(const std::optional<digest>& only);
  store_result<upload_summary> describe_upload(const digest& address) {
    return groups_.describe_upload(address).map([&](upload_summary all) {
      all.claim = all.chunks > 0 ? all.claim : claims_.find(address);
      return all;
    });
  }
  store_result<listed_chunks> list_upload(const digest& address, std::uint64_t first, std::size_t count) {
    return groups_.list_upload(address, first, count);
  }
  store_result<store::check_report> check_some(const store::check_report& so_far) {
    return check_next_group(*values_, groups_, so_far);
  }
  store_summary summary() const;
  store_result<store_summary> describe() { return summary(); }
  store_result<claim_work> describe_claims() {
    return claim_work{claims_.untold(), space_.refusals(), space_.is_crowded()};
  }

  // ---- chunks of peers
  /// Which of these chunks are not stored intact. Fails if there is no room for them. The others become a
  /// part of the upload if there is one, and are otherwise listed under their claims (see chunk_intake).
  store_result<std::vector<bool>> find_missing(const std::vector<digest>& addresses, const ticket& upload,
                                               const std::vector<digest>& claims = {});
  store_result<> put(const chunk_batch& batch) { return intake_.put(batch.chunks, batch.claims); }
  /// What has come of a stream of a peer whose store has this epoch. Nothing counts from before a loss.
  /// `counted_on`: as in set_counted_on(), for this stream.
  store_result<stream_progress> find_progress(const digest& stream, std::uint64_t epoch,
                                              std::size_t counted_on = bins);
  store_result<> save_progress(const digest& stream, const stream_progress& progress) {
    return progress_.save(stream, progress);
  }
  /// The node is responsible for the bins from `depth` on, if it `serves` others at all.
  store_result<> set_depth(std::size_t depth, bool serves);
  /// It is also responsible for the bins from this one on, as a peer with a lower depth counts on it.
  store_result<> set_counted_on(std::size_t first_bin);
  /// Up to the numbers `copied`, a connected peer has all chunks of each bin. Up to `safe`, so many have them
  /// that they may be deleted here.
  store_result<> set_copies(const bin_numbers& copied, const bin_numbers& safe);
  /// While it lasts, the owner's files may replace safe chunks that this node is responsible for. Without
  /// one, begin_upload(), finish_upload() and end_pin() fail with `relied_on` instead, and can be repeated.
  store_result<> set_withdrawal(const withdrawal& current);

  // ---- uploads. Peers hear of their chunks, and room is made for them, only when they are finished. After
  // an error other than `relied_on`, an upload is undone
  /// Only if the disk has no room for `size` bytes, and deleting is enough, room is made at once. 0: unknown.
  store_result<> begin_upload(const ticket& upload, store::writer by, std::uint64_t size = 0);
  store_result<> add_to_upload(const ticket& upload, const chunk_batch& batch);
  /// Makes the file durable. It stays until remove(). Its chunks get new numbers, even if they were here. If
  /// `file` has only zeros, they are held for others, as those of a peer's upload must be. Returns the claim.
  store_result<digest> finish_upload(const ticket& upload, const digest& file,
                                     const upload_purpose& purpose = {});
  /// The chunks that were put with this file count as chunks of others from now on.
  store_result<> release(const digest& file) { return groups_.release(file); }
  /// A full node has taken the file. Nobody confirms the bins of a light node, so only this tells its list.
  store_result<> note_given(const digest& file) {
    groups_.note_given(file);
    return {};
  }
  /// Unpins the file, and deletes its chunks, except for those that the node has to hold for others, or that
  /// other files need. Returns whether the file was put or pinned here. Without `ends_claims`, the
  /// copies on other nodes stay for good.
  store_result<bool> remove(const digest& file, bool ends_claims = true) {
    return users_.remove(file, ends_claims);
  }

  // ---- pins
  /// Lists a file as pinned, which survives a restart, unless it is listed already. Returns how many of its
  /// chunks are pinned, from the first one on; 0 if all are.
  store_result<std::uint64_t> begin_pin(const digest& root, bool only_if_listed);
  /// Stores chunks, in the order of the file: `first` is how many are before them. Returns false if some of
  /// those are not pinned, because of an unpin(): then stop. A new file that does not fit is removed.
  store_result<bool> pin(const ticket& upload, const digest& root, std::uint64_t first,
                         const chunk_batch& batch);
  /// The file has `count` chunks. Returns false if not all of them are pinned, as above.
  store_result<bool> end_pin(const digest& root, std::uint64_t count);
  /// Its chunks count as those of others from now on, unless the file was also put here.
  store_result<> unpin(const digest& root) {
    return feed_pins_.unpin_file(root)
      .and_then([&] { return versions_.note_pin(root, false); })
      .and_then([this] { return sync(); });
  }

  // ---- own feeds

  store_result<std::uint64_t> latest_update(const digest& feed) { return groups_.latest_update(feed); }
  /// Pins an update. It is durable before anybody can read it. Returns false if its number is taken.
  store_result<bool> add_update(const feed_update& update);

  // These parts take their own orders.
  explicit operator feed_table&() { return feeds_; }
  explicit operator pinned_feeds&() { return feed_pins_; }
  explicit operator group_table&() { return groups_; }
  explicit operator own_claims&() { return claims_; }
  explicit operator site_versions&() { return versions_; }
  explicit operator user_files&() { return users_; }
  explicit operator custody::custody_store&() { return custody_; }

  // ---- upkeep
  /// See chunk_space::collect_garbage. Returns the bytes that it has freed.
  store_result<std::uint64_t> collect_garbage(bool all);
  /// Returns whether there may be more to free. It is always thorough if the disk is nearly full.
  store_result<bool> free_space(bool thoroughly) {
    return values_->compact(thoroughly || values_->room(store::writer::peer) == 0);
  }
  store_result<> sync() { return ledger_.sync(); }
  store_result<> sync_all() { return ledger_.sync(store::sync_scope::all); }
  void settle();
  store_result<bool> tidy(std::uint64_t wall_ms);
  std::string broken_invariant() { return broken_invariant_of(*values_, groups_, ledger_.newest()); }

private:
  using role = group_table::role;
  using place = group_table::place;
  struct open_upload {
    store::writer by;
    std::vector<std::pair<digest, std::size_t>> groups = {}; ///< their ids, and how many chunks they have
    std::uint64_t bytes = 0;                                 ///< that it has added to the store
    group_traits traits = {};
  };

  chunk_store(std::shared_ptr<store::value_store> values, const digest& self,
              std::shared_ptr<address_filter> filter, const secret_source& secrets);

  store_result<> load(std::uint64_t random);
  store_result<> add(const chunk_batch& batch, group_table::group as, open_upload* upload = nullptr);
  store_result<> add_pinned(const feed_update& update);
  store_result<> add_held(std::vector<store::value_store::value> chunks, const digest& claim);
  store_result<> drop_pin(const digest& root);
  store_result<> publish(open_upload& upload, const digest& file, const digest& claim);
  store_result<std::uint64_t> excess_with(std::vector<digest> groups, const open_upload* finishing);
  store_result<bool> give_up_pin(const digest& root, store::store_errc why);

  std::shared_ptr<store::value_store> values_;
  std::shared_ptr<address_filter> filter_;
  digest self_;
  bin_ledger ledger_{*values_};
  group_table groups_{*values_};
  chunk_space space_{*values_, groups_, ledger_};
  chunk_intake intake_;
  own_claims claims_;
  site_versions versions_{
    *values_,
    {std::bind_front(&user_files::is_in_use, &users_), [this](const digest& file) { return remove(file); },
     std::bind_front(&own_claims::end, &claims_), std::bind_front(&own_claims::reclaim, &claims_)}};
  pinned_feeds feed_pins_{*values_,
                          groups_,
                          {std::bind_front(&chunk_store::add_pinned, this), [this] { return sync(); },
                           std::bind_front(&chunk_store::drop_pin, this)}};
  feed_table feeds_{*values_, groups_, feed_pins_};
  user_files users_{{*values_, ledger_, groups_, space_, claims_, versions_, feed_pins_, feeds_}};
  progress_table progress_{*values_};
  custody::custody_store custody_{*values_, ledger_};
  store::upload_table<open_upload> uploads_;
  std::uint64_t damage_told_ = 0; // value_store::forgotten() when a loss was noted for it
};

/// What this node has stored.
struct store_state {
  std::uint64_t chunks;
  std::uint64_t used;    ///< bytes
  std::uint64_t quota;   ///< bytes
  std::uint64_t deleted; ///< chunks, to make room
  /// About how many chunks no connected peer has. Keep a full node running until this is 0. It means nothing
  /// on a light node: there, put() waits until a full node has the file.
  std::uint64_t only_here;
  std::vector<chunk_store::pinned_file> pinned;
};

} // namespace troupe::chunks
