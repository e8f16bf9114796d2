// SPDX-License-Identifier: BSD-3-Clause
#include "actors/blocks/download.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace troupe::blocks {
namespace {

using state = pending_parts::state;

constexpr timer_id tick{1};
constexpr duration tick_every = std::chrono::milliseconds{100};
constexpr std::uint32_t ban_cost = 100;
constexpr std::uint32_t unrequested_cost = 20;

duration patience_with(const std::deque<duration>& latencies) {
  if (latencies.empty())
    return download::silent_max;
  std::vector<duration> sorted{latencies.begin(), latencies.end()};
  std::ranges::sort(sorted);
  return std::clamp(4 * sorted[sorted.size() * 95 / 100], download::silent_min, download::silent_max);
}

std::vector<std::uint32_t> numbers_in(const auto& requests) {
  std::vector<std::uint32_t> made;
  for (const auto& one : requests)
    made.push_back(one.number);
  return made;
}

explained why_nothing_comes(const std::optional<pending_parts>& parts, const part_sources& sources,
                            bool has_stalled) {
  if (parts)
    return {
      fmt::format("no connected peer sends the missing parts ({} of {} are stored): try again later to go on",
                  parts->stored(), parts->size())};
  const auto* const why = has_stalled       ? "a connected peer has not told whether it has this file"
                          : sources.empty() ? "the file is not here, and no peer is connected"
                                            : "no connected peer has this file";
  return {fmt::format("{} (start a node that has it, or connect to one, and try again)", why)};
}

std::optional<manifest> manifest_of(const digest& file, const wire::BlocksHave& have) {
  const auto about = manifest_in(have);
  return about && id_of(*about).hash == file ? about : std::nullopt;
}

bool may_have_parts(const part_sources& sources) {
  return std::ranges::any_of(
    sources, [](const auto& one) { return !one.second.has_answered || !one.second.has.empty(); });
}

explained why_cut_off(const peer_id& from, const pending_parts& parts) {
  return {
    fmt::format("the connection to {} keeps ending before a part of 1 MiB has come ({} of {} are stored): "
                "if a relay carries it, the node's log names that relay's limit",
                short_name(from), parts.stored(), parts.size())};
}

} // namespace

// ---- the file

void download::set_manifest(const manifest& about) {
  about_ = about;
  pending_.emplace(parts_in(about), with_.rng.split("parts"));
  pending_->want(wanted_);
}

void download::handle(const found& what, time_point now) {
  if (ended_)
    return;
  loaded_ = true;
  if (what.about) {
    set_manifest(*what.about);
    for (const auto number : what.parts)
      pending_->set(number, state::stored);
    effects_.push(progress{});
    if (pending_->complete())
      return end({});
  }
  effects_.push(arm{tick, tick_every});
  for (auto& [who, at] : sources_)
    ask(who, at, now);
}

void download::handle(const needed& what, time_point now) {
  if (!std::exchange(with_.at_once, true) || (pending_ && in_flight_ == 0 && !pending_->lacks_wanted()))
    progress_at_ = now; // the time in which nothing was needed does not count
  if (sources_.empty() && what.limits.readers.size() > limits_.readers.size())
    had_peer_ = false; // A new reader must not wait for a peer that had left before it came.
  wanted_ = what.ranges;
  limits_ = what.limits;
  if (pending_)
    pending_->want(wanted_);
  needed_ = what.number ? what.number : needed_;
  request_parts(now);
}

void download::handle(const stored& what, time_point now) {
  --in_flight_;
  if (ended_)
    return;
  if (what.how) {
    pending_->set(what.number, state::stored);
    take_back(what.number); // others may have been asked for it, too
    progress_at_ = now;
    unproven_pieces_ = cuts_ = 0;
    effects_.push(progress{what.number});
    if (pending_->complete())
      return end({});
    return request_parts(now);
  }
  pending_->set(what.number, is_awaited(sources_, what.number) ? state::requested : state::missing);
  switch (what.how.error()) {
  case blocks_errc::wrong_size:
  case blocks_errc::wrong_path:
  case blocks_errc::wrong_tree:
  case blocks_errc::beyond_end:
    return ban(what.from, describe(what.how.error()), now);
  default:
    return handle(what.how.error(), now);
  }
}

void download::end(expected<void, explained> how, std::optional<blocks_errc> cause, bool has_stalled,
                   bool needs_payment) {
  if (std::exchange(ended_, true))
    return;
  for (const auto& [who, at] : sources_)
    effects_.push(send{who, cancel_frame(with_.alias)});
  effects_.push(ended{std::move(how), cause, has_stalled, needs_payment});
}

