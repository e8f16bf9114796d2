// SPDX-License-Identifier: BSD-3-Clause
// Implements store_check.hpp. It holds one page of records at a time, so its memory does not grow with the
// store.
#include "actors/durable/store_check.hpp"
#include "actors/durable/flows/flow_check.hpp"
#include "actors/durable/flows/flow_list.hpp"

#include "actors/durable/api/limits.hpp"
#include "actors/durable/api/message.hpp"
#include "actors/durable/catalog.hpp"
#include "actors/durable/indexes/index_records.hpp"
#include "actors/durable/layout.hpp"
#include "actors/durable/shard/turn_runner.hpp"
#include "actors/durable/store/store_copy.hpp"
#include "actors/durable/threads/crash_watch.hpp"
#include "messages/codec/utf8.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace troupe::durable {
namespace {

constexpr std::size_t checked_page_bytes = 1U << 20U;

/// Runs code of the user. Returns the text of its exception, or nullopt if it has returned.
std::optional<std::string> exception_from(const std::function<void()>& work) {
  try {
    work();
    return std::nullopt;
  } catch (...) {
    return error_of_exception().text;
  }
}

void add_finding(std::vector<store_report::finding>& list, std::string_view kind_name, std::string what,
                 const std::string& example) {
  store_report::finding found{printable(kind_name, kind_name_max), std::move(what), 0, example};
  const auto is_same = [&](const auto& each) { return each.kind == found.kind && each.what == found.what; };
  if (list.size() >= store_report::findings_max && std::ranges::none_of(list, is_same))
    found = {"", "records with further troubles", 0, example};
  const auto same = std::ranges::find_if(list, is_same);
  ++(same != list.end() ? *same : list.emplace_back(found)).count;
}

class store_checker {
public:
  store_checker(const std::vector<kind>& kinds, frozen_store& store,
                const std::function<void(std::size_t)>& progress)
    : kinds_(kinds), store_(store), progress_(progress) {}

  expected<store_report, explained> run() {
    auto step = check_catalog();
    for (shard_id shard = 0; step && shard < static_cast<shard_id>(shard_count); ++shard) {
      for (const char prefix :
           {actor_prefix, outbox_prefix, parked_prefix, agenda_prefix, task_prefix, dead_prefix})
        step = step.and_then([&] {
          return each_record(shard, range_of({prefix}, checked_page_bytes), [&](auto& key, auto& value) {
            prefix == actor_prefix ? check_state(shard, key, value) : check_letter(shard, prefix, value);
          });
        });
      step = step.and_then([&] { return check_index_entries(shard); }).and_then([&] {
        return check_flows(shard);
      });
    }
    return step.map([&] { return std::move(report_); });
  }

private:
  using stored_visitor = std::function<void(const std::string& key, const std::string& value)>;

  expected<void, explained> each_record(shard_id shard, key_range keys, const stored_visitor& visit) {
    for (shard_range rest{shard, std::move(keys)}; rest.keys.from != rest.keys.until;) {
      const auto pages = store_.scan({&rest, 1});
      if (!pages)
        return unexpected(explained{"the store cannot be read: " + pages.error().text});
      for (const auto& [key, value] : pages->front().records) {
        visit(key, value);
        progress_(key.size() + value.size());
      }
      rest.keys.from = pages->front().next;
    }
    return {};
  }

  expected<void, explained> check_catalog() {
    for (const auto& each : kinds_)
      report_.kinds[std::string{each.name}].version = each.version;
    // Each key of the catalog begins with a printable ASCII character, so this range covers them all.
    return each_record(catalog_shard, {"", "\x7f", checked_page_bytes}, [&](auto& key, auto& value) {
      if (key == unfinished_copy_key)
        report_.refusals.push_back(objection_to_copied(value));
      else if (const auto* of = find_kind(kinds_, key))
        check_layout(*of, decode<kind_record>(value));
    });
  }

  void check_layout(const kind& of, const std::optional<kind_record>& stored) {
    if (!stored) {
      report_.refusals.push_back(
        fmt::format("the record with the version of the kind {} is damaged (restore a backup)", of.name));
      return;
    }
    counts_of(of).stored_version = stored->version;
    if (const auto next = next_layout(of, *stored); next)
      dropped_.try_emplace(of.name, of, *stored);
    else
      report_.refusals.push_back(next.error().text);
  }

