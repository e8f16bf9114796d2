// SPDX-License-Identifier: BSD-3-Clause
// `troupe localnet`: four node processes in the background, to try things with (docs/guides/localnet.md). Two
// of them are on an agreed list, so they also use the broadcast tree. Their addresses and process ids are in
// FOLDER/localnet.json.
#include "actors/store/key_file.hpp"
#include "actors/store/text_file.hpp"
#include "messages/codec/peer_id_text.hpp"
#include "node/cluster/cluster_file.hpp"
#include "tools/cli/commands.hpp"
#include "tools/process/background.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <filesystem>
#include <fstream>
#include <iostream>
#include <sstream>

namespace troupe::cli {
namespace {

namespace json = boost::json;
namespace fs = std::filesystem;

constexpr std::size_t local_nodes = 4;
constexpr std::size_t local_members = 2; ///< the first ones
constexpr std::chrono::seconds local_start_limit{20};
constexpr child_process::seconds local_stop_limit{5};

struct local_node {
  std::string name;
  background_process process;
  std::string peer;
  std::string address;
  std::string api; ///< as --api takes it
  bool member;

  std::string url() const { return api.starts_with("https://") ? api : "http://" + api; }
};

fs::path list_of(const localnet_options& options) {
  return fs::path{options.folder} / "localnet.json";
}

json::object to_json(const local_node& one) {
  return {{"name", one.name},
          {"pid", one.process.pid},
          {"started", one.process.started},
          {"peer", one.peer},
          {"address", one.address},
          {"api", one.api},
          {"member", one.member},
          {"running", is_running(one.process)}};
}

expected<void, explained> write_list(const localnet_options& options, const std::vector<local_node>& all) {
  json::array list;
  for (const auto& one : all)
    list.push_back(to_json(one));
  std::ofstream file{list_of(options)};
  file << json::serialize(json::object{{"nodes", list}}) << '\n';
  file.close();
  return file ? expected<void, explained>{}
              : unexpected(explained{list_of(options).string() + " cannot be written"});
}

expected<std::vector<local_node>, explained> read_list(const localnet_options& options) {
  if (std::error_code failed; !fs::exists(list_of(options), failed))
    return unexpected(explained{
      fmt::format("there is no network in {} (start one with: troupe localnet up)", options.folder)});
  const auto text = store::read_text_file(list_of(options).string());
  if (!text)
    return unexpected(explained{fmt::format("{} {}", list_of(options).string(), text.error().text)});
  try {
    const auto whole = json::parse(*text);
    std::vector<local_node> all;
    for (const auto& each : whole.at("nodes").as_array()) {
      const auto& one = each.as_object();
      const auto text_of = [&](const char* name) { return std::string{text_in(one, name)}; };
      all.push_back({text_of("name"),
                     {one.at("pid").to_number<int>(), one.at("started").to_number<std::uint64_t>()},
                     text_of("peer"),
                     text_of("address"),
                     text_of("api"),
                     one.at("member").as_bool()});
    }
    return all;
  } catch (const std::exception&) {
    return unexpected(
      explained{list_of(options).string() + " is damaged: end the nodes by hand, and remove the folder"});
  }
}

/// Waits for a line that begins with `label` in the node's log, and returns the rest of it.
std::optional<std::string> logged(const fs::path& log, const std::string& label,
                                  const background_process& by) {
  const auto until = std::chrono::steady_clock::now() + local_start_limit;
  while (std::chrono::steady_clock::now() < until) {
    std::ifstream file{log};
    for (std::string line; std::getline(file, line);)
      if (line.starts_with(label) && !file.eof())
        return line.substr(label.size());
    if (ends_within(by, child_process::seconds{0.02}))
      return std::nullopt;
  }
  return std::nullopt;
}

/// Starts the last one of `all`.
expected<void, explained> start_node(const localnet_options& options_of, std::vector<local_node>& all) {
  const auto folder = fs::absolute(options_of.folder);
  auto& one = all.back();
  const auto peer = all.size() == 1 ? std::string{} : all.front().address;
  const auto log = folder / (one.name + ".log");
  std::vector<std::string> command{fs::read_symlink("/proc/self/exe").string(), "node", "--no-repl", "--data",
                                   (folder / one.name).string()};
  if (options_of.group_changes.empty())
    command.insert(command.end(), {"--type", "none"});
  else
    command.insert(command.end(), {"--config", (folder / "group.toml").string()});
  if (!peer.empty())
    command.insert(command.end(), {"--peer", peer});
  process_options options;
  options.environment["TROUPE_NODE_API"] = "auto"; // The user's variable names one node.
  options.environment["TROUPE_NODE_KEY"] = (folder / (one.name + ".key")).string();
  options.environment["TROUPE_BROADCAST_MEMBERS"] = (folder / "members").string();
  one.process = start_in_background(command, options, log.string());
  if (const auto written = write_list(options_of, all); !written) // now, so that none is forgotten
    return written;
  const auto address = logged(log, "[P2P] listening on ", one.process);
  const auto api = logged(log, "[API] ", one.process);
  if (!address || !api)
    return unexpected(explained{fmt::format(
      "{} does not start: see {} (then remove all with: troupe localnet down)", one.name, log.string())});
  one.address = *address;
  one.api = api->starts_with("https://") ? *api : api->substr(api->rfind('/') + 1);
  one.peer = one.address.substr(one.address.rfind('/') + 1);
  return write_list(options_of, all);
}

/// Makes the keys, so that the list of members and the founders are known before any node runs.
expected<void, explained> prepare(const fs::path& folder, const std::string& group_changes) {
  std::string members;
  std::vector<peer_id> founders;
  for (std::size_t i = 0; i < local_nodes; ++i) {
    const auto key = key_pair::generate();
    if (const auto written = store::write_key_file(folder / fmt::format("node{}.key", i + 1), key); !written)
      return written;
    founders.push_back(key.id());
    if (i < local_members)
      members += to_base58(key.id()) + '\n';
  }
  return cluster::replace_file(folder / "members", members).and_then([&] {
    return group_changes.empty() ? expected<void, explained>{}
                                 : cluster::replace_file(folder / "group.toml",
                                                         cluster::founding_settings(group_changes, founders));
  });
}

void print(const std::vector<local_node>& all, bool as_json) {
  json::array list;
  if (!as_json)
    std::cout << fmt::format("{:<7}{:<8}{:<9}{:<24}{}\n", "node", "member", "running", "page", "address");
  for (const auto& one : all)
    if (as_json)
      list.push_back(to_json(one));
    else
      std::cout << fmt::format("{:<7}{:<8}{:<9}{:<24}{}\n", one.name, one.member ? "yes" : "no",
                               is_running(one.process) ? "yes" : "no", one.url(), one.address);
  if (as_json)
    std::cout << json::serialize(json::object{{"nodes", list}}) << '\n';
}

} // namespace

int run_localnet_up(const localnet_options& options) {
  if (options.folder.empty())
    return fail("localnet", "--folder needs a name");
  const fs::path folder = fs::absolute(options.folder);
  if (fs::exists(list_of(options)))
    return fail("localnet", fmt::format("{} has a network (end it with: troupe localnet down --folder {})",
                                        options.folder, options.folder));
  if (fs::exists(folder))
    return fail("localnet", options.folder + " exists, and is no network (choose another --folder)");
  std::error_code failed;
  fs::create_directories(folder, failed);
  if (failed)
    return fail("localnet", fmt::format("{} cannot be created: {}", options.folder, failed.message()));
  std::vector<local_node> all;
  auto ready = write_list(options, all); // so that `down` knows the folder
  if (ready)
    ready = prepare(folder, options.group_changes);
  for (std::size_t i = 0; ready && i < local_nodes; ++i) {
    all.push_back({fmt::format("node{}", i + 1), {}, {}, {}, {}, i < local_members});
    ready = start_node(options, all);
  }
  if (!ready) {
    for (const auto& one : all)
      end_process(one.process, local_stop_limit);
    return fail("localnet", ready.error().text);
  }
  print(all, options.json);
  if (!options.json && !options.group_changes.empty())
    std::cout << "all four are in the voting group; the column member is about the list for broadcasts\n";
  if (!options.json)
    std::cout << fmt::format("logs are in {}; try: curl -d hello {}/api/v1/broadcast\n", options.folder,
                             all.back().url());
  return exit_ok;
}

int run_localnet_status(const localnet_options& options) {
  const auto all = read_list(options);
  if (!all)
    return fail("localnet", all.error().text);
  print(*all, options.json);
  const bool whole = std::ranges::all_of(*all, [](const auto& one) { return is_running(one.process); });
  return whole ? exit_ok : exit_partial;
}

int run_localnet_down(const localnet_options& options) {
  const auto all = read_list(options);
  if (!all)
    return fail("localnet", all.error().text);
  const auto running = std::ranges::count_if(*all, [](const auto& one) { return is_running(one.process); });
  for (const auto& one : *all)
    end_process(one.process, local_stop_limit);
  // Removes only what `up` has made, as the folder may have other files by now.
  const fs::path folder{options.folder};
  std::error_code ignored;
  for (const auto& one : *all) {
    fs::remove_all(folder / one.name, ignored);
    for (const auto* ending : {".key", ".key.member", ".log"})
      fs::remove(folder / (one.name + ending), ignored);
  }
  fs::remove(folder / "members", ignored);
  fs::remove(folder / "group.toml", ignored);
  fs::remove(list_of(options), ignored);
  fs::remove(folder, ignored); // unless something else is in it
  if (options.json)
    std::cout << json::serialize(json::object{{"ended", running}}) << '\n';
  else
    std::cout << fmt::format("ended {} node{}{}\n", running, running == 1 ? "" : "s",
                             running < std::ssize(*all) ? "; the others were not running" : "");
  return exit_ok;
}

} // namespace troupe::cli
