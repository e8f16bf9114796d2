// SPDX-License-Identifier: BSD-3-Clause
// What the controller remembers of the workers that it has lost (docs/protocols/cluster.md, "The plan"). It
// says for how long a lost worker holds up an upgrade, and which workers crash so often that shards should
// avoid them. The times are those of the controller's steady clock, as neither a wrong wall clock nor an
// outage of the store must start an upgrade. Only for a worker that an earlier controller has lost does the
// store's clock count. Pure.
#pragma once

#include "actors/durable/leases/plan.hpp"

#include <algorithm>

namespace troupe::durable {

class loss_history {
public:
  /// A worker that is lost within this time after it could have shards counts as lost in a row.
  static constexpr duration stable_after = std::chrono::seconds{30};
  static constexpr unsigned unstable_from = 3;

  /// Takes the notes of a round, and fills in `given_up` and `unstable`. See member_notes for `long_lost`.
  void observe(const cluster_plan& plan, plan_inputs& round, const std::set<std::uint64_t>& long_lost,
               time_point now) {
    std::erase_if(workers_, [&](const auto& each) { return plan.find(each.first) == nullptr; });
    for (const auto& listed : plan.members) {
      const auto note = std::ranges::find(round.live, listed.name, &member::name);
      const auto process = note == round.live.end() ? 0 : note->process;
      auto& seen = workers_.try_emplace(listed.name, worker{process, now, listed.is_gone()}).first->second;
      if (seen.process != process && seen.process != 0)
        seen.losses = listed.standing == standing::leaving || round.stopped.contains(seen.process) ? 0
                      : now < seen.since + pause_after(seen.losses) + stable_after ? seen.losses + 1
                                                                                   : 1;
      if (std::exchange(seen.process, process) != process)
        seen.since = now;
      seen.was_lost_before &= process == 0;
      if (process == 0 &&
          (now >= seen.since + awaited_for || (seen.was_lost_before && long_lost.contains(listed.process))))
        round.given_up.insert(listed.name);
      else if (process != 0 && now < seen.since + pause_after(seen.losses))
        round.unstable.insert(listed.name);
    }
  }

  /// For each missing worker, returns the time at which an upgrade stops waiting for that worker.
  std::map<std::string, time_point> awaited_until() const {
    std::map<std::string, time_point> all;
    for (const auto& [name, seen] : workers_)
      if (seen.process == 0)
        all[name] = seen.since + awaited_for;
    return all;
  }

private:
  struct worker {
    std::uint64_t process; ///< 0 while the worker is missing.
    time_point since;      ///< When `process` last changed.
    bool was_lost_before;  ///< This controller has never seen the worker run.
    unsigned losses = 0;   ///< How often in a row the worker was lost.
  };

  /// Returns for how long a worker that is back gets no shards: from 10 s up to about ten minutes.
  static duration pause_after(unsigned losses) {
    constexpr unsigned doublings_max = 6;
    return losses < unstable_from
             ? duration::zero()
             : std::chrono::seconds{10U << std::min(losses - unstable_from, doublings_max)};
  }

  std::map<std::string, worker> workers_;
};

} // namespace troupe::durable
