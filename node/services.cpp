// SPDX-License-Identifier: BSD-3-Clause
#include "node/services.hpp"

#include "actors/durable/durable_interface.hpp"
#include "node/program.hpp"
#include "node/public/public_settings.hpp"

#include <algorithm>
#include <stdexcept>

namespace troupe {

const std::vector<service>& services() {
  static const auto all = [] {
    const auto& additions = this_program();
    auto listed = linked_catalog().services();
    if (additions.data_type.value) {
      auto agreement = agreement_on(*additions.data_type.value);
      if (!agreement)
        throw std::invalid_argument{agreement.error().text};
      replace_or_add(listed, *std::move(agreement));
    }
    if (auto own_settings = durable::settings_service(additions.kinds))
      listed.push_back(*std::move(own_settings));
    if (!additions.kinds.empty())
      listed.push_back(durable::durable_service(additions.kinds));
    for (const auto& own : additions.services)
      listed.push_back(*own.value);
    if (!additions.kinds.empty())
      add_public_section(listed);
    return listed;
  }();
  return all;
}

std::vector<service> services_with(service instead) {
  auto all = services();
  replace_or_add(all, std::move(instead));
  return all;
}

void replace_or_add(std::vector<service>& in, service instead) {
  if (const auto same = std::ranges::find(in, instead.name, &service::name); same != in.end())
    *same = std::move(instead);
  else
    in.push_back(std::move(instead));
}

expected<service, explained> agreement_on(const known_data_type& type) {
  if (!linked_catalog().agreement)
    return unexpected(explained{"with troupe::durable_main, give a data type to its service: list "
                                "agreement::agreement_service(nullptr, type) in program::services"});
  return linked_catalog().agreement(type);
}

} // namespace troupe
