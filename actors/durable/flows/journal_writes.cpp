// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/flows/journal_writes.hpp"

namespace troupe::durable {

void append_turn(flow_record& flow, std::string turn, record_changes& changes) {
  if (flow.has_short_journal())
    flow.short_journal.emplace_back();
  const auto number = flow.end_turn++;
  replace_turn(flow, number, std::move(turn), changes);
}

void replace_turn(flow_record& flow, std::uint64_t number, std::string turn, record_changes& changes) {
  if (flow.has_short_journal())
    flow.short_journal.at(number - flow.first_turn) = std::move(turn);
  else
    changes[flow_key(flow.start.to, flow.id, number)] = std::move(turn);
}

void drop_last_turn(flow_record& flow, record_changes& changes) {
  if (flow.has_short_journal())
    flow.short_journal.pop_back();
  changes.erase(flow_key(flow.start.to, flow.id, --flow.end_turn));
}

void erase_journal(flow_record& flow, record_changes& changes) {
  if (!flow.has_short_journal())
    for (auto number = flow.first_turn; number < flow.end_turn; ++number)
      changes[flow_key(flow.start.to, flow.id, number)] = std::nullopt;
  flow.short_journal.clear();
  flow.first_turn = flow.next_turn = flow.end_turn;
  flow.bytes = 0;
}

void move_long_journal_out(flow_record& flow, record_changes& changes) {
  // Up to this size, rewriting a journal with its flow costs less than writing and erasing a record for each
  // turn. The flow's record then still fits into a row of PostgreSQL without compression.
  constexpr std::size_t short_bytes_max = 1'024;
  std::size_t size = 0;
  for (const auto& each : flow.short_journal)
    size += each.size();
  if (size > short_bytes_max)
    for (auto number = flow.first_turn; auto& each : std::exchange(flow.short_journal, {}))
      replace_turn(flow, number++, std::move(each), changes);
}

} // namespace troupe::durable
