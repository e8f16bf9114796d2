// SPDX-License-Identifier: BSD-3-Clause
// A store of chunks on a disk in memory, for its tests.
#pragma once

#include "actors/chunks/store/chunk_store.hpp"

#include "actors/overlay/address.hpp"
#include "messages/types/random_stream.hpp"
#include "tests/support/mortal_disk.hpp"

#include <catch2/catch.hpp>

#include <functional>

namespace chunk_store_test {

using namespace troupe;
using chunks::chunk_store;
using store::store_errc;
using addresses = std::vector<digest>;

using chunks::bin_numbers;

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
  made[7] = 0; // the top byte of the span: an ordinary chunk
  return made;
}

inline chunks::chunk_batch batch_of(const addresses& which, std::size_t size = chunk_size) {
  const auto contents = std::make_shared<std::vector<bytes>>();
  chunks::chunk_batch batch{{}, contents};
  for (const auto& one : which) // moving does not change the data
    batch.chunks.push_back({one, contents->emplace_back(content_of(one, size))});
  return batch;
}

inline expected<void, store_errc> put(chunk_store& to, const addresses& which,
                                      std::size_t size = chunk_size) {
  return to.put(batch_of(which, size));
}

/// Pins the next chunks of a file. `first`: how many come before them.
inline bool pin(chunk_store& in, const digest& root, std::uint64_t first, const addresses& which,
                const chunk_store::ticket& by = nullptr) {
  return in.begin_pin(root, false) && in.pin(by, root, first, batch_of(which)).value();
}

/// Leaves the upload open.
inline chunk_store::ticket begin_upload(chunk_store& to, const addresses& which) {
  auto ticket = store::make_upload_ticket();
  REQUIRE(to.begin_upload(ticket, store::writer::owner));
  REQUIRE(to.add_to_upload(ticket, batch_of(which)));
  return ticket;
}

inline expected<void, store_errc> upload(chunk_store& to, const digest& file, const addresses& which,
                                         store::writer by = store::writer::owner) {
  const auto ticket = store::make_upload_ticket();
  const auto done = to.begin_upload(ticket, by)
                      .and_then([&] { return to.add_to_upload(ticket, batch_of(which)); })
                      .and_then([&] { return to.finish_upload(ticket, file); })
                      .map([](const digest&) {});
  to.settle();
  return done;
}

struct machine {
  store::value_store::options how{.quota = 100 * chunk_size, .segment_size = 20'000};
  std::shared_ptr<store::memory_storage> disk = std::make_shared<store::memory_storage>();
  std::shared_ptr<store::memory_record_store> records = std::make_shared<store::memory_record_store>();
  store::value_store::opened values = {};
  std::shared_ptr<chunk_store> now = nullptr;
  chunks::withdrawal withdrawn = std::make_shared<char>(); ///< no peer counts on this store

  machine() { open(); }
  void open() {
    now.reset();
    values.store.reset();
    values = store::value_store::open(disk, records, how).value();
    const bool complete = values.lost == 0 && values.damaged == 0;
    now = chunk_store::open(values.store, self, complete, 7).value();
    REQUIRE(now->set_withdrawal(withdrawn));
  }
  chunk_store* operator->() const { return now.get(); }

  chunks::store_state state() const { return now->status().value(); }
  bin_numbers newest() const { return now->summary().newest; }
  std::uint64_t epoch() const { return now->summary().epoch; }
  std::uint64_t losses() const { return now->summary().losses; }
  /// Empty if it is not stored.
  bytes read(const digest& address) const { return now->read({address}).value().front(); }
  /// Enough peers have all chunks that are stored now.
  void spread() const { REQUIRE(now->set_copies(newest(), newest())); }
  /// The node serves nobody, so it may delete the chunks of others.
  void only_cache() const { REQUIRE(now->set_depth(0, false)); }
};

/// All chunks of a bin, as a peer gets them.
inline addresses listed_in(const machine& on, std::size_t bin, std::size_t count = 7) {
  addresses made;
  for (std::uint64_t next = 1;;) {
    const auto some = on->list(bin, next, 0, count).value();
    if (some.last < next)
      return made;
    REQUIRE((some.addresses.size() == count || some.last == on.newest()[bin]));
    made.insert(made.end(), some.addresses.begin(), some.addresses.end());
    next = some.last + 1;
  }
}

inline bool has(const machine& on, const digest& one) {
  return on.read(one) == content_of(one);
}

inline bool has_all(const machine& on, const addresses& all) {
  return std::ranges::all_of(all, [&](const digest& one) { return has(on, one); });
}

/// Changes a bit in each copy of the chunk on the disk.
inline void damage(machine& on, const digest& chunk) {
  const auto content = content_of(chunk, 600);
  for (const auto files = on.disk->list().value(); const auto& file : files) {
    const auto log = on.disk->read(file).value();
    const std::boyer_moore_horspool_searcher searcher{content.begin(), content.begin() + 32};
    for (auto place = log.begin(); (place = std::search(place, log.end(), searcher)) != log.end(); ++place)
      if (log.end() - place >= std::ssize(content) && std::equal(content.begin(), content.end(), place))
        on.disk->flip(file, static_cast<std::size_t>(place - log.begin()) + 500, 3);
  }
}

} // namespace chunk_store_test
