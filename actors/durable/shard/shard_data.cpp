// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/shard/shard_data.hpp"

#include "actors/durable/api/limits.hpp"
#include "messages/types/assert.hpp"

namespace troupe::durable {
namespace {

/// The limit applies to states and to recorded answers separately.
constexpr std::size_t cached_bytes_max = 2U << 20U;
/// Enough for one record for each calling process. Idempotency keys rarely come again, so more would be
/// wasted.
constexpr std::size_t cached_answers_max = 32;
/// A large send_to_all() reaches all shards. With the usual window of the outbox, each of their commits would
/// only have one or two of its messages.
constexpr std::size_t fan_out_window_factor = 8;

letter_queue::filter or_paused(const letter_queue::filter& is_left_alone, const mailboxes& of) {
  return [is_left_alone, list = of.shared_list()](const letter& stored) {
    // The task of a paused actor has to give its place back.
    return (covers(list->paused, stored.to) && !stored.has_place && !aborts_flow(stored)) ||
           (is_left_alone && is_left_alone(stored));
  };
}

letter_queue::filter or_blocked(const letter_queue::filter& is_left_alone, const mailboxes& of) {
  return [is_left_alone, blocked = of.blocked()](const letter& timer) {
    return covers(*blocked, timer.to) || is_left_alone(timer);
  };
}

/// Enters the change in the head and in the actor's record. Returns whether that record has changed.
bool list_flow(const flow_change& change, head_record& head, state_record& actor) {
  const auto& [record, mode, is_new, was_stuck, answers] = change;
  const bool has_ended = record.has_ended();
  head.flows += is_new ? 1U : 0U;
  head.flows -= has_ended && head.flows > 0 ? 1U : 0U;
  head.stuck_flows =
    std::min(head.flows, head.stuck_flows + (record.is_stuck() ? 1U : 0U) - (was_stuck ? 1U : 0U));
  if (has_ended)
    actor.flow_origins.erase(record.id);
  else if (const auto origin = is_new ? origin_of(record.start) : 0; origin != 0)
    actor.flow_origins[record.id] = origin;
  const bool has_changed = has_ended ? actor.flows.erase(record.id) > 0
                                     : std::exchange(actor.flows[record.id], mode) != mode || is_new;
  if (has_changed)
    note_changed_flow(actor, record.id);
  return has_changed;
}

std::uint64_t time_after(const shard_clock& clock, duration span) {
  return clock.time_ms() + static_cast<std::uint64_t>(span / std::chrono::milliseconds{1});
}

} // namespace

bool lists_timer(const state_record& actor, const std::string& key, const letter& timer) {
  const auto known = actor.timers.find(timer.tag);
  return known != actor.timers.end() && known->second.serial == serial_in(key);
}

shard_data::shard_data(const letter_queue::filter& is_left_alone, const shard_clock& clock,
                       std::span<const kind> kinds, std::uint64_t term_seed)
  : next_{.loads = {std::string{head_prefix}, std::string{mailboxes_prefix}}},
    agenda_(std::string{agenda_prefix}, or_blocked(or_paused(is_left_alone, mailboxes_), mailboxes_)),
    tasks_(or_paused(is_left_alone, mailboxes_), is_left_alone), entries_(term_seed), filler_(kinds, next_),
    clock_(clock) {}

// ---- the store

bool shard_data::has_job() const {
  if (is_head_damaged_)
    return false;
  return outbox_.wants_refill() || agenda_.wants_refill() || tasks_.has_job() || !next_.loads.empty() ||
         !next_.commit.changes.empty() || is_head_dirty_ || actors_.has_changes() || answers_.has_changes() ||
         letters_.has_changes() || mailboxes_.has_job() || entries_.has_job() || filler_.has_job() ||
         limits_.has_changes() || is_sweeping();
}

store_job shard_data::take_job() {
  auto& changes = next_.commit.changes;
  if (std::exchange(is_head_dirty_, false)) {
    clock_.save(*head_);
    changes[{head_prefix}] = encode(*head_);
  }
  entries_.add_reads(next_);
  mailboxes_.write(next_);
  actors_.write(changes);
  letters_.write(changes);
  limits_.write(changes);
  outbox_.refill(next_);
  agenda_.refill(next_);
  tasks_.refill(next_);
  filler_.add_reads(next_);
  answers_.write(next_);
  unwritten_bytes_ = 0;
  next_.commit.may_use_reserve = std::exchange(may_use_reserve_, true);
  return std::exchange(next_, {});
}

std::vector<std::string> shard_data::take_result(const job_result& result) {
  std::vector<std::string> damaged;
  for (const auto& [key, value] : result.loaded)
    if (actor_cache::owns(key)) {
      actors_.take_loaded(key, value, next_);
    } else if (answer_cache::owns(key)) {
      answers_.take_loaded(key, value);
    } else if (task_limits::owns(key)) {
      if (!limits_.take_loaded(key, value))
        damaged.push_back(key);
    } else if (key.front() == head_prefix) {
      head_ = value ? decode<head_record>(*value) : head_record{};
      is_head_damaged_ = !head_;
      loaded_serial_ = head_ ? head_->serial : 0;
      clock_.resume(head_.value_or(head_record{}));
    } else if (key.front() == entry_prefix) {
      continue;
    } else if (key.front() == fill_prefix) {
      filler_.take_loaded(key, value);
    } else if (key.front() != mailboxes_prefix) {
      letters_.take_loaded(key, value);
    } else if (!mailboxes_.take_list(value)) {
      give_up(); // Without the list, new messages would overtake the parked ones.
    }
  for (const auto& key : result.left_out)
    if (actor_cache::owns(key))
      actors_.take_left_out(key, next_);
    else if (answer_cache::owns(key))
      answers_.cancel_load(key);
    else if (task_limits::owns(key))
      limits_.cancel_load(key);
    else if (key.front() !=
             entry_prefix) // The head and the list of mailboxes are small, and are loaded first.
      letters_.cancel_load(key);
  std::ranges::move(entries_.take_result(result, next_), std::back_inserter(damaged));
  for (const auto& [from, page] : result.pages)
    if (answer_cache::owns(from))
      is_head_dirty_ |= answers_.take_page(from, page, clock_, *head_, next_);
    else if (from.front() == actor_prefix || from.front() == index_prefix)
      filler_.take_page(page);
    else if (from.front() != entry_prefix && from.front() != garbage_prefix && from.front() != flow_prefix)
      std::ranges::move(from.front() == outbox_prefix   ? outbox_.take_page(from, page, next_)
                        : from.front() == agenda_prefix ? agenda_.take_page(from, page, next_)
                        : from.front() == parked_prefix ? mailboxes_.take_page(from, page, next_)
                                                        : tasks_.take_page(from, page, next_),
                        std::back_inserter(damaged));
  return damaged;
}

void shard_data::limit_memory(std::size_t actors_max) {
  actors_.limit(actors_max, cached_bytes_max);
  answers_.limit(cached_answers_max, kept_answers_max + cached_bytes_max);
  letters_.limit(0, 0);
  limits_.limit_memory();
}

void shard_data::drop_unused(time_point since) {
  actors_.drop_unused(since);
  answers_.drop_unused(since);
  frames_.drop_unused(since);
}

void shard_data::forget_wants() {
  actors_.forget_wants();
  answers_.forget_wants();
  letters_.forget_wants();
  limits_.forget_wants();
}

bool shard_data::wants_enough() const {
  return std::max(actors_.wanted_bytes(), letters_.wanted_bytes()) >= cached_bytes_max ||
         answers_.wanted_bytes() >= kept_answers_max + cached_bytes_max;
}

void shard_data::set_blocked(std::set<actor_name> names) {
  if (names == *mailboxes_.blocked())
    return;
  mailboxes_.set_blocked(std::move(names));
  agenda_.reload();
}

void shard_data::end_waits() {
  mailboxes_.end_waits();
  agenda_.reload();
  tasks_.reload();
}

// ---- changing

head_record& shard_data::change_head() {
  TROUPE_ASSERT(head_);
  is_head_dirty_ = true;
  return *head_;
}

void shard_data::apply(actor_entry& entry, turn_job& ended) {
  const auto& key = ended.actor_key;
  auto& result = *ended.result;
  auto& actor = entry.record;
  if (result.state) {
    // A job writes each state once, however many turns have changed it.
    unwritten_bytes_ += entry.is_dirty ? 0 : result.state->size();
    actor.state = *std::move(result.state);
    actor.version = ended.of->version;
    set_indexed(actor, key, std::move(result.indexed), next_.commit.changes);
    actors_.mark_changed(key, entry);
  }
  for (auto& [name, change] : result.collections)
    change_collection(key, entry, name, std::move(change));
  if (ended.flows)
    change_flows(key, entry, *ended.flows);
  if (ended.handler == ended.of->next_page && result.orders.size() >= turn_letters_max)
    outbox_.scale_window(fan_out_window_factor);
  for (auto& order : result.orders) {
    order.trace = order.trace.valid() ? order.trace : ended.trace;
    // The turn has counted by the wall clock, but timers and tasks are due by the shard's time.
    if (order.role >= letter_role::timer)
      order.time_ms += ended.lead_ms;
    if (order.role == letter_role::forget) {
      forget_timers(key, entry, true);
    } else if (order.role == letter_role::dead_letter) {
      add_dead_letter(decode<letter>(order.body).value(), std::move(order.reason));
    } else if (order.role == letter_role::timer || order.role == letter_role::cancel_timer) {
      actors_.mark_changed(key, entry);
      cancel_timer(actor, order.tag);
      if (order.role == letter_role::timer)
        set_timer(actor, std::move(order));
    } else if (order.role != letter_role::cancel_task) {
      send(std::move(order));
    } else if (head_->tasks > 0) {
      tasks_.cancel(next_serial(), std::move(order), next_);
    }
  }
}

void shard_data::change_collection(const std::string& key, actor_entry& entry, const std::string& name,
                                   collection_change change) {
  for (const auto& [written, value] : change.entries)
    unwritten_bytes_ += sizeof(record_changes::value_type) + written.size() + (value ? value->size() : 0);
  if (!entries_.apply(
        entry.record.collections, name, std::move(change), [this] { return next_serial(); }, next_))
    return;
  actors_.mark_changed(key, entry);
  if (changed_logs_.empty() || changed_logs_.back() != key)
    changed_logs_.push_back(key);
}

void shard_data::change_flows(const std::string& key, actor_entry& entry, flow_work& done) {
  for (auto& [written, value] : done.records) {
    unwritten_bytes_ += written.size() + (value ? value->size() : 0);
    next_.commit.changes[written] = std::move(value);
  }
  for (const auto& change : done.changes)
    if (list_flow(change, change_head(), entry.record))
      actors_.mark_changed(key, entry);
}

void shard_data::stop_flow(const std::string& key, actor_entry& entry, std::uint64_t id, flow_mode mode) {
  const auto open = entry.record.flows.find(id);
  if (open == entry.record.flows.end())
    return;
  open->second = mode;
  if (mode == flow_mode::deleted && head_->tasks > 0) // A try could otherwise begin before the timer fires.
    tasks_.cancel(
      next_serial(),
      {.role = letter_role::cancel_task, .to = actor_with(key), .time_ms = clock_.time_ms(), .waiter = {id}},
      next_);
  auto timer = flow_timer(actor_with(key), {id, mode == flow_mode::deleted ? abort_flow : continue_flow},
                          clock_.time_ms());
  remove_timer(key, entry, timer.tag);
  set_timer(entry.record, std::move(timer));
}

void shard_data::keep_story(const flow_record& answered, duration kept_for) {
  const auto& story = ended_flows_.emplace_back(answered.id, encode(answered)).second;
  unwritten_bytes_ += story.size();
  answers_.put_story(story_key(answered.start.to, answered.id), story, time_after(clock_, kept_for), clock_,
                     change_head());
}

void shard_data::keep_result(const flow_record& answered, duration kept_for) {
  if (answered.answers_key.empty())
    return;
  auto& by_key = answers_.overwrite(answered.answers_key);
  by_key.record.fingerprint = answered.fingerprint;
  by_key.record.is_counted_key = true; // The head has counted the key since the flow began.
  keep_answer(answered.answers_key, by_key, std::nullopt, answered.outcome.value(), kept_for);
}

void shard_data::send(letter order) {
  unwritten_bytes_ += order.body.size();
  const auto serial = next_serial();
  if (order.role == letter_role::task) {
    ++head_->tasks;
    order.has_place = order.is_cancelled = false; // A dead letter may be sent again.
    order.deadline_ms = order.limit_ms == 0 ? 0 : order.time_ms + order.limit_ms;
    tasks_.put(serial, std::move(order), next_);
  } else {
    ++head_->messages;
    order.time_ms = is_about_place(order) ? clock_.wall_ms() : order.time_ms;
    outbox_.put(serial_key(outbox_prefix, serial), std::move(order), next_);
  }
}

std::string shard_data::park(const letter& message, bool for_kind) {
  unwritten_bytes_ += sizeof message + message.body.size();
  return mailboxes_.put(message, next_serial(), for_kind, next_);
}

void shard_data::parked_handled(const std::string& key) {
  mailboxes_.erase(key, next_);
  letters_.note_erased(key);
  change_head(); // A snapshot relies on a changed head whenever a message is handled.
}

void shard_data::set_paused(const actor_name& name, bool is_paused) {
  mailboxes_.set_paused(name, is_paused);
  agenda_.reload();
  tasks_.reload();
}

void shard_data::remove_timer(const std::string& key, actor_entry& entry, const std::string& name) {
  cancel_timer(entry.record, name);
  actors_.mark_changed(key, entry);
}

void shard_data::restart_timer(actor_entry& entry, letter timer) {
  actors_.mark_changed(actor_key(timer.to), entry);
  set_timer(entry.record, std::move(timer));
}

void shard_data::forget_timers(const std::string& key, actor_entry& entry, bool spares_fan_outs) {
  auto& actor = entry.record;
  for (auto next = actor.timers.begin(); next != actor.timers.end();)
    if (const auto& name = next++->first;
        (actor.flows.empty() || !is_flow_timer(name)) && (!spares_fan_outs || name != next_page_table))
      cancel_timer(actor, name);
  actors_.mark_changed(key, entry);
}

void shard_data::forget(const std::string& key, actor_entry& entry) {
  auto& actor = entry.record;
  forget_timers(key, entry, false);
  while (!actor.collections.empty())
    change_collection(key, entry, std::string{actor.collections.begin()->first}, {});
  set_indexed(actor, key, {}, next_.commit.changes);
  if (entry.is_damaged) {
    filler_.purge(actor_with(key).kind, next_);
    next_.commit.changes[flow_list_key(key)] = std::nullopt;
  }
  actor.state.clear();
  actor.object = nullptr;
  entry.is_damaged = false;
  actors_.mark_changed(key, entry);
}

void shard_data::set_timer(loaded_actor& actor, letter timer) {
  unwritten_bytes_ += timer.body.size();
  const auto serial = next_serial();
  actor.timers[timer.tag] = {timer.time_ms, serial};
  note_changed_timer(actor, timer.tag);
  const auto key = timed_key(agenda_prefix, timer.time_ms, serial);
  agenda_.put(key, std::move(timer), next_);
}

void shard_data::cancel_timer(loaded_actor& actor, const std::string& name) {
  note_changed_timer(actor, name);
  if (const auto timer = actor.timers.extract(name))
    agenda_.erase(timed_key(agenda_prefix, timer.mapped().due_ms, timer.mapped().serial), next_);
}

void shard_data::timer_fired(const std::string& key, const letter& timer, actor_entry& entry,
                             bool may_repeat) {
  agenda_.erase(key, next_);
  if (!lists_timer(entry.record, key, timer))
    return;
  entry.record.timers.erase(timer.tag);
  note_changed_timer(entry.record, timer.tag);
  actors_.mark_changed(actor_key(timer.to), entry);
  if (timer.period_ms == 0 || !may_repeat)
    return;
  const auto now_ms = clock_.time_ms();
  auto again = timer;
  // Periods that were missed are skipped. Otherwise the timer would fire in a burst after an outage.
  again.time_ms += ((now_ms - std::min(now_ms, timer.time_ms)) / timer.period_ms + 1) * timer.period_ms;
  again.trace = {}; // Otherwise the trace of the turn that set the timer would never end.
  set_timer(entry.record, std::move(again));
}

void shard_data::keep_answer(const std::string& key, answers_entry& entry,
                             std::optional<std::uint64_t> number, const call_outcome& outcome,
                             duration kept_for) {
  auto& kept = entry.record;
  const auto expires_ms = time_after(clock_, kept_for);
  if (!number) {
    kept.answers.clear();
    auto& head = change_head();
    head.sweep_at_ms = head.keys == 0 ? expires_ms : std::min(head.sweep_at_ms, expires_ms);
    head.keys += std::exchange(kept.is_counted_key, true) ? 0U : 1U;
  } else if (kept.empty()) {
    // A session has one expiry in the agenda, which expiry_reached() puts off. Moving it with every answer
    // would cost each call two more changes.
    plan_expiry(key, expires_ms);
  }
  unwritten_bytes_ += outcome ? outcome->size() : outcome.error().text.size();
  answers_.add(key, entry, number.value_or(0), outcome, expires_ms, clock_);
}

void shard_data::plan_expiry(const std::string& key, std::uint64_t at_ms) {
  agenda_.put(timed_key(agenda_prefix, at_ms, next_serial()),
              {.role = letter_role::expiry, .tag = key, .time_ms = at_ms}, next_);
}

void shard_data::expiry_reached(const std::string& key, const letter& expiry, answers_entry& entry) {
  agenda_.erase(key, next_);
  if (entry.record.is_counted_key) // A key of the release 0.3.0 has expired, and was then used again.
    return;
  // An answer was added since this expiry was planned, or some of the time has not been observed.
  if (const auto at_ms = clock_.expiry_of(entry.record); !entry.record.empty() && at_ms > clock_.time_ms())
    return plan_expiry(expiry.tag, at_ms);
  entry.record = {};
  entry.is_damaged = false;
  answers_.mark_changed(expiry.tag, entry);
}

void shard_data::add_dead_letter(letter dead, std::string reason) {
  unwritten_bytes_ += dead.body.size();
  dead.reason = std::move(reason);
  dead.time_ms = clock_.wall_ms();
  next_.commit.changes[serial_key(dead_prefix, next_serial())] = encode(dead);
  ++head_->dead_letters;
}

void shard_data::erase_dead(const std::string& key, letter_entry& entry) {
  entry.record = {};
  entry.is_damaged = false;
  letters_.mark_changed(key, entry);
  --change_head().dead_letters;
}

void shard_data::message_received(const std::string& key) {
  // A message that the shard has sent to itself may be handled before it was ever written.
  next_.commit.changes.erase(key) > 0 ? outbox_.skip(key) : outbox_.erase(key, next_);
  if (--change_head().messages == 0)
    outbox_.scale_window(1);
}

// ---- tasks

void shard_data::erase_task(const std::string& key, const letter& work) {
  tasks_.erase(key, work, next_);
  letters_.note_erased(key);
  --change_head().tasks;
  head_->held_tasks -= work.time_ms == held_until_ms ? 1U : 0U;
}

void shard_data::task_ended(const std::string& key, const letter& work) {
  if (work.has_place)
    send(to_limit(place_freed_table, work.to, work.at_once, serial_in(key)));
  erase_task(key, work);
}

void shard_data::replace_task(const std::string& key, const letter& work, letter changed) {
  unwritten_bytes_ += changed.body.size();
  changed.has_place ? erase_task(key, work) : task_ended(key, work);
  ++head_->tasks;
  head_->held_tasks += changed.time_ms == held_until_ms ? 1U : 0U;
  // The cache may know the key as one that has no record.
  if (const auto own = timed_key(task_prefix, changed.time_ms, serial_in(key));
      letters_.entries().contains(own))
    static_cast<letter&>(letters_.overwrite(own).record) = changed;
  tasks_.put(serial_in(key), std::move(changed), next_);
}

} // namespace troupe::durable
