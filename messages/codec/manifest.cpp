// SPDX-License-Identifier: BSD-3-Clause
#include "messages/codec/manifest.hpp"

#include "messages/codec/protobuf.hpp"
#include "messages/codec/utf8.hpp"

#include <algorithm>
#include <array>

namespace troupe::blocks {
namespace {

using protozero::pbf_reader;
using protozero::pbf_writer;

constexpr protozero::pbf_tag_type header_field = 1;
// Of the header:
constexpr protozero::pbf_tag_type tree_field = 1;
constexpr protozero::pbf_tag_type block_size_field = 2;
constexpr protozero::pbf_tag_type size_field = 3;
constexpr protozero::pbf_tag_type codec_field = 4;
constexpr protozero::pbf_tag_type hash_field = 5;
constexpr protozero::pbf_tag_type version_field = 6;
constexpr protozero::pbf_tag_type name_field = 8;
constexpr protozero::pbf_tag_type type_field = 9;

constexpr std::uint32_t sha256_multihash = 0x12;
constexpr std::uint32_t version_one = 2; // the value of CIDv1 in Codex's enumeration

} // namespace

bytes encode(const manifest& what) {
  std::string header;
  pbf_writer fields{header};
  add_bytes(fields, tree_field, content_id{content::tree, what.tree}.binary());
  fields.add_uint32(block_size_field, block_size);
  fields.add_uint64(size_field, what.size);
  fields.add_uint32(codec_field, static_cast<std::uint32_t>(content::block));
  fields.add_uint32(hash_field, sha256_multihash);
  fields.add_uint32(version_field, version_one);
  if (!what.name.empty())
    fields.add_string(name_field, what.name);
  if (!what.type.empty())
    fields.add_string(type_field, what.type);
  std::string made;
  pbf_writer{made}.add_message(header_field, header);
  return to_bytes(as_bytes(made));
}

std::optional<manifest> decode_manifest(byte_view encoded) {
  if (encoded.size() > manifest_size_max)
    return std::nullopt;
  byte_view header;
  if (!for_each_field(encoded, [&](pbf_reader& reader) {
        if (reader.tag() != header_field || reader.wire_type() != protozero::pbf_wire_type::length_delimited)
          return reader.skip();
        header = troupe::view_of(reader);
      }))
    return std::nullopt;
  manifest made;
  std::optional<content_id> tree;
  // Another block size, codec, hash or version, or erasure coding, needs another program.
  std::array<std::uint64_t, 4> numbers{};
  bool known = true;
  const bool read = for_each_field(header, [&](pbf_reader& reader) {
    const auto tag = reader.tag();
    if (reader.wire_type() == protozero::pbf_wire_type::varint) {
      const auto value = reader.get_uint64();
      if (tag == size_field)
        made.size = value;
      else if (tag == block_size_field)
        numbers[0] = value;
      else if (tag >= codec_field && tag <= version_field)
        numbers[tag - codec_field + 1] = value;
      return;
    }
    if (reader.wire_type() != protozero::pbf_wire_type::length_delimited)
      return reader.skip();
    const auto value = troupe::view_of(reader);
    if (tag == tree_field)
      tree = decode_content_id(value);
    else if (tag == name_field)
      made.name = as_text(value);
    else if (tag == type_field)
      made.type = as_text(value);
    else
      known = false;
  });
  const std::array<std::uint64_t, 4> ours{block_size, static_cast<std::uint64_t>(content::block),
                                          sha256_multihash, version_one};
  if (!read || !known || numbers != ours || !tree || tree->kind != content::tree || made.size == 0 ||
      made.size > file_size_max || made.name.size() > name_size_max || made.type.size() > name_size_max ||
      !is_utf8(as_bytes(made.name)) || !is_utf8(as_bytes(made.type)))
    return std::nullopt;
  made.tree = tree->hash;
  return made;
}

content_id id_of(const manifest& what) {
  return {content::manifest, sha256(encode(what))};
}

digest hash_block(byte_view content) {
  static constexpr std::array<std::uint8_t, block_size> zeros{};
  return sha256({content, byte_view{zeros}.first(block_size - content.size())});
}

} // namespace troupe::blocks
