// SPDX-License-Identifier: BSD-3-Clause
// Writes a new file or folder into the value store of a library. Blocking. Single-threaded.
#pragma once

#include "actors/blocks/entry_cutter.hpp"
#include "actors/blocks/file_parts.hpp"
#include "messages/codec/folder_listing.hpp"

#include <memory>

namespace troupe::blocks {

/// A file that is being written. Its parts are deleted unless finish() succeeds.
class file_writer {
public:
  file_writer(std::shared_ptr<store::value_store> in, const digest& place)
    : in_(std::move(in)), place_(place) {}
  file_writer(file_writer&&) = default;
  file_writer& operator=(file_writer&&) = default;
  ~file_writer();

  expected<void, blocks_errc> add(const new_part& next);
  /// In place of parts, for a folder. The last file is its listing.
  expected<void, blocks_errc> add(new_entries next);
  /// Returns the file's address when it is durable. After an error, there is no new file.
  expected<content_id, blocks_errc>
  finish(const std::string& name, const std::string& type, std::uint64_t expires_ms,
         const std::function<expected<void, blocks_errc>(const digest& file)>& make_room = nullptr);
  const digest& place() const { return place_; }
  /// After finish(): the files and listings within a folder, without their names and kinds.
  std::span<const folders::entry> entries() const { return entries_; }

private:
  expected<void, blocks_errc> store_blocks(std::span<const store::value_store::value> blocks);

  std::shared_ptr<store::value_store> in_; // null after finish()
  digest place_;                           // the collection of its parts until the address is known
  std::vector<new_entries::file> files_;   // the last one is that with the address
  std::vector<folders::entry> entries_;
  std::uint32_t parts_ = 0;
  std::uint64_t added_ = 0;
};

} // namespace troupe::blocks
