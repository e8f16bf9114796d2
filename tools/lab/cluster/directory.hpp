// SPDX-License-Identifier: BSD-3-Clause
// The keys and addresses of the nodes of a run by number, and their numbers by peer id. Filled at
// the start, then only read. Simulations may add nodes later.
#pragma once

#include "messages/crypto/keys.hpp"
#include "messages/types/multiaddr.hpp"
#include "messages/types/random_stream.hpp"
#include "tools/lab/run/run_record.hpp"

#include <deque>
#include <map>
#include <optional>
#include <string>

namespace troupe::lab {

class directory {
public:
  /// Draws each key from `rng` by the node's name, so a seed always gives the same keys.
  directory(std::size_t nodes, const random_stream& rng);
  node_index add();

  std::size_t size() const { return nodes_.size(); }
  const peer_id& id(node_index which) const { return nodes_[which].id; }
  const key_pair& key(node_index which) const { return nodes_[which].key; }
  std::optional<node_index> find(const peer_id& who) const;
  /// The node's listen address. Must be set before other nodes use it.
  const multiaddr& address(node_index which) const { return nodes_[which].address; }
  void locate(node_index which, multiaddr at) { nodes_[which].address = std::move(at); }

private:
  struct entry {
    key_pair key;
    peer_id id;
    multiaddr address;
  };
  random_stream keys_;
  std::deque<entry> nodes_; ///< references stay valid when a node is added
  std::map<peer_id, node_index> numbers_;
};

} // namespace troupe::lab
