// SPDX-License-Identifier: BSD-3-Clause
#include "tools/cli/reload.hpp"

#include "node/catalog.hpp"
#include "node/config/check_config.hpp"
#include "node/config/network_settings.hpp"
#include "node/config/peer_access.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::cli {

void reload_settings(const config_options& options, node_config& current, node& running, const gateway& sites,
                     console& out) {
  const auto say = [&running](log_level level, const std::string& what) {
    running.links().context.line(level, "[CONFIG] " + what);
  };
  const auto loaded = read_settings(options);
  if (!loaded) {
    for (const auto& problem : loaded.error())
      say(log_level::error, "nothing is changed: " + problem.text);
    return;
  }
  const auto& wanted = loaded->config;
  const auto announced = announced_addresses(wanted);
  auto rules = gateway::options_of(wanted).rules;
  rules.domain = current.gateway_domain;
  const auto applied =
    announced
      .and_then([&](const auto&) { return read_observers(wanted.observers); }) // before any change
      .and_then([&](const auto&) {
        return sites.url().empty() ? expected<void, explained>{} : linked_catalog().check_gateway(rules);
      })
      .and_then([&] { return running.set_access(wanted.allow, wanted.deny); })
      .and_then([&] { return running.set_observers(wanted.observers); })
      .and_then([&] { return sites.set_rules(running, rules); });
  if (!applied)
    return say(log_level::error, "nothing is changed: " + applied.error().text);
  running.set_announced(*announced);
  current.announce = wanted.announce;
  current.allow = wanted.allow;
  current.deny = wanted.deny;
  current.observers = wanted.observers;
  current.gateway_sites = wanted.gateway_sites;
  current.gateway_blocked = wanted.gateway_blocked;
  current.gateway_serves_all = wanted.gateway_serves_all;
  current.log = wanted.log;
  current.peers = wanted.peers;
  out.set_level(parse_log_level(current.log));
  running.set_peers(peer_addresses(current));
  say(log_level::info, "the settings have been read again");
  std::vector<std::string_view> others;
  for (const auto& each : settings())
    if (each.get(current) != each.get(wanted))
      others.push_back(each.key);
  if (!others.empty())
    say(log_level::warn, fmt::format("restart the node to change {}", fmt::join(others, ", ")));
}

} // namespace troupe::cli
