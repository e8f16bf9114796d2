// SPDX-License-Identifier: BSD-3-Clause
#include "messages/coding/chunk_kinds.hpp"

#include "messages/codec/chunks_codec.hpp"
#include "messages/codec/packed.hpp"
#include "messages/codec/signing.hpp"

#include <algorithm>

namespace troupe::chunks {
namespace {

constexpr std::uint64_t size_bits = (std::uint64_t{1} << 56U) - 1;
constexpr std::uint64_t copy_marker = std::uint64_t{0x80} << 56U; // plus the number of the copy
constexpr std::uint64_t update_marker = std::uint64_t{0x81} << 56U;
constexpr std::size_t update_head_size = span_size + 2 * sizeof(digest) + 8 + sizeof(signature);

digest address_of_copy(const digest& root, std::uint8_t number) {
  return sha256({as_bytes("root"), root, byte_view{&number, 1}});
}

std::optional<digest> address_in_file(byte_view chunk) {
  const auto shape = checked_shape(chunk);
  // Zeros at its end could turn a chunk with parity into one of a giant file, with the same address.
  if (!shape || shape->size > size_bits)
    return std::nullopt;
  return address_of(shape->span(), chunk.subspan(span_size));
}

} // namespace

std::optional<digest> checked_address(byte_view chunk) {
  const auto marker = unpacker{chunk}.u64();
  if (marker - copy_marker < root_copies) {
    const auto root = address_in_file(root_in_copy(chunk));
    return root ? std::optional{address_of_copy(*root, chunk.front())} : std::nullopt;
  }
  if (marker != update_marker)
    return address_in_file(chunk);
  const auto update = decode_update(chunk);
  if (!update || !public_key::from_ed25519(update->owner).verify(update->signed_digest(), update->seal))
    return std::nullopt;
  return address_of_update(update->feed(), update->number);
}

bool is_of_other_kind(byte_view chunk) {
  return unpacker{chunk}.u64() > size_bits;
}

bytes make_chunk(std::uint64_t span, byte_view content) {
  bytes chunk;
  chunk.reserve(span_size + content.size());
  for (std::size_t i = 0; i < span_size; ++i)
    chunk.push_back(static_cast<std::uint8_t>(span >> (8 * i)));
  chunk.insert(chunk.end(), content.begin(), content.end());
  return chunk;
}

// ---- chunks of files

std::uint64_t tree_shape::child_size() const {
  const auto branches = chunk_branches - parity;
  std::uint64_t each = chunk_size;
  while (each <= (size - 1) / branches)
    each *= branches;
  return each;
}

tree_shape tree_shape::child(std::size_t index) const {
  const auto below = index < children() ? std::min(child_size(), size - index * child_size()) : chunk_size;
  return {below, below > chunk_size ? parity : std::uint8_t{0}};
}

std::optional<tree_shape> checked_shape(byte_view chunk) {
  const auto span = unpacker{chunk}.u64();
  const auto fits = [&](const tree_shape& shape) { return chunk.size() == span_size + shape.content_size(); };
  const tree_shape coded{span & size_bits, static_cast<std::uint8_t>(span >> 56U)};
  if (coded.parity <= parity_max && !coded.is_data() && fits(coded))
    return coded;
  const bool is_marker = span - copy_marker < root_copies || span == update_marker;
  return !is_marker && fits({span}) ? std::optional{tree_shape{span}} : std::nullopt;
}

// ---- copies of the root

std::vector<digest> addresses_of_copies(const digest& root) {
  std::vector<digest> addresses(root_copies);
  for (std::uint8_t number = 0; number < root_copies; ++number)
    addresses[number] = address_of_copy(root, number);
  return addresses;
}

bytes copy_of_root(byte_view root, std::uint8_t number) {
  return make_chunk(copy_marker + number, root);
}

byte_view root_in_copy(byte_view copy) {
  return copy.subspan(span_size);
}

// ---- updates

/// Like all chunks, an update is valid in every network.
digest feed_update::signed_digest() const {
  return signing_digest("troupe/feed/update/v1", "",
                        packer{}.raw(feed()).u64(number).raw(as_bytes(content)).take());
}

digest address_of_update(const digest& feed, std::uint64_t number) {
  return sha256(packer{}.raw(as_bytes("feed")).raw(feed).u64(number).take());
}

bytes encode_update(const feed_update& update) {
  packer fields;
  fields.u64(update_marker).raw(update.owner).raw(update.topic).u64(update.number).raw(update.seal);
  return fields.raw(as_bytes(update.content)).take();
}

std::optional<feed_update> decode_update(byte_view chunk) {
  unpacker fields{chunk};
  if (chunk.size() < update_head_size || chunk.size() > update_head_size + update_content_max ||
      fields.u64() != update_marker)
    return std::nullopt;
  feed_update update;
  std::ranges::copy(fields.raw(sizeof(digest)), update.owner.begin());
  std::ranges::copy(fields.raw(sizeof(digest)), update.topic.begin());
  update.number = fields.u64();
  std::ranges::copy(fields.raw(sizeof(signature)), update.seal.begin());
  update.content = as_text(chunk.subspan(update_head_size));
  return update.number > 0 ? std::optional{std::move(update)} : std::nullopt;
}

} // namespace troupe::chunks
