// SPDX-License-Identifier: BSD-3-Clause
// Says which files and sites the store keeps for its user, and removes them without harm to the others
// (docs/protocols/feeds.md, "Versions"). A part of the chunk store. Blocking. Single-threaded.
#pragma once

#include "actors/chunks/store/chunk_space.hpp"
#include "actors/chunks/store/feed_table.hpp"
#include "actors/chunks/store/own_claims.hpp"
#include "actors/chunks/store/site_versions.hpp"

namespace troupe::chunks {

struct removal {
  bool was_kept = false;
  digest needed_by = {};     ///< Nothing was removed, as this feed leads to the file.
  bool is_pinned = false;    ///< That feed is pinned.
  bool lacks_copies = false; ///< Nothing was removed, as the copies that should stay have given way.
};

struct site_keeping {
  bool is_kept = false;
  std::optional<digest> in_blocks = {}; ///< The feed leads to this file, so only the block store can tell.
};

class user_files {
public:
  struct parts {
    store::value_store& values;
    bin_ledger& ledger;
    group_table& groups;
    chunk_space& space;
    own_claims& claims;
    site_versions& versions;
    pinned_feeds& feed_pins;
    feed_table& feeds;
  };

  explicit user_files(const parts& of) : of_(of) {}

  user_wishes wishes_for(const digest& file) const;
  /// Returns true if the feed's latest update leads to the file, or if a pinned feed needs it.
  bool is_in_use(const digest& feed, const digest& file);
  /// See chunk_store::remove.
  store_result<bool> remove(const digest& file, bool ends_claims);
  /// Makes room for the upload of a file, which lacks `excess` bytes. Old versions of the feed give way one
  /// at a time, but none does unless that can be enough.
  store_result<> make_room(const digest& file, const digest& feed, store::writer by,
                           const std::function<store_result<std::uint64_t>()>& excess);

  // ---- orders

  /// Whether the file was put or pinned here.
  store_result<bool> keeps(const digest& file) { return is_listed(file); }
  /// Whether the feed is pinned, or is an own one whose site is still here.
  store_result<site_keeping> keeps_site(const digest& feed);
  /// Removes the file, unless a feed other than `site` leads to it. An own `site` also loses its older
  /// versions. The file stays if another feed has it, or if the user has put or pinned it besides.
  store_result<removal> remove_unless_needed(const digest& file, const digest& site, bool ends_claims);

private:
  bool is_listed(const digest& file) const {
    return of_.groups.by_file().contains(file) || of_.groups.pins().contains(file);
  }
  bool was_taken_from(const digest& feed, const digest& file) const;
  store_result<removal> find_need(const digest& file, const digest& site, bool ends_claims);

  parts of_;
};

} // namespace troupe::chunks
