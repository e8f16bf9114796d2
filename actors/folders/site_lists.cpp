// SPDX-License-Identifier: BSD-3-Clause
#include "actors/folders/site_lists.hpp"

#include "actors/folders/site_host.hpp"
#include "messages/codec/utf8.hpp"

#include <fmt/format.h>

namespace troupe::folders {
namespace {

unexpected<explained> bad_entry(std::string_view setting, std::string_view entry, std::string_view why) {
  constexpr std::size_t shown_max = 160;
  return unexpected(explained{fmt::format("node.{}: \"{}\" {}", setting, printable(entry, shown_max), why)});
}

/// Parses a site from the settings. A slash at the end is ignored, as users copy the site from a link.
std::optional<site_name> site_in(std::string_view entry) {
  const auto text = typed::trimmed(entry);
  return site_name::parse(text.substr(0, text.find_last_not_of('/') + 1));
}

std::string between_slashes(std::string_view path) {
  std::string names = "/";
  for (auto next = split_path(path); !next.first.empty(); next = split_path(next.second))
    names += next.first + "/";
  return names;
}

bool is_host_name(std::string_view name) {
  return name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-.") == std::string_view::npos &&
         !name.empty() && !name.starts_with('.') && !name.ends_with('.');
}

} // namespace

std::optional<site_name> site_name::parse(std::string_view text) {
  const bool is_feed = typed::lower_case(text.substr(0, feed_prefix.size())) == feed_prefix;
  const auto address = file_address::parse(is_feed ? text.substr(feed_prefix.size()) : text);
  if (!address || (is_feed && address->store != store_kind::overlay))
    return std::nullopt;
  return site_name{*address, is_feed};
}

std::string site_name::text() const {
  return std::string{is_feed ? feed_prefix : ""} + address.text();
}

bool site_lists::blocks(const site_name& site, std::string_view path) const {
  const auto [first, end] = blocked_paths.equal_range(site.text());
  return std::any_of(first, end,
                     [&](const auto& one) { return between_slashes(path).starts_with(one.second); });
}

expected<site_lists, explained> site_lists::of(const gateway_rules& rules) {
  site_lists made{rules.domain, rules.serves_all};
  for (const std::string_view entry : rules.sites) {
    const auto equals = entry.find('=');
    const auto site = site_in(entry.substr(equals + 1));
    if (!site)
      return bad_entry("gateway_sites", entry, "is not ADDRESS, feed:ID or DOMAIN=feed:ID");
    made.listed.insert(site->text());
    if (equals == std::string_view::npos)
      continue;
    const auto host = typed::lower_case(typed::trimmed(entry.substr(0, equals)));
    if (!is_host_name(host))
      return bad_entry("gateway_sites", entry, "must have only a domain before =, such as www.example.org");
    if (made.by_host.try_emplace(host, site->text()).first->second != site->text())
      return bad_entry("gateway_sites", entry, "has a domain that another site has already");
  }
  for (const auto& entry : rules.blocked) {
    const auto [start, path] = split_path(typed::trimmed(entry));
    const auto site = site_name::parse(start);
    if (!site)
      return bad_entry("gateway_blocked", entry, "is not ADDRESS or feed:ID, with or without a /PATH");
    if (between_slashes(path) == "/")
      made.blocked.insert(site->address.hash);
    else
      made.blocked_paths.emplace(site->text(), between_slashes(path));
  }
  return made;
}

} // namespace troupe::folders
