// SPDX-License-Identifier: BSD-3-Clause
// How far a node has got with the streams of its peers. It is saved in the same log as the chunks, so it
// never promises more than what survives a crash. Blocking. Single-threaded.
#pragma once

#include "actors/chunks/store/group_table.hpp"
#include "actors/chunks/sync/intervals.hpp"

namespace troupe::chunks {

struct stream_progress {
  std::uint64_t epoch = 0;  ///< of the peer's store
  std::uint64_t losses = 0; ///< those of this store when the stream began; after another one it means nothing
  intervals done{1};
};

class progress_table {
public:
  static constexpr std::size_t streams_max = 4'096; ///< only the latest ones are kept

  explicit progress_table(store::value_store& values) : values_(values) {}
  void load(const digest& id) { saved_at_.emplace(id, 0); }
  store_result<std::optional<stream_progress>> find(const digest& stream);
  store_result<> save(const digest& stream, const stream_progress& progress);

private:
  store::value_store& values_;
  std::map<digest, std::uint64_t> saved_at_; // the order in which they were saved
  std::uint64_t saves_ = 0;
};

} // namespace troupe::chunks
