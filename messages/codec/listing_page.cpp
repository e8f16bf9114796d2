// SPDX-License-Identifier: BSD-3-Clause
#include "messages/codec/listing_page.hpp"

#include "messages/codec/utf8.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace troupe::folders {

expected<listing_page, explained> listing_page::parse(std::string_view text, std::uint64_t number) {
  constexpr int fields_before_name = 3;
  text = text.substr(0, bytes_needed);
  if (number == 0 ? !text.starts_with(listing_head) : !text.contains('\n'))
    return invalid_listing("it lacks its first line, or has a line that is too long");
  listing_page page;
  page.text_ = text;
  const auto stretch_end =
    std::min<std::uint64_t>(text.size(), first_byte(number + 1) + 1 - first_byte(number));
  for (auto start = text.find('\n') + 1; start < stretch_end; start = page.lines_.back().end + 1) {
    line next{start, start, text.find('\n', start)};
    if (next.end == std::string_view::npos)
      return invalid_listing("it lacks its last newline, or has a line that is too long");
    for (int field = 0; field < fields_before_name; ++field)
      next.name = std::min(text.find(' ', next.name), next.end - 1) + 1;
    const auto name = page.name_in(next);
    if (const auto valid = check_name(name); !valid)
      return invalid_listing(
        fmt::format("the name \"{}\" {}", printable(name, entry_name_max), valid.error().text));
    if (!page.lines_.empty() && !page.ends_before(name))
      return invalid_listing(fmt::format("\"{}\" occurs twice, or in the wrong order", name));
    page.lines_.push_back(next);
  }
  return page;
}

expected<std::optional<entry>, explained> listing_page::find(std::string_view name, store_kind store) const {
  const auto found =
    std::ranges::lower_bound(lines_, name, {}, [this](const line& at) { return name_in(at); });
  if (found == lines_.end() || name_in(*found) != name)
    return std::nullopt;
  return parse_listed(std::string_view{text_}.substr(found->start, found->end - found->start), store)
    .map([](entry listed) { return std::optional{std::move(listed)}; });
}

std::string page_search::why_absent() const {
  return "the folder has no entry \"" + printable(name_, entry_name_max) + "\"";
}

expected<std::optional<entry>, explained> page_search::take(const listing_page& read, store_kind store) {
  const auto middle = page();
  end_ = read.ends_before(name_) ? end_ : middle;
  first_ = std::min(read.begins_after(name_) ? first_ : middle + 1, end_);
  return read.find(name_, store);
}

} // namespace troupe::folders
