// SPDX-License-Identifier: BSD-3-Clause
// Runs cashiers with their disks, keys and lanes, in virtual time. Node 0 sells, and all have the same terms.
#pragma once

#include "actors/blocks/library.hpp"
#include "actors/blocks/payments/cashier.hpp"
#include "tests/support/only_frame.hpp"

namespace troupe::test {

class market {
public:
  using cashier = blocks::cashier;
  using till = blocks::till;

  struct trader {
    key_pair key;
    cashier machine{{}, {}};
    blocks::peer_accounts disk = {};
    std::map<timer_id, time_point> timers = {};
    bool is_full = false;  ///< its disk
    bool is_muted = false; ///< what it sends is lost
    bool is_known = false; ///< to the others
    std::size_t writes = 0, frames = 0, punished = 0, notes = 0, settles = 0;
  };

  explicit market(std::size_t size, std::uint64_t credit = 1'000'000'000)
    : terms{{}, "market", 2, credit, true, blocks::account_book::strangers_max} {
    for (std::size_t i = 0; i < size; ++i) {
      nodes.push_back({key_pair::from_seed({static_cast<std::uint8_t>(i)})});
      numbers_[id(i)] = i;
      restart(i);
    }
  }

  peer_id id(std::size_t node) const { return nodes[node].key.id(); }
  void restart(std::size_t node) {
    terms.self = id(node);
    nodes[node].timers.clear();
    nodes[node].machine = cashier{terms, nodes[node].disk};
    nodes[node].machine.start(now);
    for (std::size_t other = 1; other < nodes.size(); ++other)
      if (node == 0 || node == other) {
        feed(0, cashier::lane_changed{id(other), true});
        give(other, cashier::lane_changed{id(0), true});
      }
  }
  void give(std::size_t node, const auto& input) {
    feed(node, input);
    run();
  }
  void wait(duration time) {
    for (const auto end = now + time; now < end; run()) {
      now += blocks::purchases::batch_time;
      for (auto& node : nodes)
        for (const auto& [timer, at] : std::map{node.timers})
          if (at <= now && node.timers.erase(timer) > 0)
            node.machine.expire(timer, now);
    }
  }

  /// The answer, now and later.
  const std::optional<bool>& reserve(std::size_t buyer, std::size_t seller = 0) {
    give(seller, blocks::sales::reserve{++orders_, id(buyer)});
    return answers_[orders_];
  }
  const std::optional<bool>& flush(std::size_t buyer) {
    give(buyer, blocks::purchases::flush{++orders_});
    return answers_[orders_];
  }
  /// False if a part has to wait, or is refused.
  bool buy(std::size_t buyer, std::size_t size, std::size_t seller = 0) {
    give(buyer, blocks::purchases::price_seen{id(seller)});
    while (size > 0 && reserve(buyer, seller) == true) {
      const auto part = static_cast<std::uint32_t>(std::min<std::size_t>(size, blocks::part_size));
      give(seller, blocks::sales::release{id(buyer), blocks::part_size - part});
      give(buyer, blocks::purchases::part_checked{id(seller), terms.price, part, true});
      size -= part;
    }
    return size == 0;
  }
  blocks::signed_total signed_by(std::size_t payer, std::size_t payee, std::uint64_t total,
                                 std::string_view network = "market") const {
    return {total, nodes[payer].key.sign(blocks::payment_statement(network, id(payer), id(payee), total))};
  }
  void say(std::size_t from, std::size_t to, const chunk_ptr& frame) {
    carry_out(from, till::send{id(to), frame});
    run();
  }
  /// What the disks of the buyer and of node 0 have.
  std::pair<std::uint64_t, std::uint64_t> totals(std::size_t buyer) const {
    return {blocks::account_book{nodes[buyer].disk}.of(id(0)).bought,
            blocks::account_book{nodes[0].disk}.of(id(buyer)).received.total};
  }

  blocks::trade_terms terms; ///< from the next restart on
  std::vector<trader> nodes;
  time_point now{std::chrono::hours{1}};

private:
  void feed(std::size_t node, const auto& input) { nodes[node].machine.handle(input, now); }
  void run() {
    for (bool is_busy = true; std::exchange(is_busy, false);)
      for (std::size_t node = 0; node < nodes.size(); ++node)
        while (const auto effect = nodes[node].machine.poll()) {
          is_busy = true;
          std::visit([&](const auto& order) { carry_out(node, order); }, *effect);
        }
  }
  void carry_out(std::size_t node, const arm& order) { nodes[node].timers[order.timer] = now + order.after; }
  void carry_out(std::size_t node, const note&) { ++nodes[node].notes; }
  void carry_out(std::size_t node, const till::settle&) { ++nodes[node].settles; }
  void carry_out(std::size_t, till::read_group) {}
  void carry_out(std::size_t, const till::punish& order) { ++nodes[numbers_.at(order.peer)].punished; }
  void carry_out(std::size_t, const till::answer& result) { answers_[result.order] = result.has_worked; }
  void carry_out(std::size_t node, const sign& order) {
    feed(node, signed_off{order.id, to_bytes(nodes[node].key.sign(order.message))});
  }
  void carry_out(std::size_t node, const verify& order) {
    feed(node, verified{order.id, verify_ed25519(order.signer, order.message, order.signed_by)});
  }
  void carry_out(std::size_t node, const till::ask_standing& order) {
    feed(node, blocks::sales::standing{order.peer, nodes[numbers_.at(order.peer)].is_known});
  }
  void carry_out(std::size_t node, const till::write& order) {
    ++nodes[node].writes;
    if (!nodes[node].is_full)
      for (const auto& [peer, account] : order.accounts)
        nodes[node].disk[peer] = account;
    feed(node, cashier::written{!nodes[node].is_full});
  }
  void carry_out(std::size_t node, const till::send& order) {
    ++nodes[node].frames;
    if (nodes[node].is_muted)
      return;
    const auto type = frames_in(order.frame).items.at(0).type;
    if (type == frame_type_v<wire::BlocksWant>)
      feed(node, blocks::purchases::price_seen{order.to});
    else if (type == frame_type_v<wire::BlocksPayment>)
      feed(numbers_.at(order.to),
           from_peer<wire::BlocksPayment>{id(node), only_frame<wire::BlocksPayment>(order.frame)});
    else
      feed(numbers_.at(order.to),
           from_peer<wire::BlocksAccount>{id(node), only_frame<wire::BlocksAccount>(order.frame)});
  }

  std::map<peer_id, std::size_t> numbers_;
  std::map<std::uint64_t, std::optional<bool>> answers_;
  std::uint64_t orders_ = 0;
};

} // namespace troupe::test
