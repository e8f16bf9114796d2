// SPDX-License-Identifier: BSD-3-Clause
// A flat folder of append-only files. There are two implementations, on disk and in memory, with one contract
// test. Tests wrap them to simulate full disks, damage and failures. Owned by a promise_log. Single-threaded.
#pragma once

#include "actors/store/store_errc.hpp"
#include "messages/types/bytes.hpp"
#include "messages/types/expected.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace troupe::store {

class storage {
public:
  virtual ~storage() = default;

  /// The names of all files, ascending.
  virtual expected<std::vector<std::string>, store_errc> list() = 0;
  virtual expected<bytes, store_errc> read(const std::string& name) = 0;
  /// Reads up to `size` bytes from `offset` on; fewer at the end of the file.
  virtual expected<bytes, store_errc> read(const std::string& name, std::uint64_t offset,
                                           std::size_t size) = 0;
  virtual expected<std::uint64_t, store_errc> size(const std::string& name) = 0;
  /// Creates a file with this content, durable when it returns. After a crash the file is complete or
  /// missing. Fails if it exists.
  virtual expected<void, store_errc> create(const std::string& name, byte_view content) = 0;
  /// Makes an empty file, which becomes durable with its first sync. Fails if it exists.
  virtual expected<void, store_errc> begin(const std::string& name) = 0;
  /// Appends to an existing file. Not durable before sync. After an error, any part of
  /// `data` may have been written.
  virtual expected<void, store_errc> append(const std::string& name, byte_view data) = 0;
  /// Cuts the file to `size` bytes, durably.
  virtual expected<void, store_errc> truncate(const std::string& name, std::size_t size) = 0;
  /// Makes everything appended to the file durable. After an error, its state on disk is unknown.
  virtual expected<void, store_errc> sync(const std::string& name) = 0;
  /// Deletes the file, durably. After an error, the file may still exist after a crash.
  virtual expected<void, store_errc> remove(const std::string& name) = 0;
  /// Drops the copies of the file in memory, so that reads show what the disk has. Data that the system has
  /// not tried to write yet is kept.
  virtual void evict(const std::string& /*name*/) {}
};

} // namespace troupe::store
