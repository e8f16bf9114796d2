// SPDX-License-Identifier: BSD-3-Clause
#include "node/program.hpp"

namespace troupe {
namespace {

struct running_program {
  program additions;
  std::string path = "troupe";
};

running_program& the_running_program() {
  static running_program only;
  return only;
}

} // namespace

void set_program(program additions, const char* path) {
  auto& running = the_running_program();
  if (path != nullptr &&
      (!additions.kinds.empty() || !additions.services.empty() || additions.data_type.value))
    running.path = path;
  running.additions = std::move(additions);
}

const program& this_program() {
  return the_running_program().additions;
}

const std::string& program_path() {
  return the_running_program().path;
}

std::string program_name() {
  return program_path().substr(program_path().rfind('/') + 1);
}

} // namespace troupe
