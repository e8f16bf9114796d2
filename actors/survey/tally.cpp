// SPDX-License-Identifier: BSD-3-Clause
#include "actors/survey/tally.hpp"

#include "messages/codec/utf8.hpp"

#include <fmt/format.h>

namespace troupe::survey {

clock_offset clock_offset::measure(std::uint64_t sent_ns, std::uint64_t asked_ns, std::uint64_t answered_ns,
                                   std::uint64_t received_ns) {
  const auto between = [](std::uint64_t earlier, std::uint64_t later) {
    constexpr auto limit = duration::max() / 4; // 73 years, so that sums of any told times fit
    return std::clamp(duration{static_cast<duration::rep>(later - earlier)}, -limit, limit);
  };
  const auto least = between(received_ns, answered_ns);
  return {least, std::max(least, between(sent_ns, asked_ns))};
}

duration clock_offset::likely() const {
  constexpr duration resolution = std::chrono::milliseconds{1}; // of node_clock::wall_ms
  return least <= resolution && most >= -resolution ? std::clamp(duration{}, least, most)
                                                    : (least + most) / 2;
}

std::string finding::why() const {
  switch (result) {
  case outcome::answered:
    return "";
  case outcome::failed:
    return printable(as_text(body), snapshot::why_max);
  case outcome::stranger:
  case outcome::refused:
    return "it does not let this node look (add this node to its setting node.observers)";
  case outcome::busy:
    return "it gets too many questions (try again in a second)";
  case outcome::outdated:
    return "it takes no part in snapshots and traces";
  case outcome::surplus:
    return fmt::format("only {} nodes are asked, so more may be missing", nodes_max);
  case outcome::silent:
    break;
  }
  return "it did not answer in time";
}

tally::tally(const peer_id& origin, const std::vector<peer_id>& only, std::uint64_t sent_ns)
  : is_closed_(!only.empty()), sent_ns_(sent_ns) {
  expect(origin, outcome::silent);
  for (const auto& node : only)
    expect(node, outcome::silent);
}

bool tally::wants(const peer_id& node) const {
  const auto known = findings_.find(node);
  if (known == findings_.end()) // its reply has overtaken the one that names it
    return !is_closed_ && findings_.size() < nodes_max;
  return known->second.result == outcome::silent || known->second.result == outcome::outdated;
}

void tally::add(node_reply reply, std::uint64_t received_ns) {
  expect(reply.node, outcome::silent);
  --missing_;
  const auto size = reply.body.size() + ((reply.neighbours.size() + reply.outdated.size()) * sizeof(peer_id));
  if (bytes_ + size > survey_bytes_max)
    reply = {reply.node, reply.number, outcome::failed,
             to_bytes(as_bytes("the answers of all nodes together are too large"))};
  else
    bytes_ += size;
  is_spoiled_ = is_spoiled_ || (is_closed_ && reply.result != outcome::answered);
  const auto ahead = clock_offset::measure(sent_ns_, reply.asked_ns, reply.answered_ns, received_ns);
  auto& added = findings_.at(reply.node);
  added = {std::move(reply), ahead};
  if (is_closed_)
    return;
  for (const auto& node : added.neighbours)
    expect(node, outcome::silent);
  for (const auto& node : added.outdated)
    expect(node, outcome::outdated);
}

void tally::expect(const peer_id& node, outcome result) {
  const auto known = findings_.find(node);
  if (known == findings_.end()) {
    if (findings_.size() > nodes_max)
      return;
    if (findings_.size() == nodes_max)
      result = outcome::surplus;
  } else if (known->second.result != outcome::outdated) { // if nodes disagree on that, it is waited for
    return;
  }
  findings_[node] = {{.node = node, .result = result}};
  missing_ += result == outcome::silent ? 1 : 0;
}

} // namespace troupe::survey
