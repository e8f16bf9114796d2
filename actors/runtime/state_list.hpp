// SPDX-License-Identifier: BSD-3-Clause
// Lists in the state that a service saves for a snapshot. They are cut, so that the state stays small. Pure.
#pragma once

#include <boost/json.hpp>

#include <string>

namespace troupe {

/// Bytes of JSON. A service has at most two long lists, so its state stays below 32 KiB.
constexpr std::size_t state_list_max = 12U << 10U;

/// Sets `name` to the first items that fit. If there are more, `NAME_cut` tells how many.
void add_list(boost::json::object& state, const std::string& name, const auto& items, const auto& to_json,
              std::size_t bytes_max = state_list_max) {
  boost::json::array list;
  std::size_t size = 0;
  for (const auto& item : items) {
    boost::json::value entry(to_json(item));
    size += boost::json::serialize(entry).size() + 1;
    if (size > bytes_max)
      break;
    list.push_back(std::move(entry));
  }
  const auto cut = items.size() - list.size();
  state[name] = std::move(list);
  if (cut > 0)
    state[name + "_cut"] = cut;
}

} // namespace troupe
