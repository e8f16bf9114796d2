// SPDX-License-Identifier: BSD-3-Clause
// Runs the handlers of one actor in a unit test, without a node, a store or threads
// (docs/guides/durable-actors.md, "Testing one actor"). The test's thread owns the object.
#pragma once

#include "actors/durable/api/call.hpp"
#include "actors/durable/api/kind_of.hpp"

#include <map>

namespace troupe::durable {

class stored_entries;
struct turn_job;

/// The part of test::actor that does not depend on the kind. It checks each turn against the same limits as a
/// node does.
class test_bed {
public:
  test_bed(kind of, std::string key);

  /// Runs one turn, and returns the encoded answer. Throws `refused` after a refusal, and std::runtime_error
  /// after any other error. The turn of a stored actor is then undone.
  std::string handle(letter message);
  /// The same for a message that begins a flow. Returns the flow's id. From then on, any function here throws
  /// std::runtime_error if the flow becomes stuck.
  std::uint64_t begin_flow(letter message);
  /// Ends the oldest question, task or query with the table `asked` that a flow has begun, and that has not
  /// ended.
  void end_step(std::string_view asked, std::string_view table, std::string body);
  /// Returns the answer of a flow, or throws its refusal.
  const std::string& result_of(std::uint64_t flow) const;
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
  std::map<std::uint64_t, flow_record> flows; ///< Including those that have ended.
  std::shared_ptr<const caller> by;           ///< The caller of messages from outside.

private:
  std::string run(letter message);
  void store(const std::string& collection, collection_change change);
  void add_flows(turn_job& job) const;
  void store_flows(const turn_job& ended);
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
  open_flows open_;
  record_changes journals_;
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

  /// A flow that the test has begun. It must not outlive the actor.
  template <class Answer>
  struct begun_flow {
    bool is_done() const { return bed->flows.at(id).outcome.has_value(); }
    /// Returns the answer, or throws the refusal. Throws std::logic_error while the flow waits.
    Answer get() const { return durable::codec<Answer>::unpack(bed->result_of(id)); }
    /// Names the steps that the flow waits for, as in "until approval, sleep".
    std::string waits_for() const { return bed->flows.at(id).waits_for; }
    void cancel() const { bed->handle(durable::flow_letter(bed->self, {id, durable::cancel_flow})); }

    durable::test_bed* bed;
    std::uint64_t id;
  };

  explicit actor(std::string key = "test") : bed_(durable::kind_of<Kind>(), std::move(key)) {}

  /// Gives the handlers and tasks this object as their context.
  template <class Context>
  void set_context(std::shared_ptr<Context> object) {
    bed_.around.context = std::const_pointer_cast<std::remove_const_t<Context>>(std::move(object));
    bed_.around.context_type = &typeid(Context);
  }

  /// Makes the following calls as this caller on the public port, as in `room.as({"ada"}).call(say)`. A call
  /// that the port would turn down throws `troupe::refused`. With `troupe::caller::none()`, the operator
  /// calls again.
  actor& as(const durable::caller& who) {
    bed_.by = who.is_public() ? std::make_shared<const durable::caller>(who) : nullptr;
    return *this;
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
    static_assert(!durable::begins_flow<Kind, Message>,
                  "troupe: the handler of this message is a flow, so use begin()");
    using message_codec = durable::codec<Message>;
    return durable::codec<durable::answer_of<Kind, Message>>::unpack(
      bed_.handle({.table = std::string{message_codec::table},
                   .body = message_codec::pack(message),
                   .tag = std::move(tag),
                   .from = std::move(from)}));
  }
  /// Begins a flow, and returns when the flow first waits or ends. The test kit replays the flow before each
  /// later turn, to find code that is not deterministic.
  template <class Message>
  begun_flow<durable::answer_of<Kind, Message>> begin(const Message& message) {
    static_assert(durable::begins_flow<Kind, Message>,
                  "troupe: the handler of this message is no flow, so use call()");
    using message_codec = durable::codec<Message>;
    return {&bed_, bed_.begin_flow(
                     {.table = std::string{message_codec::table}, .body = message_codec::pack(message)})};
  }
  /// Ends the oldest open ask or task of a flow that has the type `Asked`. `result` may be a
  /// `troupe::refusal`.
  template <class Asked, class Result = durable::done>
  void answer(const Result& result = {}) {
    bed_.end_step(durable::codec<Asked>::table, durable::codec<Result>::table,
                  durable::codec<Result>::pack(result));
  }
  /// Likewise with a `troupe::uncertain`, as after a time limit.
  template <class Asked>
  void answer(const durable::uncertain& doubt) {
    bed_.end_step(durable::codec<Asked>::table, durable::uncertain_table, doubt.what());
  }
  /// Likewise for flow.find().
  void answer_query(const durable::found_keys& found) {
    bed_.end_step(durable::query_table, durable::query_table, encode(found));
  }

  /// Lets time pass. Timers fire, and tasks that reach their time limit end in a refusal.
  void pass(std::chrono::milliseconds time) { bed_.pass(time); }
  /// Runs each waiting task once: its `stand_in` if it has one, and otherwise its `run`. A task that throws
  /// anything but a refusal goes on waiting, unless that was its last try. `at_once` holds no task back.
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
  /// Returns the actors whose flows this actor's flows have asked, and then cancelled.
  std::vector<durable::actor_name> cancelled_asks() const {
    std::vector<durable::actor_name> found;
    for (const auto& each : bed_.sent)
      if (each.table == durable::flow_table)
        found.push_back(each.to);
    return found;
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