// ---- peers

void download::handle(const peer_came& who, time_point now) {
  if (ended_ || sources_.size() >= sources_max)
    return;
  had_peer_ = true;
  auto& at = sources_[who.peer];
  if (loaded_)
    ask(who.peer, at, now);
}

void download::ask(const peer_id& who, source& at, time_point now) {
  at.asked_at = now;
  effects_.push(send{who, want_frame(with_.alias)});
}

void download::handle(const peer_went& who, time_point now) {
  const bool was_asked = sources_.contains(who.peer) && !sources_.at(who.peer).waiting.empty();
  forget(who.peer, now);
  // This is not reported as a stall, because clients retry those at once.
  if (was_asked && ++cuts_ >= cuts_max && in_flight_ == 0 && !may_have_parts(sources_))
    end(unexpected(why_cut_off(who.peer, *pending_)));
}

void download::forget(const peer_id& who, time_point now) {
  const auto gone = sources_.find(who);
  if (gone == sources_.end())
    return;
  auto& at = gone->second;
  give_up(at, numbers_in(at.waiting));
  for (std::uint32_t i = 0; i < at.has.size(); ++i)
    set_has(at, i, false);
  sources_.erase(gone);
  request_parts(now);
}

void download::handle(const peer_busy& who, time_point now) {
  const auto from = sources_.find(who.peer);
  if (from == sources_.end())
    return;
  auto& at = from->second;
  if (at.due_since)
    at.pace = std::max(at.pace, now - *std::exchange(at.due_since, now));
  if (at.due_since || !at.has_answered)
    progress_at_ = now;
}

void download::ban(const peer_id& who, std::string why, time_point now) {
  effects_.push(punish{who, std::move(why), ban_cost});
  forget(who, now);
}

void download::handle(const from_peer<wire::BlocksHave>& have, time_point now) {
  const auto from = sources_.find(have.peer);
  if (ended_ || !loaded_ || from == sources_.end())
    return;
  from->second.has_answered = true;
  from->second.price = have.message->price();
  if (const auto about = about_ ? std::nullopt : manifest_of(with_.file, *have.message)) {
    set_manifest(*about);
    progress_at_ = now;
    effects_.push(add_manifest{*about_});
    effects_.push(progress{});
  }
  if (!pending_) // it is asked again
    return;
  auto& has = from->second.has;
  for (const auto& range : ranges_in(have.message->parts())) {
    has.resize(pending_->size());
    if (std::uint64_t{range.first} + range.count > has.size())
      return ban(have.peer, "announced a part that the file does not have", now);
    for (auto i = range.first; i < range.first + range.count; ++i)
      set_has(from->second, i, true);
  }
  request_parts(now);
}

void download::handle(const from_peer<wire::BlocksRefusal>& refused, time_point now) {
  const auto from = sources_.find(refused.peer);
  if (ended_ || !pending_ || from == sources_.end())
    return;
  auto& at = from->second;
  auto numbers = numbers_in(at.waiting);
  const auto ranges = ranges_in(refused.message->parts());
  std::erase_if(numbers, [&](std::uint32_t number) { return !contains(ranges, number); });
  give_up(at, numbers);
  if (at.waiting.empty() && !at.coming)
    at.due_since.reset();
  const auto earlier_price = std::exchange(at.price, refused.message->price());
  at.denies_credit =
    refusal{refused.message->why()} == refusal::unpaid && at.price > 0 && at.price == earlier_price;
  if (refusal{refused.message->why()} == refusal::missing) {
    for (const auto number : numbers)
      set_has(at, number, false);
  } else {
    at.window = 1;
    at.rests_until = now + rest_min;
  }
  request_parts(now);
}

// ---- requests

void download::request_parts(time_point now) {
  if (!pending_ || ended_ || !with_.at_once)
    return;
  std::map<peer_id, std::vector<std::uint32_t>> chosen;
  const auto late = late_parts(sources_);
  for (bool any = true; any;) {
    any = false;
    for (auto* const one : free_sources(sources_, now)) {
      auto& [who, at] = *one;
      const auto number = in_flight_ + late < in_flight_max
                            ? limits_.choose(*pending_, needed_, at, sources_, now)
                            : std::optional<std::uint32_t>{};
      if (!number)
        continue;
      any = true;
      add_request(at, {*number, now, at.price});
      chosen[who].push_back(*number);
    }
  }
  for (auto& [who, numbers] : chosen) {
    // The peer sends parts in the order of their numbers.
    std::ranges::sort(numbers);
    auto& waiting = sources_.at(who).waiting;
    std::ranges::sort(waiting.end() - static_cast<std::ptrdiff_t>(numbers.size()), waiting.end(), {},
                      &request::number);
    effects_.push(send{who, get_frame(with_.alias, ranges_of(numbers), sources_.at(who).price)});
  }
}

