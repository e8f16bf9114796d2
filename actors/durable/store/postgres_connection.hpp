// SPDX-License-Identifier: BSD-3-Clause
// A connection to PostgreSQL, on top of libpq. Parameters and results travel in binary, as keys and records
// may have any bytes. Each statement is its own transaction, unless a script has begun one.
//
// The PostgreSQL store owns its connections, and one thread at a time may use each. All calls block, but a
// dead server cannot block them for ever: they wait up to 3 s for each address while connecting, and up to 7
// s whenever the server is silent. Only the lookup of a host name has no time limit.
#pragma once

#include "actors/runtime/backoff.hpp"
#include "actors/runtime/node_context.hpp"
#include "messages/types/expected.hpp"

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

struct pg_conn;

namespace troupe::durable {

struct sql_error {
  std::string text;       ///< One line for people. It never contains the password.
  std::string state = {}; ///< The SQLSTATE, or empty if there is none that tells the statement's outcome.
  /// A connection has failed for a reason that does not pass by itself, such as a wrong password.
  bool is_permanent = false;
};
/// The rows of a result, each with its columns in binary. NULL cannot be told from an empty value.
using sql_rows = std::vector<std::vector<std::string>>;

/// Decodes a column of type bigint, or one of type int that is not negative.
std::int64_t sql_number(std::string_view column);

/// Builds an array parameter in PostgreSQL's binary format. With arrays, one prepared statement serves any
/// number of rows.
class sql_array {
public:
  /// The type of the elements. The numbers are PostgreSQL's ids (OIDs) of these types.
  enum class of : std::uint8_t { bytea = 17, bigint = 20, text = 25 };

  explicit sql_array(of type) : type_(type) {}
  void add(std::string_view item);
  void add(std::uint64_t number);
  std::string encoded() const;

private:
  of type_;
  std::size_t count_ = 0;
  std::string items_;
};

/// A statement with its parameters, as postgres_connection::run() takes them.
struct sql_call {
  const char* sql;
  std::span<const std::string> parameters = {};
};

class postgres_connection {
public:
  /// Checks the URL, and returns a connection that is not open yet. The error does not quote the URL, which
  /// may contain a password.
  static expected<postgres_connection, explained> to(const std::string& url,
                                                     std::shared_ptr<const node_clock> clock);

  time_point now() const { return clock_->now(); }

  /// Returns the hosts and the database. Use this name in messages, as the URL may contain a password.
  const std::string& name() const { return name_; }

  /// Opens the connection and sets up its session. Does nothing if the connection is open. After a failure,
  /// it returns the same error for a growing time, so that a server which refuses is not asked in a tight
  /// loop.
  expected<void, sql_error> connect();
  void close() { link_.reset(); }
  /// Returns another connection to the same database, which is not open yet.
  postgres_connection twin() const {
    postgres_connection made{url_, name_, clock_};
    made.keeps_sessions_ = keeps_sessions_;
    made.is_behind_pooler_ = is_behind_pooler_;
    made.schema_ = schema_;
    made.check_ = check_;
    return made;
  }
  bool is_behind_pooler() const { return is_behind_pooler_; }

  using server_check = expected<void, sql_error> (*)(postgres_connection&);
  /// Each later connect() runs `check`, and fails if that fails. New twins inherit the check. A null `check`
  /// turns checking off.
  void require(server_check check) { check_ = check; }

  /// A patient connection waits for an answer for as long as the server's machine answers the keepalives.
  void set_patient(bool is_patient) { is_patient_ = is_patient; }
  /// Runs a query on each host of a URL that has several, and returns the rows of each as text. A host that
  /// cannot be reached has no rows. The connection must be open.
  std::vector<sql_rows> ask_each_host(const char* sql) const;

  // The following functions connect first if the connection is closed. An error does not mean that the
  // statement had no effect: the connection may have broken while the server went on to commit.

  /// Runs one statement, and returns its rows. The statement is prepared once for each connection and
  /// recognised by its address, so `sql` must be a constant.
  expected<sql_rows, sql_error> run(const char* sql, std::span<const std::string> parameters = {});
  /// Like run(), for several statements in one transaction and one round trip. Returns the rows of all.
  expected<sql_rows, sql_error> run_transaction(std::initializer_list<sql_call> calls);
  /// Runs several statements without parameters in one transaction.
  expected<void, sql_error> run_script(const char* sql);
  /// Like run_script(), but returns the rows of all statements, as text.
  expected<sql_rows, sql_error> ask(const char* sql);
  /// From now on, names only mean the tables of this schema, also for twins. `schema` is an identifier of
  /// SQL.
  expected<void, sql_error> use_schema(std::string schema);

  /// Returns the last warning of the server since the previous call, or an empty text.
  std::string take_warning() { return std::exchange(notices_->warning, {}); }

private:
  struct server_notices {
    std::string warning;
    bool is_unreplicated = false; ///< The server has committed without waiting for its synchronous replica.
  };

  postgres_connection(std::string url, std::string name, std::shared_ptr<const node_clock> clock);

  /// The values of libpq's keywords host, hostaddr and port. Empty ones leave those of the URL.
  using one_host = std::array<std::string, 3>;
  expected<void, sql_error> log_in(const one_host& only = {}, const char* session = "read-write");
  expected<void, sql_error> set_up_session();
  bool was_closed_meanwhile() const;
  expected<void, sql_error> refuse_pooler();
  expected<sql_rows, sql_error> ask_for_backend();
  /// Returns the name of the statement on the open connection.
  expected<std::string, sql_error> prepare(const char* sql);
  int send(const std::string& statement, std::span<const std::string> parameters);
  /// Waits for the result of the statement or the pipeline that was sent last. `is_sent` is what libpq's
  /// PQsend function returned.
  expected<sql_rows, sql_error> finish(int is_sent);
  expected<void, sql_error> flush();
  bool wait_for_socket(short events);
  unexpected<sql_error> disconnect(sql_error why);

  std::string url_;
  std::string name_;
  std::string schema_;
  server_check check_ = nullptr;
  std::shared_ptr<const node_clock> clock_;
  // On the heap because libpq keeps the address, and this object can move.
  std::unique_ptr<server_notices> notices_ = std::make_unique<server_notices>();
  std::unique_ptr<pg_conn, void (*)(pg_conn*)> link_;
  // The statements that are prepared on the open connection. Each is named after its index here.
  std::vector<const char*> prepared_;
  time_point used_at_{};
  bool is_patient_ = false;
  // Whether a pooler has passed the part of refuse_pooler() that needs a further connection.
  bool keeps_sessions_ = false;
  bool is_behind_pooler_ = false;

  backoff pauses_;
  time_point next_try_{};
  sql_error refusal_; // Why the last try to connect has failed.
};

} // namespace troupe::durable
