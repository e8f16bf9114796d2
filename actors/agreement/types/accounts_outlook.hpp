// SPDX-License-Identifier: BSD-3-Clause
// What an owner may still spend. Undelivered transfers count as spent, so the owner cannot spend money twice
// in any order of arrival. Must not outlive its replica.
#pragma once

#include "actors/agreement/types/accounts.hpp"

#include <deque>

namespace troupe::accounts {

class owner_outlook final : public data_type::outlook {
public:
  owner_outlook(const replica& of, const peer_id& owner) : of_(of), owner_(owner) {}

  expected<bytes, std::string> prepare(const command& what) const override;
  std::optional<std::string> admit(byte_view operation) override;
  void use(const member_keys& keys) override { keys_ = &keys; }
  std::optional<command> first_command() const override;

private:
  struct spent {
    std::uint64_t counter;
    std::uint64_t amount; ///< 0 for a transfer to the owner's own account
  };

  std::optional<accounts_errc> judge(const operation& op, std::size_t most_accounts) const;
  expected<operation, accounts_errc> read(const command& what) const;
  void forget_applied();
  std::uint64_t last_transfer() const;
  wide funds() const;
  std::vector<inheritance> inherited() const;
  std::optional<peer_id> account_to_inherit() const;
  std::uint64_t moved_by(const operation& op) const;
  bool has_room_for(const peer_id& payee) const;
  bool open() const { return opening_.has_value() || inheriting_.has_value() || of_.at(owner_).open; }

  const replica& of_;
  peer_id owner_;
  const member_keys* keys_ = nullptr;     ///< null: no key was replaced, and all can sign
  std::optional<inheritance> inheriting_; ///< undelivered, or applied since
  /// The balance of an opening that is undelivered or was applied since.
  std::optional<std::uint64_t> opening_;
  std::deque<spent> underway_; ///< counters ascending; those applied since are at the front
  wide underway_sum_ = 0;
  replica::totals promised_; ///< the highest ones that were admitted
};

} // namespace troupe::accounts
