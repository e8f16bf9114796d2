// SPDX-License-Identifier: BSD-3-Clause
// The command lines of `call` and `durable`, and the functions that run them.
#pragma once

#include "tools/cli/node_api.hpp"

namespace CLI { // NOLINT(readability-identifier-naming): the library has chosen it
class App;
}

namespace troupe::cli {

struct durable_options : api_options {
  std::string kind;
  std::string key;
  std::string message;
  std::string body = "{}"; ///< JSON; "-" reads standard input
  std::string idempotency_key;
  std::string id; ///< names a dead letter, a flow, or a piece of an actor's work
  std::string log;
  http_fields query; ///< The flags that go to the node as they are.
  bool is_backward = false;
  bool stops_at_end = false;
  bool is_detached = false;
  bool only_stuck = false;
  bool has_ended = false;
  std::string since;
  std::string until;
  bool takes_all = false;
  bool is_forced = false;
  bool with_work = false;
  // for the commands that open a store themselves
  std::string data;
  std::string copy;
  bool keeps_source = false;
};
int run_call(const durable_options& options);
int run_durable_status(const durable_options& options);
int run_durable_keys(const durable_options& options);
int run_durable_follow(const durable_options& options);
int run_durable_show(const durable_options& options);
int run_durable_delete(const durable_options& options);
int run_durable_pause(const durable_options& options);
int run_durable_resume(const durable_options& options);
/// What those two do with --data.
int run_stored_pause(const std::string& command, const durable_options& options, bool is_paused);
int run_work_list(const durable_options& options);
int run_work_remove(const durable_options& options);
int run_flows_list(const durable_options& options);
int run_flows_show(const durable_options& options);
int run_flows_cancel(const durable_options& options);
int run_flows_retry(const durable_options& options);
/// Goes on with a `call` that has begun a flow. `accepted` is the body of the answer with the status 202.
int follow_flow(const durable_options& options, const std::string& accepted);
int run_dead_list(const durable_options& options);
int run_dead_resend(const durable_options& options);
int run_dead_delete(const durable_options& options);
int run_durable_backup(const durable_options& options);
int run_durable_check(const durable_options& options);
int run_durable_copy(const durable_options& options);
int run_durable_create(const durable_options& options);
int run_durable_migrate(const durable_options& options);

/// Sets `chosen` to the function of the given subcommand.
void add_durable(CLI::App& app, std::function<int()>& chosen);
/// Adds `snapshot`, which is for a network of nodes as well as for a cluster.
void add_snapshot(CLI::App& app, std::function<int()>& chosen);

} // namespace troupe::cli
