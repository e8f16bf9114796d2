// SPDX-License-Identifier: BSD-3-Clause
// Writes frames one after another into a chunk, on the sender's thread (docs/protocols/frame.md). Numbered
// frames get their number later, when the session sends the chunk.
#pragma once

#include "messages/codec/frame_reader.hpp"
#include "messages/types/chunk.hpp"
#include "messages/types/frame.hpp"

#include <flatbuffers/flatbuffers.h>

namespace troupe {

class frame_writer {
public:
  static constexpr std::size_t capacity_default = 64 * 1024 + 64; ///< a pooled size

  /// `flags` are set on every frame: frame_numbered for lanes of a session, 0 for others.
  explicit frame_writer(std::uint16_t flags = frame_numbered, std::size_t capacity = capacity_default)
    : flags_(flags), capacity_(capacity) {}

  /// Appends one frame. Returns false if the chunk is full: call take() and try again. A frame larger than
  /// the capacity gets a chunk of its own. The payload must not be longer than frame_length_max.
  bool append(std::uint16_t type, byte_view payload) { return append_joined(type, {payload}); }
  /// The same for a payload that is in several parts.
  bool append_joined(std::uint16_t type, std::initializer_list<byte_view> parts);

  template <class Table>
  bool append(const flatbuffers::FlatBufferBuilder& built) {
    return append(frame_type_v<Table>, {built.GetBufferPointer(), built.GetSize()});
  }

  /// Returns the chunk written so far, or null if it is empty. The next frame starts a new chunk.
  chunk_ptr take();
  std::size_t frames() const { return frames_; } ///< in the chunk written so far
  std::size_t size() const { return chunk_ ? chunk_->size() : 0; }

private:
  std::uint16_t flags_;
  std::size_t capacity_;
  std::size_t frames_ = 0;
  chunk_ptr chunk_;
};

/// Copies numbered frames, and adds a trace context to each.
chunk_ptr with_trace(const frame_run& frames, const trace_context& trace);

/// One frame in a chunk of exactly its size.
chunk_ptr single_frame(std::uint16_t type, byte_view payload, std::uint16_t flags = frame_numbered);

template <class Table>
chunk_ptr single_frame(const flatbuffers::FlatBufferBuilder& built, std::uint16_t flags = frame_numbered) {
  return single_frame(frame_type_v<Table>, {built.GetBufferPointer(), built.GetSize()}, flags);
}

} // namespace troupe
