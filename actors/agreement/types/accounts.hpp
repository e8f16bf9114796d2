// SPDX-License-Identifier: BSD-3-Clause
// Accounts and transfers between them without consensus (AT2, docs/protocols/accounts.md). Only its
// owner spends from an account, so each source's own order is enough. Balances are stored, not
// computed from a history. A transfer is identified by its source and number and does not name the
// transfers that it depends on.
#pragma once

#include "actors/agreement/types/data_type.hpp"
#include "messages/codec/accounts_codec.hpp"

#include <map>

namespace troupe::accounts {

/// Large enough for the sum of all accounts of a group, also below zero.
__extension__ typedef __int128 wide;

constexpr std::size_t accounts_max = 65'536; ///< open accounts; above this, `open` is refused
/// When judging others' operations, so many more accounts are allowed. Otherwise members that open accounts
/// at the same time could block each other.
constexpr std::size_t accounts_slack = 1024;
constexpr std::size_t underway_max = 65'536; ///< undelivered transfers of one source
constexpr std::size_t payees_max = 1024;     ///< accounts that one owner uses `pay` for

enum class accounts_errc : std::uint8_t {
  not_initiated_by_account_owner = 1, ///< the owner is not the source
  owner_already_has_an_account = 2,
  from_account_does_not_exist = 3,
  to_account_does_not_exist = 4, ///< or not known here yet; the source sends again
  insufficient_funds = 5,        ///< or incoming money is not known here yet; the source sends again
  transfer_not_next = 6,         ///< the counter does not follow that of the owner's last transfer
  too_many_accounts = 7,         ///< more than accounts_max
  too_many_underway = 8,         ///< more than underway_max
  malformed = 9,                 ///< not an operation of this type
  unknown_action = 10,           ///< a command other than open, transfer and balance
  bad_argument = 11,             ///< invalid arguments of the command
  account_does_not_exist = 12,   ///< the account whose balance was requested
  wrong_opening_balance = 13,    ///< not that of the group
  no_opening_balance = 14,       ///< the group has set none, so it has no `pay`
  nobody_can_spend = 15,         ///< the payee's key is no member, or signs nothing more
};
/// The names of the original, as the console prints them.
std::string_view name(accounts_errc code);

struct account {
  bool open = false; ///< false if money arrived before the account was opened
  /// The opening balance plus incoming minus outgoing transfers. Negative while
  /// incoming ones are not known yet.
  wide balance = 0;
  std::uint64_t transfers = 0; ///< number of the owner's last transfer
};

/// The old key whose account a new key has taken over.
struct inheritance {
  peer_id from;
  std::uint64_t transfers = 0; ///< all that the old key has made
};

/// Commands: `open BALANCE`, `transfer PEER_ID AMOUNT`, `pay PEER_ID TOTAL`.
class replica final : public data_type {
public:
  using totals = std::map<peer_id, std::uint64_t>; ///< by payee

  replica() = default;
  explicit replica(std::uint64_t opening_balance) : opening_balance_(opening_balance) {}

  std::unique_ptr<outlook> look_ahead(const peer_id& source) const override;
  void apply(const peer_id& source, byte_view operation) override;
  /// The open accounts, ascending by id, e.g. "{i:3497d6: 95, i:8a4e12: 5}".
  std::string read() const override;
  /// Answers `balance PEER_ID` with that balance, e.g. "95".
  /// Answers `payments PEER_ID` with three words for each total from or to it: payer, payee and total.
  expected<std::string, std::string> answer(const command& question) const override;
  command command_of(byte_view encoded) const override;
  bytes save() const override;
  bool load(byte_view saved) override;

  /// Returns nothing if the account is not open. All keys of one member give the same answer.
  std::optional<wide> balance(const peer_id& owner) const;
  /// What this key has inherited, what that old key has inherited, and so on.
  std::vector<inheritance> inherited_by(const peer_id& owner) const;
  /// The key that has inherited from this one last, or this one.
  peer_id latest_key(const peer_id& owner) const;
  account at(const peer_id& owner) const;
  std::size_t size() const { return accounts_.size(); }
  /// 0: any balance is accepted, and `pay` is not.
  std::uint64_t opening_balance() const { return opening_balance_; }
  const totals& paid_by(const peer_id& payer) const;

private:
  std::string payments_of(const peer_id& owner) const;

  std::uint64_t opening_balance_ = 0;
  std::map<peer_id, totals> paid_; // by payer
  std::map<peer_id, account> accounts_;
  /// By new key. No money moves: an account is the sum of its keys, whatever the order of their operations.
  std::map<peer_id, inheritance> inherited_;
};

} // namespace troupe::accounts
