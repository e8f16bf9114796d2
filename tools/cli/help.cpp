// SPDX-License-Identifier: BSD-3-Clause
#include "tools/cli/help.hpp"

#include "actors/durable/api/kind.hpp"
#include "node/config/settings.hpp"
#include "node/program.hpp"
#include "node/version.hpp"
#include "tools/cli/complain.hpp"
#include "tools/cli/completion.hpp"

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <string_view>

namespace troupe::cli {
namespace {

constexpr std::size_t help_width = 100;
constexpr std::size_t option_column = 26;  // where the text of an option begins
constexpr std::size_t command_column = 14; // and that of a command

struct command_group {
  const char* title;
  const char* names;
};

/// A command that is in no group is listed behind them.
constexpr command_group command_groups[] = {
  {"Start here", "demo node testbed config completion man"},
  {"Actors and clusters", "call durable token types cluster snapshot trace"},
  {"Network", "localnet peer keygen"},
  {"Files", "put get ls stat rm pin unpin gc check publish feed challenge verify debts settle"},
  {"Laboratory", "lab bench conform"}};

/// {kind} and {message} stand for a kind of the program, and for a message that this kind takes.
struct command_example {
  std::string_view path;
  const char* lines;
  /// A user's program shows these lines instead, as it does not have troupe's scenarios.
  const char* own_lines = nullptr;
};

constexpr command_example command_examples[] = {
  {"demo", "troupe demo"},
  {"node", "troupe node --data state"},
  {"testbed", "troupe testbed --explain --hold"},
  {"config", "troupe config show"},
  {"token", "troupe token --config public.toml --subject ada"},
  {"types", "troupe types troupe.d.ts"},
  {"config show", "troupe config show --log debug"},
  {"config check", "troupe config check --data state"},
  {"completion", "source <(troupe completion bash)"},
  {"man", "troupe man ~/.local/share/man/man1"},

  {"call", "troupe call {kind} ada {message}"},
  {"snapshot", "troupe snapshot"},
  {"durable", "troupe durable status"},
  {"durable status", "troupe durable status"},
  {"durable keys", "troupe durable keys {kind}"},
  {"durable follow", "troupe durable follow {kind} ada lines --after 100"},
  {"durable show", "troupe durable show {kind} ada"},
  {"durable delete", "troupe durable delete {kind} ada"},
  {"durable pause", "troupe durable pause {kind} ada"},
  {"durable resume", "troupe durable resume {kind} ada"},
  {"durable work", "troupe durable work list {kind} ada"},
  {"durable work list", "troupe durable work list {kind} ada"},
  {"durable work remove", "troupe durable work remove {kind} ada \"$ID\"  # an id from `durable work list`"},
  {"durable flows", "troupe durable flows list"},
  {"durable flows list", "troupe durable flows list --stuck"},
  {"durable flows show", "troupe durable flows show {kind} ada \"$ID\"  # an id from `durable flows list`"},
  {"durable flows cancel",
   "troupe durable flows cancel {kind} ada \"$ID\"  # an id from `durable flows list`"},
  {"durable flows retry", "troupe durable flows retry {kind} ada \"$ID\"  # an id from `durable flows list`"},
  {"durable snapshot", "troupe durable snapshot --json > snapshot.json"},
  {"durable backup", "troupe durable backup --data state backup"},
  {"durable check", "troupe durable check --data state"},
  {"durable copy", "troupe durable copy state postgresql://localhost/actors"},
  {"durable create", "troupe durable create --store postgresql://bank@db/bank"},
  {"durable migrate", "troupe durable migrate --store postgresql://bank@db/bank"},
  {"durable dead", "troupe durable dead list"},
  {"durable dead list", "troupe durable dead list"},
  {"durable dead resend", "troupe durable dead resend \"$ID\"  # an id from `durable dead list`"},
  {"durable dead delete", "troupe durable dead delete \"$ID\"  # an id from `durable dead list`"},
  {"cluster", "troupe cluster init\ntroupe cluster up --workers 3\ntroupe cluster status"},
  {"cluster init", "troupe cluster init --workers 3"},
  {"cluster up", "troupe cluster init\ntroupe cluster up --workers 3"},
  {"cluster controller", "troupe cluster init\ntroupe cluster controller"},
  {"cluster worker", "troupe cluster init\ntroupe cluster worker --name worker-1 --store embedded"},
  {"cluster status", "troupe cluster status"},
  {"cluster snapshot", "troupe cluster snapshot"},
  {"cluster drain", "troupe cluster drain worker-2"},
  {"cluster resume", "troupe cluster resume worker-2"},
  {"cluster upgrade", "troupe cluster upgrade"},
  {"cluster adopt", "troupe cluster adopt --store postgresql://bank@db/bank"},
  {"cluster balance", "troupe cluster balance"},
  {"cluster kill", "troupe cluster kill worker-2"},
  {"cluster down", "troupe cluster down"},
  {"cluster add", "troupe cluster add node-5"},
  {"cluster remove", "troupe cluster remove node-5"},
  {"cluster renew", "troupe cluster renew"},
  {"cluster call", "troupe cluster call node-1 help"},
  {"trace", "troupe trace list"},
  {"trace list", "troupe trace list --limit 5"},
  {"trace show", "troupe trace show \"$ID\"  # an id from `trace list`"},
  {"trace dump", "troupe trace dump"},
  {"trace export", "troupe trace export --format perfetto -o trace.json"},

  {"localnet", "troupe localnet up\ntroupe localnet down"},
  {"localnet up", "troupe localnet up"},
  {"localnet status", "troupe localnet status"},
  {"localnet down", "troupe localnet down"},
  {"peer", "troupe peer list"},
  {"peer list", "troupe peer list"},
  {"peer connections", "troupe peer connections"},
  {"peer mesh", "troupe peer mesh"},
  {"peer scores", "troupe peer scores"},
  {"peer table", "troupe peer table"},
  {"peer find", "troupe peer find \"$ID\"  # the id that the other node prints at its start"},
  {"peer info", "troupe peer info \"$ID\"  # an id from `peer list`"},
  {"keygen", "troupe keygen node.key"},

  {"put", "troupe put notes.txt"},
  {"get", "address=$(troupe put notes.txt)\ntroupe get \"$address\" -o copy.txt"},
  {"ls", "troupe ls"},
  {"stat", "address=$(troupe put notes.txt)\ntroupe stat \"$address\""},
  {"rm", "address=$(troupe put notes.txt)\ntroupe rm \"$address\""},
  {"pin", "address=$(troupe put --only-hash notes.txt)\ntroupe pin \"$address\""},
  {"unpin", "address=$(troupe put notes.txt)\ntroupe unpin \"$address\""},
  {"gc", "troupe gc"},
  {"check", "troupe check"},
  {"publish", "troupe publish notes.txt homepage --copies 0  # or a folder"},
  {"feed ls", "troupe feed ls"},
  {"feed", "troupe feed put news 'open on Sunday' --copies 0"},
  {"feed put", "troupe feed put news 'open on Sunday' --copies 0"},
  {"feed get", "troupe feed get \"$ID\"  # the id that `feed put` prints"},
  {"feed follow", "troupe feed follow \"$ID\" --from 1  # the id that `feed put` prints"},
  {"challenge", "troupe put --overlay --insure 30d notes.txt > policy\ntroupe challenge policy -o verdict"},
  {"verify", "troupe challenge policy -o verdict\ntroupe verify verdict"},
  {"debts", "troupe debts"},
  {"settle", "troupe settle \"$ID\"  # a peer from `debts`"},

  {"lab", "troupe lab list\ntroupe lab run lost-replies", "troupe lab run crashes.toml"},
  {"lab run", "troupe lab run lost-replies --seed 1", "troupe lab run crashes.toml --seed 1"},
  {"lab sweep", "troupe lab sweep lost-replies --seeds 1..20", "troupe lab sweep crashes.toml --seeds 1..20"},
  {"lab replay", "troupe lab replay lost-replies --seed 7", "troupe lab replay crashes.toml --seed 7"},
  {"lab explain", "troupe lab explain one-liar-too-many --seed 3",
   "troupe lab explain crashes.toml --seed 3  # a seed that fails"},
  {"lab show", "troupe lab show \"$FOLDER\"  # the folder that `lab run` prints"},
  {"lab shrink", "troupe lab shrink one-liar-too-many --seed 3 -o small.toml",
   "troupe lab shrink crashes.toml --seed 3 -o small.toml  # a seed that fails"},
  {"lab compare", "troupe lab compare late-signature-original late-signature --seeds 1..10",
   "troupe lab compare before.toml after.toml --seeds 1..10"},
  {"lab list", "troupe lab list"},
  {"lab audit", "troupe lab audit state"},
  {"lab gossip", "troupe lab gossip --nodes 30 --fault none,dead,eclipse --seconds 5"},
  {"bench", "troupe bench link --only ping"},
  {"bench link", "troupe bench link --only ping --transport quic"},
  {"bench sim", "troupe bench sim --samples 1"},
  {"bench brb", "troupe bench brb --members 4 --samples 1"},
  {"bench snapshot", "troupe bench snapshot"},
  {"bench gossip", "troupe bench gossip --nodes 2"},
  {"bench blocks", "troupe bench blocks --mb 64"},
  {"bench overlay", "troupe bench overlay --nodes 32"},
  {"bench chunks", "troupe bench chunks --mb 64"},
  {"bench cluster", "troupe bench cluster --kills 3"},
  {"bench durable", "troupe bench durable --only embedded"},
  {"conform", "troupe conform multiaddr < cases.json"}};

bool is_users_program() {
  return program_name() != "troupe";
}

/// "a, b or c".
std::string in_words(const std::vector<std::string>& all, const char* before_last) {
  std::string text;
  for (std::size_t i = 0; i < all.size(); ++i)
    text += (i == 0 ? "" : i + 1 == all.size() ? before_last : ", ") + all[i];
  return text;
}

std::string one_of_these(const std::vector<std::string>& choices) {
  return (choices.size() == 2 ? "; either " : "; one of ") + in_words(choices, " or ");
}

/// Fills in {kind} and {message}. A message that only reads is best, as it tends to need no fields.
std::string with_own_kind(const char* lines) {
  std::string_view kind = "account";
  std::string_view message = "Balance";
  int best = -1;
  for (const auto& each : this_program().kinds)
    for (const auto& handler : each.handlers)
      if (const int rank = (each.is_stored() ? 2 : 0) + (handler.is_const ? 1 : 0);
          rank > best && handler.is_callable()) {
        best = rank;
        kind = each.name;
        message = durable::short_name_of(handler.table);
      }
  return fmt::format(fmt::runtime(lines), fmt::arg("kind", kind), fmt::arg("message", message));
}

std::string example_lines(std::string_view path) {
  for (const auto& each : command_examples)
    if (each.path == path)
      return with_own_kind(each.own_lines != nullptr && is_users_program() ? each.own_lines : each.lines);
  return {};
}

/// CLI11 names the type of a value and appends its checks: `N:UINT in [1 - 25]`, `TEXT:{tcp,quic}`, `N:from
/// 1`.
std::string value_name(const CLI::Option& option) {
  const auto type = option.get_type_name();
  const auto checks = std::min({type.find('{'), type.find(" in ["), type.find("from ")});
  auto name = type.substr(0, checks == std::string::npos ? checks : type.rfind(':', checks));
  if (name == "UINT" || name == "INT" || name == "FLOAT")
    return "N";
  if (name == "TEXT")
    return checks == std::string::npos ? "STRING" : "NAME";
  return name;
}

std::string allowed_values(const CLI::Option& option) {
  const auto type = option.get_type_name();
  const std::string commas = option.get_delimiter() == ',' ? "; commas separate several" : "";
  if (const auto choices = choices_in(type); !choices.empty())
    return one_of_these(choices) + commas;
  if (const auto open = type.find(" in ["); open != std::string::npos) {
    const auto range = type.substr(open + 5, type.find(']', open) - open - 5);
    const auto dash = range.find(" - ");
    return fmt::format("; from {} to {}{}", std::stod(range), std::stod(range.substr(dash + 3)), commas);
  }
  const auto least = type.find("from ");
  return least == std::string::npos ? commas : "; at least " + type.substr(least + 5) + commas;
}

/// A default as one types it. CLI11 and TOML put a list in brackets.
std::string without_brackets(std::string value) {
  std::erase_if(value,
                [](char letter) { return std::string_view{"[]{}\""}.find(letter) != std::string::npos; });
  return value;
}

/// The setting behind a flag of `node` or `config`, of whose default and limits the parser knows nothing.
const setting* setting_behind(const CLI::App& command, const CLI::Option& option) {
  if (command.get_option_no_throw("--config") != nullptr && option.get_items_expected_max() > 0)
    for (const auto& each : settings())
      if (!each.what.flag.empty() && each.flag() == option.get_name())
        return &each.what;
  return nullptr;
}

std::string related_options(const char* lead, const std::set<CLI::Option*>& options,
                            const char* before_last) {
  std::vector<std::string> names;
  names.reserve(options.size());
  for (const auto* each : options)
    names.push_back(each->get_positional() ? value_name(*each) : each->get_name());
  std::ranges::sort(names); // the set is ordered by addresses
  return names.empty() ? "" : lead + in_words(names, before_last);
}

/// `head`, and from `column` on the text, in as many lines as it needs.
std::string help_row(std::string head, const std::string& text, std::size_t column) {
  std::string done;
  if (!head.empty() && head.size() >= column) {
    done = head + '\n';
    head.clear();
  }
  head.resize(column, ' ');
  for (const auto& word : CLI::detail::split(text, ' ')) {
    if (head.size() > column && head.size() + 1 + word.size() > help_width) {
      done += head + '\n';
      head.assign(column, ' ');
    }
    head += head.size() > column ? ' ' + word : word;
  }
  return done + head + '\n';
}

std::string help_section(const std::string& title, const std::string& rows) {
  return rows.empty() ? "" : "\n" + title + ":\n" + rows;
}

std::string command_row(const CLI::App& command) {
  return help_row("  " + command.get_name(), command.get_description(), command_column);
}

std::string command_sections(const CLI::App& parent) {
  auto rest = commands_below(parent);
  std::string text;
  if (parent.get_parent() == nullptr)
    for (const auto& group : command_groups) {
      std::string rows;
      for (const auto& name : CLI::detail::split(group.names, ' '))
        if (const auto found = std::ranges::find(rest, name, &CLI::App::get_name); found != rest.end()) {
          rows += command_row(**found);
          rest.erase(found);
        }
      text += help_section(group.title, rows);
    }
  std::string rows;
  for (const auto* each : rest)
    rows += command_row(*each);
  return text + help_section(text.empty() ? "Subcommands" : "Other commands", rows);
}

std::string help_of(const CLI::App& command) {
  const auto name = full_name(command);
  const bool is_top = command.get_parent() == nullptr;
  auto text = help_row("", (is_top ? "" : name + ": ") + command.get_description(), 0) + '\n' +
              help_row("Usage:", name + ' ' + usage_of(command), 7);
  std::string examples;
  for (const auto& line : examples_of(command))
    examples += "  $ " + line + '\n';
  std::string arguments;
  std::string flags;
  for (const auto* each : options_of(command))
    (each->get_positional() ? arguments : flags) +=
      help_row("  " + spelling_of(command, *each), meaning_of(command, *each), option_column);
  text += help_section("Example", examples) + help_section("Arguments", arguments) +
          help_section("Options", flags) + command_sections(command);
  return is_top ? text + "\n`" + name + " help COMMAND` explains a command, with an example.\n" : text;
}

void set_help(CLI::App& command) {
  command.formatter_fn(
    [](const CLI::App* of, const std::string&, CLI::AppFormatMode) { return help_of(*of); });
  command.description(with_own_name(command.get_description()));
  for (auto* option : command.get_options())
    option->description(option == command.get_help_ptr() ? "print this help"
                                                         : with_own_name(option->get_description()));
  for (auto* each : command.get_subcommands([](CLI::App*) { return true; }))
    set_help(*each);
}

} // namespace

void use_own_help(CLI::App& app) {
  std::vector<std::string> names;
  for (const auto* each : commands_below(app))
    names.push_back(each->get_name());
  set_own_commands(std::move(names));
  std::string version = program_version();
  if (is_users_program()) {
    version = fmt::format("{} ({}, {})", program_name(), version, source_revision());
    app.description(program_name() + (this_program().kinds.empty() ? ": a node" : ": durable actors") +
                    ", built with troupe");
  }
  app.set_version_flag("--version", version, "print the version");
  set_help(app);
}

void turn_help_into_flag(int& argc, char** argv) {
  if (argc < 2 || std::string_view{argv[1]} != "help")
    return;
  // Flags are dropped: one could take --help for its value, and then the command would run.
  int last = 1;
  for (; last + 1 < argc && argv[last + 1][0] != '-'; ++last)
    argv[last] = argv[last + 1];
  static std::string flag = "--help";
  argv[last] = flag.data();
  argc = last + 1;
  argv[argc] = nullptr;
}

std::vector<const CLI::App*> commands_below(const CLI::App& command) {
  return command.get_subcommands([](const CLI::App* one) { return !one->get_group().empty(); });
}

std::vector<const CLI::Option*> options_of(const CLI::App& command) {
  std::vector<const CLI::Option*> all;
  for (const bool is_argument : {true, false})
    for (const auto* each : command.get_options())
      if (each->get_positional() == is_argument && !each->get_group().empty() &&
          each != command.get_help_ptr())
        all.push_back(each);
  if (command.get_help_ptr() != nullptr)
    all.push_back(command.get_help_ptr());
  return all;
}

std::string full_name(const CLI::App& command) {
  const auto* const parent = command.get_parent();
  return parent == nullptr ? program_name() : full_name(*parent) + ' ' + command.get_name();
}

std::string usage_of(const CLI::App& command) {
  if (!commands_below(command).empty())
    return "COMMAND ...";
  std::string flags = "[OPTIONS]";
  std::string arguments;
  for (const auto* each : options_of(command)) {
    const auto word = spelling_of(command, *each);
    if (!each->get_positional())
      flags += each->get_required() ? ' ' + each->get_name() + ' ' + value_name(*each) : "";
    else
      arguments += each->get_required() ? ' ' + word : " [" + word + ']';
  }
  return flags + arguments;
}

std::vector<std::string> examples_of(const CLI::App& command) {
  std::string lines;
  if (command.get_parent() != nullptr) {
    lines = example_lines(full_name(command).substr(program_name().size() + 1));
  } else if (!this_program().kinds.empty()) {
    lines = example_lines("node") + '\n' + example_lines("call") + "  # in a second terminal";
  } else {
    const auto all = commands_below(command);
    for (const auto* name : {"bench", "node", "demo"}) // the last one that the program has
      if (std::ranges::count(all, name, &CLI::App::get_name) > 0)
        lines = example_lines(name);
  }
  return lines.empty() ? std::vector<std::string>{} : CLI::detail::split(with_own_name(lines), '\n');
}

std::string spelling_of(const CLI::App& command, const CLI::Option& option) {
  auto value = option.get_items_expected_max() > 0 ? value_name(option) : "";
  if (!option.get_positional())
    return option.get_name(false, true) + (value.empty() ? "" : ' ' + value);
  for (const auto* other : command.get_options())
    if (other != &option && other->get_positional() && value_name(*other) == value) {
      value = option.get_name(); // FROM and TO say more than STORE and STORE
      for (char& letter : value)
        letter = std::toupper(letter, std::locale::classic());
    }
  return option.get_items_expected_max() > 1 ? value + "..." : value;
}

std::string meaning_of(const CLI::App& command, const CLI::Option& option) {
  const auto* const behind = setting_behind(command, option);
  auto text = option.get_description() + (behind != nullptr ? limits_of(*behind) : allowed_values(option)) +
              related_options("; only with ", option.get_needs(), " and ") +
              related_options("; not with ", option.get_excludes(), " or ");
  if (!option.get_envname().empty())
    text += "; can also be set with " + option.get_envname();
  if (option.get_required())
    return option.get_positional() ? text : text + " (required)";
  const auto usual = without_brackets(
    behind != nullptr ? rendered(shown_value(*behind, behind->default_value)) : option.get_default_str());
  return usual.empty() || option.get_items_expected_max() == 0 ? text : text + " (default: " + usual + ')';
}

std::string limits_of(const setting& what) {
  if (!what.choices.empty())
    return one_of_these({what.choices.begin(), what.choices.end()});
  if (what.max != ~std::uint64_t{0})
    return fmt::format("; from {} to {}", what.min, what.max);
  return what.min > 0 ? fmt::format("; at least {}", what.min) : "";
}

std::string parser_error_in_words(std::string message) {
  std::ranges::replace(message, '\n', ' ');
  const auto notation = message.rfind(" not in {");
  if (notation == std::string::npos || !message.ends_with('}'))
    return message;
  return message.substr(0, notation) + " is not " + in_words(choices_in(message.substr(notation)), " or ");
}

} // namespace troupe::cli
