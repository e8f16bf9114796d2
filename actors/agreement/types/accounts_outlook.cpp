// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/types/accounts_outlook.hpp"

#include "messages/codec/peer_id_text.hpp"

#include <algorithm>
#include <charconv>

namespace troupe::accounts {
namespace {

std::optional<std::uint64_t> amount_of(const std::string& text) {
  std::uint64_t value = 0;
  const auto* end = text.data() + text.size();
  const auto [stop, problem] = std::from_chars(text.data(), end, value);
  return problem == std::errc{} && stop == end ? std::optional{value} : std::nullopt;
}

std::optional<peer_id> actor_named(const std::string& text) {
  const auto who = parse_peer_id(text);
  return who && who->ed25519_key() ? std::optional{*who} : std::nullopt;
}

} // namespace

std::uint64_t owner_outlook::last_transfer() const {
  const auto applied = of_.at(owner_).transfers;
  return underway_.empty() ? applied : std::max(applied, underway_.back().counter);
}

wide owner_outlook::funds() const {
  const auto own = of_.at(owner_);
  auto left = own.balance;
  if (!own.open)
    left += opening_.value_or(0);
  for (const auto& earlier : inherited())
    left += of_.at(earlier.from).balance;
  left -= underway_sum_;
  for (auto applied = underway_.begin(); applied != underway_.end() && applied->counter <= own.transfers;
       ++applied)
    left += applied->amount;
  return left;
}

std::vector<inheritance> owner_outlook::inherited() const {
  if (!inheriting_)
    return of_.inherited_by(owner_);
  auto all = of_.inherited_by(inheriting_->from);
  all.push_back(*inheriting_);
  return all;
}

/// A key may be replaced before it has opened or inherited anything.
std::optional<peer_id> owner_outlook::account_to_inherit() const {
  if (keys_ != nullptr)
    for (const auto& key : keys_->earlier_keys(owner_))
      if (of_.at(key).open) // In an earlier group, another key may have inherited it.
        return of_.latest_key(key) == key ? std::optional{key} : std::nullopt;
  return std::nullopt;
}

std::optional<command> owner_outlook::first_command() const {
  return !open() && account_to_inherit() ? std::optional{command{"inherit"}} : std::nullopt;
}

std::uint64_t owner_outlook::moved_by(const operation& op) const {
  std::uint64_t earlier = 0;
  if (op.what == action::pay)
    for (const auto* totals : {&of_.paid_by(owner_), &promised_})
      if (const auto found = totals->find(op.to); found != totals->end())
        earlier = std::max(earlier, found->second);
  return op.amount - std::min(op.amount, earlier);
}

bool owner_outlook::has_room_for(const peer_id& payee) const {
  auto payees = of_.paid_by(owner_);
  payees.insert(promised_.begin(), promised_.end());
  return payees.contains(payee) || payees.size() < payees_max;
}

void owner_outlook::forget_applied() {
  const auto applied = of_.at(owner_).transfers;
  while (!underway_.empty() && underway_.front().counter <= applied) {
    underway_sum_ -= underway_.front().amount;
    underway_.pop_front();
  }
}

std::optional<accounts_errc> owner_outlook::judge(const operation& op, std::size_t most_accounts) const {
  if (op.owner != owner_)
    return accounts_errc::not_initiated_by_account_owner;
  if (op.what == action::inherit) {
    if (open())
      return accounts_errc::owner_already_has_an_account;
    if (op.to != account_to_inherit())
      return accounts_errc::from_account_does_not_exist;
    if (op.counter != of_.at(op.to).transfers + 1)
      return accounts_errc::transfer_not_next;
    return std::nullopt;
  }
  if (op.what == action::open) {
    if (open() || account_to_inherit())
      return accounts_errc::owner_already_has_an_account;
    if (of_.opening_balance() > 0 && op.amount != of_.opening_balance())
      return accounts_errc::wrong_opening_balance;
    if (of_.size() >= most_accounts)
      return accounts_errc::too_many_accounts;
    return std::nullopt;
  }
  if (op.what == action::pay && of_.opening_balance() == 0)
    return accounts_errc::no_opening_balance;
  if (!open())
    return accounts_errc::from_account_does_not_exist;
  if (op.to != owner_ && !of_.at(op.to).open)
    return accounts_errc::to_account_does_not_exist;
  // The balance of an old key is too high until its last transfer has arrived here.
  if (std::ranges::any_of(inherited(), [this](const inheritance& earlier) {
        return !of_.at(earlier.from).open || of_.at(earlier.from).transfers < earlier.transfers;
      }))
    return accounts_errc::from_account_does_not_exist;
  if (funds() < static_cast<wide>(moved_by(op)))
    return accounts_errc::insufficient_funds;
  if (op.counter != last_transfer() + 1)
    return accounts_errc::transfer_not_next;
  if (op.what == action::pay && !has_room_for(op.to))
    return accounts_errc::too_many_accounts;
  if (underway_.size() >= underway_max)
    return accounts_errc::too_many_underway;
  return std::nullopt;
}

expected<operation, accounts_errc> owner_outlook::read(const command& what) const {
  operation op{action::open, owner_, 0, {}, 0};
  if (const auto old = what.action == "inherit" ? account_to_inherit() : std::nullopt)
    return operation{action::inherit, owner_, of_.at(*old).transfers + 1, *old, 0};
  const bool transfer = what.action == "transfer" || what.action == "pay";
  if (!transfer && what.action != "open")
    return unexpected(accounts_errc::unknown_action);
  if (what.arguments.size() != (transfer ? 2 : 1))
    return unexpected(accounts_errc::bad_argument);
  const auto amount = amount_of(what.arguments.back());
  if (!amount)
    return unexpected(accounts_errc::bad_argument);
  op.amount = *amount;
  if (!transfer)
    return op;
  const auto to = actor_named(what.arguments[0]);
  if (!to)
    return unexpected(accounts_errc::bad_argument);
  op.what = what.action == "pay" ? action::pay : action::transfer;
  op.counter = last_transfer() + 1;
  op.to = *to;
  return op;
}

expected<bytes, std::string> owner_outlook::prepare(const command& what) const {
  const auto op = read(what);
  const auto wrong = op ? judge(*op, accounts_max) : std::optional{op.error()};
  if (wrong)
    return unexpected(std::string{name(*wrong)});
  const bool pays = op->what == action::transfer || op->what == action::pay;
  if (pays && keys_ != nullptr && !keys_->can_sign(op->to))
    return unexpected(std::string{name(accounts_errc::nobody_can_spend)});
  return encode(*op);
}

std::optional<std::string> owner_outlook::admit(byte_view operation) {
  forget_applied();
  const auto op = decode(operation);
  const auto wrong = op ? judge(*op, accounts_max + accounts_slack) : std::optional{accounts_errc::malformed};
  if (wrong)
    return std::string{name(*wrong)};
  if (op->what == action::open) {
    opening_ = op->amount;
    return std::nullopt;
  }
  if (op->what == action::inherit) {
    inheriting_ = {op->to, op->counter - 1};
    return std::nullopt;
  }
  underway_.push_back({op->counter, op->to == owner_ ? 0 : moved_by(*op)});
  if (op->what == action::pay)
    promised_[op->to] = std::max(promised_[op->to], op->amount);
  underway_sum_ += underway_.back().amount;
  return std::nullopt;
}

std::unique_ptr<data_type::outlook> replica::look_ahead(const peer_id& source) const {
  return std::make_unique<owner_outlook>(*this, source);
}

} // namespace troupe::accounts
