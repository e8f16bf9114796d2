// SPDX-License-Identifier: BSD-3-Clause
// What a program adds to the laboratory to test its durable actors under faults: workloads, which make the
// calls, and checks, which judge the result (docs/guides/durable-actors.md, "Testing under faults"). The
// program passes both to troupe::main(), and they run on the laboratory's thread.
#pragma once

#include "actors/durable/api/call.hpp"
#include "actors/durable/api/kind_of.hpp"

#include <functional>
#include <map>

namespace troupe::durable {

class user;

/// One call of a workload. The laboratory fills in the outcome and the times.
struct call_record {
  letter message;
  /// Whether the laboratory repeats the call, with an idempotency key, until the call has an answer.
  bool is_repeated = true;
  call_outcome outcome = unexpected(call_error{call_errc::timed_out, "no answer"});
  std::chrono::nanoseconds begun = {}; ///< The time since the start of the run, like `ended`.
  std::chrono::nanoseconds ended = std::chrono::nanoseconds::max();
  /// The continuation, which gets the outcome once the call has ended. May be null.
  std::function<void(user&, const call_outcome&)> then = nullptr;
  bool follows = false; ///< This is no call, but begins a reader of the log that `message.tag` names.
};

/// What one reader of a workload has got.
struct reader_record {
  actor_name actor;
  std::string log;
  std::vector<log_page> pages = {};

  log_position position() const { return pages.empty() ? log_position{} : pages.back().end; }
};

/// The caller in one step of a workload. Its functions only note the calls: the laboratory makes them after
/// the step, all at the same time. To use an answer, give the call a continuation.
class user {
public:
  user(random_stream& rng, std::uint32_t keys, std::vector<call_record>& calls)
    : rng_(rng), keys_(keys), calls_(calls) {}

  /// Draws a number from `least` to `most`, both included. Use this function instead of a generator of your
  /// own, or the seed of a run would not replay it.
  std::int64_t number(std::int64_t least, std::int64_t most) {
    const auto span = static_cast<std::uint64_t>(most) - static_cast<std::uint64_t>(least) + 1;
    return static_cast<std::int64_t>(static_cast<std::uint64_t>(least) +
                                     (span == 0 ? rng_.next() : rng_.below(span)));
  }
  /// Draws one of the workload's keys, which are "k1", "k2" and so on.
  std::string key() { return "k" + std::to_string(number(1, keys_)); }
  /// Returns how many keys the workload has.
  std::uint32_t keys() const { return keys_; }

  /// Returns a user whose calls count as those of this caller on the public port, as in `user.as({"ada"})`. A
  /// call that the port would turn down reaches no actor, and ends with `refused`. A continuation gets a user
  /// with the same caller.
  user as(durable::caller who) const {
    auto other = *this;
    other.by_ = who.is_public() ? std::make_shared<const durable::caller>(std::move(who)) : nullptr;
    return other;
  }

  /// Calls an actor as a careful client would: the laboratory repeats the call with an idempotency key, on
  /// any node, until the call has an answer.
  template <class Kind, class Message>
  void call(std::string key, const Message& message) {
    require_message<Kind, Message>();
    call_with_bytes({Kind::kind, std::move(key)}, codec<Message>::table, codec<Message>::pack(message));
  }
  /// Like call(), and once the call has ended, runs `then(user&, const expected<Answer, call_error>&)`. That
  /// continuation may make further calls with the user that it gets. The step is over by then, so the
  /// continuation must capture by value, and must not keep this user.
  template <class Kind, class Message, class Continuation>
  void call(std::string key, const Message& message, Continuation then) {
    call<Kind>(std::move(key), message);
    calls_.back().then = [typed = std::move(then)](user& caller, const call_outcome& outcome) mutable {
      const auto answer = outcome.map(codec<answer_of<Kind, Message>>::unpack);
      typed(caller, answer);
    };
  }
  /// Calls an actor through one node, without repeats. The call may end without an answer, and may have taken
  /// effect all the same.
  template <class Kind, class Message>
  void try_once(std::string key, const Message& message) {
    call<Kind>(std::move(key), message);
    calls_.back().is_repeated = false;
  }
  /// Like try_once(), with a continuation as for call(). The continuation also runs if no answer came.
  template <class Kind, class Message, class Continuation>
  void try_once(std::string key, const Message& message, Continuation then) {
    call<Kind>(std::move(key), message, std::move(then));
    calls_.back().is_repeated = false;
  }
  /// Follows a log from its start until the run ends, as a client that keeps moving to other nodes would.
  template <class Kind, class Value>
  void follow(std::string key, const stored_log<Value>& log) {
    calls_.push_back(
      {.message = {.to = {Kind::kind, std::move(key)}, .tag = std::string{log.name}, .by = by_},
       .follows = true});
  }
  /// The untyped form of call(). `body` is an encoded `table`.
  void call_with_bytes(actor_name to, std::string_view table, std::string body) {
    calls_.push_back({{letter_role::message, std::move(to), std::string{table}, std::move(body)}});
    calls_.back().message.by = by_;
  }

private:
  random_stream& rng_;
  std::uint32_t keys_;
  std::vector<call_record>& calls_;
  std::shared_ptr<const durable::caller> by_;
};

/// What a check gets to see of a run, once the faults are over and all messages and tasks are done.
struct history {
  template <class Kind, class Message>
  struct typed_call {
    std::string key;
    Message message;
    expected<answer_of<Kind, Message>, call_error> answer;
    std::chrono::nanoseconds begun;
    std::chrono::nanoseconds ended;
    std::string subject = {}; ///< From user::as().
  };

