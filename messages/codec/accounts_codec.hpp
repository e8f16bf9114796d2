// SPDX-License-Identifier: BSD-3-Clause
// Encodes the operations of the accounts type, at2 (docs/protocols/accounts.md). A transfer is identified by
// its owner and counter, so two equal transfers stay two.
#pragma once

#include "messages/codec/signing.hpp"
#include "messages/types/expected.hpp"

namespace troupe::accounts {

/// `pay` is a transfer that names all that the owner has ever paid to the account, and moves the difference.
/// `inherit` gives a new key the account of the old key in `to`. Its counter follows that key's last
/// transfer.
enum class action : std::uint8_t { open = 1, transfer = 2, pay = 3, inherit = 4 };

struct operation {
  action what = action::open;
  peer_id owner;             ///< the account that is opened or debited
  std::uint64_t counter = 0; ///< transfers only: number among the owner's transfers, from 1
  peer_id to;                ///< transfers only: the account that is credited
  std::uint64_t amount = 0;  ///< opening balance, or the amount transferred
};

/// Every id must be that of an Ed25519 key.
bytes encode(const operation& op);
/// Errors: malformed.
expected<operation, agreement_codec_errc> decode(byte_view encoded);
/// `Open(i:3497d6, 100)`, `Transfer(i:3497d6.1, i:1fd2a6, 5)`; `Malformed` for anything else.
std::string describe(byte_view encoded);

} // namespace troupe::accounts
