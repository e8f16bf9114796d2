// SPDX-License-Identifier: BSD-3-Clause
// Two runs of a store's actor, each on a thread of its own.
#include "actors/runtime/shell/clock.hpp"
#include "actors/runtime/shell/supervisor_interface.hpp"
#include "actors/runtime/shell/system_config.hpp"
#include "actors/store/files/orders_interface.hpp"
#include "actors/store/store_errc.hpp"

#include <catch2/catch.hpp>

#include <future>
#include <semaphore>

namespace store_restart_test {

using namespace troupe;
using namespace std::chrono_literals;

namespace {

using result = expected<int, store::store_errc>;

/// What all runs share, as they would a disk.
struct shared_disk {
  std::atomic<int> opened{0}, users{0}, overlaps{0};
  std::counting_semaphore<> is_busy{0}, may_go_on{0}, has_started{0};

  void use(bool is_slow) {
    overlaps += users++;
    if (is_slow) {
      is_busy.release();
      may_go_on.acquire();
    }
    --users;
  }
};

struct slow_store {
  static constexpr const char* actor_name = "slow-store";
  /// Returns which opening has made this store.
  result work(bool is_slow) {
    disk.use(is_slow);
    return number;
  }
  void settle() {}
  expected<void, store::store_errc> sync_all() { return {}; }
  expected<bool, store::store_errc> tidy(std::uint64_t) { return false; }
  std::string broken_invariant() const { return {}; }

  shared_disk& disk;
  int number;
};
using slow_actor = store::store_actor<slow_store, &slow_store::work>;

struct no_log : log_sink {
  bool wants(log_level) const override { return false; }
  void write(log_level, std::string_view, time_point, std::string_view) override {}
};

} // namespace

TEST_CASE("store: a new run waits for the order of an old one, whose supervisor was killed",
          "[system][store]") {
  shared_disk disk;
  caf::actor_system_config config;
  configure(config, {schedule::pool, 2});
  caf::actor_system system{config};
  const node_context context{make_system_clock(system), std::make_shared<no_log>(), random_stream{1}, "node"};
  const auto caller = spawn_caller(system, context.named("caller"));
  const auto address = spawn_proxy<slow_actor::address>(system, context.named("address"));
  const auto home = std::make_shared<store::home<slow_store>>();
  home->open = [&disk] {
    disk.use(false);
    return std::make_shared<slow_store>(slow_store{disk, ++disk.opened});
  };
  REQUIRE(home->open_first());
  auto keeper = slow_actor::make({"store"}, address, home, true);
  keeper.start = [&disk, begin = keeper.start](auto& in, const auto& as) {
    disk.has_started.release(); // orders wait for this run from now on
    return begin(in, as);
  };
  const auto work = [&](bool is_slow) {
    const auto answer = std::make_shared<std::promise<int>>();
    store::ask<&slow_store::work>(address, {is_slow}, caller,
                                  [answer](result how) { answer->set_value(how.value_or(0)); });
    return answer->get_future();
  };

  const auto killed = spawn_supervisor(system, context.named("old"), {}, {keeper});
  disk.has_started.acquire();
  auto slow = work(true);
  disk.is_busy.acquire();
  caf::anon_send_exit(killed, caf::exit_reason::kill);
  // The address refuses orders once the supervisor is gone.
  while (work(false).wait_for(10ms) != std::future_status::ready)
    continue;
  const auto second = spawn_supervisor(system, context.named("new"), {}, {keeper});
  disk.has_started.acquire();
  auto next = work(false);
  CHECK(next.wait_for(300ms) == std::future_status::timeout);
  disk.may_go_on.release();
  CHECK(slow.get() == 1);
  CHECK(next.get() == 2);
  CHECK(work(false).get() == 2); // the end of the old run has not closed the new store
  CHECK(disk.overlaps.load() == 0);
  ask_to_stop(second);
  ask_to_stop(address);
  ask_to_stop(caller);
}

} // namespace store_restart_test
