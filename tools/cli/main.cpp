// SPDX-License-Identifier: BSD-3-Clause
// The commands that every program has, with their flags and help texts. The functions behind them are
// declared in commands.hpp.
#include "node/peer_layer.hpp"
#include "node/program.hpp"
#include "node/runtime.hpp"
#include "node/version.hpp"
#include "tools/cli/cluster_flags.hpp"
#include "tools/cli/command_line.hpp"
#include "tools/cli/commands.hpp"
#include "tools/cli/completion.hpp"
#include "tools/cli/durable_flags.hpp"
#include "tools/cli/flag_values.hpp"
#include "tools/cli/help.hpp"
#include "tools/cli/lab_flags.hpp"
#include "tools/cli/manual.hpp"
#include "tools/cli/public_command.hpp"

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
  if (linked_peer_layer() == nullptr) // the flags stay for the scripts that have them, but are not offered
    for (const auto* flag : {"--listen", "--peer", "--network"})
      command.get_option(flag)->group("");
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

void add_token(CLI::App& app, action& chosen) {
  auto options = std::make_shared<token_options>();
  auto* command = app.add_subcommand("token", "make a token for the public port, for development");
  command->add_option("--subject", options->subject, "the user whom the token logs in")
    ->type_name("NAME")
    ->required();
  command->add_option("--seconds", options->seconds, "how long the token is valid")
    ->check(CLI::Range(1, 31'536'000))
    ->capture_default_str();
  command->add_option("--claim", options->claims, "a further claim, as text or JSON; may be repeated")
    ->type_name("NAME=VALUE");
  command->add_option("--config", options->sources.file, "TOML file with settings")
    ->type_name("FILE")
    ->check(refuse_empty);
  command->add_flag("--json", options->json, "print JSON only");
  command->callback([&chosen, options] { chosen = [options] { return run_token(*options); }; });
}

void add_types(CLI::App& app, action& chosen) {
  auto file = std::make_shared<std::string>("-");
  auto* command = app.add_subcommand("types", "write troupe.d.ts, with this program's kinds for TypeScript");
  command->add_option("file", *file, "where to write it; the default is the standard output")
    ->type_name("FILE")
    ->check(refuse_empty);
  command->callback([&chosen, file] { chosen = [file] { return run_types(*file); }; });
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
  completion->add_option("shell", *shell, "the shell that will read the script")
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
  complain(fmt::format("{} (see {} --help)", parser_error_in_words(error.what()), asked_for(app)));
  return exit_usage;
}

int run(int argc, char** argv, const std::vector<command_adder>& further) {
  CLI::App app{"troupe: an actor-model distributed runtime", program_name()};
  app.require_subcommand(1);
  app.set_version_flag("--version", troupe::program_version());
  action chosen;
  for (const auto add :
       {add_node, add_durable, add_config, add_token, add_types, add_trace, add_cluster, add_lab})
    add(app, chosen);
  for (const auto& add : further)
    add(app, chosen);
  add_help(app, chosen);
  accept_typed_values(app);
  use_own_help(app);
  turn_help_into_flag(argc, argv);
  const std::string_view first = argc > 1 ? argv[1] : "";
  if (argc == 1) {
    std::cout << app.help();
    return exit_usage;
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

int run_command_line(int argc, char** argv, program additions, const std::vector<command_adder>& further) {
  protect_process();
  set_program(std::move(additions), argv[0]);
  int code = exit_failed;
  try {
    code = run(argc, argv, further);
  } catch (const std::exception& error) {
    complain(error.what());
  }
  return printed(code);
}

} // namespace troupe::cli
