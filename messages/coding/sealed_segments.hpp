// SPDX-License-Identifier: BSD-3-Clause
// Encrypts content in segments of 64 KiB, so that a reader can decrypt and verify any range of it
// (docs/protocols/private-files.md). Pure.
#pragma once

#include "messages/crypto/shared_key.hpp"
#include "messages/types/expected.hpp"

namespace troupe::folders {

constexpr std::size_t segment_size = 65'536;
constexpr std::size_t sealed_segment_size = segment_size + shared_key::tag_size;

/// The content must not be empty.
constexpr std::uint64_t sealed_size_of(std::uint64_t content_size) {
  return content_size + ((content_size + segment_size - 1) / segment_size * shared_key::tag_size);
}
/// 0 if no content has a ciphertext of this size.
std::uint64_t content_size_of(std::uint64_t sealed_size);

struct byte_range {
  std::uint64_t first = 0;
  std::uint64_t size = 0;
};

/// Each sealer needs a key of its own.
class segment_sealer {
public:
  explicit segment_sealer(const shared_key& key) : key_(key) {}

  // Both append to `out`.
  void add(std::string_view content, std::string& out);
  void finish(std::string& out);
  std::uint64_t size() const { return (sealed_ * segment_size) + open_.size(); } ///< of the content so far

private:
  shared_key key_;
  std::uint64_t sealed_ = 0; ///< segments
  std::string open_;         ///< the segment that may be the last one
};

class segment_opener {
public:
  /// `wanted` must lie within the content.
  segment_opener(const shared_key& key, std::uint64_t sealed_size, const byte_range& wanted);

  /// The ciphertext that add() needs, in pieces of any size. It ignores what comes behind that range.
  const byte_range& needs() const { return needs_; }
  /// Returns the next bytes of the wanted range, which may be none. They are valid until the next call.
  expected<std::string_view, explained> add(std::string_view sealed);
  bool is_complete() const { return left_ == 0; }

private:
  shared_key key_;
  std::uint64_t sealed_size_;
  byte_range needs_;
  std::uint64_t next_;  ///< segment
  std::size_t skipped_; ///< bytes of that segment which are not wanted
  std::uint64_t left_;  ///< wanted bytes
  std::string begun_;   ///< of that segment
  std::string opened_;
};

} // namespace troupe::folders
