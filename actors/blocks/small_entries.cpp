// SPDX-License-Identifier: BSD-3-Clause
#include "actors/blocks/small_entries.hpp"

#include "messages/crypto/sha256_pair.hpp"

#include <algorithm>

namespace troupe::blocks {

void small_entries::handle(const seen& holder, time_point now) {
  if (sources_.size() == sources_max && !sources_.contains(holder.folder) &&
      std::erase_if(sources_, [](const auto& folder) { return folder.second.open == 0; }) == 0)
    return;
  if (auto& from = sources_[holder.folder]; !from.peer && now >= from.rests_until)
    from.peer = holder.peer;
}

bool small_entries::handle(const want& order, time_point now) {
  const auto from = sources_.find(order.folder);
  if (from == sources_.end() || !from->second.peer || wanted_.size() == wanted_max ||
      !wanted_.emplace(prefix_of(order.file), request{order}).second)
    return false;
  from->second.queued.push_back(order.file);
  request_more(from->second, now);
  return true;
}

void small_entries::request_more(source& from, time_point now) {
  for (; from.peer && from.open < from.window && !from.queued.empty(); from.queued.pop_front(), ++from.open) {
    auto& next = wanted_.at(prefix_of(from.queued.front()));
    next = {next.order, from.peer, now};
    effects_.push(send{*from.peer, get_frame(next.order.file, {{0, 1}})});
  }
  if (!std::exchange(is_timed_, true))
    effects_.push(arm{timer_id{1}, quick});
}

void small_entries::handle(std::span<const piece_came> pieces, time_point now) {
  // A peer may answer a request twice in one batch. `answered` lists each request only once, or complete()
  // would use a request that it has erased. Besides its own request, complete() erases only unsent requests.
  std::vector<requests::iterator> answered;
  std::vector<byte_view> contents;
  for (const auto& came : pieces) {
    const auto open = wanted_.find(came.piece->name()->file());
    if (open == wanted_.end() || open->second.asked != came.from || std::ranges::count(answered, open) > 0)
      continue;
    if (const auto content = bytes_in(came.piece->data()); content.size() > block_size) {
      complete(open, std::nullopt, now);
    } else {
      answered.push_back(open);
      contents.push_back(content);
    }
  }
  const auto hashes = sha256_padded(contents, block_size);
  for (std::size_t i = 0; i < answered.size(); ++i)
    complete(answered[i], check_whole_entry(answered[i]->second.order.file, contents[i], hashes[i]), now);
}

void small_entries::complete(requests::iterator open, std::optional<whole_entry> entry, time_point now) {
  const auto [order, asked, since] = open->second;
  if (!entry) // the peer may be honest, and the listing wrong
    return give_up(open, now + rest);
  wanted_.erase(open);
  effects_.push(got{order.file, *std::move(entry)});
  auto& from = sources_.at(order.folder);
  --from.open;
  from.window = std::clamp(now - since < quick ? from.window + 1 : from.window - 1, window_min, window_max);
  request_more(from, now);
}

void small_entries::handle(const from_peer<wire::BlocksRefusal>& refusal, time_point now) {
  const auto open = wanted_.find(prefix_of(file_in(*refusal.message)));
  if (open != wanted_.end() && open->second.asked == refusal.peer)
    give_up(open, now);
}

/// The downloads will show who has the rest of the folder.
void small_entries::give_up(requests::iterator failed, time_point rests_until) {
  auto& from = sources_.at(failed->second.order.folder);
  from.queued.push_front(failed->second.order.file);
  for (const auto& file : from.queued) {
    wanted_.erase(prefix_of(file));
    effects_.push(missed{file});
  }
  from = {std::nullopt, std::max(from.rests_until, rests_until), window_min, from.open - 1};
}

void small_entries::expire(timer_id timer, time_point now) {
  std::vector<std::uint64_t> late;
  for (const auto& [prefix, open] : wanted_)
    if (open.asked && now - open.since >= patience) {
      late.push_back(prefix);
      effects_.push(send{*open.asked, cancel_frame(open.order.file, {{0, 1}})});
    }
  for (const auto prefix : late)
    give_up(wanted_.find(prefix), now + rest);
  is_timed_ = !wanted_.empty();
  if (is_timed_)
    effects_.push(arm{timer, quick});
}

} // namespace troupe::blocks
