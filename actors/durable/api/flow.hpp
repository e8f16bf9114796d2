// SPDX-License-Identifier: BSD-3-Clause
// A flow is a handler that waits: for other actors, for tasks, for time, or for a change of its actor's state
// (docs/guides/flows.md). The runtime owns all objects here, and keeps them for as long as the flow is in
// memory.
#pragma once

#include "actors/durable/api/index.hpp"
#include "actors/durable/api/migration.hpp"
#include "actors/durable/flows/flow_frame.hpp"
#include "actors/durable/flows/recorded_value.hpp"

// Older versions compile some statements with co_await wrongly, and say nothing.
#if !defined(__clang__) && __GNUC__ < 16
#error "troupe needs GCC 16 or later"
#endif

namespace troupe::durable {

/// Something that a flow has begun, and whose result comes later. `co_await step` waits for its end, and
/// throws its refusal. A step is a handle, so copying it is cheap.
template <class Result = void>
struct step {
  using result_type = Result;

  /// Whether the step has ended, with a result or with a refusal.
  bool is_done() const { return slot->has_ended(); }
  bool is_refused() const { return slot->has_ended() && slot->refusal != nullptr; }
  /// Ends a sleep or a condition at once, with a refusal. A task, an asked flow and a sub-flow are asked to
  /// stop, and a wait then tells what has become of them. Does nothing to a plain ask, or to an ended step.
  void cancel() const { slot->frame->cancel(*slot); }
  /// Returns the result of a step that has ended, or throws its refusal. The reference lasts as long as the
  /// flow.
  std::add_lvalue_reference_t<std::conditional_t<std::is_void_v<Result>, void, const Result>> get() const {
    [[maybe_unused]] const auto* const value = slot->get();
    if constexpr (!std::is_void_v<Result>) {
      if (value == nullptr)
        throw std::logic_error{
          "a function that waits has ended without a value (only the flow itself may use again())"};
      return *static_cast<const Result*>(value);
    }
  }

  /// Any step converts to a `step<>`, so steps of several types fit into one vector.
  template <class Other>
    requires std::is_void_v<Result>
  step(const step<Other>& other) : slot(other.slot) {} // NOLINT(*-explicit-*): only drops the result

  explicit step(flow_slot* own) : slot(own) {}
  step(const step&) = default;
  step& operator=(const step&) = default;
  ~step() {
    if (const int exceptions = std::uncaught_exceptions(); exceptions > 0 && exceptions > slot->exceptions)
      slot->is_needed = true;
  }

  flow_slot* slot; ///< Only for the runtime.
};

/// The return type of a flow, and of any function that a flow calls in order to wait in it.
template <class Result = void>
struct [[nodiscard]] waits : step<Result> {
  using step<Result>::step;
};

template <class Step>
concept any_step =
  std::is_base_of_v<step<typename std::remove_cvref_t<Step>::result_type>, std::remove_cvref_t<Step>>;

/// What all() and any() return. Each part is a step, or a vector of steps.
template <std::size_t Count>
struct [[nodiscard]] step_group {
  struct part {
    const void* steps;
    void (*add)(const void* steps, std::vector<flow_slot*>& to);
  };

  /// Steps must begin in the same order in each replay, but the compiler chooses the order of arguments.
  template <class Steps>
  static part part_of(Steps&& steps) {
    static_assert(std::is_lvalue_reference_v<Steps>,
                  "troupe: all() and any() only take steps that have a name. Write `auto limit = "
                  "flow.sleep(1h);` and then `co_await troupe::any(paid, limit);`");
    return {&steps, [](const void* erased, std::vector<flow_slot*>& to) {
              const auto& given = *static_cast<const std::remove_reference_t<Steps>*>(erased);
              if constexpr (any_step<Steps>)
                to.push_back(given.slot);
              else
                for (const auto& each : given)
                  to.push_back(each.slot);
            }};
  }

