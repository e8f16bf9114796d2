// SPDX-License-Identifier: BSD-3-Clause
#include "messages/coding/file_tree.hpp"

#include "messages/codec/chunks_codec.hpp"
#include "messages/types/assert.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

namespace troupe::chunks {
namespace {

// A file of 2^64 - 1 bytes has 7 levels above the chunks with the addresses of batches.
static_assert(span_size + 7 * bmt_path_size <= proof_max);

std::uint64_t span_in(byte_view chunk) {
  std::uint64_t span;
  std::memcpy(&span, chunk.data(), span_size);
  return span;
}

digest address_at(byte_view content, std::size_t index) {
  digest made;
  std::memcpy(made.data(), content.data() + index * sizeof(digest), sizeof(digest));
  return made;
}

/// How many pieces of this size there are. Nothing is one empty piece.
std::uint64_t pieces(std::uint64_t bytes, std::uint64_t each) {
  return bytes == 0 ? 1 : (bytes - 1) / each + 1;
}

/// The span of the chunks directly below an intermediate chunk. The last one can have less.
std::uint64_t span_below(std::uint64_t span) {
  return tree_shape{span}.child_size();
}

/// Goes from an intermediate chunk to the one below it that has a certain byte, and returns its index.
/// `offset`: of the byte within the chunk.
std::size_t descend(std::uint64_t& span, std::uint64_t& offset) {
  const auto each = span_below(span);
  const auto index = offset / each;
  span = std::min(each, span - index * each);
  offset -= index * each;
  return index;
}

/// The address of the chunk with this span that has the batch at `offset`. Nothing if the number of hashes or
/// the length of the paths is wrong.
std::optional<digest> address_above(const std::vector<digest>& hashes, std::uint64_t span,
                                    std::uint64_t offset, byte_view paths) {
  if (span <= batch_bytes) {
    if (!paths.empty() || hashes.size() != pieces(span, chunk_size))
      return std::nullopt;
    if (hashes.size() == 1)
      return hashes.front();
    bytes content;
    for (const auto& one : hashes)
      content.insert(content.end(), one.begin(), one.end());
    return address_of(span, content);
  }
  if (paths.size() < bmt_path_size)
    return std::nullopt;
  const auto whole = span;
  const auto index = descend(span, offset);
  const auto below = address_above(hashes, span, offset, paths.subspan(bmt_path_size));
  if (!below)
    return std::nullopt;
  return address_from_path(whole, *below, index, paths.first(bmt_path_size));
}

} // namespace

digest address_of_chunk(byte_view chunk) {
  TROUPE_ASSERT(chunk.size() >= span_size);
  return address_of(span_in(chunk), chunk.subspan(span_size));
}

const char* describe(tree_errc code) {
  switch (code) {
  case tree_errc::wrong_span:
    return "a chunk of the file stands for another number of bytes than it should";
  case tree_errc::wrong_size:
    return "a chunk of the file has the wrong length";
  case tree_errc::beyond_end:
    return "the file is shorter";
  case tree_errc::wrong_proof:
    return "the chunks do not belong to the file";
  case tree_errc::false_parity:
    return "the file was stored with false parity, which cannot replace lost chunks";
  }
  return "unknown error";
}

expected<std::uint64_t, tree_errc> checked_span(byte_view chunk) {
  if (chunk.size() < span_size)
    return unexpected{tree_errc::wrong_size};
  const auto span = span_in(chunk);
  if (chunk.size() - span_size != tree_shape{span}.content_size())
    return unexpected{tree_errc::wrong_size};
  return span;
}

// ---- making the tree

digest tree_builder::pass_on(std::uint64_t span, byte_view content) {
  const auto address = address_of(span, content);
  made_(address, make_chunk(span, content));
  return address;
}

void tree_builder::add_to(std::size_t number, const digest& address, std::uint64_t span, byte_view content) {
  if (number == levels_.size())
    levels_.emplace_back();
  auto& [addresses, below, contents] = levels_[number];
  addresses.insert(addresses.end(), address.begin(), address.end());
  below += span;
  if (parity_ > 0) {
    contents.insert(contents.end(), content.begin(), content.end());
    contents.resize(addresses.size() / sizeof(digest) * chunk_size);
  }
  if (addresses.size() == (chunk_branches - parity_) * sizeof(digest))
    move_up(number);
}

void tree_builder::move_up(std::size_t number) {
  auto [addresses, span, contents] = std::exchange(levels_[number], {});
  if (addresses.size() == sizeof(digest)) // a single one makes no chunk
    return add_to(number + 1, address_at(addresses, 0), span, contents);
  if (parity_ > 0)
    for (const auto& content : parity_of(contents, parity_))
      std::ranges::copy(pass_on(chunk_size, content), std::back_inserter(addresses));
  contents.clear();
  levels_[number].contents = std::move(contents); // new memory would cost page faults
  add_to(number + 1, pass_on(tree_shape{span, parity_}.span(), addresses), span, addresses);
}

std::optional<digest> tree_builder::skip(std::uint64_t& offset, byte_view chunk) {
  const auto span = span_in(chunk);
  TROUPE_ASSERT(offset < span);
  if (span <= batch_bytes)
    return std::nullopt;
  const auto each = span_below(span);
  const auto index = offset / each;
  std::size_t height = 0;
  for (auto below = each; below > chunk_size; below /= chunk_branches)
    ++height;
  levels_.resize(std::max(levels_.size(), height + 1));
  const auto content = chunk.subspan(span_size);
  for (std::size_t i = 0; i < index; ++i)
    add_to(height, address_at(content, i), each, {});
  offset -= index * each;
  return address_at(content, index);
}

digest tree_builder::finish() {
  TROUPE_ASSERT(!empty());
  for (std::size_t i = 0; i + 1 < levels_.size() || levels_[i].addresses.size() > sizeof(digest); ++i)
    if (!levels_[i].addresses.empty())
      move_up(i);
  const auto& [addresses, size, content] = levels_.back();
  const auto address = address_at(addresses, 0);
  if (parity_ > 0) {
    const tree_shape shape{size, size > chunk_size ? parity_ : std::uint8_t{0}};
    const auto root = make_chunk(shape.span(), byte_view{content}.first(shape.content_size()));
    for (std::uint8_t number = 0; const auto& copy : addresses_of_copies(address))
      made_(copy, copy_of_root(root, number++));
  }
  return address;
}

void file_splitter::add(byte_view more) {
  while (!more.empty()) {
    const auto some = more.first(std::min(more.size(), chunk_size - content_.size()));
    content_.insert(content_.end(), some.begin(), some.end());
    more = more.subspan(some.size());
    if (content_.size() < chunk_size)
      return;
    tree_.add(content_);
    content_.clear();
  }
}

digest file_splitter::finish() {
  if (!content_.empty() || tree_.empty()) // an empty file is one empty chunk
    tree_.add(content_);
  return tree_.finish();
}

// ---- batches

std::uint64_t batches_of(std::uint64_t file_size) {
  return pieces(file_size, batch_bytes);
}

std::uint64_t chunks_before(std::uint64_t batch) {
  auto made = batch * chunk_branches;
  for (; batch > 0; batch /= chunk_branches)
    made += batch; // intermediate chunks of the next level
  return made;
}

expected<void, tree_errc> batch_prover::add(byte_view chunk) {
  TROUPE_ASSERT(needs_);
  const auto span = checked_span(chunk);
  if (!span)
    return unexpected{span.error()};
  const auto content = chunk.subspan(span_size);
  auto& proof = made_.proof;
  if (proof.empty()) { // the root
    if (number_ >= batches_of(*span))
      return unexpected{tree_errc::beyond_end};
    made_.file_size = span_ = *span;
    offset_ = number_ * batch_bytes;
    proof = to_bytes(chunk.first(span_size));
    if (span_ <= chunk_size) {
      const auto root = bmt_root(content);
      proof.insert(proof.end(), root.begin(), root.end());
    }
  }
  if (*span != span_)
    return unexpected{tree_errc::wrong_span};
  if (span_ > batch_bytes) {
    const auto index = descend(span_, offset_);
    const auto path = bmt_path(content, index);
    proof.insert(proof.end(), path.begin(), path.end());
    needs_ = address_at(content, index);
    if (span_ > chunk_size)
      return {};
  }
  if (span_ <= chunk_size)
    made_.hashes = {*needs_}; // a single chunk, whose address has moved up
  else
    for (std::size_t i = 0; i < content.size() / sizeof(digest); ++i)
      made_.hashes.push_back(address_at(content, i));
  needs_.reset();
  return {};
}

batch_prover::proven batch_prover::result() const {
  TROUPE_ASSERT(!needs_);
  return made_;
}

expected<std::uint64_t, tree_errc> check_batch(const digest& root, std::uint64_t number,
                                               const std::vector<digest>& hashes, byte_view proof) {
  const auto refused = unexpected{tree_errc::wrong_proof};
  if (proof.size() < span_size)
    return refused;
  const auto file_size = span_in(proof);
  auto paths = proof.subspan(span_size);
  if (number >= batches_of(file_size))
    return refused;
  if (file_size <= chunk_size) {
    if (paths.size() != sizeof(digest) || address_from_path(file_size, address_at(paths, 0), 0, {}) != root)
      return refused;
    paths = {};
  }
  if (address_above(hashes, file_size, number * batch_bytes, paths) != root)
    return refused;
  return file_size;
}

} // namespace troupe::chunks
