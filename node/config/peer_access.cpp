// SPDX-License-Identifier: BSD-3-Clause
#include "node/config/peer_access.hpp"

#include "actors/store/text_file.hpp"
#include "messages/codec/peer_id_text.hpp"
#include "messages/codec/typed_text.hpp"
#include "messages/types/multiaddr.hpp"

#include <fmt/format.h>

#include <sstream>

namespace troupe {
namespace {

/// Also takes an address that ends with the id, as a node prints it.
std::optional<peer_id> peer_named_by(std::string_view text) {
  if (const auto id = parse_peer_id(typed::canonical_id(typed::trimmed(text))))
    return *id;
  const auto address = multiaddr::parse(typed::canonical_multiaddr(text));
  return address ? address->peer() : std::nullopt;
}

expected<void, explained> add_peers_of_file(std::string_view name, std::set<peer_id>& peers) {
  const auto path = store::expand_path(name);
  const auto text = path.and_then([](const std::string& file) { return store::read_text_file(file); });
  if (!text)
    return unexpected(
      explained{fmt::format("'{}' is no peer id, and as a file it {}", name, text.error().text)});
  std::istringstream lines{*text};
  std::size_t number = 0;
  for (std::string line; std::getline(lines, line);) {
    ++number;
    const auto entry = typed::trimmed(std::string_view{line}.substr(0, line.find('#')));
    if (entry.empty())
      continue;
    const auto who = peer_named_by(entry);
    if (!who) // not quoted, as the user may have named a key file
      return unexpected(explained{
        fmt::format("{}:{}: this line is no peer id (write one whole id, such as 12D3KooW.., on each line)",
                    *path, number)});
    peers.insert(*who);
  }
  return {};
}

expected<std::set<peer_id>, explained> peers_of_setting(std::string_view key,
                                                        const std::vector<std::string>& items) {
  std::set<peer_id> peers;
  for (const auto& item : items)
    if (const auto who = peer_named_by(item))
      peers.insert(*who);
    else if (const auto added = add_peers_of_file(item, peers); !added)
      return unexpected(explained{fmt::format("{}: {}", key, added.error().text)});
  return peers;
}

} // namespace

expected<peer_access, explained> read_peer_access(const std::vector<std::string>& allow,
                                                  const std::vector<std::string>& deny) {
  auto allowed = peers_of_setting("peers.allow", allow);
  if (!allowed)
    return unexpected(allowed.error());
  auto denied = peers_of_setting("peers.deny", deny);
  if (!denied)
    return unexpected(denied.error());
  return peer_access{allow.empty() ? std::nullopt : std::optional{std::move(*allowed)}, std::move(*denied)};
}

expected<std::optional<std::set<peer_id>>, explained> read_observers(const std::vector<std::string>& items) {
  if (items.empty())
    return std::nullopt;
  return peers_of_setting("node.observers", items).map([](auto peers) {
    return std::optional{std::move(peers)};
  });
}

} // namespace troupe
