// SPDX-License-Identifier: BSD-3-Clause
// Describes a setting: name, default, limits and meaning. The node and each service have a table of them. The
// configuration file, environment variables, flags and `troupe config show` all use these tables. Pure.
#pragma once

#include "messages/types/expected.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace troupe {

using setting_value = std::variant<std::string, std::vector<std::string>, std::uint64_t, bool>;

struct setting {
  std::string_view name; ///< such as "checkpoint_every"; in the file, it is in its owner's section
  std::string_view help;
  setting_value default_value; ///< the default, which also defines the type
  std::uint64_t min = 0;
  std::uint64_t max = ~std::uint64_t{0};      ///< maximum, included; for numbers only
  std::vector<std::string_view> choices = {}; ///< for strings only; empty = any text
  std::string_view flag = {};   ///< placeholder for the value in `--help`; empty = the setting has no flag
  bool is_path = false;         ///< names a file or folder, so ~ at its start is the home folder
  bool is_secret = false;       ///< no command prints the value, and no error quotes it

  /// Whether the value has the type of the default and is within the limits. The error completes "NAME ...".
  expected<void, explained> check(const setting_value& value) const;

  // The same setting with one more property, so that tables are easy to read.
  setting range(std::uint64_t least, std::uint64_t most) const;
  setting one_of(std::vector<std::string_view> words) const;
  setting with_flag(std::string_view placeholder) const;
  setting as_path() const;
  setting as_secret() const;
};

/// The values of a service's settings, checked for type and limits. Asking for an unknown name or the wrong
/// type is a programming error.
class section_values {
public:
  section_values(const std::vector<setting>& table, std::map<std::string, setting_value, std::less<>> given);

  const std::string& text(std::string_view name) const { return get<std::string>(name); }
  const std::vector<std::string>& list(std::string_view name) const {
    return get<std::vector<std::string>>(name);
  }
  std::uint64_t number(std::string_view name) const { return get<std::uint64_t>(name); }
  bool flag(std::string_view name) const { return get<bool>(name); }

private:
  template <class T>
  const T& get(std::string_view name) const {
    return std::get<T>(find(name));
  }
  const setting_value& find(std::string_view name) const;

  std::map<std::string, setting_value, std::less<>> values_;
};

} // namespace troupe
