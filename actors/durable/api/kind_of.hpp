// SPDX-License-Identifier: BSD-3-Clause
// Makes a `kind` from the struct that a user has written (docs/guides/durable-actors.md, "A kind"). Users
// only need `troupe::kinds`, at the end of this file. The templates keep no state, so any thread may use
// them.
//
// Each mistake in the struct has a static_assert that says what to write. The code behind an assertion is
// guarded by `if constexpr` where possible, as the compiler would otherwise bury that advice in further
// errors.
#pragma once

#include "actors/durable/api/flow.hpp"
#include "actors/durable/api/index.hpp"
#include "actors/durable/api/kind.hpp"
#include "actors/durable/api/turn.hpp"
#include "actors/durable/events/log_page.hpp"

namespace troupe::durable {

template <class Kind>
concept has_state = requires { &Kind::state; };
template <class Kind>
concept says_in_memory = requires {
  requires bool { Kind::in_memory };
};

// ---- migrations

template <class Kind, class Collection>
concept migrates_entries = migrates_in_place<Kind, typename Collection::value_type> ||
                           migrates_from_old_state<Kind, typename Collection::value_type>;

template <class Kind, const auto&... Kept>
constexpr bool migrates_any_of(collections<Kept...>) {
  return (migrates_entries<Kind, std::remove_cvref_t<decltype(Kept)>> || ...);
}
template <class Kind, class... Messages>
constexpr bool migrates_any_of(messages<Messages...>) {
  return (migrates_message<Kind, Messages> || ...);
}

/// Fills in what a kind::handler and a kind::task_runner have in common.
template <class Kind, class Message>
void describe_message(auto& row) {
  row.table = codec<Message>::table;
  row.read = [](std::string_view body) { read_message<Kind, Message>(body); };
  if constexpr (migrates_message<Kind, Message>)
    row.old_table = old_message_codec<Kind, Message>::table;
}

// ---- handlers and tasks

template <class Kind, class Message>
std::string run_handler_of(void* actor, std::string_view body, turn& current) {
  auto& self = *static_cast<std::conditional_t<handles<const Kind, Message>, const Kind, Kind>*>(actor);
  const auto message = read_message<Kind, Message>(body);
  return pack_result([&]() -> decltype(auto) { return self.on(message, current); });
}

/// Runs a const handler of a state that has pointers. C++ lets the handler change what they point to. Later
/// turns would see that change although it was never committed, so the turn fails, and is thereby undone.
template <class Kind, class Message>
std::string run_watched_handler_of(void* actor, std::string_view body, turn& current) {
  using state_codec = codec<decltype(Kind::state)>;
  const auto& state = static_cast<const Kind*>(actor)->state;
  const std::string before{state_codec::pack_unchecked(state)};
  auto answer = run_handler_of<Kind, Message>(actor, body, current);
  if (state_codec::pack_unchecked(state) != before)
    throw std::logic_error{"the handler of " + std::string{short_name_of(codec<Message>::table)} +
                           " is const, but has changed the state (remove its `const`)"};
  return answer;
}

template <class Kind, class Message>
void begin_flow_of(flow_frame& frame, std::string_view body) {
  const auto handle = std::make_shared<flow<Kind>>(frame);
  frame.keep(handle);
  const auto root = Kind::on(read_message<Kind, Message>(body), *handle);
  frame.set_root(root.slot, [](flow_slot& result) {
    return pack_result([&]() -> decltype(auto) { return decltype(root){&result}.get(); });
  });
}

template <class Kind, class... Messages>
constexpr bool has_flow_among(messages<Messages...>) {
  return (begins_flow<Kind, Messages> || ...);
}

template <class Kind>
concept has_flows = has_flow_among<Kind>(typename Kind::takes{}) || has_flow_among<Kind>(internal_of<Kind>{});

/// Programs from before the public port may use the name `opens` for something else.
template <class Kind>
concept opens_messages = requires { Kind::opens::template has<done>; };

template <class Kind>
void add_allows(kind& to) {
  constexpr bool has_allows = requires(const caller& who, std::string_view key) {
    { Kind::allows(who, key) } -> std::same_as<bool>;
  };
  static_assert(has_allows, "troupe: a kind that opens messages or logs must say to whom. Write `static bool "
                            "allows(const troupe::caller& who, std::string_view key)`");
  if constexpr (has_allows)
    to.allows = [](const caller& who, std::string_view key) { return Kind::allows(who, key); };
}

template <class Kind, class... Opened>
void open_messages(kind& to, messages<Opened...>) {
  static_assert((Kind::takes::template has<Opened> && ...),
                "troupe: each message in the kind's `opens` must be in its `takes`, too");
  add_allows<Kind>(to);
  for (auto& each : to.handlers)
    each.is_open = each.is_callable() && ((each.table == codec<Opened>::table) || ...);
}

/// Wraps the handler of `Message` in a function that takes and returns encoded tables.
template <class Kind, class Message>
kind::handler handler_of() {
  constexpr bool is_internal = internal_of<Kind>::template has<Message>;
  static_assert(
    !is_internal || !Kind::takes::template has<Message>,
    "troupe: a message is both in the kind's `takes` and in its `internal`. Keep it in `takes` if "
    "it may come from outside, and otherwise in `internal`");
  static_assert(is_internal || handles<Kind, Message> || begins_flow<Kind, Message>,
                "troupe: a message in the kind's `takes` has no handler. Write a public "
                "`Answer on(const Message&, troupe::turn&)` for it");
  static_assert(!is_internal || handles<Kind, Message> || begins_flow<Kind, Message>,
                "troupe: a message in the kind's `internal` has no handler. Write a public "
                "`void on(const Message&, troupe::turn&)` for it");
  kind::handler handler{};
  if constexpr (handles<Kind, Message> || begins_flow<Kind, Message>) {
    describe_message<Kind, Message>(handler);
    using answer = answer_of<Kind, Message>;
    handler.answer_table = codec<answer>::table;
    handler.is_internal = is_internal;
    if constexpr (version_of<Kind>() > 1 && from_schema<answer>) {
      static_cast<void>(is_result_of<Kind, Kind, answer>);
      handler.migrated_answer = [](std::string_view body) {
        return codec<answer>::pack(read_answer<Kind, answer>(body));
      };
    }
  }
  if constexpr (begins_flow<Kind, Message>) {
    handler.begin_flow = begin_flow_of<Kind, Message>;
  } else if constexpr (handles<Kind, Message>) {
    handler.is_const = handles<const Kind, Message>;
    handler.run = run_handler_of<Kind, Message>;
    if constexpr (handles<const Kind, Message> && has_state<Kind>)
      if constexpr (from_schema<decltype(Kind::state)>)
        if (has_pointers(codec<decltype(Kind::state)>::table))
          handler.run = run_watched_handler_of<Kind, Message>;
  }
  return handler;
}

/// Wraps the `run` function of `Task`, and its `stand_in` if the kind has one.
template <class Kind, class Task>
kind::task_runner runner_of() {
  constexpr bool runs = requires(const Task& work, task& current) { Kind::run(work, current); };
  static_assert(runs, "troupe: a task in the kind's `tasks` has no function. Write a public `static Result "
                      "run(const Task&, troupe::task&)` for it");
  kind::task_runner runner{};
  if constexpr (runs) {
    using result = as_message<decltype(Kind::run(std::declval<const Task&>(), std::declval<task&>()))>;
    static_assert(std::is_same_v<result, done> || can_receive<Kind, result> || has_flows<Kind>,
                  "troupe: the result of a task comes back as a message. Add it to the kind's `takes`, or to "
                  "its `internal`");
    describe_message<Kind, Task>(runner);
    runner.result_table = codec<result>::table;
    runner.run = [](std::string_view body, task& current) {
      return pack_result([&] { return Kind::run(read_message<Kind, Task>(body), current); });
    };
    if constexpr (requires(const Task& work, task& current) { Kind::stand_in(work, current); }) {
      using other = as_message<decltype(Kind::stand_in(std::declval<const Task&>(), std::declval<task&>()))>;
      static_assert(std::is_same_v<other, result>, "troupe: `stand_in` must return the same type as `run`");
      runner.stand_in = [](std::string_view body, task& current) {
        return pack_result([&] { return Kind::stand_in(read_message<Kind, Task>(body), current); });
      };
    }
  }
  return runner;
}

// ---- kinds

template <class Kind>
constexpr auto tasks_of() {
  if constexpr (requires { typename Kind::tasks; })
    return typename Kind::tasks{};
  else
    return messages<>{};
}

/// A member `keeps` that is no list of collections is the user's own affair.
template <class Kind>
constexpr auto keeps_of() {
  if constexpr (requires { Kind::keeps::collection_count; })
    return typename Kind::keeps{};
  else
    return collections<>{};
}

template <class Kind, class Value>
typename stored_log<Value>::page typed_page(const log_page& encoded) {
  typename stored_log<Value>::page page{{}, encoded.is_reset, encoded.end};
  for (auto number = encoded.start().number; const auto& value : encoded.entries) {
    const auto entry = decode_entry(value).value();
    page.entries.push_back({++number, read_state<Kind, Value>(entry.body, entry.version)});
  }
  return page;
}

template <from_schema Table, from_schema Old>
void migrates_any_table(void (*migrate)(Table&, const Old&));

/// Stops the compilation if a stored kind has a `migrate` that would never run.
template <class Kind, class State>
constexpr void require_usable_migrate() {
  static_assert(
    migrates_in_place<Kind, State> || migrates_from_old_state<Kind, State> ||
      migrates_any_of<Kind>(keeps_of<Kind>()) || migrates_any_of<Kind>(typename Kind::takes{}) ||
      migrates_any_of<Kind>(internal_of<Kind>{}) || migrates_any_of<Kind>(tasks_of<Kind>()) ||
      !requires { &Kind::migrate; } ||
      requires { migrates_any_table(&Kind::migrate); }, // for an answer, or the result of a step
    "troupe: write `static void migrate(State& state, unsigned from_version)`, or with the old table "
    "`migrate(State& state, const Old& old, unsigned from_version)` or `migrate(Message& message, const "
    "Old& old)`");
}

/// Implements kind::make.
template <class Kind>
std::shared_ptr<void> make_actor([[maybe_unused]] std::string_view stored,
                                 [[maybe_unused]] std::uint32_t version) {
  auto actor = std::make_shared<Kind>();
  if constexpr (has_state<Kind>)
    if (!stored.empty())
      actor->state = read_state<Kind, decltype(Kind::state)>(stored, version);
  return actor;
}

template <class Kind, class Collection>
kind::collection collection_of(const Collection& declared) {
  using value = typename Collection::value_type;
  kind::collection erased{declared.name, codec<value>::table, Collection::key_types()};
  erased.type = &typeid(Collection);
  erased.migrated = [](std::string_view body, std::uint32_t version) {
    return codec<value>::pack(read_state<Kind, value>(body, version));
  };
  if constexpr (migrates_from_old_state<Kind, value>)
    erased.old_table = old_state_codec<Kind, value>::table;
  return erased;
}

inline constexpr kind::handler next_page_handler{.table = next_page_table,
                                                 .answer_table = done_table,
                                                 .is_const = true,
                                                 .run = turn::send_page,
                                                 .is_internal = true};

template <class Kind, const auto& Kept>
void add_kept(kind& to) {
  if constexpr (!requires { Kept.value_of; }) {
    to.collections.push_back(collection_of<Kind>(Kept));
    if constexpr (requires { requires Kept.options.is_open; }) {
      to.collections.back().is_open = true;
      add_allows<Kind>(to);
    }
  } else {
    constexpr bool fits = requires(const Kind& actor) { std::invoke(Kept.value_of, actor.state); };
    static_assert(fits, "troupe: an index needs a member of the kind's `state`, or a lambda that takes that "
                        "state as a const reference");
    if constexpr (fits) {
      using values = index_codec_of<Kind, decltype(Kept.value_of)>;
      to.indexes.push_back({Kept.name, values::type, &typeid(typename values::value_type),
                            index_prefix_of(to.name, Kept.name), [](const void* actor) {
                              return values::pack(
                                std::invoke(Kept.value_of, static_cast<const Kind*>(actor)->state));
                            }});
    }
  }
}

template <class Kind, const auto&... Kept>
void add_collections(kind& to, collections<Kept...>) {
  (add_kept<Kind, Kept>(to), ...);
  to.next_page = to.collections.empty() ? nullptr : &next_page_handler;
}

/// Returns the runtime's description of `Kind`. A struct that is no valid kind does not compile. Names and
/// schemas are checked later, by check_kinds() when the node starts.
template <class Kind>
kind kind_of() {
  static_assert(
    requires { std::string_view{Kind::kind}; },
    "troupe: a kind of actor needs a name, as in `static constexpr auto kind = \"account\";`");
  static_assert(
    requires { typename Kind::takes; },
    "troupe: a kind of actor lists its messages, as in `using takes = troupe::messages<bank::DepositT>;`");
  static_assert(std::is_default_constructible_v<Kind>, "troupe: an actor is made without arguments");
  // Without this, a state under another name would compile, and be lost at each restart.
  constexpr bool is_stored =
    has_state<Kind> || decltype(keeps_of<Kind>())::collection_count > 0 || has_flows<Kind>;
  static_assert(is_stored || says_in_memory<Kind>,
                "troupe: this kind has no public member `state`, so nothing of it would be stored. Name its "
                "data `state`, or write `static constexpr bool in_memory = true;` if a restart may lose it");
  static_assert(!is_stored || !says_in_memory<Kind>,
                "troupe: a kind with `state`, collections or flows is stored. Remove those, or `in_memory`");
  kind erased{Kind::kind, version_of<Kind>()};
  erased.make = make_actor<Kind>;
  static const auto build = this_build(reinterpret_cast<const void*>(erased.make));
  erased.build = build;
  if constexpr (has_state<Kind>)
    erased.swap_data = [](void* one, void* other) {
      std::swap(static_cast<Kind*>(one)->state, static_cast<Kind*>(other)->state);
    };
  else if constexpr (!is_stored && std::movable<Kind>)
    erased.swap_data = [](void* one, void* other) {
      std::swap(*static_cast<Kind*>(one), *static_cast<Kind*>(other));
    };
  [&]<class... Taken, class... Internal, class... Tasks>(messages<Taken...>, messages<Internal...>,
                                                         messages<Tasks...>) {
    erased.handlers = {handler_of<Kind, Taken>()..., handler_of<Kind, Internal>()...};
    erased.tasks = {runner_of<Kind, Tasks>()...};
  }(typename Kind::takes{}, internal_of<Kind>{}, tasks_of<Kind>());
  add_collections<Kind>(erased, keeps_of<Kind>());
  if constexpr (opens_messages<Kind>)
    open_messages<Kind>(erased, typename Kind::opens{});
  if constexpr (has_flows<Kind>)
    erased.recorded_tables.assign(recorded_tables<Kind>().begin(), recorded_tables<Kind>().end());
  erased.migrated_results = migrated_results<Kind>();
  if constexpr (has_state<Kind>) {
    require_usable_migrate<Kind, decltype(Kind::state)>();
    using state_codec = codec<decltype(Kind::state)>;
    erased.state_table = state_codec::table;
    erased.save = [](const void* actor) { return state_codec::pack(static_cast<const Kind*>(actor)->state); };
    erased.has_blank_state = [](const void* actor) {
      const std::string blank{state_codec::pack_unchecked({})};
      return state_codec::pack_unchecked(static_cast<const Kind*>(actor)->state) == blank;
    };
    if constexpr (migrates_from_old_state<Kind>)
      erased.old_state_table = old_state_codec<Kind>::table;
  } else if constexpr (is_stored) {
    require_usable_migrate<Kind, done>();
    erased.state_table = done_table;
    erased.save = [](const void*) { return std::string{}; };
  }
  return erased;
}

/// The type of `troupe::kinds`. It converts to the vector that the options of a program or a node hold.
template <class... Kinds>
struct kind_list {
  operator std::vector<kind>() const {
    return {kind_of<Kinds>()...};
  } // NOLINT(*-explicit-*): stands for the list

