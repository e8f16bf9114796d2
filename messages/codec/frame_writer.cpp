// SPDX-License-Identifier: BSD-3-Clause
#include "messages/codec/frame_writer.hpp"

#include "messages/types/assert.hpp"

#include <algorithm>
#include <bit>
#include <cstring>
#include <utility>

namespace troupe {

static_assert(std::endian::native == std::endian::little,
              "frames are written and read in place, little endian");

bool frame_writer::append_joined(std::uint16_t type, std::initializer_list<byte_view> parts) {
  std::size_t length = 0;
  for (const auto part : parts)
    length += part.size();
  TROUPE_ASSERT(length <= frame_length_max);
  const frame_header header{static_cast<std::uint32_t>(length), type, flags_};
  const std::size_t needed = frame_size(header);
  if (!chunk_)
    chunk_ = chunk::make(std::max(capacity_, needed));
  else if (chunk_->room() < needed)
    return false;
  const std::size_t prefix = frame_prefix(flags_);
  std::uint8_t* at = chunk_->data() + chunk_->size();
  std::memcpy(at, &header, sizeof header);
  std::memset(at + sizeof header, 0, prefix - sizeof header);
  at += prefix;
  for (const auto part : parts)
    at = std::copy_n(part.data(), part.size(), at);
  std::memset(at, 0, needed - prefix - length);
  chunk_->commit(needed);
  ++frames_;
  return true;
}

chunk_ptr frame_writer::take() {
  frames_ = 0;
  return std::exchange(chunk_, chunk_ptr{});
}

chunk_ptr with_trace(const frame_run& frames, const trace_context& trace) {
  constexpr std::uint16_t flags = frame_numbered | frame_traced;
  std::size_t size = 0;
  for (const auto& item : frames.items)
    size += frame_prefix(flags) + padded(item.length);
  frame_writer writer{flags, size};
  for (const auto& item : frames.items)
    writer.append(item.type, frames.payload(item));
  auto made = writer.take();
  for (const auto& item : frames_in(made).items)
    write_trace(trace, made->data() + item.offset - frame_trace_size);
  return made;
}

chunk_ptr single_frame(std::uint16_t type, byte_view payload, std::uint16_t flags) {
  frame_writer writer{flags, 0};
  writer.append(type, payload);
  return writer.take();
}

} // namespace troupe
