// SPDX-License-Identifier: BSD-3-Clause
// Passes the files of a corpus folder to a fuzz target, so that CTest repeats earlier findings with any
// compiler. Fails if the folder is missing or empty, as that would test nothing.
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <string>
#include <vector>

using fuzz_target = int (*)(const std::uint8_t* data, std::size_t size);

static std::map<std::string, fuzz_target>& fuzz_targets() {
  static std::map<std::string, fuzz_target> by_name;
  return by_name;
}

/// The files that CMakeLists.txt generates call this function before main begins.
bool add_fuzz_target(const char* name, fuzz_target target) {
  return fuzz_targets().emplace(name, target).second;
}

int main(int argc, char** argv) {
  if (argc != 3 || !fuzz_targets().contains(argv[1])) {
    std::fputs("usage: fuzz_replays NAME CORPUS_FOLDER, for a file tests/fuzz/NAME_fuzz.cpp\n", stderr);
    return 2;
  }
  std::size_t files = 0;
  std::error_code failed;
  for (const auto& entry : std::filesystem::directory_iterator(argv[2], failed)) {
    std::ifstream in(entry.path(), std::ios::binary);
    const std::vector<char> text{std::istreambuf_iterator<char>(in), {}};
    std::vector<std::uint8_t> bytes(text.begin(), text.end());
    fuzz_targets().at(argv[1])(bytes.data(), bytes.size());
    ++files;
  }
  std::printf("%zu inputs replayed\n", files);
  return files == 0 ? 1 : 0;
}
