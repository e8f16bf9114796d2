// SPDX-License-Identifier: BSD-3-Clause
#include "node/config/check_config.hpp"

#include "messages/codec/peer_id_text.hpp"
#include "transport/address/endpoint.hpp"
#include "transport/http/http_client.hpp"

#include <fmt/format.h>

namespace troupe {

expected<multiaddr, explained> parse_peer_address(std::string_view text) {
  if (text.starts_with('/'))
    return multiaddr::parse(text);
  if (const auto who = parse_peer_id(text))
    return multiaddr::parse("/p2p/" + to_base58(*who));
  const auto parts = transport::parse_http_address(text);
  if (!parts)
    return unexpected(
      explained{fmt::format("'{}' is neither ip:port, nor a multiaddr, nor a peer id", text)});
  const auto family = parts->host.find(':') == std::string::npos ? "ip4" : "ip6";
  auto parsed = multiaddr::parse(fmt::format("/{}/{}/tcp/{}", family, parts->host, parts->port));
  if (!parsed)
    return unexpected(
      explained{fmt::format("'{}' is neither ip:port, nor a multiaddr, nor a peer id", text)});
  return parsed;
}

std::vector<multiaddr> peer_addresses(const node_config& config) {
  std::vector<multiaddr> all;
  for (const auto& peer : config.peers)
    all.push_back(parse_peer_address(peer).value());
  return all;
}

std::vector<explained> check_config(const loaded_config& loaded) {
  std::vector<explained> problems;
  const auto complain = [&](const char* key, const std::string& what) {
    problems.push_back(explained{fmt::format("{}: {} {}", loaded.origins.at(key), key, what)});
  };
  const auto& config = loaded.config;
  for (const auto& address : config.listen)
    if (const auto parsed = multiaddr::parse(address); !parsed)
      complain("node.listen", parsed.error().text);
    else if (!transport::to_endpoint(*parsed))
      complain("node.listen", address + " cannot be listened on: give an /ip4 or /ip6 address and a /tcp "
                                        "port, such as /ip4/127.0.0.1/tcp/0");
  if (config.listen.empty())
    complain("node.listen", "is empty: give at least one multiaddr");
  for (const auto& address : config.peers)
    if (const auto parsed = parse_peer_address(address); !parsed)
      complain("node.peers", parsed.error().text);
  if (config.connections_low > config.connections_high)
    complain("peers.connections_low",
             "is above peers.connections_high: peers would be dialled and closed again");
  if (config.network.empty() || config.network.size() > 64)
    complain("node.network", "must have 1 to 64 bytes");
  if (config.api != "auto" && config.api != "off") {
    if (const auto at = transport::parse_http_address(config.api); !at)
      complain("node.api", at.error().text);
    else if (!at->loopback() && config.api_token.empty())
      complain("node.api", "is not a loopback address: set node.api_token, or listen on 127.0.0.1");
  }
  return problems;
}

} // namespace troupe
