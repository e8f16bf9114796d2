// SPDX-License-Identifier: BSD-3-Clause
#include "actors/snapshot/coordinator.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace troupe::snapshot {

std::size_t result::in_flight() const {
  std::size_t total = 0;
  for (const auto& [node, services] : nodes)
    for (const auto& one : services)
      for (const auto& from : one.channels)
        total += from.in_flight.size();
  for (const auto& [node, records] : lanes)
    for (const auto& lane : records)
      total += lane.in_flight.size() + lane.unlisted;
  return total;
}

std::size_t result::bytes() const {
  std::size_t total = 0;
  for (const auto& [node, services] : nodes)
    for (const auto& one : services)
      total += size_of(one);
  for (const auto& [node, records] : lanes)
    for (const auto& lane : records)
      total += size_of(lane);
  return total;
}

expected<snapshot_id, explained> coordinator::handle(const take_network&, time_point now) {
  if (running_.size() >= running_max)
    return unexpected(explained{fmt::format("{} snapshots are running already; wait for one", running_max)});
  last_number_ = std::max(last_number_ + 1, unix_us(now));
  const snapshot_id id{self_, last_number_};
  running_[id] = {{.id = id, .begun_us = unix_us(now)}, {self_}, now};
  for (const auto& [peer, state] : peers_) // until the roll call tells better
    if (!state.is_outdated)
      running_[id].missing.insert(peer);
  set_timer(now);
  return id;
}

expected<snapshot_id, explained> coordinator::handle(const take&, time_point now) {
  if (peers_.size() >= members_max)
    return unexpected(explained{fmt::format("this node has {} peers, but a snapshot has at most {} members",
                                            peers_.size(), members_max)});
  const auto id = handle(take_network{}, now);
  if (!id)
    return id;
  auto& running = running_.at(*id);
  for (const auto& [peer, state] : peers_)
    running.missing.insert(peer);
  running.collected.left_out.push_back({{}, "the lanes, and all nodes but the direct peers"});
  const auto members = keys_of(running.missing);
  effects_.push(save_services{{*id, members}});
  for (const auto& [peer, state] : peers_)
    effects_.push(send_message{peer, marker{*id, members}});
  return id;
}

std::optional<membership> coordinator::handle(const roll_called& roll, time_point now) {
  if (const auto why = roll.nodes ? roll.nodes->at(self_).why() : roll.nodes.error().text; !why.empty())
    abort(roll.id, short_name(self_) + ": " + why, now);
  if (!running_.contains(roll.id))
    return std::nullopt;
  auto& running = running_.at(roll.id);
  auto members = choose_members(roll.id, *roll.nodes);
  running.begun = now;
  running.plan = members.plan;
  running.collected.left_out = members.left_out;
  running.missing = {members.observed.begin(), members.observed.end()};
  running.collected.nodes.clear(); // nobody has been asked for a report yet
  running.missing.insert(members.strangers.begin(), members.strangers.end());
  for (const auto& member : running.missing)
    running.collected.clocks_ahead[member] = roll.nodes->at(member).ahead.likely();
  for (const auto& peer : members.strangers)
    effects_.push(send_message{peer, members.plan.members()});
  return members;
}

