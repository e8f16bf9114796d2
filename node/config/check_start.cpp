// SPDX-License-Identifier: BSD-3-Clause
#include "node/config/check_start.hpp"

#include "actors/store/key_file.hpp"
#include "messages/codec/utf8.hpp"
#include "node/api/gateway.hpp"
#include "node/catalog.hpp"
#include "node/config/check_config.hpp"
#include "node/config/default_folder.hpp"
#include "node/config/insurer_mark.hpp"
#include "node/config/network_settings.hpp"
#include "node/config/peer_access.hpp"
#include "node/public/public_settings.hpp"
#include "node/tree/node_tree.hpp"
#include "transport/http/https_context.hpp"

#include <fmt/format.h>

#include <cerrno>

#include <netdb.h>
#include <sys/socket.h>

namespace troupe {
namespace {

constexpr std::size_t agent_version_max = 256; // bytes; the identify service demands it

expected<void, explained> check_first_start(const node_config& config, const std::vector<service>& services) {
  for (const auto& service : services)
    if (service.check_first_start)
      if (auto can_begin = service.check_first_start(section_of(service, config.services)); !can_begin)
        return can_begin;
  return {};
}

/// The default folder follows the name of the program's file. `bank-1.1` must not begin without the actors of
/// `bank-1.0`, so a new default folder is refused beside one whose name begins with the same word.
expected<void, explained> check_default_folder(const node_config& config) {
  const auto first_word = [](const std::string& name) {
    return name.substr(0, name.find_first_of("0123456789-_."));
  };
  std::error_code ignored;
  if (config.data != default_folder() || std::filesystem::exists(config.data, ignored))
    return {};
  for (const auto& other : std::filesystem::directory_iterator{".", ignored})
    if (const auto name = other.path().filename().string();
        name.ends_with("-data") && first_word(name) == first_word(default_folder()) &&
        std::filesystem::exists(other.path() / "format", ignored))
      return unexpected(
        explained{fmt::format("this program would begin without actors in {0}, beside {1} (give "
                              "--data {1} to go on there, or make the folder {0} to begin anew)",
                              default_folder(), printable(name))});
  return {};
}

expected<void, explained> check_key_and_data(const node_config& config,
                                             const std::vector<service>& services) {
  const auto key = read_configured_key(config);
  if (!key)
    return unexpected(key.error());
  if (config.data.empty())
    return check_first_start(config, services);
  const auto data = store::data_directory::inspect(config.data, *key);
  if (!data)
    return unexpected(data.error());
  return *data ? check_purpose(**data, config, services) : check_first_start(config, services);
}

/// Empty if the node has no key yet.
peer_id configured_id(const node_config& config) {
  if (const auto key = read_configured_key(config); key && *key)
    return (*key)->id();
  if (config.data.empty())
    return {};
  const auto data = store::data_directory::inspect(config.data);
  return data && *data ? (*data)->identity().id() : peer_id{};
}

expected<void, explained> check_collector(const node_config& config) {
  const auto found = config.services.find("trace.otlp");
  if (found == config.services.end() || std::get<std::string>(found->second).empty())
    return {};
  return parse_collector_url(std::get<std::string>(found->second)).map([](const auto&) {});
}

/// Binds a socket there for a moment, without listening. Only a port that needs privileges is tried itself.
expected<void, explained> try_to_bind(const listening_place& place) {
  const auto port = std::to_string(place.port < IPPORT_RESERVED ? place.port : 0);
  addrinfo* found = nullptr;
  if (const int error = ::getaddrinfo(place.host.c_str(), port.c_str(), nullptr, &found))
    return unexpected(explained{::gai_strerror(error)});
  const store::unique_fd probe{::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  const int error = probe && ::bind(probe.get(), found->ai_addr, found->ai_addrlen) == 0 ? 0 : errno;
  ::freeaddrinfo(found);
  if (error == 0 || error == EADDRINUSE)
    return {};
  const auto* hint = error == EACCES ? "a port above 1023" : "an address of this machine";
  return unexpected(explained{fmt::format("{} (choose {})", store::error_text(error), hint)});
}

} // namespace

std::vector<explained> check_start(const node_config& config, const std::vector<service>& services) {
  // The checks below rely on the types of the values.
  if (const auto valid = check_services(services, config.services); !valid)
    return {valid.error()};
  std::vector<explained> problems;
  const auto note = [&problems](const auto& outcome) {
    if (!outcome)
      problems.push_back(outcome.error());
  };
  for (const auto& address : config.listen)
    note(multiaddr::parse(address));
  for (const auto& address : config.peers)
    note(parse_peer_address(address));
  if (config.agent_version.size() > agent_version_max)
    problems.push_back({fmt::format("node.agent_version must have at most {} bytes", agent_version_max)});
  note(announced_addresses(config));
  note(network_options_of(key_pair::from_seed({}), config));
  note(networks_of("peers.local_networks", config.local_networks));
  note(read_peer_access(config.allow, config.deny));
  note(read_observers(config.observers));
  note(check_default_folder(config));
  note(check_key_and_data(config, services));
  note(check_insurer_mark(config));
  for (const auto& service : services)
    if (service.check)
      note(service.check(section_of(service, config.services)));
  note(check_collector(config));
  if (const auto port = public_settings_in(config, services))
    note(port->check_hidden({config.data, config.key, config.api_key}));
  if (config.api != "off" && !config.api_certificate.empty())
    note(transport::server_certificate::load(config.api_certificate, config.api_key));
  if (linked_catalog().gateway != nullptr && config.gateway != "off" && !config.gateway.empty()) {
    const auto with = gateway::options_of(config);
    note(linked_catalog().check_gateway(with.rules));
    if (!with.certificate.empty() || !with.key.empty())
      note(transport::server_certificate::load(with.certificate, with.key));
  }
  return problems;
}

std::vector<explained> check_own_addresses(const node_config& config) {
  auto problems = check_announced(config, configured_id(config));
  for (const auto& place : listening_places(config))
    if (const auto bound = try_to_bind(place); !bound)
      problems.push_back(
        {fmt::format("{}: cannot listen on {}: {}", place.key, place.host, bound.error().text)});
  return problems;
}

expected<std::optional<key_pair>, explained> read_configured_key(const node_config& config) {
  const std::filesystem::path file{config.key};
  if (file == "identity.key" || file.empty())
    return std::nullopt;
  return store::read_key_file(config.data / file).map([](key_pair key) {
    return std::optional{std::move(key)};
  });
}

expected<void, explained> check_purpose(const store::data_directory& data, const node_config& config,
                                        const std::vector<service>& services) {
  if (auto fits = data.expect(store::purpose::network, config.network); !fits)
    return fits;
  for (const auto& service : services)
    if (service.fits)
      if (auto fits = service.fits(data, section_of(service, config.services)); !fits)
        return fits;
  return {};
}

} // namespace troupe
