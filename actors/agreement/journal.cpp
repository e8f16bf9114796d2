// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/journal.hpp"

namespace troupe::brb {

journal::journal(replica_memory& memory, outbox& out)
  : memory_(memory), out_(out), urgent_(memory.unsynced.size()), delay_(out, [this] { start_write(); }) {}

void journal::write(const promise& what) {
  memory_.unsynced.push_back(encode(what));
  memory_.remember(what);
  // A delivery need not be synced at once: if its record is lost, we fetch the certificate again.
  // Ids share the sync of the lock that follows them.
  if (!std::holds_alternative<delivered_promise>(what) && !std::holds_alternative<named_promise>(what))
    urgent_ = synced_ + memory_.unsynced.size();
}

void journal::when_synced(outbox::task then) {
  urgent_ = synced_ + memory_.unsynced.size();
  waiting_.push_back({urgent_, out_.current(), std::move(then)});
}

void journal::send_when_synced(const peer_id& to, packet what) {
  if (waiting_.size() < held_packets_max)
    when_synced([this, to, what = std::move(what)] { out_.send(to, what); });
  else
    ++memory_.counters.overloaded;
}

void journal::flush() {
  while (!waiting_.empty() && waiting_.front().position <= synced_) {
    const auto due = std::move(waiting_.front());
    waiting_.pop_front();
    out_.run_for(due.why, due.then);
  }
  memory_.counters.unsynced = memory_.unsynced.size();
  if (memory_.unsynced.empty() || writing_ || failing_)
    return;
  if (urgent_ > synced_ || memory_.unsynced.size() >= write_records_max)
    start_write();
  else if (!delay_.running())
    delay_.start(delivery_linger);
}

void journal::start_write() {
  if (memory_.unsynced.empty() || std::exchange(writing_, true))
    return;
  delay_.stop(); // otherwise it would cut short the wait of a later delivery
  const auto count = std::min(memory_.unsynced.size(), write_records_max);
  const auto first = memory_.unsynced.begin();
  const auto id = out_.await_store([this, count](bool stored) { on_written(count, stored); });
  // The write becomes a step in the trace of the first task that waits for it.
  out_.run_for({{}, waiting_.empty() ? trace_context{} : waiting_.front().why.trace}, [&] {
    out_.push(persist{id, {first, first + static_cast<std::ptrdiff_t>(count)}});
  });
}

void journal::on_written(std::size_t records, bool stored) {
  writing_ = false;
  if (!std::exchange(failing_, !stored) && !stored) {
    out_.log(note::level::error, "[BRB] the promise log refuses records: this node promises nothing until it "
                                 "takes them (check the disk)");
    out_.push(log_failed{});
  }
  if (!stored)
    return delay_.start(write_retry);
  memory_.unsynced.erase(memory_.unsynced.begin(),
                         memory_.unsynced.begin() + static_cast<std::ptrdiff_t>(records));
  synced_ += records;
  flush();
}

void journal::save(stable_checkpoint what, std::function<void(bool)> then) {
  if (!covers(what.delivered(), memory_.saving))
    return then(false);
  memory_.saving = what.delivered();
  auto ids = memory_.ids.to_save();
  const auto on_saved = [this, what, then, up_to = ids.up_to, erased_up_to = ids.erased_up_to](bool stored) {
    if (stored) {
      memory_.ids.on_saved(up_to, erased_up_to);
      out_.push(checkpointed{memory_.lost || !memory_.has_delivered(what.delivered())});
      memory_.rebase(what);
    }
    then(stored);
  };
  // The log must have the generation of the checkpoint first.
  when_synced([this, what, on_saved, ids = std::move(ids)] { out_.push(save_checkpoint{out_.await_store(on_saved), what, ids}); });
}

} // namespace troupe::brb
