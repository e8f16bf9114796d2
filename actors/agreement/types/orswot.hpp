// SPDX-License-Identifier: BSD-3-Clause
// An observed-remove set of 64-bit values without tombstones (docs/protocols/orswot.md). An add carries a
// dot, a remove the dots of the value it saw, so a concurrent add wins.
#pragma once

#include "actors/agreement/types/data_type.hpp"
#include "messages/codec/orswot_codec.hpp"

#include <set>

namespace troupe::orswot {

enum class orswot_errc : std::uint8_t {
  dot_range = 1,                ///< an add skips dots of its actor
  source_does_not_match_op = 2, ///< an add with another actor's dot
  remove_only_supported_for_one_member = 3,
  removing_data_we_havent_seen_yet = 4, ///< a remove that saw adds which have not arrived here
  malformed = 5,                        ///< not an operation of this type
  unknown_action = 6,                   ///< a command that is neither add nor remove
  bad_argument = 7,                     ///< not a single number from 0 to 2^64-1
};
/// The names of the original, as the console prints them; the first one is "Orswot(DotRange)".
std::string_view name(orswot_errc code);

class replica final : public data_type {
public:
  std::unique_ptr<outlook> look_ahead(const peer_id& source) const override;
  void apply(const peer_id& source, byte_view encoded) override;
  std::string read() const override;
  command command_of(byte_view encoded) const override;
  bytes save() const override;
  bool load(byte_view saved) override;

  std::set<std::uint64_t> values() const;
  const std::map<std::uint64_t, clock>& entries() const { return all_.entries; }

private:
  class ahead;

  void apply_add(const operation& op);
  void apply_remove(const clock& witness, const std::vector<std::uint64_t>& members);
  void apply_deferred();

  contents all_;
};

} // namespace troupe::orswot
