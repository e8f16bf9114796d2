// SPDX-License-Identifier: BSD-3-Clause
// The bookmarks of one connection as rows of troupe_leases, and the SQL that checks and leaves them
// (docs/protocols/durable.md, "A store that goes back in time"). The PostgreSQL store owns this object, and
// uses it on its thread.
#pragma once

#include "actors/durable/store/bookmarks.hpp"
#include "actors/durable/store/postgres_connection.hpp"

namespace troupe::durable {

class postgres_bookmarks {
public:
  /// The parameters of a statement from marking(), and what its result says about the bookmarks.
  struct marked_write {
    std::vector<std::string> parameters;
    std::vector<bookmark> checked;
    bookmark written;
    std::string row;
  };

  // In these two functions, `parameters` is the number of those that the rest of the statement has.

  /// Returns a query with one row for each required bookmark that the store lacks. See add_required().
  static std::string lacking(int parameters);
  /// Returns a statement that runs `steps`, returns the rows of the step `owned`, and fails if the store
  /// lacks a required bookmark. If there are such rows, the statement also leaves a new bookmark. See mark().
  /// Each row ends with the id of the transaction.
  static std::string marking(const char* steps, int parameters);
  static bool means_loss(const sql_error& error);
  static bool means_no_fsync(const sql_error& error);
  /// Deletes the bookmarks of processes that ended long ago, and fills the spare rows up. A failure is
  /// ignored, as the next process tries again.
  static void tidy_up(postgres_connection& connection);
  /// Returns a text that names the files of the records. A standby has the same one, but a store that was
  /// copied or restored from a dump has another. Some hosted servers may refuse to tell.
  static std::optional<std::string> origin(postgres_connection& connection);
  /// Whether the store has lost a bookmark. One that is old enough for tidy_up() does not count as lost.
  static expected<bool, sql_error> lacks(postgres_connection& connection, bookmark left,
                                         std::uint64_t written_s);

  /// All writers of a process share `history`, which must outlive them.
  postgres_bookmarks(bookmarks& history, std::size_t writer, time_point now)
    : history_(history), writer_(writer), begun_(now) {}

  bookmarks& history() { return history_; }
  const bookmarks& history() const { return history_; }

  std::vector<std::string> add_required(std::vector<std::string> parameters) const;
  /// Without `accepts_loss`, the statement also fails on a server without fsync.
  marked_write mark(std::vector<std::string> parameters, time_point now, bool accepts_loss);
  /// The statement has returned rows.
  void confirm(const marked_write& done);
  /// For a while, the writer stays in its row, as an update needs no further room. If the first writer has
  /// no row yet, it takes a spare one.
  void note_full_disk(postgres_connection& connection);
  /// Begins a new generation after means_loss(). Returns the time in UTC after which commits may be lost, or
  /// an empty text if the store does not tell.
  std::string begin_generation(const marked_write& refused, postgres_connection& connection);

private:
  bookmarks& history_;
  const std::size_t writer_;
  std::string row_; // Where the writer has left its last bookmark.
  time_point begun_;
  time_point full_until_{};
};

} // namespace troupe::durable