void download::add_request(source& at, const request& added) {
  ++in_flight_;
  pending_->set(added.number, state::requested);
  at.await(added);
}

/// These parts can be requested again. They may still come from this peer.
void download::give_up(source& at, const std::vector<std::uint32_t>& numbers) {
  for (const auto number : numbers) {
    std::erase_if(at.waiting, [&](const request& one) { return one.number == number; });
    --in_flight_;
    ++at.surplus;
    if (at.coming && at.coming->number == number)
      at.coming.reset();
    if (pending_->of(number) == state::requested && !is_awaited(sources_, number))
      pending_->set(number, state::missing);
  }
}

void download::take_back(const peer_id& who, source& at, std::vector<std::uint32_t> numbers) {
  give_up(at, numbers);
  std::ranges::sort(numbers);
  effects_.push(send{who, cancel_frame(with_.alias, ranges_of(numbers))});
}

// ---- parts

void download::handle(const piece_came& what, time_point now) {
  const auto from = sources_.find(what.from);
  if (ended_ || !pending_ || from == sources_.end())
    return;
  auto& at = from->second;
  const auto piece = bytes_in(what.piece.data());
  const auto& name = *what.piece.name();
  if (piece.size() == piece_size) // not if it only pretends to send
    note_piece(at, name.offset(), now);
  else if (name.offset() + piece.size() == part_size && std::exchange(at.last_offset, std::nullopt) &&
           unproven_pieces_ < unproven_pieces_max) // the short end of a part, even of one that is not needed
    progress_at_ = at.heard_at = now;
  if (name.offset() == 0 && !begin_part(what, at, now))
    return;
  if (!at.coming || name.number() != at.coming->number || name.offset() != at.coming->what.data.size()) {
    at.coming.reset(); // a piece was lost
    return;
  }
  const auto size = size_of_part(*about_, at.coming->number);
  auto& data = at.coming->what.data;
  if (piece.empty() || piece.size() > size - data.size())
    return ban(what.from, describe(blocks_errc::wrong_size), now);
  data.insert(data.end(), piece.begin(), piece.end());
  if (data.size() == size)
    finish_part(what.from, at, now);
}

void download::note_piece(source& at, std::uint32_t offset, time_point now) {
  at.heard_at = now;
  at.pace = now - std::exchange(at.due_since, now).value_or(now);
  const bool is_repeated = std::exchange(at.last_offset, offset) == offset;
  if (is_repeated || unproven_pieces_ >= unproven_pieces_max)
    return;
  ++unproven_pieces_;
  ++pieces_;
  progress_at_ = now;
}

/// Returns false if the part is not needed.
bool download::begin_part(const piece_came& what, source& at, time_point now) {
  at.coming.reset();
  const auto number = what.piece.name()->number();
  if (!at.awaits(number)) {
    if (at.surplus == 0 || number >= pending_->size()) {
      effects_.push(punish{what.from, "sent a part that was not requested", unrequested_cost});
      return false;
    }
    --at.surplus;
    const auto known = pending_->of(number);
    const bool is_missing =
      known != state::stored && known != state::storing && limits_.take_unasked(at, number, sources_);
    const bool is_useful = is_missing && at.waiting.size() < at.window;
    // Others need not send it now. But a peer that was silent several times may never complete it.
    if (is_useful && at.silences <= 1)
      take_back(number);
    const auto late = late_parts(sources_);
    const bool may_be_late =
      is_missing && late < late_max && bytes_in(what.piece.data()).size() == piece_size;
    if ((!is_useful && !may_be_late) || in_flight_ + late >= in_flight_max) {
      effects_.push(duplicate{size_of_part(*about_, number)});
      return false;
    }
    if (is_useful) { // it is as good as a requested one, and comes before those
      add_request(at, {number, now, at.price});
      std::rotate(at.waiting.begin(), at.waiting.end() - 1, at.waiting.end());
    }
  }
  at.coming = {number, {{}, path_in(bytes_in(what.piece.path()))}, now};
  at.coming->what.data.reserve(size_of_part(*about_, number));
  return true;
}

