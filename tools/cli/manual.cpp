// SPDX-License-Identifier: BSD-3-Clause
#include "tools/cli/manual.hpp"

#include "node/config/settings.hpp"
#include "tools/cli/completion.hpp"

#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <string_view>

namespace troupe::cli {
namespace {

/// As roff shows it unchanged, also at the beginning of a line.
std::string plain(std::string_view text) {
  std::string all = text.starts_with('.') ? "\\&" : "";
  for (const char letter : text)
    if (letter == '\\')
      all += "\\e";
    else if (letter == '-') // otherwise a hyphen, which cannot be copied into a shell
      all += "\\-";
    else if (letter == '\'')
      all += "\\(aq";
    else if (letter == '~')
      all += "\\(ti";
    else
      all += letter;
  return all;
}

std::string bold(std::string_view text) {
  return "\\fB" + plain(text) + "\\fR";
}

std::string item(const std::string& name, std::string_view meaning) {
  return fmt::format(".TP\n{}\n{}\n", name, plain(meaning));
}

/// The name of the value. CLI11 appends its choices or limits: `N:INT in [1 - 25]`.
std::string placeholder(const CLI::Option& of) {
  const auto type = of.get_type_name();
  const auto limits = std::min(type.find('{'), type.find(" in ["));
  return type.substr(0, limits == std::string::npos ? limits : type.rfind(':', limits));
}

std::vector<const CLI::App*> shown_below(const CLI::App& command) {
  return command.get_subcommands([](const CLI::App* one) { return !one->get_group().empty(); });
}

std::vector<const CLI::Option*> arguments_of(const CLI::App& command) {
  return command.get_options([](const CLI::Option* one) { return one->get_positional(); });
}

std::string usage(const std::string& name, const CLI::App& command) {
  auto text = bold(name);
  if (!shown_below(command).empty())
    return text + " \\fICOMMAND\\fR";
  text += " [\\fIOPTIONS\\fR]";
  for (const auto* one : arguments_of(command)) {
    auto word = "\\fI" + plain(placeholder(*one)) + "\\fR";
    if (one->get_items_expected_max() > 1)
      word += "...";
    text += one->get_required() ? " " + word : " [" + word + "]";
  }
  return text;
}

std::string meaning(const CLI::Option& of) {
  auto text = of.get_description();
  if (const auto choices = choices_in(of.get_type_name()); !choices.empty())
    text += fmt::format("; one of {}", fmt::join(choices, ", "));
  if (!of.get_default_str().empty())
    text += fmt::format(" (default: {})", of.get_default_str());
  return text;
}

/// The arguments and flags of a command.
std::string options(const CLI::App& command) {
  std::string text;
  for (const auto* one : arguments_of(command))
    text += item("\\fI" + plain(placeholder(*one)) + "\\fR", meaning(*one));
  const auto* const help = command.get_parent() ? command.get_help_ptr() : nullptr; // explained once
  const auto flags = command.get_options([help](const CLI::Option* one) {
    return !one->get_positional() && !one->get_group().empty() && one != help;
  });
  for (const auto* one : flags) {
    std::string names;
    for (const auto& name : one->get_snames())
      names += bold("-" + name) + ", ";
    for (const auto& name : one->get_lnames())
      names += bold("--" + name);
    if (one->get_items_expected_max() > 0)
      names += " \\fI" + plain(placeholder(*one)) + "\\fR";
    text += item(names, meaning(*one));
  }
  return text;
}

std::string settings_section() {
  std::string text = ".SH SETTINGS\n"
                     "They can come from flags, variables such as\n" +
                     bold("TROUPE_NODE_LOG") + ",\nor a TOML file, where\n" + bold("node.log") +
                     "\nis the key \\fBlog\\fR in the section \\fB[node]\\fR.\n"
                     "The service reads \\fI/etc/troupe/troupe.toml\\fR.\n";
  for (const auto& each : settings())
    text += item(bold(each.key),
                 fmt::format("{} (default: {})", each.what.help, rendered(each.what.default_value)));
  return text;
}

std::string head(const std::string& name, const CLI::App& command, const std::string& version) {
  auto about = command.get_description();
  if (about.starts_with(name + ": "))
    about.erase(0, name.size() + 2);
  auto page = name;
  std::ranges::replace(page, ' ', '-');
  return fmt::format(".TH {} 1 \"\" \"{}\"\n.SH NAME\n{} \\- {}\n.SH SYNOPSIS\n{}\n", plain(page), version,
                     plain(page), plain(about), usage(name, command));
}

std::string page_of(const CLI::App& command, const std::string& version) {
  const auto name = "troupe " + command.get_name();
  auto text = head(name, command, version);
  const auto below = shown_below(command);
  if (below.empty())
    text += ".SH OPTIONS\n" + options(command);
  else
    text += ".SH COMMANDS\n";
  for (const auto* one : below)
    text += fmt::format(".SS {}\n{}\n{}", usage(name + " " + one->get_name(), *one),
                        plain(one->get_description()), options(*one));
  if (command.get_name() == "node")
    text += settings_section();
  return text + ".SH SEE ALSO\n" + bold("troupe") + "(1)\n";
}

} // namespace

std::vector<manual_page> manual_pages(const CLI::App& app, const std::string& version) {
  auto text = head("troupe", app, version) + ".SH COMMANDS\n";
  std::vector<manual_page> all;
  for (const auto* one : shown_below(app)) {
    const auto page = "troupe-" + one->get_name();
    text += item(bold(page) + "(1)", one->get_description());
    all.push_back({page + ".1", page_of(*one, version)});
  }
  text += ".SH OPTIONS\n" + options(app) + ".SH EXIT STATUS\n";
  for (const auto& [code, what] : {std::pair{"0", "success"}, std::pair{"1", "it has failed"},
                                   std::pair{"2", "the command line or the settings are wrong"},
                                   std::pair{"3", "a part of it has failed"}})
    text += item(code, what);
  all.push_back({"troupe.1", text});
  return all;
}

} // namespace troupe::cli
