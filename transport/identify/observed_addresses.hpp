// SPDX-License-Identifier: BSD-3-Clause
// Collects the addresses at which peers see us. Behind a router with port forwarding these differ from the
// addresses of our interfaces. An address counts as ours once enough different hosts have reported it. Pure.
// Owned by the identify service.
#pragma once

#include "messages/types/strong.hpp"
#include "transport/address/endpoint.hpp"
#include "transport/admission/host_key.hpp"

#include <map>
#include <vector>

namespace troupe::transport {

struct observed_limits {
  std::size_t observers_min = 4; ///< different hosts that must report an address, as in go
  /// Candidates; if there are more, the oldest of those with the fewest hosts is dropped.
  std::size_t candidates_max = 64;
  std::size_t confirmed_max = 4; ///< addresses announced at most
};

class observed_addresses {
public:
  explicit observed_addresses(observed_limits limits = {}) : limits_(limits) {}

  /// Records that the peer on link `on`, at host `observer`, sees us at `told`. Replaces
  /// the link's earlier report.
  void tell(link_id on, const host_key& observer, const ip_endpoint& told);
  /// Removes the report of a closed link.
  void forget(link_id on);
  /// Sorted, so that equal states announce the same.
  std::vector<multiaddr> confirmed() const;

private:
  bool make_room();

  struct word {
    host_key observer;
    multiaddr told;
  };
  struct candidate {
    std::uint64_t number = 0;              ///< order of the first reports
    std::map<host_key, std::size_t> hosts; ///< number of links per host that report it
  };

  observed_limits limits_;
  std::map<link_id, word> words_;
  std::map<multiaddr, candidate> candidates_;
  std::uint64_t last_number_ = 0;
};

} // namespace troupe::transport
