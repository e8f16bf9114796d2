// SPDX-License-Identifier: BSD-3-Clause
// The CPU quota, in a made-up tree of cgroups.
#include "actors/durable/threads/usable_cores.hpp"
#include "tests/support/scratch_folder.hpp"

#include <catch2/catch.hpp>

TEST_CASE("usable cores: the smallest quota above a process counts", "[system][durable]") {
  const troupe::test::scratch_folder root;
  const auto cores_with = [&](const char* file, const char* text) {
    std::filesystem::create_directories((root.path() / file).parent_path());
    std::ofstream{root.path() / file} << text;
    return troupe::durable::cores_by_quota(root.path());
  };
  CHECK(cores_with("proc/self/cgroup", "1:cpu:/other\n0::/slice/own\n") == SIZE_MAX);
  CHECK(cores_with("sys/fs/cgroup/other/cpu.max", "100000 100000\n") == SIZE_MAX);
  CHECK(cores_with("sys/fs/cgroup/slice/cpu.max", "max 100000\n") == SIZE_MAX);
  CHECK(cores_with("sys/fs/cgroup/slice/own/cpu.max", "450000 100000\n") == 5);
  CHECK(cores_with("sys/fs/cgroup/cpu.max", "150000 50000\n") == 3);
}
