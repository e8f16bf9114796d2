// SPDX-License-Identifier: BSD-3-Clause
// The actor that keeps the accounts with all peers.
#include "actors/blocks/payments/payments_interface.hpp"
#include "actors/runtime/shell/shell.hpp"
#include "actors/store/segments/open_values.hpp"

namespace troupe::blocks {
namespace {

using cashier_inside = with_shell<cashier_handle>::extend<takes<resume>>;
using cashier_pointer = self_ptr<cashier_inside, struct cashier_state>;

/// Carries out the machine's effects.
struct cashier_state {
  using promise = reply_promise<expected<bool, file_problem>>;

  cashier_pointer self = nullptr;
  service_pointer service;
  std::map<std::uint64_t, promise> orders; ///< the machine limits them
  std::uint64_t last_order = 0;
  std::optional<shell<cashier, cashier_inside, std::reference_wrapper<cashier_state>>> core;
  static inline const char* name = "cashier";
  cashier_state() = default;

  std::uint64_t keep(const promise& done) {
    orders[++last_order] = done;
    return last_order;
  }
  void operator()(const till::answer& result) { orders.extract(result.order).mapped()(result.has_worked); }
  void operator()(till::send order) const {
    post(service->network, download::send{order.to, std::move(order.frame)});
  }
  void operator()(const till::punish& order) const {
    ++service->bans;
    post(service->links.peers, peer::misbehaved{order.peer, order.why, till::forgery_cost});
  }
  void operator()(const till::write& order) {
    const promise done{asker{self}, [this, order](const expected<bool, file_problem>& result) {
                         const bool is_stored = result.value_or(false); // the store logs why not
                         if (is_stored)
                           service->payments->note_stored(order.accounts);
                         core->feed(cashier::written{is_stored});
                         service->links.news("blocks");
                       }};
    store::record_order changes{{}, true, done};
    for (const auto& [peer, account] : order.accounts)
      changes.records.push_back(account_record(peer, account));
    post(service->links.store, std::move(changes));
  }
  void operator()(const till::ask_standing& order) const {
    const auto tell = [shared = service, order](const peer::peer_list& found) {
      const bool is_known = !found.empty() && (found.front().is_configured ||
                                               std::ranges::count(found.front().marks, "voting") > 0);
      tell_cashier(*shared, {sales::standing{order.peer, is_known}});
    };
    request_from<peer::peer_list>(
      service->links.caller, service->links.peers, sales::patience, peer::list_peers{order.peer}, tell,
      [](const std::string&) {}); // the part is refused, and the next one asks again
  }
  void operator()(till::read_group) const {
    read_settled(service, [](const std::string&) {}); // likewise
  }
  void operator()(const till::settle& order) {
    using result = expected<settlement, file_problem>;
    const files::answer<settlement> done = reply_promise<result>{
      asker{self}, [this, order](const result& paid) {
        core->feed(purchases::settling_ended{order.peer, paid ? "" : paid.error().text});
      }};
    settle_with(service, order.peer, done);
  }
};

cashier_inside::behavior_type cashier_actor(cashier_pointer self, node_context context,
                                            const service_pointer& service) {
  auto& state = self->state;
  state.self = self;
  state.service = service;
  auto& core =
    state.core.emplace(self, std::move(context), service->links.desk,
                       cashier{service->payments->terms, service->payments->stored()}, std::ref(state));
  core.start();
  return {[&core](const cashier_input& came) {
            std::visit([&](const auto& input) { core.feed(input); }, came.input);
          },
          [&](const reserve_part& order) { core.feed(sales::reserve{state.keep(order.done), order.peer}); },
          [&](const flush_payments& order) { core.feed(purchases::flush{state.keep(order.done)}); },
          [&core](const get_accounts& order) { order.done(core.snapshot()); },
          [&core](timer_fired fired) { core.wake(fired); },
          [](const persisted&) {},
          [&core](const verified& result) { core.feed(result); },
          [&](const signed_off& result) {
            ++state.service->payments->signatures;
            core.feed(result);
          },
          resumes};
}

} // namespace

expected<void, explained> add_cashier(const std::shared_ptr<running>& service, const section_values& with,
                                      stored_state& state, service_parts& parts) {
  const auto& links = service->links;
  const auto stored = state.records ? read_accounts(*state.records, state.remarks) : peer_accounts{};
  if (!stored)
    return unexpected(store::as_disk_error("the accounts of peers cannot be read")(stored.error()));
  service->payments = std::make_shared<payment_desk>();
  auto& desk = *service->payments;
  desk.note_stored(*stored);
  if (const auto found = links.services.find("agreement"); found != links.services.end())
    if (const auto* replica = std::any_cast<agreement::running>(&found->second);
        replica != nullptr && replica->type == "at2")
      desk.group.emplace(links, *replica);
  desk.terms = {links.self,
                links.network,
                service->price,
                with.number("credit"),
                desk.group.has_value(),
                with.number("strangers")};
  desk.address = spawn_proxy<cashier_handle>(*links.system, links.context.named("cashier-address"));
  parts.children.push_back(
    make_child({"cashier"}, desk.address, [service](auto& system, const auto& context) {
      return spawn(system, context, cashier_actor, service_pointer{service});
    }));
  return {};
}

std::vector<metric> payment_metrics(const payment_desk& desk) {
  std::uint64_t owed_to_us = 0;
  std::uint64_t we_owe = 0;
  std::uint64_t unsigned_bytes = 0;
  for (const auto& [peer, account] : desk.stored()) {
    owed_to_us = std::min(owed_to_us + account.owed_to_us(), total_max);
    we_owe = std::min(we_owe + account.we_owe(), total_max);
    unsigned_bytes += account.unsigned_bytes;
  }
  return {gauge("owed_to_us", "what peers have signed for and not settled", owed_to_us),
          gauge("we_owe", "what this node has signed for and not settled", we_owe),
          gauge("unsigned_bytes", "sold content that is neither signed for nor forgiven", unsigned_bytes),
          counter("payments_total", "payments that this node has signed", desk.signatures),
          counter("spent_total", "the price of all parts that this node has bought", desk.spent),
          counter("credit_refusals_total", "times that a peer got no part for lack of credit", desk.refusals),
          counter("settlements_total", "debts that this node has paid in its group", desk.settlements)};
}

} // namespace troupe::blocks
