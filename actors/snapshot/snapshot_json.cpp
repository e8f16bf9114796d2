// SPDX-License-Identifier: BSD-3-Clause
#include "actors/snapshot/snapshot_json.hpp"

#include "messages/codec/hex.hpp"
#include "messages/codec/peer_id_text.hpp"
#include "messages/codec/utf8.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <algorithm>

namespace troupe::snapshot {
namespace {

namespace json = boost::json;

constexpr std::string_view name_of(result::state how) {
  constexpr std::string_view names[] = {"running", "complete", "aborted"};
  return names[static_cast<std::size_t>(how)];
}

double milliseconds_of(const result& one) {
  return one.ended_us > one.begun_us ? static_cast<double>(one.ended_us - one.begun_us) / 1'000 : 0;
}

json::object head_of(const result& one) {
  return {
    {"id", text_of(one.id)},          {"state", name_of(one.how)},    {"why", one.why},
    {"consistent", one.consistent()}, {"in_flight", one.in_flight()}, {"begun_unix_ms", one.begun_us / 1'000},
    {"ms", milliseconds_of(one)}};
}

/// The nodes of a snapshot, with times relative to its begin, by the initiator's clock.
class details {
public:
  explicit details(const result& one) : of_(one) {
    for (const auto& [node, services] : one.nodes)
      members_.emplace(member_key(node), node);
    for (const auto& [node, services] : one.nodes)
      add(node, services);
  }

  void add_to(json::object& to) && {
    to["participants"] = std::move(participants_);
    to["markers"] = std::move(markers_);
    to["messages"] = std::move(messages_);
  }

private:
  std::int64_t ahead_us(const peer_id& node) const {
    const auto known = of_.clocks_ahead.find(node);
    return known == of_.clocks_ahead.end() ? 0 : known->second / std::chrono::microseconds{1};
  }

  /// `unix_us` is by the clock of `node`; 0: not known.
  std::int64_t since_begin(const peer_id& node, std::uint64_t unix_us) const {
    const auto begun_us = of_.begun_us + static_cast<std::uint64_t>(ahead_us(node));
    return unix_us == 0 ? 0 : static_cast<std::int64_t>(unix_us - begun_us);
  }

  /// When a node saved a service and sent its markers. 0: it is missing.
  std::uint64_t saved_at(const peer_id& node, const std::string& service) const {
    if (const auto found = of_.nodes.find(node); found != of_.nodes.end())
      for (const auto& one : found->second)
        if (one.service == service)
          return one.saved_us;
    return 0;
  }

  /// When a node began to save. If a service records by itself, the cut is drawn where that one has it.
  std::uint64_t cut_at(const peer_id& node) const {
    const auto& services = of_.nodes.at(node);
    const auto first = std::ranges::min_element(
      services, {}, [](const saved& state) { return std::pair{state.run == 0, state.saved_us}; });
    return first == services.end() ? 0 : first->saved_us;
  }

  void add(const peer_id& node, const std::vector<saved>& services) {
    json::object states;
    std::set<peer_id> drawn; // senders of markers
    std::uint64_t done = 0;
    for (const auto& one : services) {
      json::error_code wrong;
      auto state = json::parse(one.state, wrong);
      states[one.service] = wrong ? json::value(one.state) : std::move(state);
      done = std::max(done, one.saved_us);
      for (const auto& from : one.channels) {
        done = std::max(done, from.marker_us);
        drawn.insert(from.peer);
        add(node, one, from);
      }
    }
    for (const auto& [sender, marker_us] : add_lanes(node)) {
      done = std::max(done, marker_us);
      if (!drawn.contains(sender))
        add_marker(sender, node, cut_at(sender), marker_us);
    }
    participants_.push_back({{"node", short_name(node)},
                             {"peer", to_base58(node)},
                             {"recorded_us", since_begin(node, cut_at(node))},
                             {"done_us", since_begin(node, done)},
                             {"clock_ahead_us", ahead_us(node)},
                             {"state", std::move(states)}});
  }

  void add(const peer_id& node, const saved& one, const channel& from) {
    for (const auto& each : from.in_flight)
      messages_.push_back({{"from", short_name(from.peer)},
                           {"to", short_name(node)},
                           {"service", one.service},
                           {"sent_us", since_begin(from.peer, each.sent_us)},
                           {"received_us", since_begin(node, each.received_us)},
                           {"text", each.text}});
    add_marker(from.peer, node, saved_at(from.peer, one.service), from.marker_us);
  }

  /// Returns when the last marker of each peer came.
  std::map<peer_id, std::uint64_t> add_lanes(const peer_id& node) {
    std::map<peer_id, std::uint64_t> last_markers;
    if (!of_.lanes.contains(node))
      return last_markers;
    for (const auto& lane : of_.lanes.at(node)) {
      if (!members_.contains(lane.peer))
        continue; // the result names it as a flaw
      const auto& sender = members_.at(lane.peer);
      last_markers[sender] = std::max(last_markers[sender], lane.marker_us);
      for (const auto& frame : lane.in_flight) {
        // Frames carry no time. This one was sent before the sender's cut, and before it came.
        const auto received_us = since_begin(node, frame.received_us);
        messages_.push_back(
          {{"from", short_name(sender)},
           {"to", short_name(node)},
           {"service", lane.service},
           {"sent_us", std::min(since_begin(sender, std::max(cut_at(sender), saved_at(sender, lane.service))),
                                received_us)},
           {"received_us", received_us},
           {"text", frame.text},
           {"lane", lane.protocol},
           {"type", frame.type},
           {"bytes", frame.size},
           {"payload", to_hex(frame.payload)}});
      }
    }
    return last_markers;
  }

  void add_marker(const peer_id& sender, const peer_id& receiver, std::uint64_t sent_us,
                  std::uint64_t received_us) {
    markers_.push_back({{"from", short_name(sender)},
                        {"to", short_name(receiver)},
                        {"sent_us", since_begin(sender, sent_us)},
                        {"received_us", since_begin(receiver, received_us)}});
  }

  const result& of_;
  std::map<std::uint64_t, peer_id> members_; // by key
  json::array participants_;
  json::array markers_;
  json::array messages_;
};

} // namespace

std::string list_json(const std::vector<result_ptr>& all) {
  json::array list;
  for (const auto& one : all)
    list.push_back(head_of(*one));
  return mended_utf8(json::serialize(json::object{{"snapshots", std::move(list)}}));
}

std::string result_json(const result& one) {
  auto all = head_of(one);
  all["checked"] = json::value_from(one.checked);
  auto& left_out = all["left_out"].emplace_array();
  for (const auto& [node, why] : one.left_out)
    left_out.push_back({{"node", node.empty() ? "" : short_name(node)}, {"why", why}});
  details{one}.add_to(all);
  return mended_utf8(json::serialize(all));
}

std::string coverage_lines(const result& taken) {
  std::string lines = taken.checked.empty() ? "\nchecked: nothing, as no lanes were recorded" : "";
  for (const auto& check : taken.checked)
    lines += "\nchecked: " + printable(check);
  for (const auto& [node, why] : taken.left_out)
    lines += "\nleft out: " + (node.empty() ? "" : short_name(node) + ": ") + printable(why);
  return lines;
}

std::string summary(const result& one) {
  if (one.how == result::state::aborted)
    return fmt::format("{}: aborted, {}", text_of(one.id), printable(one.why));
  return fmt::format("{}: {}{}, {} nodes, {} messages in flight, {:.1f} ms", text_of(one.id),
                     one.consistent() ? "consistent" : "not consistent, ", printable(one.why),
                     one.nodes.size(), one.in_flight(), milliseconds_of(one));
}

} // namespace troupe::snapshot
