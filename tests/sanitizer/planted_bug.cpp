// SPDX-License-Identifier: BSD-3-Clause
// Bugs in actors that the sanitizers must report, despite their options and suppressions.
// `planted_bug race`: two actors change one number. `planted_bug freed`: an actor reads what its sender has
// freed.
#include "actors/runtime/shell/spawn.hpp"

#include <caf/actor_system_config.hpp>

#include <atomic>
#include <iostream>
#include <memory>
#include <string_view>
#include <thread>

namespace {

struct increment {
  int* number;
  std::atomic<int>* arrivals;
  int actors;
};

using adder_handle = troupe::handle<troupe::takes<increment>>;

adder_handle::behavior_type adder(adder_handle::pointer self,
                                  troupe::node_context /*context*/) { // NOLINT(performance-*)
  return {[self](const increment& order) {
    // Relaxed, so that the actors run on different threads at the same time without being ordered.
    order.arrivals->fetch_add(1, std::memory_order_relaxed);
    while (order.arrivals->load(std::memory_order_relaxed) < order.actors)
      std::this_thread::yield();
    ++*order.number;
    self->quit();
  }};
}

} // namespace

int main(int count, char** arguments) {
  const std::string_view bug = count == 2 ? arguments[1] : "";
  if (bug != "race" && bug != "freed") {
    std::cerr << "usage: planted_bug race|freed\n";
    return 2;
  }
  const int actors = bug == "race" ? 2 : 1;
  auto number = std::make_unique<int>(0);
  std::atomic<int> arrivals = 0;
  const increment order{number.get(), &arrivals, actors};
  if (bug == "freed")
    number.reset();

  caf::actor_system_config config;
  config.set("scheduler.max-threads", 2);
  config.set("scheduler.policy", caf::atom("sharing"));
  caf::actor_system system{config}; // waits for the actors when it ends
  const troupe::node_context context{nullptr, nullptr, troupe::random_stream{1}, "adder"};
  for (int started = 0; started < actors; ++started)
    troupe::post(troupe::spawn(system, context, adder), order);
}
