// SPDX-License-Identifier: BSD-3-Clause
#include "actors/folders/private_reader.hpp"

#include "messages/codec/utf8.hpp"

#include <fmt/format.h>

namespace troupe::folders {
namespace {

template <class T>
expected<T, folder_problem> or_unusable(expected<T, explained> result) {
  return std::move(result).map_error([](const explained& why) { return folder_problem{422, why.text}; });
}

unexpected<folder_problem> no_folder(const private_entry& file) {
  return unexpected(folder_problem{
    404, fmt::format("{} is a {}, and no folder", file.name.empty() ? "this" : file.name, name_of(file.kind)),
    true});
}

expected<std::vector<private_entry>, explained> entries_of(const private_entry& folder,
                                                           std::string_view listing) {
  const auto listed = parse_listing(listing, store_kind::overlay);
  if (!listed)
    return unexpected(listed.error());
  std::vector<private_entry> entries;
  for (const auto& one : *listed)
    if (auto placed = place_in(folder, one))
      entries.push_back(*std::move(placed));
    else
      return unexpected(placed.error());
  return entries;
}

struct folder_outline {
  std::string_view listings;
  std::uint64_t listings_first;
  std::string pack = {};
  std::uint64_t entries = 0;

  pack_result add(const private_entry& folder, std::size_t level) {
    const auto all = entries_of(folder, listings.substr(folder.own.first - listings_first, folder.own.size));
    auto done = all.and_then([&](const auto& some) { return check_limits(level, entries += some.size()); });
    for (std::size_t i = 0; done && i < all->size(); ++i) {
      const auto& one = (*all)[i];
      pack += line_of({one.kind, one.is_folder() ? 0 : one.own.size, {}, one.name}, store_kind::overlay);
      if (one.is_folder())
        done = add(one, level + 1);
    }
    pack += pack_end;
    return done;
  }
};

} // namespace

void private_reader::read(const byte_range& wanted, const answer<std::string>& done) const {
  auto opening = opener(wanted);
  from_(opening.needs(), [opening, done](const expected<std::string, folder_problem>& sealed) mutable {
    auto content = sealed.and_then([&](const std::string& text) { return or_unusable(opening.add(text)); });
    if (content && !opening.is_complete())
      content = unexpected(folder_problem{503, "the node has sent only a part of the file"});
    done(content.map([](std::string_view text) { return std::string{text}; }));
  });
}

void private_reader::resolve(std::string_view path, const answer<private_entry>& done) const {
  const auto size = content_size_of(sealed_size_);
  if (size < trailer_size)
    return done(unexpected(folder_problem{422, "this is no private file, so its address has no key"}));
  read(
    {size - trailer_size, trailer_size}, [*this, size, rest = std::string{path}, done](const auto& trailer) {
      const auto root =
        trailer.and_then([&](const std::string& text) { return or_unusable(root_in_trailer(text, size)); });
      root ? walk(*root, rest, done) : done(root);
    });
}

void private_reader::walk(const private_entry& at, std::string_view path,
                          const answer<private_entry>& done) const {
  const auto [name, rest] = split_path(path);
  if (name.empty())
    return done(at);
  if (!at.is_folder())
    return done(no_folder(at));
  search(at, {name, at.own.size},
         [*this, rest, done](const auto& found) { found ? walk(*found, rest, done) : done(found); });
}

void private_reader::search(const private_entry& folder, const page_search& open,
                            const answer<private_entry>& done) const {
  if (open.is_over())
    return done(unexpected(folder_problem{404, open.why_absent(), true}));
  const auto first = listing_page::first_byte(open.page());
  read(
    {folder.own.first + first, std::min<std::uint64_t>(listing_page::bytes_needed, folder.own.size - first)},
    [=, *this](const expected<std::string, folder_problem>& text) {
      auto narrowed = open;
      const auto found = text.and_then([&](const std::string& lines) {
        return or_unusable(listing_page::parse(lines, open.page()).and_then([&](const listing_page& page) {
          return narrowed.take(page, store_kind::overlay);
        }));
      });
      if (!found)
        return done(unexpected(found.error()));
      *found ? done(or_unusable(place_in(folder, **found))) : search(folder, narrowed, done);
    });
}

void private_reader::list(const private_entry& folder, const answer<std::vector<private_entry>>& done) const {
  if (!folder.is_folder())
    return done(no_folder(folder));
  read(folder.own, [folder, done](const expected<std::string, folder_problem>& listing) {
    done(listing.and_then([&](const std::string& text) { return or_unusable(entries_of(folder, text)); }));
  });
}

void private_reader::outline(const private_entry& folder, const answer<std::string>& done) const {
  const auto size = folder.own.first + folder.own.size - folder.below;
  if (size > 2 * listing_size_max) // more than a million entries can have
    return done(unexpected(folder_problem{422, "the listings of the folder are too long"}));
  read({folder.below, size}, [folder, done](const expected<std::string, folder_problem>& listings) {
    done(listings.and_then([&](const std::string& text) {
      folder_outline made{text, folder.below};
      return or_unusable(made.add(folder, 1).map([&] { return std::move(made.pack); }));
    }));
  });
}

} // namespace troupe::folders