  /// Returns the stored states of all actors of a kind, by key.
  template <class Kind>
  std::map<std::string, decltype(Kind::state)> states() const {
    std::map<std::string, decltype(Kind::state)> found;
    for (const auto& [name, state] : all_states)
      if (name.kind == Kind::kind)
        found.emplace(name.key, codec<decltype(Kind::state)>::unpack(state));
    return found;
  }
  /// Returns the entries that the actors of a kind have in a stored_map or stored_log, by the actors' keys.
  template <class Kind, class Collection>
  std::map<std::string, std::vector<typename Collection::entry>> entries(const Collection& collection) const {
    std::map<std::string, std::vector<typename Collection::entry>> found;
    for (const auto& [owner, encoded] : all_entries)
      if (owner.first.kind == Kind::kind && owner.second == collection.name)
        found[owner.first.key] =
          unpack_entries<typename Collection::entry, typename Collection::key_type>(encoded);
    return found;
  }
  /// Returns the pages that each reader from user::follow() has got, with the key of its actor. All readers
  /// have reached the end of their logs.
  template <class Kind, class Value>
  auto followed(const stored_log<Value>& log) const {
    std::vector<std::pair<std::string, std::vector<typename stored_log<Value>::page>>> found;
    for (const auto& reader : all_readers)
      if (reader.actor.kind == Kind::kind && reader.log == log.name) {
        found.emplace_back().first = reader.actor.key;
        for (const auto& page : reader.pages)
          found.back().second.push_back(typed_page<Kind, Value>(page));
      }
    return found;
  }
  /// Returns the calls that sent a `Message` to an actor of this kind, in the order in which they began.
  template <class Kind, class Message>
  std::vector<typed_call<Kind, Message>> calls() const {
    require_message<Kind, Message>();
    std::vector<typed_call<Kind, Message>> found;
    for (const auto& each : all_calls)
      if (each.message.to.kind == Kind::kind && each.message.table == codec<Message>::table)
        found.push_back({each.message.to.key, codec<Message>::unpack(each.message.body),
                         each.outcome.map(codec<answer_of<Kind, Message>>::unpack), each.begun, each.ended,
                         each.message.who().subject});
    return found;
  }

  std::vector<call_record> all_calls;
  std::map<actor_name, std::string> all_states = {};
  std::vector<letter> timers = {}; ///< The timers that are still set.
  std::vector<letter> dead_letters = {};
  /// By the actor and the name of the collection.
  std::map<std::pair<actor_name, std::string>, turn_entries::entry_list> all_entries = {};
  std::map<std::pair<actor_name, std::string>, collection_record> all_collections = {};
  std::vector<reader_record> all_readers = {};
  bool has_gone_back = false; ///< The fault store-rollback has undone commits.
  std::vector<flow_record> open_flows = {};
};

/// A named pattern of calls. A scenario chooses it with `pattern = "NAME"` in a workload of kind "calls".
struct workload {
  std::string name;
  std::function<void(user&)> step; ///< Makes the calls of one step.
};

/// A condition that must hold at the end of a run. A scenario chooses the check by its name, or with "all".
struct check {
  std::string name;
  /// Returns a text that says what is wrong, or an empty text if the condition holds.
  std::function<std::string(const history&)> violation;
};

} // namespace troupe::durable
