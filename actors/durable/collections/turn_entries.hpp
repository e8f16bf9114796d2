// SPDX-License-Identifier: BSD-3-Clause
// The collections of an actor as one run of a handler sees them: the stored entries, with the turn's own
// writes on top. api/collections.hpp adds the types of the user. The thread of the handler owns the object.
//
// Writes only collect here until the turn has succeeded. A read never waits for the store: if an entry is not
// in memory, the read throws, and the shard loads the entry and runs the handler again.
#pragma once

#include "actors/durable/api/kind.hpp"
#include "actors/durable/api/limits.hpp"
#include "actors/durable/store/entries.hpp"
#include "actors/durable/store/letter.hpp"

namespace troupe::durable {

class entry_reader;

/// What a turn does to one collection.
struct collection_change {
  collection_record
    record; ///< As it is after the turn. Its space is 0 if the collection is new or was cleared.
  record_changes entries = {}; ///< By their keys within the space.
};
using collection_changes = std::map<std::string, collection_change, std::less<>>;

/// Throws std::length_error with a text that names the limit.
void require_at_most(std::size_t count, std::size_t limit, std::string_view subject, std::string_view unit);

class turn_entries {
public:
  using collection = kind::collection;
  using entry_list = std::vector<std::pair<std::string, std::string>>; ///< Encoded keys and tables.
  struct bounds {
    std::string from;
    std::optional<std::string> until;
    std::size_t count;
    bool is_backward;
  };

  /// With `has_backlog`, the pages of send_to_all() are put off.
  turn_entries(const kind& of, entry_reader& stored, bool has_backlog = false)
    : of_(of), stored_(stored), has_backlog_(has_backlog) {}

  /// Throws unless `entries` is that of a kind which keeps a collection of this name and type.
  static const collection& find(const turn_entries* entries, std::string_view name,
                                const std::type_info& type);

  // ---- maps
  std::vector<std::optional<std::string>> get(const collection& map, const std::vector<std::string>& keys);
  entry_list range(const collection& in, const bounds& wanted);
  /// Erases the entry if there is no body.
  void put(const collection& in, std::string key, std::optional<std::string_view> body);
  void clear(const collection& map);

  // ---- logs
  collection_record record_of(std::string_view name) const;
  /// Throws if the turn has changed the log, as new entries only get their term when they are stored.
  log_position position_of(std::string_view log) const;
  std::uint64_t append(const collection& log, std::string_view body);
  entry_list log_range(const collection& log, std::uint64_t from, std::uint64_t until, std::size_t count);
  void trim(std::string_view log, std::uint64_t until);

  /// Clears all collections.
  void forget();

  // ---- send_to_all()
  /// Queues the message for the map that its tag names. Returns the timer that begins the sending.
  letter send_to_all(letter message);
  /// The messages that this turn has passed to send_to_all().
  const std::vector<letter>& sent_to_all() const { return fan_outs_; }
  /// Handles that timer, by adding the messages of one page to `orders`. Returns false if damage has ended a
  /// fan-out early.
  bool send_page(const actor_name& self, std::uint64_t now_ms, std::vector<letter>& orders);

  /// Lets the limits count anew for the next turn of the same job. Returns about how much memory this turn
  /// has taken.
  std::size_t end_turn();
  collection_changes take_changes() { return std::move(changes_); }

private:
  friend class fan_outs;

  collection_change& change_of(std::string_view name);
  const record_changes& written_to(std::string_view name) const;
  void count_read(std::size_t entries);
  void count_read_bytes(std::size_t size);
  void count_write(std::size_t size);
  std::string body_of(const collection& in, std::string_view value) const;

  const kind& of_;
  entry_reader& stored_;
  bool has_backlog_;
  collection_changes changes_;
  std::vector<letter> fan_outs_;
  /// The keys that were written while a fan-out is unfinished, by their maps. Each says whether the map had
  /// the key before, or is nullopt if only the store knows.
  std::map<std::string, std::map<std::string, std::optional<bool>>, std::less<>> written_keys_;
  std::size_t reads_ = 0;
  std::size_t read_bytes_ = 0;
  std::size_t writes_ = 0;
  std::size_t written_bytes_ = 0;
};

} // namespace troupe::durable