  std::array<part, Count> parts;
  bool needs_all;
};

/// `co_await all(a, b)` waits until each step has ended, and then throws the first refusal among them.
template <class... Steps>
step_group<sizeof...(Steps)> all(Steps&&... steps) {
  return {{step_group<sizeof...(Steps)>::part_of(std::forward<Steps>(steps))...}, true};
}

/// `co_await any(a, b)` waits until one step has ended, and throws no refusal of a step. The other steps go
/// on until they are cancelled, or until the function that has begun them ends.
template <class... Steps>
step_group<sizeof...(Steps)> any(Steps&&... steps) {
  return {{step_group<sizeof...(Steps)>::part_of(std::forward<Steps>(steps))...}, false};
}

template <class Kind>
class flow;

template <class Kind, class Message>
concept handles =
  requires(Kind& actor, const Message& message, turn& current) { actor.on(message, current); };
template <class Kind, class Message>
concept begins_flow = !handles<Kind, Message> && requires(Kind& actor, Message message, flow<Kind>& current) {
  { actor.on(std::move(message), current) } -> any_step;
};

template <class Kind, class Message>
auto returned_by_handler() {
  if constexpr (begins_flow<Kind, Message>)
    return std::type_identity<typename decltype(std::declval<Kind&>().on(
      std::declval<Message>(), std::declval<flow<Kind>&>()))::result_type>{};
  else if constexpr (handles<Kind, Message>)
    return std::type_identity<decltype(std::declval<Kind&>().on(std::declval<const Message&>(),
                                                                std::declval<turn&>()))>{};
  else // require_message() or handler_of() explains the mistake.
    return std::type_identity<void>{};
}

/// The type that a caller gets when it sends `Message` to `Kind`: the result of the handler or flow, or
/// `done` for void.
template <class Kind, class Message>
using answer_of = as_message<typename decltype(returned_by_handler<Kind, Message>())::type>;

/// What flow::again() returns.
struct [[nodiscard]] begins_again {};

/// While this exists, no cancellation reaches the waits of its function, or the steps that begin there.
class [[nodiscard]] cleanup_scope {
public:
  explicit cleanup_scope(flow_slot& coroutine) : coroutine_(coroutine) { ++coroutine_.cleanup_scopes; }
  ~cleanup_scope() { --coroutine_.cleanup_scopes; }
  cleanup_scope(const cleanup_scope&) = delete;
  cleanup_scope& operator=(const cleanup_scope&) = delete;

private:
  flow_slot& coroutine_;
};

/// The part of a flow that does not depend on its kind.
class flow_base {
public:
  explicit flow_base(flow_frame& frame) : frame_(frame) {}
  flow_base(const flow_base&) = delete;
  flow_base& operator=(const flow_base&) = delete;

  const std::string& key() const { return frame_.self.key; }
  /// Returns the actor that has begun the flow. Its kind and key are empty for a call from outside.
  const actor_name& sender() const { return frame_.sender; }
  /// Returns who has begun the flow. The flow stores that caller, so it stays the same after the token
  /// expires.
  const durable::caller& caller() const { return frame_.by ? *frame_.by : durable::caller::none(); }
  /// Returns the id by which callers and operators know the flow.
  std::string id() const { return flow_id_text(frame_.id); }

  // A replay gets the same values from these three, so a flow must use no other clock or generator.
  wall_time now() const { return wall_time{std::chrono::milliseconds{frame_.time_ms}}; }
  std::uint64_t random() { return frame_.rng.next(); }
  /// Returns the version that the kind had when the flow first came to such a call. again() begins anew.
  unsigned version() const { return frame_.guard_version(); }

  /// Like turn::log(). A replay logs nothing.
  void log(std::string_view text, log_level level = log_level::info) { frame_.log(text, level); }

  /// Like turn::send().
  template <class Receiver, class Message>
  void send(const std::string& key, const Message& message) {
    order<Receiver>(key, message, {}, nullptr);
  }

  /// `const auto cleanup = flow.cleanup();` marks the rest of its block as cleanup.
  cleanup_scope cleanup() { return cleanup_scope{frame_.current()}; }

  [[nodiscard]] step<> sleep(std::chrono::milliseconds length) { return step<>{frame_.begin_sleep(length)}; }

  /// Asks an index, like actors::find(). While the index is being filled, the step waits.
  template <class Indexed, class Getter>
  [[nodiscard]] step<found_keys>
  find(const index<Getter>& by, const query<typename index_codec_of<Indexed, Getter>::value_type>& wanted) {
    return step<found_keys>{frame_.order({step_sort::find, std::string{by.name}, Indexed::kind},
                                         {letter_role::task, frame_.self, std::string{query_table},
                                          encode(request_for<Indexed>(by, wanted).message)},
                                         query_table, [](std::string_view body) -> std::shared_ptr<void> {
                                           return std::make_shared<found_keys>(
                                             keys_in(std::string{body}).value());
                                         })};
  }

protected:
  friend class promise_base;

