// SPDX-License-Identifier: BSD-3-Clause
#include "actors/blocks/part_reader.hpp"

#include "messages/codec/blocks_codec.hpp"
#include "messages/coding/block_tree.hpp"

namespace troupe::blocks {

expected<declared_file, blocks_errc> find_declared(store::value_reader& from, const content_id& id) {
  const auto known = checked(from.find(id.hash));
  if (!known)
    return unexpected(known.error());
  const auto about = *known ? decode_manifest((*known)->content) : std::nullopt;
  if (!about || id.kind != content::manifest)
    return unexpected(blocks_errc::unknown_file);
  return declared_file{*about, (*known)->expires_ms};
}

namespace {

expected<file_part, blocks_errc> read_part_within(store::value_reader& from, const content_id& id,
                                                  std::uint64_t number, std::uint64_t file_bytes_max) {
  const auto failure = [](store::store_errc why) {
    return unexpected(why == store::store_errc::record_damaged ? blocks_errc::damaged_block : errc_of(why));
  };
  const auto known = find_declared(from, id);
  if (!known)
    return unexpected(known.error());
  if (known->about.size > file_bytes_max)
    return unexpected(blocks_errc::too_long);
  if (number * part_size >= known->about.size)
    return unexpected(blocks_errc::beyond_end);
  const auto stored = from.part(id.hash, static_cast<std::uint32_t>(number));
  if (!stored)
    return failure(stored.error());
  if (!*stored)
    return unexpected(blocks_errc::missing_part);
  std::vector<digest> keys;
  for (const auto& entry : (*stored)->entries)
    keys.push_back(entry.key);
  // The last block is stored without its padding, perhaps as a block of another file.
  auto data = from.read_all(keys, block_size);
  if (!data)
    return failure(data.error());
  data->resize(size_of_part(known->about, number));
  return file_part{std::move(*data), path_in((*stored)->about)};
}

} // namespace

expected<file_part, blocks_errc> read_stored_part(store::value_reader& from, const content_id& id,
                                                  std::uint64_t number) {
  return read_part_within(from, id, number, UINT64_MAX);
}

expected<file_part, blocks_errc> read_small_file(store::value_reader& from, const content_id& id) {
  return read_part_within(from, id, 0, piece_size);
}

part_prefix as_prefix(file_part whole) {
  const bool is_short = whole.data.size() < part_size;
  return {std::move(whole.data), is_short};
}

expected<part_prefix, blocks_errc> read_part_at(store::value_reader& from, const content_id& id,
                                                std::uint64_t offset) {
  return read_stored_part(from, id, offset / part_size).map(as_prefix);
}

} // namespace troupe::blocks
