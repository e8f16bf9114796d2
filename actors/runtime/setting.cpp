// SPDX-License-Identifier: BSD-3-Clause
#include "actors/runtime/setting.hpp"

#include "messages/types/assert.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace troupe {
namespace {

const char* wanted_type(const setting_value& like) {
  constexpr const char* names[] = {"a string", "a list of strings", "a whole number", "true or false"};
  return names[like.index()];
}

} // namespace

expected<void, explained> setting::check(const setting_value& value) const {
  if (value.index() != default_value.index())
    return unexpected(explained{fmt::format("expects {}", wanted_type(default_value))});
  if (const auto* number = std::get_if<std::uint64_t>(&value); number && (*number < min || *number > max))
    return unexpected(explained{fmt::format("must be between {} and {}, not {}", min, max, *number)});
  if (const auto* text = std::get_if<std::string>(&value);
      text && !choices.empty() && std::ranges::count(choices, *text) == 0)
    return unexpected(explained{fmt::format("must be one of {}, not '{}'", fmt::join(choices, ", "), *text)});
  return {};
}

setting setting::range(std::uint64_t least, std::uint64_t most) const {
  auto made = *this;
  made.min = least;
  made.max = most;
  return made;
}

setting setting::one_of(std::vector<std::string_view> words) const {
  auto made = *this;
  made.choices = std::move(words);
  return made;
}

setting setting::with_flag(std::string_view placeholder) const {
  auto made = *this;
  made.flag = placeholder;
  return made;
}

setting setting::as_path() const {
  auto made = *this;
  made.is_path = true;
  return made;
}

setting setting::as_secret() const {
  auto made = *this;
  made.is_secret = true;
  return made;
}

section_values::section_values(const std::vector<setting>& table,
                               std::map<std::string, setting_value, std::less<>> given)
  : values_(std::move(given)) {
  for (const auto& each : table)
    values_.try_emplace(std::string{each.name}, each.default_value);
}

const setting_value& section_values::find(std::string_view name) const {
  const auto found = values_.find(name);
  TROUPE_ASSERT(found != values_.end());
  return found->second;
}

} // namespace troupe
