// SPDX-License-Identifier: BSD-3-Clause
// Runs the handlers of one actor in a unit test, without a node, a store or threads
// (docs/guides/durable-actors.md, "Testing one actor"). The test's thread owns the object.
#pragma once

#include "actors/durable/api/call.hpp"
#include "actors/durable/api/kind_of.hpp"

#include <map>

namespace troupe::durable {

class stored_entries;

/// The part of test::actor that does not depend on the kind. It checks each turn against the same limits as a
/// node does.
class test_bed {
public:
  test_bed(kind of, std::string key);

  /// Runs one turn, and returns the encoded answer. Throws `refused` after a refusal, and std::runtime_error
  /// after any other error. The turn of a stored actor is then undone.
  std::string handle(letter message);
  /// Fires the timers that become due, in their order.
  void pass(std::chrono::milliseconds time);
  /// Runs the tasks that wait now, and gives the actor their results and refusals.
  void run_tasks();
  /// Returns the user's struct. Each turn of a stored actor replaces it, as a node may do at any time.
  void* object();
  /// Returns all entries of a collection, in the order of their keys.
  turn_entries::entry_list entries(std::string_view collection) const;

  actor_name self;
  surroundings around{.is_simulated = true};
  std::uint64_t now_ms;
  std::vector<letter> sent;  ///< The messages and questions of all turns.
  std::vector<letter> tasks; ///< The tasks that have not ended.
  std::map<std::string, letter> timers;
  std::vector<std::string> log;

private:
  std::string run(letter message);
  void store(const std::string& collection, collection_change change);
  void apply(letter order);
  /// Drops a refusal or a `done` that the kind does not take, as a node would not deliver it either.
  void end_task(const letter& work, std::string_view table, std::string body);

  kind of_;
  std::shared_ptr<void> object_;
  random_stream rng_{1};
  collection_records collections_;
  std::shared_ptr<stored_entries> entries_; // Its cache drops nothing, and so stands for the store.
  std::uint64_t serial_ = 0;
  std::vector<letter> next_pages_; // Of send_to_all().
};

} // namespace troupe::durable

namespace troupe::test {

template <class Kind>
class actor {
public:
  /// A message that the actor has sent, or a task that it has started.
  template <class Message>
  struct order {
    durable::actor_name to;
    std::string tag;
    Message message;
  };

  explicit actor(std::string key = "test") : bed_(durable::kind_of<Kind>(), std::move(key)) {}

  /// Gives the handlers and tasks this object as their context.
  template <class Context>
  void set_context(std::shared_ptr<Context> object) {
    bed_.around.context = std::const_pointer_cast<std::remove_const_t<Context>>(std::move(object));
    bed_.around.context_type = &typeid(Context);
  }

  /// Handles a call from outside, and returns the answer. Throws `troupe::refused` if the handler refuses,
  /// and std::runtime_error if it fails or breaks a limit.
  template <class Message>
  auto call(const Message& message) {
    durable::require_message<Kind, Message>();
    return receive(message, {});
  }
  /// The same for a message of another actor, such as the answer to a question. The message may be internal.
  template <class Message>
  auto receive(const Message& message, durable::actor_name from, std::string tag = {}) {
    durable::require_message<Kind, Message, true>();
    using message_codec = durable::codec<Message>;
    return durable::codec<durable::answer_of<Kind, Message>>::unpack(
      bed_.handle({.table = std::string{message_codec::table},
                   .body = message_codec::pack(message),
                   .tag = std::move(tag),
                   .from = std::move(from)}));
  }
  /// Lets time pass. Timers fire, and tasks that reach their time limit end in a refusal.
  void pass(std::chrono::milliseconds time) { bed_.pass(time); }
  /// Runs each waiting task once: its `stand_in` if it has one, and otherwise its `run`. A task that throws
  /// anything but a refusal goes on waiting.
  void run_tasks() { bed_.run_tasks(); }

  /// The actor itself, so that a test can read or prepare its `state`. The pointer is valid until the next
  /// turn.
  Kind* operator->() { return static_cast<Kind*>(bed_.object()); }
  durable::wall_time now() const { return durable::wall_time{std::chrono::milliseconds{bed_.now_ms}}; }
  /// Returns the messages and questions of this type that all turns so far have sent, in their order.
  template <class Message>
  std::vector<order<Message>> sent() const {
    return decoded<Message>(bed_.sent);
  }
  /// Returns the tasks of this type that have been started and have not ended.
  template <class Task>
  std::vector<order<Task>> tasks() const {
    return decoded<Task>(bed_.tasks);
  }
  /// Returns all entries of a stored_map or stored_log, in their order.
  template <class Collection>
  auto entries(const Collection& collection) const {
    return durable::unpack_entries<typename Collection::entry, typename Collection::key_type>(
      bed_.entries(collection.name));
  }
  bool has_timer(const std::string& name) const { return bed_.timers.contains(name); }
  /// The lines of turn::log() and task::log().
  const std::vector<std::string>& log() const { return bed_.log; }

private:
  template <class Message>
  static std::vector<order<Message>> decoded(const std::vector<durable::letter>& letters) {
    std::vector<order<Message>> found;
    for (const auto& each : letters)
      if (each.table == durable::codec<Message>::table)
        found.push_back({each.to, each.tag, durable::codec<Message>::unpack(each.body)});
    return found;
  }

  durable::test_bed bed_;
};

} // namespace troupe::test
