// SPDX-License-Identifier: BSD-3-Clause
// The commands for the peer-to-peer services, with their flags and help texts. Those for files are in
// file_flags.cpp.
#include "tools/cli/command_line.hpp"
#include "tools/cli/commands.hpp"
#include "tools/cli/durable_flags.hpp"
#include "tools/cli/file_flags.hpp"
#include "tools/cli/flag_values.hpp"
#include "tools/cli/lab_flags.hpp"
#include "tools/conform/conform.hpp"
#include "tools/lab/command/lab_commands.hpp"
#include "tools/lab/gossip/gossip_command.hpp"
#include "tools/testbed/overlay_testbed.hpp"
#include "tools/testbed/testbed.hpp"

#include <CLI/CLI.hpp>

#include <iostream>
#include <memory>

namespace troupe::cli {
namespace {

void add_keygen(CLI::App& app, action& chosen) {
  auto options = std::make_shared<keygen_options>();
  auto* keygen = app.add_subcommand("keygen", "make an identity key and print its peer id");
  keygen->add_option("file", options->file, "where to write it (mode 0600); must not exist")
    ->required()
    ->type_name("FILE");
  keygen->add_flag("--json", options->json, "print JSON only");
  keygen->callback([&chosen, options] { chosen = [options] { return run_keygen(*options); }; });
}

void add_demo(CLI::App& app, action& chosen) {
  auto options = std::make_shared<demo_options>();
  auto* demo = app.add_subcommand("demo", "four nodes on loopback agree, lose one, and agree again");
  demo->add_flag("--json", options->json, "print JSON only");
  demo->add_option("--transport", options->transport, "how the nodes connect")
    ->check(CLI::IsMember({"tcp", "quic"}))
    ->capture_default_str();
  demo->add_option("--counter", options->counter)->group("");
  demo->callback([&chosen, options] { chosen = [options] { return run_demo(*options); }; });
}

void add_testbed(CLI::App& app, action& chosen) {
  auto options = std::make_shared<testbed_options>();
  auto* testbed = app.add_subcommand(
    "testbed", "connect 20 peers, trace a PING, take consistent snapshots, and show it all on a web page");
  testbed->add_option("--peers", options->peers, "size of the network")
    ->type_name("N")
    ->check(CLI::Range(std::size_t{2}, testbed::options::peers_max))
    ->capture_default_str();
  testbed->add_option("--seed", options->seed, "chooses who gets the PING; default: a random one")
    ->type_name("N");
  testbed->add_option("--from", options->from, "number of the peer that sends the PING, from 0")
    ->type_name("A");
  testbed->add_option("--to", options->to, "number of the peer that gets it")->type_name("B");
  testbed->add_flag("--explain", options->explain, "tell what happens in each step");
  testbed->add_flag("--hold", options->hold, "keep the network and its page until Ctrl-C");
  testbed->add_option("--api", options->api, "where to serve the page; auto: port 4080, or a free one")
    ->type_name("HOST:PORT")
    ->capture_default_str();
  testbed->add_flag("--json", options->json, "print JSON only");
  auto* overlay =
    testbed->add_option("--overlay", options->overlay,
                        "let so many nodes find each other instead; the page shows it, and can add, stop and "
                        "disconnect nodes. Goes on until Ctrl-C, but with --json only if --hold is given");
  overlay->type_name("N")->check(CLI::Range(std::size_t{2}, testbed::overlay_testbed::nodes_max));
  for (const auto* other : {"--peers", "--seed", "--from", "--to", "--explain"})
    overlay->excludes(testbed->get_option(other));
  testbed->callback([&chosen, options] { chosen = [options] { return run_testbed(*options); }; });
}

void add_conform(CLI::App& app, action& chosen) {
  auto suite = std::make_shared<std::string>();
  auto* command =
    app.add_subcommand("conform", "evaluate cases from standard input (a JSON array), results as JSON");
  command->add_option("suite", *suite, "what is evaluated")
    ->required()
    ->type_name("SUITE")
    ->check(CLI::IsMember(conform_suites()));
  command->callback(
    [&chosen, suite] { chosen = [suite] { return run_conform(*suite, std::cin, std::cout, std::cerr); }; });
}

/// Nodes print their addresses with their ids at the end.
std::string without_address(const std::string& id) {
  return id.substr(id.rfind('/') + 1);
}

void add_peer(CLI::App& app, action& chosen) {
  auto* peer = app.add_subcommand("peer", "look at the peers of a running node")->require_subcommand(1);
  const auto add = [&](const char* name, const char* help, int (*run)(const api_options&)) {
    auto options = std::make_shared<api_options>();
    auto* command = peer->add_subcommand(name, help);
    add_api_options(*command, *options);
    command->add_flag("--json", options->json, "print JSON only");
    command->callback([&chosen, options, run] { chosen = [options, run] { return run(*options); }; });
  };
  add("list", "list the peers that it knows", run_peer_list);
  add("connections", "list the peers that it is connected to", run_peer_connections);
  add("mesh", "list its topics, and with whom it exchanges their messages", run_peer_mesh);
  add("scores", "list the scores that its topics give to peers, and what they consist of", run_peer_scores);
  add("table", "show its table of the overlay: the nodes that it knows, by their addresses there",
      run_peer_table);
  const auto add_with_id = [&](const char* name, const char* help,
                               int (*run)(const api_options&, const std::string&)) {
    auto options = std::make_shared<api_options>();
    auto id = std::make_shared<std::string>();
    auto* command = peer->add_subcommand(name, help);
    command->add_option("id", *id, "12D3KooW.., or i:8f4e12 of a known node")
      ->required()
      ->type_name("ID")
      ->transform(without_address)
      ->check(refuse_path);
    add_api_options(*command, *options);
    command->add_flag("--json", options->json, "print JSON only");
    command->callback(
      [&chosen, options, id, run] { chosen = [options, id, run] { return run(*options, *id); }; });
  };
  add_with_id("find", "ask the network where a node listens", run_peer_find);
  add_with_id("info", "show what is known about a node", run_peer_info);
}

void add_localnet(CLI::App& app, action& chosen) {
  auto* localnet = app.add_subcommand("localnet", "four nodes on this machine that go on in the background")
                     ->require_subcommand(1);
  const auto add = [&](const char* name, const char* help, int (*run)(const localnet_options&)) {
    auto options = std::make_shared<localnet_options>();
    auto* command = localnet->add_subcommand(name, help);
    command->add_option("--folder", options->folder, "for the keys, data and logs of the nodes")
      ->type_name("DIR")
      ->capture_default_str();
    command->add_flag("--json", options->json, "print JSON only");
    command->callback([&chosen, options, run] { chosen = [options, run] { return run(*options); }; });
    if (run == run_localnet_up)
      command
        ->add_option("--group-changes", options->group_changes,
                     "let the four found a voting group with this rule for changes")
        ->type_name("RULE")
        ->check(CLI::IsMember({"open", "approved"}));
  };
  add("up", "start them: two members of an agreed list, and two others", run_localnet_up);
  add("status", "show whether they run, and where", run_localnet_status);
  add("down", "end them, and remove what they have stored", run_localnet_down);
}

void add_audit(CLI::App& lab, std::function<int()>& chosen) {
  auto options = std::make_shared<lab::audit_command>();
  auto* audit = lab.add_subcommand(
    "audit",
    "read the data directories of stopped or killed nodes of one group: no slot signed twice, no gap, no "
    "false certificate; exit 0 if all is well, 1 with a line for each violation");
  audit->add_option("directories", options->directories, "as given to --data; nothing in them is changed")
    ->required()
    ->type_name("DATA_DIR");
  audit->add_option("--network", options->network, "the group's network, for directories that do not say it")
    ->type_name("NAME");
  audit->add_flag("--json", options->json, "print JSON only");
  audit->callback([&chosen, options] { chosen = [options] { return lab::run(*options); }; });
}

void add_gossip(CLI::App& lab, std::function<int()>& chosen) {
  auto options = std::make_shared<lab::gossip_command>();
  auto* gossip = lab.add_subcommand(
    "gossip",
    "one topic on many simulated nodes, with faults and attacks; a row for each combination of the lists; "
    "exit 0 if no row has lost a message or has a p99 above 1.6 s, otherwise 1");
  const auto add_values = [&](const char* name, auto& values, const char* help) {
    return gossip->add_option(name, values, help)->delimiter(',')->capture_default_str();
  };
  const auto one_of = [](const auto& names) {
    return CLI::IsMember(std::vector<std::string>{names.begin(), names.end()});
  };
  const auto add_number = [&](const char* name, std::size_t& value, const char* help, unsigned least,
                              unsigned most) {
    gossip->add_option(name, value, help)->check(CLI::Range(least, most))->capture_default_str();
  };
  add_values("--nodes", options->nodes, "honest nodes")->check(CLI::Range(3u, 2'000u));
  add_values("--fault", options->faults, "what goes wrong")->check(one_of(lab::gossip_fault_names));
  add_values("--strategy", options->strategies, "how nodes pass messages on")
    ->check(one_of(pubsub::strategy_names));
  add_values("--scoring", options->scorings, "whether peers are scored")->check(CLI::IsMember({"on", "off"}));
  auto& trial = options->trial;
  add_number("--sybils", trial.sybil_ratio, "their connections for each one between honest nodes", 1, 100);
  add_number("--seconds", trial.seconds, "simulated time in which messages are published", 1, 300);
  add_number("--rate", trial.rate, "messages a second", 1, 50);
  add_number("--size", trial.size, "bytes of a message", 8, 4'096);
  gossip->add_option("--seed", trial.seed, "what everything random is drawn from")
    ->check(wrong_seed)
    ->capture_default_str();
  gossip->add_flag("--json", options->json, "print JSON only");
  gossip->callback([&chosen, options] { chosen = [options] { return lab::run(*options); }; });
}

void add_to_lab(CLI::App& app, action& chosen) {
  auto& lab = *app.get_subcommand("lab");
  add_audit(lab, chosen);
  add_gossip(lab, chosen);
}

} // namespace

std::vector<command_adder> network_commands() {
  return {add_demo,     add_testbed, add_keygen,    add_peer,     add_snapshot, add_files,
          add_payments, add_feed,    add_challenge, add_localnet, add_conform,  add_to_lab};
}

} // namespace troupe::cli
