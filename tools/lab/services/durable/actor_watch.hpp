// SPDX-License-Identifier: BSD-3-Clause
// Looks into the simulated workers of one run while it goes on. It decides how long the handlers and tasks of
// guilty actors block, and collects the findings of the checks that the final history cannot decide
// (docs/reference/scenarios.md, "Checks of durable actors"). The run's actor_database owns it. Thread-safe.
#pragma once

#include "actors/durable/calls/link_interface.hpp"
#include "actors/durable/durable_interface.hpp"
#include "tools/lab/services/durable/durable.hpp"

#include <array>
#include <mutex>
#include <set>

namespace troupe::lab {

class venue;

class actor_watch final : public durable::simulation_observer {
public:
  enum rule : std::uint8_t { in_time, budgets, sent_once, consistent, stopped, limited, rule_count };
  struct rule_text {
    std::string_view name;
    std::string_view says;
    std::string_view counted; ///< Follows finding::count in the report.
  };
  static constexpr std::array<rule_text, rule_count> rules{{
    {"handled-in-time",
     "no call, message or timer waits for another durable actor, and stopped tasks end in time",
     " calls, messages, timers and tasks"},
    {"budgets-kept", "loaded states, held answers and messages in flight stay within their budgets of bytes",
     " KiB of states in one shard at most"},
    {"sent-once", "no message between durable actors is sent again while its first copy is on the link",
     " transfers"},
    {"shards-consistent", "the records of each shard agree with each other after each commit", " commits"},
    {"cancelled-tasks-stop", "no try of a flow's task begins after its step was cancelled or has ended",
     " tries"},
    {"limits-kept", "no more tasks run than `at_once` allows, on the workers that have their leases",
     " tries"},
  }};
  struct finding {
    std::size_t count = 0;
    std::string violation = {}; ///< The first one, or empty.
    duration at = {};
  };

  /// Only the rules that `what` names are watched, as some cost time in each commit.
  actor_watch(calls_spec spec, const scenario& what, const venue& at, duration load_from, random_stream rng);

  duration time_of_turn(const durable::shard& in, const durable::turn_job& job) override;
  duration time_of_task(const durable::task_due& due, std::shared_ptr<const time_point> lease_until) override;
  void after_job(durable::shard_id id, const durable::shard& which) override;
  /// Nobody else may use the store during this call.
  void after_commit(durable::actor_store& store, durable::shard_id id);
  /// The workload has got an answer for the call, or has given the call up.
  void call_ended(const durable::call_record& call);
  bool watches_links() const { return is_watched_[budgets] || is_watched_[sent_once]; }
  /// `under_way` has the earlier packets that are still on the same connection, in the same direction.
  void packet_sent(const durable::packet& content, const std::vector<durable::packet>& under_way);

  finding finding_of(rule which);

private:
  /// The role, the receiver, the tag, the table, and a hash of the body. A task has only the first three, as
  /// the message that ends it has another table and body.
  using letter_name =
    std::tuple<durable::letter_role, durable::actor_name, std::string, std::string, std::size_t>;

  // All need the lock.
  duration now() const { return clock_->now() - origin_; }
  void complain(rule which, std::string violation);
  bool is_guilty(const durable::actor_name& actor) const;
  duration blocked_time(const durable::actor_name& actor, duration most);
  void expect(const durable::turn_job& job, duration ends);
  void arrived(const durable::letter& message);
  void judge_delay(const durable::letter& message, duration delay);
  void judge_try(const durable::task_due& due, const std::shared_ptr<const time_point>& lease_until);
  void judge_memory(const durable::shard& in, const durable::turn_job& job);

  const calls_spec spec_;
  const std::shared_ptr<const node_clock> clock_; // The true time, which no fault changes.
  const time_point origin_;                       // The start of the run, by that clock.
  const duration load_until_;
  std::array<bool, rule_count> is_watched_{}; // Does not change after the constructor.
  std::mutex guard_;
  random_stream rng_;
  std::array<finding, rule_count> findings_;
  std::map<letter_name, duration> due_; // When each letter that a turn has ordered should reach its handler.
  std::map<durable::shard_id, std::set<std::string>>
    may_begin_; // The stored tasks that nothing has cancelled.
  std::multimap<std::string, std::weak_ptr<const time_point>> tries_; // By the names of their limits.
};

} // namespace troupe::lab
