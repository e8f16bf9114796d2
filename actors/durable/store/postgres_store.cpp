// SPDX-License-Identifier: BSD-3-Clause
// Implements actor_store with the statements of postgres_statements.hpp. The store runs on the thread that
// uses it; a frozen view has a connection of its own for the thread of the snapshot.
#include "actors/durable/store/postgres_store.hpp"

#include "actors/durable/store/bookmark_file.hpp"
#include "actors/durable/store/postgres_bookmarks.hpp"
#include "actors/durable/store/postgres_reads.hpp"
#include "actors/durable/store/postgres_risks.hpp"
#include "actors/durable/store/postgres_statements.hpp"
#include "actors/durable/store/postgres_tables.hpp"
#include "actors/durable/store/postgres_transactions.hpp"
#include "actors/durable/store/records.hpp"
#include "messages/codec/typed_text.hpp"
#include "messages/crypto/random.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdlib>
#include <set>
#include <shared_mutex>

namespace troupe::durable {
namespace {

using namespace postgres_statements;

// A connection recognises its prepared statements by their addresses, so these are made once, and are never
// destroyed: a node in a global variable still uses them during exit().
struct statements {
  std::string claim = postgres_bookmarks::marking(claim_steps, 4);
  std::string renew = postgres_bookmarks::marking(renew_steps, 4);
  std::string annotate = postgres_bookmarks::marking(annotate_steps, 3);
  std::string commit = postgres_bookmarks::marking(commit_steps, 8);
  std::string check_epochs = fmt::format(check_epochs_sql, postgres_bookmarks::lacking(3));
};
const statements& sql_for() {
  static const auto* const all = new statements;
  return *all;
}

std::string sql_milliseconds(duration term) {
  return big_endian(static_cast<std::uint64_t>(std::chrono::ceil<std::chrono::milliseconds>(term).count()));
}

std::string sql_names(std::span<const std::string> names) {
  sql_array array{sql_array::of::text};
  for (const auto& name : names)
    array.add(name);
  return array.encoded();
}

explained unusable(const postgres_connection& connection, const sql_error& why) {
  return {fmt::format("PostgreSQL at {} cannot be used: {}", connection.name(), why.text)};
}

/// Checks the server now, and whenever the connection opens again, as the server may have restarted.
expected<void, sql_error> require_whole_pg_xact(postgres_connection& connection) {
  connection.require(check_transaction_states);
  return check_transaction_states(connection);
}

struct shared_by_writers {
  explicit shared_by_writers(table_format found, bool may_lose = false)
    : format(found), accepts_loss(may_lose) {}

  table_format format; ///< It only changes before there is a further writer.
  const bool accepts_loss;
  const std::string claimant = big_endian(seed_from_system());
  bookmarks history{random_stream{seed_from_system()}};
  std::optional<bookmark_file> last_write; ///< It only changes before there is a further writer.
  unread_witnesses unread;
  std::atomic<std::int64_t> last_sector = -1; ///< The sector of pg_xact that has this process's last write.
  /// Only the first writer begins a generation, and never during the commit of another writer. That commit
  /// could otherwise have the epochs of the old generation, without the bookmarks that reveal their loss.
  std::shared_mutex generation_guard;
  std::atomic<std::uint64_t> failures = 0; ///< The further writers connect again when this count changes.
  std::atomic<bool> is_reader_lost = false;
  /// A further writer has reached a server that lacks commits. The first writer then connects again, or it
  /// could go on committing to a former primary that still runs.
  std::atomic<bool> has_server_changed = false;
};

class postgres_store final : public actor_store {
public:
  postgres_store(postgres_connection connection, std::function<void(const std::string&)> warn,
                 std::shared_ptr<shared_by_writers> shared, std::size_t writer = 0)
    : connection_(std::move(connection)), warn_(std::move(warn)), shared_(std::move(shared)),
      writer_(writer) {}

