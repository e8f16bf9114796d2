// SPDX-License-Identifier: BSD-3-Clause
#include "actors/blocks/file_parts.hpp"

#include "messages/coding/block_tree.hpp"
#include "messages/crypto/sha256_pair.hpp"

#include <algorithm>

namespace troupe::blocks {
namespace {

std::vector<digest> hashes_in(byte_view data) {
  std::vector<digest> made;
  for (; data.size() >= 2 * block_size; data = data.subspan(2 * block_size))
    for (const auto& hash : sha256_pair(data.first(block_size), data.subspan(block_size, block_size)))
      made.push_back(hash);
  for (; !data.empty(); data = data.subspan(std::min(data.size(), block_size)))
    made.push_back(hash_block(data.first(std::min(data.size(), block_size))));
  return made;
}

} // namespace

blocks_errc errc_of(store::store_errc why) {
  return why == store::store_errc::quota_exceeded ? blocks_errc::quota_exceeded
         : why == store::store_errc::no_space     ? blocks_errc::no_space
                                                  : blocks_errc::store_failed;
}

std::vector<store::value_store::value> blocks_of_part(byte_view data, const std::vector<digest>& hashes) {
  std::vector<store::value_store::value> made;
  for (const auto& one : hashes) {
    const auto block = data.first(std::min(data.size(), block_size));
    made.push_back({one, block});
    data = data.subspan(block.size());
  }
  return made;
}

std::size_t level_of_parts(std::uint64_t leaves) {
  return std::min(part_level, tree_depth(leaves));
}

const char* describe(blocks_errc code) {
  constexpr std::array texts{"this node has nothing of this file",
                             "a part of the file is missing",
                             "a block of the file is damaged on the disk",
                             "the file is shorter",
                             "the part of the file has the wrong size",
                             "the proof has the wrong length",
                             "the proof is for something else",
                             "the file, its name or its type is too long",
                             "the quota for files is used up (delete some, or raise blocks.quota_mb; without "
                             "--data it is at most 1 GiB)",
                             "no space is left on the disk",
                             "the disk refused a read or a write",
                             "a part of the node has restarted: try again",
                             "a pinned folder needs this file (remove or unpin that folder)",
                             "a listing of the folder is invalid, or the folder is over a limit",
                             "another pinned folder may need the same files, but lacks a listing (`troupe "
                             "ls` shows what is incomplete: pin or remove that first)"};
  static_assert(texts.size() == static_cast<std::size_t>(blocks_errc::damaged_folder));
  return texts.at(static_cast<std::size_t>(code) - 1);
}

expected<checked_part, blocks_errc> check_part(const manifest& of, std::uint64_t number, file_part what) {
  const auto leaves = of.blocks();
  if (number >= parts_in(of))
    return unexpected(blocks_errc::beyond_end);
  if (what.data.size() != size_of_part(of, number))
    return unexpected(blocks_errc::wrong_size);
  const auto level = level_of_parts(leaves);
  if (what.path.size() != tree_depth(leaves) - level)
    return unexpected(blocks_errc::wrong_path);
  auto hashes = hashes_in(what.data);
  if (root_of_range(hashes, level, number * part_blocks, leaves, what.path) != of.tree)
    return unexpected(blocks_errc::wrong_tree);
  return checked_part{id_of(of).hash, static_cast<std::uint32_t>(number), std::move(what), std::move(hashes)};
}

std::optional<whole_entry> check_whole_entry(const digest& file, byte_view content,
                                             const std::optional<digest>& hash) {
  if (content.empty() || content.size() > block_size)
    return std::nullopt;
  const auto block = hash ? *hash : hash_block(content);
  if (id_of({block_tree{std::vector{block}}.root(), content.size()}).hash != file)
    return std::nullopt;
  return whole_entry{to_bytes(content), block};
}

new_part::new_part(bytes content) : content_(std::move(content)), blocks_(hashes_in(content_)) {}

} // namespace troupe::blocks
