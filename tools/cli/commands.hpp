// SPDX-License-Identifier: BSD-3-Clause
// The options of each subcommand and the functions that run them. Only the files
// that describe the command line use CLI11, as it is slow to compile. Exit codes: 0 ok, 1 failed, 2 usage, 3
// partial.
#pragma once

#include "node/config/config_loader.hpp"
#include "tools/cli/node_api.hpp"

#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace troupe::cli {

constexpr int exit_ok = 0;
constexpr int exit_failed = 1;
constexpr int exit_usage = 2;
constexpr int exit_partial = 3;

/// Prints `troupe: what: why (what to do)` on standard error.
void complain(const std::string& line);
/// Reports a wrong command line for `command`. Returns exit_usage.
int usage_error(const std::string& command, const std::string& why);
/// Reports why `command` has failed. Returns exit_failed.
int fail(const std::string& command, const std::string& why);

struct config_options {
  config_sources sources; ///< file and flags; the environment is added when loading
  bool json = false;
};

/// Includes variables of the environment. Prints warnings at once. Does not look at the files that the
/// settings name, so the settings can be shown and reloaded when those are the problem.
expected<loaded_config, std::vector<explained>> read_settings(const config_options& options);
/// The same, but refuses all that a start would refuse.
expected<loaded_config, std::vector<explained>> load_settings(const config_options& options);
/// Prints every problem and returns the exit code.
int refuse(const std::vector<explained>& problems);

int run_node(const config_options& options);
int run_config_show(const config_options& options);
int run_config_check(const config_options& options);

struct keygen_options {
  std::string file; ///< path of the new key file; existing files are never overwritten
  bool json = false;
};
int run_keygen(const keygen_options& options);

struct trace_command_options : api_options {
  std::string id;                  ///< the first digits are enough
  std::string search;              ///< for list
  std::uint64_t limit = 20;        ///< for list
  std::string format = "perfetto"; ///< for export: perfetto or otlp
  std::string output;              ///< file for export; empty: standard output
  bool local = false;              ///< for show and export: ask no other process
};
int run_trace_list(const trace_command_options& options);
int run_trace_show(const trace_command_options& options);
int run_trace_dump(const trace_command_options& options);
int run_trace_export(const trace_command_options& options);

int run_peer_list(const api_options& options);
int run_peer_connections(const api_options& options);
int run_peer_mesh(const api_options& options);
int run_peer_scores(const api_options& options);
int run_peer_table(const api_options& options);
int run_peer_find(const api_options& options, const std::string& peer);
int run_peer_info(const api_options& options, const std::string& peer);

struct file_options : api_options {
  std::string cid;
  std::string file; ///< to read or to write
  // for put
  std::string name;
  std::string type;
  bool in_overlay = false;
  bool pin = false;               ///< only in the overlay
  std::optional<unsigned> copies; ///< peers to wait for, in the overlay; empty: the node chooses
  std::string insure;             ///< for so long, such as 30d; empty: not at all
  bool only_hash = false;
  std::uint8_t parity = 0; ///< only in the overlay
  bool follows_links = false;
  std::vector<std::string> excluded; ///< Patterns for the entries of a folder.
  // for get
  std::optional<unsigned> wait;        ///< Seconds without progress, after which the command gives up.
  std::uint64_t offset = 0;            ///< bytes
  std::optional<std::uint64_t> length; ///< bytes; empty: up to the end
  std::optional<std::uint64_t> spent_before; ///< What the node had spent when a command with a price began.
  // for rm
  bool keeps_copies = false;
  // for gc
  bool all = false;
  // for check
  bool repair = false;
};
/// Runs a command, and says what the node has paid meanwhile, also if the command fails.
int run_paying(const std::string& command, file_options options, int (*run)(const file_options&));
/// Adds the field `paid` to the result of a command that run_paying() runs, if it may have bought something.
boost::json::object with_paid(const file_options& options, boost::json::object result);

int run_get(const file_options& options);
int run_ls(const file_options& options);
int run_stat(const file_options& options);
int run_rm(const file_options& options);
int run_pin(const file_options& options);
int run_unpin(const file_options& options);
int run_gc(const file_options& options);
int run_check(const file_options& options);

struct localnet_options {
  std::string folder = "localnet"; ///< for keys, data and logs of its nodes
  bool json = false;
  std::string group_changes = {}; ///< the rule of the voting group that the nodes found; empty: no group
};
int run_localnet_up(const localnet_options& options);
int run_localnet_status(const localnet_options& options);
int run_localnet_down(const localnet_options& options);

struct cluster_options {
  std::string folder = "cluster";
  std::optional<std::size_t> nodes; ///< empty: the default in a new cluster, otherwise as many as there are
  std::size_t workers = 2;
  bool has_workers = false;              ///< that number was given
  std::string listen = "127.0.0.1:4100"; ///< of the controller, or of a worker with a store
  std::string join;                      ///< address of the controller, or of any worker with a store
  std::string store;
  std::string api = "auto";
  std::string name;    ///< of a worker or node
  std::string address; ///< IP of this machine; empty: it is looked for
  std::string kinds;   ///< "bench", or "lab+" and a number of upgrades, for the workers of these commands
  std::vector<std::string> words;
  std::string operation_id;
  bool is_confirmed = false; ///< The change may cost the group its quorum.
  bool beating = false; ///< the process that runs the nodes, below the one that keeps it alive
  bool json = false;
  std::string announce = {};
  std::vector<std::string> names = {}; ///< The workers that get a certificate beside the numbered ones.
  bool takes_new_store = false;
  bool upgrades_now = false;
  /// For so many seconds after SIGTERM, a worker whose /readyz is being asked still takes calls. The default
  /// is longer than HAProxy needs with its defaults, and shorter than Docker waits.
  unsigned stop_delay = 7;
  std::string group_changes = {}; ///< If it is not empty, the whole nodes found a group with this rule.
};
int run_cluster_adopt(const cluster_options& options);
int run_cluster_upgrade(const cluster_options& options);
int run_cluster_init(const cluster_options& options);
int run_cluster_up(const cluster_options& options);
int run_cluster_controller(const cluster_options& options);
int run_cluster_worker(const cluster_options& options);
int run_cluster_status(const cluster_options& options);
int run_cluster_balance(const cluster_options& options);
int run_cluster_drain(const cluster_options& options);
int run_cluster_resume(const cluster_options& options);
int run_cluster_kill(const cluster_options& options);
int run_cluster_down(const cluster_options& options);
int run_cluster_add(const cluster_options& options);
int run_cluster_remove(const cluster_options& options);
int run_cluster_renew(const cluster_options& options);
int run_cluster_call(const cluster_options& options);

