// SPDX-License-Identifier: BSD-3-Clause
// Counts the cores that this process may use. The machine can have far more, as in a container.
#pragma once

#include <sched.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

namespace troupe::durable {

/// Returns the smallest CPU quota of this process's cgroup (version 2) and its parents, in whole cores.
inline std::size_t cores_by_quota(const std::filesystem::path& root = "/") {
  std::ifstream groups{root / "proc/self/cgroup"};
  std::filesystem::path own = "cgroup";
  for (std::string line; std::getline(groups, line);)
    if (line.starts_with("0::/"))
      own /= line.substr(4);
  std::size_t cores = SIZE_MAX;
  for (auto folder = root / "sys/fs"; const auto& name : own) {
    std::ifstream limit{(folder /= name) / "cpu.max"};
    if (std::size_t quota = 0, period = 0; limit >> quota >> period && period > 0)
      cores = std::min(cores, (quota + period - 1) / period);
  }
  return cores;
}

inline std::size_t usable_cores() {
  cpu_set_t cores;
  const int allowed = ::sched_getaffinity(0, sizeof cores, &cores) == 0 ? CPU_COUNT(&cores) : CPU_SETSIZE;
  // Even a small quota allows short bursts on several cores.
  return std::min(static_cast<std::size_t>(allowed), std::max<std::size_t>(cores_by_quota(), 2));
}

} // namespace troupe::durable
