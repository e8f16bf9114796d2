// SPDX-License-Identifier: BSD-3-Clause
// The allocator of one ngtcp2 connection. ngtcp2 0.12 never frees some of the frames that it has sent again,
// so this frees what is left when the connection is gone. Owned by a session.
#pragma once

#include <boost/unordered/unordered_flat_set.hpp>
#include <ngtcp2/ngtcp2.h>

#include <cstdlib>

namespace troupe::transport::quic {

class library_memory {
public:
  library_memory() = default;
  library_memory(const library_memory&) = delete;
  library_memory& operator=(const library_memory&) = delete;
  ~library_memory() {
    for (void* block : blocks_)
      std::free(block);
  }

  const ngtcp2_mem* allocator() const { return &functions_; }

private:
  static void* note(void* block, void* self) {
    static_cast<library_memory*>(self)->blocks_.insert(block);
    return block;
  }
  static void forget(void* block, void* self) { static_cast<library_memory*>(self)->blocks_.erase(block); }

  static void* allocate(std::size_t size, void* self) { return note(std::malloc(size), self); }
  static void* allocate_zeros(std::size_t count, std::size_t size, void* self) {
    return note(std::calloc(count, size), self);
  }
  // If this fails, ngtcp2 still has the old block, and frees it.
  static void* resize(void* block, std::size_t size, void* self) {
    forget(block, self);
    return note(std::realloc(block, size), self);
  }
  static void release(void* block, void* self) {
    forget(block, self);
    std::free(block);
  }

  boost::unordered_flat_set<void*> blocks_;
  ngtcp2_mem functions_{this, allocate, release, allocate_zeros, resize};
};

} // namespace troupe::transport::quic
