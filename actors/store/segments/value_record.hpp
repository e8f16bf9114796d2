// SPDX-License-Identifier: BSD-3-Clause
// The records in the segments of a value store (docs/protocols/segments.md): a head, a description, and the
// data of values. Pure.
#pragma once

#include "messages/crypto/sha256.hpp"

#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

namespace troupe::store {

/// Some values that belong together, such as 1 MiB of a file.
struct part_record {
  struct entry {
    digest key{};
    std::uint32_t size = 0; ///< of its data in this record; 0: that is in another one
    std::uint32_t sum = 0;  ///< CRC-32C of that data
    friend bool operator==(const entry&, const entry&) = default;
  };
  digest collection{}; ///< all zeros: the record only has data, which parts in other records use
  std::uint32_t number = 0;
  bytes about = {}; ///< at most 65,535 bytes
  std::vector<entry> entries = {};
  friend bool operator==(const part_record&, const part_record&) = default;
};
struct collection_record {
  digest id{};
  std::uint64_t expires_ms = 0; ///< since 1970; 0: never
  bytes content = {};           ///< at most 65,535 bytes
  friend bool operator==(const collection_record&, const collection_record&) = default;
};
struct removal_record {
  digest collection{};
  friend bool operator==(const removal_record&, const removal_record&) = default;
};
using value_record = std::variant<part_record, collection_record, removal_record>;

struct record_head {
  static constexpr std::size_t size = 12;
  std::uint32_t description_size = 0;
  std::uint32_t data_size = 0;
  std::uint32_t sum = 0; ///< CRC-32C of the two numbers and the description
};

constexpr std::uint32_t description_max = 1u << 20; ///< bytes
constexpr std::uint32_t record_data_max = 64u << 20;

/// Head and description. The data follows them.
bytes encode_head(const value_record& what, std::uint32_t data_size);
/// Nothing if these are not at least 12 bytes of a record, with sizes within the limits.
std::optional<record_head> decode_head(byte_view start);
/// Nothing if the checksum is wrong. `start` has the head and the description.
std::optional<value_record> decode_record(byte_view start);

/// If one wrong bit explains why the record at the start of `damaged` has a wrong checksum, returns its head
/// and description with that bit corrected. Otherwise a single bit would cost all values of the record.
std::optional<bytes> mend_record(byte_view damaged);
/// `rest` is a segment from a record that cannot be read up to its end. Returns the offset of the next record
/// in `rest`, which is its size if the damaged record is the last one, or nullopt if neither can be told.
std::optional<std::size_t> find_next_record(byte_view rest);

} // namespace troupe::store
