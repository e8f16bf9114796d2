// SPDX-License-Identifier: BSD-3-Clause
#include "actors/blocks/payments/account_book.hpp"

#include "messages/codec/packed.hpp"

namespace troupe::blocks {
namespace {

constexpr std::string_view account_keys = "blocks/account/";
constexpr std::string_view account_keys_end = "blocks/account0";
constexpr std::uint8_t account_version = 1;

/// Records have an amount in the second place that nothing uses.
auto amounts_in(auto& account, auto& unused) {
  return std::array{&account.received.total, &unused,
                    &account.bought,         &account.settled_in,
                    &account.settled_out,    &account.unsigned_bytes};
}

std::optional<peer_account> account_in(byte_view value) {
  unpacker from{value};
  peer_account account;
  bool is_valid = from.u8() == account_version;
  std::uint64_t unused = 0;
  for (auto* amount : amounts_in(account, unused)) {
    *amount = from.u64();
    is_valid = is_valid && *amount <= total_max;
  }
  std::ranges::copy(from.raw(sizeof(signature)), account.received.seal.begin());
  account.is_known = from.u8() != 0;
  return is_valid && from.done() ? std::optional{account} : std::nullopt;
}

} // namespace

store::record_change account_record(const peer_id& peer, const peer_account& account) {
  packer value;
  value.u8(account_version);
  const std::uint64_t unused = 0;
  for (const auto* amount : amounts_in(account, unused))
    value.u64(*amount);
  value.raw(account.received.seal).u8(account.is_known ? 1 : 0);
  return {packer{}.raw(as_bytes(account_keys)).id(peer).take(), value.take()};
}

expected<peer_accounts, store::store_errc> read_accounts(store::record_store& records,
                                                         std::vector<std::string>& remarks) {
  const auto found =
    records.scan(as_bytes(account_keys), as_bytes(account_keys_end), store::record_changes_max);
  if (!found)
    return unexpected(found.error());
  peer_accounts accounts;
  for (const auto& record : *found) {
    unpacker key{record.key};
    key.raw(account_keys.size());
    const auto peer = key.id();
    if (const auto account = account_in(record.value); account && key.done())
      accounts[peer] = *account;
    else
      remarks.emplace_back("the account of a peer is damaged on the disk: it is learnt again from that peer");
  }
  return accounts;
}

peer_account account_book::find(const peer_accounts& accounts, const peer_id& peer) {
  const auto found = accounts.find(peer);
  return found == accounts.end() ? peer_account{} : found->second;
}

peer_account& account_book::change(const peer_id& peer) {
  changed_.insert(peer);
  return current_[peer];
}

peer_accounts account_book::begin_write() {
  for (const auto& peer : std::exchange(changed_, {}))
    writing_[peer] = current_.at(peer);
  return writing_;
}

void account_book::end_write(bool is_stored) {
  for (const auto& [peer, account] : std::exchange(writing_, {}))
    if (is_stored)
      stored_[peer] = account;
    else
      changed_.insert(peer);
}

} // namespace troupe::blocks
