// SPDX-License-Identifier: BSD-3-Clause
// The records of one shard, and all the ways in which they change (docs/protocols/durable.md, "Records"). A
// change shows at once to later turns, and is collected for the next job of the store. There is no undo: if a
// job fails, the shard throws this object away and loads the records again. Pure.
#pragma once

#include "actors/durable/collections/stored_entries.hpp"
#include "actors/durable/flows/frame_cache.hpp"
#include "actors/durable/indexes/index_filler.hpp"
#include "actors/durable/shard/actor_cache.hpp"
#include "actors/durable/shard/answer_cache.hpp"
#include "actors/durable/shard/mailboxes.hpp"
#include "actors/durable/shard/stored_tasks.hpp"
#include "actors/durable/shard/task_limits.hpp"
#include "actors/durable/shard/turn_runner.hpp"

namespace troupe::durable {

class shard_data {
public:
  using actor_entry = record_cache<loaded_actor>::entry;
  using answers_entry = record_cache<kept_answers>::entry;
  using letter_entry = record_cache<loaded_letter>::entry;

  /// The first job loads the head and the first letters. The timers and tasks for which `is_left_alone` is
  /// true stay in the store as they are, and so do those of paused actors. `clock` is that of the records
  /// which these replace. The last two are for the index_filler and for stored_entries.
  explicit shard_data(const letter_queue::filter& is_left_alone = nullptr, const shard_clock& clock = {},
                      std::span<const kind> kinds = {}, std::uint64_t term_seed = 0);

  /// Sets the time for all that follows. Does nothing until the head is loaded.
  void advance_clock(time_point now, std::uint64_t wall_ms) {
    if (head_)
      clock_.advance(now, wall_ms);
  }
  const shard_clock& clock() const { return clock_; }

  // ---- the store
  /// Whether there is something to write or to read.
  bool has_job() const;
  store_job take_job();
  /// Takes in what a successful job has read. Returns the keys of damaged letters, for the log.
  std::vector<std::string> take_result(const job_result& result);
  /// The next job has the effects of a handler or a task, so a full disk must refuse it. All other changes
  /// erase or move records, or come from an operator.
  void forbid_reserve() { may_use_reserve_ = false; }
  /// Some of the shard's letters cannot be read, so the shard must neither serve nor load again.
  void give_up() {
    head_.reset();
    is_head_damaged_ = true;
  }
  /// About how many bytes the next job writes.
  std::size_t unwritten_bytes() const { return unwritten_bytes_; }
  /// Unloads the least recently used records until the caches are within their limits.
  void limit_memory(std::size_t actors_max);
  void drop_unused(time_point since);
  /// See record_cache::forget_wants().
  void forget_wants();
  /// Whether the records that are wanted fill the caches. Asking for more would load them beyond their
  /// limits.
  bool wants_enough() const;
  /// Reads the outbox from its start again. The messages for which `is_left_out` is true stay in the store.
  void reload_outbox(letter_queue::filter is_left_out) {
    outbox_ = letter_queue{std::string{outbox_prefix}, std::move(is_left_out)};
  }
  /// Leaves the timers of these actors and kinds in the store. Otherwise they could fill the window of the
  /// agenda, and stall all later timers for as long as a handler is blocked.
  void set_blocked(std::set<actor_name> names);
  // These two and skip_task() keep a letter that the quarantine has put off out of the way.
  void put_off_messages(const actor_name& actor) { mailboxes_.put_off(actor); }
  void skip_timer(const std::string& key) { agenda_.skip(key); }
  /// Brings all such letters back. The quarantine puts those off again that still have to wait.
  void end_waits();
  void begin_sweep(std::chrono::milliseconds pause) { answers_.begin_sweep(pause, *head_); }
  void begin_story_sweep(std::chrono::milliseconds pause) { answers_.begin_story_sweep(pause); }
  bool wants_key_filter() const { return answers_.wants_key_filter(*head_); }
  bool is_sweeping() const { return answers_.is_sweeping(); }
  void fill_indexes(time_point now) {
    if (filler_.advance(actors_, mailboxes_.list().paused, next_, now))
      forbid_reserve();
  }
  bool stop_fill(const letter& culprit) { return filler_.stop_after_crash(culprit, next_); }
  void watch_fill() { filler_.stop_if_stuck(next_); }
  void resume_fill(std::string_view kind_name) { filler_.resume(kind_name, next_); }
  index_filler& filler() { return filler_; }
  const index_filler& filler() const { return filler_; }
  /// Returns the keys of the actors whose logs may have changed since the last call.
  std::vector<std::string> take_changed_logs() { return std::exchange(changed_logs_, {}); }
  frame_cache& frames() { return frames_; }
  /// Returns the id and the encoded record of each flow that has ended since the last call.
  auto take_ended_flows() { return std::exchange(ended_flows_, {}); }

  // See stored_tasks.
  void reload_tasks() { tasks_.reload(); }
  void reload_tasks(letter_queue::filter is_left_out) { tasks_.reload(std::move(is_left_out)); }
  void skip_task(const std::string& key) { tasks_.skip(key); }
  std::vector<stored_tasks::cancelled_task> take_cancelled_tasks() {
    return tasks_.take_cancelled(clock_.time_ms(), next_);
  }

