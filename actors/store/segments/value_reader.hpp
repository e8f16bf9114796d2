// SPDX-License-Identifier: BSD-3-Clause
// Reads the values of a value store: it finds their places in the index, and their data in the log.
// It changes nothing. value_store describes the results. Blocking. Single-threaded.
#pragma once

#include "actors/store/segments/value_index.hpp"

namespace troupe::store {

class value_reader {
public:
  value_reader(value_log& log, value_index& index) : log_(log), index_(index) {}

  expected<std::optional<bytes>, store_errc> read(const digest& key, std::size_t from, std::size_t size);
  expected<bytes, store_errc> read_all(std::span<const digest> keys, std::size_t spacing);
  /// Fails with record_damaged if the record of the part is damaged.
  expected<std::optional<part_record>, store_errc> part(const digest& collection, std::uint32_t number);
  expected<std::optional<value_index::collection_entry>, store_errc> find(const digest& id) {
    return index_.find_collection(id);
  }

private:
  value_log& log_;
  value_index& index_;
};

} // namespace troupe::store
