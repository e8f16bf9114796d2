// SPDX-License-Identifier: BSD-3-Clause
// The kinds of chunks, and the one check for all of them (docs/protocols/chunks.md, "Kinds of chunks"). The
// top byte of the span tells the kind. Pure.
#pragma once

#include "messages/coding/chunk_tree.hpp"
#include "messages/crypto/keys.hpp"

#include <optional>
#include <string>
#include <vector>

namespace troupe::chunks {

/// The address that a chunk of any kind belongs at. Nothing if it is malformed, or its signature is false.
std::optional<digest> checked_address(byte_view chunk);
/// Whether the chunk has parity below it, or is a copy of a root or an update. A file's stream has none of
/// these.
bool is_of_other_kind(byte_view chunk);
/// A span, or a marker, and then the content.
bytes make_chunk(std::uint64_t span, byte_view content);

// ---- chunks of files

constexpr std::uint8_t parity_max = 64;
constexpr std::uint8_t parity_default = 32;

/// What the span of a file's chunk says about the tree below it.
struct tree_shape {
  std::uint64_t size = 0;  ///< bytes of the file
  std::uint8_t parity = 0; ///< parity chunks in each group; always 0 for a chunk with data

  std::uint64_t span() const { return size | std::uint64_t{parity} << 56U; }
  bool is_data() const { return size <= chunk_size; }
  /// Bytes of the chunk without its span.
  std::size_t content_size() const { return is_data() ? size : (children() + parity) * sizeof(digest); }

  // Only for intermediate chunks:
  std::uint64_t child_size() const; ///< the last child can have less
  std::size_t children() const { return (size - 1) / child_size() + 1; }
  /// Behind the children come the parity chunks.
  tree_shape child(std::size_t index) const;

  friend bool operator==(const tree_shape&, const tree_shape&) = default;
};

/// Nothing if it is no chunk of a file, or its length does not fit its span.
std::optional<tree_shape> checked_shape(byte_view chunk);

// ---- copies of the root, which no parity protects

constexpr std::uint8_t root_copies = 8;

std::vector<digest> addresses_of_copies(const digest& root);
bytes copy_of_root(byte_view root, std::uint8_t number);
/// The copy's address must have been checked.
byte_view root_in_copy(byte_view copy);

// ---- updates of feeds

constexpr std::size_t update_content_max = 3'960; ///< bytes

struct feed_update {
  digest owner{};           ///< an Ed25519 key
  digest topic{};           ///< the SHA-256 of its name
  std::uint64_t number = 0; ///< from 1
  signature seal{};
  std::string content = {};

  digest feed() const { return sha256({owner, topic}); }
  digest signed_digest() const;
};

digest address_of_update(const digest& feed, std::uint64_t number);
bytes encode_update(const feed_update& update);
/// Does not check the signature.
std::optional<feed_update> decode_update(byte_view chunk);

} // namespace troupe::chunks
