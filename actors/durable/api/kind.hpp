// SPDX-License-Identifier: BSD-3-Clause
// A kind of durable actor as the runtime sees it: a table of functions that work on encoded messages and
// states (docs/guides/durable-actors.md). This keeps the user's types out of the runtime. kind_of.hpp makes
// such a table from the user's struct.
//
// The service keeps its own copy of the kinds and never changes it, so any thread may read a kind.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <typeinfo>
#include <vector>

namespace troupe::durable {

struct caller;
struct context_maker;
struct letter;
class flow_frame;
class task;
class turn;

/// The name and the table of the timer that sends the next page of a turn::send_to_all(). Timers are stored,
/// so this text must not change.
constexpr std::string_view next_page_table = "troupe.send_to_all";

/// The tables of a flow_letter(), and of the task that makes a flow's query. These texts are stored, too.
constexpr std::string_view flow_table = "troupe.flow";
constexpr std::string_view query_table = "troupe.find";

/// How the tables of the messages between tasks and their limits begin.
constexpr std::string_view place_table_prefix = "troupe.place_";

constexpr auto forbidden_text = "this caller is not allowed to do that";

/// Returns a number that changes with the program's file, and with the library that has `code`. It is never
/// 0. Other libraries do not count, as the system updates them without any deployment.
std::uint64_t this_build(const void* code);

struct kind {
  /// One `on` function of the user's struct.
  struct handler {
    std::string_view table; ///< The table of the message, with its namespace, such as "bank.Deposit".
    std::string_view answer_table;
    /// The handler leaves the state as it is, or `run` throws. So the state need not be saved after its turn.
    bool is_const;
    /// Decodes `body`, runs the handler on an object from make(), and returns the encoded answer. Passes on
    /// what the handler throws, and also throws if `body` is not a valid `table`.
    std::string (*run)(void* actor, std::string_view body, turn& current);
    /// The kind lists the message in `internal`, so only actors, timers and tasks may send it.
    bool is_internal = false;
    /// The table as which the kind's `migrate` reads a message with deprecated fields. Empty if there is no
    /// such function.
    std::string_view old_table = {};
    /// Decodes and migrates `body` as `run` does, and throws likewise, but runs no handler.
    void (*read)(std::string_view body) = nullptr;
    /// Takes the place of `run` if the handler is a flow. It runs the user's function up to its first wait.
    void (*begin_flow)(flow_frame& frame, std::string_view body) = nullptr;
    bool is_open = false; ///< The kind lists the message in `opens`.
    /// Returns an answer of any version as this program would give it. Throws if that would lose a value.
    /// Null if no answer needs that.
    std::string (*migrated_answer)(std::string_view body) = nullptr;

    /// Whether callers outside may send the message. `refusal` and `done` only come from actors.
    bool is_callable() const;
  };
  /// One `run` function of the user's struct. Both functions take an encoded task, and return its encoded
  /// result.
  struct task_runner {
    std::string_view table;
    std::string_view result_table;
    std::string (*run)(std::string_view body, task& current);
    /// Replaces `run` in the laboratory. Null if the user has written no stand-in for this task.
    std::string (*stand_in)(std::string_view body, task& current);
    std::string_view old_table = {};               ///< Like handler::old_table.
    void (*read)(std::string_view body) = nullptr; ///< Like handler::read.
  };
  /// One map or log in the user's `keeps`.
  struct collection {
    std::string_view name;
    std::string_view table;
    /// The types of the parts of a map's key, such as "int64" and "string". Empty for a log.
    std::vector<std::string> key_types = {};
    /// Returns an entry that `version` of the kind has stored, as this program reads it. Throws if `body` is
    /// not a valid `table`, and passes on what the kind's `migrate` throws.
    std::string (*migrated)(std::string_view body, std::uint32_t version) = nullptr;
    std::string_view old_table = {};      ///< Like old_state_table.
    const std::type_info* type = nullptr; ///< That of the stored_map or stored_log.
    bool is_open = false;                 ///< The public port serves this log.

    bool is_log() const { return key_types.empty(); }
  };
  /// One index in the user's `keeps`.
  struct index {
    std::string_view name;
    std::string_view
      type; ///< "string", "int", "uint", "float" or "bool". An enum has the type of its numbers.
    const std::type_info* value_type;
    std::string prefix; ///< How the keys of the entries begin.
    /// Returns the encoded value of an object from make(), or an empty text. This is code of the user.
    std::string (*value_of)(const void* actor);
    /// The entries that this version of the kind has written fit the index, and so do those of all later
    /// versions. 0 stands for the kind's own version. fit_indexes() sets it.
    std::uint32_t since = 0;
  };

