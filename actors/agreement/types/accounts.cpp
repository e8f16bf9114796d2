// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/types/accounts.hpp"

#include "messages/codec/packed.hpp"
#include "messages/codec/peer_id_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace troupe::accounts {
namespace {

constexpr std::uint8_t save_version = 1;
constexpr std::uint8_t save_version_with_totals = 2; // only in groups with an opening balance

std::optional<replica::totals> read_totals(unpacker& from) {
  replica::totals totals;
  for (auto left = from.u32(); left > 0; --left) {
    const auto payee = from.id();
    if (payee.empty() || (!totals.empty() && totals.rbegin()->first >= payee))
      return std::nullopt;
    totals[payee] = from.u64();
  }
  return totals;
}

/// A saved state ends before this list if no key has inherited.
std::optional<std::map<peer_id, inheritance>> read_inherited(unpacker& from) {
  std::map<peer_id, inheritance> all;
  if (from.done())
    return all;
  for (auto left = from.u32(); left > 0; --left) {
    const auto heir = from.id();
    const inheritance what{from.id(), from.u64()};
    if (heir.empty() || what.from.empty() || (!all.empty() && all.rbegin()->first >= heir))
      return std::nullopt;
    all[heir] = what;
  }
  return all.empty() ? std::nullopt : std::optional{std::move(all)};
}

} // namespace

std::string_view name(accounts_errc code) {
  switch (code) {
  case accounts_errc::not_initiated_by_account_owner:
    return "NotInitiatedByAccountOwner";
  case accounts_errc::owner_already_has_an_account:
    return "OwnerAlreadyHasAnAccount";
  case accounts_errc::from_account_does_not_exist:
    return "FromAccountDoesNotExist";
  case accounts_errc::to_account_does_not_exist:
    return "ToAccountDoesNotExist";
  case accounts_errc::insufficient_funds:
    return "InsufficientFunds";
  case accounts_errc::transfer_not_next:
    return "TransferNotNext";
  case accounts_errc::too_many_accounts:
    return "TooManyAccounts";
  case accounts_errc::too_many_underway:
    return "TooManyUnderway";
  case accounts_errc::malformed:
    return "Malformed";
  case accounts_errc::unknown_action:
    return "UnknownAction";
  case accounts_errc::bad_argument:
    return "BadArgument";
  case accounts_errc::account_does_not_exist:
    return "AccountDoesNotExist";
  case accounts_errc::wrong_opening_balance:
    return "WrongOpeningBalance";
  case accounts_errc::no_opening_balance:
    return "NoOpeningBalance";
  case accounts_errc::nobody_can_spend:
    return "NobodyCanSpend";
  }
  return "Unknown";
}

account replica::at(const peer_id& owner) const {
  const auto found = accounts_.find(owner);
  return found == accounts_.end() ? account{} : found->second;
}

std::optional<wide> replica::balance(const peer_id& owner) const {
  const auto key = latest_key(owner);
  auto of = at(key);
  for (const auto& earlier : inherited_by(key))
    of.balance += at(earlier.from).balance;
  return of.open ? std::optional{of.balance} : std::nullopt;
}

// A quorum lets no circle of keys pass. The limits of both loops hold for any state.
std::vector<inheritance> replica::inherited_by(const peer_id& owner) const {
  std::vector<inheritance> all;
  for (auto link = inherited_.find(owner); link != inherited_.end() && all.size() < inherited_.size();
       link = inherited_.find(link->second.from))
    all.push_back(link->second);
  return all;
}

peer_id replica::latest_key(const peer_id& owner) const {
  auto key = owner;
  for (std::size_t steps = 0; steps < inherited_.size(); ++steps) {
    const auto link = std::ranges::find(inherited_, key, [](const auto& one) { return one.second.from; });
    if (link == inherited_.end())
      break;
    key = link->first;
  }
  return key;
}

const replica::totals& replica::paid_by(const peer_id& payer) const {
  static const totals nothing;
  const auto found = paid_.find(payer);
  return found == paid_.end() ? nothing : found->second;
}

std::string replica::payments_of(const peer_id& owner) const {
  std::string text;
  for (const auto& [payer, payees] : paid_)
    for (const auto& [payee, total] : payees)
      if (payer == owner || payee == owner)
        text += fmt::format("{}{} {} {}", text.empty() ? "" : " ", to_base58(payer), to_base58(payee), total);
  return text;
}

