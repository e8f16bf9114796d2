// SPDX-License-Identifier: BSD-3-Clause
// Keeps the links to one peer, and chooses the link that carries the session. Direct links come before
// relayed ones, then links that the node with the smaller peer id has dialled, and then newer links. Both
// nodes apply this rule, so they choose the same link. If they disagree on which link is newer, the node that
// has dialled decides. When a new link comes up, each older one must prove that it is alive. So dead direct
// links are gone before surplus links are closed. A surplus link takes no new streams, and ends when its
// streams have ended. Pure.
#pragma once

#include "actors/runtime/machine.hpp"
#include "messages/types/strong.hpp"
#include "transport/errors.hpp"

#include <variant>
#include <vector>

namespace troupe::peer {

class link_set {
public:
  /// At the limit, a new link replaces the oldest one that does not carry the session.
  static constexpr std::size_t links_max = 4;
  static constexpr timer_id surplus_timer{12};
  /// A link that does not answer within this time is dead. A busy uplink can take seconds.
  static constexpr duration answer_within = std::chrono::seconds{4};
  /// By then, both ends know about all links.
  static constexpr duration surplus_after = std::chrono::seconds{5};

  static constexpr timer_id direct_timer{23};
  static constexpr duration direct_again_after = std::chrono::minutes{1};

  /// The session moves to this link.
  struct bind {
    link_id link;
  };
  /// No link is left.
  struct unbind {};
  /// Ping the link, and close it if the peer sends nothing within answer_within.
  struct probe {
    link_id link;
  };
  struct close {
    link_id link;
    transport::transport_errc why;
    /// Streams in the background, which never end by themselves, must not keep this link open. A surplus
    /// circuit takes a place at its relay.
    bool is_hurried = false;

    /// The reason to give the link. With `superseded`, a link waits for all its streams to end.
    transport::transport_errc reason(bool is_used_by_program) const {
      return is_hurried && !is_used_by_program ? transport::transport_errc::closed_locally : why;
    }
  };
  /// Try the peer's own addresses. Both ends do this, so a node behind a router calls back a peer that could
  /// only reach it through a relay.
  struct seek_direct {};
  using effect = std::variant<arm, cancel, bind, unbind, probe, close, seek_direct>;

  /// `we_are_smaller`: our peer id is smaller than the remote's.
  explicit link_set(bool we_are_smaller) : we_are_smaller_(we_are_smaller) {}

  void up(link_id link, bool dialled_by_us, time_point now, bool is_relayed = false);
  void down(link_id link, time_point now);
  /// The peer uses this link for the session.
  void followed(link_id link, time_point now);
  /// It is known whether the bound link has a session. Returns false if that was known before.
  bool settled();
  /// A session with this incarnation of the peer has begun on the bound link. If that shows that the peer has
  /// restarted, its former links are closed at once, as all that is written to them is lost.
  void established(incarnation boot);
  /// A hello has come on a link that does not carry the session. If it shows that the peer has restarted, the
  /// links from before are closed at once, even those that would be preferred.
  void greeted(link_id link, incarnation boot);
  /// The peer has told its addresses.
  void identified();
  /// Closes every link.
  void close_all(transport::transport_errc why);
  void expire(timer_id timer, time_point now);
  std::optional<effect> poll() { return effects_.poll(); }

  std::optional<link_id> bound() const { return bound_; }
  std::size_t size() const { return links_.size(); }

private:
  struct entry {
    link_id link;
    bool preferred;       // dialled by the node with the smaller peer id
    bool is_direct;
    bool closing = false; // must not carry the session any more
    bool was_settled = false;

    auto rank() const { return std::pair{is_direct, preferred}; }
  };
  std::vector<entry>::iterator find(link_id link);
  void choose();
  void seek_if_relayed();
  void close_surplus();
  void close_one(entry& which, transport::transport_errc why);

  bool we_are_smaller_;
  std::vector<entry> links_; // in the order they came up
  std::optional<link_id> bound_;
  std::optional<incarnation> remote_boot_;
  bool settled_ = false;
  bool is_seeking_ = false;
  bool waiting_ = false; // the surplus timer is running
  effect_queue<effect> effects_;
};

} // namespace troupe::peer
