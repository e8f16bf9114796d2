// SPDX-License-Identifier: BSD-3-Clause
// Connects the broadcast with the data type. It makes batches of operations, validates them and applies them.
// The value itself is in the replica's memory. Pure; owned by the replica.
#pragma once

#include "actors/agreement/agreement_options.hpp"
#include "actors/agreement/replica_memory.hpp"

namespace troupe::brb {

/// The value of the checkpoint in `memory`.
std::unique_ptr<data_type> checkpoint_value(const known_data_type& type, const replica_memory& memory);
/// Moves a value from one delivered vector to a later one. `memory` must have the certificates in between.
void replay(data_type& value, const delivered_vector& from, const delivered_vector& to,
            const replica_memory& memory);

class ledger final : member_keys {
public:
  ledger(const agreement_options& options, replica_memory& memory);

  /// Rebuilds the value if it is not current: at the first start, after a fetched checkpoint, and after a
  /// crash within apply(). There is no value while the checkpoint is lost.
  void refresh();

  struct batch {
    std::vector<std::string> errors; ///< for each command that had room: its error, or empty if it is in
    std::uint32_t operations = 0;
    bytes payload;
  };
  /// Makes the payload of our next slot from as many commands as fit, at least from the first. `before` are
  /// our earlier slots that are not delivered.
  batch prepare(std::uint64_t sequence, std::span<const command* const> commands,
                std::span<const send_ptr> before);

  /// The error of the first operation that may not follow the source's locked slots, if any.
  std::optional<std::string> validate(const send_message& request);

  void apply(const certificate& agreed);
  /// What this key begins with if it has replaced another one.
  std::optional<command> first_command(const peer_id& key) const { return look_ahead(key)->first_command(); }

private:
  std::unique_ptr<data_type::outlook> look_ahead(const peer_id& source) const;
  std::vector<peer_id> earlier_keys(const peer_id& key) const override;
  bool can_sign(const peer_id& key) const override;

  /// Judges the operations of a source from slot `next` on.
  struct cached_outlook {
    std::unique_ptr<data_type::outlook> ahead;
    std::uint64_t next = 0;
  };

  const agreement_options& options_;
  replica_memory& memory_;
  std::map<peer_id, cached_outlook> outlooks_; ///< by source
};

} // namespace troupe::brb
