// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/services/durable/shard_invariants.hpp"

#include "actors/durable/flows/flow_list.hpp"
#include "actors/durable/shard/shard_data.hpp"
#include "tools/lab/services/durable/durable.hpp"

#include <fmt/format.h>

namespace troupe::lab {
namespace {

std::string contradiction_in_mailboxes(const durable::mailboxes& parked) {
  if (parked.queues().size() != parked.list().by_owner.size())
    return "it reads other mailboxes than it lists";
  for (const auto& [owner, mailbox] : parked.list().by_owner) {
    const auto& queue = parked.queues().at(mailbox.id);
    const auto loaded = queue.window().size();
    // The mailbox of a whole kind leaves the messages of paused actors in the store.
    const bool is_complete = queue.is_all_loaded() && !owner.key.empty();
    if (mailbox.messages == 0 || loaded > mailbox.messages || (is_complete && loaded != mailbox.messages))
      return fmt::format("the mailbox of {} {} counts {} messages, but has loaded {}", owner.kind, owner.key,
                         mailbox.messages, loaded);
    for (const auto& [key, message] : queue.window())
      if (message->to.kind != owner.kind || (!owner.key.empty() && message->to.key != owner.key))
        return fmt::format("the mailbox of {} {} has a message for another actor", owner.kind, owner.key);
  }
  return {};
}

/// What a shard has stored of its letters, and what its head and its list of mailboxes say about them.
struct letter_census {
  durable::head_record head;
  std::map<std::uint64_t, std::uint64_t> listed; ///< The counts of the mailboxes, by their ids.
  std::map<std::uint64_t, std::uint64_t> parked; ///< The messages that are in them.
  std::map<char, std::uint64_t> letters;         ///< By the first byte of their keys.
  std::set<std::string> wanted_limits;           ///< The keys of the cancellations that the tasks need.
  std::set<std::string> stored_limits;
  std::uint64_t last_serial = 0;

  void add(const std::string& key, const std::string& value) {
    using namespace durable;
    if (key.front() == head_prefix) {
      head = decode<head_record>(value).value();
    } else if (key.front() == mailboxes_prefix) {
      const auto list = decode<mailboxes_record>(value).value();
      for (const auto& [owner, mailbox] : list.by_owner)
        listed[mailbox.id] = mailbox.messages;
    } else {
      add_letter(key, value);
    }
  }

