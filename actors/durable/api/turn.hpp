// SPDX-License-Identifier: BSD-3-Clause
// The runtime as a handler and a task see it (docs/guides/durable-actors.md). A handler gets a `turn`, on a
// thread of the handler pool. A task gets a `task`, on a thread of the task pool. The runtime owns both
// objects and destroys them when the user's function returns, so do not keep a reference to either.
#pragma once

#include "actors/durable/api/collections.hpp"
#include "actors/durable/api/surroundings.hpp"
#include "actors/durable/store/letter.hpp"

#include <atomic>
#include <chrono>
#include <vector>

namespace troupe::durable {

/// Stops the compilation, with advice, if `Kind` does not list `Message` in its `takes`. If the sender is an
/// actor, `internal` counts, too.
template <class Kind, class Message, bool IsFromActor = false>
constexpr void require_message() {
  static_assert(IsFromActor || !internal_of<Kind>::template has<Message>,
                "troupe: this message is in the kind's `internal`, so only actors, timers and tasks can send "
                "it. To call it from outside, move it to `takes`");
  static_assert(
    can_receive<Kind, Message>,
    "troupe: this kind of actor does not take this message. Add the message to the kind's `takes`, and "
    "write a handler `on(const Message&, troupe::turn&)` for it");
}

class turn_draft;

using wall_time = std::chrono::sys_time<std::chrono::milliseconds>;

struct task_options {
  /// The task is stopped this long after it was started, counting all its tries and its waits. 0: no limit.
  std::chrono::milliseconds within{0};
  /// After so many tries have thrown, the task ends in a refusal, although it may have happened. 0: no limit.
  std::uint32_t tries = 0;
  /// As in `{"bank", 10}`. The other tasks with that name wait for a place, in the order of their starts.
  task_limit at_once = {};
  /// Cancelling a flow that waits for this task also cancels the task.
  bool may_cancel = false;

  void apply_to(letter& task) const {
    // A limit below 0 is over already. As 0, it would mean no limit.
    task.limit_ms = within.count() < 0 ? 1 : static_cast<std::uint64_t>(within.count());
    task.tries_max = tries;
    task.at_once = at_once;
  }
};

/// The handling of one message by one actor.
///
/// The functions that send messages, set timers and start tasks only note an order. The orders take effect
/// together with the actor's new state, when the turn is committed. If the handler throws, no order takes
/// effect.
///
/// The runtime checks the orders after the handler has returned. An order that breaks a limit (limits.hpp),
/// or that needs a handler which the kind lacks, fails the whole turn as an exception would.
class turn {
public:
  /// The runtime makes the turn, and afterwards finds the handler's orders in `orders`, and its log in
  /// `lines`.
  turn(const letter& current, std::uint64_t now_ms, random_stream& rng, std::vector<letter>& orders,
       const surroundings& around = no_surroundings(), std::vector<log_line>* lines = nullptr,
       turn_entries* entries = nullptr, turn_draft* draft = nullptr)
    : current_(current), now_ms_(now_ms), rng_(rng), orders_(orders), around_(around), lines_(lines),
      entries_(entries), draft_(draft) {}

  /// Returns the key of the actor that handles the message.
  const std::string& key() const { return current_.to.key; }
  /// Returns the actor that sent the message. Its kind and key are empty for a call from outside. Timers and
  /// the results of tasks come from the actor itself.
  const actor_name& sender() const { return current_.from; }
  /// Returns who has made this call on the public port. Messages that this turn sends do not carry the
  /// caller.
  const durable::caller& caller() const { return current_.who(); }
  /// Returns the name of the timer that has fired, or the tag of the ask() or start() that this message
  /// answers. While an actor handles a question, this is the tag that the asker chose.
  const std::string& tag() const { return current_.tag; }
  /// Returns the time at which the turn began. Use now() and random() instead of a clock and a generator of
  /// your own, or the laboratory cannot replay a run.
  wall_time now() const { return wall_time{std::chrono::milliseconds{now_ms_}}; }
  /// Returns 64 random bits. They come from a seeded generator, so use secret() for what must not be guessed.
  std::uint64_t random() { return rng_.next(); }
  /// Returns so many bytes from the system's secure generator, as hexadecimal digits, for a token or a link.
  /// In the laboratory they come from its seed.
  std::string secret(std::size_t size = 16) { return around_.secret(size, rng_); }
  /// Returns the program's context (kind_list::with_context()). All handlers and tasks share it, so it must
  /// be thread-safe. Throws std::logic_error if the program has no context of this type.
  template <class Context>
  Context& context() const {
    return *static_cast<Context*>(around_.context_as(typeid(Context)));
  }
  /// Adds a line to the node's log, with the actor's kind and key, and the id of the trace. The line is
  /// written when the handler has returned or thrown, and does not wait for the commit.
  void log(std::string_view text, log_level level = log_level::info);

