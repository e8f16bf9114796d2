// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/cluster/directory.hpp"

#include "messages/types/branching.hpp"

namespace troupe::lab {

directory::directory(std::size_t nodes, const random_stream& rng) : keys_(rng.split("key")) {
  while (size() < nodes)
    add();
}

node_index directory::add() {
  const auto i = static_cast<node_index>(size());
  std::array<std::uint8_t, 32> seed;
  const same_in_all_branches identity;
  keys_.split(node_name(i)).fill(seed);
  auto key = key_pair::from_seed(seed);
  const auto id = key.id();
  numbers_.emplace(id, i);
  nodes_.push_back({std::move(key), id, {}});
  return i;
}

std::optional<node_index> directory::find(const peer_id& who) const {
  const auto found = numbers_.find(who);
  return found == numbers_.end() ? std::nullopt : std::optional{found->second};
}

} // namespace troupe::lab
