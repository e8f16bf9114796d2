// SPDX-License-Identifier: BSD-3-Clause
// Computes the root of the tree over the content of a file, of either kind, without keeping the tree. Pure.
#pragma once

#include "messages/coding/file_tree.hpp"
#include "messages/crypto/sha256.hpp"

#include <array>
#include <cstdint>

namespace troupe::cli {

class content_root {
public:
  explicit content_root(bool in_overlay, std::uint8_t parity = 0)
    : in_overlay_(in_overlay), chunks_{[](const digest&, const bytes&) {}, parity} {}

  /// The next bytes, in pieces of any size.
  void add(byte_view more);
  /// Only a file of the overlay may be empty. Nothing may be added afterwards.
  digest finish();
  /// In place of finish(): the hash by which a folder lists the file.
  digest finish_entry();
  /// Adds the start of an open file. Returns false if that cannot be read.
  bool add_from(int file, std::uint64_t size);

private:
  void end_block();

  bool in_overlay_;
  chunks::file_splitter chunks_;
  bytes block_;              ///< the last one so far
  std::uint64_t before_ = 0; ///< blocks before it
  /// The proof of that block: for each level the full tree to its left, or zeros if there is none.
  std::array<digest, 64> path_{};
};

} // namespace troupe::cli