  result<std::vector<claim_result>> claim(const std::string& owner, std::span<const std::string> names,
                                          duration term) override {
    if (names.empty())
      return {};
    if (shared_->format != table_format::current) {
      complain("format", "its tables are those of an earlier release (run `durable migrate` first)");
      return unexpected(store::store_errc::io_failed);
    }
    return write(sql_for().claim, {sql_names(names), owner, sql_milliseconds(term), shared_->claimant})
      .map([&](const sql_rows& rows) {
        std::map<std::string_view, claim_result> won;
        for (const auto& row : rows)
          won[row[0]] = {marks_.history().from_store(static_cast<std::uint64_t>(sql_number(row[1]))),
                         sql_number(row[2]) != 0};
        std::vector<claim_result> results;
        for (const auto& name : names)
          results.push_back(won[name]);
        return results;
      });
  }

  result<std::vector<bool>> renew(std::span<const lease> leases, duration term) override {
    if (leases.empty())
      return {};
    sql_array names{sql_array::of::text};
    sql_array epochs{sql_array::of::bigint};
    for (const auto& [name, epoch] : leases) {
      names.add(name);
      epochs.add(marks_.history().to_store(epoch));
    }
    auto owned = term == while_member ? check_epochs(names.encoded(), epochs.encoded()) : sql_rows{};
    const auto has_own_end = [](const auto& row) { return sql_number(row[1]) == 0; };
    if (owned && (term != while_member || std::ranges::any_of(*owned, has_own_end)))
      owned = write(sql_for().renew,
                    {names.encoded(), epochs.encoded(), sql_milliseconds(term), shared_->claimant});
    return owned.map([&](const sql_rows& rows) {
      shared_->unread.read(connection_);
      if (term != while_member)
        note_copy(copy_transaction_states(connection_));
      std::vector<bool> renewed(leases.size());
      for (const auto& row : rows)
        renewed.at(index_in(row)) = true;
      return renewed;
    });
  }

  result<> release(const std::string& owner, std::span<const std::string> names) override {
    if (names.empty())
      return {};
    return run(release_sql, std::array{sql_names(names), owner}).map([this](const sql_rows&) {
      shared_->unread.read(connection_);
      note_copy(copy_transaction_states(connection_));
    });
  }

  result<> annotate(const std::string& owner, const std::string& name, const std::string& note) override {
    return write(sql_for().annotate, {name, owner, note}).map([](const sql_rows&) {});
  }

  void limit_leases(duration longest, duration term) override {
    static_cast<void>(run(limit_leases_sql, std::array{sql_milliseconds(longest), sql_milliseconds(term)}));
  }

  result<std::vector<std::string>> notes(const std::string& prefix, lease_state state) override {
    return run(notes_sql,
               std::array{prefix, range_of(prefix, 0).until, big_endian(static_cast<std::uint64_t>(state)),
                          sql_milliseconds(awaited_for)})
      .map([](sql_rows rows) {
        std::vector<std::string> found;
        for (auto& row : rows)
          found.push_back(std::move(row.front()));
        return found;
      });
  }

  result<std::vector<std::optional<std::string>>> load(shard_id shard,
                                                       std::span<const std::string> keys) override {
    return std::move(read(std::array{shard_reads{shard, keys, {}}}).front()).map([](read_records found) {
      return std::move(found.values);
    });
  }

  result<record_page> scan(shard_id shard, const key_range& range) override {
    return std::move(read(std::array{shard_reads{shard, {}, {&range, 1}}}).front())
      .map([](read_records found) { return std::move(found.pages.front()); });
  }

  std::vector<result<read_records>> read(std::span<const shard_reads> reads) override {
    return read_checked(
      reads, shared_->format, std::bind_front(&postgres_store::run, this), [this](shard_id shard) {
        complain("damage",
                 fmt::format("a record of shard {} is damaged or missing (restore a backup)", shard));
      });
  }

  std::vector<commit_outcome> commit(std::span<const shard_commit> commits) override {
    const auto same_generation =
      writer_ == 0 ? std::shared_lock<std::shared_mutex>{} : std::shared_lock{shared_->generation_guard};
    std::vector<commit_outcome> outcomes;
    // One statement cannot change a row twice. So the group is cut wherever a shard appears for the second
    // time.
    while (!commits.empty()) {
      std::set<shard_id> shards;
      const auto repeated =
        std::ranges::find_if(commits, [&](const auto& each) { return !shards.insert(each.shard).second; });
      std::ranges::copy(commit_together({commits.begin(), repeated}), std::back_inserter(outcomes));
      commits = {repeated, commits.end()};
    }
    return outcomes;
  }