  /// Returns this actor's entries in a stored_map or stored_log of the kind's `keeps`. A read may throw in
  /// order to run the handler again, so do not read in a destructor or in a `noexcept` function.
  template <class Collection>
  typename Collection::view operator[](const Collection& collection) {
    return {entries_, collection};
  }

  /// Sends a message to the actor of `Kind` with this key. The message arrives exactly once, and after all
  /// earlier messages from this actor to that receiver. The handler's answer is dropped. If the receiver
  /// refuses the message or keeps failing, the message becomes a dead letter.
  template <class Kind, class Message>
  void send(std::string key, const Message& message) {
    require_message<Kind, Message, true>();
    order(letter_role::message, {Kind::kind, std::move(key)}, message, {});
  }
  /// Sends the message once to each actor of `Kind` whose key is in the map now, whatever happens to the map
  /// later. That happens in pages after this turn. These messages keep their order among each other, but a
  /// later send() may overtake them.
  template <class Kind, class Value, class Message>
  void send_to_all(const stored_map<std::string, Value>& map, const Message& message) {
    require_message<Kind, Message, true>();
    const std::string name{turn_entries::find(entries_, map.name, typeid(map)).name};
    orders_.push_back(entries_->send_to_all({letter_role::message,
                                             {Kind::kind, {}},
                                             std::string{codec<Message>::table},
                                             codec<Message>::pack(message),
                                             name,
                                             current_.to,
                                             now_ms_}));
  }
  /// Sends a message like send(), and has the answer sent back. The answer arrives in a later turn, whose
  /// tag() is `tag`, so this kind must list the answer's type in its `takes`. If the receiver refuses or
  /// keeps failing, a `troupe::refusal` arrives instead, provided that `takes` lists it.
  template <class Kind, class Message>
  void ask(std::string key, const Message& message, std::string tag = {}) {
    require_message<Kind, Message, true>();
    order(letter_role::question, {Kind::kind, std::move(key)}, message, std::move(tag));
  }

  /// Sends the message to this actor after the delay, even if the actor was unloaded or the process has
  /// restarted meanwhile. The timer replaces any timer of the same name. A negative delay counts as 0. The
  /// kind must have a state, and must list the message in its `takes`.
  template <class Message>
  void set_timer(std::string name, std::chrono::milliseconds delay, const Message& message) {
    order(letter_role::timer, current_.to, message, std::move(name)).time_ms += ms_in(delay);
  }
  /// Like set_timer(), but the timer fires after each period until it is cancelled. Periods that were missed,
  /// for example while the node was down, are not made up for. The period must be at least 10 ms.
  template <class Message>
  void repeat_timer(std::string name, std::chrono::milliseconds period, const Message& message) {
    set_timer(std::move(name), period, message);
    // A period of 0 would mean a timer that fires once. As 1 ms, it is rejected as too short.
    orders_.back().period_ms = std::max<std::uint64_t>(ms_in(period), 1);
  }
  /// Cancels the timer with this name. Does nothing if the actor has no such timer.
  void cancel_timer(std::string name) {
    order(letter_role::cancel_timer, current_.to, done{}, std::move(name));
  }

