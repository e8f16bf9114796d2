// SPDX-License-Identifier: BSD-3-Clause
// The bytes of one segment of the promise log: an 80-byte header, then records
// (docs/protocols/promise-log.md). Pure. Used by promise_log.cpp and its tests.
#pragma once

#include "messages/types/bytes.hpp"
#include "messages/types/expected.hpp"
#include "messages/types/peer_id.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace troupe::store {

constexpr std::size_t segment_header_size = 80;
constexpr std::size_t record_header_size = 12;
constexpr std::uint32_t plain_format_version = 1;   ///< the version without compactions
constexpr std::uint32_t promise_format_version = 2; ///< newer logs are refused and left unchanged

enum class segment_errc : std::uint8_t {
  no_segment = 1,    ///< too short, or not a segment
  newer_version = 2, ///< written by a later version of troupe
  damaged = 3,       ///< the header's checksum or fields are wrong
};

struct segment_header {
  std::uint32_t number = 1;       ///< 1, 2, ... without gaps
  std::uint64_t first_record = 0; ///< number of records in earlier segments
  peer_id identity;
  /// The segment starts with the compacted records of all earlier segments and replaces them.
  bool compacted = false;
  /// Size of the compacted part, including this header. It is durable before anything is appended. 0: not
  /// known, as written by an earlier version of troupe.
  std::uint32_t began_with = 0;

  friend bool operator==(const segment_header&, const segment_header&) = default;
};

bytes encode_segment_header(const segment_header& header, std::uint32_t version = promise_format_version);
/// Decodes the first segment_header_size bytes of a segment.
expected<segment_header, segment_errc> decode_segment_header(byte_view segment);

/// Appends a record with its header. `index` counts all records of the log from 0.
void append_record(bytes& out, std::uint64_t index, byte_view record);

struct segment_content {
  enum class ending : std::uint8_t {
    whole,  ///< the file ends after a complete record
    torn,   ///< the file ends inside a record, or in zeros: an append was interrupted
    flipped ///< a record or its header is damaged
  };
  std::vector<byte_view> records; ///< views into the segment
  std::size_t whole_size = 0;     ///< size up to the end of the last complete record
  std::size_t torn_size = 0;      ///< size of the incomplete rest
  ending end = ending::whole;
};

/// Finds the records after a valid header. The result refers to `segment`.
segment_content read_records(byte_view segment, const segment_header& header);
/// The same for a piece of a segment that begins with the record of this index. Sizes count from there.
segment_content read_piece(byte_view piece, std::uint64_t first_record);

/// "promises-00000001.log"
std::string segment_name(std::uint32_t number);
bool is_segment_name(const std::string& name);

} // namespace troupe::store
