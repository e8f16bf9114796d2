// SPDX-License-Identifier: BSD-3-Clause
// The last-value register: the write with the highest (counter, source) wins. A counter must not run far
// ahead, or one source could use up all of them. See docs/protocols/register.md.
#pragma once

#include "actors/agreement/types/data_type.hpp"
#include "messages/codec/register_codec.hpp"

namespace troupe::last_value {

/// How far a counter may be ahead of what a replica has seen. This is far more than all members have under
/// way, so only a replica that lags refuses an honest write, and only until it has caught up.
constexpr std::uint64_t counter_ahead_max = 1 << 20;

enum class register_errc : std::uint8_t {
  counter_ahead = 1,     ///< further ahead of what is known than counter_ahead_max
  counter_exhausted = 2, ///< there is no higher counter
  value_too_long = 3,    ///< over value_size_max
  malformed = 4,         ///< not an operation of this type
  unknown_action = 5,    ///< a command other than set
  bad_argument = 6,      ///< not exactly one value
};
std::string_view name(register_errc code);

/// Commands: `set VALUE`.
class replica final : public data_type {
public:
  std::unique_ptr<outlook> look_ahead(const peer_id& source) const override;
  void apply(const peer_id& source, byte_view operation) override;
  /// The value as last_value::printed; `(unset)` before the first write.
  std::string read() const override;
  command command_of(byte_view encoded) const override;
  bytes save() const override;
  bool load(byte_view saved) override;

  std::uint64_t counter() const { return counter_; } ///< of the latest write, 0 before the first

private:
  std::uint64_t counter_ = 0;
  peer_id writer_;
  bytes value_;
};

} // namespace troupe::last_value
