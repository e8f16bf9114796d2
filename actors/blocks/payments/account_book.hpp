// SPDX-License-Identifier: BSD-3-Clause
// The accounts of a node with its peers, and which state of them is on the disk (docs/protocols/payments.md).
// Changes are written in batches, one at a time. Pure; a part of the cashier.
#pragma once

#include "actors/store/record_store.hpp"
#include "messages/codec/blocks_codec.hpp"

#include <map>
#include <set>

namespace troupe::blocks {

/// All amounts are totals since the beginning, up to total_max.
struct peer_account {
  signed_total received;            ///< the peer's highest payment
  std::uint64_t bought = 0;         ///< what this node has owed the peer
  std::uint64_t settled_in = 0;     ///< what the peer has paid in the group
  std::uint64_t settled_out = 0;    ///< what this node has paid there
  std::uint64_t unsigned_bytes = 0; ///< sent, and neither signed for nor forgiven
  bool is_known = false;            ///< a voter or a configured peer

  /// Whether the peer has limits of its own. Keys are free, so all that have never signed share one
  /// allowance.
  bool is_customer() const { return is_known || received.total > 0; }
  std::uint64_t owed_to_us() const { return received.total - std::min(received.total, settled_in); }
  std::uint64_t we_owe() const { return bought - std::min(bought, settled_out); }
  /// The peer's debt less this node's.
  std::int64_t balance() const {
    return static_cast<std::int64_t>(owed_to_us()) - static_cast<std::int64_t>(we_owe());
  }
  friend bool operator==(const peer_account&, const peer_account&) = default;
};
/// The account with the node's own id has the unsigned bytes of all peers that are no customers yet.
using peer_accounts = std::map<peer_id, peer_account>;

store::record_change account_record(const peer_id& peer, const peer_account& account);
/// Leaves damaged accounts out, and adds a line for each to `remarks`.
expected<peer_accounts, store::store_errc> read_accounts(store::record_store& records,
                                                         std::vector<std::string>& remarks);

class account_book {
public:
  static constexpr std::size_t accounts_max = 4'096;
  /// With so many accounts, a stranger that wants to buy gets none. The rest is for those whom the user
  /// chose.
  static constexpr std::size_t strangers_max = 2'048;

  explicit account_book(const peer_accounts& stored) : current_(stored), stored_(stored) {}

  const peer_accounts& all() const { return current_; }
  peer_account of(const peer_id& peer) const { return find(current_, peer); }
  peer_account stored(const peer_id& peer) const { return find(stored_, peer); }
  bool has_room(const peer_id& peer, std::size_t limit = accounts_max) const {
    return current_.contains(peer) || current_.size() < limit;
  }
  /// Makes the account if there is none.
  peer_account& change(const peer_id& peer);

  bool can_write() const { return writing_.empty() && !changed_.empty(); }
  /// The accounts that have changed.
  peer_accounts begin_write();
  /// After a failure, the next write has these accounts again.
  void end_write(bool is_stored);

private:
  static peer_account find(const peer_accounts& accounts, const peer_id& peer);

  peer_accounts current_;
  peer_accounts stored_;
  peer_accounts writing_;
  std::set<peer_id> changed_;
};

} // namespace troupe::blocks
