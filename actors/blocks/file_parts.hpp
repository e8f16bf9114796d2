// SPDX-License-Identifier: BSD-3-Clause
// The parts of 1 MiB in which files are stored and sent, each with the proof that it belongs to its file
// (docs/protocols/blocks.md), and the errors of the block store. Any thread may use these functions.
#pragma once

#include "actors/store/segments/value_store.hpp"
#include "messages/codec/blocks_codec.hpp"

namespace troupe::blocks {

constexpr std::size_t part_level = 4;                             ///< a proof's level, see block_tree.hpp
constexpr std::size_t part_blocks = std::size_t{1} << part_level; ///< blocks in a part; the last has fewer
constexpr std::size_t part_size = part_blocks * block_size;       ///< bytes

inline std::uint32_t parts_in(const manifest& file) {
  return static_cast<std::uint32_t>((file.size + part_size - 1) / part_size);
}
inline std::uint64_t size_of_part(const manifest& file, std::uint64_t number) {
  return std::min<std::uint64_t>(part_size, file.size - number * part_size);
}

enum class blocks_errc : std::uint8_t {
  unknown_file = 1, ///< the store has no such manifest
  missing_part,     ///< the store has not got that part of the file yet
  damaged_block,    ///< a block has changed on the disk
  beyond_end,       ///< the file has no such part, or is shorter
  wrong_size,       ///< the part has more or fewer bytes than it should
  wrong_path,       ///< the proof has more or fewer hashes than it should
  wrong_tree,       ///< the proof is that of another file, another part, or other content
  too_long,         ///< the file is longer than file_size_max, or its name or type is too long
  quota_exceeded,
  no_space,
  store_failed,
  restarted, ///< the actor that owns the store has restarted, and the order is lost
  in_pinned_folder,
  invalid_folder,
  damaged_folder,
};
/// A one-line explanation.
const char* describe(blocks_errc code);

blocks_errc errc_of(store::store_errc why);
template <class T>
expected<T, blocks_errc> checked(expected<T, store::store_errc> from) {
  return std::move(from).map_error(errc_of);
}

/// The level of a part's proof in a file with so many blocks. Small files have fewer levels than a part.
std::size_t level_of_parts(std::uint64_t leaves);
/// Cuts a part into the blocks that have these hashes.
std::vector<store::value_store::value> blocks_of_part(byte_view data, const std::vector<digest>& hashes);

/// A part that was checked: it belongs to a file. Only check_part makes one.
class checked_part {
public:
  std::uint32_t number() const { return number_; }
  const file_part& what() const { return what_; }

private:
  friend expected<checked_part, blocks_errc> check_part(const manifest& of, std::uint64_t number,
                                                        file_part what);
  friend class library;
  checked_part(digest file, std::uint32_t number, file_part what, std::vector<digest> blocks)
    : file_(file), number_(number), what_(std::move(what)), blocks_(std::move(blocks)) {}

  digest file_; // the address of the file's manifest
  std::uint32_t number_;
  file_part what_;
  std::vector<digest> blocks_; // the hashes of the part's blocks
};

/// Hashes the part and checks its proof. This takes about 1 ms, and can be done on any thread.
expected<checked_part, blocks_errc> check_part(const manifest& of, std::uint64_t number, file_part what);

/// A file of one block, without name and type.
struct whole_entry {
  bytes content;
  digest block; ///< the hash of the content
};
/// Returns nothing unless `content` is the content of the file with that address. A caller that has computed
/// hash_block(content) already passes it as `hash`.
std::optional<whole_entry> check_whole_entry(const digest& file, byte_view content,
                                             const std::optional<digest>& hash = {});

/// A part of a new file, with the hashes of its blocks. Making it takes about 1 ms, and can be done on any
/// thread.
class new_part {
public:
  /// 1 to part_size bytes. Only the last part of a file can be shorter than part_size.
  explicit new_part(bytes content);

private:
  friend class file_writer;
  bytes content_;
  std::vector<digest> blocks_;
};

} // namespace troupe::blocks
