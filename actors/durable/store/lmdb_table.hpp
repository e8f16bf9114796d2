// SPDX-License-Identifier: BSD-3-Clause
// The ordered records in the file data.mdb of the embedded store, each with a checksum. Blocking. Used by one
// thread at a time. Errors that are numbers are those of LMDB, which include errno.
#pragma once

#include "actors/durable/store/actor_store.hpp"

#include <filesystem>
#include <functional>
#include <memory>

struct MDB_env;
struct MDB_txn;

namespace troupe::durable {

class lmdb_table {
public:
  static constexpr auto file_name = "data.mdb";
  /// Returns whether to go on. A damaged value is empty.
  using visitor = std::function<bool(std::string_view key, std::string_view value)>;
  using walker = std::function<actor_store::result<>(std::string_view from, const visitor& visit)>;

  static int create(const std::filesystem::path& folder);
  /// The error completes "the durable actors in FOLDER ...".
  static expected<lmdb_table, std::string> open(const std::filesystem::path& folder);
  /// Copies the table of one moment, while another process may be changing it.
  static int copy(const std::filesystem::path& folder, const std::filesystem::path& to_folder);
  static std::string error_text(int code);

  /// How many pages have records.
  std::size_t pages() const { return pages_; }
  /// Visits the records from this key on.
  actor_store::result<> walk(std::string_view from, const visitor& visit);
  /// Makes the changes in this order, durably, and all or none. Only after no_space is it certain that it
  /// was none.
  actor_store::result<> write(std::initializer_list<const record_changes*> changes);
  /// Returns a walk() of the table as it is now, for any thread. No page is used again while that exists, so
  /// the file grows. It fails with `restarted` once the file had to be mapped anew, or after the next
  /// freeze().
  expected<walker, explained> freeze();

private:
  using environment = std::unique_ptr<MDB_env, void (*)(MDB_env*)>;
  struct long_read;

  lmdb_table(std::filesystem::path folder, environment opened)
    : folder_(std::move(folder)), environment_(std::move(opened)) {}

  int begin(unsigned flags, MDB_txn*& begun);
  int resize_map(std::size_t size);
  void end_long_read();
  int transact(unsigned flags, const std::function<int(MDB_txn*, unsigned table)>& work);
  std::optional<std::size_t> last_transaction();
  bool can_grow() const;

  std::filesystem::path folder_;
  environment environment_; // null after an error, until it is needed
  std::size_t pages_ = 0;   // as of the last transaction
  std::shared_ptr<long_read> long_read_;
};

} // namespace troupe::durable
