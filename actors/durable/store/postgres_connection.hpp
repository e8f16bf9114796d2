// SPDX-License-Identifier: BSD-3-Clause
// A connection to PostgreSQL. Parameters and results are sent in binary, not as text. Each statement runs in
// its own transaction. All calls block: up to 3 s for each address while connecting, and up to 7 s whenever
// the server is silent. Looking up a host name has no time limit. Used by one thread at a time.
#pragma once

#include "messages/types/expected.hpp"

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

struct pg_conn;

namespace troupe::durable {

struct sql_error {
  std::string text;       ///< one line, without a password
  std::string state = {}; ///< the SQLSTATE; empty if the server has said nothing
};
/// NULL is an empty text.
using sql_rows = std::vector<std::vector<std::string>>;

/// A value of an integer column.
std::int64_t sql_number(std::string_view column);

/// A parameter that is an array.
class sql_array {
public:
  /// The numbers are PostgreSQL's ids of these types.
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

class postgres_connection {
public:
  /// Checks the URL, but does not connect. The error does not quote the URL.
  static expected<postgres_connection, explained> to(const std::string& url);

  /// The hosts and the database, for messages.
  const std::string& name() const { return name_; }

  bool is_server_away() const;
  expected<void, sql_error> connect();
  /// Another connection to the same database, which is not open yet.
  postgres_connection twin() const { return {url_, name_}; }

  // These connect first if there is no connection. After an error, the statement may still take effect.

  /// `sql` is prepared once for each connection, so it must be a constant.
  expected<sql_rows, sql_error> run(const char* sql, std::span<const std::string> parameters = {});
  /// The two halves of run(), so that two connections can work at once.
  expected<void, sql_error> send(const char* sql, std::span<const std::string> parameters);
  expected<sql_rows, sql_error> receive() { return finish(1); }
  /// Runs several statements in one transaction.
  expected<void, sql_error> run_script(const char* sql);

private:
  postgres_connection(std::string url, std::string name);

  /// `is_sent` is what the PQsend function has returned.
  expected<sql_rows, sql_error> finish(int is_sent);
  expected<void, sql_error> flush();
  bool wait_for_socket(short events);
  unexpected<sql_error> disconnect(sql_error why);

  std::string url_;
  std::string name_;
  std::unique_ptr<std::string> warning_ = std::make_unique<std::string>(); // libpq keeps its address
  std::unique_ptr<pg_conn, void (*)(pg_conn*)> link_;
  std::vector<const char*> prepared_; // a statement is named after its place here
};

} // namespace troupe::durable
