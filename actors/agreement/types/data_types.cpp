// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/types/data_types.hpp"

#include "actors/agreement/types/accounts.hpp"
#include "actors/agreement/types/orswot.hpp"
#include "actors/agreement/types/register.hpp"
#include "actors/agreement/types/tree.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace troupe {
namespace {

template <class Type>
std::unique_ptr<data_type> empty() {
  return std::make_unique<Type>();
}

constexpr known_data_type all[] = {
  {default_data_type, empty<orswot::replica>, orswot::describe},
  {"register", empty<last_value::replica>, last_value::describe},
  {"at2", empty<accounts::replica>, accounts::describe},
  {"tree", empty<tree::replica>, tree::describe},
};

} // namespace

std::unique_ptr<data_type> known_data_type::first_value() const {
  return opening_balance == 0 ? make() : std::make_unique<accounts::replica>(opening_balance);
}

std::string known_data_type::name_with_rules() const {
  return fmt::format("{}{}{}", name, opening_balance == 0 ? "" : fmt::format("-{}", opening_balance),
                     needs_approval ? approval_suffix : "");
}

std::span<const known_data_type> data_types() {
  return all;
}

expected<const known_data_type*, explained> find_data_type(std::string_view name) {
  const auto* const found = std::ranges::find(all, name, &known_data_type::name);
  if (found != std::end(all))
    return found;
  std::string names;
  for (const auto& known : all)
    names += fmt::format("{}{}", names.empty() ? "" : ", ", known.name);
  return unexpected(explained{fmt::format("there is no data type '{}': the types are {}", name, names)});
}

} // namespace troupe
