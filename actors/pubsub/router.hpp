// SPDX-License-Identifier: BSD-3-Clause
// The machine between the peers and the topics (docs/protocols/pubsub.md): it keeps a stream to each peer
// that speaks gossipsub, knows the subscriptions of both sides, and splits RPCs by topic. What counts for a
// peer over all topics is done here, too: scores and budgets. Pure.
#pragma once

#include "actors/pubsub/scoreboard.hpp"
#include "actors/pubsub/topic.hpp"
#include "actors/runtime/backoff.hpp"

#include <map>
#include <set>
#include <string>

namespace troupe::pubsub {

class router {
public:
  static constexpr std::size_t subscriptions_max = 1'000; ///< of one peer; more are ignored
  static constexpr std::size_t suggestions_max = 32;      ///< that are tried in each heartbeat, of all peers

  struct options {
    peer_id self = {};
    parameters with = {};
    scoreboard::options scores = {};
  };

  // ---- inputs, in addition to announcement
  struct connected {
    peer_id peer;
    bool dialled; ///< by this node
    bool direct;  ///< see member::direct
    multiaddr address = {};
  };
  struct identified {
    peer_id peer;
    bool speaks_gossipsub;
    std::shared_ptr<const bytes> signed_record = nullptr;
    message_ids ids_of_agent = message_ids::automatic;
  };
  struct disconnected {
    peer_id peer;
  };
  /// The stream that this node writes on.
  struct stream_opened {
    peer_id to;
    protocol speaks;
  };
  struct stream_closed {
    peer_id to;
    bool is_link_lost = false; ///< the stream has ended with its connection
  };
  /// The peer has opened a stream to this node, so it speaks gossipsub, whatever identify says.
  struct peer_opened_stream {
    peer_id from;
  };
  /// The peer is replacing its stream, perhaps after a restart. Subscriptions that it does not repeat end.
  struct resubscribing {
    peer_id peer;
  };
  struct received {
    peer_id from;
    byte_view rpc; ///< valid during the call
  };
  /// The actor of a topic in use has restarted.
  struct topic_restarted {
    std::string name;
  };
  /// How this node uses a topic.
  enum class usage : std::uint8_t { none, publish_only, subscribed };
  struct use {
    std::string topic;
    usage how;
  };

  // ---- effects
  struct open_stream {
    peer_id to;
  };
  struct send_rpc {
    peer_id to;
    rpc_writer what;
  };
  struct tell_topic {
    std::string name;
    std::variant<topic::peer_came, topic::peer_went, topic::received> what;
  };
  static constexpr std::size_t refusals = 4; ///< kinds of them
  struct refused {
    enum class reason : std::uint8_t { malformed, foreign_topic, too_many_subscriptions, graylisted };
    peer_id from;
    reason why;
  };
  /// A peer has suggested this one.
  struct dial {
    peer_id peer;
    std::vector<multiaddr> addresses;
  };
  using effect = std::variant<open_stream, send_rpc, tell_topic, refused, dial, mesh::observed, arm, note>;

  router(options chosen, random_stream rng);

  void start(time_point) {}
  void handle(const connected& who, time_point now);
  void handle(const identified& who, time_point now);
  void handle(const disconnected& who, time_point now);
  void handle(const stream_opened& up, time_point now);
  void handle(const stream_closed& down, time_point now);
  void handle(const peer_opened_stream& by, time_point now);
  void handle(const resubscribing& who, time_point now);
  void handle(const received& came, time_point now);
  void handle(const topic_restarted& which, time_point now);
  void handle(const use& how, time_point now);
  void handle(announcement news, time_point now);
  void expire(timer_id, time_point now);
  std::optional<effect> poll() { return effects_.poll(); }
  bool is_connected(const peer_id& peer) const { return peers_.contains(peer); }
  usage usage_of(std::string_view topic) const;
  /// Whether a message would reach anybody.
  bool has_subscribers(std::string_view topic) const;
  /// How many peers that can be reached have subscribed to each topic.
  std::map<std::string, std::size_t> snapshot() const;
  std::vector<score_report> scores() const { return scores_.report(); }

private:
  /// While a stream is `moving` to another connection, the topics go on writing to its old outlet.
  enum class stream_state : std::uint8_t { closed, opening, open, moving };
  struct peer_state {
    connected is;
    backoff retries;
    standing_ptr record;
    bool speaks_gossipsub = false;
    bool has_opened_stream = false;
    stream_state stream = stream_state::closed;
    time_point since{}; ///< when the stream reached this state
    std::optional<time_point> retry_at = {};
    protocol speaks = protocol::v1_3;
    std::shared_ptr<const bytes> signed_record = nullptr;
    std::set<std::string, std::less<>> topics = {};
    std::set<std::string, std::less<>> early_grafts = {}; ///< they came before the stream to it was open
    struct {
      std::size_t ihave_rpcs = 0;
      std::size_t iwant_ids = 0;
      std::size_t idontwant_ids = 0;
    } used = {}; ///< since the last heartbeat
    std::set<std::string, std::less<>> unconfirmed = {}; ///< topics that the peer has yet to repeat
    time_point confirm_by{};
  };

  void open(peer_state& to, time_point now);
  void subscribed(peer_state& who, const subscription_change& told, time_point now);
  /// Tells a topic that the peer can be reached, and whether it has subscribed.
  void tell_came(const peer_state& who, const std::string& name);
  void drop_unconfirmed(peer_state& who, time_point now);
  void tell_went(const peer_state& who);
  void apply_budgets(peer_state& from, rpc& what);
  void split_by_topic(peer_state& from, rpc& what, time_point now);
  void try_suggested(const peer_state& from, std::vector<suggested_peer> peers);
  void retry_streams(time_point now);
  void heartbeat(time_point now);
  void send_announcements();

  options options_;
  random_stream rng_;
  scoreboard scores_;
  announcer announcer_;
  bool is_beating_ = false;
  bool is_announcer_pausing_ = false;
  std::size_t suggestions_tried_ = 0; // since the last heartbeat
  std::map<peer_id, peer_state> peers_;
  std::map<std::string, usage, std::less<>> topics_; // those in use
  effect_queue<effect> effects_;
};

} // namespace troupe::pubsub
