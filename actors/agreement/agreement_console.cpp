// SPDX-License-Identifier: BSD-3-Clause
// The console commands for a group's value. Reference: docs/reference/console.md.
#include "actors/agreement/console_interface.hpp"
#include "actors/agreement/group/quorum_warning.hpp"
#include "actors/durable/http/call_headers.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

namespace troupe::agreement {
namespace {

using words = std::vector<std::string>;
using argument = console_command::argument;
using outcome = group::outcome;

// Without a quorum, the operation happens later.
constexpr duration operation_patience = std::chrono::seconds{1};

/// A command or question of one data type.
struct type_command {
  std::string_view name;
  std::string_view type;
  std::string_view usage;
  std::string_view meaning;
  bool asks;
  std::vector<argument> arguments;
  std::size_t least;
};

const std::vector<type_command>& type_commands() {
  static const std::vector<type_command> all{
    {"add", "orswot", "help: add <v>", "add the number <v> to the set", false, {argument::number}, 1},
    {"remove",
     "orswot",
     "help: remove <v>",
     "remove the number <v> from the set",
     false,
     {argument::number},
     1},
    {"read", "orswot", "", "print the set", true, {}, 0},
    {"set", "register", "help: set <value>", "set the value", false, {argument::text}, 1},
    {"get", "register", "help: get expects no arguments", "print the value", true, {}, 0},
    {"open",
     "at2",
     "help: open <balance>",
     "open this node's account with a balance",
     false,
     {argument::number},
     1},
    {"transfer",
     "at2",
     "help: transfer id:8f4e <amount>",
     "transfer from this node's account to that of <id>",
     false,
     {argument::peer, argument::number},
     2},
    {"balance",
     "at2",
     "help: balance | balance id:8f4e | balance me",
     "print all balances, or that of <id>",
     true,
     {argument::peer},
     0},
    {"move",
     "tree",
     "help: move <child> <parent> [<meta>]",
     "put <child> below <parent>, with a word beside it",
     false,
     {argument::text, argument::text, argument::text},
     2},
    {"show", "tree", "help: show expects no arguments", "print the tree", true, {}, 0},
  };
  return all;
}

console_command of_type(const type_command& known, const group& of) {
  console_command made;
  made.name = known.name;
  made.usage = known.usage;
  made.help = known.type == default_data_type ? std::string{known.meaning}
                                              : fmt::format("{} (--type {})", known.meaning, known.type);
  made.arguments = known.arguments;
  made.arguments_min = known.least;
  made.ignores_more = known.usage.empty();
  made.timeout = operation_patience;
  made.takes_id = !known.asks;
  made.run = [of, &known](const words& given, const console_answer& done) {
    if (known.type != of.type())
      return done(
        unexpected(explained{fmt::format("[REPL] {} is a command of --type {}, and this node runs --type {}",
                                         known.name, known.type, of.type())}));
    command what{std::string{known.name}, given};
    if (!known.asks && !given.empty() && given.back().starts_with(console_command::id_flag)) {
      const auto id = durable::idempotency_key_in(given.back().substr(console_command::id_flag.size()));
      if (!id)
        return done(id);
      what.id = *id;
      what.arguments.pop_back();
    }
    if (!known.asks)
      return of.execute(std::move(what), told(done, "[CLI] Error executing datatype op"),
                        brb::answer_when::delivered);
    of.ask(std::move(what), [done](const expected<std::string, explained>& answer) {
      done(answer.map_error([](const explained& why) { return explained{"[CLI] " + why.text}; }));
    });
  };
  return made;
}

console_command operation_command(const group& of) {
  console_command made{"operation", "help: operation <name>",
                       "say what has become of the operation that ended with --id=<name>", {argument::text}, 1};
  made.run = [of](const words& given, const console_answer& done) {
    const auto id = durable::idempotency_key_in(given.front());
    if (!id)
      return done(id);
    of.status_of(*id, [done](const expected<brb::operation_status, explained>& status) {
      status ? done(std::string{name(*status)}) : done(unexpected(explained{"operation: " + status.error().text}));
    });
  };
  return made;
}

/// Parses `{1, 3}`.
std::optional<std::set<std::uint64_t>> set_in(std::string_view text) {
  if (!text.starts_with('{') || !text.ends_with('}'))
    return std::nullopt;
  text = text.substr(1, text.size() - 2);
  std::set<std::uint64_t> elements;
  while (true) {
    text.remove_prefix(std::min(text.find_first_not_of(" ,\t"), text.size()));
    if (text.empty())
      return elements;
    std::uint64_t number = 0;
    const auto [end, failed] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (failed != std::errc{})
      return std::nullopt;
    elements.insert(number);
    text.remove_prefix(static_cast<std::size_t>(end - text.data()));
    if (!text.empty() && text.find_first_of(" ,\t") != 0)
      return std::nullopt;
  }
}

} // namespace

group::answer<outcome> told(console_answer done, std::string doing) {
  return [done = std::move(done), doing = std::move(doing)](const outcome& how) {
    if (how)
      return done(std::string{});
    auto why = how.error().text;
    if (why == name(membership::membership_errc::join_without_consent))
      why += no_consent_text;
    if (why == name(membership::membership_errc::too_late_to_trust))
      why += too_late_to_trust_text;
    if (why == name(brb::brb_errc::ids_lost))
      why += " (type health for the cause)";
    done(unexpected(explained{doing + ": " + why}));
  };
}

std::vector<console_command> console_commands(const service_links& links, const group& of,
                                              const std::string& lane, const std::vector<std::string>& risks) {
  std::vector<console_command> all;
  for (const auto& known : type_commands())
    all.push_back(of_type(known, of));
  all.push_back(operation_command(of));
  all.push_back({"forget_ids", "help: forget_ids expects no arguments",
                 "take new ids although earlier ones are lost, whose repeats then happen again", {}, 0, false,
                 [of](const words&, const console_answer& done) { of.forget_ids(told(done, "forget_ids")); }});
  all.append_range(member_console_commands(links, of, lane, risks));
  const auto trace = [context = links.context](const std::string& line) {
    context.line(log_level::trace, "[P2P] router cmd " + line);
  };
  all.push_back({"retry",
                 "",
                 "send again what has not been acknowledged",
                 {},
                 0,
                 true,
                 [=](const words&, const console_answer& done) {
                   trace("Retry");
                   of.retry(told(done, "[CLI] Failed to retry"));
                 }});
  all.push_back(
    {"dbg", "", "print the state of agreement", {}, 0, true, [=](const words&, const console_answer& done) {
       of.view([=](const membership::view_ptr& answered) { // dump() would give an error as its text
         if (!answered)
           return done(unexpected(explained{"dbg: agreement does not answer"}));
         of.dump([done](const std::string& text) { done(text); });
       });
     }});
  return all;
}

std::vector<console_condition> console_conditions(const group& of) {
  return {{"voting", "voting <n>",
           [of](const std::string& wanted, const auto& answer) {
             std::uint64_t count = 0;
             const auto* const end = wanted.data() + wanted.size();
             if (const auto [stop, failed] = std::from_chars(wanted.data(), end, count);
                 failed != std::errc{} || stop != end)
               return answer(unexpected(explained{"no number"}));
             of.view([answer, count](const membership::view_ptr& now) {
               answer((now ? now->voters().size() : 0) == count);
             });
           }},
          {"read", "read {1, 3}", [of](const std::string& wanted, const auto& answer) {
             const auto elements = set_in(wanted);
             if (!elements)
               return answer(unexpected(explained{"no set"}));
             of.read([answer, elements](const auto& now) { answer(now && *now == *elements); });
           }}};
}

} // namespace troupe::agreement
