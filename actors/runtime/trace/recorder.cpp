// SPDX-License-Identifier: BSD-3-Clause
#include "actors/runtime/trace/recorder.hpp"

#include <algorithm>
#include <thread>

namespace troupe {
namespace {

/// The splitmix64 generator: spreads consecutive numbers over all 64 bits.
std::uint64_t spread(std::uint64_t x) {
  x += 0x9e3779b97f4a7c15;
  x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9;
  x = (x ^ (x >> 27)) * 0x94d049bb133111eb;
  return x ^ (x >> 31);
}

/// The mark is repeated after so many refused messages, as later steps may overwrite it.
constexpr std::uint32_t limit_mark_every = 2'000;

/// Adds the step "trace limit" behind the latest one of the trace. actors/trace/whole_trace.cpp looks for it.
void mark_trace_limit(trace_recorder& recorder, const trace_context& trace) {
  trace_span mark;
  recorder.spans_if([&](const trace_span& span) {
    if (span.context.trace_low == trace.trace_low && span.context.trace_high == trace.trace_high &&
        span.ended >= mark.ended) {
      mark.parent = span.context.span;
      mark.actor = span.actor;
      mark.queued = mark.begun = mark.ended = span.ended;
    }
    return false; // none is copied
  });
  if (mark.parent == 0)
    return;
  mark.context = recorder.child_of(trace);
  mark.name = "trace limit";
  recorder.add(std::move(mark));
}

} // namespace

trace_recorder::trace_recorder(std::uint64_t seed, time_anchor anchor, trace_options options)
  : seed_(seed), anchor_(anchor), spans_max_(options.spans_max), sample_every_(options.sample_every),
    slow_(options.slow) {}

trace_options trace_recorder::options() const {
  constexpr auto relaxed = std::memory_order_relaxed;
  return {spans_max_.load(relaxed), sample_every_.load(relaxed), slow_.load(relaxed)};
}

void trace_recorder::configure(const trace_options& options) {
  sample_every_ = options.sample_every;
  slow_ = options.slow;
  if (spans_max_.exchange(options.spans_max) == options.spans_max)
    return;
  for (auto& one : rings_) {
    const std::scoped_lock lock{one.guard};
    one.entries = {};
    one.next = 0;
  }
}

std::uint64_t trace_recorder::new_id() {
  const auto id = spread(seed_ + spread(ids_.fetch_add(1, std::memory_order_relaxed)));
  return id == 0 ? 1 : id; // 0 is invalid
}

trace_context trace_recorder::new_trace() {
  const auto high = new_id();
  const auto low = new_id();
  return {high, low, new_id(), trace_sampled};
}

trace_context trace_recorder::child_of(const trace_context& parent) {
  return {parent.trace_high, parent.trace_low, new_id(), parent.flags};
}

bool trace_recorder::admit(const trace_context& of) {
  // Two traces may take turns in one place. Then both get more spans than the limit, which does no harm.
  auto& counted = budgets_[of.trace_low % budgets_.size()];
  if (counted.trace.exchange(of.trace_low, std::memory_order_relaxed) != of.trace_low)
    counted.spans.store(0, std::memory_order_relaxed);
  const auto earlier = counted.spans.fetch_add(1, std::memory_order_relaxed);
  if (earlier < trace_spans_max)
    return true;
  if ((earlier - trace_spans_max) % limit_mark_every == 0)
    mark_trace_limit(*this, of);
  return false;
}

void trace_recorder::add(trace_span done) {
  auto& mine = rings_[std::hash<std::thread::id>{}(std::this_thread::get_id()) % rings_.size()];
  const std::scoped_lock lock{mine.guard};
  const auto number = number_.fetch_add(1) + 1; // within the lock: see spans()
  if (mine.entries.size() < spans_max_)
    return mine.entries.push_back({number, std::move(done)});
  overwritten_.fetch_add(1, std::memory_order_relaxed);
  if (mine.entries.empty())
    return;
  mine.entries[mine.next] = {number, std::move(done)};
  mine.next = (mine.next + 1) % mine.entries.size();
}

std::vector<trace_span> trace_recorder::spans(std::uint64_t after, std::uint64_t* last) const {
  // Spans that are added while the rings are read would be found in some rings and missed in others. The next
  // call returns them.
  const auto upto = number_.load();
  if (last)
    *last = upto;
  return copy_if([after, upto](const entry& each) { return each.number > after && each.number <= upto; });
}

std::vector<trace_span> trace_recorder::spans_if(const std::function<bool(const trace_span&)>& wanted) const {
  return copy_if([&wanted](const entry& recorded) { return wanted(recorded.span); });
}

std::vector<trace_span> trace_recorder::copy_if(const std::function<bool(const entry&)>& wanted) const {
  std::vector<entry> found;
  for (const auto& one : rings_) {
    const std::scoped_lock lock{one.guard};
    std::ranges::copy_if(one.entries, std::back_inserter(found), wanted);
  }
  std::ranges::sort(found, {}, [](const entry& each) { return std::pair{each.span.begun, each.number}; });
  std::vector<trace_span> all;
  all.reserve(found.size());
  for (auto& each : found)
    all.push_back(std::move(each.span));
  return all;
}

void trace_recorder::on_crash(const std::shared_ptr<const crash_hook>& hook) {
  const std::scoped_lock lock{hooks_guard_};
  std::erase_if(hooks_, [](const auto& each) { return each.expired(); });
  hooks_.push_back(hook);
}

void trace_recorder::crashed(time_point now) {
  std::shared_ptr<const crash_hook> first;
  {
    const std::scoped_lock lock{hooks_guard_};
    if (now < quiet_until_)
      return;
    for (auto each = hooks_.begin(); each != hooks_.end() && !first; ++each)
      first = each->lock();
    if (first)
      quiet_until_ = now + crash_pause;
  }
  if (first)
    (*first)();
}

} // namespace troupe
