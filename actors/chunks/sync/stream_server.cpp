// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/sync/stream_server.hpp"

#include "actors/chunks/sync/sync_bins.hpp"
#include "actors/peer/send_lane.hpp"

#include <algorithm>

namespace troupe::chunks {
namespace {

constexpr timer_id growth_timer{1};
constexpr std::uint32_t misuse_cost = 20;

} // namespace

stream_server::entry stream_server::find(std::uint32_t id) {
  return std::ranges::find_if(subscriptions_, [&](const auto& one) { return one.second.id == id; });
}

void stream_server::write(chunk_ptr what) {
  const auto cost = peer::credit_cost(*what);
  const auto paid = std::min(credit_, cost); // as the lane counts it
  credit_ -= paid;
  unpaid_ += cost - paid;
  effects_.push(send{std::move(what)});
}

void stream_server::handle(const credit& more, time_point) {
  credit_ += more.bytes;
  unpaid_ = 0; // the lane has sent most of what it had
  read_next();
}

void stream_server::handle(const say& what, time_point) {
  if (unpaid_ < unpaid_max)
    write(what.what);
}

// ---- subscriptions

void stream_server::handle(const flat<wire::StreamSubscribe>& request, time_point now) {
  if (find(request->id()) != subscriptions_.end())
    return effects_.push(punish{misuse_cost, "used the id of another subscription"});
  // A peer that subscribes and leaves again and again must not keep the store busy.
  if (subscriptions_.size() >= subscriptions_max || collects_ >= subscriptions_max)
    return write(quit_frame(request->id(), quit_reason::too_many));
  const subscription added{request->id(), stream_in(*request), request->first(), request->last(),
                           request->last() == 0};
  ask_store(subscriptions_.emplace(next_++, added).first, now);
}

void stream_server::handle(const flat<wire::StreamUnsubscribe>& request, time_point) {
  if (const auto which = find(request->id()); which != subscriptions_.end())
    return end(which, quit_reason::unsubscribed);
  write(quit_frame(request->id(), quit_reason::unsubscribed)); // this node may just have ended it
}

void stream_server::end(entry which, quit_reason why) {
  write(quit_frame(which->second.id, why));
  if (why == quit_reason::complete)
    effects_.push(completed{std::move(which->second.stream)});
  subscriptions_.erase(which);
}

// ---- offers

void stream_server::ask_store(entry which, time_point now) {
  auto& one = which->second;
  one.is_waiting = one.has_grown = false;
  one.asked_at = now;
  ++collects_;
  effects_.push(collect{which->first, one.stream, one.first, one.last});
}

void stream_server::handle(const collected& what, time_point now) {
  --collects_;
  const auto which = subscriptions_.find(what.id);
  if (which == subscriptions_.end())
    return;
  auto& one = which->second;
  if (what.hashes.empty() && one.last == 0) {
    if (one.first == 0)
      one.first = what.first; // what comes from now on is new
    one.is_waiting = true;
    return look_again(now);
  }
  one.offered = what;
  write(offered_frame(one.id, what.first, what.last, what.newest, what.hashes, what.proof, what.claims));
}

void stream_server::handle(const not_collected& what, time_point) {
  --collects_;
  const auto which = subscriptions_.find(what.id);
  if (which == subscriptions_.end())
    return;
  if (which->second.sending)
    which->second.ends = what.why;
  else
    end(which, what.why);
}

void stream_server::handle(const grown& what, time_point now) {
  for (auto& [key, one] : subscriptions_)
    one.has_grown = one.has_grown || one.stream == what.stream;
  look_again(now);
}

void stream_server::look_again(time_point now) {
  auto next = duration::max();
  for (auto which = subscriptions_.begin(); which != subscriptions_.end(); ++which) {
    const auto& one = which->second;
    if (!one.is_waiting || !one.has_grown)
      continue;
    const auto left = one.asked_at + collect_every - now;
    if (left <= duration{})
      ask_store(which, now);
    else
      next = std::min(next, left);
  }
  if (next != duration::max())
    effects_.push(arm{growth_timer, next});
}

// ---- chunks

void stream_server::refuse_wanted(entry which, std::string why) {
  effects_.push(punish{misuse_cost, std::move(why)});
  end(which, quit_reason::failed);
}

void stream_server::handle(const flat<wire::StreamWanted>& answer, time_point now) {
  const auto which = find(answer->id());
  if (which == subscriptions_.end())
    return; // this node has just ended it
  auto& one = which->second;
  if (!one.offered)
    return refuse_wanted(which, "answered an offer that was not made");
  if (one.sending)
    return refuse_wanted(which, "requested chunks before the earlier ones had come");
  one.first = answer->first();
  one.last = answer->last();
  if (answer->more())
    ask_store(which, now);
  else
    one.ends = quit_reason::complete;
  std::vector<digest> wanted;
  for (std::size_t i = 0; i < one.offered->hashes.size(); ++i)
    if (is_wanted(*answer, i))
      wanted.push_back(one.offered->hashes[i]);
  one.sending = std::exchange(one.offered, std::nullopt);
  one.sending->hashes = std::move(wanted);
  if (one.sending->hashes.empty())
    finish_batch(which);
  else
    read_next();
}

void stream_server::finish_batch(entry which) {
  auto& one = which->second;
  if (std::exchange(one.lacks_chunks, false))
    write(offered_frame(one.id, one.sending->first, one.sending->last, one.sending->newest, {}));
  one.sending.reset();
  one.requested = 0;
  if (one.ends)
    end(which, *one.ends);
}

/// The next one of this kind that has chunks to send, in turns.
stream_server::entry stream_server::next_of(bool is_live) {
  const auto has_chunks = [&](const auto& item) {
    const auto& one = item.second;
    return one.is_live == is_live && one.sending && one.requested < one.sending->hashes.size();
  };
  const auto end = subscriptions_.end();
  // The longest bin sends its whole batch in one turn. Otherwise it would be left alone in the end, and no
  // other one would fill the pauses between its batches.
  const auto left = [](const auto& item) {
    const auto& [key, of] = item;
    return of.sending && bin_of(of.stream) && of.last > of.first ? of.last - of.first : 0;
  };
  const auto latest = subscriptions_.find(turns_[is_live]);
  if (latest != end && has_chunks(*latest) && latest->second.requested > 0 && left(*latest) > batch_max &&
      latest == std::ranges::max_element(subscriptions_, {}, left))
    return latest;
  const auto found = std::find_if(subscriptions_.upper_bound(turns_[is_live]), end, has_chunks);
  return found != end ? found : std::ranges::find_if(subscriptions_, has_chunks);
}

stream_server::entry stream_server::next_turn() {
  const auto end = subscriptions_.end();
  const auto live = next_of(true);
  const auto historical = next_of(false);
  const bool is_history = live == end || (historical != end && live_turns_ + 1 >= history_share);
  const auto chosen = is_history ? historical : live;
  if (chosen != end) {
    live_turns_ = is_history ? 0 : live_turns_ + 1;
    turns_[chosen->second.is_live] = chosen->first;
  }
  return chosen;
}

void stream_server::read_next() {
  // What is being read needs credit, too.
  while (reads_ < reads_max && credit_ >= (reads_ + 1) * group_cost) {
    const auto which = next_turn();
    if (which == subscriptions_.end())
      return;
    auto& one = which->second;
    const auto left = std::span{one.sending->hashes}.subspan(one.requested);
    const auto group = left.first(std::min(left.size(), read_size));
    one.requested += group.size();
    ++one.reads;
    ++reads_;
    effects_.push(read{which->first, one.stream, {group.begin(), group.end()}});
  }
}

void stream_server::handle(was_read what, time_point) {
  --reads_;
  if (const auto which = subscriptions_.find(what.id); which != subscriptions_.end()) {
    auto& one = which->second;
    for (auto& frames : encode_deliveries(one.id, what.chunks))
      write(std::move(frames));
    one.lacks_chunks = one.lacks_chunks || std::ranges::any_of(what.chunks, &bytes::empty);
    --one.reads;
    if (one.reads == 0 && one.requested == one.sending->hashes.size())
      finish_batch(which);
  }
  read_next();
}

} // namespace troupe::chunks
