// SPDX-License-Identifier: BSD-3-Clause
// Answers questions about a value store by counting which parts refer to which values. It changes nothing.
// Called by value_store, which describes the results. Blocking. Single-threaded.
#pragma once

#include "actors/store/segments/segment_usage.hpp"

namespace troupe::store {

class value_audit {
public:
  value_audit(value_log& log, value_index& index) : log_(log), index_(index) {}

  /// How many of these collections, from the first on, have to be removed to free at least `size` bytes.
  /// Fails with quota_exceeded if all are not enough.
  expected<std::size_t, store_errc> count_to_free(std::span<const digest> collections, std::uint64_t size);
  /// The bytes that would be freed if these collections were removed.
  expected<std::uint64_t, store_errc> bytes_only_in(std::span<const digest> collections);
  std::string broken_invariant(const segment_usage& usage);

private:
  struct removal {
    std::size_t count;   ///< of collections
    std::uint64_t freed; ///< bytes
  };
  /// What removing collections would free, from the first on, until that is at least `enough`.
  expected<removal, store_errc> try_removing(std::span<const digest> collections, std::uint64_t enough);
  /// Nothing if the record of the part is damaged.
  expected<std::optional<part_record>, store_errc> read_part(const digest& collection, std::uint32_t number);
  expected<std::string, store_errc> check_places(const segment_usage& usage);
  expected<std::string, store_errc> check_references();

  value_log& log_;
  value_index& index_;
};

} // namespace troupe::store
