// SPDX-License-Identifier: BSD-3-Clause
#include <troupe/test.hpp>

#include "tools/lab/branch/explanation_text.hpp"
#include "tools/lab/branch/explorer.hpp"
#include "tools/testkit/shell_word.hpp"
#include "tools/testkit/simulation_parts.hpp"

#include <fmt/format.h>

#include <charconv>
#include <cstdlib>
#include <fstream>
#include <iostream>
#include <stdexcept>
#include <thread>

namespace troupe::test {

/// A simulation that follows a branch.
class guided_test {
public:
  guided_test(const lab::branch_order& order, lab::run_journal* journal) : world(order.seed) {
    auto& parts = *world.parts_;
    parts.branch = order.path;
    parts.guide.emplace(parts.venue, parts.plan, *parts.marks, order.path, journal);
    if (journal && journal->tell)
      parts.trouble->listener = &*parts.guide;
  }
  ~guided_test() { world.parts_->trouble->listener = nullptr; }

  /// An exception of the test becomes a failed check.
  lab::run_record record(const std::function<void(simulation&)>& test) {
    lab::run_record run;
    try {
      test(world);
    } catch (const std::exception& error) {
      run.checks.push_back({without_numbers(error.what()), false, error.what(), world.now()});
    } catch (...) {
      run.checks.push_back({"assertion", false, "an assertion of the test framework", world.now()});
    }
    run.events = world.parts_->venue.events();
    run.trace_hash = fmt::format("{:016x}", world.parts_->venue.trace_hash());
    run.faults = world.parts_->all_faults();
    return run;
  }

  simulation world;

private:
  /// Failures are the same if only their numbers differ. The line in "file:17:" is kept.
  static std::string without_numbers(std::string_view text) {
    std::string rest;
    for (std::size_t at = 0; at < text.size();) {
      const auto end = std::min(text.find_first_not_of("-0123456789", at), text.size());
      const bool is_line = rest.ends_with(':') && text.substr(end).starts_with(':');
      rest += is_line ? text.substr(at, end - at + 1) : text.substr(end, 1);
      at = end + 1;
    }
    return rest;
  }
};

namespace {

constexpr const char* variable = "TROUPE_SIM_SEED";

/// The seed that the user wants to see again.
std::optional<std::uint64_t> chosen_seed() {
  const char* const set = std::getenv(variable);
  const std::string_view text = set ? set : "";
  if (text.empty())
    return std::nullopt;
  std::uint64_t seed = 0;
  const auto* const end = text.data() + text.size();
  if (const auto read = std::from_chars(text.data(), end, seed); read.ec != std::errc{} || read.ptr != end)
    throw std::invalid_argument{fmt::format("{} is {}, but must be a seed, such as 17", variable, text)};
  return seed;
}

/// How this process was started, as a line for a shell.
std::string command_line() {
  std::ifstream in{"/proc/self/cmdline", std::ios::binary};
  std::string all;
  for (std::string word; std::getline(in, word, '\0');)
    all += (all.empty() ? "" : " ") + shell_word(word);
  return all;
}

std::string_view environment_text(const char* name) {
  const char* const value = std::getenv(name);
  return value ? value : "";
}

bool is_switched_on(const char* name) {
  return !environment_text(name).empty() && environment_text(name) != "0";
}

std::string replay_command_of(std::uint64_t seed, const lab::branch_path& path) {
  return fmt::format("{}={}{}{} {}", variable, seed,
                     path.empty() ? "" : " TROUPE_SIM_BRANCH=", lab::branch_text(path), command_line());
}

lab::branch_pool pool_of(const std::function<void(simulation&)>& test) {
  return {[&test](std::uint64_t seed, const lab::branch_path& path, lab::run_journal& journal) {
            return guided_test{{seed, path}, &journal}.record(test);
          },
          std::max(1U, std::thread::hardware_concurrency())};
}

void play(const lab::branch_order& order, const std::function<void(simulation&)>& test) {
  guided_test guided{order, nullptr};
  auto& world = guided.world;
  const auto report = [&](const std::string& why) {
    std::cerr << world.story() << why << "Seed " << order.seed << " failed after " << in_seconds(world.now())
              << " s of virtual time. Run it again:\n  " << world.replay() << std::endl;
  };
  try {
    test(world);
  } catch (const std::exception& why) {
    report(fmt::format("{}\n", why.what()));
    throw;
  } catch (...) { // of a test framework, which prints the reason itself
    report("");
    throw;
  }
}

void play_and_explain(const lab::branch_order& order, const std::function<void(simulation&)>& test) {
  try {
    play(order, test);
  } catch (...) {
    if (is_switched_on("TROUPE_SIM_EXPLAIN")) {
      std::cerr << "Playing branches to explain it ..." << std::endl;
      const auto found = lab::explain_failure(order, pool_of(test), 0);
      const auto replay = [&](const lab::branch_path& path) { return replay_command_of(order.seed, path); };
      std::cerr << (found ? lab::explanation_text(*found, replay)
                          : "No explanation: " + found.error().text + "\n");
    }
    throw;
  }
}

void explore(lab::explorer search, const std::function<void(simulation&)>& test) {
  for (auto round = search.next_round(); !round.empty(); round = search.next_round()) {
    const auto outcomes = pool_of(test).play(round).value();
    for (std::size_t i = 0; i < round.size(); ++i) {
      if (outcomes[i].failure.empty())
        continue;
      if (!outcomes[i].broke_off)
        play_and_explain(round[i], test); // throws what the test throws
      throw std::runtime_error{fmt::format("{}. Run it again:\n  {}", outcomes[i].failure,
                                           replay_command_of(round[i].seed, round[i].path))};
    }
    search.learn(round, outcomes);
  }
}

} // namespace

std::string simulation::replay() const {
  return replay_command_of(seed(), parts_->branch);
}

void for_seeds(std::uint64_t first, std::uint64_t last, const std::function<void(simulation&)>& test) {
  if (first > last)
    throw std::invalid_argument{
      fmt::format("there are no seeds from {} to {}: name the lower one first", first, last)};
  const auto branch = lab::parse_branch(environment_text("TROUPE_SIM_BRANCH"));
  if (!branch)
    throw std::invalid_argument{"TROUPE_SIM_BRANCH: " + branch.error().text};
  if (const auto only = chosen_seed())
    return play_and_explain({*only, *branch}, test);
  if (!branch->empty())
    throw std::invalid_argument{"TROUPE_SIM_BRANCH needs the seed of its run in TROUPE_SIM_SEED"};
  if (is_switched_on("TROUPE_SIM_EXPLORE"))
    return explore({first, std::max(last - first, last - first + 1)}, test); // the sum may wrap
  for (auto seed = first; seed <= last; ++seed)
    play_and_explain({seed, {}}, test);
}

} // namespace troupe::test
