// SPDX-License-Identifier: BSD-3-Clause
// Keeps room on the disk, as freeing space needs space (docs/protocols/segments.md#full-disks). It says how
// much new values may take, and holds a ballast file for the time when another program has filled the disk.
// Owned by a value_store. Blocking. Single-threaded.
#pragma once

#include "actors/store/storage.hpp"

#include <filesystem>
#include <functional>
#include <memory>

namespace troupe::store {

/// Whom new values are stored for.
enum class writer : std::uint8_t { peer, owner };

struct disk_space {
  std::uint64_t free = 0; ///< bytes
  std::uint64_t size = 0; ///< bytes; the reserve depends on what it is when a store is opened
};

/// Asks the system about the disk that has this folder. A disk that does not tell counts as huge.
std::function<disk_space()> free_space_of(std::filesystem::path folder);

/// Gives the space of some bytes of a file back to the disk. They read as zeros then. It may do nothing.
using hole_puncher = std::function<void(const std::string& file, std::uint64_t offset, std::uint64_t size)>;
hole_puncher holes_in(std::filesystem::path folder);

class disk_reserve {
public:
  /// The ballast is a file in `on`. Without `free_space` there is neither a reserve nor a ballast.
  disk_reserve(std::shared_ptr<storage> on, std::function<disk_space()> free_space, std::size_t segment_max);

  /// Smaller on a small disk, so that the reserve can take a copy of a segment.
  std::size_t segment_size() const { return segment_size_; }
  /// Bytes that new values may take, if `freed` bytes are given back to the disk first.
  std::uint64_t room(writer by, std::uint64_t freed = 0) const;
  /// Whether a job that borrows can write so many bytes.
  bool can_lend(std::uint64_t size) const;
  /// Gives the ballast the size that a log of so many bytes needs, if the disk has room for that.
  void fit_ballast(std::uint64_t log_size);

  /// Runs a job. If the disk is too full for it, runs it again with the space of the ballast. What the job
  /// leaves of that is taken back at once, before another program gets it.
  template <class Job>
  auto borrow_for(const Job& job) {
    auto done = job();
    if (done || done.error() != store_errc::no_space || ballast_ == 0)
      return done;
    const auto before = ballast_;
    resize_ballast(0);
    done = job();
    resize_ballast(std::min(before, free_space_().free));
    return done;
  }

private:
  std::uint64_t ballast_max() const { return reserve_ / 2; }
  void resize_ballast(std::uint64_t size);

  std::shared_ptr<storage> on_;
  std::function<disk_space()> free_space_;
  std::size_t segment_size_;
  std::uint64_t reserve_ = 0; // bytes that the owner leaves free
  std::uint64_t ballast_ = 0; // bytes
};

} // namespace troupe::store
