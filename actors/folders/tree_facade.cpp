// SPDX-License-Identifier: BSD-3-Clause
// The class for embedders. Its work, and the callbacks of users, run on the node's caller.
#include "actors/blocks/exchange_interface.hpp"
#include "actors/chunks/exchange_interface.hpp"
#include "actors/folders/folders_interface.hpp"
#include "actors/store/files/facade_interface.hpp"
#include "messages/codec/media_type.hpp"
#include "messages/codec/typed_text.hpp"
#include "messages/codec/utf8.hpp"

#include <fmt/format.h>

namespace troupe::folders {
namespace {

/// Makes a callback that passes the error of any service to `done`, and a value to `then`.
template <class T, class Then>
auto or_fail(const tree::answer<T>& done, Then then) {
  return [done, then = std::move(then)](const auto& result) {
    if (result)
      return then(*result);
    if constexpr (std::convertible_to<decltype(result.error()), folder_problem>)
      done(unexpected(result.error()));
    else
      done(unexpected(folder_problem{result.error().status, result.error().text}));
  };
}

/// Succeeds if the file has a single part, and that is stored. The gateway then need not wait for the store's
/// writer.
expected<void, blocks::blocks_errc> needs_no_room(store::value_reader& from, const digest& file,
                                                  std::uint64_t size) {
  if (size > blocks::part_size || !from.part(file, 0).value_or(std::nullopt))
    return unexpected(blocks::blocks_errc::missing_part);
  return {};
}

unexpected<folder_problem> absent(std::string why) {
  return unexpected(folder_problem{404, std::move(why), true});
}

unexpected<folder_problem> malformed(const explained& why) {
  return unexpected(folder_problem{422, why.text});
}

} // namespace

struct tree::path_walk {
  std::vector<place> places; ///< The last one is where the walk is, and `..` leads to the one before it.
  std::string rest;
  std::size_t links = 0;
  std::string name = {}; ///< That of the link at the end of the user's path, if there is one.
};

/// If no room can be made, the download fails and says so.
void tree::make_room(const place& wanted, const std::function<void()>& then) const {
  if (!evicts_ || wanted.root.store != store_kind::blocks)
    return then();
  const auto& service = *blocks_.service();
  store::ask_reader<&blocks::library::make_room_for_download, needs_no_room>(
    service, {wanted.found.hash, wanted.found.size}, service.links.caller, [then](const auto&) { then(); });
}

template <class T>
bool tree::admit(store_kind store, answer<T>& done) const {
  if (store == store_kind::overlay && !chunks_.service()) { // with 503, a client would try again
    done(unexpected(folder_problem{404, chunks::running::absent}));
    return false;
  }
  return store == store_kind::overlay ? store::admit(chunks_.service(), done)
                                      : store::admit(blocks_.service(), done);
}

file_source tree::source_of(const file_address& root) const {
  return root.store == store_kind::overlay
           ? chunks::file_source_of(chunks_.service())
           : blocks::file_source_of(blocks_.service(), root.hash, blocks_.max_price());
}

void tree::put(std::shared_ptr<http_body> pack, put_options options, answer<file_address> done) const {
  if (!admit(options.store, done))
    return;
  if (options.store == store_kind::overlay)
    chunks_.put_with(
      std::move(pack), {options.parity, true, options.version_of},
      or_fail(done, [done](const digest& root) { done(file_address{store_kind::overlay, root}); }));
  else if (options.parity > 0 || !options.version_of.empty())
    done(unexpected(folder_problem{400, "only the overlay has parity and versions"}));
  else
    blocks::put_folder(blocks_.service(), std::move(pack),
                       or_fail(done, [done](const blocks::content_id& id) {
                         done(file_address{store_kind::blocks, id.hash});
                       }));
}

/// Finds the true size.
void tree::measure(const place& listed, const answer<place>& done) const {
  const auto tell = [*this, listed, done](std::uint64_t size, std::uint8_t parity,
                                          const std::string& type = "") {
    auto measured = listed;
    measured.found.size = size;
    measured.parity = parity;
    measured.type = type;
    make_room(measured, [=] { done(measured); });
  };
  if (listed.root.store == store_kind::overlay)
    chunks::find_shape(
      chunks_.service(), listed.found.hash, false,
      or_fail(done, [tell](const chunks::tree_shape& shape) { tell(shape.size, shape.parity); }));
  else
    blocks::find_manifest(blocks_.service(), listed.found.hash, listed.root.hash,
                          or_fail(done, [tell](const blocks::manifest& about) {
                            tell(about.size, 0,
                                 about.type.empty() && !about.name.empty() ? media_type_of(about.name)
                                                                           : printable(about.type));
                          }));
}

void tree::resolve(std::string_view path, answer<place> done) const {
  const auto [start, rest] = split_path(path);
  if (const auto root = file_address::parse(typed::trimmed(start)))
    return open(*root, rest, std::move(done));
  const auto feed = chunks::parse_feed_id(start);
  if (!feed)
    return done(unexpected(folder_problem{
      400, "a path begins with an address (zDv.., or 64 hexadecimal digits), or with feed:ID"}));
  if (!admit(store_kind::overlay, done))
    return;
  chunks::feeds{chunks_.service()}.get(
    *feed, 0, or_fail(done, [*this, names = rest, done](const chunks::feed_update& update) {
      if (const auto target = path_in_update(update.content))
        return resolve(*target + names, done);
      done(unexpected(
        folder_problem{409, fmt::format("update {} of the feed is no address (`troupe feed get` shows it)",
                                        update.number)}));
    }));
}

void tree::open(const file_address& root, const std::string& path, answer<place> done) const {
  if (!admit(root.store, done))
    return;
  if (is_blocked(root.hash))
    return done(unexpected(folder_problem{410, blocked_text}));
  measure({root, {.hash = root.hash}}, or_fail(done, [*this, path, done](const place& measured) {
            const auto go_on = [=, *this](bool is_folder) {
              auto start = measured;
              start.found.kind = is_folder ? entry_kind::folder : entry_kind::file;
              resolve_in(start, path, done);
            };
            // Each search of a listing begins with the same page, and only listings have pages.
            const auto size = measured.found.size;
            if (pages_->find({measured.root.hash, size, page_search{"", size}.page()}))
              return go_on(true);
            sniff_folder(source_of(measured.root), measured.root.hash, size, or_fail(done, go_on));
          }));
}

void tree::resolve_in(const place& folder, std::string_view path, answer<place> done) const {
  if (fmt::format("/{}/", path).find("/../") != std::string::npos) // Only links may go up.
    return done(absent("the folder has no entry \"..\""));
  walk({{folder}, std::string{path}}, done);
}

void tree::walk(path_walk at, const answer<place>& done) const {
  if (std::ranges::count(at.rest, '/') > std::ptrdiff_t{levels_max} + 1)
    return done(unexpected(folder_problem{400, fmt::format("a path has at most {} levels", levels_max)}));
  std::string name;
  std::tie(name, at.rest) = split_path(at.rest);
  for (; name == ".." && at.places.size() > 1; std::tie(name, at.rest) = split_path(at.rest))
    at.places.pop_back();
  auto here = at.places.back();
  if (name.empty()) {
    here.found.name = at.name.empty() ? here.found.name : at.name;
    return done(here);
  }
  if (name == ".." && here.path.empty())
    return done(absent("a link leads out of the folder"));
  if (name == "..") // The walk has begun in a subfolder.
    return open(here.root, "", or_fail(done, [=, *this](const place& root) {
                  walk({{root}, here.path + "/.." + at.rest, at.links, at.name}, done);
                }));
  if (!here.found.is_folder())
    return done(absent(fmt::format("{} is a file, and no folder",
                                   here.found.name.empty() ? here.root.text() : here.found.name)));
  answer<entry> on_found = or_fail(done, [=, *this](const entry& found) {
    if (is_blocked(found.hash))
      return done(unexpected(folder_problem{410, blocked_text}));
    if (found.is_link())
      return follow_link(at, found, done);
    const place next{here.root, found, 0, here.path + "/" + found.name};
    const auto go_on = [=, *this](const place& measured) {
      if (measured.found.size != next.found.size)
        return done(unexpected(folder_problem{422, "the file has another size than its folder says"}));
      auto further = at;
      further.places.push_back(measured);
      walk(std::move(further), done);
    };
    found.is_folder() || found.size == 0 ? go_on(next) : measure(next, or_fail(done, go_on));
  });
  if (admit(here.root.store, on_found))
    search(here, {name, here.found.size}, on_found);
}

void tree::search(const place& folder, const page_search& open, const answer<entry>& done) const {
  if (open.is_over())
    return done(absent(open.why_absent()));
  read_page(folder, open.page(), or_fail(done, [=, *this](const page_cache::value_ptr& page) {
              auto narrowed = open;
              const auto found = narrowed.take(*page, folder.root.store);
              if (!found)
                return done(malformed(found.error()));
              *found ? done(**found) : search(folder, narrowed, done);
            }));
}

void tree::read_page(const place& folder, std::uint64_t number,
                     const answer<page_cache::value_ptr>& done) const {
  const std::tuple key{folder.found.hash, folder.found.size, number};
  if (auto known = pages_->find(key))
    return done(std::move(known));
  make_room(folder, [=, *this] {
    const auto reader = std::make_shared<entry_reader>(
      source_of(folder.root), folder.found, listing_page::first_byte(number), listing_page::bytes_needed);
    reader->fill(listing_page::bytes_needed, [=, *this] {
      const auto& text = *reader->result();
      if (!text)
        return done(unexpected(text.error()));
      auto parsed = listing_page::parse(*text, number);
      if (!parsed)
        return done(malformed(parsed.error()));
      const auto page = std::make_shared<const listing_page>(*std::move(parsed));
      if (folder.found.size > listing_page::stretch)
        pages_->set(key, page);
      done(page);
    });
  });
}

void tree::follow_link(path_walk at, const entry& link, const answer<place>& done) const {
  if (++at.links > path_links_max)
    return done(absent(fmt::format("the path has more than {} links", path_links_max)));
  if (at.name.empty() && split_path(at.rest).first.empty())
    at.name = link.name;
  const auto reader = std::make_shared<entry_reader>(source_of(at.places.back().root), link, 0);
  reader->fill(link_size_max, [=, *this] {
    const auto& target = *reader->result();
    if (!target)
      return done(unexpected(target.error()));
    if (target->starts_with('/'))
      return done(absent("a link leads out of the folder"));
    walk({at.places, *target + at.rest, at.links, at.name}, done);
  });
}

void tree::list(const place& folder, answer<std::vector<entry>> done) const {
  list_part(folder, 0, entries_max, or_fail(done, [done, size = folder.found.size](const listing_part& all) {
              all.next == size ? done(all.entries)
                               : done(malformed(check_limits(0, entries_max + 1).error()));
            }));
}

void tree::list_part(const place& folder, std::uint64_t first, std::size_t count,
                     answer<listing_part> done) const {
  if (!admit(folder.root.store, done))
    return;
  if (!folder.found.is_folder())
    return done(unexpected(
      folder_problem{404, fmt::format("{} is a file, and no folder",
                                      folder.found.name.empty() ? folder.root.text() : folder.found.name)}));
  if (first >= folder.found.size || count == 0)
    return done(listing_part{{}, std::min(first, folder.found.size)});
  make_room(folder, [=, *this] { read_listing(source_of(folder.root), folder.found, first, count, done); });
}

std::shared_ptr<http_body> tree::read(const place& file, std::uint64_t first, std::uint64_t size) const {
  if (first >= file.found.size)
    return whole_body("");
  return source_of(file.root).open(file.found.hash, first, std::min(size, file.found.size - first));
}

std::shared_ptr<http_body> tree::pack(const place& folder, std::uint64_t skipped) const {
  if (!folder.found.is_folder())
    return whole_body(fmt::format("{}this is a file, and no folder\n", pack_error));
  return packed_folder(source_of(folder.root), folder.found, skipped);
}

} // namespace troupe::folders
