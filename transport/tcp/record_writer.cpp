// SPDX-License-Identifier: BSD-3-Clause
#include "transport/tcp/record_writer.hpp"

#include "messages/types/assert.hpp"

#include <algorithm>

namespace troupe::transport {
namespace {

constexpr std::size_t record_size = 16 * 1024; // plaintext of one TLS record
// Smaller frames are collected instead of getting their own record.
constexpr std::size_t whole_frame_min = 4096;

} // namespace

void record_writer::write(byte_view header) {
  staging_.insert(staging_.end(), header.begin(), header.end());
  if (staging_.size() >= record_size)
    flush();
}

void record_writer::write(byte_view header, chunk& body, std::size_t offset, std::size_t length) {
  TROUPE_ASSERT(header.size() <= chunk::headroom);
  if (length == body.size() && length >= whole_frame_min) {
    flush();
    auto* start = body.data() - header.size();
    std::ranges::copy(header, start);
    return encrypt({start, header.size() + length});
  }
  // The start of the payload fills the record that holds its header. The rest needs no copy.
  staging_.insert(staging_.end(), header.begin(), header.end());
  const auto payload = body.view().subspan(offset, length);
  const auto start = payload.first(std::min(length, record_size - std::min(record_size, staging_.size())));
  write(start);
  encrypt(payload.subspan(start.size()));
}

bool record_writer::flush() {
  encrypt(staging_);
  staging_.clear();
  return !failed_;
}

void record_writer::encrypt(byte_view plaintext) {
  if (!plaintext.empty() && !to_.write(plaintext))
    failed_ = true;
}

} // namespace troupe::transport