  void check_state(shard_id shard, const std::string& key, const std::string& value) {
    const auto actor = actor_with(key);
    const auto record = decode<state_record>(value);
    if (!record)
      return add_failure(actor, "damaged states");
    if (record->has_flow_list && !has_whole_flow_list(shard, flow_list_key(key), *record))
      add_failure(actor, "damaged lists of open flows");
    for (const auto& entry : record->indexed)
      index_sum_ += std::hash<std::string>{}(entry + actor.key);
    for (const auto& [name, collection] : record->collections)
      if (const auto read = check_collection(shard, actor, name, collection); !read)
        add_failure(actor, "collections that cannot be read", read.error().text);
    if (record->state.empty()) // Timers are checked as letters.
      return;
    const auto* const of = find_kind(kinds_, actor.kind);
    if (of == nullptr || !of->is_stored())
      return add_finding(report_.lacking, actor.kind, "states", printable(actor.key));
    const bool is_older = record->version < of->version;
    ++counts_of(*of).states;
    counts_of(*of).older_states += is_older ? 1U : 0U;
    if (record->version > of->version)
      return add_failure(actor, "states of a later version");
    std::size_t size = 0;
    std::shared_ptr<void> object;
    const letter checked{.to = actor};
    const crash_scope blame{checked, nullptr};
    if (const auto error = exception_from([&] {
          object = of->make(record->state, record->version);
          size = of->save(object.get()).size();
        }))
      add_failure(actor, "states that cannot be read or migrated", *error);
    else if (size > state_max)
      add_failure(actor, "states that the migration makes too large", fmt::format("{} bytes", size));
    // The catalog misses this if the release 0.3.0 wrote it last, as that release did not note deprecations.
    else if ((!is_older || of->old_state_table.empty()) &&
             has_deprecated_value(of->state_table, record->state))
      add_failure(actor, "states that would lose the value of a deprecated field");
    else if (const auto why = exception_from([&] { check_indexed(*of, actor, *record, object.get()); }))
      add_failure(actor, "states that cannot be indexed", *why);
  }

  bool has_whole_flow_list(shard_id shard, const std::string& key, state_record actor) {
    bool is_whole = false;
    const auto add = [&](auto&, auto& list) { is_whole = add_flow_list(actor, list); };
    return each_record(shard, {key, key + '\0', checked_page_bytes}, add) && is_whole;
  }

  void check_indexed(const kind& of, const actor_name& actor, const state_record& record,
                     const void* object) {
    if (!std::ranges::is_permutation(of.indexed(object), record.indexed) && record.version == of.version)
      add_failure(actor, "states that this program would index differently (raise the version of the kind)");
  }

  /// The entries of a shard and the lists in its actors must be the same, so their hashes cancel out.
  expected<void, explained> check_index_entries(shard_id shard) {
    auto read = each_record(shard, range_of({index_prefix}, checked_page_bytes), [&](auto& key, auto& value) {
      index_sum_ -= indexed_actor(key, value) ? std::hash<std::string>{}(key) : 1;
    });
    if (std::exchange(index_sum_, 0) != 0)
      add_finding(report_.failures, "", "shards whose index entries do not fit their actors",
                  fmt::format("shard {}", shard));
    return read;
  }

  expected<void, explained> check_collection(shard_id shard, const actor_name& actor, const std::string& name,
                                             const collection_record& stored) {
    std::uint64_t count = 0;
    auto read = each_record(shard, entries_of(stored, checked_page_bytes), [&](auto&, auto& value) {
      ++count;
      if (name == fan_outs_name)
        check_letter(shard, outbox_prefix, value);
      else if (!belongs_to_runtime(name))
        check_entry(actor, name, value);
    });
    if (read && stored.is_log() && count != stored.last + 1 - stored.first)
      add_failure(actor, "logs that lack entries", printable(name));
    return read;
  }

  expected<void, explained> check_flows(shard_id shard) {
    using enum flow_checker::verdict;
    flow_checker checker{
      kinds_, [&](const flow_record& flow, flow_checker::verdict found, const std::string& why) {
        if (const auto* const of = find_kind(kinds_, flow.start.to.kind))
          ++counts_of(*of).flows;
        if (found != fits)
          add_finding(found == lacks_kind         ? report_.lacking
                      : found == has_other_values ? report_.warnings
                                                  : report_.failures,
                      flow.start.to.kind,
                      found == is_damaged
                        ? "damaged flows"
                        : fmt::format("open flows of {}{}", short_name_of(flow.start.table),
                                      found == differs ? " that this program would break" : ""),
                      fmt::format("{} {}{}{}", printable(flow.start.to.key), flow_id_text(flow.id),
                                  why.empty() ? "" : ": ", why));
      }};
    return each_record(shard, range_of({flow_prefix}, checked_page_bytes),
                       std::bind_front(&flow_checker::add, &checker))
      .map([&] { checker.finish(); });
  }

