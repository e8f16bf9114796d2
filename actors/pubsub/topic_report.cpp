// SPDX-License-Identifier: BSD-3-Clause
#include "actors/pubsub/topic_report.hpp"

#include "messages/codec/peer_id_text.hpp"
#include "messages/codec/utf8.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <algorithm>

namespace troupe::pubsub {

namespace {

boost::json::array scores_json(const score_reports& scores) {
  boost::json::array peers;
  for (const auto& each : scores) {
    boost::json::object parts;
    for (std::size_t i = 0; i < score_parts::names.size(); ++i)
      parts[score_parts::names[i]] = each.parts.values[i];
    peers.push_back({{"peer", to_base58(each.peer)},
                     {"actor", short_name(each.peer)},
                     {"connected", each.is_connected},
                     {"score", each.score},
                     {"state", each.state},
                     {"parts", std::move(parts)}});
  }
  return peers;
}

} // namespace

std::string topics_json(const peer_id& self, const topic_reports& all, const score_reports& scores,
                        bool is_scoring) {
  boost::json::array topics;
  for (const auto& one : all) {
    boost::json::array peers;
    for (const auto& each : one.peers)
      peers.push_back({{"peer", to_base58(each.peer)},
                       {"actor", short_name(each.peer)},
                       {"in_mesh", each.in_mesh},
                       {"dialled", each.dialled},
                       {"score", each.score}});
    topics.push_back({{"name", mended_utf8(one.name)},
                      {"subscribed", one.subscribed},
                      {"subscribers", one.subscribers},
                      {"peers", std::move(peers)}});
  }
  return boost::json::serialize(boost::json::object{{"node", short_name(self)},
                                                    {"topics", std::move(topics)},
                                                    {"scores", scores_json(scores)},
                                                    {"scoring", is_scoring}});
}

std::string line_of(const topic_report& one) {
  auto text = fmt::format("{}: {}{} peer{}", printable(one.name), one.subscribed ? "subscribed, " : "",
                          one.subscribers, one.subscribers == 1 ? "" : "s");
  if (one.subscribed)
    text += fmt::format(", {} in the mesh", std::ranges::count_if(one.peers, &topic::peer_state::in_mesh));
  return text;
}

} // namespace troupe::pubsub
