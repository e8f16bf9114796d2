// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/shard/shipper.hpp"

namespace troupe::durable {

std::vector<transfer> shipper::take_transfers(shard_data& data, time_point now, bool is_idle) {
  const auto erase_at = std::exchange(erase_at_, std::nullopt).value_or(now + erased_after);
  if (data.outbox().window().empty() && in_transit_.empty())
    return {};
  std::vector<transfer> transfers;
  const auto silent_before = silent_.size();
  for (auto& [receiver, sent] : in_transit_) {
    if (now < sent.probe_at)
      continue;
    transfers.push_back({id_, receiver, {}, sent.number, sent.last_serial});
    sent.pause = std::min(2 * sent.pause, probe_pause_max);
    sent.probe_at = now + sent.pause;
    // If the whole outbox is in memory, no message holds up another one.
    if (now - sent.sent >= silent_after && !data.outbox().is_all_loaded())
      silent_.insert(receiver);
  }
  if (silent_.size() != silent_before)
    data.reload_outbox(for_silent_receivers());

  std::map<shard_id, transfer> by_receiver;
  std::vector<std::string> confirmed;
  for (const auto& [key, content] : data.outbox().window()) {
    const auto receiver = shard_of(content->to, shards_);
    if (const auto last = confirmed_.find(receiver);
        last != confirmed_.end() && serial_in(key) <= last->second)
      confirmed.push_back(key);
    else if (!in_transit_.contains(receiver))
      by_receiver.try_emplace(receiver, transfer{id_, receiver, {}})
        .first->second.letters.emplace_back(serial_in(key), content);
  }
  if (!confirmed.empty() && is_idle && by_receiver.empty() && data.outbox().is_all_loaded() && now < erase_at)
    erase_at_ = erase_at;
  else
    for (const auto& key : confirmed)
      data.message_received(key);
  for (auto& [receiver, messages] : by_receiver) {
    in_transit_[receiver] = {++transfers_, messages.letters.back().first, now, now + first_probe_after,
                             first_probe_after};
    transfers.push_back(std::move(messages));
  }
  return transfers;
}

void shipper::handle(shard_data& data, const receipt& received) {
  auto& confirmed = confirmed_[received.from];
  confirmed = std::max(confirmed, received.serial);
  const auto sent = in_transit_.find(received.from);
  // The answer to a probe for an earlier transfer says nothing about this one.
  if (sent == in_transit_.end() ||
      (confirmed < sent->second.last_serial && received.lost_transfer != sent->second.number))
    return;
  in_transit_.erase(sent);
  // The outbox is read from its start again, as the receiver's oldest messages must be sent first.
  if (silent_.erase(received.from) > 0)
    data.reload_outbox(for_silent_receivers());
}

transfer shipper::own_messages(const shard_data& data) const {
  transfer own{id_, id_, {}};
  const auto handled = data.head()->received.find(id_);
  const auto& window = data.outbox().window();
  for (auto at = window.upper_bound(
         serial_key(outbox_prefix, handled == data.head()->received.end() ? 0 : handled->second));
       at != window.end(); ++at)
    if (shard_of(at->second->to, shards_) == id_)
      own.letters.emplace_back(serial_in(at->first), at->second);
  return own;
}

void shipper::reset() {
  in_transit_.clear();
  confirmed_.clear();
  silent_.clear();
  erase_at_.reset();
}

std::optional<time_point> shipper::next_probe() const {
  auto next = erase_at_;
  for (const auto& [receiver, sent] : in_transit_)
    next = std::min(next.value_or(sent.probe_at), sent.probe_at);
  return next;
}

letter_queue::filter shipper::for_silent_receivers() const {
  return [silent = silent_, shards = shards_](const letter& message) {
    return silent.contains(shard_of(message.to, shards));
  };
}

} // namespace troupe::durable
