// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/services/agreement/check/end_checks.hpp"

#include "actors/agreement/broadcast/operations.hpp"
#include "actors/agreement/checkpoint/checkpoint_records.hpp"
#include "actors/store/promise_log.hpp"
#include "tools/lab/services/agreement/stored_promise.hpp"
#include "tools/lab/services/agreement/workload/membership.hpp"
#include "tools/lab/services/agreement/workload/operations.hpp"

#include <algorithm>

namespace troupe::lab {
namespace {

/// How often a command was promised, and how often it may have happened in addition.
struct expectation {
  std::size_t promised = 0;
  std::size_t unknown = 0;
};

constexpr std::size_t open_max = brb::window_size;
constexpr std::size_t pending_max = brb::pipeline_max + 64; // with those that wait for members that lag

} // namespace

void validity_check::saw(const observation& what) {
  if (const auto* done = event_in<delivered>(what))
    happened_.try_emplace(done->where, done->commands);
}

void validity_check::judge(const final_state& end, duration at) {
  std::map<std::pair<node_index, std::string>, expectation> expected;
  for (const auto& one : end.operations) {
    if (one.workload != operations_spec::kind)
      continue;
    auto& count = expected[{one.on, one.what}];
    // A write that failed may still have stored the promise. A node that lost its disk has lost its promises.
    const bool lost = end.nodes.damaged(one.on) || end.nodes.broken(one.on);
    const bool unsure = one.outcome == operation_record::result::unknown || one.error == "StoreFailed";
    if (one.outcome == operation_record::result::ok && !lost)
      ++count.promised;
    else if (unsure || lost)
      ++count.unknown;
  }
  std::map<std::pair<node_index, std::string>, std::size_t> happened;
  std::size_t operations = 0;
  for (const auto& [where, commands] : happened_) {
    operations += commands.size();
    for (const auto& command : commands)
      if (!end.nodes.lies(where.source)) {
        ++happened[{where.source, command}];
        expected.try_emplace({where.source, command});
      }
  }
  checked(end, operations, " operations");
  for (const auto& [which, count] : expected) {
    const auto times = happened[which];
    // Otherwise they may still happen.
    const bool too_few = times < count.promised && end.reached && end.unsettled.empty() && end.can_agree;
    if (too_few || times > count.promised + count.unknown)
      complain(at, node_name(which.first) + "'s \"" + which.second + "\" happened " + std::to_string(times) +
                     " times, " + std::to_string(count.promised) + " promised and " +
                     std::to_string(count.unknown) + " unanswered");
  }
}

void equal_states_check::judge(const final_state& end, duration at) {
  std::map<std::map<slot, digest>, std::pair<std::string, node_index>> values;
  for (const auto& [node, status] : end.status) {
    if (!status.value)
      continue;
    const auto& [first, by] =
      values.try_emplace(end.memories.at(node).delivered, *status.value, node).first->second;
    if (first != *status.value)
      complain(at, node_name(node) + " reads " + *status.value + ", " + node_name(by) + " reads " + first +
                     " after the same deliveries");
  }
  checked(end, end.status.size(), " nodes");
}

namespace {

/// The digests that the node would find as delivered after a restart. Empty if its disk cannot be read.
std::map<slot, digest> stored_by(const cluster& nodes, node_index i) {
  std::map<slot, digest> all;
  const auto log =
    store::promise_log::open(nodes.storage(i).copy(), nodes.who().id(i), nodes.tuned().log_segment_size);
  if (!log)
    return all;
  for (const auto& record : log->records)
    if (const auto seen = seen_in(record, {i, nodes.at().now(), nodes.who()}))
      if (const auto* done = event_in<delivered>(*seen))
        all.emplace(done->where, done->what);
  if (const auto base = brb::read_checkpoint(nodes.storage(i)))
    nodes.digests().add(base->delivered(), nodes.who(), all);
  return all;
}

} // namespace

void durability_check::judge(const final_state& end, duration at) {
  std::size_t seen = 0;
  for (const auto& [node, memory] : end.memories) {
    if (end.nodes.damaged(node))
      continue;
    const auto stored = stored_by(end.nodes, node);
    for (const auto& [where, what] : memory.delivered) {
      ++seen;
      const auto found = stored.find(where);
      if (found == stored.end() || found->second != what)
        complain(at, node_name(node) + " has delivered " + text(where) +
                       " and would not know it after a restart");
    }
  }
  checked(end, seen, " deliveries");
}

void bounded_memory_check::look(const cluster& nodes, duration at) {
  for (node_index i = 0; i < nodes.size(); ++i) {
    if (!nodes.up(i) || nodes.lies(i))
      continue;
    const auto now = nodes.life(i)->backlog();
    for (const auto& [source, count] : now.open) {
      most_ = std::max(most_, count);
      if (count > open_max)
        complain(at, node_name(i) + " holds " + std::to_string(count) + " open slots of " +
                       node_name(source) + ", more than its window of " + std::to_string(open_max));
    }
    if (now.pending > pending_max)
      complain(at,
               node_name(i) + " keeps " + std::to_string(now.pending) + " unfinished operations of its own");
  }
  checked(most_, " open slots of one source", "at most ");
}

void expelled_check::saw(const observation& what) {
  if (const auto* lock = event_in<locked>(what))
    vouched_.try_emplace({what.node, lock->where}, lock->what);
  const auto* done = event_in<delivered>(what);
  if (!done)
    return;
  const auto known = vouched_.find({what.node, done->where});
  if (known == vouched_.end())
    return;
  if (known->second != done->what)
    caught_.try_emplace(done->where.source, done->where, what.node);
  vouched_.erase(known);
}

void expelled_check::judge(const final_state& end, duration at) {
  const node_status* last = nullptr;
  for (const auto& [node, status] : end.status)
    if (status.generation && (!last || *status.generation > *last->generation) &&
        status.members.contains(*status.generation))
      last = &status;
  checked(end, caught_.size(), " sources caught");
  if (!last)
    return;
  for (const auto& [source, how] : caught_)
    if (last->members.at(*last->generation).contains(source))
      complain(at, node_name(how.second) + " holds two contents of " + text(how.first) + ", and " +
                     node_name(source) + " is still a member of generation " +
                     std::to_string(*last->generation));
}

void takeover_check::judge(const final_state& end, duration at) {
  std::map<std::pair<bool, node_index>, int> wanted; // by whether the node joins
  for (const auto& spec : end.nodes.what().workloads)
    if (const auto* changes = spec.as<membership_spec>())
      for (const bool joins : {true, false})
        for (const auto who : joins ? changes->join : changes->leave)
          ++wanted[{joins, who}];
  std::size_t generations = 0;
  for (const auto& [node, status] : end.status) {
    generations = std::max(generations, status.members.size());
    auto left = wanted;
    const auto* before = status.members.empty() ? nullptr : &status.members.begin()->second;
    for (const auto& [number, members] : status.members) {
      std::vector<node_index> changed;
      std::ranges::set_symmetric_difference(*std::exchange(before, &members), members,
                                            std::back_inserter(changed));
      for (const auto who : changed)
        if (const bool joins = members.contains(who);
            (joins || !end.nodes.lies(who)) && --left[{joins, who}] < 0)
          complain(at, node_name(who) + (joins ? " has joined" : " was removed") + " in generation " +
                         std::to_string(number) + ", although no correct member had asked for that");
    }
  }
  checked(end, generations, " generations");
}

void history_check::look(const cluster& nodes, duration at) {
  for (node_index i = 0; i < nodes.size(); ++i) {
    if (!nodes.up(i) || nodes.lies(i))
      continue;
    const auto kept = nodes.life(i)->kept();
    most_ = std::max(most_, kept);
    if (kept > kept_max)
      complain(at, node_name(i) + " keeps " + std::to_string(kept) +
                     " delivered slots with what proves them, more than " + std::to_string(kept_max));
  }
  checked(most_, " delivered slots kept", "at most ");
}

} // namespace troupe::lab
