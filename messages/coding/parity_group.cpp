// SPDX-License-Identifier: BSD-3-Clause
#include "messages/coding/parity_group.hpp"

#include "messages/codec/chunks_codec.hpp"
#include "messages/coding/erasure.hpp"

#include <algorithm>
#include <cstring>

namespace troupe::chunks {
namespace {

bytes padded_contents(std::span<const bytes> chunks) {
  bytes padded(chunks.size() * chunk_size);
  for (std::size_t i = 0; i < chunks.size(); ++i)
    if (!chunks[i].empty())
      std::ranges::copy(byte_view{chunks[i]}.subspan(span_size), &padded[i * chunk_size]);
  return padded;
}

} // namespace

std::vector<bytes> parity_of(byte_view children, std::uint8_t parity) {
  const auto count = children.size() / chunk_size;
  return coding::encode_parity(children, {count, count + parity});
}

parity_group::parity_group(const tree_shape& shape, byte_view parent)
  : shape_(shape), addresses_(shape.children() + shape.parity), chunks_(addresses_.size()) {
  std::memcpy(addresses_.data(), parent.subspan(span_size).data(), shape.content_size());
}

void parity_group::add(const digest& address, byte_view chunk) {
  for (std::size_t i = 0; i < addresses_.size(); ++i) {
    if (!chunks_[i].empty() || addresses_[i] != address)
      continue;
    lost_[i] = checked_shape(chunk) != shape_.child(i);
    if (!lost_[i]) {
      chunks_[i] = to_bytes(chunk);
      ++present_;
    }
  }
}

bool parity_group::restore(std::size_t index, byte_view padded) {
  const auto shape = shape_.child(index);
  const auto content = padded.first(shape.content_size());
  if (!chunks_[index].empty())
    return std::ranges::equal(byte_view{chunks_[index]}.subspan(span_size), content);
  if (address_of(shape.span(), content) != addresses_[index])
    return false;
  chunks_[index] = make_chunk(shape.span(), content);
  return true;
}

bool parity_group::restore_children() {
  const auto count = shape_.children();
  if (std::ranges::none_of(std::span{chunks_}.first(count), &bytes::empty))
    return true;
  const auto padded = padded_contents(chunks_);
  std::vector<coding::indexed_fragment> fragments;
  for (std::size_t i = 0; i < chunks_.size(); ++i)
    if (!chunks_[i].empty())
      fragments.push_back({i, byte_view{padded}.subspan(i * chunk_size, chunk_size)});
  const auto children = coding::decode(fragments, {count, chunks_.size()}, count * chunk_size);
  for (std::size_t i = 0; i < count; ++i)
    if (!children || (chunks_[i].empty() && !restore(i, byte_view{*children}.subspan(i * chunk_size))))
      return false;
  return true;
}

bool parity_group::restore_parity() {
  if (shape_.parity == 0)
    return true;
  auto index = shape_.children();
  return std::ranges::all_of(parity_of(padded_contents(std::span{chunks_}.first(index)), shape_.parity),
                             [&](const bytes& content) { return restore(index++, content); });
}

} // namespace troupe::chunks
