// SPDX-License-Identifier: BSD-3-Clause
// A buyer and a seller trade, crash and lose messages, and each gets changed messages in the other's name.
// Neither may ever store more than was bought, and the seller no more than the buyer.
#include "tests/support/fuzz_script.hpp"
#include "tests/support/market.hpp"

#include <cstdlib>

using namespace troupe;
using namespace troupe::blocks;

namespace {

template <class Table>
void give_changed(test::market& on, std::size_t to, const chunk_ptr& frame, test::fuzz_script& script) {
  const auto run = frames_in(frame);
  auto payload = to_bytes(byte_view{run.owner->data() + run.items.at(0).offset, run.items.at(0).length});
  for (auto changes = script.next(); changes > 0; --changes) {
    const auto at = script.next() % payload.size();
    payload[at] ^= script.next();
  }
  const auto owner = chunk::copy_of(payload);
  if (const auto message = flat<Table>::adopt(owner, owner->data(), payload.size()))
    on.give(to, from_peer<Table>{on.id(1 - to), *message});
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  test::fuzz_script script{{data, std::min<std::size_t>(size, 1'024)}};
  test::market on{2, 100'000'000};
  std::uint64_t spent = 0;
  while (!script.empty()) {
    const auto step = script.next() % 8;
    const std::size_t number = script.next();
    const auto latest = on.nodes[0].machine.book().of(on.id(1)).received;
    if (step == 0)
      spent += on.buy(1, number << 12) ? (number << 12) * on.terms.price : 0;
    else if (step == 1)
      on.wait(std::chrono::milliseconds{20 * number});
    else if (step == 2)
      on.flush(1);
    else if (step == 3)
      on.restart(number % 2);
    else if (step == 4)
      on.nodes[number % 2].is_full = number > 127;
    else if (step == 5)
      on.nodes[number % 2].is_muted = number > 127;
    else if (step == 6)
      give_changed<wire::BlocksPayment>(on, 0, payment_frame(on.id(1), on.id(0), latest, true), script);
    else
      give_changed<wire::BlocksAccount>(on, 1, account_frame(2, number, latest), script);
    if (const auto [bought, received] = on.totals(1); received > bought || bought > spent)
      std::abort();
  }
  return 0;
}
