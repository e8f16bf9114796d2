// SPDX-License-Identifier: BSD-3-Clause
// The check "fair-payments". It compares the accounts that correct nodes have stored.
#include "actors/blocks/payments/payments_interface.hpp"
#include "node/tree/node_tree.hpp"
#include "tools/lab/check/check.hpp"
#include "tools/lab/services/files/files.hpp"

#include <fmt/format.h>

namespace troupe::lab {
namespace {

class payment_check final : public check {
public:
  payment_check() : check("fair-payments") {}

  void look(const cluster& nodes, duration at) override {
    std::map<node_index, blocks::peer_accounts> books;
    for (node_index i = 0; i < nodes.size(); ++i)
      if (nodes.up(i) && !nodes.lies(i) && !nodes.damaged(i) && nodes.life(i)->tree() != nullptr)
        books[i] = blocks::files{tree_host{*nodes.life(i)->tree()}}.service()->payments->stored();
    std::size_t signed_for = 0;
    for (auto& [owner, book] : books)
      for (node_index other = 0; other < nodes.size(); ++other) {
        const auto account = book[nodes.who().id(other)];
        const auto expect = [&, name = node_name(owner)](bool holds, std::string_view otherwise) {
          if (!holds)
            complain(at, fmt::format("{} {} {}", name, otherwise, node_name(other)));
        };
        // No faulty role sends a true part, or signs.
        expect(!nodes.lies(other) || account.bought == 0, "pays for false parts of");
        expect(!nodes.lies(other) || account.received.total == 0, "has taken a forged payment of");
        expect(!books.contains(other) || account.received.total <= books[other][nodes.who().id(owner)].bought,
               "has a payment that is not stored on");
        expect(account.unsigned_bytes <= blocks::sales::unsigned_max, "has sent too much to");
        signed_for += account.received.total;
      }
    checked(signed_for, " signed for");
  }
};

} // namespace

std::unique_ptr<check> new_payment_check() {
  return std::make_unique<payment_check>();
}

} // namespace troupe::lab
