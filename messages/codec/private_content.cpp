// SPDX-License-Identifier: BSD-3-Clause
#include "messages/codec/private_content.hpp"

#include "messages/codec/packed.hpp"

#include <algorithm>
#include <utility>

namespace troupe::folders {
namespace {

constexpr std::uint8_t private_version = 1;

/// The numbers that a private listing has in place of an address. Each counts from the start of the same
/// range of the folder that lists the entry. No entry begins a pack, so they are never all 0.
struct relative_place {
  std::uint64_t pack_first = 0; ///< where a file's content or a folder's pack begins
  std::uint64_t pack_size = 0;
  std::uint64_t below = 0;
  std::uint64_t listing = 0;

  digest hash() const {
    digest made{};
    std::ranges::copy(packer{}.u64(pack_first).u64(pack_size).u64(below).u64(listing).take(), made.begin());
    return made;
  }
  static relative_place of(const digest& hash) {
    unpacker fields{hash};
    return {fields.u64(), fields.u64(), fields.u64(), fields.u64()};
  }
};

bool fits_into(std::uint64_t first, std::uint64_t size, std::uint64_t room) {
  return first <= room && size <= room - first;
}

unexpected<explained> malformed_content() {
  return unexpected(explained{"the private file is malformed"});
}

} // namespace

expected<private_entry, explained> root_in_trailer(std::string_view trailer, std::uint64_t content_size) {
  unpacker fields{as_bytes(trailer)};
  if (fields.u8() != private_version)
    return unexpected(explained{"a later release has made this private file (upgrade troupe)"});
  const entry_kind kind{fields.u8()};
  const auto size = fields.u64();
  const auto pack_size = fields.u64();
  const std::string name{as_text(fields.text())};
  const auto room = content_size - trailer_size;
  if (!fields.good() || kind > entry_kind::folder || !fits_into(pack_size, size, room) ||
      (!name.empty() && !check_name(name)) || (kind == entry_kind::folder && size > listing_size_max))
    return malformed_content();
  return private_entry{kind, name, {room - size, size}, {0, pack_size}, pack_size};
}

expected<private_entry, explained> place_in(const private_entry& folder, const entry& listed) {
  const auto at = relative_place::of(listed.hash);
  const byte_range in_pack{folder.pack.first + at.pack_first,
                           listed.is_folder() ? at.pack_size : listed.size};
  if (!fits_into(at.pack_first, in_pack.size, folder.pack.size))
    return malformed_content();
  if (!listed.is_folder())
    return private_entry{listed.kind, listed.name, in_pack};
  if (at.below > at.listing || !fits_into(at.listing, listed.size, folder.own.first - folder.below))
    return malformed_content();
  return private_entry{
    listed.kind, listed.name, {folder.below + at.listing, listed.size}, in_pack, folder.below + at.below};
}

// ---- private_writer

private_writer::private_writer(entry_kind kind, std::string_view name)
  : pack_reader(store_kind::overlay), root_{.kind = kind, .name = std::string{check_name(name) ? name : ""}} {
}

expected<std::string, explained> private_writer::write(std::string_view piece) {
  out_.reserve(sealed_size_of(piece.size() + segment_size));
  if (piece.empty() && root_.is_folder() && !is_complete())
    return unexpected(explained{"the pack ends before its last line `end`"});
  if (piece.empty())
    finish();
  else if (const auto taken = root_.is_folder() ? add(piece) : content(piece); !taken)
    return unexpected(taken.error());
  return std::exchange(out_, {});
}

pack_result private_writer::begin(const entry& next, std::uint64_t) {
  sealer_.add(line_of({next.kind, next.is_folder() ? 0 : next.size, {}, next.name}, store()), out_);
  auto& folder = open_.back();
  if (next.is_folder()) {
    open_.push_back({next.name, sealer_.size(), listings_.size()});
    return {};
  }
  const auto hash = next.size > 0 ? relative_place{sealer_.size() - folder.pack_first}.hash() : digest{};
  folder.listing += line_of({next.kind, next.size, hash, next.name}, store());
  return {};
}

pack_result private_writer::content(std::string_view piece) {
  sealer_.add(piece, out_);
  return {};
}

pack_result private_writer::end_folder() {
  sealer_.add(pack_end, out_);
  const auto ended = std::move(open_.back());
  open_.pop_back();
  if (open_.empty()) {
    root_.size = ended.listing.size();
  } else {
    auto& parent = open_.back();
    const relative_place at{ended.pack_first - parent.pack_first, sealer_.size() - ended.pack_first,
                            ended.below - parent.below, listings_.size() - parent.below};
    parent.listing += line_of({entry_kind::folder, ended.listing.size(), at.hash(), ended.name}, store());
  }
  listings_ += ended.listing;
  return {};
}

void private_writer::finish() {
  packer fields;
  fields.u8(private_version).u8(std::to_underlying(root_.kind));
  root_.is_folder() ? fields.u64(root_.size).u64(sealer_.size()) : fields.u64(sealer_.size()).u64(0);
  auto trailer = fields.text(as_bytes(root_.name)).take();
  trailer.resize(trailer_size);
  sealer_.add(std::exchange(listings_, {}), out_);
  sealer_.add(as_text(trailer), out_);
  sealer_.finish(out_);
  has_ended_ = true;
}

} // namespace troupe::folders
