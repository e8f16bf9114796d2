// SPDX-License-Identifier: BSD-3-Clause
#include <catch2/catch.hpp>

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <thread>

namespace steady_waits_test {

// If libstdc++ waited by the wall clock, this deadline would overflow, and each wait would return at once.
TEST_CASE("waits: a wait until the end of the steady clock lasts until it is woken", "[system]") {
  std::mutex guard;
  std::condition_variable changed;
  bool is_done = false;
  const std::jthread waker{[&] {
    std::this_thread::sleep_for(std::chrono::milliseconds{100});
    const std::scoped_lock held{guard};
    is_done = true;
    changed.notify_one();
  }};
  int waits = 0;
  for (std::unique_lock lock{guard}; !is_done; ++waits)
    changed.wait_until(lock, std::chrono::steady_clock::time_point::max());
  CHECK(waits < 5);
}

} // namespace steady_waits_test
