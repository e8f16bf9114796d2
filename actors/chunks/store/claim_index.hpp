// SPDX-License-Identifier: BSD-3-Clause
// Tells whether a chunk is listed under a claim already. The lists are on the disk, so the index keeps short
// hashes of those that were asked about. A part of the chunk store. Blocking. Single-threaded.
#pragma once

#include "actors/chunks/store/group_table.hpp"
#include "actors/runtime/hash_map.hpp"
#include "messages/crypto/short_hash.hpp"

namespace troupe::chunks {

class claim_index {
public:
  /// The index begins anew beyond so many lists, or so many hashes more than twice the chunks of the store.
  static constexpr std::size_t lists_max = 65'536;
  static constexpr std::size_t spare_hashes_max = 1'000'000;

  /// `secret` keeps peers from making two chunks with one short hash.
  claim_index(const store::value_store& values, group_table& groups, const digest& secret);

  store_result<bool> lists(const digest& claim, std::size_t bin, const digest& address);

private:
  struct bin_list {
    hash_set<std::uint64_t> hashes;
    std::uint64_t read_to = 0; ///< the first number of the last group that was read
    std::uint64_t edition = 0; ///< see claimed_groups
  };

  const store::value_store& values_;
  group_table& groups_;
  short_hash_key key_{};
  std::map<std::pair<digest, std::size_t>, bin_list> lists_; ///< by claim and bin
  std::size_t hashes_ = 0;
};

} // namespace troupe::chunks
