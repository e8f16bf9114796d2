// SPDX-License-Identifier: BSD-3-Clause
// The peers of one topic. Some form the mesh: they send each other all messages. The mesh is kept between
// parameters::d_low and d_high with GRAFT and PRUNE. A node that only publishes has a fanout instead: a few
// peers that it sends its messages to. A node whose mesh fails has both. Part of `topic`. Pure.
#pragma once

#include "actors/pubsub/parameters.hpp"
#include "actors/pubsub/standing.hpp"
#include "actors/runtime/machine.hpp"
#include "messages/codec/pubsub_codec.hpp"
#include "messages/types/random_stream.hpp"

#include <map>
#include <variant>
#include <vector>

namespace troupe::pubsub {

/// A peer that RPCs can be sent to. Others may also publish, and answer questions about their messages.
struct member {
  peer_id peer;
  bool subscribed = true;
  bool dialled = false; ///< by this node
  bool direct = false;  ///< always gets all messages, and never joins the mesh
  protocol speaks = protocol::v1_3;
  standing_ptr record = std::make_shared<standing>(peer);
  std::shared_ptr<const bytes> signed_record = nullptr; ///< with its addresses, for peer exchange

  bool in_mesh = false;
  bool in_fanout = false;
  double score = 0; ///< in this topic
  time_point subscribed_since = {};
  time_point asked_until = {}; ///< it may still answer an IWANT
  bool is_one_sided = false;
  bool was_welcomed = false; ///< since the last heartbeat
  rpc_writer out = {}; ///< use mesh::write_to
};

class mesh {
public:
  struct send_rpc {
    peer_id to;
    rpc_writer what;
  };
  /// Call flush() soon. Comes once until then.
  struct flush_soon {};
  struct observed {
    peer_id peer;
    conduct what;
  };
  /// A direct peer has sent a GRAFT, so it does not list this node as one. Comes once for each stream.
  struct one_sided {
    peer_id peer;
  };
  using effect = std::variant<send_rpc, flush_soon, observed, one_sided>;
  using members = std::map<peer_id, member>;

  static constexpr std::size_t backoffs_max = 4'096; ///< the one that ends last makes room for another

  mesh(std::string topic, const parameters& with, random_stream rng, const peer_scoring& scoring = {});

  /// A peer can be reached, or something about it has changed.
  void add(const member& who, time_point now = {});
  void remove(const peer_id& who, time_point now);
  void join(time_point now);
  void leave(time_point now);
  void grafted_by(member& who, time_point now);
  void pruned_by(const peer_id& who, std::optional<std::uint64_t> backoff_s, time_point now);
  void heartbeat(time_point now);
  /// Adds peers to a mesh that is too small, without waiting for the heartbeat.
  void fill(time_point now);
  bool is_small() const { return joined_ && size_ < with_.d_low; }
  /// A message is published without a subscription: chooses a fanout, unless there is one.
  void use_fanout(time_point now);
  /// This peer was the first to send a valid message.
  void count_first(const peer_id& from, time_point now);

  /// True while a new subscription would still have to wait for peers that the last one has left.
  bool is_leaving(time_point now) const { return now < leaving_until_; }
  bool joined() const { return joined_; }
  std::size_t backoffs() const { return backoffs_.size(); }
  std::size_t subscribers() const { return count(&member::subscribed); }
  /// Whether the peer has subscribed, and its score lets it get messages.
  bool serves(const peer_id& peer) const {
    const auto known = members_.find(peer);
    return known != members_.end() && is_served(known->second);
  }
  bool has_fanout() const { return fanout_until_.has_value(); }
  members& all() { return members_; }
  const members& all() const { return members_; }
  member* find(const peer_id& who);
  /// The peers that get a message at once. `is_own`: this node is its author.
  /// The result is valid until the next call.
  const std::vector<member*>& receivers(bool is_own);
  /// Peers outside of mesh and fanout that should hear of recent messages in this heartbeat.
  std::vector<member*> listeners();
  /// Returns the peers that have joined mesh or fanout since the last call. They may have missed messages.
  std::vector<member*> take_newcomers();
  /// Whether its IHAVE and IWANT count.
  bool may_gossip(const member& who) const { return who.direct || who.score >= scoring_.gossip_threshold; }

  /// Adds to the next RPC to the peer. If that is full, it is sent at once.
  rpc_writer& write_to(member& who);
  /// Sends this ahead of what was written to the peer.
  void send_at_once(const member& who, rpc_writer rpc) { effects_.push(send_rpc{who.peer, std::move(rpc)}); }
  /// Asks for a flush, unless one is due.
  void flush_later();
  void flush();
  /// Counts a deed of a peer, which need not be a member.
  void observe(standing& who, conduct what, time_point now);
  std::optional<effect> poll() { return effects_.poll(); }

private:
  bool is_served(const member& each) const {
    return each.subscribed && (each.direct || each.score >= scoring_.publish_threshold);
  }
  struct backoff {
    time_point until;
    time_point pruned;
  };

  void graft(member& who, time_point now);
  void admit(member& who, time_point now);
  /// `is_welcome_elsewhere`: it has done nothing wrong, and may be told of other peers.
  void prune(member& who, duration backoff_for, bool is_welcome_elsewhere, time_point now);
  std::vector<suggested_peer> suggestions_for(const member& who);
  void drop(member& who, time_point now);
  void back_off(const peer_id& who, duration backoff_for, time_point now);
  bool has_mesh_with(const member& who) const;
  bool may_graft(const member& who) const;
  double median_score() const;
  void maintain(time_point now);
  void trim(time_point now);
  void fill_fanout();
  void send(member& who);
  std::size_t count(bool member::*in) const;
  template <class Fits>
  std::vector<member*> pick(std::size_t most, const Fits& fits);

  std::string topic_;
  parameters with_;
  peer_scoring scoring_;
  random_stream rng_;
  bool joined_ = false;
  bool will_flush_ = false;
  std::size_t size_ = 0; // members in the mesh
  std::size_t heartbeats_ = 0;
  time_point leaving_until_{};
  std::optional<time_point> fanout_until_;
  struct {
    std::size_t all = 0;
    std::size_t requested = 0;
  } firsts_ = {}; // new messages since the last heartbeat
  members members_;
  /// Those that get all messages, as a topic may have many more. Computed when it is needed.
  std::optional<std::vector<member*>> eager_;
  std::vector<member*> receivers_; // holds the result of receivers()
  std::vector<peer_id> newcomers_;
  std::vector<peer_id> written_; // RPCs to them wait for the flush
  std::map<peer_id, backoff> backoffs_;
  effect_queue<effect> effects_;
};

} // namespace troupe::pubsub
