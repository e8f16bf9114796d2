// SPDX-License-Identifier: BSD-3-Clause
// A Bloom filter of the keys under which a shard has recorded answers (docs/protocols/durable.md, "Repeated
// calls"). Nearly all idempotency keys are new, and without the filter each would wait for a load that finds
// nothing. The filter must get every stored key, or a repeated call would take effect again. Pure.
#pragma once

#include "messages/coding/crc32c.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <vector>

namespace troupe::durable {

class key_filter {
public:
  static constexpr std::uint64_t bits_max = 1U << 19U;
  /// With more keys, the largest filter would take many new keys for known ones.
  static constexpr std::uint64_t keys_max = bits_max / 8;

  /// Has room for several times as many keys.
  explicit key_filter(std::uint64_t keys)
    : bits_(std::bit_ceil(std::clamp<std::uint64_t>(32 * keys, 8'192, bits_max))) {}

  void add(std::string_view key) {
    for (const auto place : places_of(key))
      bits_[place] = true;
  }
  bool may_contain(std::string_view key) const {
    return std::ranges::all_of(places_of(key), [this](std::size_t place) { return bits_[place]; });
  }

private:
  std::array<std::size_t, 3> places_of(std::string_view key) const {
    const auto hash = crc32c(as_bytes(key)) * std::uint64_t{0x9e37'79b9'7f4a'7c15};
    const auto mask = bits_.size() - 1;
    return {hash >> 45U & mask, hash >> 26U & mask, hash >> 7U & mask};
  }

  std::vector<bool> bits_;
};

} // namespace troupe::durable
