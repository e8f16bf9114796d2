// SPDX-License-Identifier: BSD-3-Clause
// The `troupe` command line: names, flags and help texts. The functions behind them are
// declared in commands.hpp.
#include "node/program.hpp"
#include "node/runtime.hpp"
#include "node/version.hpp"
#include "tools/cli/bench_flags.hpp"
#include "tools/cli/cluster_flags.hpp"
#include "tools/cli/commands.hpp"
#include "tools/cli/completion.hpp"
#include "tools/cli/durable_flags.hpp"
#include "tools/cli/file_flags.hpp"
#include "tools/cli/flag_values.hpp"
#include "tools/cli/lab_flags.hpp"
#include "tools/cli/manual.hpp"
#include "tools/conform/conform.hpp"
#include "tools/testbed/overlay_testbed.hpp"
#include "tools/testbed/testbed.hpp"

#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <functional>
#include <iostream>
#include <memory>

#include <poll.h>
#include <unistd.h>

namespace troupe::cli {

namespace {

using action = std::function<int()>;

/// An empty value, for example from an unset shell variable, must not mean "store nothing".
std::string refuse_empty(const std::string& value) {
  return value.empty() ? "needs a value (leave the flag out for the default)" : std::string{};
}

/// For --api, where it means off.
std::string allow_empty(const std::string&) {
  return {};
}

/// Adds the flag of one setting. Its value is stored in `to` under the setting's key.
void add_setting(CLI::App& command, const std::shared_ptr<config_options>& to, const node_setting& each) {
  const auto take = [to, key = each.key](auto value) {
    to->sources.flags.emplace_back(key, std::move(value));
  };
  const std::string help{each.what.help};
  const auto choices =
    each.what.choices.empty() ? std::string{} : fmt::format("{{{}}}", fmt::join(each.what.choices, ","));
  if (std::holds_alternative<bool>(each.what.default_value))
    command.add_flag_function(
      each.flag(),
      [take, on = std::get<bool>(each.what.default_value)](std::int64_t count) {
        take(count > 0 ? !on : on);
      }, // negative for --flag=false
      (std::get<bool>(each.what.default_value) ? "do not " : "") + help);
  else if (std::holds_alternative<std::vector<std::string>>(each.what.default_value))
    command.add_option_function<std::vector<std::string>>(each.flag(), take, help + "; may be repeated")
      ->type_name(std::string{each.what.flag})
      ->allow_extra_args(false);
  else
    command.add_option_function<std::string>(each.flag(), take, help)
      ->type_name(std::string{each.what.flag})
      ->check(each.key == "node.api" ? allow_empty : refuse_empty, choices);
}

void add_node_flags(CLI::App& command, const std::shared_ptr<config_options>& to) {
  command.add_option("--config", to->sources.file, "TOML file with settings")
    ->type_name("FILE")
    ->check(refuse_empty);
  for (const auto& each : settings())
    if (!each.what.flag.empty())
      add_setting(command, to, each);
}

void add_node(CLI::App& app, action& chosen) {
  auto options = std::make_shared<config_options>();
  auto* node = app.add_subcommand("node", "run one node; commands are typed or piped into it");
  add_node_flags(*node, options);
  node->callback([&chosen, options] { chosen = [options] { return run_node(*options); }; });
}

void add_config(CLI::App& app, action& chosen) {
  auto* config = app.add_subcommand("config", "look at the settings of a node")->require_subcommand(1);
  const auto add = [&](const char* name, const char* help, int (*run)(const config_options&)) {
    auto options = std::make_shared<config_options>();
    auto* command = config->add_subcommand(name, help);
    add_node_flags(*command, options);
    command->add_flag("--json", options->json, "print JSON only");
    command->callback([&chosen, options, run] { chosen = [options, run] { return run(*options); }; });
  };
  add("show", "print every setting, its value and where it comes from", run_config_show);
  add("check", "say whether the settings are valid", run_config_check);
}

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
  };
  add("up", "start them: two members of an agreed list, and two others", run_localnet_up);
  add("status", "show whether they run, and where", run_localnet_status);
  add("down", "end them, and remove what they have stored", run_localnet_down);
}

