// SPDX-License-Identifier: BSD-3-Clause
// Lists debts, and settles them through the accounts of the voting group. Runs on the node's caller.
#include "actors/blocks/payments/payments_interface.hpp"

#include <fmt/format.h>

#include <sstream>

namespace troupe::blocks {
namespace {

constexpr std::string_view no_opening_balance = "NoOpeningBalance";

/// `error` is one of agreement::group.
file_problem settling_problem(const std::string& error) {
  static const std::map<std::string_view, const char*> advice{
    {no_opening_balance,
     "debts are settled in a group whose nodes all run with --type at2 and the same --opening-balance"},
    {"FromAccountDoesNotExist",
     "this node has no account (type `open` and the opening balance in its console)"},
    {"ToAccountDoesNotExist", "the peer has no account (type `open` and the opening balance in its console)"},
    {"InsufficientFunds",
     "this node's account has insufficient funds (compare `troupe debts` with `balance` in its console)"}};
  if (const auto known = advice.find(error); known != advice.end())
    return {409, known->second};
  return {504, fmt::format("the group has not answered: {} (it is safe to try again)", error)};
}

/// Calls `then` with the accounts, once they have all that was settled.
template <class T>
void with_accounts(const service_pointer& service, bool needs_group, const files::answer<T>& done,
                   const std::function<void(const peer_accounts&)>& then) {
  read_settled(service, [=](const std::string& error) {
    if (!error.empty() && (needs_group || error != no_opening_balance))
      return done(unexpected(settling_problem(error)));
    const auto came = [=](const expected<peer_accounts, file_problem>& accounts) {
      accounts ? then(*accounts) : done(unexpected(accounts.error()));
    };
    post(service->payments->address, get_accounts{{service->links.caller, came}});
  });
}

void pay_in_group(const service_pointer& service, const peer_id& peer, const settlement& due,
                  const files::answer<settlement>& done) {
  const auto paid = [=](const agreement::group::outcome& result) {
    if (!result)
      return done(unexpected(settling_problem(result.error().text)));
    ++service->payments->settlements;
    with_accounts(service, true, done, [=](const peer_accounts&) { done(due); });
  };
  service->payments->group->view([=](const membership::view_ptr& view) {
    if (!view)
      return done(unexpected(settling_problem("its replica is busy")));
    for (const auto& party : {service->links.self, peer})
      if (!view->voters().contains(party))
        return done(
          unexpected(file_problem{409, fmt::format("{} is no voter, and only voters of one group can settle",
                                                   party == peer ? short_name(peer) : "this node")}));
    if (due.paid == 0)
      return done(due);
    service->payments->group->execute({"pay", {to_base58(peer), std::to_string(due.total)}}, paid,
                                      brb::answer_when::delivered);
  });
}

} // namespace

void read_settled(const service_pointer& service, const std::function<void(const std::string&)>& done) {
  if (!service->payments->group)
    return done(std::string{no_opening_balance});
  service->payments->group->ask(
    {"payments", {to_base58(service->links.self)}}, [=](const expected<std::string, explained>& totals) {
      std::istringstream words{totals.value_or("")};
      std::uint64_t total = 0;
      for (std::string payer, payee; words >> payer >> payee >> total;)
        tell_cashier(*service,
                     {cashier::settled{parse_peer_id(payer).value(), parse_peer_id(payee).value(), total}});
      done(totals ? "" : totals.error().text);
    });
}

void await_payments(const service_pointer& service, const outcome_taker& done) {
  const auto came = [done](const expected<bool, file_problem>& is_stored) {
    if (is_stored && !*is_stored)
      return done(
        unexpected(file_problem{507, "the payment cannot be stored (check the node's disk and log)"}));
    done(is_stored.map([](bool) {}));
  };
  post(service->payments->address, flush_payments{{service->links.caller, came}});
}

void find_debts(const service_pointer& service, const files::answer<std::vector<debt>>& done) {
  with_accounts(service, false, done, [done](const peer_accounts& accounts) {
    std::vector<debt> debts;
    for (const auto& [peer, account] : accounts)
      if (account.received.total > 0 || account.bought > 0)
        debts.push_back({peer, account.owed_to_us(), account.we_owe()});
    done(std::move(debts));
  });
}

void settle_with(const service_pointer& service, const peer_id& peer, const files::answer<settlement>& done) {
  with_accounts(service, true, done, [service, peer, done](const peer_accounts& accounts) {
    const auto account = accounts.contains(peer) ? accounts.at(peer) : peer_account{};
    // Only the difference. Otherwise the peer could keep the money, and never settle its own debt.
    const auto due = account.we_owe() - std::min(account.we_owe(), account.owed_to_us());
    pay_in_group(service, peer, {due, account.settled_out + due}, done);
  });
}

} // namespace troupe::blocks
