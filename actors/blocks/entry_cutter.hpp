// SPDX-License-Identifier: BSD-3-Clause
// Cuts the files and listings of a new folder into blocks. Small files share a batch, and so one write to the
// store. Pure.
#pragma once

#include "messages/codec/manifest.hpp"
#include "messages/coding/block_tree.hpp"
#include "messages/crypto/sha256_pair.hpp"

#include <functional>
#include <utility>
#include <vector>

namespace troupe::blocks {

struct new_entries {
  struct file {
    std::uint64_t size = 0;
    std::vector<digest> leaves = {};
  };
  bytes content;
  std::vector<std::pair<digest, std::size_t>> blocks; ///< in `content`, with their sizes
  std::vector<file> files;                            ///< that are complete with these blocks
};

class entry_cutter {
public:
  explicit entry_cutter(std::function<void(new_entries)> take) : take_(std::move(take)) {}

  void add(byte_view more) {
    while (!more.empty()) {
      const auto some = more.first(std::min<std::size_t>(more.size(), block_size - file_.size % block_size));
      batch_.content.reserve(batch_bytes + block_size);
      batch_.content.insert(batch_.content.end(), some.begin(), some.end());
      more = more.subspan(some.size());
      file_.size += some.size();
      if (file_.size % block_size == 0)
        end_block(block_size);
    }
  }
  /// Ends a file, which must not be empty, and returns the hash of its manifest.
  digest finish() {
    if (file_.size % block_size != 0)
      end_block(file_.size % block_size);
    return end_file();
  }
  /// Does add() and finish() for files that are shorter than a block, and hashes them side by side.
  std::vector<digest> add_small(std::span<const byte_view> contents) {
    auto hashes = sha256_padded(contents, block_size);
    for (std::size_t i = 0; i < contents.size(); ++i) {
      add(contents[i]);
      end_block(contents[i].size(), hashes[i]);
      hashes[i] = end_file();
    }
    return hashes;
  }
  /// Passes on the last batch.
  void flush() { take_(std::exchange(batch_, {})); }

private:
  static constexpr std::size_t batch_bytes = 1U << 20U;
  static constexpr std::size_t batch_blocks = 1'024;

  digest end_file() {
    const auto& file = batch_.files.emplace_back(std::exchange(file_, {}));
    return id_of({block_tree{file.leaves}.root(), file.size}).hash;
  }
  void end_block(std::size_t size) { end_block(size, hash_block(byte_view{batch_.content}.last(size))); }
  void end_block(std::size_t size, const digest& hash) {
    batch_.blocks.emplace_back(file_.leaves.emplace_back(hash), size);
    if (batch_.content.size() >= batch_bytes || batch_.blocks.size() == batch_blocks)
      flush();
  }

  std::function<void(new_entries)> take_;
  new_entries batch_;
  new_entries::file file_;
};

} // namespace troupe::blocks
