// SPDX-License-Identifier: BSD-3-Clause
// Tries the kinds of a program against a store, for the command `durable check`. It only gets a frozen view,
// so it cannot change the store. It blocks the caller's thread, and runs the user's `migrate` functions
// there.
#pragma once

#include "actors/durable/api/kind.hpp"
#include "actors/durable/store/actor_store.hpp"

#include <functional>

namespace troupe::durable {

struct store_report {
  /// The most findings in each list. Further ones are counted in one more, so that the memory stays bounded.
  static constexpr std::size_t findings_max = 100;

  /// The records that were read for one kind of the program, including those that have failed.
  struct kind_counts {
    std::uint32_t version = 0;
    std::uint32_t stored_version = 0; ///< 0 if the store does not know the kind.
    std::uint64_t states = 0;
    std::uint64_t older_states = 0; ///< Those of the states that a lower version has stored.
    std::uint64_t messages = 0;
    std::uint64_t timers = 0;
    std::uint64_t tasks = 0;
    std::uint64_t dead_letters = 0;
    std::uint64_t entries = 0; ///< Of all maps and logs.
    std::uint64_t flows = 0;
  };
  /// All records of one kind that have the same trouble.
  struct finding {
    std::string kind; ///< Empty if the records are too damaged to tell.
    std::string what;
    std::uint64_t count = 0;
    std::string example = {}; ///< The first of the records, and its error if there is one.
  };

  std::map<std::string, kind_counts, std::less<>> kinds = {};
  std::vector<std::string> refusals = {}; ///< Why the program would not start: at most one for each kind.
  std::vector<finding> failures = {};     ///< Records that the program cannot read, or would lose a value of.
  std::vector<finding> lacking = {};      ///< Records of kinds and messages that the program does not have.
  std::vector<finding> warnings =
    {}; ///< Flows that go on, although the program would have slept for another time.
};

/// Compares the kinds with the catalog, and then reads and migrates each state, entry and letter as a turn
/// would. Fails only if the kinds are invalid, or the store cannot be read. `progress` gets the size of each
/// record.
expected<store_report, explained> check_store(const std::vector<kind>& kinds, frozen_store& store,
                                              const std::function<void(std::size_t)>& progress);

} // namespace troupe::durable
