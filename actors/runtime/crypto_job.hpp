// SPDX-License-Identifier: BSD-3-Clause
// Many signatures as one job for a crypto worker, so that they cost one message each way.
#pragma once

#include "messages/crypto/keys.hpp"
#include "messages/crypto/sha256.hpp"
#include "messages/types/peer_id.hpp"
#include "messages/types/strong.hpp"

#include <vector>

namespace troupe {

struct signature_check {
  peer_id signer;
  digest message;
  signature seal;
};

/// Answered with a crypto_result of the same ticket.
struct crypto_job {
  ticket id;
  std::vector<signature_check> checks;
  std::vector<digest> to_sign; ///< with the node's identity key
};

struct crypto_result {
  ticket id;
  std::vector<bool> valid;           ///< one for each check
  std::vector<signature> signatures; ///< one for each digest
};

} // namespace troupe
