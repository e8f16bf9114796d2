// SPDX-License-Identifier: BSD-3-Clause
// Agreement as a service: reliable broadcast of operations on a replicated data type, in a voting group
// whose members may change (docs/protocols/brb.md, docs/protocols/membership.md). Embedders use it
// through `agreement::group`.
#pragma once

#include "actors/agreement/group_file.hpp"
#include "actors/agreement/replica_interface.hpp"
#include "actors/runtime/service_interface.hpp"
#include "actors/runtime/subscription.hpp"

#include <set>

namespace troupe::agreement {

/// Makes the service for a node. `adjust` changes options after the settings were read; the laboratory and
/// tests use it. If it sets a memory, that is used instead of the node's stored state. `own` is a further
/// data type, and the default one.
service agreement_service(std::function<void(brb::agreement_options&)> adjust = nullptr,
                          const std::optional<known_data_type>& own = std::nullopt);

/// The service's service_parts::handles.
struct running {
  brb::replica_handle replica;
  std::string type;                                  ///< name of the data type
  std::shared_ptr<const brb::replica_memory> memory; ///< other threads may only read its counters
  group_rules rules = {};
};

/// Finds agreement among the running services. Null if it does not run.
const running* running_in(const std::vector<running_service>& all);

/// The voting group of a node, and the data that it agrees on. Methods may be called from any thread.
/// Answers come on a thread of the runtime and must not block it. If the node runs without agreement,
/// every answer is an error.
class group {
public:
  using outcome = expected<void, explained>;
  template <class T>
  using answer = std::function<void(T)>;

  explicit group(const service_host& on);
  group(const service_links& links, const running& parts)
    : caller_(links.caller), replica_(parts.replica), type_(parts.type), rules_(parts.rules) {}

  // ---- members

  /// Counts the actor as a voter, or stops counting it, on this node only.
  void trust(const peer_id& actor, answer<outcome> done) const;
  void untrust(const peer_id& actor, answer<outcome> done) const;
  /// Proposes to the group that the actor joins or leaves. If the group's changes need approval, this is the
  /// approval of this node, and view() lists the open requests. Success means that the proposal or approval
  /// is stored; the vote follows. The error QuorumAtRisk means that the group could then decide nothing.
  void join(const peer_id& actor, answer<outcome> done) const;
  void leave(const peer_id& actor, answer<outcome> done) const;
  /// Approves that `new_key` takes the place and the account of `old_key`, which need not be a member any
  /// more.
  void replace(const peer_id& old_key, const peer_id& new_key, answer<outcome> done) const;
  /// The same group, whose join(), leave() and replace() do not refuse for QuorumAtRisk.
  group confirmed() const;
  void view(answer<membership::view_ptr> done) const; ///< null if the node does not answer
  /// The settings with which a new node starts as a part of this group, as TOML.
  void file(answer<expected<std::string, explained>> done) const;
  /// The file of a new group that begins with today's members and value, and whose changes need approval.
  void next_file(answer<expected<std::string, explained>> done) const;

  // ---- data

  /// The name of the data type, such as "orswot". add, remove and read are only for that type.
  const std::string& type() const { return type_; }
  /// Calls `done` once the operation is promised and will happen, or, with `delivered`, once it has happened
  /// here and `read` shows it. Without a quorum, the latter ends with an error after five seconds, but the
  /// operation still happens once there is one.
  void add(std::uint64_t element, answer<outcome> done,
           brb::answer_when when = brb::answer_when::promised) const;
  void remove(std::uint64_t element, answer<outcome> done,
              brb::answer_when when = brb::answer_when::promised) const;
  /// The elements that this node has now, or why it cannot tell.
  void read(answer<expected<std::set<std::uint64_t>, explained>> done) const;
  /// Runs a command of the data type, such as {"transfer", {peer id, "5"}}. A refusal is a name:
  /// - UnknownAction, BadArgument, CommandTooLong, OperationTooLarge, or one of the type's own, such as
  ///   InsufficientFunds: the command is wrong;
  /// - NoGroup, SourceIsNotVotingMember: this node is no member yet;
  /// - Overloaded, SourceAlreadyHasPendingMsg: too many commands wait; try again later.
  ///
  /// After any other error, such as StoreFailed, "restarting" or "no answer in time" for lack of a
  /// quorum, the command may still happen. If you send it again, it may happen twice, unless it has
  /// an id. An id adds the refusals IdReused, TooManyIds and IdsLost.
  void execute(command what, answer<outcome> done, brb::answer_when when = brb::answer_when::promised) const;
  /// What has become of the operation that this node got with this id.
  void status_of(std::string id, answer<expected<brb::operation_status, explained>> done) const;
  /// Ends the refusal IdsLost. An operation whose id this node lacks then happens again if it is repeated.
  void forget_ids(answer<outcome> done) const;
  /// Runs several commands in order, which may share broadcasts. `done` gets the error of each, or
  /// an empty text for success.
  void execute_all(std::vector<command> what, answer<std::vector<std::string>> done,
                   brb::answer_when when = brb::answer_when::promised) const;
  /// Asks the data type, for example {"balance", {peer id}}. The error is a name.
  void ask(command question, answer<expected<std::string, explained>> done) const;