  template <class Receiver, class Message>
  flow_slot* order(const std::string& key, const Message& message, std::string_view answer,
                   flow_frame::decoder decoder) {
    require_message<Receiver, Message, true>();
    const std::string table{codec<Message>::table};
    return frame_.order({.sort = answer.empty() ? step_sort::send : step_sort::ask,
                         .name = table,
                         .subject = std::string{Receiver::kind} + ' ' + key,
                         .asks_flow = !answer.empty() && begins_flow<Receiver, Message>},
                        {answer.empty() ? letter_role::message : letter_role::question,
                         {Receiver::kind, key},
                         table,
                         codec<Message>::pack(message)},
                        answer, decoder);
  }

  flow_frame& frame_;
};

template <class Kind>
class flow : public flow_base {
public:
  using flow_base::flow_base;

  /// Sends a message exactly once, and has the step end with the answer. The receiver's handler may be a
  /// flow.
  template <class Receiver, class Message>
  step<answer_of<Receiver, Message>> ask(const std::string& key, const Message& message) {
    using answer = answer_of<Receiver, Message>;
    using reader = std::conditional_t<migrates_message<Kind, answer>, Kind, Receiver>;
    return step<answer>{order<Receiver>(key, message, codec<answer>::table, decode<reader, answer>)};
  }

  /// Like turn::start(). The step ends with the task's result, which the kind need not take as a message.
  template <class Task>
  auto start(const Task& work, const task_options& options = {}) {
    static_assert(
      requires { requires Kind::tasks::template has<Task>; },
      "troupe: add this task to the kind's `tasks`, and write a `static Result run(const Task&, "
      "troupe::task&)` for it");
    using result = as_message<decltype(Kind::run(work, std::declval<task&>()))>;
    const std::string table{codec<Task>::table};
    letter started{
      .role = letter_role::task, .to = frame_.self, .table = table, .body = codec<Task>::pack(work)};
    options.apply_to(started);
    return step<result>{frame_.order({step_sort::task, table}, std::move(started), codec<result>::table,
                                     decode<Kind, result>, options.may_cancel)};
  }

  /// Returns a step that ends as soon as `holds(const Kind&, values...)` is true, which may be at once.
  template <class Condition, class... Values>
  [[nodiscard]] step<> until(std::string name, Condition holds, Values... values) {
    require_no_references<Condition, Values...>();
    static_assert(
      std::is_invocable_r_v<bool, Condition, const Kind&, const Values&...>,
      "troupe: write `flow.until(\"name\", [](const Kind& self, values...) { return ...; }, values...)`");
    return step<>{frame_.until(std::move(name), [=](const void* actor) {
      return holds(*static_cast<const Kind*>(actor), values...);
    })};
  }

  /// Runs `use(Kind&, turn&, values...)` as if it were a handler, and returns its result. A refusal undoes
  /// what `use` has done, and is thrown from here. A replay gets the same result or refusal, and does not run
  /// `use`.
  template <class Function, class... Values>
  auto with(std::string name, Function use, const Values&... values) {
    require_no_references<Function, Values...>();
    static_assert(std::is_invocable_v<Function, Kind&, turn&, const Values&...>,
                  "troupe: write `flow.with(\"name\", [](Kind& self, troupe::turn& turn, values...) { ... }, "
                  "values...)`");
    using result = std::remove_cvref_t<std::invoke_result_t<Function, Kind&, turn&, const Values&...>>;
    using recorded = recorded_value<as_message<result>>;
    static_cast<void>(is_recorded_by<Kind, recorded>);
    const auto returned = frame_.with(std::move(name), recorded::type(), [&](void* actor, turn& current) {
      if constexpr (std::is_void_v<result>) {
        use(*static_cast<Kind*>(actor), current, values...);
        return std::string{};
      } else {
        return recorded::pack(use(*static_cast<Kind*>(actor), current, values...));
      }
    });
    if constexpr (!std::is_void_v<result>) {
      const auto read = [this]<class Table>(std::string_view body, std::type_identity<Table>) {
        static_cast<void>(is_result_of<Kind, Kind, Table, true>);
        return read_recorded<Kind, Table>(body, frame_.version);
      };
      try {
        return !returned && frame_.is_unwinding() ? result{} : recorded::unpack(returned.value(), read);
      } catch (const std::exception& failure) {
        frame_.fail(failure.what());
        throw;
      }
    }
  }

  /// `co_return flow.again(message)` begins the flow anew, with an empty journal, for the same caller.
  template <class Message>
  auto again(const Message& message) {
    static_assert(begins_flow<Kind, Message>,
                  "troupe: again() takes a message of the type that has begun the flow");
    frame_.again(codec<Message>::table, codec<Message>::pack(message));
    if constexpr (!std::is_void_v<typename decltype(returned_by_handler<Kind, Message>())::type>)
      return begins_again{};
  }

private:
  template <class Reader, class Result>
  static std::shared_ptr<void> decode(std::string_view body) {
    static_cast<void>(is_result_of<Kind, Reader, Result>);
    return std::make_shared<Result>(read_result<Reader, Result>(body));
  }

