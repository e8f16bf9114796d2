// SPDX-License-Identifier: BSD-3-Clause
#include "tools/bench/rivals.hpp"

#include "tools/process/child_process.hpp"
#include "tools/process/source_tree.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <filesystem>

namespace troupe::bench {
namespace {

namespace json = boost::json;

constexpr child_process::seconds preparing_limit{600};
constexpr child_process::seconds running_limit{120};

const std::string python = "/usr/bin/python3"; // for which Debian builds its packages
const std::string folder = in_source_tree("tests/interop");
const std::string go_binary = TROUPE_GO_PEER;

json::object skipped(std::string reason) {
  return {{"skipped", std::move(reason)}};
}

/// The programs that drive the rivals are not installed with troupe.
bool lacks_sources() {
  return !std::filesystem::exists(folder + "/prepare");
}

std::string no_sources() {
  return fmt::format("the source tree is not at {}", in_source_tree());
}

/// Returns an empty text, or why the peers are not available.
const std::string& prepared() {
  static const std::string outcome = [] {
    if (lacks_sources())
      return no_sources();
    const auto prepare = run({folder + "/prepare", go_binary}, {}, {}, preparing_limit);
    return prepare.code == 0 ? std::string{} : "preparing the peers failed: " + prepare.output;
  }();
  return outcome;
}

json::object figures_of(const std::vector<std::string>& command,
                        std::map<std::string, std::string> environment = {}) {
  process_options options;
  options.environment = std::move(environment);
  options.merge_stderr = false;
  const auto outcome = run(command, {}, options, running_limit);
  boost::system::error_code failed;
  const auto parsed = json::parse(outcome.output, failed);
  if (outcome.code != 0 || failed || !parsed.is_object())
    return skipped(fmt::format("{} ended with {}", command.front(), outcome.code));
  return parsed.as_object();
}

} // namespace

expected<std::vector<std::string>, explained> rival_command(rival which, const std::string& script,
                                                            const std::vector<std::string>& arguments) {
  if (!prepared().empty())
    return unexpected(explained{prepared()});
  if (which == rival::js && !std::filesystem::exists(folder + "/js/node_modules/libp2p"))
    return unexpected(explained{"Node >= 26 with npm is not installed"});
  if (which == rival::go && !std::filesystem::exists(go_binary))
    return unexpected(explained{"Go >= 1.27 is not installed"});
  auto command = which == rival::js ? std::vector<std::string>{"node", folder + "/js/" + script + ".mjs"}
                                    : std::vector<std::string>{go_binary, script};
  command.insert(command.end(), arguments.begin(), arguments.end());
  return command;
}

json::object link_rival(rival which, unsigned megabytes, const std::string& transport) {
  const auto command = rival_command(which, "bench", {std::to_string(megabytes)});
  return command ? figures_of(*command, {{"PEER_TRANSPORT", transport}}) : skipped(command.error().text);
}

json::object opendht_rival(std::size_t nodes, std::size_t lookups) {
  if (lacks_sources())
    return skipped(no_sources());
  if (run({python, "-c", "import opendht"}).code != 0)
    return skipped("python3-opendht is not installed");
  return figures_of({python, in_source_tree("tools/bench/opendht_lookups.py"), std::to_string(nodes),
                     std::to_string(lookups)});
}

json::object cryptopp_rival(std::size_t times) {
  if (lacks_sources())
    return skipped(no_sources());
  static const temporary_directory folder;
  static const auto program = folder.path() + "/cryptopp_addresses";
  static const bool is_compiled = run({"c++", "-std=c++17", "-O2", "-o", program,
                                       in_source_tree("tools/bench/cryptopp_addresses.cpp"), "-lcryptopp"})
                                    .code == 0;
  return is_compiled ? figures_of({program, std::to_string(times)})
                     : skipped("c++ or libcrypto++-dev is not installed");
}

json::object libtorrent_rival(const std::string& file, std::size_t leechers, const std::string& folder_of) {
  if (lacks_sources())
    return skipped(no_sources());
  if (run({python, "-c", "import libtorrent"}).code != 0)
    return skipped("python3-libtorrent is not installed");
  auto told = figures_of({python, in_source_tree("tools/bench/libtorrent_transfer.py"), file,
                          std::to_string(leechers), folder_of});
  if (const auto* complete = told.if_contains("complete"); complete && !complete->as_bool())
    return skipped("it did not complete the file");
  told.erase("complete");
  return told;
}

} // namespace troupe::bench
