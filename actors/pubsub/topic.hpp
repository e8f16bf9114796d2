// SPDX-License-Identifier: BSD-3-Clause
// The machine of one gossipsub topic (docs/protocols/pubsub.md): which messages are new, and who gets them.
// Its `mesh` knows the peers. Pure.
#pragma once

#include "actors/pubsub/announcer.hpp"
#include "actors/pubsub/mesh.hpp"
#include "actors/pubsub/message_cache.hpp"
#include "actors/pubsub/running_checks.hpp"
#include "actors/pubsub/topic_rpc.hpp"
#include "actors/runtime/recent_set.hpp"

#include <algorithm>
#include <string>

namespace troupe::pubsub {

/// What validators say about a message.
enum class verdict : std::uint8_t {
  accept,   ///< deliver and forward it
  reject,   ///< drop it, and blame the peer that sent it
  ignore,   ///< drop it, and blame nobody
  unchecked ///< the same, but the next copy of it is judged again; for a validator that is overloaded
};

class topic {
public:
  struct options {
    std::string name = {};
    peer_id self = {};
    bool with_signatures = true; ///< the same on all nodes of a topic
    parameters with = {};
    peer_scoring scoring = {};
  };

  // ---- inputs
  /// A peer can be reached, or its subscription has changed.
  struct peer_came {
    member who;
  };
  struct peer_went {
    peer_id peer;
  };
  struct received {
    standing_ptr from;
    flat<wire::TopicRpc> rpc;
  };
  struct join {};
  struct leave {};
  struct publish {
    bytes data;          ///< at most parameters::message_max bytes
    std::uint64_t seqno; ///< higher than that of any earlier message of this node, in all topics
    bool is_valid = false; ///< the validators need not be asked
  };
  /// Whether messages need a verdict.
  struct use_validators {
    bool on;
  };
  struct judged {
    ticket id;
    verdict how;
  };
  /// Answers flush_soon. The later it comes, the more messages share an RPC.
  struct flush {};

  // ---- effects, in addition to those of the mesh
  /// Answer with judged{id, ...}.
  struct judge {
    ticket id;
    peer_id from;
    message_ptr what;
  };
  struct deliver {
    peer_id from; ///< who sent it, which need not be the author
    message_ptr what;
  };
  /// An own message was written to the peers.
  struct published {
    std::uint64_t seqno;
  };
  /// It could not be signed.
  struct lost {
    std::uint64_t seqno;
  };
  /// A validator has not accepted it.
  struct refused {
    std::uint64_t seqno;
  };
  /// Nobody has used the topic for a while, so it can be forgotten.
  struct idle {};
  using effect = std::variant<mesh::send_rpc, mesh::flush_soon, mesh::observed, mesh::one_sided, announcement,
                              judge, deliver, published, lost, refused, idle, sign, verify, arm>;

  struct peer_state {
    peer_id peer;
    bool in_mesh;
    bool dialled;
    double score = 0; ///< in this topic
  };
  struct status {
    bool joined;
    std::vector<peer_state> peers;
    std::size_t cached;     ///< messages
    std::size_t remembered; ///< ids
  };

  topic(options how, random_stream rng);

  void start(time_point now);
  void handle(const peer_came& came, time_point now);
  void handle(const peer_went& gone, time_point now) { mesh_.remove(gone.peer, now); }
  void handle(const received& came, time_point now);
  void handle(join, time_point now);
  void handle(leave, time_point now);
  void handle(const publish& what, time_point now);
  void handle(use_validators how, time_point) { has_validators_ = how.on; }
  void handle(const judged& told, time_point now);
  void handle(const verified& told, time_point now);
  void handle(const signed_off& told, time_point now);
  void handle(flush, time_point now);
  void expire(timer_id, time_point now);
  std::optional<effect> poll();
  status snapshot() const;

  // For flow control:
  static constexpr std::size_t busy_load = 25; ///< peers that had to wait go on below this check_load()
  /// What is being checked, in percent of the limits.
  std::size_t check_load() const { return checks_.load(); }
  std::size_t bytes_to_sign() const { return bytes_to_sign_; }
  std::size_t subscribers() const { return mesh_.subscribers(); }
  bool serves(const peer_id& peer) const { return mesh_.serves(peer); }

private:
  using check = running_checks::check;
  using id_list = flatbuffers::Vector<flatbuffers::Offset<wire::TopicMessageId>>;
  /// It waits for its signature, and then for the validators.
  struct own_message {
    bytes encoded;
    std::uint64_t seqno;
    bool is_valid;
    time_point begun;
  };
  /// A peer has announced a message, and was asked for it.
  struct promise {
    std::uint64_t key;
    standing_ptr by;
    time_point due;
  };

  void take(const standing_ptr& from, const message_view& what, time_point now);
  bool obeys_rules(const message_view& what) const;
  void take_duplicate(standing& from, std::uint64_t key, const message_view& what, time_point now);
  void check_signature(check next, time_point now);
  void check_content(check next, time_point now);
  bool has_room_for(const check& next, time_point now);
  void drop(const check& ended, conduct deed, time_point now);
  void accept(const check& ended, time_point now);
  void judge_own(own_message next, time_point now);
  std::optional<own_message> end_wait(ticket which);
  void send_own(const own_message& ready, time_point now);
  void spread(const message_cache::entry& accepted);
  void welcome_newcomers();
  void discourage(const standing& from);

  void take_ihave(member& from, const id_list& ids, time_point now);
  void take_iwant(member& from, const id_list& ids, time_point now);
  std::uint64_t key_of(const wire::TopicMessageId& id) const;
  void announce();
  void forget_late(time_point now);

  options is_;
  random_stream rng_;
  id_scheme ids_;
  mesh mesh_;
  recent_set seen_; // keys of ids
  message_cache cache_;
  bool has_validators_ = false;
  bool will_fill_mesh_ = false;
  ticket last_ticket_;
  running_checks checks_;
  recent_set rejected_;               // hashes of whole messages
  std::vector<message_ptr> unwanted_; // large ones of the current RPC
  std::map<ticket, own_message> own_;
  std::size_t bytes_to_sign_ = 0;
  std::vector<std::uint64_t> to_confirm_; // own messages that wait for the next flush
  std::vector<promise> promises_;
  effect_queue<effect> effects_;
};

} // namespace troupe::pubsub