  expected<std::unique_ptr<frozen_store>, explained> freeze() override;
  std::unique_ptr<frozen_store> open_reader() override;
  std::unique_ptr<actor_store> open_writer(std::size_t number) override {
    auto further = connection_.twin();
    further.require(nullptr); // It connects often, and only commits while the first writer renews the leases.
    return std::make_unique<postgres_store>(std::move(further), warn_, shared_, number);
  }
  bool connect() override {
    if (const auto failures = shared_->failures.load(); std::exchange(seen_failures_, failures) != failures)
      connection_.close();
    // A further writer must leave spare connections on the server, or another worker might fail to start.
    if (connection_.now() >= next_count_) {
      // The size of a pooler's pool is unknown. Connecting anew lets those go first who wait there.
      if (connection_.is_behind_pooler())
        connection_.close();
      if (const auto spare = connection_.run(has_spare_connections_sql); !spare || spare->empty()) {
        complain("connections",
                 "this busy worker does without a further connection: " +
                   (spare ? "fewer than a quarter of the allowed ones are free" : spare.error().text));
        connection_.close();
        return false;
      }
      next_count_ = connection_.now() + std::chrono::seconds{2};
    }
    return connection_.connect().has_value();
  }
  void disconnect() override { connection_.close(); }
  bookmarks* history() override { return &marks_.history(); }

  expected<void, explained> migrate() {
    if (shared_->format == table_format::current)
      return {};
    if (const auto migrated = migrate_tables(connection_, [this](const auto& line) { complain(line, line); });
        !migrated)
      return unexpected(unusable(connection_, migrated.error()));
    shared_->format = table_format::current;
    postgres_bookmarks::tidy_up(connection_);
    return {};
  }

  expected<void, explained> resume(const std::filesystem::path& file) {
    const auto origin = postgres_bookmarks::origin(connection_);
    if (!origin)
      return {};
    if (const auto left = bookmark_file::read(file, *origin)) {
      const auto is_lost = postgres_bookmarks::lacks(connection_, left->mark, left->written_s);
      if (!is_lost)
        return unexpected(unusable(connection_, is_lost.error()));
      constexpr auto loss =
        "it has gone back in time, and lacks commits that were confirmed before this start";
      if (*is_lost && !shared_->accepts_loss)
        return unexpected(unusable(
          connection_,
          {refusal_of_risk(loss, fmt::format("if its files are damaged, restore them; after a failover or a "
                                             "restore, delete {}",
                                             file.string()))}));
      if (*is_lost)
        complain(loss, loss);
    }
    shared_->last_write.emplace(file, *origin);
    return {};
  }

private:
  /// After a failover, the other connections may still lead to the former primary.
  void drop_other_connections() {
    ++shared_->failures;
    *is_reader_lost_ = true;
  }

  /// Runs a statement from postgres_bookmarks::marking(). With `has_records`, also writes the witnesses.
  result<sql_rows> write(const std::string& sql, std::vector<std::string> parameters,
                         bool has_records = false) {
    if (writer_ == 0 && shared_->has_server_changed.exchange(false))
      connection_.close();
    const auto sent = marks_.mark(std::move(parameters), connection_.now(), shared_->accepts_loss);
    auto rows = has_records
                  ? connection_.run_transaction({{sql.c_str(), sent.parameters},
                                                 {savepoint_sql},
                                                 {write_witnesses_sql, witness_parameters(sent.parameters)}})
                  : connection_.run(sql.c_str(), sent.parameters);
    if (rows && !rows->empty()) {
      marks_.confirm(sent);
      if (shared_->last_write)
        shared_->last_write->set(sent.written);
      if (const auto sector = sql_number(rows->front().back()) / ids_per_sector;
          shared_->last_sector.exchange(sector) != sector)
        note_copy(copy_up_to_sector(connection_, sector));
    }
    if (rows || !postgres_bookmarks::means_loss(rows.error()))
      return judge(std::move(rows));
    drop_other_connections();
    if (writer_ != 0) { // The shards now claim new epochs, which makes the first writer check its server.
      shared_->has_server_changed = true;
      complain("loss", "a further connection has reached a server that lacks commits of this process");
      return unexpected(store::store_errc::io_failed);
    }
    const std::scoped_lock lock{shared_->generation_guard};
    const auto time = marks_.begin_generation(sent, connection_);
    warn_(fmt::format("PostgreSQL at {} has gone back in time, as after a failover or a restore: the commits "
                      "{} may be lost, and this process loads its actors again",
                      connection_.name(), time.empty() ? "since an unknown time" : "after " + time + " UTC"));
    return unexpected(store::store_errc::io_failed);
  }

