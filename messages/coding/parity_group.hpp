// SPDX-License-Identifier: BSD-3-Clause
// The chunks directly below an intermediate chunk: its children, and the parity chunks that can replace them
// (docs/protocols/chunks.md, "Parity"). Pure.
#pragma once

#include "messages/coding/chunk_kinds.hpp"

#include <bitset>

namespace troupe::chunks {

/// The contents of the parity chunks. `children`: their contents, each padded to chunk_size.
std::vector<bytes> parity_of(byte_view children, std::uint8_t parity);

class parity_group {
public:
  /// `parent` must have this shape. Without parity, nothing can be restored.
  parity_group(const tree_shape& shape, byte_view parent);

  const tree_shape& shape() const { return shape_; }
  /// The children, and then the parity chunks.
  const std::vector<digest>& addresses() const { return addresses_; }
  /// With its span. Empty if it has neither come nor been restored.
  const bytes& chunk_at(std::size_t index) const { return chunks_[index]; }
  /// It has not come, and may still do so.
  bool awaits(std::size_t index) const { return chunks_[index].empty() && !lost_[index]; }

  /// The address must have been checked. A chunk that does not fit its place counts as lost, and so does an
  /// empty one. Other addresses than those of the group are ignored.
  void add(const digest& address, byte_view chunk);

  bool can_restore() const { return present_ >= shape_.children(); }
  bool is_hopeless() const { return lost_.count() > shape_.parity; }

  /// Computes the missing children. Returns false if they have other addresses: the parity is false.
  bool restore_children();
  /// Likewise for the parity chunks, once all children are there. Also checks those that have come.
  bool restore_parity();

private:
  bool restore(std::size_t index, byte_view padded);

  tree_shape shape_;
  std::vector<digest> addresses_;
  std::vector<bytes> chunks_;
  std::bitset<chunk_branches> lost_;
  std::size_t present_ = 0;
};

} // namespace troupe::chunks
