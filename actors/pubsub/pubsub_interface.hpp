// SPDX-License-Identifier: BSD-3-Clause
// Gossipsub as a service (docs/protocols/pubsub.md): nodes subscribe to topics by name, and get the messages
// that others publish. Embedders use it through `pubsub::topics`.
#pragma once

#include "actors/pubsub/topic_report.hpp"
#include "actors/pubsub/topic_users.hpp"
#include "actors/runtime/service_interface.hpp"
#include "actors/runtime/submission.hpp"

namespace troupe::pubsub {

service pubsub_service();

using outcome = submission::outcome;

constexpr std::size_t topics_max = 1'000; ///< in use at the same time, with an actor each
/// The error of topics::publish when the queues of all subscribers are long and do not move.
constexpr const char* nobody_reads = "no subscriber reads its messages at the moment: try again later";
/// The error of topics::publish when the scores of all subscribers are below the threshold for own messages.
constexpr const char* nobody_is_served =
  "every subscriber has too low a score to get messages (see: troupe peer scores)";
/// The error of topics::publish when a validator of this node rejects or ignores the message.
constexpr const char* not_accepted = "a validator of this node does not accept the message";

// ---- messages to the service

struct publish_order {
  std::string topic;
  bytes data;
  std::shared_ptr<submission> who; ///< gets the answer
  bool is_valid = false;           ///< the validators need not be asked
};
/// The subscribers or validators of a topic have changed.
struct look_at_users {
  std::string topic;
};
struct get_topics {};
struct get_scores {};
using pubsub_handle = handle<takes<publish_order>, takes<look_at_users>, answers<topic_reports, get_topics>,
                             answers<score_reports, get_scores>>;

/// The service's service_parts::handles.
struct running {
  pubsub_handle at;
  std::shared_ptr<submission::desk> desk;
  std::shared_ptr<users_by_topic> users;
  std::function<bool()> may_have_queued = nullptr; ///< whether queues to peers may hold own messages
  /// What the settings say for a topic.
  std::function<parameters(const std::string& topic)> parameters_of = nullptr;
};

// ---- for embedders

/// The topics of a node. Their names have 1 to 1,024 bytes; with others, subscribe() and validate() only
/// write an error to the log. Methods may be called from any thread.
class topics {
public:
  explicit topics(const service_host& on);
  topics(const service_links& links, running parts) : caller_(links.caller), parts_(std::move(parts)) {}

  /// `on_message` gets each message of others once, but not those of this node.
  [[nodiscard]] subscription subscribe(std::string topic, message_handler on_message) const;
  /// Messages are only delivered and forwarded if all validators accept them. That holds for own ones, too.
  [[nodiscard]] subscription validate(std::string topic, validator judge) const;
  /// Like validate(), but `judge` gets several messages in one call. In a topic with signatures, each call
  /// has only one message.
  [[nodiscard]] subscription validate_batches(std::string topic, batch_validator judge) const;
  /// Adds what `rating` returns to the score of each peer, once in a heartbeat. It must not block.
  [[nodiscard]] subscription rate_peers(peer_rating rating) const;
  /// Sets the options of one topic, which are otherwise those of the settings. Call it before the topic is
  /// used. All nodes must agree on the signatures and the ids. Without signatures, these come from the
  /// content.
  void configure(std::string topic, bool with_signatures, const parameters& with = {}) const;
  /// Sends a message to all subscribers. `done` is called when it is on its way. To publish much, wait for
  /// it: when too much is waiting, it gets an error, and the message is dropped. May be null.
  void publish(std::string topic, byte_view data, submission::answer done = nullptr) const;
  /// The same without asking the validators, for a message that is known to be valid.
  void publish_valid(std::string topic, byte_view data, submission::answer done = nullptr) const;
  /// The scores of the peers, the lowest first. `failed` is used as by list().
  void scores(std::function<void(score_reports)> done,
              std::function<void(const std::string&)> failed = nullptr) const;
  /// Sorted by name. If the service does not answer, `failed` gets the reason; without it, the list is empty.
  void list(std::function<void(topic_reports)> done,
            std::function<void(const std::string&)> failed = nullptr) const;
  /// True while a message waits for its answer, or may still be in the queue to a peer.
  bool has_unsent() const;
  /// False if too many other topics are in use. A subscription to this one would have to wait.
  bool has_room_for(const std::string& topic) const;

  // ---- the same with completion tokens of Asio (docs/guides/embedding.md, "Futures and coroutines")

  auto publish(std::string topic, byte_view data, completion_token auto token) const {
    return with_token<submission::answer>(
      std::move(token), [=, *this, copy = to_bytes(data)](auto done) { this->publish(topic, copy, done); });
  }
  auto list(completion_token auto token) const {
    return with_token<std::function<void(topic_reports)>>(std::move(token),
                                                          [*this](auto done) { this->list(done); });
  }
  auto scores(completion_token auto token) const {
    return with_token<std::function<void(score_reports)>>(std::move(token),
                                                          [*this](auto done) { this->scores(done); });
  }

private:
  void submit(std::string topic, byte_view data, bool is_valid, submission::answer done) const;
  template <class Handler>
  subscription add(const std::string& topic, handler_list<Handler> topic_users::*to, Handler what) const;

  caller_handle caller_;
  running parts_;
};

// Private to this folder:
/// The error says how long a name may be.
expected<void, explained> check_topic_name(std::string_view topic);
/// Unless `kept` is null, the console's subscriptions are stored, and begin with those that `kept` has.
std::vector<console_command> console_commands(const service_links& links, const topics& of,
                                              store::record_store* kept);
std::vector<console_condition> console_conditions(const topics& of);

} // namespace troupe::pubsub