void download::finish_part(const peer_id& from, source& at, time_point now) {
  auto part = *std::exchange(at.coming, std::nullopt);
  if (!at.awaits(part.number)) { // a late one
    if (!limits_.take_unasked(at, part.number, sources_))
      return effects_.push(duplicate{part.what.data.size()});
    ++in_flight_;
    at.waiting.push_front({part.number, part.begun_at, at.price});
  }
  // What was requested earlier would have come before, so it is lost.
  while (at.waiting.front().number != part.number)
    give_up(at, {at.waiting.front().number});
  const auto price = at.finish_first(now);
  if (const auto known = pending_->of(part.number); known == state::stored || known == state::storing) {
    --in_flight_;
    effects_.push(duplicate{part.what.data.size()});
  } else {
    ++at.got;
    had_free_part_ |= at.price == 0;
    pending_->set(part.number, state::storing);
    effects_.push(add_part{from, part.number, std::move(part.what), price});
  }
  request_parts(now);
}

// ---- time

void download::check_silence(const peer_id& who, source& at, time_point now) {
  const bool is_lost = now - std::max(at.heard_at, at.due_since.value_or(at.heard_at)) >=
                       std::max(lost_after, std::min<duration>(3 * at.pace, with_.progress_within));
  if (is_lost && at.is_late())
    at.coming.reset();
  if (at.waiting.empty() ||
      (now - at.heard_at < patience_with(at.latencies) && now - at.got_at < part_within))
    return;
  auto moved = numbers_in(at.waiting);
  std::erase_if(moved, [&](std::uint32_t number) {
    return !is_lost && !limits_.others_have(sources_, who, number, now);
  });
  if (moved.empty())
    return;
  // The peer may only be slow. Then it gets more time from now on.
  at.add_latency(now - at.waiting.front().at);
  // It may also go on with a part that it has begun. Otherwise slow peers would interrupt each other for
  // ever.
  const bool goes_on = !is_lost && at.coming && at.coming->what.data.size() >= piece_size &&
                       (at.is_late() || late_parts(sources_) < late_max);
  auto begun = goes_on ? std::exchange(at.coming, std::nullopt) : std::nullopt;
  take_back(who, at, std::move(moved));
  if (goes_on)
    at.coming = std::move(begun);
  at.window = 1;
  at.heard_at = at.got_at = now;
  at.rests_until = now + std::min(rest_max, rest_min * (1u << std::min(at.silences++, 5u)));
}

/// Ends the download, as nothing has come for too long.
void download::give_up_waiting() {
  const bool has_stalled = std::ranges::any_of(sources_, [&](const auto& one) {
    const auto& at = one.second;
    return !at.has_answered || !at.waiting.empty() ||
           (pending_ && !at.has.empty() && pending_->choose(at.has, needed_));
  });
  end(unexpected(why_nothing_comes(pending_, sources_, has_stalled)), {}, has_stalled);
}

/// Cheaper peers get some time to turn up, and debts to be settled.
std::optional<std::string> download::lack_of_money(time_point now) const {
  const bool has_hope = searching_ || in_flight_ > 0 || had_free_part_;
  if (!pending_ || !with_.at_once ||
      now - progress_at_ < (has_hope ? with_.progress_within : with_.found_within))
    return std::nullopt;
  return limits_.obstacle(pending_->first_lacking(), sources_);
}

void download::expire(timer_id, time_point now) {
  if (ended_)
    return;
  effects_.push(arm{tick, tick_every});
  for (auto& [who, at] : sources_) {
    if (pending_)
      check_silence(who, at, now);
    if (at.waiting.empty() && now - at.asked_at >= ask_again_after &&
        (at.has.empty() || std::ranges::count(at.has, false) > 0))
      ask(who, at, now);
  }
  if (auto why = lack_of_money(now))
    return end(unexpected(explained{*std::move(why)}), {}, false, true);
  if (about_ && had_peer_ ? now - progress_at_ >= with_.progress_within
                          : !searching_ && now - progress_at_ >= with_.found_within)
    return give_up_waiting();
  search_others(now);
  request_parts(now);
}

download::report download::snapshot() const {
  report made{with_.file, about_, pending_ ? pending_->stored() : 0, {}};
  for (const auto& [who, at] : sources_)
    made.sources.push_back({who, static_cast<std::uint32_t>(std::ranges::count(at.has, true)), at.got,
                            static_cast<std::uint32_t>(at.waiting.size())});
  return made;
}

} // namespace troupe::blocks
