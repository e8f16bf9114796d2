// SPDX-License-Identifier: BSD-3-Clause
#include "transport/lanes/mux_link.hpp"

#include "messages/types/assert.hpp"

#include <algorithm>
#include <limits>

namespace troupe::transport {
namespace {

constexpr std::size_t agreed_max = 64; // remembered protocols per link

/// std::function needs a copyable task, but a handler cannot be copied.
template <class Task>
auto shared_task(lane_handler_ptr handler, Task task) {
  return [held = std::make_shared<lane_handler_ptr>(std::move(handler)), task = std::move(task)] {
    task(std::move(*held));
  };
}

} // namespace

void mux_link::open(std::vector<std::string> protocols, lane_handler_ptr handler) {
  if (setup_.loop->on_thread())
    return open_here(std::move(protocols), std::move(handler));
  setup_.loop->post(shared_task(
    std::move(handler), [self = shared_from_this(), protocols = std::move(protocols)](lane_handler_ptr held) {
      self->open_here(protocols, std::move(held));
    }));
}

void mux_link::close(transport_errc why) {
  if (!setup_.loop->on_thread())
    return setup_.loop->post([self = shared_from_this(), why] { self->close(why); });
  if (setup_.carrier)
    setup_.carrier->close_link(why);
}

void mux_link::probe(duration limit) {
  if (!setup_.loop->on_thread())
    return setup_.loop->post([self = shared_from_this(), limit] { self->probe(limit); });
  if (!setup_.carrier)
    return;
  // A relay may hold a whole window in front of the ping, which takes half a minute on a slow link. The relay
  // itself ends the circuits of a peer that has gone.
  constexpr duration relayed_limit_min = std::chrono::seconds{45};
  streams().probe(is_relayed() ? std::max(limit, relayed_limit_min) : limit, io_loop::now());
  setup_.carrier->touch();
}

void mux_link::open_here(std::vector<std::string> protocols, lane_handler_ptr handler) {
  auto why = transport_errc::none;
  mounted_protocol mounted;
  stream_id id = 0;
  if (!setup_.carrier) {
    why = transport_errc::link_closed;
  } else if (protocols.empty()) {
    why = transport_errc::protocol_unknown;
  } else {
    mounted = setup_.protocols->find(protocols.front());
    const auto limits = mounted ? mounted->limits : protocol_limits{};
    if (lanes_of(mounted.get(), false) < limits.outbound_per_peer)
      id = streams().open();
    if (id == 0)
      why = remote_leaving_ ? transport_errc::link_closed : transport_errc::too_many_lanes;
    else
      limit_window(id, limits);
  }
  if (why != transport_errc::none) { // deferred: the handler must not be called from within open()
    if (setup_.carrier)
      setup_.carrier->lane_ended(why);
    return setup_.loop->post(
      shared_task(std::move(handler), [why](lane_handler_ptr held) { held->closed(why); }));
  }

  auto& slot = add_slot(id);
  slot.handler = std::move(handler);
  slot.mounted = std::move(mounted);
  const bool known = agreed_.contains(protocols.front());
  if (known)
    protocols.resize(1);
  slot.proposing = std::make_unique<multistream::dialer>(protocols);
  if (!say(id, slot, slot.proposing->take_output()))
    return;
  if (known) // do not wait for the answer; posted, as open() must not call the handler
    setup_.loop->post([self = shared_from_this(), id, name = protocols.front()] {
      if (auto* lane = self->find(id); lane && !std::exchange(lane->opened, true))
        lane->handler->opened(lane->handle, name);
    });
}

lane_slot& mux_link::add_slot(stream_id id) {
  auto& slot = slots_[id];
  slot.handle = std::make_shared<mux_lane>(shared_from_this(), id, setup_.loop);
  slot.negotiation_due = io_loop::now() + setup_.negotiation_timeout;
  may_negotiate_ = true;
  return slot;
}

// Queues bytes of the negotiation. Returns false if the lane was closed because there is no room.
bool mux_link::say(stream_id id, lane_slot& slot, const bytes& text) {
  slot.overhead += text.size();
  if (!streams().write(id, chunk::copy_of(text))) {
    lane_reset(id, transport_errc::memory_exceeded);
    return false;
  }
  setup_.carrier->touch();
  return true;
}

lane_slot* mux_link::find(stream_id id) {
  const auto found = setup_.carrier ? slots_.find(id) : slots_.end();
  return found == slots_.end() || found->second.ends ? nullptr : &found->second;
}

std::size_t mux_link::lanes_of(const protocol* mounted, bool inbound) const {
  return static_cast<std::size_t>(std::count_if(slots_.begin(), slots_.end(), [&](const auto& entry) {
    const auto& slot = entry.second;
    return mounted && slot.mounted.get() == mounted && slot.inbound == inbound && !slot.ends;
  }));
}

void mux_link::lane_write(stream_id id, chunk_ptr bytes) {
  if (!find(id))
    return;
  if (!streams().write(id, std::move(bytes)))
    return lane_reset(id, transport_errc::memory_exceeded);
  setup_.carrier->touch();
}

void mux_link::lane_grant(stream_id id, std::size_t n) {
  if (!find(id))
    return;
  if (streams().grant(id, n, io_loop::now()))
    setup_.carrier->touch();
}

void mux_link::lane_finish(stream_id id) {
  if (!find(id))
    return;
  streams().finish(id);
  setup_.carrier->touch();
}

void mux_link::lane_reset(stream_id id, transport_errc why) {
  if (auto* slot = find(id)) {
    streams().reset(id);
    note_end(id, *slot, why);
  }
}

void mux_link::note_end(stream_id id, lane_slot& slot, transport_errc why) {
  slot.ends = true;
  slot.ending = why;
  ending_.push_back(id);
  setup_.carrier->lane_ended(why);
  setup_.carrier->touch();
}

void mux_link::close_slot(stream_id id) {
  auto node = slots_.extract(id);
  if (node.empty())
    return;
  auto& slot = node.mapped();
  if (!slot.handler) // a stream without a protocol, such as a probe of mplex, does not keep a link open
    return;
  quiet_since_ = io_loop::now();
  slot.handler->closed(slot.ending);
}

void mux_link::settle() {
  for (std::size_t i = 0; i < touched_.size(); ++i) {
    const auto found = slots_.find(touched_[i]);
    if (found == slots_.end())
      continue;
    found->second.touched = false;
    if (!found->second.ends)
      found->second.handler->turn_end();
  }
  touched_.clear();
  for (std::size_t i = 0; i < ending_.size(); ++i)
    close_slot(ending_[i]);
  ending_.clear();
}

void mux_link::tick(time_point now) {
  if (!std::exchange(may_negotiate_, false))
    return;
  for (auto& [id, slot] : slots_) {
    may_negotiate_ = may_negotiate_ || slot.negotiating();
    if (slot.negotiating() && !slot.ends && now >= slot.negotiation_due)
      lane_reset(id, transport_errc::phase_timeout);
  }
}

void mux_link::detach() {
  settle();
  auto* const carrier = std::exchange(setup_.carrier, nullptr);
  while (!slots_.empty()) {
    auto& [id, slot] = *slots_.begin();
    if (!slot.ends) {
      slot.ending = transport_errc::link_closed;
      carrier->lane_ended(slot.ending);
    }
    close_slot(id);
  }
  ending_.clear();
}

void mux_link::limit_window(stream_id id, const protocol_limits& limits) {
  streams().limit_window(id, static_cast<std::uint32_t>(std::min<std::size_t>(
                               limits.window_max, std::numeric_limits<std::uint32_t>::max())));
}

// ---- events of the muxer

void mux_link::stream_opened(stream_id id) {
  if (slots_.contains(id)) // the id was reset and reused within one turn
    close_slot(id);
  auto& slot = add_slot(id);
  slot.inbound = true;
  slot.answering = std::make_unique<multistream::listener>(
    [this](std::string_view wanted) { return setup_.protocols->served(wanted) != nullptr; },
    [this] { return setup_.protocols->served_ids(); });
  say(id, slot, slot.answering->take_output()); // send the header at once, as the peer may wait for it
}

std::span<std::uint8_t> mux_link::prepare(stream_id id, std::size_t expected) {
  prepared_id_ = id;
  prepared_ = find(id);
  std::span<std::uint8_t> room{setup_.loop->scratch};
  if (prepared_ && prepared_->negotiating())
    room = room.first(prepared_->proposing ? prepared_->proposing->wanted() : prepared_->answering->wanted());
  else if (prepared_)
    room = prepared_->handler->prepare(expected);
  TROUPE_ASSERT(!room.empty());
  return room.first(std::min(room.size(), expected));
}

void mux_link::commit(std::size_t n) {
  auto* slot = std::exchange(prepared_, nullptr);
  if (n == 0 || !slot || slot->ends)
    return;
  if (slot->negotiating())
    return negotiate(prepared_id_, *slot, byte_view{setup_.loop->scratch}.first(n));
  touched(prepared_id_, *slot);
  slot->handler->commit(n);
}

void mux_link::sent(stream_id id, std::size_t n) {
  auto* slot = find(id);
  if (!slot)
    return;
  const auto ours = std::min(slot->overhead, n);
  slot->overhead -= ours;
  if (n == ours)
    return;
  if (slot->drained == 0)
    drained_.push_back(id);
  slot->drained += n - ours;
}

void mux_link::tell_drained() {
  for (std::size_t i = 0; i < drained_.size(); ++i) {
    const auto found = slots_.find(drained_[i]);
    if (found == slots_.end())
      continue;
    auto& slot = found->second;
    // A lane can end with the same write that sends its last data.
    if (const auto n = std::exchange(slot.drained, 0); slot.handler && slot.ending == transport_errc::none)
      slot.handler->drained(n);
  }
  drained_.clear();
}

void mux_link::stream_finished(stream_id id) {
  auto* slot = find(id);
  if (!slot)
    return;
  if (slot->negotiating())
    return lane_reset(id, transport_errc::negotiation_malformed);
  touched(id, *slot);
  slot->handler->finished();
}

void mux_link::stream_ended(stream_id id, transport_errc why) {
  if (auto* slot = find(id))
    note_end(id, *slot, why);
}

void mux_link::peer_leaving() {
  remote_leaving_ = true;
  setup_.carrier->touch();
}

void mux_link::touched(stream_id id, lane_slot& slot) {
  if (!std::exchange(slot.touched, true)) {
    touched_.push_back(id);
    setup_.carrier->touch();
  }
}

void mux_link::negotiate(stream_id id, lane_slot& slot, byte_view data) {
  streams().grant(id, data.size(), io_loop::now());
  multistream::negotiator& talking =
    slot.proposing ? static_cast<multistream::negotiator&>(*slot.proposing) : *slot.answering;
  talking.receive(data);
  if (const auto answer = talking.take_output(); !answer.empty() && !say(id, slot, answer))
    return;
  if (talking.state() == multistream::negotiation::agreed)
    slot.proposing ? agreed_outbound(slot) : agreed_inbound(id, slot);
  else if (talking.state() == multistream::negotiation::failed)
    refused(id, slot, talking.error());
}

void mux_link::refused(stream_id id, lane_slot& slot, transport_errc why) {
  if (why == transport_errc::negotiation_failed) {
    why = transport_errc::protocol_unknown;
    if (slot.opened) // we assumed that the peer still serves the protocol, but it does not
      agreed_.clear();
  }
  lane_reset(id, why);
}

void mux_link::agreed_outbound(lane_slot& slot) {
  const auto agreed = slot.proposing->protocol();
  slot.proposing.reset();
  if (agreed_.size() < agreed_max)
    agreed_.insert(agreed);
  if (std::exchange(slot.opened, true))
    return;
  slot.handler->opened(slot.handle, agreed);
}

void mux_link::agreed_inbound(stream_id id, lane_slot& slot) {
  const auto agreed = slot.answering->protocol();
  slot.answering.reset();
  auto mounted = setup_.protocols->served(agreed);
  if (!mounted)
    return lane_reset(id, transport_errc::protocol_unknown);
  if (lanes_of(mounted.get(), true) >= mounted->limits.inbound_per_peer)
    return lane_reset(id, transport_errc::too_many_lanes);
  slot.mounted = mounted;
  slot.handler = mounted->accept({shared_from_this(), agreed});
  if (!slot.handler)
    return lane_reset(id, transport_errc::refused);
  limit_window(id, mounted->limits);
  slot.opened = true;
  slot.handler->opened(slot.handle, agreed);
}

} // namespace troupe::transport