  void check_entry(const actor_name& actor, const std::string& collection, const std::string& value) {
    const auto subject = "entries of " + printable(collection);
    const auto* const of = find_kind(kinds_, actor.kind);
    const auto* const kept = of == nullptr ? nullptr : of->collection_named(collection);
    if (kept == nullptr)
      return add_finding(report_.lacking, actor.kind, subject, printable(actor.key));
    ++counts_of(*of).entries;
    const auto entry = decode_entry(value);
    if (!entry)
      add_failure(actor, "damaged " + subject);
    else if (entry->version > of->version)
      add_failure(actor, subject + " with a later version");
    else if (const auto error = exception_from([&] { kept->migrated(entry->body, entry->version); }))
      add_failure(actor, subject + " that cannot be read or migrated", *error);
  }

  void check_letter(shard_id shard, char prefix, const std::string& value) {
    const auto stored = decode<letter>(value);
    if (!stored)
      return add_finding(report_.failures, "", "damaged messages, timers, tasks or dead letters",
                         fmt::format("shard {}", shard));
    if (stored->role == letter_role::expiry || stored->table.starts_with(place_table_prefix))
      return;
    using counts = store_report::kind_counts;
    const auto [sort, counter] = prefix == outbox_prefix || prefix == parked_prefix
                                   ? std::pair{"messages", &counts::messages}
                                 : prefix == agenda_prefix ? std::pair{"timers", &counts::timers}
                                 : prefix == task_prefix   ? std::pair{"tasks", &counts::tasks}
                                                           : std::pair{"dead letters", &counts::dead_letters};
    const auto subject = fmt::format("{} with the table {}", sort, printable(stored->table, printed_max));
    const auto* const of = find_kind(kinds_, stored->to.kind);
    if (of == nullptr)
      return add_finding(report_.lacking, stored->to.kind, subject, printable(stored->to.key));
    ++(counts_of(*of).*counter);
    if (prefix != dead_prefix)
      check_dropped(*stored);
    if (const auto loss = prefix != dead_prefix && stored->answers_flow()
                            ? exception_from([&] { require_whole_result(*of, stored->table, stored->body); })
                            : std::nullopt)
      add_failure(stored->to, subject + " that would break their flows", *loss);
    else if (stored->role == letter_role::task)
      check_body(*stored, of->runner_for(stored->table), subject);
    else
      check_body(*stored, of->handler_for(stored->answers_flow() ? flow_table : stored->table), subject);
  }

  void check_dropped(const letter& waiting) {
    if (const auto answer = coming_answer(kinds_, waiting))
      check_dropped(*answer);
    const auto tables = dropped_.find(waiting.to.kind);
    if (const auto why = tables == dropped_.end() ? std::nullopt : tables->second.objection_to(waiting)) {
      report_.refusals.push_back(why->text);
      dropped_.erase(tables);
    }
  }

  /// `reader` is a kind::handler or a kind::task_runner, or null if the kind has none for this letter.
  void check_body(const letter& stored, const auto* reader, const std::string& subject) {
    if (reader == nullptr)
      add_finding(report_.lacking, stored.to.kind, subject, printable(stored.to.key));
    else if (reader->read == nullptr) // The kind was not made by kind_of(), so its bytes are its own affair.
      return;
    else if (const auto error = exception_from([&] { reader->read(stored.body); }))
      add_failure(stored.to, subject + " that cannot be read or migrated", *error);
    else if (reader->old_table.empty() && has_deprecated_value(stored.table, stored.body))
      add_failure(stored.to, subject + " that would lose the value of a deprecated field");
  }

  void add_failure(const actor_name& actor, std::string what, const std::string& error = {}) {
    add_finding(report_.failures, actor.kind, std::move(what),
                printable(actor.key) + (error.empty() ? "" : ": " + error));
  }

  store_report::kind_counts& counts_of(const kind& of) { return report_.kinds.find(of.name)->second; }

  const std::vector<kind>& kinds_;
  frozen_store& store_;
  const std::function<void(std::size_t)>& progress_;
  std::map<std::string_view, dropped_tables> dropped_; // Only for the kinds that are not refused yet.
  std::size_t index_sum_ = 0;
  store_report report_;
};

} // namespace

expected<store_report, explained> check_store(const std::vector<kind>& kinds, frozen_store& store,
                                              const std::function<void(std::size_t)>& progress) {
  watch_for_crashes();
  return check_kinds(kinds).and_then([&] { return store_checker{kinds, store, progress}.run(); });
}

} // namespace troupe::durable
