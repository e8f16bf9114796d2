// SPDX-License-Identifier: BSD-3-Clause
// Answers the requests of other sources with echoes. It binds each slot to one header with a lock, and the
// echo leaves only when the lock is synced. The same header always gets the same echo; another one is
// evidence against its source. Pure; owned by the replica. See docs/protocols/brb.md, Rules.
#pragma once

#include "actors/agreement/sync/lock_import.hpp"
#include "actors/agreement/types/ledger.hpp"

namespace troupe::brb {

class locks : replica_part {
public:
  locks(const replica_part& shared, ledger& values, const lock_import& imports);

  /// A fragment from the source comes as a request without payload. It is answered only if its slot is known.
  void on_request(const peer_id& from, const send_ptr& what);
  /// Goes on after the source's slots were delivered, its locks were imported, or the members have changed.
  void on_progress(const peer_id& source);

  /// The request that we hold for a slot that is not delivered, or null. Its signature is not always
  /// verified.
  send_ptr request_for(const peer_id& source, std::uint64_t sequence) const;
  /// Returns the source's verified requests that we have not locked yet, for example because an earlier slot
  /// is missing.
  std::vector<sealed_header> unlocked(const peer_id& source) const;
  /// Whether we know this signature for the header to be valid: it is our own echo, or the source's.
  bool is_verified(const operation_header& header, generation gen, const signature_check& check) const;

private:
  enum class stage : std::uint8_t { verifying, verified, locked };
  struct echo {
    std::optional<signature> seal; ///< nothing: it is being signed
    bool owed = false;             ///< the source has asked for it
  };
  struct slot {
    send_ptr request;
    stage at;
    std::map<generation, echo> echoes = {}; ///< at most generations_asked_max
  };
  using slot_key = std::pair<peer_id, std::uint64_t>; ///< source and sequence number

  std::optional<brb_errc> check_request(const peer_id& from, const send_message& what,
                                        const slot* known) const;
  generation oldest_generation(const peer_id& source) const;
  void open_slot(const send_ptr& what);
  void sign_echo(slot& open, generation gen);
  void lock_in_order(const peer_id& source);
  bool lock(slot& open);
  void send_echoes(slot& open);
  void refuse_second_header(const sealed_header& first, const send_message& second);
  slot* find(const operation_header& header);

  ledger& ledger_;
  const lock_import& imports_;
  std::map<slot_key, slot> slots_; ///< window_size for each source
};

} // namespace troupe::brb