void add_trace(CLI::App& app, action& chosen) {
  auto* trace = app.add_subcommand("trace", "look at the traces of a running node")->require_subcommand(1);
  const auto add = [&](const char* name, const char* help, int (*run)(const trace_command_options&)) {
    auto options = std::make_shared<trace_command_options>();
    auto* command = trace->add_subcommand(name, help);
    add_api_options(*command, *options);
    command->callback([&chosen, options, run] { chosen = [options, run] { return run(*options); }; });
    return std::pair{command, options};
  };
  const auto add_json = [](const auto& to) {
    to.first->add_flag("--json", to.second->json, "print JSON only");
  };
  const auto list = add("list", "list recent traces, newest first", run_trace_list);
  list.first->add_option("--search", list.second->search, "only those with this text in a name, actor or id")
    ->type_name("TEXT");
  list.first->add_option("--limit", list.second->limit, "at most so many")
    ->check(CLI::Range(1, 1'000))
    ->capture_default_str();
  const auto show = add("show", "tell what happened to the messages of a trace", run_trace_show);
  show.first->add_option("id", show.second->id, "its id, or the first digits")
    ->required()
    ->type_name("ID")
    ->check(refuse_path);
  const auto dump = add("dump", "let the node write the recent past to a file", run_trace_dump);
  for (const auto& each : {list, show, dump})
    add_json(each);
  const auto exported = add("export", "print all spans, or write them to a file", run_trace_export);
  exported.first
    ->add_option("--format", exported.second->format,
                 "perfetto (for ui.perfetto.dev) or otlp (OpenTelemetry)")
    ->check(CLI::IsMember(std::vector<std::string>{"perfetto", "otlp"}))
    ->capture_default_str();
  exported.first->add_option("--id", exported.second->id, "only this trace")->type_name("ID");
  for (const auto& [command, options] : {show, exported})
    command->add_flag("--local", options->local, "only the steps of this process: ask no other node");
  exported.first->add_option("-o,--output", exported.second->output, "write to this file")->type_name("FILE");
}

int write_manual(const CLI::App& app, const std::filesystem::path& folder) {
  std::error_code failed;
  std::filesystem::create_directories(folder, failed);
  for (const auto& page : manual_pages(app, troupe::program_version())) {
    std::ofstream file{folder / page.file, std::ios::binary};
    if (!(file << page.text).flush())
      return fail("man",
                  fmt::format("cannot write {} (choose another folder)", (folder / page.file).string()));
  }
  return exit_ok;
}

void add_help(CLI::App& app, action& chosen) {
  auto shell = std::make_shared<std::string>();
  auto* completion =
    app.add_subcommand("completion", "print a script that completes commands and flags in a shell");
  completion->add_option("shell", *shell, "for example: source <(troupe completion bash)")
    ->required()
    ->type_name("SHELL")
    ->check(CLI::IsMember({"bash", "zsh", "fish"}));
  completion->callback([&chosen, shell] {
    chosen = [shell] {
      std::cout << completion_script(*shell);
      return exit_ok;
    };
  });
  auto folder = std::make_shared<std::string>();
  auto* man = app.add_subcommand("man", "write the manual pages into a folder");
  man->add_option("folder", *folder, "for example /usr/local/share/man/man1")->required()->type_name("DIR");
  man->callback([&chosen, &app, folder] { chosen = [&app, folder] { return write_manual(app, *folder); }; });
}

bool knows(const CLI::App& app, std::string_view command) {
  const auto all = app.get_subcommands([](const CLI::App*) { return true; });
  return std::any_of(all.begin(), all.end(),
                     [&](const CLI::App* each) { return each->get_name() == command; });
}

/// "troupe lab run", as far as the command line was understood.
std::string asked_for(const CLI::App& app) {
  std::string words = app.get_name();
  for (const auto* at = &app; !at->get_subcommands().empty();) {
    at = at->get_subcommands().back();
    words += " " + at->get_name();
  }
  return words;
}

/// Prints CLI11's message in our format. Help goes to standard output, with exit code 0.
int explain(const CLI::App& app, const CLI::ParseError& error) {
  if (error.get_exit_code() == 0)
    return app.exit(error);
  std::string what = error.what();
  for (char& letter : what)
    if (letter == '\n')
      letter = ' ';
  complain(fmt::format("{} (see {} --help)", what, asked_for(app)));
  return exit_usage;
}

int run(int argc, char** argv) {
  CLI::App app{"troupe: an actor-model distributed runtime", program_name()};
  app.require_subcommand(1);
  app.set_version_flag("--version", troupe::program_version());
  action chosen;
  add_node(app, chosen);
  add_durable(app, chosen);
  add_demo(app, chosen);
  add_testbed(app, chosen);
  add_keygen(app, chosen);
  add_config(app, chosen);
  add_trace(app, chosen);
  add_peer(app, chosen);
  add_files(app, chosen);
  add_payments(app, chosen);
  add_feed(app, chosen);
  add_challenge(app, chosen);
  add_localnet(app, chosen);
  add_cluster(app, chosen);
  add_conform(app, chosen);
  add_bench(app, chosen);
  add_lab(app, chosen);
  add_help(app, chosen);
  accept_typed_values(app);
  const std::string_view first = argc > 1 ? argv[1] : "";
  if (first == "help") {
    std::cout << app.help();
    return exit_ok;
  }
  if (first == "complete") { // asked by the scripts of `completion`
    std::cout << completions(app, {argv + 2, argv + argc});
    return exit_ok;
  }
  if (!first.empty() && first.front() != '-' && !knows(app, first)) {
    complain(fmt::format("there is no command '{}' (see {} --help)", first, program_name()));
    return exit_usage;
  }
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    return explain(app, error);
  }
  return chosen();
}

/// Returns `code`, or a failure if output could not be written. A reader that stops early,
/// such as head, is no error.
int printed(int code) {
  std::cout.flush();
  if (std::fflush(stdout) == 0 && std::ferror(stdout) == 0)
    return code;
  pollfd reader{STDOUT_FILENO, POLLOUT, 0};
  if (::poll(&reader, 1, 0) > 0 && (reader.revents & (POLLERR | POLLHUP)) != 0)
    return code;
  complain("standard output could not be written in full (is the disk full?)");
  return code == exit_ok ? exit_failed : code;
}

} // namespace
} // namespace troupe::cli

int troupe::main(int argc, char** argv, program additions) {
  using namespace troupe::cli;
  protect_process();
  set_program(std::move(additions), argv[0]);
  int code = exit_failed;
  try {
    code = run(argc, argv);
  } catch (const std::exception& error) {
    complain(error.what());
  }
  return printed(code);
}
