// SPDX-License-Identifier: BSD-3-Clause
// Encrypts the frames of a muxer. A chunk that is sent whole gets its header in its headroom, and is
// encrypted from there. Small frames are collected into one record. Payload bytes are never overwritten, as
// the writer may send them again.
#pragma once

#include "messages/types/chunk.hpp"
#include "transport/secure_channel.hpp"

namespace troupe::transport {

class record_writer {
public:
  /// `staging` collects small frames, and must be empty. The writer is full at `limit` bytes of output.
  record_writer(secure_channel& to, const io_buffers& out, bytes& staging, std::size_t limit)
    : to_(to), out_(out), staging_(staging), limit_(limit) {}

  bool is_full() const { return failed_ || out_.outgoing.size() + staging_.size() >= limit_; }
  /// Writes a frame without a payload.
  void write(byte_view header);
  /// Writes a frame with `length` bytes of `body`, from `offset` on. The header must fit into the headroom.
  void write(byte_view header, chunk& body, std::size_t offset, std::size_t length);
  /// Encrypts what was collected. Returns false if the channel has failed at any time.
  bool flush();

private:
  void encrypt(byte_view plaintext);

  secure_channel& to_;
  const io_buffers& out_;
  bytes& staging_;
  std::size_t limit_;
  bool failed_ = false;
};

} // namespace troupe::transport
