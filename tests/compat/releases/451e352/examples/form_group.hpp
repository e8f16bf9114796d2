// SPDX-License-Identifier: BSD-3-Clause
// The voting group of docs/guides/embedding.md, word for word below the line.
// ----
#pragma once

#include <troupe/agreement.hpp>
#include <troupe/node.hpp>
#include <troupe/text.hpp>

#include <algorithm>
#include <iostream>
#include <utility>

/// All trust the founder, and each member approves everybody who connects. Runs until the process ends.
inline void form_group(troupe::node& self, bool is_founder, int founder_port) {
  using namespace troupe;
  const agreement::group group{self};
  const auto founder_address = "/tcp/" + std::to_string(founder_port);
  const auto ignore = [](const node::outcome&) {}; // what has failed is tried again
  int printed = 0;
  while (true) {
    int members = 0;
    for (const auto& peer : ask<std::vector<peer_status>>([&](auto done) { self.peers(done); })) {
      const auto id = parse_peer_id(peer.peer).value();
      const bool votes = std::ranges::count(peer.marks, std::string{"voting"}) > 0;
      const bool founds = peer.self ? is_founder : peer.session && peer.address.ends_with(founder_address);
      if (votes)
        ++members;
      else if (founds)
        group.trust(id, ignore);
      else if (peer.session)
        group.join(id, ignore);
    }
    if (std::exchange(printed, members) != members)
      std::cout << "processes in the group: " << members << std::endl;
    self.wait_until([] { return false; }, std::chrono::seconds{1}); // a pause
  }
}
