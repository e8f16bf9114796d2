// SPDX-License-Identifier: BSD-3-Clause
// A second copy of the value, for checkpoints. A proposal is about a past state, so this copy trails the
// deliveries. It can be moved to any vector from the last checkpoint on. Pure; owned by `checkpoints`. See
// docs/decisions/0010-checkpoints.md.
#pragma once

#include "actors/agreement/types/ledger.hpp"

namespace troupe::brb {

struct saved_state {
  std::shared_ptr<const bytes> content;
  digest id{}; ///< SHA-256
};

class trailing_state {
public:
  /// `wanted` must cover the checkpoint in `memory`, and must be delivered.
  const saved_state& at(const delivered_vector& wanted, const known_data_type& type,
                        const replica_memory& memory) {
    if (value_ && position_ == wanted)
      return saved_;
    if (!value_ || !covers(wanted, position_) || !covers(position_, memory.checkpoint.delivered())) {
      value_ = checkpoint_value(type, memory);
      position_ = memory.checkpoint.delivered();
    }
    replay(*value_, std::exchange(position_, wanted), wanted, memory);
    saved_.content = std::make_shared<const bytes>(value_->save());
    saved_.id = sha256(*saved_.content);
    return saved_;
  }

private:
  std::unique_ptr<data_type> value_; ///< null until it is needed, so that a restart is quick
  delivered_vector position_;
  saved_state saved_;
};

} // namespace troupe::brb
