// SPDX-License-Identifier: BSD-3-Clause
// Decides what signed answers prove (docs/protocols/custody.md, "Verdicts"). A challenger and `troupe verify`
// use the same rules. Pure.
#pragma once

#include "messages/codec/custody_records.hpp"

namespace troupe::chunks::custody {

/// The bin of a node that an address is in, or that another node is in. At most handed_bins.
std::size_t bin_at(const peer_id& node, const digest& address);
std::size_t bin_at(const peer_id& node, const peer_id& other);

bool is_signed_by(const peer_id& signer, const auto& record) {
  return verify_ed25519(signer, digest_of(record), record.seal);
}

/// Reads peer ids, in any order. The error completes the sentence "The list ..".
expected<insurer_list, explained> parse_insurers(const std::string& network,
                                                 const std::vector<std::string>& ids);

expected<void, explained> check_policy(const policy& insured);

/// The node that has to answer for a chunk, and what it is asked.
struct duty {
  peer_id node;
  challenge question;
};
/// `last`: the pointer of the latest answer; nothing at the start.
duty duty_after(const verdict& trial, const digest& address, const std::optional<pointer>& last);

struct ruling {
  outcome is = outcome::silent;
  const char* why = "did not answer"; ///< completes the sentence "The node .."
};
/// The answer must be signed by the node. Nothing if it passes the duty on.
std::optional<ruling> rule_on(const policy& insured, const duty& asked, const testimony& answer);

/// Whether the two differ in the root for some size. Checks no signature.
bool is_fork(const log_handover& one, const log_handover& other);

struct judged_finding {
  ruling ruled = {};
  std::vector<peer_id> chain = {}; ///< the ruling is about the last one
};
/// One for each finding, or one for a fork. Fails if anything is not as its signer has left it.
expected<std::vector<judged_finding>, explained> judge(const evidence& content);

/// Whether a verdict file proves that the node is guilty.
bool convicts(byte_view file, const peer_id& node);

/// The worst outcome of any chunk. If none was asked for, the policy had expired.
outcome outcome_of(const tally& chunks);

} // namespace troupe::chunks::custody
