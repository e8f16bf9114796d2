// SPDX-License-Identifier: BSD-3-Clause
#include "tests/interop/foreign_peer.hpp"
#include "tests/support/skip.hpp"
#include "tools/process/source_tree.hpp"

#include <catch2/catch.hpp>

#include <charconv>
#include <cstdlib>
#include <filesystem>
#include <iostream>

namespace troupe::test {
namespace {

const std::string folder = troupe::in_source_tree("tests/interop");
const std::string rust_folder = TROUPE_RUST_FOLDER;

/// The number after `prefix` in the output of the command, or 0 if it cannot run.
int version_of(const std::vector<std::string>& command, const std::string& prefix) {
  const auto outcome = run(command);
  const auto at = outcome.output.find(prefix);
  int number = 0;
  if (outcome.code == 0 && at != std::string::npos) {
    const char* digits = outcome.output.data() + at + prefix.size();
    std::from_chars(digits, outcome.output.data() + outcome.output.size(), number);
  }
  return number;
}

std::vector<std::string> command_of(foreign kind, const std::string& policy) {
  std::vector<std::string> command{TROUPE_GO_PEER};
  if (kind == foreign::js)
    command = {"node", folder + "/js/peer.mjs"};
  if (kind == foreign::rust)
    command = {rust_folder + "/debug/rust_peer"};
  if (!policy.empty())
    command.push_back(policy);
  return command;
}

/// The script `prepare` leaves this peer out, so that an ordinary run needs no Rust.
void build_rust_peer() {
  static const auto built = run({"cargo", "build", "--locked", "--manifest-path", folder + "/rust/Cargo.toml",
                                 "--target-dir", rust_folder},
                                {}, {}, child_process::seconds{3000});
  INFO(built.output);
  REQUIRE(built.code == 0);
}

} // namespace

std::string missing(foreign kind) {
  if (kind == foreign::rust)
    return version_of({"cargo", "--version"}, "cargo 1.") < 100 ? "Rust >= 1.100 is not installed" : "";
  if (kind == foreign::js) {
    if (version_of({"node", "--version"}, "v") < 26)
      return "Node >= 26 is not installed";
    return std::filesystem::exists(folder + "/js/node_modules/libp2p")
             ? ""
             : "run tools/dev interop first: npm packages are missing";
  }
  if (version_of({"go", "version"}, "go1.") < 27)
    return "Go >= 1.27 is not installed";
  return std::filesystem::exists(TROUPE_GO_PEER) ? ""
                                                 : "run tools/dev interop first: the Go peer is not built";
}

bool available(foreign kind) {
  const auto lacking = missing(kind);
  if (lacking.empty() && kind == foreign::rust)
    build_rust_peer();
  if (lacking.empty())
    return true;
  const char* ci = std::getenv("CI");
  if (kind != foreign::rust && ci && std::string{ci} == "true")
    FAIL(lacking);
  troupe::test::report_skip(lacking);
  return false;
}

foreign_peer::foreign_peer(foreign kind, const std::string& policy, const std::string& transport)
  : process_(command_of(kind, policy),
             {.merge_stderr = false, .environment = {{"PEER_TRANSPORT", transport}}, .directory = {}}) {
  const auto line = process_.read_line(child_process::seconds{30});
  REQUIRE(line);
  const auto ready = boost::json::parse(*line).as_object();
  id_ = ready.at("peer").as_string().c_str();
  address_ = ready.at("addrs").as_array().at(0).as_string().c_str();
}

boost::json::object foreign_peer::ask(const boost::json::object& command, child_process::seconds within) {
  process_.write_line(boost::json::serialize(command));
  const auto line = process_.read_line(within);
  INFO("command " << boost::json::serialize(command));
  REQUIRE(line);
  INFO("answer " << *line);
  return boost::json::parse(*line).as_object();
}

} // namespace troupe::test