  /// A failure of the copy fails no call, as the writes before it are safe.
  void note_copy(const expected<void, sql_error>& copied) {
    if (!copied)
      complain("copy", "the table troupe_transactions cannot be written: " + copied.error().text);
  }

  /// If the store lacks a bookmark, no epoch counts as current. The claim that follows then reports the loss.
  result<sql_rows> check_epochs(std::string names, std::string epochs) {
    return run(sql_for().check_epochs.c_str(),
               marks_.add_required({std::move(names), std::move(epochs), shared_->claimant}));
  }

  /// Logs a line, unless one about the same subject was logged within a minute. A server may give the same
  /// error for each write, or the same warning with other numbers in it.
  void complain(const std::string& subject, const std::string& text) {
    const auto now = connection_.now();
    std::erase_if(quiet_until_, [&](const auto& each) { return each.second <= now; });
    if (quiet_until_.try_emplace(subject, now + std::chrono::minutes{1}).second)
      warn_(fmt::format("PostgreSQL at {}: {}", connection_.name(), text));
  }

  result<sql_rows> run(const char* sql, std::span<const std::string> parameters) {
    return judge(connection_.run(sql, parameters));
  }

  /// Converts the result of a statement to that of the store, and logs its error or its warning.
  result<sql_rows> judge(expected<sql_rows, sql_error> rows) {
    constexpr std::string_view disk_full = "53100";
    constexpr std::string_view lock_not_available = "55P03";
    constexpr std::string_view no_such_table = "42P01";
    constexpr std::string_view data_corrupted = "XX001";
    constexpr std::string_view index_corrupted = "XX002";
    if (rows) {
      if (const auto warning = connection_.take_warning(); !warning.empty())
        complain("warnings", warning);
      return *std::move(rows);
    }
    const auto& state = rows.error().state;
    const auto text = state == no_such_table ? "its tables are gone, so this process waits for a restore"
                      : postgres_bookmarks::means_no_fsync(rows.error()) ? refusal_of_no_fsync()
                                                                         : rows.error().text;
    complain(text, text);
    if (state == data_corrupted || state == index_corrupted)
      return unexpected(store::store_errc::record_damaged);
    // Whatever has broken one connection may have broken the others, too, which would fail a later commit.
    drop_other_connections();
    if (state == disk_full)
      marks_.note_full_disk(connection_);
    // A frozen client may hold the lock. The statement is not repeated here, as the caller tries again
    // anyway.
    if (state == lock_not_available)
      static_cast<void>(connection_.run(evict_frozen_sql));
    return unexpected(state == disk_full ? store::store_errc::no_space : store::store_errc::io_failed);
  }

  /// Commits a group in which no shard appears twice.
  std::vector<commit_outcome> commit_together(std::span<const shard_commit> commits) {
    const bool only_checks = std::ranges::all_of(commits, &record_changes::empty, &shard_commit::changes);
    auto owned = only_checks ? check_epochs_of(commits)
                             : write(sql_for().commit, commit_parameters(commits), /*has_records=*/true);
    if (owned && !only_checks && shared_->unread.add(commits))
      shared_->unread.read(connection_);
    if (owned || owned.error() != store::store_errc::record_damaged || commits.size() == 1)
      return outcomes_of(commits, std::move(owned));
    // The server has written nothing. The group is halved, so that a damaged page only fails the shards that
    // write to it.
    auto outcomes = commit_together(commits.first(commits.size() / 2));
    std::ranges::copy(commit_together(commits.subspan(outcomes.size())), std::back_inserter(outcomes));
    return outcomes;
  }

