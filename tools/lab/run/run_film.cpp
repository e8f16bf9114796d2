// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/run/run_film.hpp"

#include "tools/lab/cluster/cluster.hpp"
#include "transport/sim/sim_world.hpp"

#include <algorithm>

namespace troupe::lab {

template <class Record>
void run_film::keep(const char* name, std::vector<Record>& list, Record record) {
  if (list.size() < records_max)
    list.push_back(std::move(record));
  else
    cut_lists.insert(name);
}

void run_film::saw(const observation& seen) {
  const event_record event{seen.node, seen.at, observation_text(seen)};
  if (std::holds_alternative<started>(seen.what) || std::holds_alternative<stopped>(seen.what))
    keep("starts and stops", lives, event);
  else if (!event.text.empty())
    keep("events", events, event);
}

void run_film::passed(const frame_seen& frame) {
  keep("messages", messages,
       {frame.from, frame.to, std::string{frame.name}, frame.sent, frame.received, frame.lost});
}

void run_film::look(const cluster& nodes, std::size_t faults) {
  constexpr duration pause = std::chrono::milliseconds{100};
  const auto now = nodes.at().now();
  auto* const world = nodes.at().world();
  if (!world || cut_lists.contains("connections") || (now < next_look_ && faults == faults_seen_))
    return;
  next_look_ = now + pause;
  faults_seen_ = faults;
  decltype(linked_) linked;
  for (const auto& [dialler, listener] : world->working_links())
    if (const auto from = nodes.who().find(dialler), to = nodes.who().find(listener); from && to)
      linked.emplace(std::min(*from, *to), std::max(*from, *to));
  std::vector<std::pair<node_index, node_index>> changed;
  std::ranges::set_symmetric_difference(linked_, linked, std::back_inserter(changed));
  for (const auto& ends : changed)
    keep("connections", links, {now, ends, linked.contains(ends)});
  linked_ = std::move(linked);
}

void run_film::list_actors(duration now) {
  for (auto& actor : live_actors->list(time_point{now}))
    keep("actors", actors, std::move(actor));
}

} // namespace troupe::lab
