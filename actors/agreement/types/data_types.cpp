// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/types/data_types.hpp"

#include "actors/agreement/types/accounts.hpp"
#include "actors/agreement/types/orswot.hpp"
#include "actors/agreement/types/register.hpp"
#include "actors/agreement/types/tree.hpp"
#include "messages/types/assert.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace troupe {
namespace {

template <class Type>
std::unique_ptr<data_type> empty() {
  return std::make_unique<Type>();
}

} // namespace

first_state::first_state(bytes state) : saved(std::move(state)), name(to_hex(sha256(saved)).substr(0, 32)) {}

std::unique_ptr<data_type> known_data_type::first_value() const {
  auto value = opening_balance == 0 ? make() : std::make_unique<accounts::replica>(opening_balance);
  TROUPE_ASSERT(!begins_with || value->load(begins_with->saved));
  return value;
}

std::string known_data_type::name_with_rules() const {
  return fmt::format("{}{}{}{}{}", name, opening_balance == 0 ? "" : fmt::format("-{}", opening_balance),
                     needs_approval ? approval_suffix : "", begins_with ? first_value_infix : "",
                     begins_with ? begins_with->name : "");
}

std::span<const known_data_type> data_types() {
  static const known_data_type all[] = {
    {default_data_type, empty<orswot::replica>, orswot::describe},
    {"register", empty<last_value::replica>, last_value::describe},
    {"at2", empty<accounts::replica>, accounts::describe},
    {"tree", empty<tree::replica>, tree::describe},
  };
  return all;
}

expected<const known_data_type*, explained> find_data_type(std::string_view name) {
  const auto all = data_types();
  if (const auto found = std::ranges::find(all, name, &known_data_type::name); found != all.end())
    return &*found;
  std::string names;
  for (const auto& known : all)
    names += fmt::format("{}{}", names.empty() ? "" : ", ", known.name);
  return unexpected(explained{fmt::format("there is no data type '{}': the types are {}", name, names)});
}

} // namespace troupe