  void add_letter(const std::string& key, const std::string& value) {
    using namespace durable;
    ++letters[key.front()];
    last_serial = std::max(last_serial, serial_in(key));
    if (key.front() == parked_prefix)
      ++parked[number_in(std::string_view{key}.substr(1))];
    if (key.front() != task_prefix && key.front() != cancellation_prefix)
      return;
    const auto stored = decode<letter>(value).value();
    if (stored.limit_ms != 0 && key.front() == task_prefix)
      wanted_limits.insert(timed_key(cancellation_prefix, stored.deadline_ms, serial_in(key)));
    else if (stored.limit_ms != 0)
      stored_limits.insert(key);
  }
};

} // namespace

std::string contradiction_in(const durable::shard_data& data) {
  const auto* const head = data.head();
  if (head == nullptr)
    return {};
  if (data.outbox().window().size() > head->messages || data.tasks().queue().window().size() > head->tasks)
    return "it has loaded more messages or tasks than its head counts";
  for (const auto& [key, timer] : data.agenda().window()) {
    const auto* const actor = timer->role == durable::letter_role::timer
                                ? data.actors().entries().find(durable::actor_key(timer->to))
                                : nullptr;
    if (actor != nullptr && actor->is_loaded && !durable::lists_timer(actor->record, key, *timer))
      return fmt::format("{} {} does not list its timer {}", timer->to.kind, timer->to.key, timer->tag);
  }
  return contradiction_in_mailboxes(data.parked());
}

std::string contradiction_in(durable::actor_store& store, durable::shard_id shard) {
  using namespace durable;
  letter_census found;
  // States, answers and the agenda are left out. They are most of the records, and this runs for each commit.
  for (const auto prefix : {head_prefix, mailboxes_prefix, outbox_prefix, task_prefix, dead_prefix,
                            parked_prefix, cancellation_prefix})
    for (auto rest = range_of(std::string{prefix}, SIZE_MAX); rest.from != rest.until;) {
      const auto page = store.scan(shard, rest);
      if (!page)
        return describe(page.error());
      for (const auto& [key, value] : page->records)
        found.add(key, value);
      rest.from = page->next;
    }
  for (const auto& [prefix, counted, what] :
       {std::tuple{outbox_prefix, found.head.messages, "messages"},
        std::tuple{task_prefix, found.head.tasks, "tasks"},
        std::tuple{dead_prefix, found.head.dead_letters, "dead letters"}})
    if (counted != found.letters[prefix])
      return fmt::format("its head counts {} {}, but {} are stored", counted, what, found.letters[prefix]);
  if (found.last_serial > found.head.serial)
    return "a letter has a serial that its head has not given out";
  if (found.listed != found.parked)
    return "its list of mailboxes does not count the messages that are in them";
  if (found.wanted_limits != found.stored_limits)
    return "its stored time limits are not those of its tasks";
  // The laboratory's store has no limit on a page. The states are only read in a shard that has index
  // entries.
  auto indexed = store.scan(shard, range_of({index_prefix}, SIZE_MAX)).value().records;
  if (!indexed.empty())
    std::ranges::move(store.scan(shard, range_of({actor_prefix}, SIZE_MAX)).value().records,
                      std::back_inserter(indexed));
  return contradiction_in_indexes(indexed);
}

std::set<std::string> uncancelled_tasks_in(durable::actor_store& store, durable::shard_id shard) {
  using namespace durable;
  const auto letters = [&](char prefix) {
    std::map<std::string, letter> all;
    for (const auto page = store.scan(shard, range_of({prefix}, SIZE_MAX));
         const auto& [key, value] : page.value().records)
      all.emplace(key, decode<letter>(value).value());
    return all;
  };
  const auto cancellations = letters(cancellation_prefix);
  std::set<std::string> keys;
  for (const auto& task : letters(task_prefix))
    if (!task.second.is_cancelled && std::ranges::none_of(cancellations, [&](const auto& each) {
          return each.second.waiter.flow != 0 && each.second.waiter == task.second.waiter;
        }))
      keys.insert(task.first);
  return keys;
}

std::string contradiction_in_indexes(const decltype(durable::record_page::records)& records) {
  using namespace durable;
  static const auto all_kinds = lab_kinds(0);
  record_changes stored;
  record_changes wanted;
  for (const auto& [key, value] : records) {
    if (key.front() == index_prefix)
      stored[key] = value;
    const auto* const of = key.front() == actor_prefix ? find_kind(all_kinds, actor_with(key).kind) : nullptr;
    if (of == nullptr || of->indexes.empty())
      continue;
    auto actor = decode<state_record>(value).value();
    actor.indexed.clear();
    if (!actor.state.empty())
      set_indexed(actor, key, of->indexed(of->make(actor.state, actor.version).get()), wanted);
  }
  return stored == wanted
           ? ""
           : "an index differs from a scan of the states (does its lambda use more than the state?)";
}

bool merge_flow_lists(decltype(durable::record_page::records)& records) {
  using namespace durable;
  const auto is_list = [](const auto& each) { return each.first.front() == flow_list_prefix; };
  std::map<std::string, std::string> lists;
  std::ranges::copy_if(records, std::inserter(lists, lists.end()), is_list);
  std::erase_if(records, is_list);
  for (auto& [key, value] : records) {
    auto actor = key.front() == actor_prefix ? decode<state_record>(value).value() : state_record{};
    if (!actor.has_flow_list)
      continue;
    if (const auto list = lists.extract(flow_list_key(key)); !list || !add_flow_list(actor, list.mapped()))
      return false;
    value = encode(actor);
  }
  return lists.empty();
}

std::string contradiction_in_flows(const decltype(durable::record_page::records)& records) {
  using namespace durable;
  std::set<std::string> stored;
  std::set<std::string> wanted;
  head_record head;
  head_record counted;
  for (const auto& [key, value] : records) {
    if (key.front() == head_prefix)
      head = decode<head_record>(value).value();
    if (key.front() == actor_prefix)
      for (const auto actor = decode<state_record>(value).value(); const auto& [id, mode] : actor.flows)
        wanted.insert(flow_key(actor_with(key), id));
    if (key.front() != flow_prefix || serial_in(*stored.insert(key).first) != 0)
      continue;
    const auto flow = decode<flow_record>(value).value();
    ++counted.flows;
    counted.stuck_flows += flow.is_stuck() ? 1U : 0U;
    for (auto turn = flow.first_turn; turn < flow.end_turn && !flow.has_short_journal(); ++turn)
      wanted.insert(flow_key(flow.start.to, flow.id, turn));
  }
  return stored == wanted && head.flows == counted.flows && head.stuck_flows == counted.stuck_flows
           ? ""
           : "the records of flows contradict each other";
}

} // namespace troupe::lab
