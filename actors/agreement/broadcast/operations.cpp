// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/broadcast/operations.hpp"

#include "actors/agreement/group/approval_rules.hpp"
#include "actors/agreement/group/quorum.hpp"

namespace troupe::brb {

operations::operations(const replica_part& shared, ledger& values)
  : replica_part(shared), ledger_(values), issued_(memory_.of(self_).last_locked()), shared_view_(std::make_shared<const membership::view>(view_)),
    resend_after_(options_.operation_resend_first), batch_timer_(out_, [this] { flush(); }),
    resend_timer_(out_, [this] {
      resend_requests({});
      resend_timer_.start(resend_after_ = std::min(2 * resend_after_, options_.resend_max));
    }) {
  // A crash has come between these ids and their locks, so other operations will get the slots.
  for (const auto sequence : memory_.ids.slots_after(issued_))
    journal_.write(memory_.ids.promise_for(sequence, {}));
  on_progress();
  expire_ids();
}

std::uint64_t operations::last_sequence() const {
  return std::max(memory_.of(self_).delivered(), slots_.empty() ? 0 : slots_.rbegin()->first);
}

// ---- commands

void operations::submit(request_id id, std::vector<command> commands, answer_when when) {
  const auto count = commands.size();
  if (count == 0)
    return out_.push(answer{id, {}});
  const auto open = std::make_shared<request>(request{
    id, std::move(commands), when, out_.now(), out_.current().trace, std::vector<std::string>(count), count});
  expire_ids();
  for (std::size_t index = 0; index < count; ++index) {
    const auto& wanted = open->commands[index];
    enqueue({open, index, wanted.id.empty() ? std::nullopt : std::optional{name_of(wanted)}});
  }
}

void operations::enqueue(command_ref one) {
  if (one.name && join_first(one))
    return;
  if (one.name && !memory_.awaits_ids && (lacks_ids() || may_lack_slots()))
    return finish(one, name(brb_errc::ids_lost));
  if (one.name && memory_.ids.size() + queued_ids_.size() >= options_.ids_max)
    return finish(one, name(brb_errc::too_many_ids));
  if (queue_.size() >= commands_max) {
    ++memory_.counters.overloaded;
    return finish(one, name(brb_errc::overloaded));
  }
  if (one.name)
    queued_ids_.try_emplace(one.name->id, queued_id{one.name->command});
  has_unchecked_ids_ = has_unchecked_ids_ || memory_.awaits_ids || !view_.is_member(self_);
  queue_.push_back(std::move(one));
}

/// Returns false if the id is new.
bool operations::join_first(const command_ref& repeat) {
  auto* const queued = queued_ids_.find(repeat.name->id);
  const auto* const known = memory_.ids.find(repeat.name->id);
  if (known == nullptr && queued == nullptr)
    return false;
  // Repeats beyond the limit get no answer, which their callers take for "may still happen".
  const auto wait_in = [&](std::vector<command_ref>& others) {
    if (others.size() < commands_max)
      others.push_back(repeat);
  };
  if (repeat.name->command != (known != nullptr ? known->command : queued->command))
    finish(repeat, name(brb_errc::id_reused));
  else if (known == nullptr)
    wait_in(queued->repeats);
  else if (is_superseded(known->sequence))
    finish(repeat, name(brb_errc::key_replaced));
  else if (const auto open = slots_.find(known->sequence); open == slots_.end())
    finish(repeat, known->sequence <= memory_.of(self_).delivered() ? "" : name(brb_errc::checkpoint_damaged));
  else if (open->second.started && repeat.of->when == answer_when::promised)
    finish(repeat, {});
  else
    wait_in(open->second.commands);
  return true;
}

expected<operation_status, brb_errc> operations::status_of(std::string id) {
  using enum operation_status;
  expire_ids();
  const auto hash = name_of({{}, {}, std::move(id)}).id;
  if (const auto* const known = memory_.ids.find(hash))
    return known->sequence <= memory_.of(self_).delivered() ? delivered
           : view_.is_member(self_)                         ? waiting
           : is_superseded(known->sequence)                 ? unknown
                                                            : suspended;
  if (queued_ids_.contains(hash) || memory_.awaits_ids)
    return waiting;
  if (lacks_ids() || view_.has_lost_promises)
    return unexpected(view_.has_lost_promises ? brb_errc::promises_lost : brb_errc::ids_lost);
  // After a restore from a backup, the operation may be one that the log lacks.
  if (view_.is_member(self_))
    return knows_last_slot() ? unknown : waiting;
  return may_lack_slots() ? suspended : unknown;
}

bool operations::refuses_ids() {
  expire_ids();
  return lacks_ids();
}

void operations::on_vector(const peer_id& from, const delivered_vector& vector) {
  if (view_.is_member(self_))
    told_.clear();
  else if (view_.is_member(from))
    told_[from] = vector;
}

/// Whether the new key has begun without this slot. Those who echo its first slot have all that will ever be
/// delivered of ours, and one of them is in each quorum.
bool operations::is_superseded(std::uint64_t sequence) const {
  const auto heirs = view_.later_keys(self_);
  const auto is_past = [&](const auto& one) {
    return view_.is_member(one.first) && at(one.second, heirs.front()) > 0 &&
           at(one.second, self_) < sequence;
  };
  return !heirs.empty() && sequence > memory_.of(self_).delivered() &&
         is_quorum(static_cast<std::size_t>(std::ranges::count_if(told_, is_past)), view_.voters().size());
}

/// Whether this node is a former member that may have started from a backup.
bool operations::may_lack_slots() const {
  if (view_.is_member(self_) || !view_.was_member(self_) || !options_.may_have_signed)
    return false;
  const auto has_no_more = [this](const auto& one) { return at(one.second, self_) <= last_sequence(); };
  return !view_.voters().empty() &&
         !(is_quorum(told_.size(), view_.voters().size()) && std::ranges::all_of(told_, has_no_more));
}

// A wall clock that steps forward must not make the node forget.
void operations::expire_ids() {
  const auto in_ms = [](duration span) {
    return static_cast<std::uint64_t>(span / std::chrono::milliseconds{1});
  };
  const auto now_ms = std::min(options_.wall_ms(), started_ms_ + in_ms(out_.now() - started_));
  memory_.ids.expire(now_ms - std::min(now_ms, in_ms(options_.keep_ids)));
}

/// Takes the first command out of the queue, with its repeats.
void operations::dequeue(std::vector<command_ref>& into) {
  into.push_back(std::move(queue_.front()));
  queue_.pop_front();
  if (const auto named = into.back().name) {
    std::ranges::move(queued_ids_.find(named->id)->repeats, std::back_inserter(into));
    queued_ids_.erase(named->id);
  }
}

void operations::check_ids_again() {
  std::vector<command_ref> all;
  while (!queue_.empty())
    dequeue(all);
  for (auto& one : all)
    enqueue(std::move(one));
}

void operations::refuse_first(std::string_view why) {
  std::vector<command_ref> refused;
  dequeue(refused);
  for (const auto& one : refused)
    finish(one, why);
}

void operations::finish(const command_ref& which, std::string_view outcome) {
  auto& open = *which.of;
  open.errors[which.index] = outcome;
  if (--open.unanswered == 0)
    out_.run_for({{}, open.trace}, [&] { out_.push(answer{open.id, std::move(open.errors)}); });
}

void operations::refuse_waiting(brb_errc why, time_point queued_until) {
  while (!queue_.empty() && queue_.front().of->since <= queued_until)
    refuse_first(name(why));
}

// ---- batches

std::optional<brb_errc> operations::why_not_now() const {
  if (view_.has_lost_promises)
    return brb_errc::promises_lost;
  if (memory_.lost)
    return brb_errc::checkpoint_damaged;
  if (!view_.group)
    return brb_errc::no_group;
  // An operation that begins this late might be left to the new key, which may not have its payload.
  if (view_.is_replaced(self_) || std::ranges::any_of(view_.requests, [this](const auto& asked) {
        return asked.first.replaces == self_ && membership::approvals_missing(asked.first, view_) == 0;
      }))
    return brb_errc::key_replaced;
  if (!view_.is_member(self_))
    return brb_errc::source_is_not_voting_member;
  if (journal_.is_failing())
    return brb_errc::store_failed;
  return std::nullopt;
}

duration operations::wait_for_more() const {
  const bool idle = slots_.empty() &&
                    std::ranges::all_of(memory_.sources, [](auto& one) { return one.second.locks.empty(); });
  if (queue_.size() >= options_.batch_operations || overflowed_ || idle)
    return duration::zero();
  return last_cut_ + pacer_.interval(view_.voters().size()) - out_.now();
}

/// A new key first takes over what the old one had, such as its account.
void operations::take_over() {
  if (!memory_.has_settled || !knows_last_slot() || last_sequence() > 0 || why_not_now() ||
      std::exchange(has_taken_over_, true))
    return;
  if (auto first = ledger_.first_command(self_))
    queue_.push_front({std::make_shared<request>(
                         request{{}, {*std::move(first)}, answer_when::promised, out_.now(), {}, {""}, 1}),
                       0});
}

void operations::flush() {
  take_over();
  while (!queue_.empty()) {
    if (const auto wrong = why_not_now()) {
      refuse_waiting(*wrong, out_.now());
    } else if (!knows_last_slot() || awaits_settlement() || memory_.awaits_ids) {
      break;
    } else if (std::exchange(has_unchecked_ids_, false)) {
      check_ids_again();
    } else if (slots_.size() >= pipeline_max) {
      refuse_waiting(brb_errc::source_already_has_pending_msg, out_.now() - command_patience);
      if (!queue_.empty())
        batch_timer_.start(queue_.front().of->since + command_patience - out_.now());
      break;
    } else if (const auto wait = wait_for_more(); wait > duration::zero()) {
      batch_timer_.start(wait);
      break;
    } else {
      cut_batch();
    }
  }
  memory_.counters.waiting_commands = queue_.size();
}

void operations::cut_batch() {
  std::vector<const command*> commands;
  trace_context first_trace;
  for (std::size_t i = 0; i < std::min<std::size_t>(queue_.size(), options_.batch_operations); ++i) {
    commands.push_back(&queue_[i].of->commands[queue_[i].index]);
    first_trace = first_trace.valid() ? first_trace : queue_[i].of->trace;
  }
  std::vector<send_ptr> before;
  for (const auto& [sequence, open] : slots_)
    before.push_back(open.what);
  const auto sequence = last_sequence() + 1;
  auto made = ledger_.prepare(sequence, commands, before);
  overflowed_ = made.errors.size() < commands.size();
  std::vector<command_ref> taken;
  std::vector<named_operation> names;
  for (const auto& outcome : made.errors) {
    if (outcome.empty() && queue_.front().name)
      names.push_back(*queue_.front().name);
    outcome.empty() ? dequeue(taken) : refuse_first(outcome);
  }
  if (taken.empty())
    return;

  issued_ = sequence;
  if (view_.voters().size() == 1 && !std::exchange(has_noted_start_, true))
    journal_.write(started_promise{sequence, options_.wall_ms()});
  if (!names.empty())
    journal_.write(memory_.ids.promise_for(sequence, std::move(names)));
  memory_.members.freeze(*view_.group);
  const operation_header header{*view_.group,         self_,          sequence, view_.gen,
                                sha256(made.payload), made.operations};
  const auto what =
    std::make_shared<send_message>(send_message{view_.gen, header, {}, std::move(made.payload)});
  slots_[sequence] = {what, std::move(taken), last_cut_ = out_.now()};
  out_.run_for({{}, first_trace}, [&] {
    out_.sign(header_digest(options_.network, header), [this, what](const signature& seal) {
      what->seal = seal;
      if (!slots_.contains(what->header.sequence))
        return; // already delivered: we had used this number before we lost our disk
      journal_.write(lock_promise{*what});
      start_when_synced(what->header.sequence);
    });
  });
}

// ---- slots

void operations::start_when_synced(std::uint64_t sequence) {
  journal_.when_synced([this, sequence] {
    const auto found = slots_.find(sequence);
    if (found == slots_.end())
      return;
    auto& locked = found->second;
    locked.started = true;
    out_.push(start_instance{locked.what, shared_view_});
    if (!resend_timer_.running())
      resend_timer_.start(resend_after_);
    std::erase_if(locked.commands, [this](const command_ref& one) {
      if (one.of->when == answer_when::promised)
        finish(one, {});
      return one.of->when == answer_when::promised;
    });
  });
}

void operations::on_progress() {
  if (memory_.lost)
    return;
  const auto& own = memory_.of(self_);
  if (std::exchange(issued_, std::max(issued_, own.delivered())) < own.delivered())
    out_.push(promise_lost{});
  for (; !slots_.empty() && slots_.begin()->first <= own.delivered(); slots_.erase(slots_.begin())) {
    const auto& [sequence, done] = *slots_.begin();
    // It can only differ if this node has lost its disk, and with it the numbers that it had used.
    const auto agreed = own.certificate_of(sequence);
    const bool is_ours = !agreed || agreed->header == done.what->header;
    if (!is_ours) {
      journal_.write(memory_.ids.promise_for(sequence, {}));
      out_.push(promise_lost{});
    }
    for (const auto& one : done.commands)
      finish(one, is_ours ? "" : name(brb_errc::source_already_has_pending_msg));
    if (done.cut_at)
      pacer_.add_sample(out_.now() - *done.cut_at, out_.now());
    out_.push(stop_instance{sequence});
    resend_timer_.start(resend_after_ = options_.operation_resend_first);
  }
  memory_.ids.on_delivered(own.delivered(), options_.wall_ms());
  // Locks of an earlier run.
  for (const auto& [sequence, lock] : own.locks)
    if (slots_.try_emplace(sequence, lock).second)
      start_when_synced(sequence);
  if (slots_.empty())
    resend_timer_.stop();
}

// The locks stay in the journal, so these operations happen once the log takes them.
void operations::on_log_failed() {
  for (auto& [sequence, open] : slots_)
    if (!open.started)
      for (const auto& one : std::exchange(open.commands, {}))
        finish(one, name(brb_errc::store_failed));
}

void operations::on_echo(const peer_id& from, const echo_message& what) {
  if (what.header.source != self_ || what.header.sequence > last_sequence())
    return out_.refuse(from, brb_errc::signed_validated_for_packet_we_did_not_request);
  if (const auto open = slots_.find(what.header.sequence); open != slots_.end() && open->second.started)
    out_.push(tell_instance{open->first, echo_received{from, what}});
}

std::optional<brb_errc> operations::check(const delivered_vector& vector) const {
  if (!vector.contains(self_))
    return brb_errc::delivered_for_packet_we_did_not_initiate;
  if (vector.at(self_) > last_sequence())
    return brb_errc::delivered_for_packet_we_are_not_waiting_on;
  return std::nullopt;
}

void operations::on_members_changed() {
  std::size_t open_operations = 0;
  for (const auto& [sequence, open] : slots_)
    open_operations += open.what->header.operations;
  if (open_operations > 0 && shared_view_->is_member(self_) && !view_.is_member(self_))
    out_.log(warn,
             "[BRB] this node has left the group before all its operations were delivered. Those that the "
             "others have not signed yet ({} at most) only happen if {}",
             open_operations, view_.is_replaced(self_) ? "its new key can fetch them" : "it joins again");
  shared_view_ = std::make_shared<const membership::view>(view_);
  for (const auto& [sequence, open] : slots_)
    if (open.started)
      out_.push(tell_instance{sequence, shared_view_});
}

void operations::resend_requests(const resend& what) {
  for (const auto& [sequence, open] : slots_)
    if (open.started)
      out_.push(tell_instance{sequence, what});
}

} // namespace troupe::brb
