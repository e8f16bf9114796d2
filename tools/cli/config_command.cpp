// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/api/surroundings.hpp"
#include "node/config/check_start.hpp"
#include "node/config/default_folder.hpp"
#include "node/peer_layer.hpp"
#include "node/program.hpp"
#include "node/public/public_settings.hpp"
#include "node/services.hpp"
#include "node/tree/node_tree.hpp"
#include "tools/cli/commands.hpp"
#include "tools/cli/public_command.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <iostream>

namespace troupe::cli {
namespace {

namespace json = boost::json;

json::value as_json(const setting_value& value) {
  return std::visit([](const auto& held) { return json::value_from(held); }, value);
}

/// The constructor of a program's context may refuse its settings, and the node would then not start.
expected<void, explained> check_context(const node_config& config) {
  const auto maker = durable::context_of(this_program().kinds);
  if (!maker)
    return {};
  const auto& all = services();
  const auto owner = std::ranges::find(all, maker->section, &service::name);
  const auto values = owner != all.end() ? std::optional{section_of(*owner, config.services)} : std::nullopt;
  return durable::make_context(*maker, values ? &*values : nullptr).map([](const auto&) {});
}

} // namespace

expected<loaded_config, std::vector<explained>> read_settings(const config_options& options) {
  auto sources = options.sources;
  sources.variables = environment_variables();
  auto loaded = load_config(sources);
  if (loaded && use_default_folder(loaded->config, this_program().kinds))
    loaded->origins["node.data"] = default_folder_origin;
  if (loaded)
    for (const auto& line : loaded->warnings)
      complain("warning: " + line);
  if (loaded && !loaded->config.peers.empty() && !this_program().kinds.empty())
    complain(fmt::format("warning: peers do not share durable actors, so this node has actors of its own (to "
                         "share them among machines, see `{} cluster --help`)",
                         program_name()));
  if (loaded && !loaded->config.peers.empty() && !linked_peer_layer())
    complain("warning: node.peers has no effect, as this program connects to no peers");
  if (loaded && !loaded->config.listen.empty() && !linked_peer_layer())
    complain("warning: node.listen has no effect, as this program opens no port for peers (--api sets the "
             "address for calls)");
  return loaded;
}

expected<loaded_config, std::vector<explained>> load_settings(const config_options& options) {
  auto loaded = read_settings(options);
  if (loaded)
    if (auto problems = check_start(loaded->config, services()); !problems.empty())
      return unexpected(std::move(problems));
  if (const auto port = loaded ? public_settings_in(loaded->config, services()) : std::nullopt)
    if (const auto hidden = port->check_hidden({options.sources.file}); !hidden)
      return unexpected(std::vector{hidden.error()});
  return loaded;
}

int refuse(const std::vector<explained>& problems) {
  for (const auto& problem : problems)
    complain(problem.text);
  return exit_usage;
}

int run_config_show(const config_options& options) {
  const auto loaded = read_settings(options);
  if (!loaded)
    return refuse(loaded.error());
  json::object all;
  for (const auto& each : settings()) {
    const auto value = shown_value(each.what, each.get(loaded->config));
    const auto& origin = loaded->origins.at(std::string{each.key});
    if (options.json)
      all[each.key] = {{"value", as_json(value)}, {"origin", origin}};
    else
      std::cout << fmt::format("{} = {}  # {}; {}\n", each.key, rendered(value), origin, each.what.help);
  }
  if (options.json)
    std::cout << json::serialize(all) << '\n';
  return exit_ok;
}

int run_config_check(const config_options& options) {
  auto loaded = load_settings(options);
  if (loaded)
    if (auto problems = check_own_addresses(loaded->config); !problems.empty())
      loaded = unexpected(std::move(problems));
  if (loaded)
    if (const auto made = check_context(loaded->config); !made)
      loaded = unexpected(std::vector{made.error()});
  const auto opened = loaded ? public_summary(loaded->config) : json::object{};
  if (options.json) {
    json::array problems;
    if (!loaded)
      for (const auto& problem : loaded.error())
        problems.emplace_back(problem.text);
    json::object verdict{{"ok", loaded.has_value()}, {"problems", problems}};
    if (!opened.empty())
      verdict["public"] = opened;
    std::cout << json::serialize(verdict) << '\n';
    return loaded ? exit_ok : exit_usage;
  }
  if (!loaded)
    return refuse(loaded.error());
  std::cout << "the settings are valid\n";
  if (!opened.empty())
    print_public_summary(opened);
  return exit_ok;
}

} // namespace troupe::cli
