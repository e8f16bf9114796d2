// SPDX-License-Identifier: BSD-3-Clause
// The host names under which the gateway serves sites (docs/reference/files.md, "The gateway"). Browsers
// keep the data of two hosts apart, and only on a host of its own does a site have the path `/`. Pure.
#pragma once

#include "actors/folders/site_lists.hpp"
#include "messages/codec/hex.hpp"
#include "messages/codec/multibase.hpp"
#include "messages/codec/typed_text.hpp"

#include <algorithm>

namespace troupe::folders {

constexpr std::string_view feed_prefix = "feed:";

/// Returns the first label of the host of a site, which is given as an address or as feed:ID. A label has at
/// most 63 characters and ignores case, so it has the hash in base32, behind `b` for the block store, `o` for
/// the overlay, or `f` for a feed.
inline std::optional<std::string> label_of_site(std::string_view site) {
  const auto name = site_name::parse(site);
  if (!name)
    return std::nullopt;
  const auto& [store, hash] = name->address;
  return (name->is_feed ? 'f' : store == store_kind::blocks ? 'b' : 'o') + base32_encode(hash);
}

/// The reverse of label_of_site(), for a label in lower case.
inline std::optional<std::string> site_with_label(std::string_view label) {
  const auto hash = label.empty() ? std::nullopt : base32_decode(label.substr(1));
  file_address address{label.starts_with('b') ? store_kind::blocks : store_kind::overlay};
  if (!hash || hash->size() != address.hash.size())
    return std::nullopt;
  std::ranges::copy(*hash, address.hash.begin());
  const auto site = std::string{label.starts_with('f') ? feed_prefix : ""} + address.text();
  return label_of_site(site) == label ? std::optional{site} : std::nullopt;
}

/// What the header Host of a request means to the gateway.
struct asked_host {
  bool has_sites_below = false;                   ///< It is `localhost`, or the gateway's domain.
  std::optional<std::string> site = std::nullopt; ///< It is the host of this site.
  bool is_chosen = false;                         ///< The operator has given it to that site.

  /// Behind a proxy, `localhost` is not the visitor's machine, so a visitor cannot be sent to a host below
  /// it.
  static asked_host of(std::string_view header, const site_lists& lists, bool is_proxied) {
    const auto colon = std::min(header.find(':'), header.size());
    if (header.find_first_not_of("0123456789", colon + 1) != std::string_view::npos)
      return {};
    auto host = typed::lower_case(header.substr(0, colon));
    if (host.ends_with('.'))
      host.pop_back();
    if (const auto chosen = lists.by_host.find(host); chosen != lists.by_host.end())
      return {false, chosen->second, true};
    const auto is_base = [&](std::string_view name) {
      return (name == "localhost" && !is_proxied) ||
             (!lists.domain.empty() && name == typed::lower_case(lists.domain));
    };
    const auto dot = host.find('.');
    if (dot == std::string::npos || !is_base(host.substr(dot + 1)))
      return {is_base(host)};
    return {is_base(host), site_with_label(host.substr(0, dot))};
  }
};

} // namespace troupe::folders
