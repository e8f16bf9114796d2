// SPDX-License-Identifier: BSD-3-Clause
#include "actors/peer/lane_recorder.hpp"

#include "messages/codec/finished_table.hpp"
#include "messages/codec/frame_writer.hpp"
#include "messages/codec/snapshot_codec.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>

namespace troupe::peer {
namespace {

constexpr duration recorder_look_every = std::chrono::milliseconds{100};

bool is_snapshot_greeting(const frame_run::item& frame) {
  return frame.type == frame_type_v<wire::SnapshotGreeting>;
}

} // namespace

lane_recorder::~lane_recorder() {
  for (const auto& [lane, waiting] : held_)
    for (const auto& frames : waiting.runs)
      *held_bytes_ -= frames.run.owner->capacity();
}

bool lane_recorder::wants(const frame_run& run) {
  return std::ranges::any_of(
    run.items, [](const auto& frame) { return is_lane_marker(frame) || is_snapshot_greeting(frame); });
}

// ---- this node's cut

void lane_recorder::handle(const cut_order& order, time_point now) {
  if (order.step == cut_step::begin)
    return begin(order.cut, now);
  const auto running = recordings_.find(order.cut->token);
  if (running == recordings_.end() || running->second.cut != order.cut)
    return; // it has failed
  for (auto& [lane, state] : running->second.channels) {
    if (state.record.service != order.service)
      continue;
    if (order.step == cut_step::release) {
      state.is_held = false;
    } else {
      state.out = outgoing::marker_due;
      state.record.sent = session_.out(lane).last_number();
      state.record.is_blurred |= order.is_blurred;
    }
  }
}

void lane_recorder::begin(const std::shared_ptr<const lane_cut>& cut, time_point now) {
  const auto current = session_.snapshot();
  if (!current.joined)
    return fail(cut, short_name(remote_) + " has left");
  if (recordings_.contains(cut->token) || std::ranges::count(closed_, cut->token) > 0)
    return fail(cut, "the marker of " + short_name(remote_) + " came too long before the question");
  if (recordings_.size() == recordings_max)
    return fail(cut, "it takes part in too many snapshots");
  auto& channels = recordings_.emplace(cut->token, recording{cut, now}).first->second.channels;
  const auto key = snapshot::member_key(remote_);
  for (slot lane; lane.value() < current.lanes.size(); lane = lane.next()) {
    const auto& numbers = current.lanes[lane.value()];
    if (!session_.is_shared(lane) || cut->ignored.contains(numbers.protocol))
      continue;
    auto& state = channels[lane];
    const bool is_reliable = session_.out(lane).mode() == delivery::reliable;
    state.record = {key, numbers.protocol, "", is_reliable, numbers.sent, numbers.received};
    if (const auto waiting = held_.find(lane); waiting != held_.end())
      state.record.received = waiting->second.runs.front().run.first + waiting->second.next - 1;
    if (const auto service = cut->services.find(numbers.protocol); service != cut->services.end()) {
      state.record.service = service->second;
    } else {
      state.out = outgoing::marker_due;
      state.is_held = false;
    }
  }
}

void lane_recorder::before_send(slot lane, time_point now) {
  send_markers(lane, now);
  for (auto& [token, running] : recordings_)
    if (const auto state = running.channels.find(lane); state != running.channels.end())
      state->second.record.is_blurred |= state->second.is_held && state->second.out != outgoing::uncut;
}

void lane_recorder::send_markers(slot lane, time_point now) {
  std::uint64_t sent_before = 0;
  for (auto& [token, running] : recordings_) {
    const auto state = running.channels.find(lane);
    if (state == running.channels.end() || state->second.out != outgoing::marker_due)
      continue;
    state->second.record.sent += sent_before;
    if (session_.send_marker(lane, single_frame(lane_marker_type, view_of(token)), now)) {
      state->second.out = outgoing::marker_sent;
      ++sent_before;
    }
  }
}

// ---- the peer's frames

void lane_recorder::receive(slot lane, run_came frames, time_point now) {
  if (std::ranges::any_of(frames.run.items, is_snapshot_greeting))
    participants_.set(lane.value());
  *held_bytes_ += frames.run.owner->capacity();
  held_.try_emplace(lane, backlog{now}).first->second.runs.push_back(std::move(frames));
  if (*held_bytes_ > held_bytes_max)
    abandon("too many frames had to wait", now);
}

bool lane_recorder::is_held(slot lane) const {
  if (participants_[lane.value()])
    return false; // it needs its own markers to finish saving
  return std::ranges::any_of(recordings_, [lane](const auto& entry) {
    const auto state = entry.second.channels.find(lane);
    return state != entry.second.channels.end() && state->second.is_held;
  });
}

void lane_recorder::pass_on(slot lane, backlog& waiting, time_point now) {
  while (!waiting.runs.empty()) {
    const auto& [link, protocol, run, credit] = waiting.runs.front();
    const auto first = run.items.begin() + static_cast<std::ptrdiff_t>(waiting.next);
    if (is_lane_marker(*first)) {
      std::uint64_t token = 0;
      std::memcpy(&token, run.payload(*first).data(), sizeof token);
      if (!take_marker(lane, token, waiting, now))
        return;
      ++waiting.next;
    } else {
      frame_run part{
        run.owner, {first, std::find_if(first, run.items.end(), is_lane_marker)}, run.first + waiting.next};
      waiting.next += part.items.size();
      record(lane, part, now);
      effects_.push(pass{lane, {link, protocol, std::move(part), credit}});
    }
    if (waiting.next == run.items.size()) {
      *held_bytes_ -= run.owner->capacity();
      waiting.runs.pop_front();
      waiting.next = 0;
    }
  }
}

/// Returns false if the lane has to wait for the snapshot to begin here.
bool lane_recorder::take_marker(slot lane, std::uint64_t token, backlog& waiting, time_point now) {
  if (!recordings_.contains(token) && std::ranges::count(closed_, token) == 0) {
    const auto since = waiting.blocked.value_or(now);
    waiting.blocked = since;
    if (now - since < hold_max && !is_abandoning_)
      return false;
    close(token);
  } else if (recordings_.contains(token)) {
    waiting.blocked.reset(); // but not otherwise, so that the waits for stale markers do not add up
  }
  for (auto& [own_token, running] : recordings_) {
    const auto state = running.channels.find(lane);
    if (state == running.channels.end() || !state->second.is_open)
      continue;
    if (own_token == token) {
      state->second.is_open = false;
      state->second.record.marker_us = running.cut->anchor.to_unix_ns(now) / 1'000;
    } else {
      ++state->second.record.markers;
    }
  }
  return true;
}

void lane_recorder::record(slot lane, const frame_run& run, time_point now) {
  using snapshot::recorded_frame;
  for (auto& [token, running] : recordings_) {
    const auto state = running.channels.find(lane);
    if (state == running.channels.end() || !state->second.is_open)
      continue;
    auto& recorded = state->second.record;
    const auto& cut = *running.cut;
    std::size_t listed = 0;
    for (; listed < run.items.size() && running.listed_bytes < cut.listed_bytes_max; ++listed) {
      const auto& frame = run.items[listed];
      auto text = cut.describe(recorded.protocol, run, frame).substr(0, recorded_frame::payload_max);
      const auto kept =
        run.payload(frame).first(std::min<std::size_t>(frame.length, recorded_frame::payload_max));
      running.listed_bytes += recorded_frame::overhead + text.size() + kept.size();
      recorded.in_flight.push_back({run.first + listed, frame.type, frame.length,
                                    cut.anchor.to_unix_ns(now) / 1'000, std::move(text), to_bytes(kept)});
    }
    recorded.unlisted += run.items.size() - listed;
  }
}

// ---- progress

void lane_recorder::advance(time_point now) {
  for (auto& [token, running] : recordings_) {
    // Markers that no frame has pushed out wait for the last service, so that they share one packet.
    // They wait at most 100 ms, so that the peer only misses the markers of a service that hangs.
    const bool is_cut = now - running.begun >= recorder_look_every ||
                        std::ranges::none_of(running.channels, [](const auto& entry) {
                          return entry.second.out == outgoing::uncut;
                        });
    for (auto& [lane, state] : running.channels) {
      if (is_cut && state.out == outgoing::marker_due)
        send_markers(lane, now);
      if (!state.is_held)
        continue;
      // Frames may have waited for an earlier snapshot already.
      const auto since = held_.contains(lane) ? std::min(held_.at(lane).since, running.begun) : running.begun;
      if (now - since >= hold_max) {
        state.is_held = false;
        state.record.is_blurred = true;
      }
    }
  }
  for (auto& [lane, waiting] : held_)
    if (!is_held(lane))
      pass_on(lane, waiting, now);
  std::erase_if(held_, [](const auto& entry) { return entry.second.runs.empty(); });
  for (auto entry = recordings_.begin(); entry != recordings_.end();)
    entry = finish(entry->second, now) ? recordings_.erase(entry) : std::next(entry);
  if ((!recordings_.empty() || !held_.empty()) && now >= next_look_) {
    next_look_ = now + recorder_look_every;
    effects_.push(arm{timer, recorder_look_every});
  }
}

/// Returns whether the recording has ended.
bool lane_recorder::finish(recording& running, time_point now) {
  const bool is_late = now - running.begun >= time_max;
  const auto unfinished = std::ranges::find_if(running.channels, [is_late](const auto& entry) {
    const auto& state = entry.second;
    // An ephemeral lane may lose its marker, or have megabytes before it on a slow link. The cut is
    // consistent without it, and only its messages in flight are missing.
    if (is_late && !state.record.is_reliable)
      return state.out == outgoing::uncut;
    return state.is_open || state.is_held || state.out != outgoing::marker_sent;
  });
  if (unfinished == running.channels.end()) {
    if (is_late)
      close(running.cut->token);
    std::vector<snapshot::lane_record> records;
    records.reserve(running.channels.size());
    for (auto& [lane, state] : running.channels) {
      auto& finished = records.emplace_back(std::move(state.record));
      finished.has_participant = participants_[lane.value()];
      finished.is_blurred |= finished.has_participant; // it was not held
      if (state.is_open) {                             // so it is not known which of them were in flight
        finished.in_flight.clear();
        finished.unlisted = finished.markers = 0;
      }
    }
    effects_.push(ended{running.cut, std::move(records)});
    return true;
  }
  if (!is_late)
    return false;
  auto why =
    fmt::format("no marker {} {} on {}", unfinished->second.is_open ? "came from" : "could be sent to",
                short_name(remote_), unfinished->second.record.protocol);
  for (const auto& [lane, state] : running.channels)
    if (state.out == outgoing::uncut)
      why = "the service " + state.record.service + " did not save its state";
  fail(running.cut, fmt::format("{} within {} s", why, in_seconds(time_max)));
  return true;
}

void lane_recorder::abandon(const std::string& why, time_point now) {
  for (const auto& [token, running] : std::exchange(recordings_, {}))
    fail(running.cut, why);
  is_abandoning_ = true;
  advance(now);
  is_abandoning_ = false;
}

void lane_recorder::fail(const std::shared_ptr<const lane_cut>& cut, std::string why) {
  close(cut->token);
  effects_.push(ended{cut, unexpected(explained{std::move(why)})});
}

void lane_recorder::close(std::uint64_t token) {
  if (closed_.size() == closed_max)
    closed_.pop_front();
  closed_.push_back(token);
}

} // namespace troupe::peer
