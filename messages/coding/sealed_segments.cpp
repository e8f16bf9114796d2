// SPDX-License-Identifier: BSD-3-Clause
#include "messages/coding/sealed_segments.hpp"

#include "messages/codec/packed.hpp"

#include <algorithm>
#include <utility>

namespace troupe::folders {
namespace {

/// The mark of the last segment shows content that was cut off.
shared_key::nonce nonce_of_segment(std::uint64_t number, bool is_last) {
  shared_key::nonce once{};
  std::ranges::copy(packer{}.u64(number).u8(is_last ? 1 : 0).take(), once.begin());
  return once;
}

/// Takes up to `size` bytes from the front of `rest`.
std::string_view take_front(std::string_view& rest, std::size_t size) {
  const auto front = rest.substr(0, size);
  rest.remove_prefix(front.size());
  return front;
}

} // namespace

std::uint64_t content_size_of(std::uint64_t sealed_size) {
  const auto last = sealed_size % sealed_segment_size;
  if (last > 0 && last <= shared_key::tag_size)
    return 0;
  return (sealed_size / sealed_segment_size * segment_size) + (last > 0 ? last - shared_key::tag_size : 0);
}

void segment_sealer::add(std::string_view content, std::string& out) {
  while (open_.size() + content.size() > segment_size) {
    const auto front = take_front(content, segment_size - open_.size());
    key_.seal(nonce_of_segment(sealed_++, false), as_bytes(open_.empty() ? front : open_.append(front)), out);
    open_.clear();
  }
  open_.append(content);
}

void segment_sealer::finish(std::string& out) {
  key_.seal(nonce_of_segment(sealed_, true), as_bytes(open_), out);
}

segment_opener::segment_opener(const shared_key& key, std::uint64_t sealed_size, const byte_range& wanted)
  : key_(key), sealed_size_(sealed_size), next_(wanted.first / segment_size),
    skipped_(wanted.first % segment_size), left_(wanted.size) {
  const auto end = (wanted.first + wanted.size + segment_size - 1) / segment_size * sealed_segment_size;
  needs_.first = next_ * sealed_segment_size;
  needs_.size = wanted.size == 0 ? 0 : std::min(end, sealed_size) - needs_.first;
}

expected<std::string_view, explained> segment_opener::add(std::string_view sealed) {
  opened_.clear();
  while (opened_.size() < skipped_ + left_ && left_ > 0) {
    const auto rest = sealed_size_ - (next_ * sealed_segment_size);
    const auto size = std::min<std::uint64_t>(rest, sealed_segment_size);
    auto segment = take_front(sealed, size - begun_.size());
    if (segment.size() < size)
      segment = begun_.append(segment);
    if (segment.size() < size)
      break;
    if (!key_.open(nonce_of_segment(next_++, size == rest), as_bytes(segment), opened_))
      return unexpected(explained{"the key does not fit this file, or the file was changed"});
    begun_.clear();
  }
  if (opened_.empty())
    return {};
  const auto wanted = std::string_view{opened_}.substr(std::exchange(skipped_, 0), left_);
  left_ -= wanted.size();
  return wanted;
}

} // namespace troupe::folders
