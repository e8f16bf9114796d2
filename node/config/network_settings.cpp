// SPDX-License-Identifier: BSD-3-Clause
#include "node/config/network_settings.hpp"

#include "messages/codec/typed_text.hpp"
#include "node/config/check_config.hpp"
#include "node/version.hpp"
#include "transport/address/endpoint.hpp"

#include <fmt/format.h>

#include <array>

namespace troupe {
namespace {

/// `names` has those of the enumeration's values, in order.
template <class Protocol>
expected<std::vector<Protocol>, explained> protocols_named(std::string_view key,
                                                           const std::vector<std::string>& chosen,
                                                           const std::array<std::string_view, 2>& names) {
  const auto advice = fmt::format("give {}, {} or both", names[0], names[1]);
  if (chosen.empty())
    return unexpected(explained{fmt::format("{} is empty: {}", key, advice)});
  std::vector<Protocol> protocols;
  for (const auto& name : chosen) {
    const auto found = std::ranges::find(names, typed::lower_case(typed::trimmed(name)));
    if (found == names.end())
      return unexpected(explained{fmt::format("{} has the unknown '{}': {}", key, name, advice)});
    if (const auto protocol = static_cast<Protocol>(found - names.begin());
        std::ranges::count(protocols, protocol) == 0)
      protocols.push_back(protocol);
  }
  return protocols;
}

bool can_be_dialled(const multiaddr& address) {
  if (address.value_of(multiaddr_code::dnsaddr))
    return true;
  auto text = address.text();
  if (text.starts_with("/dns")) // any host can stand in for the name
    text.replace(0, text.find('/', text.find('/', 1) + 1), "/ip4/127.0.0.1");
  const auto resolved = multiaddr::parse(text);
  const auto endpoint = resolved ? transport::to_endpoint(*resolved) : std::nullopt;
  return endpoint && !endpoint->wildcard() && endpoint->port != 0;
}

} // namespace

expected<transport::network_options, explained> network_options_of(const key_pair& key,
                                                                   const node_config& config) {
  const auto security =
    protocols_named<transport::security_protocol>("transport.security", config.security, {"tls", "noise"});
  if (!security)
    return unexpected(security.error());
  const auto muxers =
    protocols_named<transport::muxer_protocol>("transport.muxers", config.muxers, {"yamux", "mplex"});
  if (!muxers)
    return unexpected(muxers.error());
  const auto denied = networks_of("peers.deny_addresses", config.deny_addresses);
  if (!denied)
    return unexpected(denied.error());
  transport::network_options options{key};
  options.denied_networks = *denied;
  options.relay = {.serves = config.relay,
                   .reservations_max = config.relay_reservations,
                   .reservations_per_host = config.relay_reservations_per_host,
                   .circuits_max = config.relay_circuits,
                   .circuits_per_peer = config.relay_circuits_per_peer,
                   .circuit_seconds = static_cast<std::uint32_t>(config.relay_circuit_seconds),
                   .circuit_bytes = config.relay_circuit_bytes,
                   .relays_wanted = config.use_relays && !config.relay && config.announce.empty() ? 2U : 0U};
  options.reuse_address = config.reuse_address;
  options.admission.connections_max = config.max_connections;
  options.admission.inbound_handshakes_max = config.max_pending_handshakes;
  options.admission.per_host.per_second = static_cast<std::uint32_t>(config.host_rate);
  options.admission.per_host.burst = static_cast<std::uint32_t>(config.host_burst);
  options.early_muxers = config.early_muxers;
  options.identify.agent_version = config.agent_version.empty() ? agent_version() : config.agent_version;
  options.identify.signed_record = config.signed_record;
  options.idle_inbound = std::chrono::seconds{config.idle_timeout_inbound_s};
  options.idle_outbound = std::chrono::seconds{config.idle_timeout_outbound_s};
  options.dial_quic = config.dial_quic;
  options.security = *security;
  options.muxers = *muxers;
  return options;
}

expected<std::vector<transport::ip_network>, explained> networks_of(std::string_view key,
                                                                    const std::vector<std::string>& items) {
  std::vector<transport::ip_network> networks;
  for (const auto& item : items) {
    const auto network = transport::ip_network::parse(typed::trimmed(item));
    if (!network)
      return unexpected(explained{fmt::format(
        "{}: '{}' is no network (write it like 10.0.0.0/8, fd00::/8 or 203.0.113.7)", key, item)});
    networks.push_back(*network);
  }
  return networks;
}

std::vector<explained> check_announced(const node_config& config, const peer_id& self) {
  const auto listens_with = [&](std::uint32_t code) {
    return std::ranges::any_of(config.listen, [code](const std::string& text) {
      return multiaddr::parse(text).value_or(multiaddr{}).value_of(code).has_value();
    });
  };
  std::vector<explained> problems;
  for (const auto& text : config.announce) {
    const auto address = parse_peer_address(text).value_or(multiaddr{});
    if (address.peer().value_or(self) != self)
      problems.push_back(
        {fmt::format("node.announce: {} has the id of another node (leave out /p2p/..)", text)});
    for (const auto& [code, name] : {std::pair{multiaddr_code::tcp, "TCP"}, {multiaddr_code::udp, "QUIC"}})
      if (address.value_of(code) && !listens_with(code))
        problems.push_back(
          {fmt::format("node.announce: {} is an address of {}, but node.listen has none", text, name)});
  }
  return problems;
}

expected<std::vector<multiaddr>, explained> announced_addresses(const node_config& config) {
  if (config.announce.size() > announced_max)
    return unexpected(explained{fmt::format("node.announce may have at most {} addresses", announced_max)});
  std::vector<multiaddr> addresses;
  for (const auto& text : config.announce) {
    const auto parsed = parse_peer_address(text);
    if (!parsed)
      return unexpected(explained{"node.announce: " + parsed.error().text});
    const auto address = parsed->without_peer();
    if (!can_be_dialled(address))
      return unexpected(
        explained{fmt::format("node.announce: nobody can dial {} (give the host and port at which others "
                              "reach this node, such as /ip4/203.0.113.7/tcp/4001)",
                              text)});
    addresses.push_back(address);
  }
  return addresses;
}

} // namespace troupe
