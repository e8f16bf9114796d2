// SPDX-License-Identifier: BSD-3-Clause
#include "tools/cli/cluster_flags.hpp"

#include "tools/cli/commands.hpp"

#include <CLI/CLI.hpp>

#include <memory>

namespace troupe::cli {
namespace {

using cluster_command = std::pair<CLI::App*, std::shared_ptr<cluster_options>>;

void add_workers(const cluster_command& to, const char* help) {
  to.first->add_option("--workers", to.second->workers, help)
    ->type_name("N")
    ->check(CLI::Range(std::size_t{0}, std::size_t{1'000}))
    ->capture_default_str();
}

void add_listen(const cluster_command& to) {
  to.first->add_option("--listen", to.second->listen, "where the controller waits for workers and services")
    ->type_name("HOST:PORT")
    ->capture_default_str();
  to.first->add_option("--api", to.second->api, "where it serves the page; auto: port 4080, or a free one")
    ->type_name("HOST:PORT")
    ->capture_default_str();
}

void add_worker_name(const cluster_command& to) {
  to.first->add_option("worker", to.second->name, "such as worker-2")->required()->type_name("WORKER");
}

} // namespace

void add_cluster(CLI::App& app, std::function<int()>& chosen) {
  auto* cluster = app.add_subcommand("cluster", "nodes on several machines, which move when one fails")
                    ->require_subcommand(1);
  const auto add = [&](const char* name, const char* help, int (*run)(const cluster_options&)) {
    auto options = std::make_shared<cluster_options>();
    auto* command = cluster->add_subcommand(name, help);
    command->add_option("--folder", options->folder, "of the cluster, on storage that all workers share")
      ->type_name("DIR")
      ->capture_default_str();
    command->callback([&chosen, options, run] { chosen = [options, run] { return run(*options); }; });
    return cluster_command{command, options};
  };
  const auto add_json = [](const auto& to) {
    to.first->add_flag("--json", to.second->json, "print JSON only");
  };
  const auto init = add("init", "make a cluster, or certificates for more workers", run_cluster_init);
  init.first->add_option("--nodes", init.second->nodes, "how many nodes the cluster runs")
    ->type_name("N")
    ->check(CLI::Range(std::size_t{1}, std::size_t{10'000}))
    ->default_str("4");
  add_workers(init, "how many workers get a certificate");

  const auto up = add("up", "start the controller and workers on this machine", run_cluster_up);
  add_workers(up, "how many workers to start");
  add_listen(up);
  add_json(up);

  const auto controller =
    add("controller", "run only the controller, in the foreground", run_cluster_controller);
  add_listen(controller);
  controller.second->workers = 0;
  add_workers(controller, "wait for so many workers, but at most 10 s, before nodes start");

  const auto worker = add("worker", "run nodes of a cluster on this machine", run_cluster_worker);
  worker.first->add_option("--join", worker.second->listen, "address of the controller")
    ->required()
    ->type_name("HOST:PORT");
  worker.first->add_option("--name", worker.second->name, "that of its certificate, such as worker-2")
    ->required()
    ->type_name("WORKER");
  worker.first
    ->add_option(
      "--address", worker.second->address,
      "where nodes on other machines reach this one, such as 10.0.0.2; default: only this machine can")
    ->type_name("IP");
  worker.first->add_flag("--beating", worker.second->beating)->group(""); // used by the command itself

  add_json(add("status", "show the workers, and where each node runs", run_cluster_status));
  add_worker_name(add("drain", "move all nodes of a worker to others", run_cluster_drain));
  add_worker_name(add("resume", "let a drained worker take nodes again", run_cluster_resume));
  add("balance", "move nodes from workers with many to those with few", run_cluster_balance);
  add_worker_name(add("kill", "kill a worker, to see what happens", run_cluster_kill));
  add("down", "end all workers and the controller", run_cluster_down);

  const auto call = add("call", "run a command of the console on a node", run_cluster_call);
  call.first->add_option("node", call.second->name, "such as node-1")->required()->type_name("NODE");
  call.first->add_option("words", call.second->words, "such as: add 3")->required()->type_name("COMMAND");
}

} // namespace troupe::cli
