// SPDX-License-Identifier: BSD-3-Clause
#include <troupe/test.hpp>

#include "tools/testkit/shell_word.hpp"

#include <fmt/format.h>

#include <charconv>
#include <cstdlib>
#include <fstream>
#include <iostream>
#include <stdexcept>

namespace troupe::test {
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

void play(std::uint64_t seed, const std::function<void(simulation&)>& test) {
  simulation world{seed};
  const auto report = [&](const std::string& why) {
    std::cerr << world.story() << why << "Seed " << seed << " failed after " << in_seconds(world.now())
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

} // namespace

std::string simulation::replay() const {
  return fmt::format("{}={} {}", variable, seed(), command_line());
}

void for_seeds(std::uint64_t first, std::uint64_t last, const std::function<void(simulation&)>& test) {
  if (first > last)
    throw std::invalid_argument{
      fmt::format("there are no seeds from {} to {}: name the lower one first", first, last)};
  if (const auto only = chosen_seed())
    return play(*only, test);
  for (auto seed = first; seed <= last; ++seed)
    play(seed, test);
}

} // namespace troupe::test