  result<sql_rows> check_epochs_of(std::span<const shard_commit> commits) {
    auto parameters = commit_parameters(commits);
    return check_epochs(std::move(parameters[0]), std::move(parameters[1]));
  }

  /// Returns the parameters of commit_steps.
  std::vector<std::string> commit_parameters(std::span<const shard_commit> commits) const {
    using enum sql_array::of;
    sql_array names{text}, epochs{bigint}, places{bigint}, shards{bigint}, keys{bytea}, values{bytea},
      checksums{bytea};
    for (std::size_t i = 0; i < commits.size(); ++i) {
      names.add(lease_of(commits[i].shard));
      epochs.add(marks_.history().to_store(commits[i].epoch));
      for (const auto& [key, value] : commits[i].changes) {
        places.add(i + 1);
        shards.add(commits[i].shard);
        keys.add(key);
        values.add(value ? std::string_view{*value} : std::string_view{});
        checksums.add(value && !value->empty() ? record_checksum(commits[i].shard, key, *value)
                                               : std::string{});
      }
    }
    return {names.encoded(),  epochs.encoded(), shared_->claimant,   places.encoded(),
            shards.encoded(), keys.encoded(),   checksums.encoded(), values.encoded()};
  }

  /// `owned` lists the commits whose epochs were current, so all others are fenced. After an error, the
  /// outcomes are unknown, unless the server has reported a full disk, and so has written nothing.
  std::vector<commit_outcome> outcomes_of(std::span<const shard_commit> commits, result<sql_rows> owned) {
    const bool is_full = !owned && owned.error() == store::store_errc::no_space;
    // Check the epochs again without writing, so that commits without changes still succeed, and reads are
    // answered on a full disk.
    if (is_full)
      owned = check_epochs_of(commits);
    std::vector outcomes(commits.size(), owned ? commit_outcome::fenced : commit_outcome::unknown);
    for (const auto& row : owned.value_or(sql_rows{}))
      outcomes.at(index_in(row)) =
        is_full && !commits[index_in(row)].changes.empty() ? commit_outcome::no_space : commit_outcome::done;
    return outcomes;
  }

  postgres_connection connection_;
  std::function<void(const std::string&)> warn_;
  const std::shared_ptr<shared_by_writers> shared_;
  const std::size_t writer_;
  std::uint64_t seen_failures_ = 0;
  time_point next_count_{}; // When a further writer next counts the connections of the server.
  std::shared_ptr<std::atomic<bool>> is_reader_lost_{shared_, &shared_->is_reader_lost};
  std::map<std::string, time_point> quiet_until_;
  postgres_bookmarks marks_{shared_->history, writer_, connection_.now()};
};

/// A view for a snapshot: one REPEATABLE READ transaction, in which all scans see the same moment. It has a
/// connection of its own and locks no row, so commits go on. The transaction ends when the connection closes.
class frozen_postgres final : public frozen_store {
public:
  /// With `is_lost`, this is a reader for queries, which has no transaction.
  frozen_postgres(postgres_connection connection, table_format format,
                  std::shared_ptr<std::atomic<bool>> is_lost = nullptr)
    : unopened_(std::move(connection)), format_(format), is_lost_(std::move(is_lost)) {}

  bool has_failed() const override { return is_lost_ && *is_lost_; }

