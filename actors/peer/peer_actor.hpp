// SPDX-License-Identifier: BSD-3-Clause
// The actor of one peer: its links, dials, session and lanes. It is a child of the peers actor. It runs on
// the network thread, so that acknowledging and forwarding need no thread switch. If it crashes, the peer's
// score is charged.
#pragma once

#include "actors/peer/dialler.hpp"
#include "actors/peer/lane_cut.hpp"
#include "actors/peer/link_port.hpp"
#include "actors/peer/peer_counters.hpp"
#include "actors/peer/peer_signals.hpp"
#include "actors/peer/session.hpp"
#include "actors/runtime/shell/io_unit.hpp"
#include "actors/runtime/shell/typed.hpp"

#include <variant>

namespace troupe::peer {

// Messages from the peers actor to a peer's actor.
struct take_link {
  transport::link_ptr link;
  std::shared_ptr<link_port> port;
  bool ends_dial; ///< it is the result of the dial that the actor asked for
};
struct dial_missed_for_peer {
  bool is_refusal = false;
};
/// Connect and stay connected.
struct keep_peer {};
/// Stop redialling.
struct release_peer {};
/// Stop redialling, and close the connection.
struct drop_peer {
  session_errc why = session_errc::none; ///< sent to the peer as the reason
};
/// Close the connection, and do not dial before `until`.
struct ban_peer {
  time_point until;
};
struct mount_lane {
  std::shared_ptr<const lane_spec> spec;
};
struct peer_order {
  std::variant<take_link, dial_missed_for_peer, keep_peer, release_peer, drop_peer, ban_peer, mount_lane,
               unmount, cut_order>
    what;
};

// Messages from a peer's actor to the peers actor.
struct want_dial {
  bool again; ///< a redial that nobody waits for
};
/// The peer is only connected through a relay, so its own addresses are worth a try.
struct want_direct {};
/// The link that carries the session, or would carry it if there was one.
struct kept_link {
  link_id which;
};
struct complaint {
  session_errc what;
  std::string meaning; ///< for the user, if there is no session because of it
};
/// There has been no link for a long time.
struct idle {};
struct peer_news {
  peer_id who;
  incarnation life; ///< of the peer's actor
  std::variant<session::established, session::ended, identity_came, want_dial, want_direct, kept_link,
               complaint, idle>
    what;
};

using peer_handle = handle<takes<link_event>, takes<peer_order>, takes<send_frames>>;
using peer_inside = with_timers<peer_handle>;
using news_taker = handle<takes<peer_news>>;

struct peer_setup {
  peer_id self;
  session_options session; ///< with the remote peer id, and the incarnation of this actor
  std::vector<std::shared_ptr<const lane_spec>> lanes;
  bool kept = false;
  std::optional<time_point> banned_until;
  news_taker news;
  std::shared_ptr<retained_budget> retained;
  std::shared_ptr<peer_counters> counters;
  std::function<std::string(const peer_id&)> address_of = nullptr; ///< see peers_options
  /// The bytes that all peer actors of the node hold back for snapshots.
  std::shared_ptr<std::atomic<std::size_t>> held_bytes = std::make_shared<std::atomic<std::size_t>>();
};

peer_handle spawn_peer(caf::actor_system& system, std::shared_ptr<io_unit> unit, node_context context,
                       peer_setup setup);

} // namespace troupe::peer
