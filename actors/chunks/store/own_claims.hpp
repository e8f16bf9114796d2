// SPDX-License-Identifier: BSD-3-Clause
// The claims that this node holds on the files that were put or pinned here, with their secrets
// (docs/protocols/chunks.md, "Claims"). A part of the chunk store. Blocking. Single-threaded.
#pragma once

#include "actors/chunks/store/bin_ledger.hpp"

#include <functional>

namespace troupe::chunks {

/// Makes secrets that nobody else can guess.
using secret_source = std::function<digest()>;

class own_claims {
public:
  static constexpr std::size_t announced_max = 256; ///< in one order

  /// `store_ending` stores a chunk for peers to get. Without `secrets`, the node's files get no claims.
  own_claims(store::value_store& values, group_table& groups, bin_ledger& ledger, secret_source secrets,
             std::function<store_result<>(const store::value_store::value&)> store_ending)
    : values_(values), groups_(groups), ledger_(ledger), secrets_(std::move(secrets)),
      store_ending_(std::move(store_ending)) {}

  void load(const std::vector<store::value_store::collection_entry>& collections);
  /// Returns the claim for new groups of the file, which it may have to make.
  store_result<digest> renew(const digest& file);
  /// One of the claims on the file, or no_claim.
  digest find(const digest& file) const;
  bool has(const digest& file) const { return live_.contains(file); }
  /// Ends all claims on the file. If the disk has no room for the endings, announce() stores them later.
  void end(const digest& file);
  /// The claims on the file can never be ended afterwards.
  store_result<> forget(const digest& file);
  /// Whether some of the file's groups are under a claim that has ended.
  bool has_lapsed(const digest& file) const;
  /// A store from a backup can keep a file whose claim has ended since. Such a file needs a new claim, as no
  /// peer takes its chunks otherwise. Call the first method with each ending, and the second between orders.
  void note_ending(const digest& claim);
  void renew_lapsed();
  std::size_t untold() const { return ended_.size(); }

  // ---- orders

  /// Puts all groups of the file under a claim of this run, as an earlier claim may have ended.
  store_result<> reclaim(const digest& file);
  /// Stores the endings that no other node may have yet, and returns their addresses.
  store_result<std::vector<digest>> announce();
  /// The ending is on its way to other nodes, so its record is no longer needed.
  store_result<> note_told(const digest& claim);

private:
  struct live_claims {
    std::vector<digest> secrets;
    bool is_fresh = false; ///< The last secret is from this run of the node.
  };

  /// `file` has only zeros for a claim that has ended.
  store_result<> save(const digest& secret, const digest& file);
  store_result<> save_ending(const digest& secret);

  store::value_store& values_;
  group_table& groups_;
  bin_ledger& ledger_;
  secret_source secrets_;
  std::function<store_result<>(const store::value_store::value&)> store_ending_;
  std::map<digest, live_claims> live_; ///< by file
  std::map<digest, digest> ended_;     ///< the secrets by their claims
  std::set<digest> lapsed_;            ///< the files that wait for renew_lapsed()
};

} // namespace troupe::chunks
