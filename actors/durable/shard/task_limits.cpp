// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/shard/task_limits.hpp"

#include "actors/durable/store/record_builder.hpp"

namespace troupe::durable {
namespace {

/// No kind can have this name. It only serves to give each limit a shard.
constexpr auto limit_kind = "(limit)";
/// One free place may let two tasks in, so a limit fills up soon after it was raised.
constexpr std::uint64_t places_given_max = 2;
/// So many tickets are loaded before their turns, or each free place would wait for a read.
constexpr std::uint64_t tickets_ahead = 16;

std::string limit_key(const letter& message) {
  return limit_prefix + message.at_once.name;
}

std::string ticket_key(const letter& message, std::uint64_t ticket) {
  return ticket_prefix + message.at_once.name + big_endian(ticket);
}

letter place_for(const letter& wanted) {
  return {.to = wanted.from,
          .table = std::string{place_given_table},
          .from = wanted.to,
          .task_id = wanted.task_id,
          .at_once = wanted.at_once};
}

} // namespace

letter to_limit(std::string_view table, const actor_name& from, const task_limit& limit,
                std::uint64_t serial) {
  return {.to = {limit_kind, limit.name},
          .table = std::string{table},
          .from = from,
          .task_id = serial,
          .at_once = limit};
}

std::string encode(const limit_record& record) {
  record_builder out;
  return out.finish(wire::CreateDurableLimit(out, record.taken, record.first, record.end));
}

template <>
std::optional<limit_record> decode(const std::string& value) {
  const auto* root = verified_root<wire::DurableLimit>(value);
  return root == nullptr ? std::nullopt
                         : std::optional{limit_record{root->taken(), root->first(), root->end()}};
}

bool task_limits::can_take(const letter& message, store_job& next, time_point now) {
  const auto* const limit = limits_.find(limit_key(message), next, now);
  if (limit == nullptr || message.table != place_freed_table)
    return limit != nullptr;
  const auto [taken, first, end] = limit->record;
  bool has_all = true;
  for (auto ticket = first; ticket < std::min(end, first + tickets_ahead); ++ticket)
    if (tickets_.find(ticket_key(message, ticket), next, now) == nullptr && ticket < first + places_given_max)
      has_all = false;
  return has_all;
}

/// Each task brings the size of the limit along. A task only waits while a place is taken, so a message
/// follows.
std::vector<letter> task_limits::take(const letter& message, store_job& next, time_point now) {
  auto& entry = *limits_.find(limit_key(message), next, now);
  limits_.mark_changed(limit_key(message), entry);
  auto& [taken, first, end] = entry.record;
  std::vector<letter> given;
  if (message.table == place_freed_table) {
    taken -= std::min<std::uint64_t>(taken, 1);
    for (const auto until = std::min(end, first + places_given_max); first < until; ++first) {
      const auto key = ticket_key(message, first);
      auto& ticket = *tickets_.find(key, next, now);
      if (!ticket.record.empty() && taken >= ticket.record.at_once.places)
        break;
      if (!ticket.record.empty()) {
        given.push_back(place_for(std::exchange(ticket.record, {})));
        ++taken;
      }
      tickets_.mark_changed(key, ticket);
    }
  } else if (first == end && taken < message.at_once.places) {
    given.push_back(place_for(message));
    ++taken;
  } else {
    const auto key = ticket_key(message, end++);
    auto& ticket = tickets_.overwrite(key);
    static_cast<letter&>(ticket.record) = message;
    tickets_.mark_changed(key, ticket);
  }
  return given;
}

bool task_limits::take_loaded(const std::string& key, const std::optional<std::string>& value) {
  key.front() == limit_prefix ? limits_.take_loaded(key, value) : tickets_.take_loaded(key, value);
  return value != "";
}

void task_limits::limit_memory() {
  constexpr std::size_t cached_max = 8 * tickets_ahead;
  limits_.limit(cached_max, SIZE_MAX);
  tickets_.limit(cached_max, SIZE_MAX);
}

} // namespace troupe::durable
