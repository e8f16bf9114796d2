// SPDX-License-Identifier: BSD-3-Clause
#include "actors/broadcast/member_file.hpp"

#include "actors/store/text_file.hpp"
#include "messages/codec/peer_id_text.hpp"
#include "messages/codec/typed_text.hpp"
#include "messages/codec/utf8.hpp"

#include <fmt/format.h>

#include <filesystem>
#include <sstream>

namespace troupe::broadcast {

expected<listed_members, explained> read_member_file(const std::string& path) {
  const auto text = store::read_text_file(path);
  if (!text) {
    const auto* hint =
      path.starts_with('/') ? "" : " (a relative path begins at the folder in which the node is started)";
    return unexpected(explained{fmt::format("broadcast.members: {} {}{}", path, text.error().text, hint)});
  }
  std::istringstream from{*text};
  listed_members made;
  std::string line;
  for (std::size_t number = 1; std::getline(from, line); ++number) {
    const auto word = typed::trimmed(std::string_view{line}.substr(0, line.find('#')));
    if (word.empty())
      continue;
    const auto address = multiaddr::parse(typed::canonical_multiaddr(word));
    const auto bare = parse_peer_id(typed::canonical_id(word));
    const auto id = address ? address->peer() : bare ? std::optional{*bare} : std::nullopt;
    if (!id)
      return unexpected(
        explained{fmt::format("{}:{}: '{}' is neither a peer id nor an address that ends with one", path,
                              number, printable(word, printed_max))});
    made.list.members.push_back(*id);
    if (address)
      made.addresses.push_back(*address);
  }
  return made;
}

bool names_voters(const std::string& source) {
  std::error_code error;
  return source == "voting" ||
         (typed::lower_case(source) == "voting" && !std::filesystem::exists(source, error));
}

expected<void, explained> check_members(const std::string& source) {
  // A pipe can be read only once, so it is left to the node.
  if (std::error_code error;
      source.empty() || names_voters(source) || std::filesystem::is_fifo(source, error))
    return {};
  return read_member_file(source).map([](const listed_members&) {});
}

} // namespace troupe::broadcast
