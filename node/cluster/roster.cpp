// SPDX-License-Identifier: BSD-3-Clause
#include "node/cluster/roster.hpp"

#include "messages/codec/utf8.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

namespace troupe::cluster {

std::string to_text(const roster& content) {
  namespace json = boost::json;
  json::object nodes;
  for (const auto& [name, record] : content.nodes)
    nodes[name] = {
      {"peer", record.peer}, {"holders", json::value_from(record.holders)}, {"removed", record.is_removed}};
  return json::serialize(
           json::object{{"nodes", std::move(nodes)}, {"drained", json::value_from(content.drained)}}) +
         '\n';
}

expected<roster, explained> roster_from(std::string_view text) {
  namespace json = boost::json;
  using names = std::set<std::string>;
  if (text.empty())
    return roster{};
  try {
    const auto whole = json::parse(text);
    roster content{{}, json::value_to<names>(whole.at("drained"))};
    for (const auto& [name, record] : whole.at("nodes").as_object())
      content.nodes[name] = {json::value_to<std::string>(record.at("peer")),
                             json::value_to<names>(record.at("holders")), record.at("removed").as_bool()};
    return content;
  } catch (const boost::system::system_error& failure) { // its what() names the sources of the library
    return unexpected(explained{failure.code().message()});
  } catch (const std::exception& failure) {
    return unexpected(explained{failure.what()});
  }
}

expected<void, explained> check_node_name(std::string_view name) {
  constexpr std::size_t name_max = 64;
  if (!name.empty() && name.size() <= name_max && !name.starts_with('-') && !name.starts_with("worker-") &&
      name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string_view::npos)
    return {};
  return unexpected(explained{fmt::format(
    "a node cannot be called '{}' (use up to {} small letters, digits and '-', and not 'worker-' first)",
    printable(name), name_max)});
}

} // namespace troupe::cluster
