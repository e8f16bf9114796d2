// SPDX-License-Identifier: BSD-3-Clause
// A Bloom filter of the addresses in a chunk store. With it, a request for a chunk that is elsewhere does not
// wait while the store writes to the disk. Deleted chunks stay in it until the node starts again. Any thread.
#pragma once

#include "messages/codec/packed.hpp"
#include "messages/coding/chunk_tree.hpp"

#include <algorithm>
#include <atomic>
#include <new>

#include <sys/mman.h>

namespace troupe::chunks {

class address_filter {
public:
  static constexpr std::uint64_t words_max = 8u << 20; ///< 64 MiB

  /// Takes a byte for each of the chunks. With so many, about 4 % of other addresses pass.
  explicit address_filter(std::uint64_t chunks) : size_(std::min(chunks / 8 + 1, words_max)) {
    // These pages take no memory and no time before they are written. calloc() may clear all of them.
    void* const pages =
      ::mmap(nullptr, size_ * sizeof(*words_), PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (pages == MAP_FAILED)
      throw std::bad_alloc{};
    words_ = static_cast<std::uint64_t*>(pages);
  }
  ~address_filter() { ::munmap(words_, size_ * sizeof(*words_)); }
  address_filter(const address_filter&) = delete;
  address_filter& operator=(const address_filter&) = delete;

  void add(const digest& address) { word(address) |= bits(address); }
  /// False only if the address was never added.
  bool may_have(const digest& address) const { return (word(address) & bits(address)) == bits(address); }

private:
  // Addresses are hashes, but the chunks of one node have their first bits in common.
  std::atomic_ref<std::uint64_t> word(const digest& of) const {
    return std::atomic_ref{words_[unpacker{byte_view{of}.last(8)}.u64() % size_]};
  }
  static std::uint64_t bits(const digest& of) {
    std::uint64_t made = 0;
    for (const auto byte : byte_view{of}.subspan(16, 4))
      made |= std::uint64_t{1} << (byte % 64);
    return made;
  }

  std::uint64_t size_;
  std::uint64_t* words_ = nullptr;
};

} // namespace troupe::chunks
