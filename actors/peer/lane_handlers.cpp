// SPDX-License-Identifier: BSD-3-Clause
#include "actors/peer/lane_handlers.hpp"

#include "actors/peer/introductions.hpp"

namespace troupe::peer {

void frame_lane_in::opened(const transport::lane_ptr& self, std::string_view protocol) {
  lane_ = self;
  protocol_ = protocol;
  serves_ = protocol_ != session_protocol && protocol_ != introductions_protocol;
}

std::span<std::uint8_t> frame_lane_in::prepare(std::size_t expected) {
  if (refused_)
    return scratch_;
  if (!reader_)
    reader_ = std::make_unique<frame_reader>(rules_);
  return reader_->prepare(expected);
}

void frame_lane_in::commit(std::size_t n) {
  if (refused_)
    return;
  turn_bytes_ += n;
  if (const auto parsed = reader_->commit(n); !parsed) {
    refused_ = true;
    port_->post({bytes_refused{on_, protocol_, parsed.error()}});
    const auto lane = lane_; // `reset` may clear lane_
    lane->reset();
  }
}

void frame_lane_in::turn_end() {
  if (refused_ || !reader_)
    return;
  reader_->turn_end();
  if (const auto early = reader_->early_credit(); early > 0)
    lane_->grant(early);
  while (auto run = reader_->poll()) {
    auto credit = std::make_shared<const credit_lease>(lane_, run->wire_size);
    port_->post({run_came{on_, protocol_, std::move(*run), std::move(credit)}});
    if (serves_)
      port_->use.used.store(true, std::memory_order_relaxed);
  }
  // The reader of a busy lane stays, as it has learnt which buffers the lane needs.
  if (std::exchange(turn_bytes_, 0) < frame_reader::busy_size / 2 && reader_->held() == 0)
    reader_.reset();
}

void frame_lane_out::opened(const transport::lane_ptr& self, std::string_view) {
  lane_ = self;
  port_->post({lane_opened{on_, protocol_, lane_, drained_}});
}

void frame_lane_out::commit(std::size_t) {
  const auto lane = lane_;
  lane->reset();
}

void frame_lane_out::drained(std::size_t n) {
  drained_->fetch_add(n, std::memory_order_relaxed);
  if (is_awaited_)
    port_->post({lane_drained{}});
}

void frame_lane_out::closed(transport::transport_errc why) {
  lane_.reset();
  port_->post({lane_closed{on_, protocol_, drained_, why}});
}

} // namespace troupe::peer
