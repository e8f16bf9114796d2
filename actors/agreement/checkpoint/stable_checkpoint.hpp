// SPDX-License-Identifier: BSD-3-Clause
// A checkpoint that a quorum has signed, together with the saved state that it is about.
#pragma once

#include "messages/codec/checkpoint_codec.hpp"

namespace troupe::brb {

struct stable_checkpoint {
  checkpoint_ptr proof; ///< null before the first checkpoint
  std::shared_ptr<const bytes> state;

  const delivered_vector& delivered() const {
    static const delivered_vector nothing;
    return proof ? proof->what.delivered : nothing;
  }
};

} // namespace troupe::brb
