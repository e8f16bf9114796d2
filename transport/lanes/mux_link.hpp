// SPDX-License-Identifier: BSD-3-Clause
// A link over any muxer: its lanes and their handlers, the negotiation of their protocols, and the limits of
// each protocol. Calls on the I/O thread take effect at once, others go through the loop's inbox. Handlers
// may call back at any point, so lanes that end are only marked, and settle() closes them.
#pragma once

#include "transport/lanes/lane_slot.hpp"
#include "transport/link.hpp"
#include "transport/muxer.hpp"
#include "transport/net/io_loop.hpp"

#include <map>
#include <set>

namespace troupe::transport {

/// The connection below a link.
class link_carrier {
public:
  virtual ~link_carrier() = default;
  virtual muxer& streams() = 0;
  /// There is output, or settle() must be called.
  virtual void touch() = 0;
  virtual void close_link(transport_errc why) = 0;
  /// The peer has accepted the connection.
  virtual void heard() = 0;
  /// A lane ended or was refused.
  virtual void lane_ended(transport_errc why) = 0;
};

struct link_facts {
  link_id id;
  peer_id remote;
  multiaddr address;
  direction dialled = direction::inbound;
  bool is_own_user = false;
};

struct link_setup {
  std::shared_ptr<io_loop> loop; ///< stays alive as long as a user holds a lane
  const mounts* protocols = nullptr;
  link_carrier* carrier = nullptr;
  duration negotiation_timeout{};
};

class mux_link final : public link, public stream_events, public std::enable_shared_from_this<mux_link> {
public:
  mux_link(link_facts facts, link_setup setup, time_point now)
    : facts_(std::move(facts)), setup_(std::move(setup)), quiet_since_(now) {}

  // ---- link, any thread
  link_id id() const override { return facts_.id; }
  const peer_id& remote() const override { return facts_.remote; }
  const multiaddr& remote_address() const override { return facts_.address; }
  direction dialled() const override { return facts_.dialled; }
  bool is_own_user() const override { return facts_.is_own_user; }
  void open(std::vector<std::string> protocols, lane_handler_ptr handler) override;
  void close(transport_errc why) override;
  void probe(duration limit) override;

  // ---- lanes, the I/O thread
  void lane_write(stream_id id, chunk_ptr bytes);
  void lane_grant(stream_id id, std::size_t n);
  void lane_finish(stream_id id);
  void lane_reset(stream_id id, transport_errc why);

  // ---- stream_events, the I/O thread
  void heard() override { setup_.carrier->heard(); }
  void stream_opened(stream_id id) override;
  void stream_refused() override { setup_.carrier->lane_ended(transport_errc::too_many_lanes); }
  std::span<std::uint8_t> prepare(stream_id id, std::size_t expected) override;
  void commit(std::size_t n) override;
  void sent(stream_id id, std::size_t n) override;
  void stream_finished(stream_id id) override;
  void stream_ended(stream_id id, transport_errc why) override;
  void peer_leaving() override;

  // ---- connection, the I/O thread
  /// Tells handlers how much of their data was sent. Call it when the muxer has finished writing.
  void tell_drained();
  /// Calls turn_end() on lanes that received data, then closes the lanes that ended.
  void settle();
  /// Checks the time limits of negotiations.
  void tick(time_point now);
  bool remote_leaving() const { return remote_leaving_; }
  bool has_lanes() const { return !slots_.empty(); }
  time_point quiet_since() const { return quiet_since_; }
  /// The connection is closed: closes every lane. Later calls do nothing.
  void detach();

private:
  muxer& streams() const { return setup_.carrier->streams(); }
  void open_here(std::vector<std::string> protocols, lane_handler_ptr handler);
  lane_slot* find(stream_id id);
  lane_slot& add_slot(stream_id id);
  bool say(stream_id id, lane_slot& slot, const bytes& text);
  void note_end(stream_id id, lane_slot& slot, transport_errc why);
  void close_slot(stream_id id);
  void touched(stream_id id, lane_slot& slot);
  void limit_window(stream_id id, const protocol_limits& limits);

  void negotiate(stream_id id, lane_slot& slot, byte_view data);
  void refused(stream_id id, lane_slot& slot, transport_errc why);
  void agreed_outbound(lane_slot& slot);
  void agreed_inbound(stream_id id, lane_slot& slot);
  std::size_t lanes_of(const protocol* mounted, bool inbound) const;

  link_facts facts_;
  link_setup setup_;
  std::map<stream_id, lane_slot> slots_;
  /// Protocols that this peer has agreed to before; opened without waiting for its answer.
  std::set<std::string, std::less<>> agreed_;
  std::vector<stream_id> touched_;
  std::vector<stream_id> ending_;
  std::vector<stream_id> drained_;
  stream_id prepared_id_ = 0;     ///< of the last prepare()
  lane_slot* prepared_ = nullptr; ///< null if those bytes are skipped
  bool remote_leaving_ = false;
  bool may_negotiate_ = false; ///< false: no lane negotiates, so a tick need not visit any
  time_point quiet_since_;
};

} // namespace troupe::transport
