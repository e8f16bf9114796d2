// SPDX-License-Identifier: BSD-3-Clause
// Kinds and the records of one shard, for the tests of the shard's pure parts.
#pragma once

#include "actors/durable/api/kind_of.hpp"
#include "actors/durable/api/limits.hpp"
#include "actors/durable/shard/shard_data.hpp"
#include "actors/durable/shard/shard_messages.hpp"
#include "probe_generated.h"

#include <catch2/catch.hpp>

namespace shard_fixture {

using namespace troupe;
using namespace troupe::durable;
using namespace std::chrono_literals;
using probe::JobT;
using probe::NoteT;
using probe::PeekT;

constexpr std::size_t shards = 4;

/// A key whose actor of the kind "adder" is in this shard.
inline std::string key_in(shard_id shard) {
  for (int number = 0;; ++number)
    if (auto key = std::to_string(number); shard_of({"adder", key}, shards) == shard)
      return key;
}

/// Adds the number of a note to its state, and then does what the note's text says.
struct adder {
  static constexpr auto kind = "adder";
  using takes = messages<NoteT, PeekT>;
  using tasks = messages<JobT>;
  NoteT state;

  NoteT on(const NoteT& note, turn& current) {
    state.number += note.number;
    if (note.text == "send")
      current.send<adder>(key_in(1), NoteT{"", note.number});
    else if (note.text == "timer")
      current.set_timer("later", 2s, NoteT{"", 100});
    else if (note.text == "repeat")
      current.repeat_timer("again", 1s, NoteT{"", 100});
    else if (note.text == "task")
      current.start(JobT{});
    else if (note.text == "limited task")
      current.start(JobT{}, "limited", {.within = 3s});
    else if (note.text == "cancel")
      current.cancel_task("");
    else if (note.text == "refuse")
      throw refused{"no"};
    else if (note.text == "throw")
      throw std::runtime_error{"broken"};
    return {note.text == "large" ? std::string(message_max - 100, 'x') : "", state.number};
  }
  NoteT on(const PeekT&, turn&) const { return state; }
  static NoteT run(const JobT&, task&) { return {}; }
};

/// An adder of another kind, which also takes refusals.
struct careful_adder : adder {
  static constexpr auto kind = "careful";
  using takes = messages<NoteT, PeekT, refusal>;
  using adder::on;
  void on(const refusal&, turn&) { state.number = -1; }
};

struct memory_adder {
  static constexpr auto kind = "memory";
  static constexpr bool in_memory = true;
  using takes = messages<NoteT>;
  std::int64_t sum = 0;

  NoteT on(const NoteT& note, turn&) { return {"", sum += note.number}; }
};

template <class Message>
letter letter_with(const Message& message, actor_name to = {"adder", "a"}) {
  return {
    .to = std::move(to), .table = std::string{codec<Message>::table}, .body = codec<Message>::pack(message)};
}

/// The call with this number of the session 7. It has no deadline.
inline attempt attempt_of(std::uint64_t number, letter message, std::string idempotency_key = {}) {
  return {.request = std::make_shared<const call_request>(
            call_request{std::move(message), std::move(idempotency_key)}),
          .session = 7,
          .number = number,
          .lowest_open = 1,
          .deadline = time_point::max(),
          .entry = number,
          .tries = 1};
}

inline std::int64_t number_of(const call_outcome& outcome) {
  REQUIRE(outcome);
  return codec<NoteT>::unpack(*outcome).number;
}

inline call_errc error_of(const call_outcome& outcome) {
  REQUIRE_FALSE(outcome);
  return outcome.error().code;
}

/// What the store has of one shard.
struct stored_shard {
  std::map<std::string, std::string> records;

  job_result run(const store_job& job) {
    for (const auto& [key, value] : job.commit.changes)
      if (value)
        records[key] = *value;
      else
        records.erase(key);
    job_result result{commit_outcome::done};
    std::size_t size = 0;
    for (const auto& key : job.loads)
      if (size >= job_load_bytes_max)
        result.left_out.push_back(key);
      else if (records.contains(key))
        size += result.loaded.emplace_back(key, records[key]).second->size();
      else
        result.loaded.emplace_back(key, std::nullopt);
    for (const auto& range : job.scans)
      result.pages.emplace_back(range.from, scan(range));
    return result;
  }
  /// Runs jobs until `data` has nothing more to write or to read.
  void settle(shard_data& data) {
    while (data.has_job())
      REQUIRE(data.take_result(run(data.take_job())).empty());
  }

  record_page scan(const key_range& range) const {
    record_page page{{}, range.until};
    std::size_t size = 0;
    for (auto at = records.lower_bound(range.from); at != records.end() && at->first < range.until; ++at) {
      if (size >= range.bytes_max || page.records.size() == range.count_max) {
        page.next = at->first;
        break;
      }
      size += at->second.size();
      page.records.emplace_back(*at);
    }
    return page;
  }
  std::vector<letter> letters(char prefix) const {
    std::vector<letter> found;
    for (const auto& [key, value] : scan(range_of({prefix}, SIZE_MAX)).records)
      found.push_back(decode<letter>(value).value());
    return found;
  }
  /// The number in the state of an adder.
  std::int64_t sum(const std::string& key = "a") const {
    const auto found = records.find(actor_key({"adder", key}));
    return found == records.end() ? 0 : number_of(decode<state_record>(found->second).value().state);
  }
};

} // namespace shard_fixture
