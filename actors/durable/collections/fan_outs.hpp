// SPDX-License-Identifier: BSD-3-Clause
// Implements send_to_all() (docs/protocols/durable.md, "Collections"). turn_entries has all the state, and
// makes this object whenever it needs one.
//
// A fan-out goes to the keys that its map had at the call, but is sent in pages. So while any fan-out is
// unfinished, the actor keeps what later turns change. Both of these name the last fan-out before the change:
// - A key that is added or erased gets a note in the collection "(before) MAP".
// - A map that is cleared lives on as the collection "(cleared) MAP NUMBER".
#pragma once

#include "actors/durable/collections/turn_entries.hpp"

namespace troupe::durable {

class fan_outs {
public:
  explicit fan_outs(turn_entries& own) : own_(own) {}

  // These two implement turn_entries::send_to_all() and send_page().
  letter add(letter message);
  bool send_page(const actor_name& self, std::uint64_t now_ms, std::vector<letter>& orders);

  void before_write(std::string_view map, const std::string& key);
  /// Writes the notes for the keys that before_write() has got. It may miss entries.
  void note_former_keys();
  /// Clears a collection. `may_be_read` says whether a fan-out could go to its keys.
  void clear(const std::string& name, bool may_be_read);
  /// Clears the runtime's own collections, unless a fan-out needs them.
  void forget();

private:
  /// Returns the number of the latest fan-out, or 0 if all are finished.
  std::uint64_t last_fan_out() const;
  std::vector<std::string> names() const;
  void send_oldest(const collection_record& queue, std::uint64_t now_ms, std::vector<letter>& orders);
  void drop_unneeded(const collection_record& queue);

  turn_entries& own_;
};

} // namespace troupe::durable
