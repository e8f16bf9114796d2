// SPDX-License-Identifier: BSD-3-Clause
// A cache of chunks that came from other nodes lately. Many are requested again soon: popular ones, and those
// of a file that a user has looked up and then reads. Any thread, so that users need not wait for the store.
#pragma once

#include "messages/coding/chunk_tree.hpp"

#include <deque>
#include <map>
#include <mutex>
#include <optional>

namespace troupe::chunks {

class recent_chunks {
public:
  static constexpr std::size_t chunks_max = 4'096; ///< 16 MiB; the oldest are forgotten

  void add(const digest& which, const bytes& chunk) {
    const std::scoped_lock lock{guard_};
    if (!chunks_.try_emplace(which, chunk).second)
      return;
    order_.push_back(which);
    if (order_.size() > chunks_max) {
      chunks_.erase(order_.front());
      order_.pop_front();
    }
  }
  std::optional<bytes> find(const digest& which) const {
    const std::scoped_lock lock{guard_};
    const auto known = chunks_.find(which);
    return known == chunks_.end() ? std::nullopt : std::optional{known->second};
  }

private:
  mutable std::mutex guard_;
  std::map<digest, bytes> chunks_;
  std::deque<digest> order_;
};

} // namespace troupe::chunks
