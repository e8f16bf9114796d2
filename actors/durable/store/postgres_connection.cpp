// SPDX-License-Identifier: BSD-3-Clause
// Implements the connection, on the thread that uses it. It drives libpq in non-blocking mode and waits in
// poll(), because libpq's blocking calls would wait for ever for a frozen server.
#include "actors/durable/store/postgres_connection.hpp"

#include "actors/durable/store/records.hpp"
#include "messages/codec/utf8.hpp"
#include "messages/crypto/random.hpp"
#include "messages/types/assert.hpp"

#include <fmt/format.h>
#include <libpq-fe.h>
#include <poll.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <ranges>

namespace troupe::durable {
namespace {

/// How long the server may be silent before the connection is closed. This is longer than statement_timeout,
/// so one slow statement reports its own error first. Several in a row can exceed it together.
constexpr int server_silence_max_ms = 7'000;

/// The pauses between tries to connect stay below the controller's grace after an outage. Otherwise the first
/// worker that is back would take the shards of the others.
constexpr backoff_options connect_pauses{.min = std::chrono::milliseconds{50},
                                         .max = std::chrono::milliseconds{600}};
constexpr int permanent_pause_factor = 8;

/// The store relies on these settings, so they override those of the server and the URL:
/// - Without synchronous_commit, a crash of the server could lose answered calls. remote_apply is stronger
///   than `on`, and so is kept.
/// - Fencing needs `read committed`, in which a statement that has waited for a lock sees the new row.
/// - The timeouts keep one stuck statement from holding up all shards.
/// - Each statement is planned only once, perhaps while its table is empty. Sequential and bitmap scans are
///   off, or such a plan would stay in use after the table has grown.
/// - Warnings must be sent, as only a warning says that a commit has not reached its replica.
/// - Once the schema $1 is known, a table that is missing there must not be found in another one.
constexpr auto session_settings_sql = R"(
  SELECT set_config(name, value, false) FROM (VALUES
    ('synchronous_commit', CASE current_setting('synchronous_commit') WHEN 'remote_apply' THEN 'remote_apply' ELSE 'on' END),
    ('default_transaction_isolation', 'read committed'), ('lock_timeout', '2s'), ('statement_timeout', '5s'),
    ('idle_in_transaction_session_timeout', '5s'), ('plan_cache_mode', 'force_generic_plan'), ('jit', 'off'),
    ('enable_seqscan', 'off'), ('enable_bitmapscan', 'off'), ('client_min_messages', 'warning'),
    ('search_path', coalesce(nullif($1::text, ''), current_setting('search_path'))))
  settings(name, value))";

std::string sql_int32(std::size_t number) {
  return big_endian(number).substr(sizeof(std::uint32_t));
}

std::string first_line_of(const char* message) {
  const std::string_view text = message == nullptr ? "" : message;
  return printable(text.substr(0, text.find('\n')), 400);
}

/// libpq has a line for each host that it has tried, and indented lines with hints. It gives no SQLSTATE
/// here, so only the text tells a permanent error. One in another language counts as passing, and is tried
/// again.
sql_error connection_error(std::string_view message) {
  constexpr std::array permanent{"password",    "authentication",    "pg_hba.conf",
                                 "certificate", "permission denied", "does not exist",
                                 "invalid ",    "not permitted",     "does not support SSL"};
  sql_error error{.text = {}, .is_permanent = !message.empty()};
  for (const auto part : std::views::split(message, '\n')) {
    const std::string_view line{part.begin(), part.end()};
    if (line.empty() || line.front() == '\t')
      continue;
    error.text += (error.text.empty() ? "" : "; ") + printable(line, 400);
    // The name of the host is left out. If any host may come back, the whole error may pass.
    const auto reason =
      line.substr(std::min(line.find("failed:"), line.starts_with("connection to") ? line.size() : 0));
    error.is_permanent &=
      !line.starts_with("could not translate") && std::ranges::any_of(permanent, [&](const char* words) {
        return reason.find(words) != std::string_view::npos;
      });
  }
  return error;
}

using libpq_options = std::unique_ptr<PQconninfoOption, decltype(&::PQconninfoFree)>;

libpq_options options_in(const std::string& url) {
  return {::PQconninfoParse(url.c_str(), nullptr), ::PQconninfoFree};
}

std::string option_of(const libpq_options& options, std::string_view keyword) {
  for (const auto* option = options.get(); option->keyword != nullptr; ++option)
    if (keyword == option->keyword && option->val != nullptr)
      return option->val;
  return {};
}

std::vector<std::string> parts_between(char separator, std::string_view text) {
  std::vector<std::string> parts;
  for (const auto part : std::views::split(text, separator))
    parts.emplace_back(part.begin(), part.end());
  return parts;
}

/// Returns the name of a parameter of the URL that libpq does not know. The URLs of hosted servers often have
/// some for other drivers. A name that could be a piece of the password is not returned.
std::optional<std::string> unknown_parameter(const std::string& url) {
  const auto query = url.find('?');
  if (query == std::string::npos || url.find('@', query) != std::string::npos)
    return std::nullopt;
  for (const auto& parameter : parts_between('&', url.substr(query + 1))) {
    const auto name = parameter.substr(0, parameter.find('='));
    if (name == parameter || name.ends_with("password"))
      break;
    if (!options_in("postgresql://?" + name + "=1") && !options_in("postgresql://?" + parameter))
      return printable(name, 60);
  }
  return std::nullopt;
}

} // namespace