void coordinator::handle(const network_cut& reports, time_point now) {
  const auto& id = reports.id;
  if (!reports.nodes)
    return abort(id, reports.nodes.error().text, now);
  // The survey ends at the first failure, so the silence of others only counts if there is none.
  for (const bool is_silent : {false, true})
    for (const auto& [node, reply] : *reports.nodes)
      if (reply.result != survey::outcome::answered && (reply.result == survey::outcome::silent) == is_silent)
        return abort(id, short_name(node) + ": " + reply.why(), now);
  const auto running = running_.find(id);
  if (running == running_.end() || !running->second.plan)
    return;
  auto& collected = running->second.collected;
  std::ranges::move(unplanned_links(*running->second.plan, *reports.nodes),
                    std::back_inserter(collected.left_out));
  saved_nodes states;
  std::set<std::string> recorded_twice; // protocols
  for (const auto& [node, reply] : *reports.nodes) {
    auto report = decode_report(reply.body);
    if (!report)
      return abort(id, short_name(node) + ": its report is malformed", now);
    for (const auto& lane : report->lanes)
      if (lane.has_participant)
        recorded_twice.insert(lane.protocol);
    collected.lanes[node] = std::move(report->lanes);
    states[node] = std::move(report->services);
  }
  const auto participants = self_recording(states);
  for (auto& [node, records] : collected.lanes)
    std::erase_if(records, [&](const lane_record& lane) {
      return recorded_twice.contains(lane.protocol) && participants.contains(lane.service);
    });
  for (auto& [node, services] : states)
    add(id, node, std::move(services), now);
}

expected<std::vector<peer_id>, explained> coordinator::peers_in(const cut_plan& plan, time_point now) const {
  // Each member has the signed plan, and could send it again to make lanes wait.
  if (anchor_.to_unix_ns(now) - plan.called_ns(self_) > static_cast<std::uint64_t>((2 * time_max).count()))
    return unexpected(explained{"the plan does not follow a recent roll call"});
  std::vector<peer_id> linked;
  for (const auto& [peer, state] : peers_)
    if (plan.are_linked(self_, peer))
      linked.push_back(peer);
  return linked;
}

void coordinator::help(const peer_id& initiator, marker request, time_point now) {
  const auto id = request.id;
  if (id.initiator != initiator || helping_.contains(id))
    return;
  const auto known = peers_.find(initiator); // its marker may have overtaken joined_session
  auto& from = known == peers_.end() ? newcomers_ : known->second;
  const auto own =
    std::ranges::count_if(helping_, [&](const auto& one) { return one.second.initiator == initiator; });
  if (own >= static_cast<std::ptrdiff_t>(running_max) || !from.markers.admit(now))
    return effects_.push(
      send_message{initiator, aborted{id, short_name(self_) + " takes part in too many snapshots"}});
  // An empty report, as a refusal would spoil the peer's snapshot of all others.
  if (allowed_ && !allowed_->serves_strangers() && !from.is_local && !allowed_->contains(initiator))
    return effects_.push(send_message{initiator, node_report{id, {}}});
  helping_[id] = {initiator, now};
  effects_.push(save_services{std::move(request)});
  set_timer(now);
}

void coordinator::handle(const left_session& who, time_point now) {
  peers_.erase(who.peer);
  std::vector<snapshot_id> lost;
  for (const auto& [id, one] : running_)
    if (one.missing.contains(who.peer))
      lost.push_back(id);
  for (const auto& id : lost)
    abort(id, short_name(who.peer) + " has left", now);
  std::erase_if(helping_, [&](const auto& one) { return one.second.initiator == who.peer; });
}

void coordinator::handle(told_by_peer what, time_point now) {
  if (auto* asked = std::get_if<marker>(&what.what)) {
    help(what.from, std::move(*asked), now);
  } else if (auto* report = std::get_if<node_report>(&what.what)) {
    effects_.push(send_message{what.from, acknowledgement{report->id}});
    add(report->id, what.from, std::move(report->services), now);
  } else if (const auto* arrived = std::get_if<acknowledgement>(&what.what)) {
    if (const auto one = helping_.find(arrived->id);
        one != helping_.end() && one->second.initiator == what.from)
      helping_.erase(one);
  } else if (const auto* failed = std::get_if<aborted>(&what.what)) {
    if (const auto one = running_.find(failed->id);
        one != running_.end() && one->second.missing.contains(what.from))
      abort(failed->id, failed->why, now);
  }
}

