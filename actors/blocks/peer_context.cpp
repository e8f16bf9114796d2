// SPDX-License-Identifier: BSD-3-Clause
#include "actors/blocks/peer_context.hpp"

#include "actors/peer/send_lane.hpp"

#include <algorithm>

namespace troupe::blocks {
namespace {

constexpr timer_id announce_timer{1};
constexpr std::uint32_t greedy_cost = 25;

} // namespace

void peer_context::write(chunk_ptr what) {
  credit_ -= std::min(credit_, peer::credit_cost(*what));
  effects_.push(send{std::move(what)});
}

void peer_context::handle(const credit& more, time_point) {
  credit_ += more.bytes;
  read_next();
}

// ---- what this node has

void peer_context::handle(const flat<wire::BlocksWant>& want, time_point) {
  const auto file = file_in(*want);
  if (wanted_.size() >= wanted_files_max && !wanted_.contains(file))
    return; // it asks again
  wanted_.try_emplace(file);
  look_up_file(file);
}

void peer_context::look_up_file(const digest& file) {
  if (look_ups_ >= look_ups_max)
    return; // likewise
  ++look_ups_;
  effects_.push(look_up{file});
}

void peer_context::handle(const found& what, time_point) {
  --look_ups_;
  if (wanted_.contains(what.file)) // the peer may have taken the question back
    tell(what.file, what.about, what.parts);
}

void peer_context::tell(const digest& file, std::optional<manifest> about,
                        const std::vector<std::uint32_t>& parts) {
  const auto ranges = ranges_of(parts);
  for (std::size_t i = 0; i == 0 || i < ranges.size(); i += ranges_max) {
    const auto some = std::span{ranges}.subspan(i, std::min(ranges.size() - i, ranges_max));
    write(have_frame(file, std::exchange(about, std::nullopt), {some.begin(), some.end()}, price_));
  }
}

void peer_context::handle(const news& what, time_point) {
  const auto known = wanted_.find(what.file);
  if (known == wanted_.end())
    return;
  if (!what.number)
    return look_up_file(what.file);
  known->second.insert(*what.number);
  if (!is_announcing_)
    announce();
}

void peer_context::announce() {
  for (auto& [file, numbers] : wanted_) {
    if (numbers.empty())
      continue;
    tell(file, {}, {numbers.begin(), numbers.end()});
    numbers.clear();
    is_announcing_ = true;
  }
  if (is_announcing_)
    effects_.push(arm{announce_timer, announce_every});
}

void peer_context::expire(timer_id, time_point) {
  is_announcing_ = false;
  announce();
}

// ---- requests

void peer_context::handle(const flat<wire::BlocksGet>& get, time_point) {
  const auto file = file_in(*get);
  const auto parts = ranges_in(get->parts());
  if (count_of(parts) > request_max)
    return effects_.push(punish{"requested too many parts at once", greedy_cost});
  if (get->price() != price_) // The small files of a folder are first requested without a price.
    return write(refusal_frame(file, parts, get->price() == 0 ? refusal::missing : refusal::unpaid, price_));
  // The small files of a folder are requested like this.
  const bool is_small = price_ == 0 && parts == part_ranges{{0, 1}} && !wanted_.contains(file);
  // The parts that are being read count, too, as read_again() may put them back.
  const auto read = static_cast<std::size_t>(std::ranges::count(reads_, true, &queued::is_wanted));
  std::vector<std::uint32_t> refused;
  for (const auto& range : parts)
    for (auto i = range.first; i < range.first + range.count; ++i)
      if (queue_.size() + read >= queued_max)
        refused.push_back(i);
      else if (std::ranges::none_of(queue_,
                                    [&](const auto& one) { return one.number == i && one.file == file; }))
        queue_.push_back({{file, i, is_small}});
  if (!refused.empty())
    write(refusal_frame(file, ranges_of(refused), refusal::busy, price_));
  read_next();
}

void peer_context::handle(const flat<wire::BlocksCancel>& cancel, time_point) {
  const auto file = file_in(*cancel);
  const auto parts = ranges_in(cancel->parts());
  const auto is_meant = [&](const queued& one) {
    return one.file == file && (parts.empty() || contains(parts, one.number));
  };
  std::erase_if(queue_, is_meant);
  for (auto& one : reads_)
    one.is_wanted = one.is_wanted && !is_meant(one);
  if (parts.empty())
    wanted_.erase(file);
}

void peer_context::read_next() {
  // What is being read needs credit, too.
  while (queue_.size() > reserving_ && reads_cost_ + reserving_ * part_cost + queue_.front().cost() <=
                                         std::min(credit_, reads_max * part_cost)) {
    if (price_ == 0) {
      read_first();
    } else {
      ++reserving_;
      effects_.push(reserve{});
    }
  }
}

void peer_context::read_first() {
  reads_cost_ += reads_.emplace_back(queue_.front()).cost();
  effects_.push(read_part{queue_.front()});
  queue_.pop_front();
}

/// Puts all parts that are being read back into the queue, now with the credit of whole parts. If only the
/// first one went back, the others would overtake it.
void peer_context::read_again() {
  for (auto each = reads_.rbegin(); each != reads_.rend(); ++each)
    if (std::exchange(each->is_wanted, false))
      queue_.push_front({{each->file, each->number}});
}

void peer_context::handle(const reserved& answer, time_point) {
  --reserving_;
  if (answer.is_granted)
    return queue_.empty() ? effects_.push(release{part_size}) : read_first();
  for (const auto& part : std::exchange(queue_, {}))
    write(refusal_frame(part.file, {{part.number, 1}}, refusal::unpaid, price_));
}

void peer_context::handle(const part_read& what, time_point) {
  if (reads_.front().is_wanted && reads_.front().is_small && !what.what &&
      what.what.error() == blocks_errc::too_long)
    read_again();
  const bool is_wanted = reads_.front().is_wanted;
  reads_cost_ -= reads_.front().cost();
  reads_.pop_front();
  if (const auto sent = is_wanted && what.what ? what.what->data.size() : 0; price_ > 0 && sent < part_size)
    effects_.push(release{part_size - sent});
  if (!is_wanted)
    return read_next();
  if (what.what) {
    for (auto& piece : encode(what.file, what.number, *what.what))
      write(std::move(piece));
    effects_.push(served{what.what->data.size()});
  } else {
    write(refusal_frame(what.file, {{what.number, 1}}, refusal::missing, price_));
  }
  read_next();
}

} // namespace troupe::blocks
