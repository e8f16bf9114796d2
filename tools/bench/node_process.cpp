// SPDX-License-Identifier: BSD-3-Clause
#include "tools/bench/node_process.hpp"

#include "tools/process/pause.hpp"

#include <fmt/format.h>

#include <filesystem>
#include <fstream>

namespace troupe::bench {
namespace {

constexpr child_process::seconds start_within{20};

std::vector<std::string> node_command(const std::string& data, const std::vector<std::string>& peers,
                                      const std::vector<std::string>& flags) {
  std::vector<std::string> made{own_path(), "node",     "--no-repl",           "--type", "none", "--data",
                                data,       "--listen", "/ip4/127.0.0.1/tcp/0"};
  for (const auto& each : peers)
    made.insert(made.end(), {"--peer", each});
  made.insert(made.end(), flags.begin(), flags.end());
  return made;
}

} // namespace

std::string own_path() {
  return std::filesystem::read_symlink("/proc/self/exe").string();
}

void rest_for(std::chrono::milliseconds time) {
  pause(time);
}

node_process::node_process(const std::vector<std::string>& peers, const std::vector<std::string>& flags)
  : process_(node_command(data_.path(), peers, flags)) {
  address_ = label("[P2P] listening on ");
  api_ = transport::parse_http_address(label("[API] http://")).value();
  if (!peers.empty())
    await("connecting",
          [&] { return ask("GET", "/api/v1/peers").find("\"session\":true") != std::string::npos; });
  idle_mb_ = memory("VmRSS:");
}

http_response node_process::fetch(const http_request& what, std::chrono::milliseconds within) const {
  auto answer = transport::http_fetch(api_, what, within);
  if (!answer)
    throw std::runtime_error{answer.error().text};
  return *std::move(answer);
}

double node_process::metric(const std::string& name) const {
  const auto all = ask("GET", "/metrics");
  const auto at = all.find("\ntroupe_" + name + " ");
  if (at == std::string::npos)
    throw std::runtime_error{"a node has no metric " + name};
  return std::stod(all.substr(all.find(' ', at + 1)));
}

double node_process::used_mb() const {
  return memory("VmHWM:") - idle_mb_;
}

std::string node_process::label(const std::string& of) {
  const auto line = process_.read_until(of, start_within);
  if (!line)
    throw std::runtime_error{"a node does not start: " + process_.output()};
  return line->substr(line->find(of) + of.size());
}

double node_process::memory(std::string_view what) const {
  std::ifstream status{fmt::format("/proc/{}/status", process_.pid())};
  for (std::string line; std::getline(status, line);)
    if (line.starts_with(what))
      return std::stod(line.substr(what.size())) / 1'024;
  return 0;
}

} // namespace troupe::bench
