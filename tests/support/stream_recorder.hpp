// SPDX-License-Identifier: BSD-3-Clause
// Records the events of a muxer, and a channel that does not encrypt. Used by tests and fuzz targets.
#pragma once

#include "transport/muxer.hpp"
#include "transport/secure_channel.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <optional>

namespace troupe::test {

class stream_recorder final : public transport::stream_events {
public:
  using stream_id = transport::stream_id;
  struct stream {
    bytes received;
    std::size_t sent = 0;
    bool finished = false;
    std::optional<transport::transport_errc> ended;
  };

  void heard() override { has_heard = true; }
  void stream_opened(stream_id id) override {
    opened.push_back(id);
    streams[id] = {};
  }
  void stream_refused() override { ++refused; }
  std::span<std::uint8_t> prepare(stream_id id, std::size_t expected) override {
    prepared_ = id;
    return std::span{room_}.first(std::min(expected, room_.size()));
  }
  void commit(std::size_t n) override {
    if (auto& received = streams[prepared_].received; prepared_ != 0)
      received.insert(received.end(), room_.data(), room_.data() + n);
  }
  void sent(stream_id id, std::size_t n) override { streams[id].sent += n; }
  void stream_finished(stream_id id) override { streams[id].finished = true; }
  void stream_ended(stream_id id, transport::transport_errc why) override { streams[id].ended = why; }
  void peer_leaving() override {}

  bool has_heard = false;
  std::vector<stream_id> opened; ///< by the peer
  std::size_t refused = 0;
  std::map<stream_id, stream> streams;

private:
  std::array<std::uint8_t, 5000> room_{};
  stream_id prepared_ = 0;
};

class plain_channel final : public transport::secure_channel {
public:
  void feed(byte_view data) override { input_.add(data); }
  transport::handshake_state handshake() override { return transport::handshake_state::done; }
  std::size_t read(std::span<std::uint8_t> room) override {
    const auto n = std::min(room.size(), input_.rest.size());
    std::copy_n(input_.rest.begin(), n, room.begin());
    input_.rest = input_.rest.subspan(n);
    return n;
  }
  bool write(byte_view data) override {
    out.outgoing.insert(out.outgoing.end(), data.begin(), data.end());
    return true;
  }
  void shutdown() override {}
  bool closed() const override { return false; }
  transport::transport_errc error() const override { return transport::transport_errc::none; }
  const std::string& error_detail() const override { return no_text_; }
  const peer_id& remote() const override { return nobody_; }
  const std::string& negotiated() const override { return no_text_; }

  transport::io_buffers out;

private:
  transport::unread_input input_;
  std::string no_text_;
  peer_id nobody_;
};

} // namespace troupe::test
