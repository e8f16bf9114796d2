// SPDX-License-Identifier: BSD-3-Clause
// The voting group of docs/guides/embedding.md, word for word below the line.
// ----
#pragma once

#include <troupe/agreement.hpp>
#include <troupe/node.hpp>
#include <troupe/text.hpp>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <set>
#include <utility>

inline std::string id_in(const std::filesystem::path& file) {
  std::string id;
  std::ifstream{file} >> id;
  return id;
}

/// The folder `list` has a file with the id of each process, named by its number. All trust number 1 as the
/// founder, and members approve only those on the list. Runs until the process ends.
inline void form_group(troupe::node& self, int number, const std::filesystem::path& list) {
  using namespace troupe;
  std::filesystem::create_directories(list);
  std::ofstream{list / std::to_string(number)} << to_base58(self.self()) << '\n';
  const agreement::group group{self};
  const auto ignore = [](const node::outcome&) {}; // what has failed is tried again
  int printed = 0;
  while (true) {
    std::set<std::string> listed;
    for (const auto& file : std::filesystem::directory_iterator{list})
      listed.insert(id_in(file));
    int members = 0;
    for (const auto& peer : ask<std::vector<peer_status>>([&](auto done) { self.peers(done); })) {
      if (std::ranges::count(peer.marks, std::string{"voting"}) > 0)
        ++members;
      else if (peer.session && listed.contains(peer.peer))
        group.join(parse_peer_id(peer.peer).value(), ignore);
    }
    // Only a process without a group trusts, as `trust` would change a group without a vote.
    const auto now = ask<membership::view_ptr>([&](auto done) { group.view(done); });
    if (const auto founder = parse_peer_id(id_in(list / "1")); founder && now && now->voters().empty())
      group.trust(*founder, ignore);
    if (std::exchange(printed, members) != members)
      std::cout << "processes in the group: " << members << std::endl;
    self.wait_until([] { return false; }, std::chrono::seconds{1}); // a pause
  }
}
