// SPDX-License-Identifier: BSD-3-Clause
// Which peers had which files lately. Pure.
#pragma once

#include "messages/crypto/sha256.hpp"
#include "messages/types/peer_id.hpp"

#include <list>
#include <map>
#include <vector>

namespace troupe::blocks {

class known_providers {
public:
  static constexpr std::size_t files_max = 4'096;
  static constexpr std::size_t providers_max = 16; ///< of a file

  void learn(const digest& file, const peer_id& who) {
    if (!by_file_.contains(file))
      order_.push_back(file);
    for (; order_.size() > files_max; order_.pop_front())
      by_file_.erase(order_.front());
    auto& providers = by_file_[file];
    std::erase(providers, who);
    providers.push_back(who);
    if (providers.size() > providers_max)
      providers.erase(providers.begin());
  }
  void find(const digest& file, const auto& found) const {
    if (const auto known = by_file_.find(file); known != by_file_.end())
      for (const auto& who : known->second)
        found(who);
  }

private:
  std::map<digest, std::vector<peer_id>> by_file_; ///< the latest provider last
  std::list<digest> order_;                        ///< the oldest first
};

} // namespace troupe::blocks
