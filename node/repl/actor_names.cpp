// SPDX-License-Identifier: BSD-3-Clause
#include "node/repl/actor_names.hpp"

#include "messages/codec/peer_id_text.hpp"
#include "messages/codec/typed_text.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::repl {

std::string full_name(const peer_id& id) {
  const auto key = id.ed25519_key();
  const auto hash = id.multihash();
  const auto named = key ? byte_view{*key} : hash.subspan(std::min<std::size_t>(2, hash.size()));
  return fmt::format("i:{:02x}", fmt::join(named, ""));
}

expected<peer_id, explained> resolve(std::string_view given, const peer_id& self,
                                     const std::vector<peer_id>& known) {
  // The help texts write id:8f4e where `peers` prints i:8f4e.
  auto typed = typed::canonical_id(given);
  if (typed.starts_with("id:"))
    typed.erase(1, 1);
  if (typed == "me")
    return self;
  std::vector<peer_id> exact;
  std::vector<peer_id> prefixed;
  for (const auto& candidate : known) {
    const auto name = full_name(candidate);
    if (typed == name || typed == to_base58(candidate))
      return candidate;
    if (typed == short_name(candidate))
      exact.push_back(candidate);
    if (!typed.empty() && name.starts_with(typed))
      prefixed.push_back(candidate);
  }
  const auto& matching = exact.empty() ? prefixed : exact;
  if (const auto whole = parse_peer_id(typed); matching.empty() && whole)
    return *whole; // it can be found in the network
  if (matching.empty())
    return unexpected(
      explained{"No actors with that actor id (give a whole peer id, such as 12D3KooW.., or the "
                "short one of a known node, such as i:8f4e12; the digits in a table of the "
                "overlay are no ids)"});
  if (matching.size() == 1)
    return matching.front();
  std::vector<std::string> names;
  for (const auto& candidate : matching)
    names.push_back(full_name(candidate));
  return unexpected(
    explained{fmt::format("Ambiguous actor id, more than one actor matches: {}", fmt::join(names, ", "))});
}

expected<std::string, explained> resolve(std::string_view given, const std::vector<peer_status>& known) {
  peer_id self;
  std::vector<peer_id> all;
  for (const auto& one : known)
    if (const auto id = parse_peer_id(one.peer)) {
      all.push_back(*id);
      if (one.self)
        self = *id;
    }
  return resolve(given, self, all).map([](const peer_id& who) { return to_base58(who); });
}

} // namespace troupe::repl
