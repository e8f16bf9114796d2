// SPDX-License-Identifier: BSD-3-Clause
#include "actors/blocks/small_entries.hpp"

#include <algorithm>

namespace troupe::blocks {
namespace {

constexpr timer_id small_patience_timer{1};
constexpr timer_id small_batch_timer{2};

} // namespace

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
    effects_.push(send{*from.peer, get_frame(alias_of(next.order.file, self_), {{0, 1}})});
  }
  if (!std::exchange(is_timed_, true))
    effects_.push(arm{small_patience_timer, quick});
}

std::size_t small_entries::open_requests() const {
  std::size_t open = 0;
  for (const auto& [folder, from] : sources_)
    open += from.open;
  return open;
}

void small_entries::handle(const piece_came& came, time_point now) {
  const auto open = wanted_.find(came.piece->name()->file());
  if (open == wanted_.end() || open->second.asked != came.from || open->second.content)
    return;
  const auto content = bytes_in(came.piece->data());
  if (content.size() > block_size)
    return give_up(open, now + rest);
  open->second.content = to_bytes(content);
  batch_.push_back(open->first);
  if (batch_.size() >= std::min(batch_max, open_requests()))
    check_batch(now);
  else if (batch_.size() == 1)
    effects_.push(arm{small_batch_timer, batch_wait});
}

void small_entries::check_batch(time_point now) {
  const auto batch = std::exchange(batch_, {});
  std::vector<byte_view> contents;
  contents.reserve(batch.size());
  for (const auto prefix : batch)
    contents.emplace_back(wanted_.at(prefix).content.value());
  const auto hashes = sha256_padded(contents, block_size);
  got checked;
  for (std::size_t i = 0; i < batch.size(); ++i) {
    const auto open = wanted_.find(batch[i]);
    if (auto entry = check_whole_entry(open->second.order.file, contents[i], hashes[i])) {
      checked.orders.push_back(open->second.order);
      checked.entries.push_back(*std::move(entry));
      complete(open, now);
    } else {
      give_up(open, now + rest); // The peer may be honest, and the listing wrong.
    }
  }
  if (!checked.entries.empty())
    effects_.push(std::move(checked));
}

void small_entries::complete(requests::iterator open, time_point now) {
  const auto order = open->second.order;
  const auto since = open->second.since;
  wanted_.erase(open);
  auto& from = sources_.at(order.folder);
  --from.open;
  from.window = std::clamp(now - since < quick ? from.window + 1 : from.window - 1, window_min, window_max);
  request_more(from, now);
}

void small_entries::handle(const from_peer<wire::BlocksRefusal>& refusal, time_point now) {
  const auto open = wanted_.find(prefix_of(file_in(*refusal.message)));
  if (open != wanted_.end() && open->second.asked == refusal.peer && !open->second.content)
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
  check_batch(now); // With either timer, so that no file which has come counts as late.
  if (timer == small_batch_timer)
    return;
  std::vector<std::uint64_t> late;
  for (const auto& [prefix, open] : wanted_)
    if (open.asked && now - open.since >= patience) {
      late.push_back(prefix);
      effects_.push(send{*open.asked, cancel_frame(alias_of(open.order.file, self_), {{0, 1}})});
    }
  for (const auto prefix : late)
    give_up(wanted_.find(prefix), now + rest);
  is_timed_ = !wanted_.empty();
  if (is_timed_)
    effects_.push(arm{timer, quick});
}

} // namespace troupe::blocks
