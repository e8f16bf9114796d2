// SPDX-License-Identifier: BSD-3-Clause
#include "tools/cli/cluster_api.hpp"

#include "node/cluster/controller.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <sstream>

#include <unistd.h>

namespace troupe::cli {

namespace json = boost::json;
namespace fs = std::filesystem;

namespace {

/// Whether the file was written as another one, which still exists. That is not so if the folder was renamed,
/// or has another path on this machine.
bool is_copied(const fs::path& path, const json::object& content) {
  const auto* written = content.if_contains("path");
  if (!written || !written->is_string())
    return false;
  const fs::path original{written->get_string().c_str()};
  std::error_code failed;
  return fs::exists(original, failed) && !fs::equivalent(original, path, failed) && !failed;
}

} // namespace

int cluster_failed(const std::string& why) {
  complain("cluster: " + why);
  return exit_failed;
}

json::object read_object(const fs::path& path) {
  std::ifstream file{path};
  std::stringstream text;
  text << file.rdbuf();
  boost::system::error_code failed;
  json::parse_options how;
  how.allow_invalid_utf8 = true; // a path can have any bytes
  const auto read = json::parse(text.str(), failed, {}, how);
  return failed || !read.is_object() || is_copied(path, read.get_object()) ? json::object{}
                                                                           : read.get_object();
}

expected<void, explained> write_object(const fs::path& path, const json::object& what) {
  auto marked = what;
  marked["path"] = fs::absolute(path).string();
  return cluster::replace_file(path, json::serialize(marked) + '\n');
}

fs::path file_of_controller(const cluster_options& options) {
  return fs::path{options.folder} / "controller.json";
}

expected<running_controller, explained> find_controller(const cluster_options& options) {
  const auto file = read_object(file_of_controller(options));
  if (!file.contains("started"))
    return unexpected(explained{fmt::format(
      "no controller runs in {} (start one with: troupe cluster up, or give --folder)", options.folder)});
  return running_controller{text_in(file, "listen"),
                            text_in(file, "api"),
                            text_in(file, "host"),
                            {file.at("pid").to_number<int>(), file.at("started").to_number<std::uint64_t>()}};
}

expected<json::object, explained> ask_controller(const cluster_options& options, const std::string& method,
                                                 const std::string& path) {
  const auto at = find_controller(options);
  if (!at)
    return unexpected(at.error());
  const auto ask_it = [&](const std::string& how,
                          const std::string& what) -> expected<json::object, explained> {
    const auto body = ask_node({at->api, {}, false}, how, "/cluster" + what);
    boost::system::error_code failed;
    auto read = body ? json::parse(*body, failed) : json::value{};
    if (body && !failed && read.is_object())
      return std::move(read.get_object());
    return unexpected(body ? explained{"the answer of the controller cannot be read"} : body.error());
  };
  const auto now = ask_it("GET", "");
  const auto known = cluster::read_cluster_file(options.folder);
  // Another program may have the port by now, or the controller runs on another machine.
  if (!now || !known || !now->contains("cluster") || text_in(*now, "cluster") != known->id)
    return unexpected(explained{
      fmt::format("the controller does not answer at {} on this machine (it was started on {}: use this "
                  "command there, or start it again with: troupe cluster controller --folder {} --listen {})",
                  at->api, at->host, options.folder, at->listen)});
  return method == "GET" ? now : ask_it(method, path);
}

std::size_t running_nodes(const json::object& now) {
  const auto& nodes = now.at("nodes").as_array();
  return static_cast<std::size_t>(std::ranges::count_if(
    nodes, [](const auto& one) { return text_in(one.as_object(), "state") == "running"; }));
}

std::optional<std::size_t> nodes_of(const json::object& now, const std::string& worker) {
  for (const auto& each : now.at("workers").as_array())
    if (const auto& one = each.as_object(); text_in(one, "name") == worker && text_in(one, "state") != "lost")
      return one.at("nodes").to_number<std::size_t>();
  return std::nullopt;
}

} // namespace troupe::cli
