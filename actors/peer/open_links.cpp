// SPDX-License-Identifier: BSD-3-Clause
#include "actors/peer/open_links.hpp"

#include "actors/peer/introductions.hpp"

#include <algorithm>

namespace troupe::peer {

const open_links::entry& open_links::current() const {
  return kept && all.contains(*kept) ? all.at(*kept) : all.rbegin()->second;
}

std::optional<multiaddr> open_links::reached_at() const {
  std::optional<multiaddr> newest;
  for (const auto& [id, one] : all)
    if (one.link->dialled() == direction::outbound)
      newest = one.link->remote_address();
  return newest;
}

bool open_links::has_loopback() const {
  return std::ranges::any_of(all, [](const auto& one) {
    return is_loopback(one.second.link->remote_address()) && !one.second.link->is_relayed();
  });
}

bool open_links::has_own_user() const {
  return std::ranges::any_of(all, [](const auto& one) { return one.second.link->is_own_user(); });
}

bool open_links::is_pinned() const {
  return std::ranges::any_of(all, [](const auto& one) { return one.second.link->is_pinned(); });
}

bool open_links::has_streams() const {
  return std::ranges::any_of(all, [](const auto& one) { return one.second.port->use.streams > 0; });
}

bool open_links::take_use() const {
  return std::ranges::count_if(all,
                               [](const auto& one) { return one.second.port->use.used.exchange(false); }) > 0;
}

std::vector<open_connection> open_links::listed() const {
  std::vector<open_connection> list;
  for (const auto& [id, one] : all)
    list.insert(id == kept ? list.begin() : list.end(), {one.link->remote_address(), one.link->dialled()});
  return list;
}

} // namespace troupe::peer
