// SPDX-License-Identifier: BSD-3-Clause
// Chat rooms. A state is written whole and has at most 1 MiB, so a room keeps its members in a map and its
// lines in a log. A turn then only reads and writes the entries that it needs (docs/guides/collections.md).
// Clients follow that log (docs/guides/events.md), and find the largest rooms by an index
// (docs/guides/indexes.md).
#include "rooms_generated.h"
#include <troupe/actor.hpp>

#include <algorithm>

struct room {
  static constexpr auto kind = "room";
  using takes = troupe::messages<rooms::JoinT, rooms::SayT, rooms::RecentT>;

  static constexpr troupe::stored_map<std::string, rooms::MemberT> members{"members"};
  static constexpr troupe::stored_log<rooms::LineT> lines{"lines", {.keep = 100'000, .is_open = true}};
  static constexpr troupe::index by_members{"members", &rooms::RoomT::members};
  using keeps = troupe::collections<members, lines, by_members>;
  rooms::RoomT state;

  // On the public port, everybody who has logged in may use each room (docs/guides/public-port.md).
  using opens = takes;
  static bool allows(const troupe::caller& who, std::string_view) { return !who.subject.empty(); }

  void on(const rooms::JoinT& join, troupe::turn& turn) {
    check_name(join.name, turn.caller());
    if (turn[members].get(join.name))
      return;
    ++state.members;
    turn[members].put(join.name, {.joined_ms = turn.now().time_since_epoch().count()});
  }

  rooms::SaidT on(const rooms::SayT& say, troupe::turn& turn) {
    check_name(say.name, turn.caller());
    if (say.text.size() > 3'000) // so that the lines for any Recent fit into an answer
      throw troupe::refused{"a line has at most 3000 bytes"};
    if (!turn[members].get(say.name))
      throw troupe::refused{"join first"};
    return {.number = turn[lines].append({.name = say.name, .text = say.text})};
  }

  rooms::LinesT on(const rooms::RecentT& recent, troupe::turn& turn) const {
    rooms::LinesT answer;
    answer.last = turn[lines].last();
    const auto count = std::min<std::uint64_t>(recent.count, answer.last);
    for (auto& [number, line] : turn[lines].range(answer.last + 1 - count, {}, count))
      answer.lines.push_back(std::make_unique<rooms::LineT>(std::move(line)));
    return answer;
  }

  static void check_name(const std::string& name, const troupe::caller& who) {
    if (who.is_public() && name != who.subject)
      throw troupe::refused{"the name must be the subject of your token"};
    if (name.empty() || name.size() > 100)
      throw troupe::refused{"a name has 1 to 100 bytes"};
  }
};

int main(int argc, char** argv) {
  return troupe::main(argc, argv, {.kinds = troupe::kinds<room>});
}
