// SPDX-License-Identifier: BSD-3-Clause
#include "actors/peer/stream.hpp"

#include <algorithm>

namespace troupe::peer {

void stream::write(byte_view message) const {
  bytes prefix;
  if (prefixed_)
    append_uvarint(prefix, message.size());
  auto out = chunk::make(prefix.size() + message.size());
  out->append(prefix);
  out->append(message);
  lane_->write(std::move(out));
}

void stream_handler::opened(const transport::lane_ptr& self, std::string_view protocol) {
  lane_ = self;
  if (events_.opened)
    events_.opened(stream{self, rules_.prefixed}, protocol);
}

std::span<std::uint8_t> stream_handler::prepare(std::size_t expected) {
  constexpr std::size_t piece_max = 16 * 1024;
  piece_ = chunk::make(std::clamp<std::size_t>(expected, 1, piece_max));
  return {piece_->data(), piece_->capacity()};
}

void stream_handler::commit(std::size_t n) {
  const auto piece = std::move(piece_);
  if (broken_)
    return;
  pending_.insert(pending_.end(), piece->data(), piece->data() + n);
  broken_ = !measure();
  if (!broken_)
    return;
  const auto lane = lane_; // `reset` may clear lane_
  hand_on();
  lane->reset();
}

/// Finds the end of the last complete message. Returns false if the next length is malformed or too large.
bool stream_handler::measure() {
  if (!rules_.prefixed)
    whole_ = pending_.size();
  while (whole_ < pending_.size()) {
    const byte_view rest{pending_.data() + whole_, pending_.size() - whole_};
    const auto length = read_uvarint(rest);
    if (!length)
      return length.error() == uvarint_errc::truncated;
    if (length->value > rules_.message_max)
      return false;
    if (rest.size() - length->size < length->value)
      return true;
    whole_ += length->size + static_cast<std::size_t>(length->value);
  }
  return true;
}

void stream_handler::hand_on() {
  const auto lane = lane_;
  auto credit = held_.lock();
  if (whole_ > 0) {
    credit = std::make_shared<credit_lease>(lane, whole_ - std::exchange(early_, 0));
    held_ = credit;
    const auto run = chunk::copy_of({pending_.data(), whole_});
    pending_.erase(pending_.begin(), pending_.begin() + static_cast<std::ptrdiff_t>(whole_));
    whole_ = 0;
    if (events_.run)
      events_.run(run, credit);
    else if (events_.message)
      each_message(run->view(), rules_.prefixed, events_.message);
  }
  // An incomplete message may be longer than the window, so the peer must get credit before it is complete.
  // That credit is tied to the previous run: whoever keeps that run slows the sender down, even with long
  // messages.
  const auto more = pending_.size() - std::exchange(early_, pending_.size());
  if (more > 0 && credit)
    credit->add(more);
  else if (more > 0)
    lane->grant(more);
  if (pending_.empty())
    pending_.shrink_to_fit();
}

void stream_handler::drained(std::size_t n) {
  if (events_.drained)
    events_.drained(n);
}

void stream_handler::finished() {
  hand_on();
  if (events_.finished && !broken_)
    events_.finished();
}

void stream_handler::closed(transport::transport_errc why) {
  hand_on();
  lane_.reset();
  if (events_.closed)
    events_.closed(why);
}

std::shared_ptr<transport::lane_handler_ptr> closed_if_dropped(transport::lane_handler_ptr handler) {
  // `peers` replaces the handler with a guarded one when it takes the order.
  const auto release = [untaken = handler.get()](transport::lane_handler_ptr* slot) {
    const std::unique_ptr<transport::lane_handler_ptr> owner{slot};
    try {
      if (untaken && slot->get() == untaken)
        untaken->closed(transport::transport_errc::stopped);
    } catch (...) { // NOLINT(bugprone-empty-catch): the stream has ended anyway, and there is no log here
    }
  };
  return {new transport::lane_handler_ptr{std::move(handler)}, release};
}

open_stream open_stream_to(const peer_id& who, std::vector<multiaddr> addresses,
                           std::vector<std::string> protocols, stream_events events, stream_rules rules) {
  auto handler = closed_if_dropped(std::make_unique<stream_handler>(std::move(events), rules));
  return {who, std::move(addresses), std::move(protocols), std::move(handler)};
}

mount_protocol serve_streams(std::vector<std::string> protocols,
                             std::function<stream_events(const peer_id& from)> accept, stream_rules rules) {
  transport::protocol made;
  made.ids = std::move(protocols);
  made.accept = [accept = std::move(accept),
                 rules](const transport::inbound_lane& lane) -> transport::lane_handler_ptr {
    return std::make_unique<stream_handler>(accept(lane.from->remote()), rules);
  };
  return {std::move(made)};
}

} // namespace troupe::peer