  // ---- delivered operations
  using page = expected<brb::operation_page, explained>;
  /// The operations after a position, which is brb::from_start, brb::from_now, or one that a page has named.
  /// If there are none yet and `waits` is set, it waits up to three seconds for the first, and then gives an
  /// empty page.
  void operations_after(std::string position, answer<page> done, bool waits = true) const;
  /// Calls `on_page` with all operations after the position, one page after the other, until the subscription
  /// is destroyed. The calls pause while the node has no group or its replica restarts. After an error such
  /// as BadPosition, `on_page` is not called again.
  [[nodiscard]] subscription follow(std::string position, answer<page> on_page) const;

  // ---- repair

  /// Fetches the votes and operations that the peer has and this node lacks.
  void catch_up(const peer_id& from, answer<outcome> done) const;
  void retry(answer<outcome> done) const;    ///< sends again what has not been acknowledged
  void dump(answer<std::string> done) const; ///< the state of its protocols as readable text

  // ---- the same with completion tokens of Asio (docs/guides/embedding.md, "Futures and coroutines")

  auto trust(const peer_id& actor, completion_token auto token) const {
    return with_token<answer<outcome>>(std::move(token), [=, *this](auto done) { this->trust(actor, done); });
  }
  auto untrust(const peer_id& actor, completion_token auto token) const {
    return with_token<answer<outcome>>(std::move(token),
                                       [=, *this](auto done) { this->untrust(actor, done); });
  }
  auto join(const peer_id& actor, completion_token auto token) const {
    return with_token<answer<outcome>>(std::move(token), [=, *this](auto done) { this->join(actor, done); });
  }
  auto leave(const peer_id& actor, completion_token auto token) const {
    return with_token<answer<outcome>>(std::move(token), [=, *this](auto done) { this->leave(actor, done); });
  }
  auto replace(const peer_id& old_key, const peer_id& new_key, completion_token auto token) const {
    return with_token<answer<outcome>>(std::move(token),
                                       [=, *this](auto done) { this->replace(old_key, new_key, done); });
  }
  auto operations_after(std::string position, completion_token auto token) const {
    return with_token<answer<page>>(std::move(token),
                                    [=, *this](auto done) { this->operations_after(position, done); });
  }
  auto view(completion_token auto token) const {
    return with_token<answer<membership::view_ptr>>(std::move(token),
                                                    [*this](auto done) { this->view(done); });
  }
  auto add(std::uint64_t element, completion_token auto token,
           brb::answer_when when = brb::answer_when::promised) const {
    return with_token<answer<outcome>>(std::move(token),
                                       [=, *this](auto done) { this->add(element, done, when); });
  }
  auto remove(std::uint64_t element, completion_token auto token,
              brb::answer_when when = brb::answer_when::promised) const {
    return with_token<answer<outcome>>(std::move(token),
                                       [=, *this](auto done) { this->remove(element, done, when); });
  }
  auto read(completion_token auto token) const {
    return with_token<answer<expected<std::set<std::uint64_t>, explained>>>(
      std::move(token), [*this](auto done) { this->read(done); });
  }
  auto execute(command what, completion_token auto token,
               brb::answer_when when = brb::answer_when::promised) const {
    return with_token<answer<outcome>>(std::move(token),
                                       [=, *this](auto done) { this->execute(what, done, when); });
  }
  auto execute_all(std::vector<command> what, completion_token auto token,
                   brb::answer_when when = brb::answer_when::promised) const {
    return with_token<answer<std::vector<std::string>>>(
      std::move(token), [=, *this](auto done) { this->execute_all(what, done, when); },
      std::vector<std::string>(what.size(), call_was_dropped));
  }
  auto ask(command question, completion_token auto token) const {
    return with_token<answer<expected<std::string, explained>>>(
      std::move(token), [=, *this](auto done) { this->ask(question, done); });
  }
  auto status_of(std::string id, completion_token auto token) const {
    return with_token<answer<expected<brb::operation_status, explained>>>(
      std::move(token), [=, *this](auto done) { this->status_of(id, done); });
  }
  auto file(completion_token auto token) const {
    return with_token<answer<expected<std::string, explained>>>(std::move(token),
                                                                [*this](auto done) { this->file(done); });
  }
  auto catch_up(const peer_id& from, completion_token auto token) const {
    return with_token<answer<outcome>>(std::move(token),
                                       [=, *this](auto done) { this->catch_up(from, done); });
  }
  auto retry(completion_token auto token) const {
    return with_token<answer<outcome>>(std::move(token), [*this](auto done) { this->retry(done); });
  }
  auto dump(completion_token auto token) const {
    return with_token<answer<std::string>>(
      std::move(token), [*this](auto done) { this->dump(done); }, call_was_dropped);
  }

private:
  void change(const membership::reconfig& what, bool forced, answer<outcome> done) const;
  void follow_from(std::string position, const std::weak_ptr<answer<page>>& on_page) const;

  caller_handle caller_;
  brb::replica_handle replica_; ///< null without agreement
  std::string type_ = "none";
  group_rules rules_;
  bool keeps_quorum_ = true;
};

/// "unknown", "waiting", "suspended" or "delivered".
std::string_view name(brb::operation_status status);

/// The commands and conditions of the console. Private to this folder. `health` prints the `risks`.
std::vector<console_command> console_commands(const service_links& links, const group& of,
                                              const std::string& lane, const std::vector<std::string>& risks);
std::vector<console_condition> console_conditions(const group& of);

} // namespace troupe::agreement
