// SPDX-License-Identifier: BSD-3-Clause
// The data of a stream that waits to be sent. Pure.
#pragma once

#include "messages/types/chunk.hpp"
#include "transport/admission/byte_budget.hpp"

#include <vector>

namespace troupe::transport {

/// Chunks in order, sent piece by piece. Reserves its bytes from `budget`. Owns no memory while empty.
class send_queue {
public:
  explicit send_queue(byte_budget& budget) : budget_(&budget) {}
  send_queue(const send_queue&) = delete;
  send_queue& operator=(const send_queue&) = delete;
  ~send_queue() { budget_->release(bytes_); }

  /// Returns false, and takes nothing, if the budget is full.
  bool push(chunk_ptr more);
  bool empty() const { return next_ == chunks_.size(); }
  std::size_t bytes() const { return bytes_; }
  const chunk_ptr& front() const { return chunks_[next_]; }
  std::size_t offset() const { return offset_; } ///< of the first unsent byte in the front chunk
  std::size_t front_left() const { return front()->size() - offset_; }
  /// Call when `n` bytes, at most front_left(), were sent.
  void advance(std::size_t n);

private:
  void clear();

  byte_budget* budget_;
  std::vector<chunk_ptr> chunks_;
  std::size_t next_ = 0;
  std::size_t offset_ = 0;
  std::size_t bytes_ = 0;
};

} // namespace troupe::transport