struct demo_options {
  bool json = false;
  std::string transport = "tcp"; ///< or quic
  std::string counter; ///< If this names a data directory, the process is the demo's durable counter.
};
int run_demo(const demo_options& options);

struct testbed_options {
  std::size_t peers = 20;
  std::optional<std::uint64_t> seed; ///< chooses who gets the PING; empty: a random one
  std::size_t from = 0;              ///< the peer that sends it
  std::optional<std::size_t> to;     ///< empty: chosen by the seed
  bool explain = false;              ///< tell what happens, for newcomers
  bool hold = false;                 ///< keep the network and its page until a signal comes
  std::string api = "auto";
  bool json = false;
  std::size_t overlay = 0; ///< so many nodes that must find each other, in place of all this; 0: none
};
int run_testbed(const testbed_options& options);

struct bench_options {
  bool json = false;
  bool rivals = false;
  unsigned samples = 5;
  std::vector<std::string> only;    ///< some of bench_link_parts; empty = all
  std::string transport = "tcp";    ///< tcp (with TLS), noise or quic
  unsigned stream_megabytes = 1024; ///< for each figure of streams
  std::string listener;             ///< the address of a running `bench link-listener`; empty = start one
};
inline const std::vector<std::string> bench_link_parts{"stream", "messages",   "ping",
                                                       "loaded", "handshakes", "idle"};
int run_bench_link(const bench_options& options);
struct sim_bench_options {
  bool json = false;
  unsigned samples = 5;
  std::vector<std::string> only; ///< some of bench_sim_figures; empty = all
};
inline const std::vector<std::string> bench_sim_figures{
  "messages_s",           "jobs_s",          "bytes_per_node", "schedules_min",
  "schedules_min_signed", "swarm50_speedup", "report_s"};
int run_bench_sim(const sim_bench_options& options);
struct brb_bench_options {
  bool json = false;
  bool rivals = false; ///< also measure brb 1.0.10, both the port and the published crate
  double seconds = 3;  ///< measured time of each run at each load
  unsigned samples = 5;
  std::vector<std::size_t> members; ///< only groups of these sizes; empty = all
  bool long_runs = false; ///< also measure restart, join, memory and disk over ten million operations
  double light_rate =
    0; ///< operations per second of batched groups under light load; 0 = a tenth of full load
  std::vector<std::uint64_t> batches; ///< only batches of these sizes; empty = all
  bool ratios_only = false;           ///< only the groups that the ratios are made of
};
int run_bench_brb(const brb_bench_options& options);
struct snapshot_bench_options {
  bool json = false;
};
int run_bench_snapshot(const snapshot_bench_options& options);
struct gossip_bench_options {
  bool json = false;
  bool rivals = false; ///< also measure js-libp2p and go-libp2p
  double seconds = 2;  ///< how long messages are published in each run
  unsigned samples = 1;
  std::vector<std::size_t> nodes; ///< only runs with so many processes; empty = all
};
int run_bench_gossip(const gossip_bench_options& options);
/// A process of this benchmark.
int run_bench_gossip_member(bool with_signatures);
struct blocks_bench_options {
  bool json = false;
  bool rivals = false; ///< also measure libtorrent
  unsigned samples = 3;
  std::size_t megabytes = 1'024; ///< of the file; ten nodes get a quarter of that
};
int run_bench_blocks(const blocks_bench_options& options);
struct overlay_bench_options {
  bool json = false;
  bool rivals = false; ///< also measure OpenDHT
  std::size_t nodes = 150;
};
int run_bench_overlay(const overlay_bench_options& options);
struct chunks_bench_options {
  bool json = false;
  bool rivals = false; ///< also measure Crypto++
  unsigned samples = 3;
  std::size_t megabytes = 1'024; ///< that are stored and synchronised
  std::size_t nodes = 150;       ///< that retrieve chunks from each other
};
int run_bench_chunks(const chunks_bench_options& options);
struct durable_bench_options {
  bool json = false;
  bool rivals = false; ///< also measure workerd, Restate, DBOS and Temporal
  double seconds = 3;  ///< of each run
  std::size_t keys = 10'000;
  std::vector<std::string> only; ///< parts; empty: all
};
int run_bench_durable(const durable_bench_options& options);
/// A process of this benchmark. It runs until its standard input ends.
int run_bench_durable_node(const std::string& folder);
struct cluster_bench_options {
  bool json = false;
  unsigned samples = 5;
  unsigned kills = 10;
};
int run_bench_cluster(const cluster_bench_options& options);
/// A process of this benchmark.
int run_bench_cluster_member(std::uint16_t port);
/// The second process of the benchmark. Started by run_bench_link only.
int run_bench_link_listener(const std::string& transport, const std::string& host, const std::string& relay);

} // namespace troupe::cli