  /// A replay does not run the lambda, so it would miss a change of the flow's own variables. Without
  /// `auto`, Clang would check this later, and would not name the user's line.
  template <class Function, class... Values>
  static auto require_no_references() {
    static_assert(
      std::is_empty_v<Function> || std::is_pointer_v<Function>,
      "troupe: this lambda must capture nothing. Give it further parameters, and pass the values behind it");
    static_assert(
      ((!std::is_pointer_v<Values> || std::is_same_v<Values, const char*>) && ...) &&
        (std::is_same_v<std::unwrap_reference_t<Values>, Values> && ...),
      "troupe: pass values behind this lambda, and no pointers or references. To get a value out, return it");
  }
};

// ---- what the compiler needs for a function that returns `waits`

/// The type of a lambda is incomplete in its own body, where std::is_base_of would not compile.
template <class Parameter>
concept flow_parameter = std::is_convertible_v<std::remove_cvref_t<Parameter>*, flow_base*>;

/// The awaiter of one step that has a result.
template <class Result>
struct wait_for_result : flow_frame::wait {
  decltype(auto) await_resume() const {
    wait::await_resume();
    return step<Result>{slots.front()}.get();
  }
};

class promise_base {
public:
  template <class... Parameters>
  explicit promise_base(Parameters&... parameters) {
    (take(parameters), ...);
  }

  std::suspend_never initial_suspend() const { return {}; }
  std::suspend_never final_suspend() const noexcept {
    frame_->end_coroutine(*own_);
    return {};
  }
  void unhandled_exception() const { frame_->take_exception(*own_); }

  /// With `auto`, the compiler checks the assertions before it complains of what follows from the mistake.
  template <class Awaited>
  auto await_transform(Awaited&& awaited) const {
    flow_frame::wait waiting{frame_, own_, {}, true};
    if constexpr (requires { awaited.needs_all; }) {
      waiting.needs_all = awaited.needs_all;
      for (const auto& part : awaited.parts)
        part.add(part.steps, waiting.slots);
      return waiting;
    } else if constexpr (any_step<Awaited>) {
      waiting.slots.push_back(awaited.slot);
      using result = typename std::remove_cvref_t<Awaited>::result_type;
      if constexpr (std::is_void_v<result>)
        return waiting;
      else
        return wait_for_result<result>{std::move(waiting)};
    } else {
      static_assert(
        any_step<Awaited>,
        "troupe: a flow can only await its steps, or all() or any() of them. Move other work into a task");
      return waiting;
    }
  }

protected:
  template <class Parameter>
  void take([[maybe_unused]] Parameter& parameter) {
    if constexpr (flow_parameter<Parameter>) {
      frame_ = &static_cast<const flow_base&>(parameter).frame_;
      own_ = frame_->begin_coroutine();
    }
  }

  flow_frame* frame_ = nullptr;
  flow_slot* own_ = nullptr;
};

template <class Result>
struct flow_promise : promise_base {
  using promise_base::promise_base;
  waits<Result> get_return_object() const { return waits<Result>{own_}; }
  void return_value(Result value) const { own_->value = std::make_shared<Result>(std::move(value)); }
  void return_value(std::same_as<begins_again> auto) const {}
};

template <>
struct flow_promise<void> : promise_base {
  using promise_base::promise_base;
  waits<> get_return_object() const { return waits<>{own_}; }
  void return_void() const {}
};

/// Such a parameter could dangle after a wait. The object of a member function or a lambda counts as a
/// reference.
template <class Parameter>
concept borrowed_parameter = std::is_reference_v<Parameter> || std::is_pointer_v<Parameter> ||
                             std::ranges::enable_borrowed_range<Parameter>;

} // namespace troupe::durable

template <class Result, class... Parameters>
struct std::coroutine_traits<troupe::durable::waits<Result>, Parameters...> {
  static_assert(
    (0 + ... + int{troupe::durable::flow_parameter<Parameters>}) == 1,
    "troupe: a function that waits needs one parameter `troupe::flow<Kind>& flow`, in place of a turn");
  static_assert(((troupe::durable::flow_parameter<Parameters> ||
                  !troupe::durable::borrowed_parameter<Parameters>) &&
                 ...),
                "troupe: a function that waits must be `static`, and take all but the flow by value. It "
                "reaches the state through flow.with()");
  using promise_type = troupe::durable::flow_promise<Result>;
};
