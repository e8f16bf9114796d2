// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/shard/shard.hpp"

#include "actors/durable/api/limits.hpp"
#include "actors/durable/store/bookmarks.hpp"
#include "messages/codec/hex.hpp"

#include <fmt/format.h>

namespace troupe::durable {
namespace {

constexpr duration full_disk_pause = std::chrono::seconds{1};
/// Timers are due by the shard's time, but the alarm runs on the steady clock. A longer sleep would miss a
/// step of the wall clock.
constexpr duration alarm_max = std::chrono::seconds{10};
/// Turns that follow each other share a job, but only so many, and only for so long. Otherwise the first
/// answer would wait for a shard that never runs out of work.
constexpr std::size_t batch_turns_max = 16;
constexpr duration batch_time_max = std::chrono::milliseconds{1};
/// The next process only knows of the time that has been committed. Without this, an idle shard that is
/// restarted often would never see its kept answers grow old.
constexpr duration clock_saved_every = std::chrono::minutes{10};
/// While the shard's time is ahead of the wall clock, a restart delays timers by all that is not committed.
constexpr duration lead_saved_every = std::chrono::seconds{2};
constexpr duration clock_read_every = std::chrono::microseconds{50};
constexpr duration backlog_reported_every = std::chrono::minutes{1};
/// More sweeps would read each idempotency key more often, and fewer would keep expired ones for longer.
constexpr int sweeps_per_key = 8;
constexpr timer_id alarm_timer{1};

} // namespace

shard::shard(shard_options options, const std::vector<kind>& kinds, wall_clock wall_ms, random_stream rng)
  : options_(options), kinds_(&kinds), wall_ms_(std::move(wall_ms)), terms_(rng.split("terms")),
    dispatcher_(kinds, options.keys_kept, rng, options.flow_history), data_(new_data({})),
    suspects_(options.id, options.session), turns_(options.id), tasks_(options.id),
    shipper_(options.id, options.shards), evictions_(rng.split("evictions")) {}

/// A program that lacks a kind may do so by mistake, so the kind's timers and tasks wait for one that has it.
/// The timer of a stuck flow likewise waits for another build.
shard_data shard::new_data(const shard_clock& clock) const {
  const auto needs_other_program = [kinds = kinds_](const letter& stored) {
    const auto* const of = find_kind(*kinds, stored.to.kind);
    return of == nullptr ? stored.role != letter_role::expiry : waits_for_other_build(stored, of->build);
  };
  return shard_data{needs_other_program, clock, *kinds_, term_seed_};
}

shard_moment shard::at(time_point now) {
  // A turn would otherwise read the wall clock several times, although it only counts milliseconds.
  if (now - clock_read_at_ >= clock_read_every) {
    clock_read_at_ = now;
    data_.advance_clock(now, wall_ms_());
  }
  return {
    data_, dispatcher_, out_, suspects_, tasks_, now, is_serving(), now < lease_until_, now < full_until_};
}

// ---- leases

void shard::handle(const lease_granted& granted, time_point now) {
  // A gap in the epochs means that another worker may have had the shard. Actors without a stored state would
  // then come back with an outdated memory.
  const bool has_moved = granted.epoch != last_epoch_ + 1;
  term_seed_ = terms_.next();
  drop_records(false, false);
  if (has_moved) {
    dispatcher_.drop_memory_actors(time_point::max());
    turns_.abandon_dropped();
  }
  epoch_ = last_epoch_ = granted.epoch;
  lease_until_ = granted.until;
  suspects_.begin(granted, wall_ms_());
  flush(now);
}

void shard::handle(const lease_renewed& renewed, time_point now) {
  if (renewed.epoch == 0) {
    drop_records(false, true);
    dispatcher_.drop_memory_actors(time_point::max());
  } else if (renewed.epoch == epoch_) {
    lease_until_ = renewed.until;
  }
  // Renewals come regularly even to an idle shard, so they also serve as the timer for its housekeeping.
  turns_.watch(at(now));
  suspects_.watch(at(now));
  tasks_.watch(at(now));
  watches_.end_old(at(now));
  flow_watches_.end_old(at(now));
  data_.watch_fill();
  look_after_records(now);
  report_backlog(now);
  flush(now);
}

void shard::look_after_records(time_point now) {
  if (now - swept_at_ >= options_.idle / 4) {
    swept_at_ = now;
    data_.drop_unused(now - options_.idle);
    dispatcher_.drop_memory_actors(now - options_.idle);
  }
  data_.frames().shrink(now);
  clock_saved_at_ = clock_saved_at_.value_or(now);
  if (!is_serving())
    return;
  sweep_if_due();
  const auto& agenda = data_.agenda().window();
  const auto is_timer = [](const auto& each) { return each.second->role == letter_role::timer; };
  const bool needs_lead =
    data_.clock().lead_ms() > 0 && (data_.head()->tasks > 0 || std::ranges::any_of(agenda, is_timer));
  if (const auto unsaved = now - *clock_saved_at_;
      needs_lead ? unsaved >= lead_saved_every
                 : unsaved >= clock_saved_every &&
                     (!agenda.empty() || data_.head()->keys > 0 || data_.head()->story_sweep_at_ms != 0)) {
    clock_saved_at_ = now;
    data_.change_head();
  }
}

/// Each shard waits for another share of the pause, or all would sweep at the same time.
void shard::sweep_if_due() {
  const auto pause = std::chrono::milliseconds{options_.keys_kept} / sweeps_per_key;
  const auto offset_of = [this](std::chrono::milliseconds whole) {
    return static_cast<std::uint64_t>(whole.count()) * options_.id / options_.shards;
  };
  if (const auto& head = *data_.head();
      head.keys > 0 && may_sweep_ && !data_.is_sweeping() &&
      (data_.clock().time_ms() >= head.sweep_at_ms + offset_of(pause) || data_.wants_key_filter()))
    data_.begin_sweep(pause);
  const auto story_pause =
    std::chrono::milliseconds{std::max(options_.keys_kept, options_.flow_history)} / sweeps_per_key;
  if (const auto due_ms = data_.head()->story_sweep_at_ms;
      due_ms != 0 && may_sweep_ && !data_.is_sweeping() &&
      data_.clock().time_ms() >= due_ms + offset_of(story_pause))
    data_.begin_story_sweep(story_pause);
}

/// Names the actor that most of the waiting messages are for. Nothing else would tell an operator why the
/// store grows, or why calls are refused.
void shard::report_backlog(time_point now) {
  if (!is_serving() || now < backlog_quiet_until_)
    return;
  const auto report = [&](std::uint64_t count, const std::string& receiver) {
    backlog_quiet_until_ = now + backlog_reported_every;
    out_.emit(note{note::level::warn, fmt::format("{} messages wait, most of them for {}", count, receiver)});
  };
  for (const auto& [owner, mailbox] : data_.parked().list().by_owner)
    if (mailbox.messages >= backlog_max)
      report(mailbox.messages, owner.key.empty() ? "the kind " + owner.kind : text_of(owner));
  if (data_.head()->messages < backlog_max || data_.outbox().window().empty())
    return;
  std::map<actor_name, std::size_t> counts;
  for (const auto& [key, message] : data_.outbox().window())
    ++counts[message->to];
  report(data_.head()->messages,
         text_of(std::ranges::max_element(counts, {}, [](const auto& each) { return each.second; })->first));
}

/// Forgets all that was loaded or changed. Nothing is lost by that: callers repeat their calls, other shards
/// repeat their messages, and timers and tasks are loaded again.
void shard::drop_records(bool is_disk_full, bool has_lost_lease) {
  out_.drop(is_disk_full);
  turns_.reset(dispatcher_, out_, has_lost_lease);
  if (is_disk_full) // No new lease follows, with which the pool would drop the tasks that wait there.
    for (const auto& [key, work] : tasks_.started())
      out_.emit(task_recalled{options_.id, key, false});
  tasks_.reset(is_disk_full);
  suspects_.return_permit(out_);
  dispatcher_.take_notes();
  shipper_.reset();
  watches_.reset(out_);
  flow_watches_.reset(out_);
  data_ = new_data(data_.clock());
  epoch_ = has_lost_lease ? 0 : epoch_;
}

// ---- turns

void shard::handle(std::span<attempt> calls, time_point) {
  for (auto& call : calls)
    if (!call.request->is_unnumbered())
      turns_.add(std::move(call), dispatcher_);
    else if (const auto asks = call.request->asks;
             asks != call_request::action::read_flow && asks != call_request::action::await_flow)
      watches_.add(std::move(call), *kinds_, out_);
    else
      flow_watches_.add(std::move(call));
}

std::optional<turn_job> shard::handle(turn_wanted, time_point now) {
  const auto moment = at(now);
  auto job = data_.filler().has_work() ? data_.filler().begin_evaluation() : turns_.next_turn(moment);
  if (!job && suspects_.waits_for_letter() && moment.is_serving && !moment.is_disk_full)
    tasks_.start_due(moment);
  if (!job && suspects_.waits_for_letter())
    suspects_.return_permit(out_);
  if (!job)
    flush(now);
  else if (batch_turns_ > 0)
    flush_if_batch_is_full(now);
  if (job && batch_turns_++ == 0)
    batch_begun_ = now;
  return job;
}

void shard::handle(turn_job& ended, time_point now) {
  ended.taken = now - ended.begun;
  ended.chore ? data_.filler().end_evaluation(ended) : turns_.end_turn(at(now), ended);
  flush_if_batch_is_full(now);
}

void shard::flush_if_batch_is_full(time_point now) {
  if (batch_turns_ >= batch_turns_max || now - batch_begun_ >= batch_time_max)
    flush(now);
}

// ---- what else arrives

/// A transfer that comes at a bad time is dropped. That is safe, as its sender probes until it gets a
/// receipt.
void shard::handle(const transfer& messages, time_point now) {
  if (!at(now).is_serving || messages.generation != generation_of(epoch_) || !may_move_messages(now))
    return;
  turns_.messages().add(*data_.head(), messages);
  // New messages bring a job with their turns. A job for the receipts alone would only delay that one.
  if (turns_.messages().queue().empty() || messages.letters.empty())
    flush(now);
}

void shard::handle(const receipt& received, time_point now) {
  if (!at(now).is_serving || received.generation != generation_of(epoch_) || !may_move_messages(now))
    return;
  shipper_.handle(data_, received);
  flush(now);
}

void shard::handle(task_ran ran, time_point now) {
  const auto task = tasks_.started().find(ran.key);
  const bool wakes_flow = task != tasks_.started().end() && task->second->waiter.flow != 0;
  tasks_.handle(at(now), std::move(ran));
  // The flow's next turn shares the commit of the result. In a quarantine, the task would then get the blame
  // for a crash of that turn.
  const auto own = wakes_flow && suspects_.is_over(now) ? shipper_.own_messages(data_) : transfer{};
  if (!own.letters.empty())
    turns_.messages().add(*data_.head(), own);
  if (own.letters.empty() || turns_.messages().queue().empty())
    flush(now);
}

void shard::handle(retry_permit_given, time_point) {
  suspects_.permit_given();
}

void shard::handle(process_crashed crash, time_point now) {
  // Longer than the process waits for the shards.
  constexpr duration time_left = std::chrono::seconds{3};
  suspects_.stop_retries(now + time_left);
  if (!at(now).is_serving)
    return;
  const bool was_flow = turns_.halt_flow(at(now), *crash.culprit);
  auto culprit = was_flow ? std::nullopt : turns_.id_of(*crash.culprit);
  culprit = culprit ? culprit : tasks_.id_of(*crash.culprit);
  const bool was_call = !was_flow && turns_.fail_crashed_call(at(now), *crash.culprit);
  const bool was_fill = data_.stop_fill(*crash.culprit);
  if (!culprit && !was_flow && !was_call && !was_fill && data_.head()->suspects.empty() &&
      tasks_.started().empty())
    return;
  suspects_.forgive_tries(data_);
  if (culprit)
    quarantine::record_crash(data_, *culprit);
  // The next process need not try these tasks alone before it gets to the culprit.
  for (const auto& [key, work] : tasks_.started())
    quarantine::clear(data_, {options_.id, serial_in(key)});
  out_.hold(std::move(crash));
  flush(now);
}

void shard::expire(timer_id, time_point now) {
  alarm_.reset();
  turns_.watch(at(now));
  flush(now);
}

void shard::handle(const job_ended& ended, time_point now) {
  if (!out_.waits_for(ended.number))
    return;
  if (ended.result.outcome == commit_outcome::no_space) {
    may_try_reserve_ = !out_.has_tried_reserve();
    drop_records(true, false);
    full_until_ = now + full_disk_pause;
    return flush(now);
  }
  if (ended.result.outcome != commit_outcome::done) {
    // A commit whose outcome is unknown could still be written after the shard has loaded its records again.
    // A new epoch rules that out, because the store then refuses the old commit.
    drop_records(false, true);
    return out_.emit(lease_wanted{options_.id});
  }
  out_.open();
  tasks_.committed(ended.number);
  if (ended.result.is_damaged && data_.is_sweeping()) { // The damage may only concern some keys.
    may_sweep_ = false;
    drop_records(false, false);
    out_.emit(note{note::level::error,
                   "expired idempotency keys and flows cannot be erased, as the store is damaged"});
    return flush(now);
  }
  if (ended.result.is_damaged) {
    drop_records(false, false);
    data_.give_up();
    return out_.emit(note{note::level::error, "the records of this shard are damaged: restore a backup"});
  }
  const bool was_damaged = data_.is_head_damaged();
  const bool had_head = data_.head() != nullptr;
  limit_entries(); // What this job has loaded stays until the next job ends, so that its turns find it.
  for (const auto& key : data_.take_result(ended.result))
    out_.emit(note{note::level::error,
                   (key.front() == garbage_prefix ? "removed entries cannot be erased, as they are damaged: "
                                                  : "a stored message, timer or task is damaged: ") +
                     to_hex(as_bytes(key))});
  if (!had_head) // The head has brought its own time.
    data_.advance_clock(now, wall_ms_());
  if (data_.is_head_damaged() && !was_damaged)
    out_.emit(note{note::level::error, "the head of this shard is damaged: restore a backup"});
  turns_.committed();
  suspects_.committed(out_, ended.number);
  // If the job has loaded records, their turns come first, so that they share the next job. So does the turn
  // for a message from this shard itself, which then need not be written.
  const auto& inbound = turns_.messages().queue();
  const bool has_own_message = !inbound.empty() && inbound.front().id.first == options_.id;
  if ((ended.result.loaded.empty() && !has_own_message) || !has_work())
    flush(now);
  else
    serve_logs_and_indexes(now);
  data_.limit_memory(options_.loaded_max);
}

void shard::limit_entries() {
  constexpr std::size_t few_entries_bytes = 2'048;
  const bool evicts = options_.evicts_at_random && evictions_.below(2) == 0;
  data_.entries().limit_memory(evicts ? evictions_.below(2) * evictions_.below(few_entries_bytes)
                                      : options_.entry_bytes_max);
}

// ---- the next job

void shard::serve_logs_and_indexes(time_point now) {
  watches_.serve(at(now));
  flow_watches_.serve(at(now));
  if (is_serving() && now >= full_until_)
    data_.fill_indexes(now);
  for (auto& line : data_.filler().take_notes())
    out_.emit(std::move(line));
}

/// Sends the next job, with all that waits for it, unless a job is at the store already.
void shard::flush(time_point now) {
  batch_turns_ = 0;
  batch_begun_ = now;
  if (epoch_ == 0 || out_.has_job())
    return set_alarm(now);
  serve_logs_and_indexes(now);
  if (is_serving() && now >= full_until_)
    tasks_.start_due(at(now));
  if (is_serving() && may_move_messages(now)) {
    data_.entries().collect_garbage();
    for (auto& owed : turns_.messages().take_receipts(*data_.head(), options_.id)) {
      owed.generation = generation_of(epoch_);
      if (owed.to == options_.id && !shipper_.awaits_receipt(owed.to))
        shipper_.handle(data_, owed);
      else
        out_.hold(owed);
    }
    for (auto& messages : shipper_.take_transfers(data_, now, !out_.holds_any() && !data_.has_job())) {
      messages.generation = generation_of(epoch_);
      out_.hold(std::move(messages));
    }
  }
  // Log lines wait for the commit, too, or the log could report a dead letter that was never stored.
  for (auto& line : dispatcher_.take_notes())
    out_.hold(std::move(line));
  // Held effects need a job even if nothing has changed, because only the store can confirm the epoch.
  if (out_.holds_any() || data_.has_job()) {
    auto job = data_.take_job();
    job.commit.shard = options_.id;
    job.commit.epoch = epoch_;
    out_.send(std::move(job));
  }
  set_alarm(now);
}

/// Wakes the shard for its next timer, task or probe, and to watch its running turns. What is due already
/// needs no alarm, as it waits for a turn or a job to end.
void shard::set_alarm(time_point now) {
  auto wait = turns_.has_running() ? turn_scheduler::blocked_after : duration::max();
  if (is_serving() && !out_.has_job() && now < full_until_) {
    wait = std::min(wait, full_until_ - now);
  } else if (is_serving() && !out_.has_job()) {
    const auto now_ms = data_.clock().time_ms();
    for (const auto* queue : {&data_.agenda(), &data_.tasks().queue(), &data_.tasks().cancellations()}) {
      const auto& window = queue->window();
      if (window.empty() || window.rbegin()->second->time_ms <= now_ms)
        continue;
      const auto& next = window.begin()->second->time_ms > now_ms
                           ? *window.begin()
                           : *window.lower_bound(serial_key(window.begin()->first.front(), now_ms + 1));
      const std::chrono::milliseconds left{next.second->time_ms - now_ms};
      wait = std::min(wait, left < alarm_max ? duration{left} : alarm_max);
    }
    if (const auto probe_at = shipper_.next_probe())
      wait = std::min(wait, *probe_at - now);
  }
  if (wait == duration::max())
    return;
  if (const auto due = now + std::max<duration>(wait, std::chrono::milliseconds{1});
      !alarm_ || due < *alarm_) {
    alarm_ = due;
    out_.emit(arm{alarm_timer, due - now});
  }
}

// ---- what others may see

shard_status shard::snapshot() const {
  const auto* const head = data_.head();
  const auto loaded = data_.actors().entries().size() + dispatcher_.memory_actors().size();
  if (head == nullptr)
    return {epoch_, loaded};
  const auto messages = head->messages + data_.parked().messages();
  return {epoch_,     loaded,      messages,         head->tasks, head->dead_letters,
          head->keys, head->flows, head->stuck_flows};
}

std::vector<busy_actor> shard::busiest(std::size_t count) const {
  using rank = std::pair<std::uint64_t, std::string_view>;
  const auto rank_of = [](const std::string& key, const shard_data::actor_entry& entry) {
    return entry.record.turns > 0 ? std::optional{rank{entry.record.turns, key}} : std::nullopt;
  };
  auto ranked = data_.actors().entries().rank<rank>(rank_of).largest(count);
  std::ranges::copy(dispatcher_.memory_actors().rank<rank>(rank_of).largest(count),
                    std::back_inserter(ranked));
  std::vector<busy_actor> busy;
  for (const auto& [turns, key] : ranking<rank>{std::move(ranked)}.largest(count))
    busy.push_back({actor_with(key), turns});
  return busy;
}

} // namespace troupe::durable
