// SPDX-License-Identifier: BSD-3-Clause
// Which chunks a policy covers. The insurer, the challenger and the judge all use this code, so an insurer is
// never blamed for a chunk that it did not see. Pure.
#pragma once

#include "messages/codec/custody_records.hpp"
#include "messages/types/random_stream.hpp"

#include <memory>
#include <set>

namespace troupe::chunks::custody {

struct insured_chunk {
  enum class kind : std::uint8_t {
    data,  ///< its parent says that nothing is below it
    tree,  ///< a root or an intermediate chunk
    index, ///< a chunk of the index of a folder, whose data are the addresses of roots
  };
  digest address{};
  kind is = kind::tree;
  std::uint64_t samples = 0; ///< to take below it; 0: all
  std::shared_ptr<const std::vector<bytes>> parents =
    std::make_shared<std::vector<bytes>>(); ///< from the root down
};

/// Whether `content`, with its span, belongs at the address.
bool is_chunk_at(const digest& address, byte_view content);

/// Whether `parents` lead from the file or the index of the policy down to the address.
bool is_covered(const policy_terms& terms, const std::vector<bytes>& parents, const digest& address);

/// Visits the chunks from the roots down.
class insured_walk {
public:
  static constexpr std::size_t depth_max = 20; ///< parents; no real file in a folder has so many
  static constexpr std::size_t seen_max =
    250'000; ///< chunks that are remembered, so that repeats are left out

  /// `samples`: only so many random data chunks, and those above them. 0: all.
  explicit insured_walk(const policy_terms& terms, std::uint64_t samples = 0, std::uint64_t seed = 0);

  /// Nothing until descend() finds more.
  std::optional<insured_chunk> next();
  /// `content` must have been checked. Returns false if the tree is too deep, or is no file.
  bool descend(const insured_chunk& parent, const bytes& content);

private:
  std::vector<insured_chunk> waiting_;
  std::set<std::pair<digest, insured_chunk::kind>> seen_;
  random_stream random_;
};

} // namespace troupe::chunks::custody
