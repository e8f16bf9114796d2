// SPDX-License-Identifier: BSD-3-Clause
// The class of every actor. It records traces: a message that is sent while the sender handles a message of a
// trace belongs to the same trace (docs/decisions/0016-traces-follow-messages.md). It also counts the
// messages in the mailbox, and can bind the actor to one thread.
#pragma once

#include "actors/runtime/trace/active_trace.hpp"
#include "actors/runtime/trace/actor_table.hpp"

#include <caf/actor_config.hpp>
#include <caf/execution_unit.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/resumable.hpp>

#include <memory>
#include <utility>

namespace troupe {

/// Returns `what`, or the same message in a form that records when `receiver` handles it, if it belongs to a
/// trace or is sampled. Called on the sender's thread.
caf::mailbox_element_ptr traced(caf::mailbox_element_ptr what,
                                const std::shared_ptr<const node_context>& receiver);
/// Records that an actor has worked from `begun` until now, if that is long.
void note_turn(const node_context& who, time_point begun);
/// Carries out an injected fault: blocks this thread, or returns a message that makes the actor fail.
caf::mailbox_element_ptr carry_out_fault(std::int64_t fault, const caf::actor_addr& in);

template <class Base>
class observed : public Base {
public:
  /// `home` is the only unit that may run the actor; null: any thread of the pool.
  observed(caf::actor_config& config, std::shared_ptr<const node_context> context,
           std::shared_ptr<caf::execution_unit> home)
    : Base(config), context_(std::move(context)), home_(std::move(home)),
      record_(context_->actors ? context_->actors->enter(context_->name) : nullptr) {
    if (record_)
      ++record_->running;
  }

  using Base::enqueue;
  void enqueue(caf::mailbox_element_ptr what, caf::execution_unit* by) override {
    if (record_)
      record_->waiting.fetch_add(1, std::memory_order_relaxed);
    if (context_->traces)
      what = traced(std::move(what), context_);
    Base::enqueue(std::move(what), home_ ? home_.get() : by);
  }

  caf::resumable::resume_result resume(caf::execution_unit* by, std::size_t messages_max) override {
    if (!record_ && !context_->traces)
      return Base::resume(by, messages_max);
    const auto begun = context_->clock->now();
    if (record_) {
      record_->begin_turn(begun);
      if (record_->fault.load(std::memory_order_relaxed) != 0)
        if (auto crash = carry_out_fault(record_->fault.exchange(0), this->address()))
          Base::enqueue(std::move(crash), by);
    }
    const auto how = Base::resume(by, messages_max);
    // Another thread may run the actor already, so only use what never changes.
    if (record_) {
      record_->end_turn(begun);
      const auto had = record_->waiting.load(std::memory_order_relaxed);
      const bool all = how == caf::resumable::awaiting_message || had < messages_max;
      record_->waiting.store(all ? 0 : static_cast<std::uint32_t>(had - messages_max),
                             std::memory_order_relaxed);
    }
    note_turn(*context_, begun);
    return how;
  }

protected:
  /// CAF calls this once, when the actor ends. The object itself exists as long as others know the actor.
  void on_cleanup(const caf::error& reason) override {
    if (record_)
      --record_->running;
    Base::on_cleanup(reason);
  }

private:
  const std::shared_ptr<const node_context> context_;
  const std::shared_ptr<caf::execution_unit> home_;
  const std::shared_ptr<actor_record> record_; ///< null: not counted
};

} // namespace troupe
