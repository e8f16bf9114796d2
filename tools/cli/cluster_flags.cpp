// SPDX-License-Identifier: BSD-3-Clause
#include "tools/cli/cluster_flags.hpp"

#include "messages/codec/typed_text.hpp"
#include "tools/cli/cluster_api.hpp"
#include "tools/cli/flag_values.hpp"
#include "tools/cli/snapshot_command.hpp"

#include <CLI/CLI.hpp>

#include <memory>

namespace troupe::cli {
namespace {

using cluster_command = std::pair<CLI::App*, std::shared_ptr<cluster_options>>;

void add_workers(const cluster_command& to, const char* help) {
  to.first->add_option("--workers", to.second->workers, help)
    ->type_name("N")
    ->check(CLI::Range(std::size_t{0}, std::size_t{1'000}))
    ->each([options = to.second](const std::string&) { options->has_workers = true; })
    ->capture_default_str();
}

void add_store(const cluster_command& to, const char* help) {
  to.first->add_option("--store", to.second->store, help)
    ->type_name("URL")
    ->envname(store_variable)
    ->transform([](const std::string& url) { return std::string{typed::trimmed(url)}; });
}

void add_listen(const cluster_command& to) {
  to.first->add_option("--listen", to.second->listen, "where workers and services connect to")
    ->type_name("HOST:PORT")
    ->capture_default_str();
  to.first->add_option("--api", to.second->api, "where it serves the page and calls; auto: port 4080")
    ->type_name("HOST:PORT")
    ->capture_default_str();
}

void add_worker_name(const cluster_command& to) {
  to.first->add_option("worker", to.second->name, "such as worker-2")->required()->type_name("WORKER");
}

void add_init_flags(const cluster_command& init) {
  init.first
    ->add_option("--nodes", init.second->nodes,
                 "how many whole nodes the cluster runs; default: 4, or none if the program has kinds")
    ->type_name("N")
    ->check(CLI::Range(std::size_t{0}, std::size_t{10'000}));
  init.first
    ->add_option("--group-changes", init.second->group_changes,
                 "let the whole nodes found a voting group with this rule for changes")
    ->type_name("RULE")
    ->check(CLI::IsMember({"open", "approved"}));
  add_workers(init, "how many workers get a certificate");
  init.first
    ->add_option("--name", init.second->names, "make a certificate for a worker with this name; repeatable")
    ->type_name("WORKER");
}

void add_new_store(const cluster_command& to) {
  to.first->add_flag("--new-store", to.second->takes_new_store,
                     "accept an empty store, or another one than this folder has used");
}

void add_worker_flags(const cluster_command& to) {
  const auto& [command, options] = to;
  options->listen.clear();
  options->api.clear();
  options->workers = 0;
  command->add_option("--name", options->name, "that of its certificate, such as worker-2")
    ->required()
    ->type_name("WORKER");
  add_store(to, "the database of PostgreSQL that all workers use, or `embedded` on one machine");
  command->add_option("--join", options->join, "in place of a store: the controller that shares its folder")
    ->type_name("HOST:PORT");
  command
    ->add_option("--listen", options->listen,
                 "where other workers and services connect to; default: a free port of --address")
    ->type_name("HOST:PORT");
  command
    ->add_option(
      "--api", options->api,
      "where it serves calls, probes, metrics and the page; default: auto with a store, or else off")
    ->type_name("HOST:PORT");
  command
    ->add_option("--address", options->address,
                 "where other machines reach this one, such as 10.0.0.2; default: that which leads to the "
                 "store or controller")
    ->type_name("IP");
  command
    ->add_option("--announce", options->announce,
                 "what other workers and services dial, if that is not --listen, as with a published port")
    ->type_name("HOST:PORT");
  command
    ->add_option("--stop-delay", options->stop_delay,
                 "if /readyz is being asked, fail it for so long after SIGTERM, and go on taking calls")
    ->type_name("SECONDS")
    ->check(CLI::Range(0U, 3'600U))
    ->capture_default_str();
  add_new_store(to);
  add_workers(
    to, "in a new cluster with a store, wait for so many workers, but at most 10 s, before nodes start");
  // For the commands that start workers themselves.
  command->add_flag("--beating", options->beating)->group("");
  command->add_option("--kinds", options->kinds)->group("");
}

void add_snapshot_flags(const cluster_command& to, std::function<int()>& chosen) {
  const auto access = std::make_shared<api_options>();
  to.first->add_flag("--json", to.second->json, "print JSON only, with all states and messages");
  add_access_options(*to.first, *access);
  to.first->callback([&chosen, options = to.second, access] {
    chosen = [options, access] { return run_cluster_snapshot(*options, *access); };
  });
}

void add_call_flags(const cluster_command& call) {
  call.first->add_option("node", call.second->name, "such as node-1")->required()->type_name("NODE");
  call.first->add_option("words", call.second->words, "such as: add 3")->required()->type_name("COMMAND");
  call.first
    ->add_option("--id", call.second->operation_id, "the id of the operation, so that a repeat happens once")
    ->check([](const std::string& id) { return std::string{id.empty() ? "the id is empty" : ""}; })
    ->type_name("NAME");
  call.first->add_flag("--force", call.second->is_confirmed, "join, leave or replace despite QuorumAtRisk");
}

} // namespace

void add_cluster(CLI::App& app, std::function<int()>& chosen) {
  auto* cluster =
    app.add_subcommand("cluster", "actors and nodes on several machines, which move when one fails")
      ->require_subcommand(1);
  const auto add = [&](const char* name, const char* help, int (*run)(const cluster_options&)) {
    auto options = std::make_shared<cluster_options>();
    auto* command = cluster->add_subcommand(name, help);
    command->add_option("--folder", options->folder, "of the cluster, with its certificates")
      ->type_name("DIR")
      ->capture_default_str();
    command->callback([&chosen, options, run] { chosen = [options, run] { return run(*options); }; });
    return cluster_command{command, options};
  };
  const auto add_order = [&](const char* name, const char* help, int (*run)(const cluster_options&)) {
    auto order = add(name, help, run);
    add_store(order, "look for the workers in this database, and not in the folder");
    order.first->add_option("--join", order.second->join, "ask this worker or controller")
      ->type_name("HOST:PORT");
    return order;
  };
  const auto add_json = [](const auto& to) {
    to.first->add_flag("--json", to.second->json, "print JSON only");
  };
  add_init_flags(add("init", "make a cluster, or certificates for more workers", run_cluster_init));

  const auto up = add("up", "start a cluster on this machine, in the background", run_cluster_up);
  add_workers(up, "how many workers to start; with a store, by default as many as before");
  add_store(up, "a database of PostgreSQL; default: the folder");
  add_new_store(up);
  add_listen(up);
  add_json(up);

  const auto controller =
    add("controller", "run the controller of a cluster with a shared folder and no store",
        run_cluster_controller);
  add_listen(controller);
  controller.second->workers = 0;
  add_workers(controller, "wait for so many workers, but at most 10 s, before nodes start");

  add_worker_flags(add("worker", "run a worker on this machine, in the foreground", run_cluster_worker));

  add_json(
    add_order("status", "show the workers, their shards, and where each node runs", run_cluster_status));
  add_snapshot_flags(add_order("snapshot", "show all durable actors at one moment", nullptr), chosen);
  add_worker_name(add_order("drain", "move all shards and nodes of a worker to others", run_cluster_drain));
  add_worker_name(add_order("resume", "let a drained worker take work again", run_cluster_resume));
  const auto upgrade =
    add_order("upgrade", "say what a new version waits for, or put it into use", run_cluster_upgrade);
  upgrade.first->add_flag("--now", upgrade.second->upgrades_now,
                          "give the new workers their share of the shards; the old version cannot come back");
  add_store(
    add("adopt", "give the store of another cluster to this one, while no worker runs", run_cluster_adopt),
    "a database of PostgreSQL, or `embedded` for the store in the folder");
  add_order("balance", "move nodes from workers with many to those with few", run_cluster_balance);
  add_worker_name(add_order("kill", "kill a worker, to see what happens", run_cluster_kill));
  add_order("down", "end all workers and the controller", run_cluster_down);
  for (const auto& [command, options] :
       {add_order("add", "add a whole node, and start it", run_cluster_add),
        add_order("remove", "stop a node and forget it, or forget a lost worker", run_cluster_remove)})
    command->add_option("name", options->name, "such as node-5")->required()->type_name("NAME");
  add("renew", "renew all certificates in the folder", run_cluster_renew);
  add_call_flags(add_order("call", "run a command of the console on a node", run_cluster_call));
}

} // namespace troupe::cli
