// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/api/test_bed.hpp"
#include "actors/durable/flows/flow_turns.hpp"

#include "actors/durable/collections/stored_entries.hpp"
#include "actors/durable/shard/turn_runner.hpp"

#include <algorithm>

namespace troupe::durable {
namespace {

/// 2026-01-01, so that a test sees the same times in each run.
constexpr std::uint64_t test_start_ms = 1'767'225'600'000;

} // namespace

test_bed::test_bed(kind of, std::string key)
  : self{std::string{of.name}, std::move(key)}, now_ms(test_start_ms), of_(std::move(of)),
    entries_(std::make_shared<stored_entries>()) {}

void* test_bed::object() {
  if (!object_)
    object_ = of_.make({}, of_.version);
  return object_.get();
}

turn_entries::entry_list test_bed::entries(std::string_view collection) const {
  if (of_.collection_named(collection) == nullptr)
    throw std::logic_error{"the kind keeps no collection " + std::string{collection}};
  const auto reader = entries_->reader_for(collections_);
  turn_entries::entry_list all;
  if (const auto record = reader->record_of(collection); record.space != 0)
    for (const auto& each : reader->scan(entries_of(record)).entries)
      all.emplace_back(key_in_space(each.key), decode_entry(*each.value).value().body);
  return all;
}

void test_bed::store(const std::string& collection, collection_change change) {
  store_job unsent;
  entries_->apply(collections_, collection, std::move(change), [this] { return ++serial_; }, unsent);
}

std::string test_bed::handle(letter message) {
  auto answer = run(std::move(message));
  while (!next_pages_.empty())
    for (auto& page : std::exchange(next_pages_, {}))
      run(std::move(page));
  return answer;
}

std::string test_bed::run(letter message) {
  message.to = self;
  message.by = message.from.kind.empty() && message.table != flow_table ? by : nullptr;
  if (!of_.admits(message))
    throw refused{forbidden_text};
  const auto* const handler = of_.handler_for(message.answers_flow() ? flow_table : message.table);
  turn_job job{std::make_shared<const letter>(std::move(message)), &of_, handler};
  job.version = of_.version;
  job.wall_ms = now_ms;
  job.entries = entries_->reader_for(collections_);
  job.rng = random_stream{rng_.next()};
  // A stored actor runs on a copy, so that an exception leaves this one as it is.
  if (const auto* const before = object(); of_.is_stored())
    job.state = of_.has_blank_state != nullptr && of_.has_blank_state(before) ? "" : of_.save(before);
  else
    job.object = object_;
  add_flows(job);
  run_turn({}, job, around);
  for (auto& line : job.lines)
    log.push_back(std::move(line.text));
  state_record listed;
  for (const auto& [name, timer] : timers)
    listed.timers[name] = {};
  const auto checked =
    job.result.and_then([&](const turn_result& result) { return check_timer_count(listed, result.orders); });
  if (!checked && checked.error().code == call_errc::refused)
    throw refused_by(checked.error().stored());
  if (!checked)
    throw std::runtime_error{checked.error().text};

  auto& result = *job.result;
  if (result.state)
    object_ = of_.make(*result.state, of_.version);
  else if (!of_.is_stored())
    object_ = job.object;
  for (auto& [name, change] : result.collections)
    store(name, std::move(change));
  std::vector<letter> cancelled;
  for (auto& order : result.orders)
    if (order.role == letter_role::cancel_task)
      std::erase_if(tasks, [&](const letter& work) {
        const bool is_named = work.tag == order.tag && work.waiter == order.waiter;
        if (is_named)
          cancelled.push_back(work);
        return is_named;
      });
    else
      apply(std::move(order));
  if (job.flows)
    store_flows(job);
  for (const auto& work : cancelled)
    if (work.waiter.flow != 0 && work.failures == 0)
      end_task(work, refusal_table, "it was cancelled before it began");
    else
      end_task(work, uncertain_table, "it was cancelled (the task may have happened)");
  return std::move(result.answer);
}

void test_bed::apply(letter order) {
  if (order.role == letter_role::forget) {
    std::erase_if(timers, [](const auto& each) { return each.second.table != flow_table; });
  } else if (order.role == letter_role::dead_letter) { // The log has it.
    return;
  } else if (order.table == next_page_table) {
    next_pages_.push_back(std::move(order));
  } else if (order.role == letter_role::cancel_timer || waits_for_other_build(order, of_.build)) {
    timers.erase(order.tag);
  } else if (order.role == letter_role::timer) {
    const auto name = order.tag;
    timers.insert_or_assign(name, std::move(order));
  } else {
    order.deadline_ms = order.limit_ms == 0 ? UINT64_MAX : now_ms + order.limit_ms;
    (order.role == letter_role::task ? tasks : sent).push_back(std::move(order));
  }
}

void test_bed::pass(std::chrono::milliseconds time) {
  const auto until_ms = now_ms + static_cast<std::uint64_t>(std::max<std::int64_t>(time.count(), 0));
  for (;;) {
    const auto timer =
      std::ranges::min_element(timers, {}, [](const auto& each) { return each.second.time_ms; });
    const auto late = std::ranges::min_element(tasks, {}, &letter::deadline_ms);
    const auto timer_ms = timer == timers.end() ? UINT64_MAX : timer->second.time_ms;
    const auto next_ms = std::min(timer_ms, late == tasks.end() ? UINT64_MAX : late->deadline_ms);
    now_ms = std::min(next_ms, until_ms);
    if (next_ms > until_ms)
      return;
    if (next_ms == timer_ms) {
      auto due = timer->second;
      timer->second.time_ms += due.period_ms;
      if (due.period_ms == 0)
        timers.erase(timer);
      handle(std::move(due));
    } else {
      const auto work = *late; // NOLINT(performance-unnecessary-copy-*): the next line erases it
      tasks.erase(late);
      end_task(work, uncertain_table,
               "its time limit of " + std::to_string(work.limit_ms) +
                 " ms is over (the task may have happened)");
    }
  }
}

void test_bed::run_tasks() {
  const task_control control{.log = [this](log_line line) { log.push_back(std::move(line.text)); }};
  for (const auto waiting = tasks; const auto& work : waiting) {
    // The result of an earlier task may have made the actor cancel this one.
    const auto place = std::ranges::find(tasks, work.task_id, &letter::task_id);
    if (place == tasks.end() || work.table == query_table)
      continue;
    const auto& runner = *of_.runner_for(work.table);
    call_outcome result;
    try {
      task current{work, random_stream{rng_.next()}, around, &control};
      result = (runner.stand_in != nullptr ? runner.stand_in : runner.run)(work.body, current);
    } catch (...) {
      result = unexpected(error_of_exception());
    }
    const bool has_thrown = !result && result.error().code != call_errc::refused;
    if (has_thrown && ++place->failures != work.tries_max)
      continue;
    tasks.erase(place);
    if (result)
      end_task(work, runner.result_table, *result);
    else
      end_task(work, has_thrown || result.error().is_uncertain ? uncertain_table : refusal_table,
               result.error().stored());
  }
}

void test_bed::end_task(const letter& work, std::string_view table, std::string body) {
  if (table == uncertain_table && work.waiter.flow == 0)
    table = refusal_table;
  if (work.waiter.flow != 0 || of_.handler_for(table) != nullptr)
    handle({.table = std::string{table},
            .body = std::move(body),
            .tag = work.tag,
            .from = self,
            .is_answer = true,
            .waiter = work.waiter});
}

// ---- flows

std::uint64_t test_bed::begin_flow(letter message) {
  const auto id = flows.size() + 1;
  handle(std::move(message));
  return id;
}

void test_bed::add_flows(turn_job& job) const {
  job.flows = flow_work::of({.flows = open_}, job);
  if (!job.flows)
    return;
  if (job.handler->begin_flow != nullptr)
    job.flows->id = flows.size() + 1;
  const auto all = range_of({flow_prefix}, 0);
  job.entries->keep({all.from, all.until});
  for (const auto& [key, value] : journals_)
    job.entries->keep({key, key + '\0', std::make_shared<const std::string>(value.value())});
  job.entries->end_miss(false);
}

void test_bed::store_flows(const turn_job& ended) {
  for (const auto& [key, value] : ended.flows->records)
    value ? void(journals_[key] = value) : void(journals_.erase(key));
  for (const auto& change : ended.flows->changes) {
    const auto& record = flows[change.record.id] = change.record;
    record.has_ended() ? void(open_.erase(record.id)) : void(open_[record.id] = change.mode);
  }
  for (const auto& change : ended.flows->changes)
    if (change.record.is_stuck())
      throw std::runtime_error{change.record.text() + " is stuck: " + change.record.trouble};
}

void test_bed::end_step(std::string_view asked, std::string_view table, std::string body) {
  for (auto* const letters : {&sent, &tasks})
    for (auto& each : *letters)
      if (each.table == asked && open_.contains(each.waiter.flow) && !std::exchange(each.is_answered, true)) {
        // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): the next line erases the original.
        const auto ended = each;
        std::erase_if(tasks, std::mem_fn(&letter::is_answered));
        return end_task(ended, table, std::move(body));
      }
  throw std::logic_error{"no flow has an open step with " + std::string{asked}};
}

const std::string& test_bed::result_of(std::uint64_t flow) const {
  const auto& record = flows.at(flow);
  if (!record.outcome)
    throw std::logic_error{"the flow has not ended: " + record.trouble + record.waits_for};
  if (!*record.outcome)
    throw refused_by(record.outcome->error().stored());
  return **record.outcome;
}

} // namespace troupe::durable
