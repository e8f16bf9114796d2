// SPDX-License-Identifier: BSD-3-Clause
#include "node/public/caller_address.hpp"

#include "messages/codec/typed_text.hpp"
#include "transport/http/http_client.hpp"

#include <arpa/inet.h>

namespace troupe {
namespace {

/// With `is_whole`, the second half of an IPv6 address stays.
std::string canonical_address(const std::string& address, bool is_whole) {
  in6_addr six{};
  if (::inet_pton(AF_INET6, address.c_str(), &six) != 1)
    return address;
  const std::span octets{six.s6_addr};
  std::array<char, INET6_ADDRSTRLEN> text{};
  if (IN6_IS_ADDR_V4MAPPED(&six))
    return ::inet_ntop(AF_INET, octets.last(4).data(), text.data(), INET6_ADDRSTRLEN);
  if (!is_whole)
    std::ranges::fill(octets.last(8), std::uint8_t{0});
  return ::inet_ntop(AF_INET6, &six, text.data(), INET6_ADDRSTRLEN);
}

bool is_listed(const public_settings& with, const std::string& address) {
  const auto host =
    with.proxies.empty() ? std::nullopt : transport::ip_network::parse(canonical_address(address, true));
  return host && transport::is_in(with.proxies, host->address);
}

} // namespace

std::string network_of(const std::string& address) {
  return canonical_address(address, false);
}

bool is_proxy(const public_settings& with, const std::string& peer) {
  return with.proxies.empty() ? with.behind_proxy : is_listed(with, peer);
}

/// Each proxy adds the address from which it has got the request. So the list is read from its end, and only
/// as far as proxies have written it. The client may have made up the rest.
std::string address_of(const public_settings& with, const http_request& request) {
  constexpr std::size_t address_max = 64;
  auto address = request.peer;
  std::string hops;
  if (is_proxy(with, address))
    for (const auto& [name, value] : request.headers)
      if (name == "x-forwarded-for")
        hops.append(1, ',').append(value);
  while (!hops.empty()) {
    address = typed::trimmed(std::string_view{hops}.substr(hops.rfind(',') + 1, address_max));
    // Some proxies add the port, which would give each connection limits of its own.
    address =
      transport::parse_http_address(address).map([](const auto& at) { return at.host; }).value_or(address);
    if (address.starts_with('[') && address.ends_with(']'))
      address = address.substr(1, address.size() - 2);
    hops.resize(is_listed(with, address) ? hops.rfind(',') : 0);
  }
  return network_of(address);
}

} // namespace troupe
