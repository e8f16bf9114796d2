// SPDX-License-Identifier: BSD-3-Clause
// Reads the files of a library, and changes nothing. So these functions can also run beside the library's
// thread, on a value_view. The library deals with the damage that they meet. Blocking.
#pragma once

#include "actors/blocks/file_parts.hpp"

namespace troupe::blocks {

struct declared_file {
  manifest about;
  std::uint64_t expires_ms; ///< since 1970; 0: never
};

/// The start of a part.
struct part_prefix {
  bytes data;
  bool ends_file;
};

expected<declared_file, blocks_errc> find_declared(store::value_reader& from, const content_id& id);
/// Fails with damaged_block if the record of the part or one of its blocks is damaged or lost.
expected<file_part, blocks_errc> read_stored_part(store::value_reader& from, const content_id& id,
                                                  std::uint64_t number);
/// Reads a file of one piece. It fails with too_long if the file is larger, and reads nothing then.
expected<file_part, blocks_errc> read_small_file(store::value_reader& from, const content_id& id);
/// Reads the whole part that has the byte `offset` of the file.
expected<part_prefix, blocks_errc> read_part_at(store::value_reader& from, const content_id& id,
                                                std::uint64_t offset);
part_prefix as_prefix(file_part whole);

} // namespace troupe::blocks
