// SPDX-License-Identifier: BSD-3-Clause
#include "node/repl/repl_command.hpp"

#include "messages/codec/typed_text.hpp"
#include "node/repl/line_source.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>

namespace troupe::repl {
namespace {

constexpr std::string_view blanks = " \t\r";
constexpr std::uint64_t wait_max_s = 86'400;

std::vector<std::string> split(std::string_view line) {
  std::vector<std::string> words;
  for (;;) {
    line.remove_prefix(std::min(line.find_first_not_of(blanks), line.size()));
    if (line.empty())
      return words;
    const auto end = std::min(line.find_first_of(blanks), line.size());
    words.emplace_back(line.substr(0, end));
    line.remove_prefix(end);
  }
}

} // namespace

expected<std::vector<std::string>, explained> words_of(std::string_view line) {
  if (line.size() > line_source::line_size_max)
    return unexpected(explained{
      fmt::format("a line is longer than {} bytes: nothing of it was run", line_source::line_size_max)});
  if (typed::is_wide(line))
    return unexpected(explained{"a line seems to be UTF-16 or UTF-32: nothing of it was run (send UTF-8)"});
  auto words = split(typed::trimmed(line));
  if (!words.empty() && words.front().starts_with('#'))
    words.clear();
  return words;
}

const console_command* find_command(const std::vector<console_command>& commands, std::string_view name) {
  auto found = std::ranges::find(commands, name, &console_command::name);
  if (found == commands.end())
    found = std::ranges::find(commands, typed::lower_case(name), &console_command::name);
  return found == commands.end() ? nullptr : &*found;
}

std::optional<std::string> surplus_warning(const console_command& command,
                                           const std::vector<std::string>& words) {
  const auto first_surplus = command.arguments.size() + 1;
  const bool takes_rest = std::ranges::count(command.arguments, console_command::argument::rest) > 0;
  if (!command.ignores_more || takes_rest || words.size() <= first_surplus)
    return std::nullopt;
  return fmt::format("[REPL] too many arguments: {} runs without '{}'{}", command.name,
                     shown(words[first_surplus]), words.size() > first_surplus + 1 ? " and the rest" : "");
}

expected<std::vector<std::string>, explained> arguments_of(const console_command& what,
                                                           const std::vector<std::string>& words) {
  std::vector<std::string> given{words.begin() + 1, words.end()};
  if (what.takes_id && !given.empty() && given.back().starts_with(console_command::id_flag)) {
    auto others = arguments_of(what, {words.begin(), words.end() - 1});
    if (given.back() == console_command::id_flag || (others && others->size() > what.arguments.size()))
      return unexpected(explained{"[REPL] give one id, as in --id=invoice-17"});
    if (others)
      others->push_back(given.back());
    return others;
  }
  const auto count = what.arguments.size();
  if (count > 0 && what.arguments.back() == console_command::argument::rest)
    while (given.size() > count) {
      given[count - 1] += " " + given[count];
      given.erase(given.begin() + static_cast<std::ptrdiff_t>(count));
    }
  if (given.size() < what.arguments_min || (given.size() > what.arguments.size() && !what.ignores_more))
    return unexpected(explained{std::string{what.usage}});
  given.resize(std::min(given.size(), what.arguments.size()));
  for (std::size_t i = 0; i < given.size(); ++i)
    if (what.arguments[i] == console_command::argument::number && !typed::parse_number(given[i]))
      return unexpected(explained{fmt::format("[REPL] bad arg: '{}'", shown(given[i]))});
  return given;
}

std::optional<wait_order> wait_in(std::string_view line) {
  line = typed::trimmed(line);
  const auto brace = line.find('{');
  auto words = split(line.substr(0, brace));
  std::string argument;
  if (brace != std::string_view::npos) {
    const auto close = line.find('}', brace);
    if (close == std::string_view::npos || words.size() != 2)
      return std::nullopt;
    words.emplace_back(line.substr(brace, close + 1 - brace));
    for (auto& after : split(line.substr(close + 1)))
      words.push_back(std::move(after));
  }
  if (words.size() != 3 && words.size() != 4)
    return std::nullopt;
  wait_order made{words[1], words[2]};
  if (words.size() == 4) {
    const auto seconds = typed::parse_number(words[3]);
    if (!seconds || *seconds > wait_max_s)
      return std::nullopt;
    made.limit = std::chrono::seconds{*seconds};
  }
  return made;
}

std::string shown(std::string_view word) {
  constexpr std::size_t shown_max = 64;
  std::string text{word.substr(0, shown_max)};
  for (char& letter : text)
    if (std::isprint(static_cast<unsigned char>(letter)) == 0)
      letter = '?';
  return word.size() > shown_max ? text + "..." : text;
}

void add_command(std::vector<console_command>& all, console_command added) {
  const auto known = std::ranges::find(all, added.name, &console_command::name);
  if (added.name != "health" || known == all.end())
    return all.push_back(std::move(added));
  added.run = [first = added.run, second = known->run](const auto& words, const console_answer& done) {
    first(words, [=](const expected<std::string, explained>& head) {
      if (!head)
        return done(head);
      second(words, [=](const expected<std::string, explained>& rest) {
        done(rest.map([&](const std::string& lines) {
          return lines.empty() || head->empty()     ? *head + lines
                 : lines.starts_with("not healthy") ? lines + "\nthe network: " + *head
                                                    : *head + '\n' + lines;
        }));
      });
    });
  };
  *known = std::move(added);
}

} // namespace troupe::repl
