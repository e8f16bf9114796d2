// SPDX-License-Identifier: BSD-3-Clause
#include "messages/codec/folder_listing.hpp"

#include "messages/codec/content_id.hpp"
#include "messages/codec/hex.hpp"
#include "messages/codec/typed_text.hpp"
#include "messages/codec/utf8.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

namespace troupe::folders {
namespace {

constexpr std::array<std::string_view, 4> kind_names{"file", "program", "folder", "link"};
constexpr std::uint64_t entry_size_max = std::uint64_t{1} << 56U; // no store has longer files

/// Removes the text up to the separator from `rest`, and returns it.
std::string_view take_until(std::string_view& rest, char separator) {
  const auto field = rest.substr(0, rest.find(separator));
  rest.remove_prefix(std::min(rest.size(), field.size() + 1));
  return field;
}

bool has_control_character(byte_view text) {
  for (std::size_t i = 0; i < text.size(); ++i)
    if (text[i] < ' ' || text[i] == 0x7f || (i > 0 && text[i - 1] == 0xc2 && text[i] < 0xa0))
      return true;
  return false;
}

/// Only in the spelling of file_address::text().
std::optional<digest> hash_in(std::string_view text, store_kind store) {
  if (text == "-")
    return digest{};
  const bool is_usual =
    store == store_kind::blocks ? text.starts_with("zDv") : text.find_first_of("ABCDEF") == std::string::npos;
  const auto address = is_usual ? file_address::parse(text) : std::nullopt;
  if (!address || address->store != store || address->hash == digest{})
    return std::nullopt;
  return address->hash;
}

} // namespace

std::string file_address::text() const {
  return store == store_kind::overlay ? to_hex(hash)
                                      : blocks::content_id{blocks::content::manifest, hash}.text();
}

std::optional<file_address> file_address::parse(std::string_view text) {
  constexpr std::size_t text_max = 128; // base58 takes quadratic time
  if (text.size() > text_max)
    return std::nullopt;
  if (const auto digits = from_hex(text); digits && digits->size() == sizeof(digest)) {
    file_address address{store_kind::overlay};
    std::ranges::copy(*digits, address.hash.begin());
    return address;
  }
  const auto id = blocks::parse_content_id(text);
  if (!id || id->kind != blocks::content::manifest)
    return std::nullopt;
  return file_address{store_kind::blocks, id->hash};
}

std::optional<std::string> path_in_update(std::string_view content) {
  const auto path = typed::trimmed(content);
  if (!file_address::parse(path.substr(0, path.find('/'))))
    return std::nullopt;
  return std::string{path.substr(0, path.find_last_not_of('/') + 1)};
}

std::string_view name_of(entry_kind kind) {
  return kind_names.at(static_cast<std::size_t>(kind));
}

expected<void, explained> check_name(std::string_view name) {
  if (name.empty() || name.size() > entry_name_max)
    return unexpected(explained{fmt::format("must have 1 to {} bytes", entry_name_max)});
  if (name == "." || name == ".." || name.find('/') != std::string_view::npos)
    return unexpected(explained{"would lead to another folder"});
  if (!is_utf8(as_bytes(name)))
    return unexpected(explained{"is not UTF-8"});
  if (has_control_character(as_bytes(name)))
    return unexpected(explained{"has a control character"});
  return {};
}

std::string line_of(const entry& listed, store_kind store) {
  return fmt::format("{} {} {} {}\n", name_of(listed.kind), listed.size,
                     listed.hash == digest{} ? "-" : file_address{store, listed.hash}.text(), listed.name);
}

expected<entry, explained> parse_line(std::string_view line, store_kind store) {
  auto rest = line;
  const auto* const kind = std::ranges::find(kind_names, take_until(rest, ' '));
  const auto digits = take_until(rest, ' ');
  const auto hash = hash_in(take_until(rest, ' '), store);
  std::uint64_t size = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), size);
  if (kind == kind_names.end() || std::to_string(size) != digits || size > entry_size_max || !hash)
    return unexpected(
      explained{fmt::format("the line \"{}\" is not KIND SIZE ADDRESS NAME", printable(line, 120))});
  if (const auto valid = check_name(rest); !valid)
    return unexpected(explained{fmt::format("the name \"{}\" {}", printable(rest, 120), valid.error().text)});
  entry parsed{static_cast<entry_kind>(kind - kind_names.begin()), size, *hash, std::string{rest}};
  if (parsed.is_link() && (size == 0 || size > link_size_max))
    return unexpected(explained{fmt::format("the link \"{}\" must have 1 to {} bytes", rest, link_size_max)});
  return parsed;
}

unexpected<explained> invalid_listing(const std::string& why) {
  return unexpected(explained{"the listing of the folder is invalid: " + why});
}

expected<entry, explained> parse_listed(std::string_view line, store_kind store) {
  auto listed = parse_line(line, store);
  if (!listed)
    return invalid_listing(listed.error().text);
  if ((listed->size == 0) != (listed->hash == digest{}) ||
      (listed->is_folder() && (listed->size < listing_head.size() || listed->size > listing_size_max)))
    return invalid_listing(fmt::format("\"{}\" cannot have this size", listed->name));
  return listed;
}

expected<listing_part, explained> parse_part(std::string_view text, std::uint64_t first, std::uint64_t size,
                                             store_kind store, std::size_t count) {
  const auto end = first + text.size();
  if ((first == 0 && !text.starts_with(listing_head)) ||
      (end == size && !text.empty() && !text.ends_with('\n')))
    return invalid_listing("it lacks its first line or its last newline");
  text.remove_prefix(first == 0 ? listing_head.size() : 0);
  listing_part part;
  while (part.entries.size() < count && text.contains('\n')) {
    auto next = parse_listed(take_until(text, '\n'), store);
    if (!next)
      return unexpected(next.error());
    if (!part.entries.empty() && part.entries.back().name >= next->name)
      return misplaced(next->name);
    part.entries.push_back(*std::move(next));
  }
  if (part.entries.size() < count && text.size() > listing_line_max)
    return invalid_listing("a line is too long");
  part.next = end - text.size();
  return part;
}

unexpected<explained> misplaced(const std::string& name) {
  return invalid_listing(fmt::format("\"{}\" occurs twice, or in the wrong order", name));
}

expected<std::vector<entry>, explained> parse_listing(std::string_view text, store_kind store) {
  return parse_part(text, 0, text.size(), store, entries_max + 1).and_then([](listing_part all) {
    return check_limits(0, all.entries.size()).map([&] { return std::move(all.entries); });
  });
}

expected<void, explained> check_limits(std::size_t levels, std::uint64_t entries) {
  if (levels > levels_max)
    return unexpected(explained{fmt::format("the folder has more than {} levels", levels_max)});
  if (entries > entries_max)
    return unexpected(explained{"the folder has more than a million entries"});
  return {};
}

std::pair<std::string, std::string> split_path(std::string_view path) {
  while (path.starts_with('/') || path.starts_with("./") || path == ".")
    path.remove_prefix(1);
  const auto name = path.substr(0, path.find('/'));
  return {std::string{name}, std::string{path.substr(name.size())}};
}

} // namespace troupe::folders
