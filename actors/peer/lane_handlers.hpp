// SPDX-License-Identifier: BSD-3-Clause
// The network side of a session's streams: one handler for inbound streams, which the peer writes frames on,
// and one for outbound streams. They split the bytes into frames and count them. The peer's actor does the
// rest. Network thread only.
#pragma once

#include "actors/peer/link_port.hpp"
#include "transport/link.hpp"

#include <array>

namespace troupe::peer {

/// Reads frames, and posts one run of them per read turn.
class frame_lane_in final : public transport::lane_handler {
public:
  frame_lane_in(link_id on, std::shared_ptr<link_port> port, frame_rules rules)
    : on_(on), port_(std::move(port)), rules_(rules) {}

  void opened(const transport::lane_ptr& self, std::string_view protocol) override;
  std::span<std::uint8_t> prepare(std::size_t expected) override;
  void commit(std::size_t n) override;
  void turn_end() override;
  /// This side never writes on the stream, so it closes its half, too.
  void finished() override { lane_->finish(); }
  void closed(transport::transport_errc) override { lane_.reset(); }

private:
  link_id on_;
  std::shared_ptr<link_port> port_;
  frame_rules rules_;
  std::unique_ptr<frame_reader> reader_; // null while the lane is quiet
  std::size_t turn_bytes_ = 0;
  std::string protocol_;
  transport::lane_ptr lane_;
  bool refused_ = false;
  bool serves_ = false;                  // the lane belongs to a service, so its frames count as use
  std::array<std::uint8_t, 16> scratch_; // takes the received bytes after an error
};

/// An outbound stream: only this side writes on it. `is_awaited`: its senders get credit when data has left
/// the send queue, and so the peer's actor must hear of that at once. On reliable lanes, credit comes with
/// acknowledgements.
class frame_lane_out final : public transport::lane_handler {
public:
  frame_lane_out(link_id on, std::string protocol, std::shared_ptr<link_port> port, drain_counter drained,
                 bool is_awaited)
    : on_(on), protocol_(std::move(protocol)), port_(std::move(port)), drained_(std::move(drained)),
      is_awaited_(is_awaited) {}

  void opened(const transport::lane_ptr& self, std::string_view protocol) override;
  std::span<std::uint8_t> prepare(std::size_t) override { return scratch_; }
  /// The peer must not write on this stream, so it is reset.
  void commit(std::size_t) override;
  void drained(std::size_t n) override;
  void closed(transport::transport_errc why) override;

private:
  link_id on_;
  std::string protocol_;
  std::shared_ptr<link_port> port_;
  drain_counter drained_;
  bool is_awaited_;
  transport::lane_ptr lane_;
  std::array<std::uint8_t, 16> scratch_;
};

} // namespace troupe::peer
