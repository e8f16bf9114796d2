// SPDX-License-Identifier: BSD-3-Clause
// One stream of a link: its handler, its handle, and the protocol negotiation at the start. Owned by the
// mux_link. Users hold the handle, on any thread.
#pragma once

#include "messages/types/time.hpp"
#include "transport/lanes/mounts.hpp"
#include "transport/link.hpp"
#include "transport/multistream/negotiator.hpp"
#include "transport/muxer.hpp"

#include <atomic>
#include <memory>

namespace troupe::transport {

class io_loop;
class mux_link;

class mux_lane final : public lane, public std::enable_shared_from_this<mux_lane> {
public:
  mux_lane(std::shared_ptr<mux_link> owner, stream_id stream, std::shared_ptr<io_loop> loop)
    : owner_(std::move(owner)), loop_(std::move(loop)), stream_(stream) {}

  lane_id id() const override { return lane_id{stream_}; }
  void write(chunk_ptr bytes) override;
  void grant(std::size_t n) override;
  void finish() override;
  void reset() override;

private:
  template <class Action>
  void act(Action action);

  std::shared_ptr<mux_link> owner_;
  std::shared_ptr<io_loop> loop_;
  stream_id stream_;
  /// Number of calls in the inbox. While there are any, calls from the I/O thread are queued behind them.
  /// This keeps the calls of a user that moves between threads in order.
  std::atomic<std::uint32_t> queued_{0};
  std::atomic<std::size_t> deferred_credit_{0}; ///< granted, and not passed on to the link yet
};

struct lane_slot {
  std::shared_ptr<mux_lane> handle;
  lane_handler_ptr handler;                       ///< for an inbound lane null until the protocol is agreed
  std::unique_ptr<multistream::dialer> proposing; ///< one of the two is set while negotiating
  std::unique_ptr<multistream::listener> answering;
  mounted_protocol mounted; ///< the protocol whose limits count this lane; null if none
  time_point negotiation_due{};
  std::size_t overhead = 0; ///< queued bytes of the negotiation, not reported as drained
  std::size_t drained = 0;
  transport_errc ending = transport_errc::none; ///< the reason, once it is on the list of lanes to close
  bool inbound = false;
  bool opened = false; ///< the handler's opened() was called
  bool ends = false;
  bool touched = false;

  bool negotiating() const { return proposing || answering; }
};

} // namespace troupe::transport
