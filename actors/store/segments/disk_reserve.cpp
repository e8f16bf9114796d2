// SPDX-License-Identifier: BSD-3-Clause
#include "actors/store/segments/disk_reserve.hpp"

#include "actors/store/posix_file.hpp"

#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <bit>
#include <limits>

namespace troupe::store {
namespace {

constexpr auto ballast_name = ".ballast";
constexpr std::uint64_t huge_disk = std::uint64_t{1} << 60; // bytes; sums of it do not overflow
constexpr std::uint64_t segments_per_disk = 64;             // at least
// Each of the two stores of a node may copy a segment and rewrite its index at the same time.
constexpr std::uint64_t reserved_segments = 4;
// Bytes for the last part of a segment, which may go beyond its size, and for the other files of a node.
constexpr std::uint64_t reserve_base = 4u << 20;
constexpr std::uint64_t bases_per_disk = 6;        // at least, so that tiny disks are of use
constexpr std::uint64_t ballast_base = 128u << 10; // bytes; a small change of the index takes some pages

} // namespace

std::function<disk_space()> free_space_of(std::filesystem::path folder) {
  return [folder = std::move(folder)] {
    struct statvfs facts{};
    if (::statvfs(folder.c_str(), &facts) != 0 || facts.f_blocks == 0)
      return disk_space{huge_disk, huge_disk};
    const std::uint64_t block = facts.f_frsize;
    return disk_space{facts.f_bavail * block, facts.f_blocks * block};
  };
}

hole_puncher holes_in(std::filesystem::path folder) {
  return [folder = std::move(folder)](const std::string& name, std::uint64_t offset, std::uint64_t size) {
    // The sync is needed because some file systems count the hole as free space only after one.
    if (const auto file = open_file(folder / name, O_WRONLY);
        file && ::fallocate(file->get(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
                            static_cast<off_t>(offset), static_cast<off_t>(size)) == 0)
      static_cast<void>(::fsync(file->get()));
  };
}

disk_reserve::disk_reserve(std::shared_ptr<storage> on, std::function<disk_space()> free_space,
                           std::size_t segment_max)
  : on_(std::move(on)), free_space_(std::move(free_space)), segment_size_(segment_max) {
  if (!free_space_)
    return;
  const auto disk = free_space_().size;
  segment_size_ = std::min<std::uint64_t>(segment_max, disk / segments_per_disk);
  reserve_ = std::min(reserve_base, disk / bases_per_disk) + reserved_segments * segment_size_;
  ballast_ = on_->size(ballast_name).value_or(0);
}

std::uint64_t disk_reserve::room(writer by, std::uint64_t freed) const {
  if (!free_space_)
    return std::numeric_limits<std::uint64_t>::max();
  // The ballast grows with the log, so it counts with its full size.
  const auto kept = (by == writer::owner ? reserve_ : 2 * reserve_) + ballast_max();
  const auto available = std::min(free_space_().free, huge_disk) + ballast_ + freed;
  return available - std::min(available, kept);
}

bool disk_reserve::can_lend(std::uint64_t size) const {
  return !free_space_ || size <= ballast_ || size - ballast_ <= free_space_().free;
}

void disk_reserve::fit_ballast(std::uint64_t log_size) {
  // It doubles, as each change costs a sync. It takes at most half of what is free.
  const auto wanted = std::min(std::bit_ceil(log_size + ballast_base), ballast_max());
  if (wanted < ballast_ || (wanted > ballast_ && wanted - ballast_ <= free_space_().free / 2))
    resize_ballast(wanted);
}

/// A store works without a ballast, so errors only leave it at another size.
void disk_reserve::resize_ballast(std::uint64_t size) {
  if (on_->size(ballast_name) || on_->begin(ballast_name))
    static_cast<void>(on_->truncate(ballast_name, size));
  ballast_ = on_->size(ballast_name).value_or(0);
}

} // namespace troupe::store
