// SPDX-License-Identifier: BSD-3-Clause
// The limits of task_options::at_once whose names belong to this shard (docs/protocols/durable.md, "Limits of
// tasks"). Part of shard_data. Pure.
//
// A limit is a semaphore with a queue. The shards of the tasks talk to it with ordinary messages, which
// arrive exactly once and in order. So no place is lost or given twice, whichever worker dies.
#pragma once

#include "actors/durable/api/kind.hpp"
#include "actors/durable/shard/store_view.hpp"

namespace troupe::durable {

constexpr char limit_prefix = 'q';
constexpr char ticket_prefix = 'u';

// The tables of those messages, which are stored. `task_id` has the serial of the task.
constexpr std::string_view place_wanted_table = "troupe.place_wanted";
constexpr std::string_view place_given_table = "troupe.place_given";
constexpr std::string_view place_freed_table = "troupe.place_freed";
inline bool is_about_place(const letter& message) {
  return message.table.starts_with(place_table_prefix);
}
/// Returns a message from the actor of a task to the task's limit.
letter to_limit(std::string_view table, const actor_name& from, const task_limit& limit,
                std::uint64_t serial);

/// A task that waits for its place is stored as if it were due in the year 2255.
constexpr std::uint64_t held_until_ms = 9'000'000'000'000;
inline std::string held_task_key(std::uint64_t serial) {
  return timed_key(task_prefix, held_until_ms, serial);
}

struct limit_record {
  using stored = limit_record;
  std::uint64_t taken = 0;
  // The tickets of the tasks that wait.
  std::uint64_t first = 0;
  std::uint64_t end = 0;

  bool empty() const { return taken == 0 && first == end; }
};
std::string encode(const limit_record& record);
template <>
std::optional<limit_record> decode(const std::string& value);

/// A letter that is loaded by its key.
struct loaded_letter : letter {
  using stored = letter;
  bool empty() const { return table.empty(); }
};

class task_limits {
public:
  static bool owns(const std::string& key) {
    return key.front() == limit_prefix || key.front() == ticket_prefix;
  }

  /// Whether the records for a message to a limit are loaded. If not, `next` loads them.
  bool can_take(const letter& message, store_job& next, time_point now);
  /// Returns the places that the limit now gives out. can_take() must have returned true.
  std::vector<letter> take(const letter& message, store_job& next, time_point now);

  /// Returns false if the record is damaged.
  bool take_loaded(const std::string& key, const std::optional<std::string>& value);
  void cancel_load(const std::string& key) {
    key.front() == limit_prefix ? limits_.cancel_load(key) : tickets_.cancel_load(key);
  }
  bool has_changes() const { return limits_.has_changes() || tickets_.has_changes(); }
  void write(record_changes& changes) {
    limits_.write(changes);
    tickets_.write(changes);
  }
  void forget_wants() {
    limits_.forget_wants();
    tickets_.forget_wants();
  }
  void limit_memory();

private:
  record_cache<limit_record> limits_;
  record_cache<loaded_letter> tickets_; // Each has the message with which a task has asked for its place.
};

} // namespace troupe::durable