  expected<std::vector<record_page>, explained> scan(std::span<const shard_range> ranges) override {
    if (!records_) {
      if (const auto begun = is_lost_
                               ? unopened_.connect()
                               : unopened_.run_script("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY");
          !begun)
        return unexpected(
          explained{fmt::format("PostgreSQL at {}: {}", unopened_.name(), begun.error().text)});
      records_.emplace(
        std::move(unopened_), [this](const std::string& line) { trouble_ = line; },
        std::make_shared<shared_by_writers>(format_));
    }
    std::vector<shard_reads> reads;
    for (const auto& range : ranges)
      reads.push_back({range.shard, {}, {&range.keys, 1}});
    std::vector<record_page> pages;
    for (auto& found : records_->read(reads)) {
      if (!found)
        return unexpected(explained{trouble_});
      pages.push_back(std::move(found->pages.front()));
    }
    return pages;
  }

private:
  // The connection stays unopened until the first scan. freeze() runs while the store is locked, so
  // connecting there would hold up the commits.
  postgres_connection unopened_;
  table_format format_;
  std::shared_ptr<std::atomic<bool>> is_lost_;
  std::optional<postgres_store> records_;
  std::string trouble_;
};

std::unique_ptr<frozen_store> postgres_store::open_reader() {
  *is_reader_lost_ = false;
  return std::make_unique<frozen_postgres>(connection_.twin(), shared_->format, is_reader_lost_);
}

expected<std::unique_ptr<frozen_store>, explained> postgres_store::freeze() {
  return std::make_unique<frozen_postgres>(connection_.twin(), shared_->format);
}

} // namespace

expected<std::unique_ptr<frozen_store>, explained>
view_postgres_store(const std::string& url, std::shared_ptr<const node_clock> clock) {
  auto connection = postgres_connection::to(url, std::move(clock));
  if (!connection)
    return unexpected(connection.error());
  const auto format = require_tables(*connection);
  if (!format)
    return unexpected(unusable(*connection, format.error()));
  if (const auto whole = require_whole_pg_xact(*connection); !whole)
    return unexpected(unusable(*connection, whole.error()));
  return std::make_unique<frozen_postgres>(*std::move(connection), *format);
}

std::optional<explained> why_postgres_is_away(const std::string& url,
                                              std::shared_ptr<const node_clock> clock) {
  auto connection = postgres_connection::to(url, std::move(clock));
  const auto opened = connection ? connection->connect() : expected<void, sql_error>{};
  if (opened || opened.error().is_permanent)
    return std::nullopt;
  return explained{fmt::format("PostgreSQL at {}: {}", connection->name(), opened.error().text)};
}

std::string postgres_host(const std::string& url) {
  const auto connection = postgres_connection::to(url, nullptr);
  return connection ? connection->name().substr(0, connection->name().find_first_of(",/")) : "";
}

bool accepts_loss_by_variable() {
  const auto* const value = std::getenv("TROUPE_DURABLE_ACCEPT_LOSS"); // NOLINT(concurrency-mt-unsafe)
  return value != nullptr && typed::parse_switch(value).value_or(false);
}

expected<std::shared_ptr<actor_store>, explained>
open_postgres_store(const std::string& url, std::shared_ptr<const node_clock> clock,
                    std::function<void(const std::string&)> warn, const postgres_terms& terms) {
  auto connection = postgres_connection::to(url, std::move(clock));
  if (!connection)
    return unexpected(connection.error());
  const auto say = [&](const std::string& line) {
    warn(fmt::format("PostgreSQL at {}: {}", connection->name(), line));
  };
  const auto safe = terms.accepts_loss ? expected<void, sql_error>{} : refuse_risky_server(*connection, say);
  const auto format = safe.and_then([&] { return prepare_tables(*connection, terms.if_empty, say); });
  if (!format)
    return unexpected(unusable(*connection, format.error()));
  if (const auto logged =
        terms.accepts_loss ? expected<void, sql_error>{} : refuse_unlogged_tables(*connection);
      !logged)
    return unexpected(unusable(*connection, logged.error()));
  if (const auto whole = require_whole_pg_xact(*connection); !whole)
    return unexpected(unusable(*connection, whole.error()));
  if (*format == table_format::current)
    postgres_bookmarks::tidy_up(*connection);
  return std::make_shared<postgres_store>(*std::move(connection), std::move(warn),
                                          std::make_shared<shared_by_writers>(*format, terms.accepts_loss));
}

expected<void, explained> migrate_postgres_store(actor_store& store) {
  auto* const database = dynamic_cast<postgres_store*>(&store);
  return database == nullptr ? expected<void, explained>{} : database->migrate();
}

expected<void, explained> resume_postgres_store(actor_store& store, const std::filesystem::path& file) {
  auto* const database = dynamic_cast<postgres_store*>(&store);
  return database == nullptr ? expected<void, explained>{} : database->resume(file);
}

} // namespace troupe::durable