  // ---- reading. A record that is not loaded is returned as null, and the next job loads it.
  /// Returns null until the head is loaded, and for ever if it or the list of mailboxes is damaged.
  const head_record* head() const { return head_ ? &*head_ : nullptr; }
  bool is_head_damaged() const { return is_head_damaged_; }
  actor_entry* actor(const std::string& key, time_point now) { return actors_.find(key, next_, now); }
  answers_entry* answers(const std::string& key, time_point now) { return answers_.find(key, next_, now); }
  letter_entry* letter_at(const std::string& key, time_point now) { return letters_.find(key, next_, now); }
  // A turn pins the records that it needs at its end by raising their `pins`. These two return them.
  actor_entry& unpin_actor(const std::string& key) { return actors_.unpin(key); }
  answers_entry& unpin_answers(const std::string& key) { return answers_.unpin(key); }
  const record_cache<loaded_actor>& actors() const { return actors_; }
  stored_entries& entries() { return entries_; }
  const stored_entries& entries() const { return entries_; }
  const mailboxes& parked() const { return mailboxes_; }
  const letter_queue& outbox() const { return outbox_; }
  const letter_queue& agenda() const { return agenda_; }
  const stored_tasks& tasks() const { return tasks_; }
  /// Whether the letter was stored after these records were loaded, so that no earlier run can have seen it.
  bool is_new(const std::string& key) const { return serial_in(key) > loaded_serial_; }
  bool is_paused(const actor_name& actor) const { return covers(mailboxes_.list().paused, actor); }
  bool is_blocked(const actor_name& actor) const { return covers(*mailboxes_.blocked(), actor); }

  // ---- changing. The head must be loaded, and so must the records that a method is given.
  head_record& change_head();
  /// Stores the state, the entries and the orders of a turn.
  void apply(actor_entry& entry, turn_job& ended);
  /// Stores a message, a question or a task.
  void send(letter order);
  /// Moves a received message into a mailbox, and returns its key there. See mailboxes::put().
  std::string park(const letter& message, bool for_kind);
  void forget(const std::string& key, actor_entry& entry);
  /// Marks a flow as deleted or halted, and wakes it at once. Only a turn can load and change the flow's own
  /// record.
  void stop_flow(const std::string& key, actor_entry& entry, std::uint64_t id, flow_mode mode);
  /// Keeps the record of a flow that has answered, under its id.
  void keep_story(const flow_record& answered, duration kept_for);
  void erase_in_background(key_range records) {
    entries_.drop(std::move(records), [this] { return next_serial(); }, next_);
  }
  /// Keeps the outcome of a flow under its caller's idempotency key, if there is one.
  void keep_result(const flow_record& answered, duration kept_for);
  std::uint64_t next_serial() { return ++change_head().serial; }
  /// A name with an empty key stands for a whole kind.
  void set_paused(const actor_name& name, bool is_paused);
  void remove_timer(const std::string& key, actor_entry& entry, const std::string& name);
  /// Sets a timer again that had stopped. The actor must have no timer of that name.
  void restart_timer(actor_entry& entry, letter timer);
  /// `number` is that of the call in its session, or nullopt if the record is that of an idempotency key.
  void keep_answer(const std::string& key, answers_entry& entry, std::optional<std::uint64_t> number,
                   const call_outcome& outcome, duration kept_for);
  void add_dead_letter(letter dead, std::string reason);
  void erase_dead(const std::string& key, letter_entry& entry);

  // In the next methods, `key` is the key of the letter in its queue.
  void message_received(const std::string& key);
  void parked_handled(const std::string& key);
  /// Erases the timer, and sets it again if it repeats, its actor lists it, and `may_repeat`.
  void timer_fired(const std::string& key, const letter& timer, actor_entry& entry, bool may_repeat);
  void expiry_reached(const std::string& key, const letter& expiry, answers_entry& entry);
  /// Erases the task, and frees its place.
  void task_ended(const std::string& key, const letter& work);
  /// Replaces a task by a changed copy, such as its next try. If the copy lacks the task's place, that is
  /// freed.
  void replace_task(const std::string& key, const letter& work, letter changed);

  // See task_limits.
  bool limit_can_take(const letter& message, time_point now) { return limits_.can_take(message, next_, now); }
  auto limit_takes(const letter& message, time_point now) { return limits_.take(message, next_, now); }

private:
  void forget_timers(const std::string& key, actor_entry& entry, bool spares_fan_outs);
  void erase_task(const std::string& key, const letter& work);
  void change_collection(const std::string& key, actor_entry& entry, const std::string& name,
                         collection_change change);
  void set_timer(loaded_actor& actor, letter timer);
  void cancel_timer(loaded_actor& actor, const std::string& name);
  void plan_expiry(const std::string& key, std::uint64_t at_ms);
  void change_flows(const std::string& key, actor_entry& entry, flow_work& done);

  store_job next_; // The next job, as far as it is known.
  std::size_t unwritten_bytes_ = 0;
  bool may_use_reserve_ = true;
  std::optional<head_record> head_;
  bool is_head_dirty_ = false;
  bool is_head_damaged_ = false;
  actor_cache actors_;
  answer_cache answers_;
  record_cache<loaded_letter> letters_;
  mailboxes mailboxes_; // It comes before the queues, whose filters share its list.
  letter_queue outbox_{std::string{outbox_prefix}};
  letter_queue agenda_; ///< Timers, and the expiries of recorded answers.
  stored_tasks tasks_;
  task_limits limits_;
  std::uint64_t loaded_serial_ = 0;
  stored_entries entries_;
  index_filler filler_;
  std::vector<std::string> changed_logs_;
  frame_cache frames_;
  std::vector<std::pair<std::uint64_t, std::string>> ended_flows_;
  shard_clock clock_;
};

/// Whether the actor lists the timer that has this key in the agenda. A timer that is not listed must be
/// ignored. That happens when a damaged actor is deleted: its timers were unknown then, and stayed in the
/// agenda.
bool lists_timer(const state_record& actor, const std::string& key, const letter& timer);

} // namespace troupe::durable
