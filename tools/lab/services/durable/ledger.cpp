// SPDX-License-Identifier: BSD-3-Clause
// A kind whose turns append an entry to its list, and then cause another turn: by a message, a question, a
// timer or a task. A task that is stopped causes a turn, too, by its refusal. The checks need nothing but the
// lists and the answers.
#include "tools/lab/services/durable/durable.hpp"

#include "tools/lab/services/durable/actor_database.hpp"
#include "tools/lab/services/durable/ledger_model.hpp"

#include <fmt/format.h>

namespace troupe::lab {
namespace {

using troupe_ledger::AppendT;
using troupe_ledger::CancelT;
using troupe_ledger::Entry;
using troupe_ledger::LedgerT;
using troupe_ledger::ReadT;
using troupe_ledger::WorkT;

constexpr std::uint32_t followers_count = 3;
constexpr std::int64_t readers_on_average = 12;

/// The id of an entry is random, so its digits also decide how the entry's task ends.
void start_ledger_task(const WorkT& work, durable::turn& turn) {
  enum ending : std::uint8_t { by_result, by_limit, by_cancel, endings };
  const auto chosen = work.stops ? static_cast<ending>(work.cause / 10 % endings) : by_result;
  // Half of these times are so short that the stop races with the result of a task that does not hang.
  const std::chrono::milliseconds patience{1 + work.cause / 1'000 % (work.cause / 100 % 2 == 0 ? 20 : 400)};
  const auto tag = std::to_string(work.cause);
  turn.start(work, tag, {chosen == by_limit ? patience : std::chrono::milliseconds::zero()});
  if (chosen == by_cancel)
    turn.set_timer(tag, patience, CancelT{});
}

struct ledger_actor {
  static constexpr auto kind = "lab-ledger";
  using takes = durable::messages<AppendT, ReadT, LedgerT>;
  using internal = durable::messages<CancelT, durable::refusal>;
  using tasks = durable::messages<WorkT>;
  static constexpr durable::stored_map<std::string, durable::done> followers{"followers"};
  /// Most turns leave this value as it is, and some take the ledger out of the index.
  static constexpr durable::index by_size{"size", [](const LedgerT& of) {
                                            return of.log.size() % 8 == 0 ? std::nullopt
                                                                          : std::optional{of.log.size() / 4};
                                          }};
  using keeps = durable::collections<ledger_model::map, ledger_model::log, followers, by_size>;
  LedgerT state;

  LedgerT on(const AppendT& append, durable::turn& turn) {
    enum way : std::uint8_t { by_message, by_question, by_timer, by_task, ways };
    const auto id = turn.random();
    const auto chosen = append.steps == 0                 ? ways
                        : append.stops && id / 2 % 2 == 0 ? by_task
                                                          : static_cast<way>(turn.random() % ways);
    state.padding.resize(append.state_bytes, '.');
    const bool is_to_all = use_collections(append, turn) && chosen == by_message && id % 4 == 0;
    state.entries.emplace_back(id, append.cause,
                               is_to_all               ? followers_count
                               : chosen == ways        ? 0
                               : chosen == by_question ? 2
                                                       : 1,
                               append.place);
    const auto other = fmt::format("k{}", 1 + turn.random() % append.keys);
    const auto place = chosen <= by_question ? static_cast<std::uint32_t>(state.entries.size()) : 0;
    AppendT next{
      id, append.steps - 1, place, append.keys, append.stops, append.message_bytes, append.state_bytes};
    next.padding.resize(chosen <= by_question ? append.message_bytes : 0, '.');
    if (is_to_all) {
      next.steps = next.place = 0; // It has no place, as later messages may overtake it.
      turn.send_to_all<ledger_actor>(followers, next);
    } else if (chosen == by_message) {
      turn.send<ledger_actor>(other, next);
    } else if (chosen == by_question) {
      turn.ask<ledger_actor>(other, next, std::to_string(id));
    } else if (chosen == by_timer && id % 2 == 0) {
      turn.set_timer(std::to_string(id), {}, next); // this one must not fire
      turn.set_timer(std::to_string(id), std::chrono::milliseconds{turn.random() % 300}, next);
    } else if (chosen == by_timer) {
      turn.set_timer(std::to_string(id), {}, next);
    } else if (chosen == by_task) {
      start_ledger_task({id, next.steps, next.keys, next.stops, next.message_bytes, next.state_bytes}, turn);
    }
    return state;
  }
  /// The answer to a question.
  void on(const LedgerT&, durable::turn& turn) { append_reply(turn); }
  void on(const durable::refusal&, durable::turn& turn) { append_reply(turn); }
  void on(const CancelT&, durable::turn& turn) { turn.cancel_task(turn.tag()); }
  LedgerT on(const ReadT&, durable::turn&) const { return state; }

  /// Returns false if the workload has not asked for collections.
  bool use_collections(const AppendT& append, durable::turn& turn) {
    if (state.map.empty() && append.map_keys > 0) {
      state.map.resize(append.map_keys);
      for (std::uint32_t number = 1; number <= followers_count; ++number)
        turn[followers].put(fmt::format("k{}", number), {});
    }
    if (!state.map.empty())
      ledger_model{state}.use(turn);
    return !state.map.empty();
  }

  void append_reply(durable::turn& turn) {
    state.entries.emplace_back(turn.random(), std::stoull(turn.tag()), 0, 0);
  }

  static AppendT run(const WorkT& work, durable::task& task) {
    if (task.random() % 4 == 0 && task.failures() < 2)
      throw std::runtime_error{"a task that fails"};
    return {work.cause, work.steps, 0, work.keys, work.stops, work.message_bytes, work.state_bytes};
  }
  static AppendT stand_in(const WorkT& work, durable::task& task) { return run(work, task); }
};

/// The cause of the entry that this letter would make.
std::uint64_t cause_in(const durable::letter& waiting) {
  return waiting.table == durable::codec<AppendT>::table ? durable::codec<AppendT>::unpack(waiting.body).cause
                                                         : std::stoull(waiting.tag);
}

/// How many entries are missing because this letter still waits, or is dead.
std::uint32_t entries_missing_for(const durable::letter& waiting) {
  if (waiting.table == durable::codec<CancelT>::table)
    return 0;
  // A refusal has taken the place of the answer or the result.
  return (waiting.role == durable::letter_role::question ? 2U : 1U) - (waiting.is_answered ? 1U : 0U);
}

struct ledger_answer {
  std::vector<Entry> entries;
  bool is_append;
  duration begun;
  duration ended;
};

template <class Message>
void collect_answers(const durable::history& history,
                     std::map<std::string, std::vector<ledger_answer>>& by_key) {
  for (auto& call : history.calls<ledger_actor, Message>())
    if (call.answer)
      by_key[call.key].push_back(
        {std::move(call.answer->entries), std::is_same_v<Message, AppendT>, call.begun, call.ended});
}

/// Whether there were calls, and the store has gone back to a time before all of them. A check then finds no
/// ledger, although the scenario is right.
bool were_all_undone(const durable::history& history) {
  return !history.all_calls.empty() && std::ranges::all_of(history.all_calls, [](const auto& call) {
    return call.message.to.kind == ledger_actor::kind && !call.outcome &&
           call.outcome.error().text == undone_call;
  });
}

std::string wrong_reader(const durable::history& history) {
  auto ledgers = history.states<ledger_actor>();
  for (const auto& [key, pages] : history.followed<ledger_actor>(ledger_model::log)) {
    const auto& ledger = ledgers[key];
    std::uint64_t last = 0;
    bool has_false_entry = false;
    for (const auto& page : pages) {
      const auto start = page.end.number - page.entries.size();
      if (page.is_reset && history.has_gone_back)
        has_false_entry = false;
      else if (page.is_reset ? start <= last || start > ledger.trimmed : start != last)
        return fmt::format("a reader of {} has gone from entry {} to entry {}", key, last, start + 1);
      for (const auto& [number, item] : page.entries)
        has_false_entry = has_false_entry || number > ledger.log.size() || ledger.log[number - 1] != item.id;
      last = page.end.number;
    }
    if (has_false_entry)
      return fmt::format("a reader of {} has got an entry that was never committed", key);
  }
  return {};
}

} // namespace

durable::kind ledger_kind() {
  return durable::kind_of<ledger_actor>();
}

void call_ledgers(durable::user& user, const calls_spec& spec) {
  const auto key = user.key();
  const auto cause = static_cast<std::uint64_t>(user.number(1, std::numeric_limits<std::int64_t>::max()));
  const auto steps = static_cast<std::uint32_t>(user.number(0, 3));
  const bool stops = spec.hanging_tasks > duration::zero();
  const AppendT append{cause, steps,        0, user.keys(), stops, spec.message_bytes, spec.state_bytes,
                       {},    spec.map_keys};
  if (spec.map_keys > 0 && user.number(1, spec.count) <= readers_on_average)
    user.follow<ledger_actor>(key, ledger_model::log);
  const auto choice = user.number(0, 2);
  if (choice == 0)
    user.call<ledger_actor>(key, ReadT{});
  else if (choice == 1)
    user.call<ledger_actor>(key, append);
  else
    user.try_once<ledger_actor>(key, append);
}

std::string not_exactly_once(const durable::history& history) {
  const auto ledgers = history.states<ledger_actor>();
  if (ledgers.empty() && !were_all_undone(history))
    return "no ledger was changed: this needs the pattern \"ledger\"";
  std::map<std::uint64_t, std::uint32_t> effects; // by their cause
  std::map<std::uint64_t, std::string> keys;      // by the ids of their entries
  for (const auto& [key, ledger] : ledgers)
    for (const auto& entry : ledger.entries) {
      ++effects[entry.cause()];
      keys[entry.id()] = key;
    }
  for (const auto* letters : {&history.timers, &history.dead_letters})
    for (const auto& waiting : *letters)
      if (waiting.to.kind == ledger_actor::kind && entries_missing_for(waiting) > 0)
        effects[cause_in(waiting)] += entries_missing_for(waiting);
  const auto take = [&](std::uint64_t cause) {
    const auto found = effects.extract(cause);
    return found ? found.mapped() : 0;
  };
  for (const auto& call : history.calls<ledger_actor, AppendT>()) {
    const auto count = take(call.message.cause);
    if (call.answer ? count != 1 : count > (call.answer.error().may_have_happened() ? 1U : 0U))
      return fmt::format("a call of {} that ended with \"{}\" has happened {} times", call.key,
                         call.answer ? "an answer" : call.answer.error().text, count);
  }
  for (const auto& [key, ledger] : ledgers) {
    std::map<std::string, std::uint32_t> places; // the latest of each sender
    for (const auto& entry : ledger.entries) {
      if (const auto count = take(entry.id()); count != entry.effects())
        return fmt::format("a turn of {} has caused {} turns, not {}", key, count, entry.effects());
      if (entry.place() != 0 && std::exchange(places[keys[entry.cause()]], entry.place()) >= entry.place())
        return fmt::format("{} has got messages of {} out of order", key, keys[entry.cause()]);
    }
  }
  return effects.empty() ? "" : "a turn has happened whose cause was never committed";
}

std::string wrong_collection(const durable::history& history) {
  auto maps = history.entries<ledger_actor>(ledger_model::map);
  auto logs = history.entries<ledger_actor>(ledger_model::log);
  if (history.all_entries.empty() && !were_all_undone(history))
    return "no collection was changed: this needs the pattern \"ledger\" with map_keys";
  for (auto& [key, ledger] : history.states<ledger_actor>()) {
    if (!ledger.wrong_read.empty())
      return fmt::format("{} has got a wrong result from {}", key, ledger.wrong_read);
    if (const ledger_model model{ledger}; ledger_model::ids_in(maps[key]) != model.in_map() ||
                                          ledger_model::ids_in(logs[key]) != model.in_log())
      return fmt::format("the stored entries of {} are not those that its turns have written", key);
  }
  return wrong_reader(history);
}

std::string stalled_timer(const durable::history& history) {
  if (history.states<ledger_actor>().empty() && !were_all_undone(history))
    return "no ledger was changed: this needs the pattern \"ledger\"";
  for (const auto& timer : history.timers)
    if (timer.to.kind == ledger_actor::kind)
      return fmt::format("a timer of {} has not fired, although its delay was below 300 ms", timer.to.key);
  return {};
}

std::string not_linearizable(const durable::history& history) {
  auto ledgers = history.states<ledger_actor>();
  std::map<std::string, std::vector<ledger_answer>> by_key;
  collect_answers<AppendT>(history, by_key);
  collect_answers<ReadT>(history, by_key);
  if (by_key.empty() && !were_all_undone(history))
    return "no ledger has answered: this needs the pattern \"ledger\"";
  for (const auto& [key, answers] : by_key) {
    const auto& last = ledgers[key].entries;
    for (const auto& answer : answers) {
      if (std::ranges::mismatch(answer.entries, last, {}, &Entry::id, &Entry::id).in1 != answer.entries.end())
        return fmt::format("{} has answered with an entry that was never committed", key);
      for (const auto& earlier : answers)
        if (earlier.ended < answer.begun &&
            earlier.entries.size() + (answer.is_append ? 1 : 0) > answer.entries.size())
          return fmt::format("{} has answered with {} entries, after a call had ended with {}", key,
                             answer.entries.size(), earlier.entries.size());
    }
  }
  return {};
}

} // namespace troupe::lab
