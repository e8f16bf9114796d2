// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/broadcast/operations.hpp"

namespace troupe::brb {

operations::operations(const replica_part& shared, ledger& values)
  : replica_part(shared), ledger_(values), shared_view_(std::make_shared<const membership::view>(view_)),
    resend_after_(options_.operation_resend_first), batch_timer_(out_, [this] { flush(); }),
    resend_timer_(out_, [this] {
      resend_requests({});
      resend_timer_.start(resend_after_ = std::min(2 * resend_after_, options_.resend_max));
    }) {
  on_progress();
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
  for (std::size_t index = 0; index < count; ++index)
    if (queue_.size() < commands_max) {
      queue_.push_back({open, index});
    } else {
      ++memory_.counters.overloaded;
      finish({open, index}, name(brb_errc::overloaded));
    }
}

void operations::finish(const command_ref& which, std::string_view outcome) {
  auto& open = *which.of;
  open.errors[which.index] = outcome;
  if (--open.unanswered == 0)
    out_.run_for({{}, open.trace}, [&] { out_.push(answer{open.id, std::move(open.errors)}); });
}

void operations::refuse_waiting(brb_errc why, time_point queued_until) {
  for (; !queue_.empty() && queue_.front().of->since <= queued_until; queue_.pop_front())
    finish(queue_.front(), name(why));
}

// ---- batches

std::optional<brb_errc> operations::why_not_now() const {
  if (memory_.lost)
    return brb_errc::checkpoint_damaged;
  if (!view_.group)
    return brb_errc::no_group;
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

void operations::flush() {
  while (!queue_.empty()) {
    if (const auto wrong = why_not_now()) {
      refuse_waiting(*wrong, out_.now());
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
  for (const auto& outcome : made.errors) {
    if (outcome.empty())
      taken.push_back(std::move(queue_.front()));
    else
      finish(queue_.front(), outcome);
    queue_.pop_front();
  }
  if (taken.empty())
    return;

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
  for (; !slots_.empty() && slots_.begin()->first <= own.delivered(); slots_.erase(slots_.begin())) {
    const auto& [sequence, done] = *slots_.begin();
    // It can only differ if this node has lost its disk, and with it the numbers that it had used.
    const auto agreed = own.certificate_of(sequence);
    const bool is_ours = !agreed || agreed->header == done.what->header;
    for (const auto& one : done.commands)
      finish(one, is_ours ? "" : name(brb_errc::source_already_has_pending_msg));
    if (done.cut_at)
      pacer_.add_sample(out_.now() - *done.cut_at, out_.now());
    out_.push(stop_instance{sequence});
    resend_timer_.start(resend_after_ = options_.operation_resend_first);
  }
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
