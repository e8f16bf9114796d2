// SPDX-License-Identifier: BSD-3-Clause
// Checks certificates, and delivers them in the order of each source: it applies their operations and writes
// them to the journal. A delivery does not wait for its record. Pure; owned by the replica. See
// docs/protocols/brb.md, Rules.
#pragma once

#include "actors/agreement/broadcast/certificate_check.hpp"
#include "actors/agreement/broadcast/fragments.hpp"
#include "actors/agreement/broadcast/locks.hpp"

namespace troupe::brb {

constexpr std::size_t parked_max = 8; ///< certificates of a source whose generation we do not know yet

class deliveries : replica_part {
public:
  deliveries(const replica_part& shared, ledger& values, const locks& held, const fragments& collecting)
    : replica_part(shared), ledger_(values), locks_(held), fragments_(collecting) {}

  /// Any peer may pass on a certificate.
  void on_certificate(const peer_id& from, const certificate_ptr& what);
  /// A certificate of our own instance, which has verified it.
  void on_certified(const certificate_ptr& what) { accept({self_, what}); }
  /// The certificates of an anti-entropy page, ascending for each source. They may reach beyond the window.
  void on_page(const peer_id& from, const std::vector<certificate_ptr>& certificates);
  /// Checks the certificates again that waited for the fragments of their payloads.
  void on_payload(const peer_id& source);
  /// Goes on after a checkpoint was fetched, or the members have changed.
  void on_progress(const peer_id& source);

private:
  struct received {
    peer_id from;
    certificate_ptr what;
  };
  /// The certificates of one source that are not delivered yet. Only slots in the window are keys.
  struct window {
    std::set<std::uint64_t> verifying;
    std::map<std::uint64_t, certificate_ptr> verified;
    std::map<std::uint64_t, received> without_payload;
    std::vector<received> parked; ///< of unknown generations; at most parked_max
    fifo<received> backlog;       ///< the rest of one page
  };

  void verify_signatures(const received& input, quorum_checks checks);
  void accept(const received& input);
  void deliver_in_order(const peer_id& source);
  void park(const received& input);

  ledger& ledger_;
  const locks& locks_;
  const fragments& fragments_;
  std::map<peer_id, window> windows_; ///< by source; present and former members only
  bool paused_ = false;               ///< until the journal has synced what it has
};

} // namespace troupe::brb
