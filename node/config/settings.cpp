// SPDX-License-Identifier: BSD-3-Clause
#include "node/config/settings.hpp"

#include "actors/store/text_file.hpp"
#include "messages/codec/typed_text.hpp"
#include "node/config/nearest_word.hpp"
#include "node/peer_layer.hpp"
#include "node/services.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace troupe {
namespace {

constexpr std::uint64_t day_s = 86'400;

// The settings of the node itself, by section. Their defaults are those of node_config.

/// Makes a setting whose default value is set later.
setting one(std::string_view name, std::string_view help) {
  return {name, help, {}};
}

std::vector<node_setting> node_settings() {
  return {
    {"node.listen", one("listen", "multiaddrs to listen on; port 0 picks a free port").with_flag("MULTIADDR"),
     &node_config::listen},
    {"node.announce",
     one("announce", "multiaddrs that peers are told; empty: those that the node listens on")
       .with_flag("MULTIADDR"),
     &node_config::announce},
    {"node.relay", one("relay", "carry connections for nodes that nobody can dial").with_flag("-"),
     &node_config::relay},
    {"node.data",
     one("data", "data directory; empty: PROGRAM-data with stored kinds, or else a new key and no storage")
       .with_flag("DIR")
       .as_path(),
     &node_config::data},
    {"node.in_memory",
     one("in_memory", "without a data directory, keep actors and files in memory, and lose them at the end")
       .with_flag("-"),
     &node_config::in_memory},
    {"node.key", one("key", "key file, relative to the data directory, or absolute").as_path(),
     &node_config::key},
    {"node.network",
     one("network",
         "network id; nodes of other networks can connect and share topics, but get no session for "
         "troupe's own protocols")
       .with_flag("NAME"),
     &node_config::network},
    {"node.peers", one("peers", "ip:port or multiaddr of peers to connect to at start").with_flag("ADDR"),
     &node_config::peers},
  };
}

std::vector<node_setting> http_settings() {
  return {
    {"node.api",
     one("api", "host:port of the HTTP API; auto: 127.0.0.1:4080, or without durable actors a free port if "
                "that is taken; off: none")
       .with_flag("HOST:PORT"),
     &node_config::api},
    {"node.api_token", one("api_token", "bearer token of the API").as_secret(), &node_config::api_token},
    {"node.api_read_token", one("api_read_token", "bearer token that only reads").as_secret(),
     &node_config::api_read_token},
    {"node.api_call_token", one("api_call_token", "bearer token that only calls durable actors").as_secret(),
     &node_config::api_call_token},
    {"node.api_certificate",
     one("api_certificate", "PEM file with the API's certificates; empty: no TLS").as_path(),
     &node_config::api_certificate},
    {"node.api_key", one("api_key", "PEM file with the key of api_certificate").as_path(),
     &node_config::api_key},
    {"node.api_behind_proxy",
     one("api_behind_proxy", "a proxy or the network encrypts the API, so it needs no TLS beyond loopback"),
     &node_config::api_behind_proxy},
    {"node.trust_local_users",
     one("trust_local_users",
         "let all users of this machine look into the node, and use an API that has no token"),
     &node_config::trust_local_users},
  };
}

std::vector<node_setting> gateway_settings() {
  return {
    {"node.gateway",
     one("gateway", "host:port at which browsers can read folders and feeds; off: none")
       .with_flag("HOST:PORT"),
     &node_config::gateway},
    {"node.gateway_domain",
     one("gateway_domain", "domain whose subdomains all lead to the gateway, so that each site gets a host"),
     &node_config::gateway_domain},
    {"node.gateway_sites",
     one("gateway_sites", "sites that other machines get without a pin: ADDRESS, feed:ID or DOMAIN=feed:ID"),
     &node_config::gateway_sites},
    {"node.gateway_blocked", one("gateway_blocked", "addresses and feeds that the gateway serves to nobody"),
     &node_config::gateway_blocked},
    {"node.gateway_serves_all",
     one("gateway_serves_all",
         "let other machines read all that the node can find, and make it download that"),
     &node_config::gateway_serves_all},
    {"node.gateway_certificate",
     one("gateway_certificate", "PEM file with the gateway's certificates; empty: no TLS").as_path(),
     &node_config::gateway_certificate},
    {"node.gateway_key", one("gateway_key", "PEM file with the key of gateway_certificate").as_path(),
     &node_config::gateway_key},
  };
}

std::vector<node_setting> process_settings() {
  return {
    {"node.observers",
     one("observers", "peer ids, or files of them, that get this node's snapshots and traces")
       .with_flag("ID|FILE")
       .as_path(),
     &node_config::observers},
    {"node.log",
     one("log", "lowest level to log")
       .one_of({"trace", "debug", "info", "warn", "error", "off"})
       .with_flag("LEVEL"),
     &node_config::log},
    {"node.repl", one("repl", "read commands from standard input").with_flag("-"), &node_config::repl},
    {"node.agent_version", one("agent_version", "agent version sent in identify; empty: troupe/<version>"),
     &node_config::agent_version},
    {"node.signed_record", one("signed_record", "send a signed peer record in identify"),
     &node_config::signed_record},
    {"node.max_retained_bytes",
     one("max_retained_bytes", "limit of unacknowledged data in bytes, for all sessions together")
       .range(1u << 20, std::uint64_t{1} << 40),
     &node_config::max_retained_bytes},
  };
}

std::vector<node_setting> peer_settings() {
  return {
    {"peers.introductions", one("introductions", "tell peers about each other, and dial introduced peers"),
     &node_config::introductions},
    {"peers.connections_low",
     one("connections_low", "with this many connected peers, introduced peers are not dialled")
       .range(0, 65'536),
     &node_config::connections_low},
    {"peers.connections_high",
     one("connections_high", "limit of connected peers; above it, those idle the longest are disconnected")
       .range(1, 65'536),
     &node_config::connections_high},
    {"peers.connections_grace_s",
     one("connections_grace_s", "seconds before a new connection may be closed because of that limit")
       .range(0, day_s),
     &node_config::connections_grace_s},
    {"peers.allow",
     one("allow", "peer ids, or files of them; if any are given, no others may connect")
       .with_flag("ID|FILE")
       .as_path(),
     &node_config::allow},
    {"peers.deny",
     one("deny", "peer ids, or files of them, that may not connect").with_flag("ID|FILE").as_path(),
     &node_config::deny},
    {"peers.deny_addresses",
     one("deny_addresses", "networks such as 10.0.0.0/8 that are never dialled or accepted"),
     &node_config::deny_addresses},
    {"peers.local_networks",
     one("local_networks", "private networks beyond this machine's subnets in which peers can be dialled"),
     &node_config::local_networks},
    {"peers.use_relays",
     one("use_relays", "reserve a place at up to two relays, unless others can dial this node"),
     &node_config::use_relays},
  };
}

std::vector<node_setting> relay_settings() {
  return {
    {"relay.reservations",
     one("reservations", "limit of nodes that can be dialled through this relay").range(1, 65'536),
     &node_config::relay_reservations},
    {"relay.reservations_per_host",
     one("reservations_per_host", "limit of such nodes with one IP address").range(1, 65'536),
     &node_config::relay_reservations_per_host},
    {"relay.circuits", one("circuits", "limit of connections through this relay").range(1, 65'536),
     &node_config::relay_circuits},
    {"relay.circuits_per_peer",
     one("circuits_per_peer", "limit of such connections from and to one node").range(1, 96),
     &node_config::relay_circuits_per_peer},
    {"relay.circuit_seconds",
     one("circuit_seconds", "seconds after which the relay ends a connection; 0: never")
       .range(0, 365 * day_s),
     &node_config::relay_circuit_seconds},
    {"relay.circuit_bytes",
     one("circuit_bytes", "bytes in one direction after which the relay ends a connection; 0: no limit")
       .range(0, std::uint64_t{1} << 50),
     &node_config::relay_circuit_bytes},
  };
}

std::vector<node_setting> transport_settings() {
  return {
    {"transport.max_connections",
     one("max_connections", "limit of connections, inbound and outbound").range(1, 65'536),
     &node_config::max_connections},
    {"transport.max_pending_handshakes",
     one("max_pending_handshakes", "limit of inbound connections that are not authenticated yet")
       .range(1, 4'096),
     &node_config::max_pending_handshakes},
    {"transport.host_rate",
     one("host_rate", "limit of inbound connections per second from one host").range(1, 100'000),
     &node_config::host_rate},
    {"transport.host_burst",
     one("host_burst", "limit of inbound connections from one host in a burst").range(1, 1'000'000),
     &node_config::host_burst},
    {"transport.idle_timeout_inbound_s",
     one("idle_timeout_inbound_s", "seconds without traffic before an inbound connection is closed; 0: never")
       .range(0, day_s),
     &node_config::idle_timeout_inbound_s},
    {"transport.idle_timeout_outbound_s",
     one("idle_timeout_outbound_s",
         "seconds without traffic before an outbound connection is closed; 0: never")
       .range(0, day_s),
     &node_config::idle_timeout_outbound_s},
    {"transport.security", one("security", "tls and noise, in the order in which they are offered over TCP"),
     &node_config::security},
    {"transport.muxers",
     one("muxers", "yamux and mplex, in the order in which they are offered over TCP").with_flag("NAME"),
     &node_config::muxers},
    {"transport.dial_quic", one("dial_quic", "dial the QUIC addresses of peers"), &node_config::dial_quic},
    {"transport.early_muxers", one("early_muxers", "negotiate the muxer in the handshake of TLS or Noise"),
     &node_config::early_muxers},
    {"transport.reuse_address",
     one("reuse_address", "listen on a port even if recently closed connections still use it"),
     &node_config::reuse_address},
  };
}

/// A program offers no setting of a part that it does not link. node.listen and node.peers stay, so that
/// their users get a warning that explains more than "unknown setting" would.
bool is_offered(std::string_view key) {
  if (key.starts_with("node.gateway"))
    return linked_catalog().gateway != nullptr;
  constexpr std::array<std::string_view, 9> of_peers{"peers.",
                                                     "relay.",
                                                     "node.relay",
                                                     "transport.",
                                                     "node.announce",
                                                     "node.observers",
                                                     "node.agent_version",
                                                     "node.signed_record",
                                                     "node.max_retained_bytes"};
  return linked_peer_layer() != nullptr ||
         std::ranges::none_of(of_peers, [key](std::string_view start) { return key.starts_with(start); });
}

const std::vector<node_setting>& table() {
  static const std::vector<node_setting> all = [] {
    std::vector<node_setting> made;
    const auto defaults = default_config();
    for (const auto& section : {node_settings(), http_settings(), gateway_settings(), process_settings(),
                                peer_settings(), relay_settings(), transport_settings()})
      for (auto each : section) {
        if (!is_offered(each.key))
          continue;
        each.what.default_value = each.get(defaults);
        made.push_back(std::move(each));
      }
    for (const auto& service : services())
      for (const auto& each : service.settings)
        made.push_back({fmt::format("{}.{}", service.name, each.name), each});
    return made;
  }();
  return all;
}

/// Parses `text` as a value of the same type as `like`.
expected<setting_value, explained> parse_as(const setting_value& like, std::string_view text) {
  if (std::holds_alternative<std::string>(like))
    return setting_value{std::string{text}};
  if (std::holds_alternative<std::vector<std::string>>(like)) {
    std::vector<std::string> items;
    while (!text.empty()) {
      const auto comma = std::min(text.find(','), text.size());
      if (const auto item = typed::trimmed(text.substr(0, comma)); !item.empty())
        items.emplace_back(item);
      text.remove_prefix(std::min(comma + 1, text.size()));
    }
    return setting_value{std::move(items)};
  }
  if (std::holds_alternative<bool>(like)) {
    if (const auto on = typed::parse_switch(text))
      return setting_value{*on};
    return unexpected(explained{fmt::format("'{}' is not true or false", text)});
  }
  if (const auto number = typed::parse_number(text))
    return setting_value{*number};
  return unexpected(explained{fmt::format("'{}' is not a whole number", text)});
}

/// Returns the value in the one form that the node and its services know.
expected<setting_value, explained> canonical(const node_setting& of, setting_value value) {
  if (auto* addresses = std::get_if<std::vector<std::string>>(&value))
    for (auto& address : *addresses)
      address = of.what.is_path ? std::string{typed::trimmed(address)} : typed::canonical_multiaddr(address);
  const auto* text = std::get_if<std::string>(&value);
  if (!text || text->empty())
    return value;
  const auto word = typed::trimmed(*text);
  if (word.empty())
    return unexpected(explained{"has only blanks: give a value, or leave it out"});
  if (of.what.is_path)
    return store::expand_path(*text).map([](std::string path) { return setting_value{std::move(path)}; });
  if (of.key == "node.network") // the loader trims it, unless the data directory has it so
    return value;
  if (of.key == "node.api" || of.key == "node.gateway")
    return typed::canonical_host_port(word);
  const auto lower = typed::lower_case(word);
  return std::ranges::count(of.what.choices, lower) > 0 ? lower : std::string{word};
}

/// Most errors quote the value, which must not happen to a secret.
explained without_secret(const setting& of, explained error) {
  return of.is_secret ? explained{"has a value that it cannot take (it is secret, so it is not shown)"}
                      : std::move(error);
}

} // namespace

std::string node_setting::flag() const {
  std::string name{what.name};
  std::replace(name.begin(), name.end(), '_', '-');
  if (std::holds_alternative<std::vector<std::string>>(what.default_value) && name.ends_with('s'))
    name.pop_back();
  return (what.default_value == setting_value{true} ? "--no-" : "--") + name;
}

std::string node_setting::variable() const {
  return variable_of(key);
}

std::string variable_of(std::string_view key) {
  std::string name = "TROUPE_";
  for (const char letter : key)
    name +=
      letter == '.' ? '_' : static_cast<char>(letter >= 'a' && letter <= 'z' ? letter - 'a' + 'A' : letter);
  return name;
}

setting_value node_setting::get(const node_config& from) const {
  return std::visit(
    [&](auto pointer) -> setting_value {
      if constexpr (std::is_same_v<decltype(pointer), std::monostate>) {
        const auto found = from.services.find(key);
        return found == from.services.end() ? what.default_value : found->second;
      } else {
        return from.*pointer;
      }
    },
    field);
}

expected<void, explained> node_setting::set(node_config& in, const setting_value& given) const {
  const auto usual = canonical(*this, given);
  if (!usual) // Only the error about a path quotes the value.
    return unexpected(what.is_path ? without_secret(what, usual.error()) : usual.error());
  const auto& value = *usual;
  if (const auto fits = what.check(value); !fits)
    return unexpected(without_secret(what, fits.error()));
  std::visit(
    [&](auto pointer) {
      if constexpr (std::is_same_v<decltype(pointer), std::monostate>)
        in.services.insert_or_assign(key, value);
      else
        in.*pointer = std::get<std::remove_reference_t<decltype(in.*pointer)>>(value);
    },
    field);
  return {};
}

expected<void, explained> node_setting::set_text(node_config& in, std::string_view text) const {
  const auto value = parse_as(what.default_value, text);
  return value ? set(in, *value) : unexpected(without_secret(what, value.error()));
}

node_config default_config() {
  node_config defaults;
  if (!linked_peer_layer())
    defaults.listen.clear();
  return defaults;
}

std::span<const node_setting> settings() {
  return table();
}

const node_setting* find_setting(std::string_view key) {
  const auto found = std::ranges::find(table(), key, &node_setting::key);
  return found == table().end() ? nullptr : &*found;
}

std::string_view nearest_key(std::string_view misspelt) {
  const auto wrong = typed::lower_case(misspelt);
  std::string_view best;
  std::size_t best_distance = 4; // more than three edits do not count as misspelt
  for (const auto& candidate : table()) {
    const auto distance =
      std::min(edit_distance(wrong, candidate.key), edit_distance(wrong, candidate.what.name));
    if (distance < best_distance) {
      best = candidate.key;
      best_distance = distance;
    }
  }
  return best;
}

setting_value shown_value(const setting& of, setting_value value) {
  const bool is_empty =
    value == setting_value{std::string{}} || value == setting_value{std::vector<std::string>{}};
  return of.is_secret && !is_empty ? setting_value{std::string{"***"}} : std::move(value);
}

std::string rendered(const setting_value& value) {
  if (const auto* text = std::get_if<std::string>(&value))
    return fmt::format("{:?}", *text);
  if (const auto* list = std::get_if<std::vector<std::string>>(&value))
    return fmt::format("{}", *list);
  if (const auto* number = std::get_if<std::uint64_t>(&value))
    return fmt::format("{}", *number);
  return std::get<bool>(value) ? "true" : "false";
}

} // namespace troupe
