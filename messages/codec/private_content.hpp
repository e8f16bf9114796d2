// SPDX-License-Identifier: BSD-3-Clause
// What the ciphertext of a private file or folder holds (docs/protocols/private-files.md): the file or the
// folder's pack, then the listings, and a trailer that says where these are. Pure.
#pragma once

#include "messages/codec/folder_pack.hpp"
#include "messages/coding/sealed_segments.hpp"

namespace troupe::folders {

constexpr std::size_t trailer_size = 320; ///< bytes; the same for all names

/// A file or folder, with its places in the content.
struct private_entry {
  entry_kind kind = entry_kind::file;
  std::string name = {};
  byte_range own = {};     ///< a file's bytes, or a folder's listing
  byte_range pack = {};    ///< only of a folder
  std::uint64_t below = 0; ///< The listings of a folder's subfolders lie between this byte and its own one.

  bool is_folder() const { return kind == entry_kind::folder; }
};

/// Reads the last trailer_size bytes of the content.
expected<private_entry, explained> root_in_trailer(std::string_view trailer, std::uint64_t content_size);
/// Finds the places of an entry of this folder's listing. It fails unless they lie within the folder's.
expected<private_entry, explained> place_in(const private_entry& folder, const entry& listed);

/// Encrypts one file or one pack under a new key.
class private_writer final : pack_reader {
public:
  /// A name that no folder could list is left out.
  private_writer(entry_kind kind, std::string_view name);

  const shared_key& key() const { return key_; }
  /// An empty piece is the end. Returns the next bytes of the ciphertext, which may be none before the end.
  expected<std::string, explained> write(std::string_view piece);
  bool has_ended() const { return has_ended_; }

private:
  struct open_folder {
    std::string name;
    std::uint64_t pack_first = 0;
    std::uint64_t below = 0; ///< in `listings_`
    std::string listing{listing_head};
  };

  pack_result begin(const entry& next, std::uint64_t skipped) override;
  pack_result content(std::string_view piece) override;
  pack_result end_file(const entry&) override { return {}; }
  pack_result end_folder() override;
  void finish();

  shared_key key_ = shared_key::generate();
  segment_sealer sealer_{key_};
  entry root_;
  std::vector<open_folder> open_{1};
  std::string listings_; ///< the listings of the folders that are complete
  std::string out_;
  bool has_ended_ = false;
};

} // namespace troupe::folders