void coordinator::handle(services_saved what, time_point now) {
  if (what.id.initiator == self_) {
    if (what.how)
      add(what.id, self_, std::move(*what.how), now);
    else
      abort(what.id, what.how.error().text, now);
    return;
  }
  const auto one = helping_.find(what.id);
  if (one == helping_.end())
    return; // the initiator has left, or the time is up
  std::size_t size = 0;
  if (what.how)
    for (const auto& each : *what.how)
      size += size_of(each);
  if (size > saved_bytes_max)
    what.how = unexpected(explained{short_name(self_) + ": the state of all services is too large"});
  if (what.how)
    return effects_.push(send_message{one->second.initiator, node_report{what.id, std::move(*what.how)}});
  effects_.push(send_message{one->second.initiator, aborted{what.id, std::move(what.how.error().text)}});
  helping_.erase(one);
}

void coordinator::add(const snapshot_id& id, const peer_id& from, std::vector<saved> services,
                      time_point now) {
  const auto found = running_.find(id);
  if (found == running_.end() || found->second.missing.erase(from) == 0)
    return; // it was aborted, or the report is a repetition
  found->second.collected.nodes.emplace(from, std::move(services));
  if (!found->second.missing.empty())
    return;
  auto done = std::move(running_.extract(found).mapped());
  done.collected.how = result::state::complete;
  const auto& nodes = done.collected.nodes;
  const auto& lanes = done.collected.lanes;
  done.collected.why = find_flaw(nodes).value_or(find_lane_flaw(lanes).value_or(""));
  if (done.collected.consistent())
    done.collected.checked = checks_of(nodes, lanes);
  std::ranges::move(gaps_of(nodes, lanes), std::back_inserter(done.collected.left_out));
  end(std::move(done), now);
}

void coordinator::abort(const snapshot_id& id, const std::string& why, time_point now) {
  auto one = running_.extract(id);
  if (one.empty())
    return;
  one.mapped().collected.how = result::state::aborted;
  one.mapped().collected.why = why;
  one.mapped().collected.nodes.clear(); // partial data would mislead
  one.mapped().collected.lanes.clear();
  end(std::move(one.mapped()), now);
}

void coordinator::end(running_snapshot done, time_point now) {
  done.collected.ended_us = unix_us(now);
  ended_.push_back(std::make_shared<const result>(std::move(done.collected)));
  kept_bytes_ += ended_.back()->bytes();
  effects_.push(ended{ended_.back()});
  while (ended_.size() > kept_max || kept_bytes_ > kept_bytes_max) {
    kept_bytes_ -= ended_.front()->bytes();
    ended_.pop_front();
  }
}

void coordinator::expire(timer_id, time_point now) {
  std::vector<std::pair<snapshot_id, std::string>> late;
  for (const auto& [id, one] : running_)
    if (now - one.begun >= time_max)
      late.emplace_back(id, fmt::format("no report from {} within {} s", short_name(*one.missing.begin()),
                                        time_max / std::chrono::seconds{1}));
  for (const auto& [id, why] : late)
    abort(id, why, now);
  std::erase_if(helping_, [&](const auto& one) { return now - one.second.begun >= time_max; });
  set_timer(now);
}

void coordinator::set_timer(time_point now) {
  std::optional<time_point> first;
  const auto consider = [&](const auto& all) {
    for (const auto& [id, one] : all)
      first = std::min(first.value_or(one.begun), one.begun);
  };
  consider(running_);
  consider(helping_);
  if (first)
    effects_.push(arm{timer_id{1}, std::max(*first + time_max - now, duration::zero())});
}

std::vector<result_ptr> coordinator::snapshot() const {
  std::vector<result_ptr> all;
  for (const auto& [id, one] : running_)
    all.push_back(std::make_shared<const result>(one.collected));
  all.insert(all.end(), ended_.begin(), ended_.end());
  std::ranges::sort(all, [](const auto& a, const auto& b) { return a->id.number > b->id.number; });
  return all;
}

} // namespace troupe::snapshot
