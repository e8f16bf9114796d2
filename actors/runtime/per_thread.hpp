// SPDX-License-Identifier: BSD-3-Clause
// Several copies of some counters, so that threads which count all the time need not take one cache line from
// each other. Threads may still share a copy, so T must be thread-safe.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>

namespace troupe {

template <class T>
class per_thread {
public:
  T& local() {
    static std::atomic<std::size_t> threads{0};
    static thread_local const std::size_t index = threads++;
    return copies_[index % copies_.size()].value;
  }
  /// Adds up what `get` returns for each copy.
  template <class Get>
  auto sum(const Get& get) const {
    decltype(get(copies_.front().value)) total{};
    for (const auto& each : copies_)
      total += get(each.value);
    return total;
  }

private:
  struct alignas(64) copy {
    T value{};
  };
  std::array<copy, 8> copies_;
};

} // namespace troupe
