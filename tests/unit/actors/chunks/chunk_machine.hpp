// SPDX-License-Identifier: BSD-3-Clause
// A store of chunks on a disk in memory, for its tests.
#pragma once

#include "actors/chunks/store/chunk_store.hpp"

#include "actors/overlay/address.hpp"
#include "messages/types/random_stream.hpp"
#include "tests/support/mortal_disk.hpp"

#include <catch2/catch.hpp>

namespace chunk_store_test {

using namespace troupe;
using chunks::chunk_store;
using store::store_errc;
using addresses = std::vector<digest>;

constexpr std::uint64_t endless = ~std::uint64_t{0};
constexpr std::size_t chunk_size = 1'000; // bytes
inline const digest self = sha256(as_bytes("node"));

/// An address with this proximity to the node.
inline digest at(std::size_t proximity, std::uint64_t number) {
  auto made = sha256(as_bytes(std::to_string(number)));
  for (std::size_t bit = 0; bit <= proximity; ++bit) {
    const auto mask = static_cast<std::uint8_t>(0x80 >> bit % 8);
    const bool equal = ((made[bit / 8] ^ self[bit / 8]) & mask) == 0;
    if (equal == (bit == proximity))
      made[bit / 8] ^= mask;
  }
  return made;
}

inline addresses several(std::size_t bin, std::uint64_t first, std::size_t count) {
  addresses made;
  while (made.size() < count)
    made.push_back(at(bin, first++));
  return made;
}

inline bytes content_of(const digest& address, std::size_t size = chunk_size) {
  bytes made(size);
  std::ranges::copy(address, made.begin());
  return made;
}

inline expected<void, store_errc> put(chunk_store& to, const addresses& which,
                                      std::size_t size = chunk_size) {
  std::vector<bytes> contents;
  std::vector<chunk_store::item> all;
  for (const auto& one : which)
    all.push_back({one, contents.emplace_back(content_of(one, size))}); // moving does not change the data
  return to.put(all);
}

/// Pins the next chunks of a file. `first`: how many come before them.
inline bool pin(chunk_store& in, const digest& root, std::uint64_t first, const addresses& which) {
  return in.begin_pin(root) && in.pin(root, first, which).value();
}

struct machine {
  store::value_store::options how{.quota = 100 * chunk_size, .segment_size = 20'000, .keeps_damaged = true};
  std::shared_ptr<store::memory_storage> disk = std::make_shared<store::memory_storage>();
  std::shared_ptr<store::memory_record_store> records = std::make_shared<store::memory_record_store>();
  store::value_store::opened values = {};
  std::shared_ptr<chunk_store> now = nullptr;

  machine() { open(); }
  void open() {
    now.reset();
    values.store.reset();
    values = store::value_store::open(disk, records, how).value();
    const bool complete = values.lost == 0 && values.damaged == 0;
    now = chunk_store::open(values.store, self, complete, 7).value();
  }
  chunk_store* operator->() const { return now.get(); }
};

/// All chunks of a bin, as a peer gets them.
inline addresses listed_in(const machine& on, std::size_t bin, std::size_t count = 7) {
  addresses made;
  for (std::uint64_t next = 1;;) {
    const auto some = on->list(bin, next, endless, count).value();
    if (some.last < next)
      return made;
    REQUIRE((some.addresses.size() == count || some.last == on->newest()[bin]));
    made.insert(made.end(), some.addresses.begin(), some.addresses.end());
    next = some.last + 1;
  }
}

inline bool has(const machine& on, const digest& one) {
  return on->has({&one, 1}).value().front();
}

} // namespace chunk_store_test
