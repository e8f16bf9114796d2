// SPDX-License-Identifier: BSD-3-Clause
#include "tools/cli/flag_values.hpp"

#include "actors/store/text_file.hpp"
#include "messages/codec/content_id.hpp"
#include "messages/codec/typed_text.hpp"
#include "tools/cli/node_api.hpp"

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <map>

namespace troupe::cli {
namespace {

using flag_value = expected<std::string, explained>;
using flag_reader = flag_value (*)(const std::string&);

/// CLI11 would take 010 for 8, and -1 or a number that is too large for the largest one.
flag_value read_number(const std::string& text) {
  if (const auto number = typed::parse_number(text))
    return std::to_string(*number);
  const auto word = typed::trimmed(text);
  if (typed::lower_case(word).starts_with("0x"))
    return std::string{word}; // CLI11 reads it
  if (word.starts_with('-'))
    return unexpected(explained{"cannot be negative"});
  return unexpected(explained{fmt::format("'{}' is not a whole number below 2^64", word)});
}

/// A shell does not expand the ~ in --flag=~/path, so this does. A name like "~$report.docx" is left alone.
flag_value read_path(const std::string& text) {
  const bool may_be_home = text.starts_with('~') || text.starts_with('$');
  return may_be_home ? store::expand_path(text).value_or(text) : text;
}

flag_value read_file_address(const std::string& text) {
  const auto start = text.substr(0, text.find('/'));
  const auto path = text.substr(start.size()); // names keep their blanks and capitals
  if (const auto feed = typed::lower_case(typed::trimmed(start)); feed.starts_with("feed:"))
    return feed + path;
  const auto address = typed::canonical_id(start);
  const auto id = blocks::parse_content_id(address);
  return (id ? id->text() : address) + path;
}

flag_value read_id(const std::string& text) {
  return typed::canonical_id(text);
}

flag_value read_host_port(const std::string& text) {
  return typed::canonical_host_port(text);
}

flag_value read_word(const std::string& text) {
  return std::string{typed::trimmed(text)};
}

flag_value read_choice(const std::string& text) {
  return typed::lower_case(typed::trimmed(text));
}

/// `type_name` is the placeholder, followed by what CLI11 tells about the checks: "MODE:{auto,manual}".
flag_reader reader_for(const std::string& type_name) {
  static const std::map<std::string, flag_reader> readers{
    {"N", read_number},       {"A", read_number},
    {"B", read_number},       {"BYTES", read_number},
    {"UINT", read_number},    {"INT", read_number},
    {"FILE", read_path},      {"FILE.toml", read_path},
    {"OUT.toml", read_path},  {"DIR", read_path},
    {"DATA_DIR", read_path},  {"RESULT_DIR|FILE.toml", read_path},
    {"ID", read_id},          {"ADDRESS", read_file_address},
    {"HOST", read_host_port}, {"TOKEN", read_word},
    {"IP", read_word},        {"WORKER", read_word},
    {"NODE", read_word},      {"A..B", read_word}};
  const auto found = readers.find(type_name.substr(0, type_name.find(':')));
  if (found != readers.end())
    return found->second;
  return type_name.find(":{") == std::string::npos ? nullptr : read_choice;
}

std::string token_in_file(const std::string& path) {
  constexpr std::size_t token_file_max = 32'768; // A node takes no longer header.
  const auto text = store::read_text_file(path, token_file_max);
  if (!text)
    throw CLI::ValidationError{"--token-file", path + " " + text.error().text};
  const auto token = typed::trimmed(*text);
  // A second line would become a header of its own.
  if (token.empty() || token.find_first_of("\r\n") != std::string_view::npos)
    throw CLI::ValidationError{"--token-file", path + " must have one line, with the token"};
  return std::string{token};
}

} // namespace

void accept_typed_values(CLI::App& command) {
  for (auto* option : command.get_options()) {
    const auto read = reader_for(option->get_type_name());
    if (!read)
      continue;
    const auto convert = [read](std::string& text) {
      auto value = read(text);
      if (!value)
        return value.error().text;
      text = *std::move(value);
      return std::string{};
    };
    option->transform(CLI::Validator{convert, ""}); // runs before the option's own checks
  }
  for (auto* subcommand : command.get_subcommands([](CLI::App*) { return true; }))
    accept_typed_values(*subcommand);
}

void add_api_options(CLI::App& command, api_options& to) {
  command
    .add_option("--api", to.api,
                "the node's HTTP API; auto: the cluster that is up in ./cluster, or else 127.0.0.1:4080")
    ->type_name("URL|HOST:PORT")
    ->envname("TROUPE_NODE_API")
    ->capture_default_str();
  add_access_options(command, to);
}

void add_access_options(CLI::App& command, api_options& to) {
  command.add_option("--token", to.token, "one of the API's tokens")
    ->type_name("TOKEN")
    ->envname("TROUPE_NODE_API_TOKEN");
  const auto read_token = [&command, &to](const std::string& path) {
    // CLI11 gives a variable to all commands, so a missing file would stop `node`, too.
    if (!command.parsed())
      return;
    const auto is_typed = [&](const char* flag) {
      return std::ranges::count(command.parse_order(), command.get_option(flag)) > 0;
    };
    if (is_typed("--token-file") || !is_typed("--token")) // A variable must not override a flag.
      to.token = token_in_file(path);
  };
  command.add_option_function<std::string>("--token-file", read_token, "read the token from this file")
    ->type_name("FILE")
    ->envname("TROUPE_TOKEN_FILE");
  command.add_option("--ca-file", to.ca_file, "for https, trust only the authorities in this PEM file")
    ->type_name("FILE")
    ->envname(ca_file_variable);
}

std::string refuse_path(const std::string& value) {
  if (value.empty())
    return "is empty (is a shell variable unset?)";
  return value.find('/') == std::string::npos ? std::string{} : "cannot have a /";
}

} // namespace troupe::cli
