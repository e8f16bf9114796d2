// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/sync/handover.hpp"

#include <algorithm>
#include <utility>

namespace troupe::chunks {
namespace {

constexpr timer_id handover_timer{1};
constexpr std::chrono::seconds looked_every{1};

} // namespace

std::string describe(handover::outcome why) {
  using enum handover::outcome;
  return std::string{"no full node has taken the file: "} +
         (why == no_room    ? "those that are connected have no room for it (connect to one with more space)"
          : why == refused  ? "those that are connected take no files (connect to others)"
          : why == alone    ? "none is connected (check the connections of this light node)"
          : why == too_many ? "too many others are being stored (try again later)"
                            : "those that are connected are busy, or do not answer (try again later)");
}

void handover::handle(const file& what, time_point now) {
  if (files_.size() >= files_max)
    return effects_.push(over{what.id, outcome::too_many});
  files_.emplace(what.id, transfer{what.address});
  go_on(now);
}

void handover::handle(const progress& what, time_point now) {
  for (auto& [id, one] : files_)
    if (one.to == what.by)
      one.heard_at = now;
  const auto is_stored = [&](const auto& item) {
    // Others may say anything.
    return item.second.file == what.stored && item.second.invited.contains(what.by);
  };
  for (auto at = files_.begin(); (at = std::find_if(at, files_.end(), is_stored)) != files_.end();) {
    effects_.push(over{at->first, outcome::safe});
    at = files_.erase(at);
  }
  if (what.stored)
    go_on(now);
}

void handover::handle(const refused& what, time_point now) {
  const bool is_final = what.why == quit_reason::no_room || what.why == quit_reason::unknown_stream;
  for (auto& [id, one] : files_) {
    if (one.file != what.file || !one.invited.contains(what.by))
      continue;
    if (is_final)
      one.refused_by.insert(what.by);
    one.lacks_room |= what.why == quit_reason::no_room;
    if (one.to == what.by) // the next one is invited at once, or soon. Further refusals do not delay that
      one.heard_at =
        std::min(*one.heard_at, now - patience + (is_final ? duration::zero() : asked_again_after));
  }
  go_on(now);
}

void handover::handle(const moved& to, time_point now) {
  around_ = to.now;
  go_on(now);
}

void handover::go_on(time_point now) {
  if (!around_)
    return;
  std::size_t begun = 0;
  for (auto at = files_.begin(); at != files_.end() && begun < streams_max;) {
    if (const auto end = look_at(at->first, at->second, now)) {
      effects_.push(over{at->first, *end});
      at = files_.erase(at);
    } else {
      ++begun;
      ++at;
    }
  }
  if (!files_.empty())
    effects_.push(arm{handover_timer, looked_every});
}

/// Those that were not invited yet come first, then others than the latest one.
std::optional<peer_id> handover::next_for(const transfer& one) const {
  auto known = one.refused_by;
  if (one.to)
    known.insert(*one.to);
  std::optional<peer_id> next;
  for (const auto* without : {&one.invited, &std::as_const(known), &one.refused_by})
    if (!next)
      next = next_hop(*around_, one.file, std::nullopt, *without);
  return next;
}

/// Invites another node if it is time. Returns how the transfer has ended, if it has.
std::optional<handover::outcome> handover::look_at(std::uint64_t id, transfer& one, time_point now) {
  if (!around_->is_light)
    return outcome::safe; // peers get the chunks anyway
  if (!one.heard_at)
    one.heard_at = now;
  const auto silent = now - *one.heard_at;
  if (one.to && around_->place_of(*one.to) && silent < patience)
    return std::nullopt;
  const auto next = next_for(one);
  if (!next && !one.refused_by.empty())
    return one.lacks_room ? outcome::no_room : outcome::refused;
  if (!next && silent >= alone_max)
    return outcome::alone;
  if (next && one.invitations == invitations_max)
    return outcome::no_answer;
  one.to = next;
  if (next) {
    ++one.invitations;
    one.invited.insert(*next);
    one.heard_at = now;
    effects_.push(invite{*next, id, one.file});
  }
  return std::nullopt;
}

} // namespace troupe::chunks
