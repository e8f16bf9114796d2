// SPDX-License-Identifier: BSD-3-Clause
// Makes random reads and writes of a ledger's collections. The ledger's state has a model of them, which is
// committed in the same turns, so each read can be checked at once.
#pragma once

#include "actors/durable/api/turn.hpp"
#include "ledger_generated.h"

namespace troupe::lab {

struct ledger_model {
  using item = troupe_ledger::ItemT;
  using numbered_ids = std::vector<std::pair<std::uint64_t, std::uint64_t>>;

  static constexpr durable::stored_map<std::uint64_t, item> map{"map"};
  static constexpr durable::stored_log<item> log{"log", {.keep = 40}};

  static numbered_ids ids_in(const auto& entries) {
    numbered_ids ids;
    for (const auto& [key, value] : entries)
      ids.emplace_back(key, value.id);
    return ids;
  }

  numbered_ids in_map(std::uint64_t from = 0, std::uint64_t until = UINT64_MAX) const {
    numbered_ids ids;
    for (auto key = from; key < std::min<std::uint64_t>(until, state.map.size()); ++key)
      if (state.map[key] != 0)
        ids.emplace_back(key, state.map[key]);
    return ids;
  }
  numbered_ids in_log(std::uint64_t from = 0) const {
    numbered_ids ids;
    for (auto number = std::max(from, state.trimmed + 1); number <= state.log.size(); ++number)
      ids.emplace_back(number, state.log[number - 1]);
    return ids;
  }

  void use(durable::turn& turn) const {
    for (auto steps = turn.random() % 12; steps > 0; --steps)
      turn.random() % 2 == 0 ? write(turn) : read(turn);
  }

  troupe_ledger::LedgerT& state;

private:
  void write(durable::turn& turn) const {
    const auto key = turn.random() % state.map.size();
    const auto id = turn.random() | 1U;
    if (const auto dice = turn.random() % 100; dice < 45) {
      state.map[key] = id;
      turn[map].put(key, {id});
    } else if (dice < 65) {
      state.map[key] = 0;
      turn[map].erase(key);
    } else if (dice < 66) {
      std::ranges::fill(state.map, 0);
      turn[map].clear();
    } else if (dice < 67) {
      state.trimmed += id % (state.log.size() - state.trimmed + 1);
      turn[log].trim(state.trimmed + 1);
    } else {
      state.log.push_back(id);
      state.trimmed += state.log.size() - state.trimmed > log.options.keep ? 1U : 0U;
      expect(turn[log].append({id}) == state.log.size(), "append");
    }
  }

  void read(durable::turn& turn) const {
    const auto from = turn.random() % state.map.size();
    const auto until = from + turn.random() % state.map.size();
    const auto count = turn.random() % 8;
    const auto first_of = [count](numbered_ids ids) {
      ids.resize(std::min<std::size_t>(ids.size(), count));
      return ids;
    };
    const auto wanted = in_map(from, until);
    if (const auto dice = turn.random() % 4; dice == 0) {
      expect(turn[map].get(from).value_or(item{}).id == state.map[from], "get");
    } else if (dice == 1) {
      expect(ids_in(turn[map].range(from, until, count)) == first_of(wanted), "range");
    } else if (dice == 2) {
      expect(ids_in(turn[map].range_backward(from, until, count)) ==
               first_of({wanted.rbegin(), wanted.rend()}),
             "range_backward");
    } else {
      const auto number = state.trimmed + turn.random() % (state.log.size() - state.trimmed + 2);
      expect(ids_in(turn[log].range(number, {}, count)) == first_of(in_log(number)), "the log's range");
    }
  }

  void expect(bool holds, const char* read_name) const {
    if (!holds && state.wrong_read.empty())
      state.wrong_read = read_name;
  }
};

} // namespace troupe::lab
