// SPDX-License-Identifier: BSD-3-Clause
// Puts a question to a service on all nodes of the connected network, and answers and passes on the
// questions of those who may look (docs/protocols/survey.md). A question spreads from peer to peer, and the
// answers go back the same way. Pure. It signs by itself, as questions are rare and limited.
#pragma once

#include "actors/runtime/machine.hpp"
#include "actors/runtime/trace/span.hpp"
#include "actors/survey/observers.hpp"
#include "actors/survey/rate_limit.hpp"
#include "actors/survey/tally.hpp"
#include "messages/crypto/keys.hpp"

#include <memory>
#include <variant>

namespace troupe::survey {

/// Begins a survey.
struct inquiry {
  std::string service;
  bytes body = {};                             ///< at most question_bytes_max
  duration patience = std::chrono::seconds{2}; ///< it ends when no answer has come for so long
  /// Asks only these nodes, through each other, and ends as soon as one fails. Empty: all.
  std::vector<peer_id> only = {};
};

class surveyor {
public:
  static constexpr std::size_t own_max = 16;       ///< own surveys that run or wait
  static constexpr std::size_t routes_max = 1'024; ///< questions of others; the oldest is forgotten
  static constexpr std::size_t early_max = 16;     ///< questions that have overtaken `joined` of their sender
  static constexpr duration time_max = std::chrono::seconds{8};
  using own_rate = rate_limit<50>;   ///< further surveys wait
  using peer_rate = rate_limit<100>; ///< further questions from a peer are refused

  // Inputs, besides `inquiry`.
  struct joined {
    peer_id peer;
    bool is_local = false;
    bool is_outdated = false;
  };
  struct left {
    peer_id peer;
  };
  template <class Message>
  struct received {
    peer_id from;
    Message message;
  };
  struct consulted {
    survey_id id;
    expected<bytes, explained> body;
  };

  // Effects.
  struct send_message {
    peer_id to;
    std::variant<question, answer> message;
  };
  /// Ask the service of this node. Answered with `consulted`.
  struct consult {
    terms asked;
  };
  /// Never comes from the input that begins the survey.
  struct ended {
    std::uint64_t number;
    findings nodes;
  };
  /// A question got no answer: its origin may not look, or it was one too many.
  struct declined {
    outcome reason;
  };
  /// `report`: a peer has sent a malformed or forged question.
  using effect = std::variant<send_message, consult, ended, declined, report, arm, cancel>;

  surveyor(key_pair key, std::string network, time_anchor anchor, std::shared_ptr<const observers> allowed);

  void start(time_point /*now*/) {}
  /// Returns the number of the survey.
  expected<std::uint64_t, explained> handle(inquiry request, time_point now);
  void handle(const joined& session, time_point now);
  void handle(const left& session, time_point now);
  void handle(received<question> input, time_point now);
  void handle(received<answer> input, time_point now);
  void handle(consulted input, time_point now);
  void expire(timer_id timer, time_point now);
  std::optional<effect> poll() { return effects_.poll(); }
  /// The number of own surveys.
  std::size_t snapshot() const { return waiting_.size() + running_.size(); }

private:
  struct neighbour {
    bool is_local = false;
    bool is_outdated = false;
    peer_rate questions = {};
  };
  /// What this node does for a question, its own or another's.
  struct route {
    peer_id parent;
    time_point deadline;
    bool is_closed;                  // the question names its nodes
    std::optional<node_reply> reply; // until this node's service has answered
    boost::container::flat_map<std::uint64_t, std::size_t> children = {}; // by key: bytes of their answers
  };
  struct own_survey {
    tally replies;
    route root;
    duration patience;
  };

  void begin_waiting(time_point now);
  route spread(const peer_id& parent, question message, terms asked, time_point now);
  void decline(const survey_id& id, const peer_id& parent, outcome reason, time_point now);
  void send_reply(const survey_id& id, const peer_id& parent, const node_reply& reply);
  void count(node_reply reply, time_point now);
  void end(std::uint64_t number);

  key_pair key_;
  peer_id self_;
  std::string network_;
  time_anchor anchor_;
  std::shared_ptr<const observers> allowed_;
  std::map<peer_id, neighbour> neighbours_;
  std::map<peer_id, question> early_;
  std::map<survey_id, route> routes_;
  fifo<survey_id> routes_by_age_;
  own_rate pace_;
  std::uint64_t last_number_ = 0;
  std::map<std::uint64_t, inquiry> waiting_;
  std::map<std::uint64_t, own_survey> running_; // the number is also that of its timer
  effect_queue<effect> effects_;
};

} // namespace troupe::survey