  std::string_view name;
  std::uint32_t version = 1;
  /// Empty if the kind lives only in memory. It is done_table if the kind stores nothing but collections.
  std::string_view state_table = {};
  std::vector<handler> handlers = {};
  std::vector<task_runner> tasks = {};
  /// Makes the user's struct from a stored state, or a new actor if `state` is empty. `version` is the
  /// version of the kind that stored the state; an older state is migrated.
  std::shared_ptr<void> (*make)(std::string_view state, std::uint32_t version) = nullptr;
  /// Encodes the state of an object from make(). Null if the kind has no state.
  std::string (*save)(const void* actor) = nullptr;
  /// The table as which the kind's `migrate` reads an older state. Empty if `migrate` takes no old state.
  std::string_view old_state_table = {};
  /// The same for all kinds of a program. Null if the program has no context.
  std::shared_ptr<const context_maker> context = nullptr;
  std::vector<collection> collections = {};
  /// The runtime's own handler for next_page_table. Null if the kind has no collections.
  const handler* next_page = nullptr;
  std::vector<index> indexes = {};
  std::vector<std::string_view> recorded_tables = {}; ///< Those that flow::with() returns.
  /// The answers and the results of steps that have a `migrate`, each with the old table that it takes.
  std::map<std::string_view, std::string_view> migrated_results = {};
  std::uint64_t build = 1; ///< A stuck flow is tried again when this has changed.
  /// A flow goes on although its code now gives a begun step other values (durable.break_flows).
  bool takes_other_values = false;
  /// Whether this caller may use the actor with this key on the public port. Null if the kind opens nothing.
  bool (*allows)(const caller& who, std::string_view key) = nullptr;
  /// Swaps the states of two objects from make(), or the whole objects of a kind in memory. Null if the kind
  /// has neither.
  void (*swap_data)(void* one, void* other) = nullptr;
  /// Whether the state is that of a new actor, which may lack a required table. Null if the kind has no
  /// state.
  bool (*has_blank_state)(const void* actor) = nullptr;

  // The runtime's own rows, which have no functions.
  static const handler wakes_flow;
  static const task_runner runs_query;

  bool has_flows() const;
  /// Whether the public port would pass this message on. A letter without a table stands for reading the log
  /// in its `tag`. Any letter without a caller is admitted.
  bool admits(const letter& message) const;

  bool is_stored() const { return !state_table.empty(); }
  /// Returns null if the kind does not take this message.
  const handler* handler_for(std::string_view table) const {
    return table == next_page_table             ? next_page
           : table == flow_table && is_stored() ? &wakes_flow
                                                : find(handlers, table);
  }
  /// Returns null if the kind does not have this task.
  const task_runner* runner_for(std::string_view table) const {
    return table == query_table ? &runs_query : find(tasks, table);
  }
  /// Returns null if the kind does not keep such a collection.
  const collection* collection_named(std::string_view wanted) const {
    return find(collections, wanted, &collection::name);
  }
  const index* index_named(std::string_view wanted) const { return find(indexes, wanted, &index::name); }
  std::uint32_t unchanged_since(const index& of) const { return of.since != 0 ? of.since : version; }
  /// Returns state_record::indexed for an object from make(). Passes on what the code of the user throws.
  std::vector<std::string> indexed(const void* actor) const {
    std::vector<std::string> all;
    all.reserve(indexes.size());
    for (const auto& each : indexes)
      if (const auto value = each.value_of(actor); !value.empty())
        all.push_back(each.prefix + value);
    return all;
  }

private:
  template <class Row>
  static const Row* find(const std::vector<Row>& rows, std::string_view wanted,
                         std::string_view Row::* by = &Row::table) {
    for (const auto& row : rows)
      if (row.*by == wanted)
        return &row;
    return nullptr;
  }
};

/// Returns the kind with this name, or null if there is none.
inline const kind* find_kind(const std::vector<kind>& kinds, std::string_view name) {
  for (const auto& each : kinds)
    if (each.name == name)
      return &each;
  return nullptr;
}

/// Returns what makes the context of a program with these kinds, or null.
inline std::shared_ptr<const context_maker> context_of(const std::vector<kind>& kinds) {
  for (const auto& each : kinds)
    if (each.context)
      return each.context;
  return nullptr;
}

/// Returns the name of a table without its namespace: "Deposit" for "bank.Deposit".
inline std::string_view short_name_of(std::string_view table) {
  return table.substr(table.rfind('.') + 1);
}

} // namespace troupe::durable
