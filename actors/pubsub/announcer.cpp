// SPDX-License-Identifier: BSD-3-Clause
#include "actors/pubsub/announcer.hpp"

#include <algorithm>
#include <utility>

namespace troupe::pubsub {

void announcer::add(announcement news) {
  if (news.ids.empty())
    return;
  const auto peers = std::exchange(news.to, {});
  const auto shared = std::make_shared<const announcement>(std::move(news));
  const auto count = shared->ids.size();
  for (const auto& peer : peers) {
    // If there is no time for all ids, different peers hear of different ones.
    unsent all{shared, count > ids_max_ ? rng_.below(count) : 0, count};
    auto& topics = waiting_[peer];
    const auto earlier = std::ranges::find(
      topics, shared->topic, [](const unsent& entry) -> const std::string& { return entry.news->topic; });
    (earlier != topics.end() ? *earlier : topics.emplace_back()) = std::move(all);
  }
}

rpc_writer announcer::fill_rpc(std::vector<unsent>& topics) const {
  constexpr auto overhead = rpc_writer::field_overhead;
  rpc_writer rpc;
  std::size_t size = 0;
  std::size_t count = 0;
  auto turn = topics.begin();
  for (bool is_full = false; !is_full && turn != topics.end(); ++turn) {
    const auto& [topic, all, to] = *turn->news;
    size += topic.size() + 2 * overhead;
    std::vector<byte_view> ids;
    for (; turn->left > 0; --turn->left, ++turn->next, ++count) {
      const auto& id = all[turn->next % all.size()];
      size += id.size() + overhead;
      is_full = count > 0 && (count >= ids_max_ || size > bundle_control_max);
      if (is_full)
        break;
      ids.emplace_back(id);
    }
    rpc.ihave(topic, ids);
    if (ids.empty()) // it keeps its turn
      break;
  }
  std::rotate(topics.begin(), turn, topics.end());
  std::erase_if(topics, [](const unsent& entry) { return entry.left == 0; });
  return rpc;
}

std::vector<std::pair<peer_id, rpc_writer>> announcer::take_round() {
  std::vector<std::pair<peer_id, rpc_writer>> round;
  round.reserve(waiting_.size());
  for (auto& [peer, topics] : waiting_)
    round.emplace_back(peer, fill_rpc(topics));
  std::erase_if(waiting_, [](const auto& entry) { return entry.second.empty(); });
  return round;
}

} // namespace troupe::pubsub
