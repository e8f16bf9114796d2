// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/outbox.hpp"

#include "actors/runtime/charged.hpp"

#include <algorithm>

namespace troupe::brb {

void outbox::run_for(const cause& why, const task& work) {
  const auto before = std::exchange(cause_, why);
  if (before.trace.same_trace(cause_.trace))
    cause_.trace = before.trace; // a later step of the same trace
  charged_to(cause_.peer, work);
  cause_ = before;
}

std::optional<outbox::entry> outbox::poll() {
  if (effects_.empty())
    return std::nullopt;
  std::optional<entry> next{std::move(effects_.front())};
  effects_.pop_front();
  return next;
}

outbox::job& outbox::open_job() {
  const auto has_room = [](const std::optional<crypto_job>& one) {
    return one && one->checks.size() + one->to_sign.size() < job_signatures_max;
  };
  if (jobs_.empty() || !has_room(jobs_.back().unsent)) {
    last_ticket_ = last_ticket_.next();
    jobs_.push_back({last_ticket_, crypto_job{last_ticket_, {}, {}}});
  }
  return jobs_.back();
}

void outbox::verify(std::span<const signature_check> checks, std::function<void(bool)> then) {
  auto& open = open_job();
  open.unsent->checks.insert(open.unsent->checks.end(), checks.begin(), checks.end());
  open.callbacks.push_back({cause_, checks.size(), std::move(then), nullptr});
}

void outbox::sign(const digest& message, std::function<void(const signature&)> then) {
  auto& open = open_job();
  open.unsent->to_sign.push_back(message);
  open.callbacks.push_back({cause_, 0, nullptr, std::move(then)});
}

bool outbox::flush() {
  for (auto& one : jobs_) {
    auto order = std::exchange(one.unsent, std::nullopt);
    if (!order)
      continue;
    const auto traced =
      std::ranges::find_if(one.callbacks, [](auto& each) { return each.why.trace.valid(); });
    if (order->checks.empty() && order->to_sign.empty())
      one.result = crypto_result{one.id, {}, {}};
    else
      effects_.push_back(
        {*std::move(order), {{}, traced == one.callbacks.end() ? trace_context{} : traced->why.trace}});
  }
  const bool finished = !jobs_.empty() && jobs_.front().result;
  finish_jobs();
  return finished;
}

void outbox::on_result(const crypto_result& result) {
  const auto found = std::ranges::find(jobs_, result.id, &job::id);
  if (found == jobs_.end() || found->result)
    return;
  found->result = result;
  finish_jobs();
}

void outbox::finish_jobs() {
  while (!jobs_.empty() && jobs_.front().result) {
    const auto done = std::move(jobs_.front());
    jobs_.pop_front();
    std::size_t checked = 0;
    std::size_t made = 0;
    for (const auto& one : done.callbacks) {
      bool valid = true;
      for (const auto end = checked + one.checks; checked < end; ++checked)
        valid = valid && done.result->valid.at(checked);
      run_for(one.why, [&] {
        one.verified ? one.verified(valid) : one.signed_off(done.result->signatures.at(made++));
      });
    }
  }
}

ticket outbox::await_store(std::function<void(bool)> then) {
  last_ticket_ = last_ticket_.next();
  storing_.emplace(last_ticket_, std::move(then));
  return last_ticket_;
}

void outbox::on_result(const persisted& result) {
  if (const auto waiting = storing_.extract(result.id))
    waiting.mapped()(result.stored);
}

void outbox::wake(time_point at) {
  deadlines_.fired(at);
  while (const auto due = deadlines_.due(now_))
    timers_[due->value()]();
}

timer::timer(outbox& out, outbox::task expired) : out_(out), id_(out.timers_.size()) {
  out.timers_.emplace_back([this, expired = std::move(expired)] {
    running_ = false;
    expired();
  });
}

void timer::start(duration after) {
  running_ = out_.deadlines_.arm(id_, out_.now() + after);
}

void timer::stop() {
  running_ = false;
  out_.deadlines_.cancel(id_);
}

} // namespace troupe::brb
