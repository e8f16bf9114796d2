// SPDX-License-Identifier: BSD-3-Clause
#include "tools/process/worker_process.hpp"

#include "tools/cli/cluster_api.hpp"

#include <fmt/format.h>

#include <csignal>
#include <fstream>
#include <sstream>

namespace troupe {

worker_process::worker_process(const std::string& folder, const std::string& name, const std::string& store,
                               const std::string& kinds, bool keeps_ports) {
  start(folder, name,
        {"--listen", "127.0.0.1:0", "--api", "127.0.0.1:0", "--kinds", kinds, "--stop-delay", "0"},
        {{cli::store_variable, store}}, keeps_ports);
}

worker_process::worker_process(const std::string& folder, const std::string& name, const joining& how)
  : log_(how.log) {
  start(folder, name, {"--join", how.controller}, {}, false);
}

void worker_process::start(const std::string& folder, const std::string& name, std::vector<std::string> flags,
                           std::map<std::string, std::string> environment, bool keeps_ports) {
  if (log_.empty())
    log_ = fmt::format("{}/{}.log", folder, name);
  file_ = fmt::format("{}/workers/{}.json", folder, name);
  if (!keeps_ports)
    std::filesystem::remove(file_); // otherwise address() could return the address of an earlier process
  flags.insert(flags.begin(), {own_path(), "cluster", "worker", "--folder", folder, "--name", name});
  keeper_ = start_in_background(
    flags, {.environment = std::move(environment), .directory = {}, .ends_with_parent = true}, log_);
}

worker_process::~worker_process() {
  const auto working = child();
  if (is_running(keeper_))
    ::kill(keeper_.pid, SIGKILL);
  if (working > 0)
    ::kill(working, SIGKILL);
  end_process(keeper_, child_process::seconds{5});
}

std::string worker_process::address(const char* field) const {
  const auto until = std::chrono::steady_clock::now() + std::chrono::minutes{1};
  do
    if (const auto known = cli::read_object(file_); known.contains(field))
      return cli::text_in(known, field);
  while (!ends_within(keeper_, std::chrono::milliseconds{20}) && std::chrono::steady_clock::now() < until);
  std::ostringstream log;
  log << std::ifstream{log_}.rdbuf();
  throw std::runtime_error{"a worker has not started: " + log.str()};
}

pid_t worker_process::child() const {
  pid_t first = 0;
  if (is_running(keeper_))
    std::ifstream{fmt::format("/proc/{0}/task/{0}/children", keeper_.pid)} >> first;
  return first;
}

} // namespace troupe