// The result may depend only on the source's own operations, as those of others arrive in any order. So the
// balance is not checked here; a quorum has found it sufficient.
void replica::apply(const peer_id& source, byte_view operation) {
  const auto op = decode(operation);
  if (!op || op->owner != source || (op->what == action::pay && opening_balance_ == 0))
    return;
  if (op->what == action::open) {
    auto& own = accounts_[source];
    if (own.open || (opening_balance_ > 0 && op->amount != opening_balance_))
      return;
    own.open = true;
    own.balance += op->amount;
    return;
  }
  if (op->what == action::inherit) {
    if (!std::exchange(accounts_[source].open, true))
      inherited_[source] = {op->to, op->counter - 1};
    return;
  }
  const auto from = accounts_.find(source);
  if (from == accounts_.end() || !from->second.open || op->counter != from->second.transfers + 1)
    return;
  auto moved = op->amount;
  if (op->what == action::pay) {
    auto& total = paid_[source][op->to];
    moved -= std::min(moved, total);
    total += moved;
  }
  from->second.balance -= moved;
  from->second.transfers = op->counter;
  accounts_[op->to].balance += moved;
}

command replica::command_of(byte_view encoded) const {
  const auto op = decode(encoded);
  if (!op)
    return data_type::command_of(encoded);
  const auto amount = std::to_string(op->amount);
  if (op->what == action::open)
    return {"open", {amount}};
  if (op->what == action::inherit)
    return {"inherit", {to_base58(op->to)}};
  return {op->what == action::pay ? "pay" : "transfer", {to_base58(op->to), amount}};
}

std::string replica::read() const {
  std::string text;
  for (const auto& [owner, of] : accounts_)
    if (of.open && latest_key(owner) == owner)
      text += fmt::format("{}{}: {}", text.empty() ? "" : ", ", short_name(owner), *balance(owner));
  return "{" + text + "}";
}

expected<std::string, std::string> replica::answer(const command& question) const {
  if (question.arguments.empty())
    return read();
  const auto who = parse_peer_id(question.arguments[0]);
  if (!who || question.arguments.size() != 1)
    return unexpected(std::string{name(accounts_errc::bad_argument)});
  if (question.action == "payments") {
    if (opening_balance_ == 0)
      return unexpected(std::string{name(accounts_errc::no_opening_balance)});
    return payments_of(*who);
  }
  const auto of = balance(*who);
  if (!of)
    return unexpected(std::string{name(accounts_errc::account_does_not_exist)});
  return fmt::format("{}", *of);
}

bytes replica::save() const {
  packer to;
  to.u8(opening_balance_ > 0 ? save_version_with_totals : save_version)
    .u32(static_cast<std::uint32_t>(accounts_.size()));
  for (const auto& [owner, of] : accounts_) {
    __extension__ const auto balance = static_cast<unsigned __int128>(of.balance);
    to.id(owner).u8(of.open ? 1 : 0).u64(of.transfers);
    to.u64(static_cast<std::uint64_t>(balance)).u64(static_cast<std::uint64_t>(balance >> 64));
    if (opening_balance_ == 0)
      continue;
    to.u32(static_cast<std::uint32_t>(paid_by(owner).size()));
    for (const auto& [payee, total] : paid_by(owner))
      to.id(payee).u64(total);
  }
  if (!inherited_.empty())
    to.u32(static_cast<std::uint32_t>(inherited_.size()));
  for (const auto& [heir, what] : inherited_)
    to.id(heir).id(what.from).u64(what.transfers);
  return to.take();
}

bool replica::load(byte_view saved) {
  unpacker from{saved};
  if (from.u8() != (opening_balance_ > 0 ? save_version_with_totals : save_version))
    return false;
  std::map<peer_id, account> read;
  std::map<peer_id, totals> paid;
  for (auto left = from.u32(); left > 0 && from.good(); --left) {
    const auto owner = from.id();
    const auto open = from.u8();
    account of{open == 1, 0, from.u64()};
    const auto low = from.u64();
    __extension__ const auto balance = static_cast<unsigned __int128>(from.u64()) << 64 | low;
    of.balance = static_cast<wide>(balance);
    // Accounts must be ascending: equal states must have equal bytes.
    const bool ascending = read.empty() || read.rbegin()->first < owner;
    if (owner.empty() || open > 1 || !ascending || (!of.open && of.transfers != 0))
      return false;
    read.emplace_hint(read.end(), owner, of);
    auto payees = opening_balance_ > 0 ? read_totals(from) : totals{};
    if (!payees)
      return false;
    if (!payees->empty())
      paid[owner] = *std::move(payees);
  }
  auto inherited = read_inherited(from);
  if (!inherited || !from.done())
    return false;
  inherited_ = *std::move(inherited);
  accounts_ = std::move(read);
  paid_ = std::move(paid);
  return true;
}

} // namespace troupe::accounts