std::int64_t sql_number(std::string_view column) {
  return static_cast<std::int64_t>(number_in(column));
}

void sql_array::add(std::string_view item) {
  items_.append(sql_int32(item.size())).append(item);
  ++count_;
}

void sql_array::add(std::uint64_t number) {
  add(big_endian(number));
}

std::string sql_array::encoded() const {
  // The header of a binary array: one dimension, no NULLs, the type of the elements, their number, and the
  // first index.
  return sql_int32(1) + sql_int32(0) + sql_int32(static_cast<std::size_t>(type_)) + sql_int32(count_) +
         sql_int32(1) + items_;
}

postgres_connection::postgres_connection(std::string url, std::string name,
                                         std::shared_ptr<const node_clock> clock)
  : url_(std::move(url)), name_(std::move(name)), clock_(std::move(clock)), link_(nullptr, ::PQfinish),
    pauses_(connect_pauses, random_stream{seed_from_system()}) {}

expected<postgres_connection, explained> postgres_connection::to(const std::string& url,
                                                                 std::shared_ptr<const node_clock> clock) {
  const auto malformed = unexpected(
    explained{"this is no URL of PostgreSQL (write postgresql://USER:PASSWORD@HOST:PORT/DATABASE, and "
              "percent-encode characters such as @, / and % in the password)"});
  if (!url.starts_with("postgresql://") && !url.starts_with("postgres://"))
    return malformed;
  const auto options = options_in(url);
  if (const auto unknown = options ? std::nullopt : unknown_parameter(url))
    return unexpected(explained{
      fmt::format("the URL of PostgreSQL has the parameter {}, which libpq {} does not know (take it out)",
                  *unknown, ::PQlibVersion() / 10'000)});
  if (!options)
    return malformed;
  const auto name = option_of(options, "host") + "/" + option_of(options, "dbname");
  // A password with an unescaped special character can end up in the host, the database or the port. Refuse
  // such a URL, as error messages would print these parts.
  if (name.find_first_of("@=") != std::string::npos ||
      option_of(options, "port").find_first_not_of("0123456789,") != std::string::npos)
    return malformed;
  return postgres_connection{url, printable(name, 200), std::move(clock)};
}

// ---- connecting

expected<void, sql_error> postgres_connection::connect() {
  if (link_ && !was_closed_meanwhile())
    return {};
  if (now() < next_try_)
    return unexpected(refusal_);
  auto opened =
    log_in().and_then([this] { return refuse_pooler(); }).and_then([this] { return set_up_session(); });
  if (opened && check_ != nullptr)
    opened = check_(*this);
  if (opened) {
    pauses_.reset();
    keeps_sessions_ = is_behind_pooler_;
    return {};
  }
  refusal_ = opened.error();
  next_try_ = now() + pauses_.failed_after({}) * (refusal_.is_permanent ? permanent_pause_factor : 1);
  return disconnect(refusal_);
}

expected<void, sql_error> postgres_connection::set_up_session() {
  const auto* const schema = schema_.c_str();
  return finish(
           ::PQsendQueryParams(link_.get(), session_settings_sql, 1, nullptr, &schema, nullptr, nullptr, 0))
    .map([](const sql_rows&) {});
}

expected<void, sql_error> postgres_connection::use_schema(std::string schema) {
  schema_ = std::move(schema);
  // The other settings of the session stay, as a transaction may have changed them for itself.
  return run("SELECT set_config('search_path', $1::text, false)", std::array{schema_})
    .map([](const sql_rows&) {});
}

std::vector<sql_rows> postgres_connection::ask_each_host(const char* sql) const {
  // The open connection also knows the hosts that come from variables or from a file of services.
  const libpq_options options{::PQconninfo(link_.get()), ::PQconninfoFree};
  TROUPE_ASSERT(options != nullptr);
  const std::array lists{parts_between(',', option_of(options, "host")),
                         parts_between(',', option_of(options, "hostaddr")),
                         parts_between(',', option_of(options, "port"))};
  const auto hosts = std::max(lists[0].size(), lists[1].size());
  std::vector<sql_rows> answers;
  for (std::size_t i = 0; hosts > 1 && i < hosts; ++i) {
    one_host only;
    for (std::size_t part = 0; part < only.size(); ++part) // One port may stand for all hosts.
      only[part] = lists[part].empty() ? "" : lists[part][std::min(i, lists[part].size() - 1)];
    if (only[2].empty() && lists[2].size() > 1) // An empty port would leave the whole list in place.
      only[2] = "5432";
    auto host = twin();
    answers.push_back(host.log_in(only, "any")
                        .and_then([&] { return host.finish(::PQsendQuery(host.link_.get(), sql)); })
                        .value_or(sql_rows{}));
  }
  return answers;
}

/// The server sends nothing on an idle connection, except to end it. A statement on such a connection would
/// have an unknown outcome. Within a transaction, a new connection would silently leave that transaction.
bool postgres_connection::was_closed_meanwhile() const {
  pollfd socket{::PQsocket(link_.get()), POLLIN, 0};
  return now() - used_at_ > std::chrono::seconds{1} && ::PQtransactionStatus(link_.get()) == PQTRANS_IDLE &&
         ::poll(&socket, 1, 0) > 0;
}

expected<void, sql_error> postgres_connection::log_in(const one_host& only, const char* session) {
  const bool has_timeout = std::getenv("PGCONNECT_TIMEOUT") != nullptr; // NOLINT(concurrency-mt-unsafe)
  // The URL is passed as `dbname`, and overrides the keywords before it, but not those after it. So a user
  // can change the times, but cannot choose a replica, which would return old states. Keepalives stop a
  // firewall from forgetting an idle connection, and end one that it has forgotten.
  const std::array<std::array<const char*, 2>, 10> settings{{{"connect_timeout", has_timeout ? "" : "3"},
                                                             {"keepalives_idle", "5"},
                                                             {"keepalives_interval", "2"},
                                                             {"keepalives_count", "3"},
                                                             {"fallback_application_name", "troupe"},
                                                             {"dbname", url_.c_str()},
                                                             {"host", only[0].c_str()},
                                                             {"hostaddr", only[1].c_str()},
                                                             {"port", only[2].c_str()},
                                                             {"target_session_attrs", session}}};
  std::array<const char*, settings.size() + 1> keywords{};
  std::array<const char*, settings.size() + 1> values{};
  std::ranges::copy(std::views::elements<0>(settings), keywords.begin());
  std::ranges::copy(std::views::elements<1>(settings), values.begin());
  link_.reset(::PQconnectdbParams(keywords.data(), values.data(), 1));
  prepared_.clear();
  if (::PQstatus(link_.get()) != CONNECTION_OK || ::PQsetnonblocking(link_.get(), 1) != 0)
    return unexpected(connection_error(::PQerrorMessage(link_.get())));
  const auto keep_notice = [](void* kept, const PGresult* notice) {
    auto& notices = *static_cast<server_notices*>(kept);
    notices.warning = first_line_of(::PQresultErrorMessage(notice));
    // The warning about a missed replica has no SQLSTATE of its own, and its text depends on the server's
    // language. So it is recognised by the function of the server that has raised it.
    notices.is_unreplicated |=
      first_line_of(::PQresultErrorField(notice, PG_DIAG_SOURCE_FUNCTION)) == "SyncRepWaitForLSN";
  };
  ::PQsetNoticeReceiver(link_.get(), keep_notice, notices_.get());
  return {};
}

expected<sql_rows, sql_error> postgres_connection::ask_for_backend() {
  return finish(::PQsendQuery(link_.get(), "SELECT pg_backend_pid()"));
}

/// Fails if a pooler gives each transaction to any process of the server. Our settings would then stay with
/// other clients, and be missing for us. A pooler that keeps one process for each client does no harm. Behind
/// the other sort, a client gets another process if the pool hands them out in turn or at random, and two
/// clients get the same one if the pool prefers the last one.
expected<void, sql_error> postgres_connection::refuse_pooler() {
  const auto own = ask_for_backend();
  if (!own)
    return unexpected(own.error());
  // A proxy announces a process id of its own invention.
  is_behind_pooler_ = *own != sql_rows{{std::to_string(::PQbackendPID(link_.get()))}};
  if (!is_behind_pooler_)
    return {};
  const auto refusal = unexpected(
    sql_error{.text = "it is behind a pooler in transaction mode, which does not keep the settings of a "
                      "session (connect to the server itself, or to a pool in session mode)",
              .is_permanent = true});
  const auto keeps_process = [&]() -> expected<void, sql_error> {
    // Two questions in a row cannot fall into step with a pool that goes round.
    for (int turn = 0; turn < 2; ++turn)
      if (const auto again = ask_for_backend(); !again || *again != *own)
        return again ? refusal : unexpected(again.error());
    return {};
  };
  if (const auto kept = keeps_process(); !kept || keeps_sessions_)
    return kept;
  auto other = twin();
  if (const auto opened = other.log_in(); !opened)
    return opened;
  for (int turn = 0; turn < 8; ++turn) {
    const auto others = other.ask_for_backend();
    if (others && *others == *own)
      return refusal;
    // A pool for sessions may have no room for a second one.
    if (const auto kept = keeps_process(); !kept || !others)
      return kept;
  }
  return {};
}

// ---- statements

expected<void, sql_error> postgres_connection::run_script(const char* sql) {
  return ask(sql).map([](const sql_rows&) {});
}

expected<sql_rows, sql_error> postgres_connection::ask(const char* sql) {
  return connect().and_then([&] { return finish(::PQsendQuery(link_.get(), sql)); });
}

expected<sql_rows, sql_error> postgres_connection::run(const char* sql,
                                                       std::span<const std::string> parameters) {
  return connect().and_then([&] { return prepare(sql); }).and_then([&](const std::string& statement) {
    return finish(send(statement, parameters));
  });
}

expected<sql_rows, sql_error> postgres_connection::run_transaction(std::initializer_list<sql_call> calls) {
  if (const auto connected = connect(); !connected)
    return unexpected(connected.error());
  std::vector<sql_call> all{{"BEGIN"}};
  all.append_range(calls);
  all.push_back({"COMMIT"});
  std::vector<std::string> statements;
  for (const auto& each : all) {
    auto statement = prepare(each.sql);
    if (!statement)
      return unexpected(statement.error());
    statements.push_back(*std::move(statement));
  }
  bool is_sent = ::PQenterPipelineMode(link_.get()) != 0;
  for (const auto& [statement, call] : std::views::zip(statements, all))
    is_sent = is_sent && send(statement, call.parameters) != 0;
  auto rows = finish(is_sent ? ::PQpipelineSync(link_.get()) : 0);
  // After an error the server skips the COMMIT, and keeps the transaction open.
  if (link_ && ::PQtransactionStatus(link_.get()) != PQTRANS_IDLE) {
    TROUPE_ASSERT(!rows);
    if (!finish(::PQsendQuery(link_.get(), "ROLLBACK")))
      close();
  }
  return rows;
}

expected<std::string, sql_error> postgres_connection::prepare(const char* sql) {
  const auto place = std::ranges::find(prepared_, sql) - prepared_.begin();
  auto statement = fmt::format("troupe_{}", place);
  if (place == std::ssize(prepared_)) {
    if (const auto prepared = finish(::PQsendPrepare(link_.get(), statement.c_str(), sql, 0, nullptr));
        !prepared)
      return unexpected(prepared.error());
    prepared_.push_back(sql);
  }
  return statement;
}

int postgres_connection::send(const std::string& statement, std::span<const std::string> parameters) {
  std::vector<const char*> values;
  std::vector<int> sizes;
  for (const auto& parameter : parameters) {
    values.push_back(parameter.data());
    sizes.push_back(static_cast<int>(parameter.size()));
  }
  const std::vector<int> binary(parameters.size(), 1);
  return ::PQsendQueryPrepared(link_.get(), statement.c_str(), static_cast<int>(values.size()), values.data(),
                               sizes.data(), binary.data(), 1);
}

expected<void, sql_error> postgres_connection::flush() {
  while (const int unsent = ::PQflush(link_.get()))
    if (unsent < 0 || !wait_for_socket(POLLIN | POLLOUT))
      return finish(0).map([](const auto&) {});
  return {};
}

/// Reads until libpq has no more results. The rows can arrive before the transaction is committed, so
/// returning at the first result could report a commit that then fails.
expected<sql_rows, sql_error> postgres_connection::finish(int is_sent) {
  auto* const link = link_.get();
  std::optional<sql_error> failure;
  notices_->is_unreplicated = false;
  const auto broken = [&] {
    const auto said = first_line_of(::PQerrorMessage(link));
    // Leave out the SQLSTATE. The error may have come after the commit, and a caller must not conclude from
    // its code that nothing was written.
    return disconnect({failure ? failure->text : said.empty() ? "the server does not answer" : said});
  };
  if (is_sent == 0)
    return broken();
  if (const auto flushed = flush(); !flushed)
    return unexpected(flushed.error());
  sql_rows rows;
  for (;;) {
    while (::PQisBusy(link) != 0)
      if (!wait_for_socket(POLLIN))
        return broken();
    const std::unique_ptr<PGresult, decltype(&::PQclear)> result{::PQgetResult(link), ::PQclear};
    const auto* const part = result.get();
    // In a pipeline, null only ends one statement.
    if (part == nullptr && ::PQtransactionStatus(link) == PQTRANS_ACTIVE)
      continue;
    if (part == nullptr)
      break;
    if (::PQresultStatus(part) == PGRES_PIPELINE_SYNC && ::PQexitPipelineMode(link) == 0)
      return broken();
    if (::PQresultStatus(part) == PGRES_FATAL_ERROR && !failure)
      failure = {first_line_of(::PQresultErrorMessage(part)),
                 first_line_of(::PQresultErrorField(part, PG_DIAG_SQLSTATE))};
    for (int row = 0; row < ::PQntuples(part); ++row) {
      auto& columns = rows.emplace_back();
      for (int column = 0; column < ::PQnfields(part); ++column)
        columns.emplace_back(::PQgetvalue(part, row, column),
                             static_cast<std::size_t>(::PQgetlength(part, row, column)));
    }
  }
  // Before version 15.6, libpq stays in pipeline mode if the server shuts down right after the COMMIT.
  if (::PQstatus(link) != CONNECTION_OK || ::PQpipelineStatus(link) != PQ_PIPELINE_OFF)
    return broken();
  used_at_ = now();
  // This SQLSTATE says that the server has become read-only, and only a new connection finds the primary.
  if (failure && failure->state == "25006")
    return disconnect(*failure);
  // These say that the prepared statements are no longer those of prepared_, as behind a pooler.
  if (failure && (failure->state == "26000" || failure->state == "42P05")) {
    keeps_sessions_ = false;
    return disconnect(*failure);
  }
  if (failure)
    return unexpected(*failure);
  // If its wait for a synchronous replica is cancelled, the server commits and only warns. A failover could
  // lose that commit, so it must not count as a success.
  if (notices_->is_unreplicated)
    return unexpected(sql_error{take_warning()});
  return rows;
}

/// Waits until the socket is ready, and lets libpq read what has arrived. Returns false if the server was
/// silent for too long, or the connection is broken.
bool postgres_connection::wait_for_socket(short events) {
  pollfd socket{::PQsocket(link_.get()), events, 0};
  const int ready = ::poll(&socket, 1, is_patient_ ? -1 : server_silence_max_ms);
  return (ready > 0 || (ready < 0 && errno == EINTR)) && ::PQconsumeInput(link_.get()) != 0;
}

unexpected<sql_error> postgres_connection::disconnect(sql_error why) {
  link_.reset();
  return unexpected(std::move(why));
}

} // namespace troupe::durable