  /// Gives the handlers and tasks an object of the program, which they get from turn::context() and
  /// task::context(). Each node makes one when it starts, as `Context{values}` from a `const
  /// section_values&`. The settings are in `section`, and are read like those of the node. If the constructor
  /// throws, the node does not start.
  template <class Context>
  std::vector<kind> with_context(std::string section, std::vector<setting> settings) const {
    return with({std::move(section), std::move(settings), &typeid(Context),
                 [](const section_values& values) { return std::shared_ptr<Context>{new Context{values}}; }});
  }
  /// The same with an object that the program has made itself.
  template <class Context>
  std::vector<kind> with_context(std::shared_ptr<Context> object) const {
    return with({{}, {}, &typeid(Context), [object](const section_values&) {
                   return std::const_pointer_cast<std::remove_const_t<Context>>(object);
                 }});
  }

private:
  std::vector<kind> with(context_maker maker) const {
    std::vector<kind> all{kind_of<Kinds>()...};
    const auto shared = std::make_shared<const context_maker>(std::move(maker));
    for (auto& each : all)
      each.context = shared;
    return all;
  }
};
/// Lists the kinds of a program or a node: `{.kinds = troupe::kinds<account, order>}`.
template <class... Kinds>
inline constexpr kind_list<Kinds...> kinds{};

} // namespace troupe::durable
