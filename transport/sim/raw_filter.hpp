// SPDX-License-Identifier: BSD-3-Clause
// Drops, duplicates and reorders single frames in the byte stream of one lane. It works before the lane's
// window is applied, so credit stays exact. Pure. Owned by a sim_lane. If the bytes are not frames (a length
// above frame_length_max), everything from there on passes unchanged.
#pragma once

#include "messages/types/chunk.hpp"
#include "messages/types/random_stream.hpp"
#include "transport/sim/fault_plan.hpp"

#include <vector>

namespace troupe::transport {

class raw_filter {
public:
  /// Frames delayed at the same time; further ones are not reordered.
  static constexpr std::size_t held_max = 16;

  enum class fate : std::uint8_t { passed, duplicated, dropped };
  struct output {
    chunk_ptr frame;
    fate what; ///< duplicated: an additional copy; dropped: must not be sent
  };

  explicit raw_filter(random_stream rng) : rng_(rng) {}

  /// Takes written bytes. Appends the result for each frame that they complete.
  void push(byte_view more, const raw_faults& rates, std::vector<output>& out);
  /// Releases the delayed frames in their original order.
  void release(std::vector<output>& out);
  /// At the end of the stream: releases delayed frames and an incomplete one, unchanged.
  void flush(std::vector<output>& out);
  bool holding() const { return !held_.empty(); }

private:
  struct held {
    chunk_ptr frame;
    std::uint64_t passes; ///< frames that still have to pass before this one
  };

  /// Size of the frame at the start of `data`, or 0 if not known yet.
  std::size_t wanted(byte_view data);
  void decide(chunk_ptr frame, const raw_faults& rates, std::vector<output>& out);
  void count_passed(std::vector<output>& out);

  random_stream rng_;
  bytes partial_;
  std::vector<held> held_;
  bool opaque_ = false;
};

} // namespace troupe::transport