  /// Starts work that may block or has effects outside. After the commit, the kind's `run` gets the task on
  /// another thread. The result arrives in a later turn, whose tag() is `tag`. The kind must list the task in
  /// its `tasks`.
  ///
  /// A task runs at least once: it runs again if it throws anything but `troupe::refused`, or if the process
  /// ends before the result is committed. Use task::id() to make repeats harmless.
  template <class Task>
  void start(const Task& work, std::string tag = {}, const task_options& options = {}) {
    auto& started = order(letter_role::task, current_.to, work, std::move(tag));
    started.task_id = random();
    options.apply_to(started);
  }
  /// Stops all tasks that this actor has started with this tag. Each of them still ends in one message: in a
  /// `troupe::refusal`, or in its result if that was faster. After a refusal, the task may have happened.
  void cancel_task(std::string tag) { order(letter_role::cancel_task, current_.to, done{}, std::move(tag)); }

  /// Cancels the actor's open flows that a `Message` has begun. In flow::with(), that spares the calling
  /// flow.
  template <class Message>
  void cancel_flows() {
    orders_.push_back({.role = letter_role::cancel_flows,
                       .to = current_.to,
                       .table = std::string{codec<Message>::table},
                       .waiter = current_.table.empty() ? current_.waiter : flow_step{}});
  }

  /// Deletes the actor's state, collections and timers now. What the handler writes after this call belongs
  /// to a new actor. Messages and results of tasks that are on their way still arrive. Open flows go on, too.
  void forget();

  /// Only for the runtime: the function of kind::next_page.
  static std::string send_page(void* actor, std::string_view body, turn& page);

private:
  static std::uint64_t ms_in(std::chrono::milliseconds span) {
    return span.count() > 0 ? static_cast<std::uint64_t>(span.count()) : 0;
  }
  template <class Message>
  letter& order(letter_role role, actor_name to, const Message& message, std::string tag) {
    return orders_.emplace_back(letter{role, std::move(to), std::string{codec<Message>::table},
                                       codec<Message>::pack(message), std::move(tag), current_.to, now_ms_});
  }

  const letter& current_;
  std::uint64_t now_ms_;
  random_stream& rng_;
  std::vector<letter>& orders_;
  const surroundings& around_;
  std::vector<log_line>* lines_;
  turn_entries* entries_;
  turn_draft* draft_;
};

/// Connects a running task with the thread pool.
struct task_control {
  std::atomic<bool> should_stop{false};
  std::function<void(log_line)> log = nullptr;
};

/// One run of a task. A task cannot reach the actor's state, as the actor goes on handling messages
/// meanwhile.
class task {
public:
  task(const letter& current, random_stream rng, const surroundings& around = no_surroundings(),
       const task_control* control = nullptr)
    : current_(current), rng_(rng), around_(around), control_(control) {}

  /// Returns the key of the actor that started the task.
  const std::string& key() const { return current_.to.key; }
  /// Returns an id that is the same in all runs of this task. Pass it to outside services as their
  /// idempotency key, or a second run would repeat the effect of the first.
  std::string id() const { return std::to_string(current_.task_id); }
  /// Returns how many earlier runs have thrown. A task without a limit of time or tries is tried for ever, so
  /// throw `troupe::refused` to give up.
  std::uint32_t failures() const { return current_.failures; }
  /// Returns 64 random bits, which the laboratory can replay. Do not use them for secrets.
  std::uint64_t random() { return rng_.next(); }
  /// Returns true once the task was cancelled or removed, its time limit is
  /// over, or the node stops. No thread can be stopped from outside, so a long task should look at this and
  /// return.
  bool should_stop() const { return control_ != nullptr && control_->should_stop; }

  // These three are like those of a turn, but a task's lines are written at once.
  std::string secret(std::size_t size = 16) { return around_.secret(size, rng_); }
  template <class Context>
  Context& context() const {
    return *static_cast<Context*>(around_.context_as(typeid(Context)));
  }
  void log(std::string_view text, log_level level = log_level::info) const;

private:
  const letter& current_;
  random_stream rng_;
  const surroundings& around_;
  const task_control* control_;
};

} // namespace troupe::durable
