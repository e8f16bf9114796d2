// SPDX-License-Identifier: BSD-3-Clause
// Decides what a store takes of the chunks that peers offer. A chunk that is here already is listed again
// under each further claim, so that it stays until the last of them has ended (docs/protocols/chunks.md,
// "Claims"). A part of the chunk store. Blocking. Single-threaded.
#pragma once

#include "actors/chunks/store/address_filter.hpp"
#include "actors/chunks/store/chunk_space.hpp"
#include "actors/chunks/store/claim_index.hpp"

namespace troupe::chunks {

class chunk_intake {
public:
  using value = store::value_store::value;
  /// Adds held groups under a claim.
  using adder = std::function<store_result<>(std::vector<value>, const digest& claim)>;
  struct store_parts {
    store::value_store& values;
    const address_filter& filter;
    group_table& groups;
    chunk_space& space;
  };

  chunk_intake(const store_parts& of, const digest& self, const digest& secret, adder add)
    : of_(of), self_(self), index_(of.values, of.groups, secret), add_(std::move(add)) {}

  // `claims` has one claim for each chunk. If it is empty, the chunks have none.

  /// `missing` says which of the offered chunks the store lacks. Returns those that it wants.
  store_result<std::vector<bool>> consider(std::span<const digest> offered, std::span<const digest> claims,
                                           std::vector<bool> missing);
  /// After an error, some of the chunks may be stored.
  store_result<> put(std::span<const value> chunks, std::span<const digest> claims);
  /// Makes room for one chunk, so that a full store refuses an offer before the peer sends its chunks.
  store_result<> make_room_before(std::span<const digest> offered, const std::vector<bool>& wanted);
  /// The bytes that have to fit into the quota. A full store still takes an ending that frees room in it.
  std::uint64_t room_for(std::span<const value> chunks) const;

private:
  using by_claim = std::map<digest, std::vector<value>>;

  store_result<bool> needs_listing(const digest& address, const digest& claim);
  store_result<> add_all(by_claim&& chunks);

  store_parts of_;
  digest self_;
  claim_index index_;
  adder add_;
};

} // namespace troupe::chunks
