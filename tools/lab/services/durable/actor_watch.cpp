// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/services/durable/actor_watch.hpp"

#include "actors/durable/calls/packets.hpp"
#include "actors/durable/calls/transfer_window.hpp"
#include "actors/durable/shard/shard.hpp"
#include "tools/lab/services/durable/shard_invariants.hpp"
#include "tools/lab/venue/venue.hpp"

#include <fmt/format.h>

#include <charconv>

namespace troupe::lab {
namespace {

// The budgets are repeated here on purpose: a check that read the runtime's constants would follow a mistake
// in them.

/// A shard caches 2 MiB of states. Beyond that, it keeps 2 MiB for its next turns, 2 MiB from its last job,
/// and 4 MiB that are not written yet. Each of these may be exceeded by a state, and running turns have more.
constexpr std::size_t loaded_bytes_budget = 16U << 20U;
constexpr std::size_t held_bytes_budget = 4U << 20U;
constexpr std::size_t in_flight_budget = 1U << 20U;

duration span_of_ms(std::uint64_t ms) {
  return std::chrono::milliseconds{static_cast<std::int64_t>(ms)};
}

auto name_of_task(const durable::letter& of) {
  return std::tuple{durable::letter_role::task, of.to, of.tag, std::string{}, std::size_t{0}};
}

auto name_of_message(const durable::letter& of) {
  return std::tuple{of.role, of.to, of.tag, of.table, std::hash<std::string>{}(of.body)};
}

/// Returns the transfers of a packet, without the probes.
std::vector<const wire::WorkerTransfer*> transfers_in(const durable::packet& content) {
  std::vector<const wire::WorkerTransfer*> found;
  if (content->transfers() != nullptr)
    for (const auto* each : *content->transfers())
      if (each->serials()->size() >
          0) // NOLINT(readability-container-size-empty): old flatbuffers lack empty()
        found.push_back(each);
  return found;
}

bool share_a_message(const wire::WorkerTransfer& one, const wire::WorkerTransfer& other) {
  const auto& serials = *one.serials();
  const auto& others = *other.serials();
  return one.from() == other.from() && one.to() == other.to() &&
         std::find_first_of(serials.begin(), serials.end(), others.begin(), others.end()) != serials.end();
}

} // namespace

actor_watch::actor_watch(calls_spec spec, const scenario& what, const venue& at, duration load_from,
                         random_stream rng)
  : spec_(std::move(spec)), clock_(at.clock()), origin_(clock_->now() - at.now()),
    load_until_(load_from + what.load), rng_(rng) {
  for (std::size_t i = 0; i < rules.size(); ++i)
    is_watched_[i] = std::ranges::count(what.checks, rules[i].name, &check_spec::name) > 0;
}

actor_watch::finding actor_watch::finding_of(rule which) {
  const std::scoped_lock lock{guard_};
  return findings_[which];
}

void actor_watch::complain(rule which, std::string violation) {
  if (auto& found = findings_[which]; found.violation.empty())
    found = {found.count, std::move(violation), now()};
}

// ---- guilty actors

bool actor_watch::is_guilty(const durable::actor_name& actor) const {
  if (!actor.key.starts_with('k'))
    return false;
  std::uint32_t number = 0;
  const auto* const end = actor.key.data() + actor.key.size();
  return std::from_chars(actor.key.data() + 1, end, number).ptr == end && number >= 1 &&
         number <= spec_.guilty;
}

duration actor_watch::blocked_time(const durable::actor_name& actor, duration most) {
  const auto left = load_until_ - now();
  if (most == duration::zero() || left <= duration::zero() || !is_guilty(actor))
    return duration::zero();
  return std::min(left, duration{1 + rng_.below(static_cast<std::uint64_t>(most.count()))});
}

duration actor_watch::time_of_task(const durable::task_due& due,
                                   std::shared_ptr<const time_point> lease_until) {
  const std::scoped_lock lock{guard_};
  judge_try(due, lease_until);
  return blocked_time(due.work->to, spec_.hanging_tasks);
}

duration actor_watch::time_of_turn(const durable::shard& in, const durable::turn_job& job) {
  const std::scoped_lock lock{guard_};
  const auto blocked = blocked_time(job.message->to, spec_.slow_turns);
  if (is_watched_[budgets])
    judge_memory(in, job);
  if (is_watched_[in_time]) {
    arrived(*job.message);
    expect(job, now() + blocked);
  }
  return blocked;
}

// ---- handled-in-time

/// Notes when the orders of a turn should arrive, if the turn `ends` then. The turn may yet be undone, and
/// two letters may have the same name. So the later time counts, and a letter that never comes is left to the
/// other checks.
void actor_watch::expect(const durable::turn_job& job, duration ends) {
  using durable::letter_role;
  if (!job.result)
    return;
  const auto not_before = [this](const letter_name& name, duration at) {
    auto& due = due_[name];
    due = std::max(due, at);
  };
  for (const auto& order : job.result->orders)
    if (order.role <= letter_role::timer) {
      not_before(name_of_message(order), ends + span_of_ms(order.time_ms - job.wall_ms));
    } else if (order.role == letter_role::task && !order.tag.empty()) {
      not_before(name_of_task(order),
                 order.limit_ms == 0 ? duration::max() : ends + span_of_ms(order.limit_ms));
    } else if (order.role == letter_role::cancel_task) {
      if (const auto task = due_.find(name_of_task(order)); task != due_.end())
        task->second = std::min(task->second, ends);
    }
}

void actor_watch::arrived(const durable::letter& message) {
  if (message.from.kind.empty()) // call_ended() judges a call.
    return;
  auto due = due_.extract(name_of_message(message));
  // No turn has ordered the result of a task or its refusal. Both come from the actor itself, with the tag.
  if (!due && message.role == durable::letter_role::message && message.from == message.to)
    due = due_.extract(name_of_task(message));
  if (due && due.mapped() != duration::max())
    judge_delay(message, now() - due.mapped());
}

void actor_watch::call_ended(const durable::call_record& call) {
  if (!is_watched_[in_time])
    return;
  const std::scoped_lock lock{guard_};
  judge_delay(call.message, is_final(call.outcome) ? call.ended - call.begun : duration::max());
}

void actor_watch::judge_delay(const durable::letter& message, duration delay) {
  if (spec_.slow_turns > duration::zero() && is_guilty(message.to))
    return;
  ++findings_[in_time].count;
  if (delay <= spec_.within)
    return;
  const auto* const sort = message.role == durable::letter_role::timer ? "timer"
                           : message.from.kind.empty()                 ? "call"
                                                                       : "message";
  complain(in_time,
           fmt::format("the {} {} for {} {} {}", sort, durable::short_name_of(message.table), message.to.kind,
                       message.to.key,
                       delay == duration::max()
                         ? std::string{"has got no answer"}
                         : fmt::format("has waited for {} ms", delay / std::chrono::milliseconds{1})));
}

// ---- budgets-kept and sent-once

/// A budget has to be taken before the work begins, so this looks at the shard as a turn finds it.
void actor_watch::judge_memory(const durable::shard& in, const durable::turn_job& job) {
  auto sizes = in.data().actors().entries().rank<std::size_t>(
    [](const std::string&, const auto& entry) { return std::optional{entry.record.state.size()}; });
  std::size_t loaded = 0;
  for (const auto size : sizes.largest(sizes.size()))
    loaded += size;
  findings_[budgets].count = std::max(findings_[budgets].count, loaded >> 10U);
  const auto& actor = job.message->to;
  if (loaded > loaded_bytes_budget)
    complain(budgets,
             fmt::format("the shard of {} {} has loaded {} bytes of states", actor.kind, actor.key, loaded));
  // The answer of an actor in memory is not held, so its turn need not wait.
  if (job.of->is_stored() && in.held_bytes() >= held_bytes_budget)
    complain(budgets, fmt::format("a turn of {} {} has begun while its shard held {} bytes of answers",
                                  actor.kind, actor.key, in.held_bytes()));
}

void actor_watch::packet_sent(const durable::packet& content, const std::vector<durable::packet>& under_way) {
  const auto transfers = transfers_in(content);
  if (transfers.empty())
    return;
  const std::scoped_lock lock{guard_};
  findings_[sent_once].count += transfers.size();
  // The last transfer may exceed the budget, or a large message could never be sent.
  auto in_flight =
    content->transfer_bytes() - durable::transfer_bytes(durable::read_transfer(*transfers.back()).value());
  for (const auto& earlier : under_way) {
    in_flight += earlier->transfer_bytes();
    for (const auto* first : transfers_in(earlier))
      if (std::ranges::any_of(transfers, [&](const auto* each) { return share_a_message(*first, *each); }))
        complain(sent_once,
                 fmt::format("shard {} has sent shard {} a message whose first copy is on the link",
                             first->from(), first->to()));
  }
  if (in_flight >= in_flight_budget)
    complain(budgets,
             fmt::format("a worker has sent messages while {} bytes of them were on the link", in_flight));
}

// ---- cancelled-tasks-stop and limits-kept

void actor_watch::judge_try(const durable::task_due& due,
                            const std::shared_ptr<const time_point>& lease_until) {
  const auto& work = *due.work;
  const auto name =
    fmt::format("the task {} of {} {}", durable::short_name_of(work.table), work.to.kind, work.to.key);
  if (is_watched_[stopped] && work.waiter.flow != 0) {
    ++findings_[stopped].count;
    if (!may_begin_[due.shard].contains(due.key))
      complain(stopped, name + " has begun a try after its step was cancelled or had ended");
  }
  if (!is_watched_[limited] || work.at_once.places == 0)
    return;
  ++findings_[limited].count;
  std::erase_if(tries_, [this](const auto& each) {
    const auto until = each.second.lock();
    return !until || *until <= clock_->now();
  });
  tries_.emplace(work.at_once.name, lease_until);
  if (const auto count = tries_.count(work.at_once.name); count > work.at_once.places)
    complain(limited,
             fmt::format("{} is one of {} that run in the limit {}", name, count, work.at_once.name));
}

// ---- shards-consistent

void actor_watch::after_job(durable::shard_id id, const durable::shard& which) {
  if (!is_watched_[consistent])
    return;
  const std::scoped_lock lock{guard_};
  if (const auto wrong = contradiction_in(which.data()); !wrong.empty())
    complain(consistent, fmt::format("in the memory of shard {}, {}", id, wrong));
}

void actor_watch::after_commit(durable::actor_store& store, durable::shard_id id) {
  if (id >= durable::shard_count) // The others have the plan and the catalog.
    return;
  const std::scoped_lock lock{guard_};
  if (is_watched_[stopped])
    may_begin_[id] = uncancelled_tasks_in(store, id);
  if (!is_watched_[consistent])
    return;
  ++findings_[consistent].count;
  if (const auto wrong = contradiction_in(store, id); !wrong.empty())
    complain(consistent, fmt::format("in the store of shard {}, {}", id, wrong));
}

} // namespace troupe::lab
