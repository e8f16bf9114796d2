// SPDX-License-Identifier: BSD-3-Clause
// The console commands for a group's members. Reference: docs/reference/console.md.
#include "actors/agreement/console_interface.hpp"
#include "actors/agreement/group/approval_rules.hpp"
#include "actors/agreement/group/quorum_warning.hpp"
#include "messages/codec/peer_id_text.hpp"
#include "messages/codec/typed_text.hpp"

#include <fmt/ranges.h>

#include <algorithm>

namespace troupe::agreement {
namespace {

using words = std::vector<std::string>;
using argument = console_command::argument;
using outcome = group::outcome;

constexpr std::chrono::seconds list_limit{5};

/// The console has already checked the word.
peer_id peer_of(const std::string& word) {
  return *parse_peer_id(word);
}

/// Calls `then` with the peers that this node can reach: itself, and those in session with it.
void with_reachable(const service_links& links, const std::string& lane,
                    std::function<void(std::set<peer_id>)> then) {
  request_from<peer::peer_list>(
    links.caller, links.peers, list_limit, peer::list_peers{},
    [self = links.self, lane, then](const peer::peer_list& known) {
      // A node of another data type has sessions, too, but no vote. Before identify it is not known.
      const auto votes = [&](const peer::peer_entry& one) {
        return !one.identity || std::ranges::count(one.identity->protocols, lane) > 0;
      };
      std::set<peer_id> all{self};
      for (const auto& one : known)
        if (one.in_session && votes(one))
          all.insert(one.peer);
      then(std::move(all));
    },
    [self = links.self, then](const std::string&) { then({self}); });
}

std::set<peer_id> signing(std::set<peer_id> reachable, const membership::view& now) {
  std::erase_if(reachable,
                [&](const peer_id& one) { return now.retired.contains(one) || now.silent.contains(one); });
  return reachable;
}

/// The request to a peer that is away waits for its next session, so nothing is fetched yet.
void catch_up(const service_links& links, const group& of, const std::string& lane, const peer_id& from,
              const group::answer<outcome>& done) {
  of.catch_up(from, [=](const outcome& how) {
    if (!how)
      return done(how);
    with_reachable(links, lane, [=](const std::set<peer_id>& reachable) {
      if (reachable.contains(from))
        return done({});
      done(unexpected(explained{short_name(from) + " is not connected, or runs another --type"}));
    });
  });
}

std::string request_line(const membership::reconfig& asked, const membership::view& now) {
  const auto& given = now.requests.at(asked);
  const bool joins = asked.kind == membership::change_kind::join;
  std::vector<std::string> members;
  for (const auto& one : given)
    members.push_back(short_name(one.member));
  const auto missing = membership::approvals_missing(asked, now);
  const auto state = missing > 0 ? fmt::format("{} more must type this command", missing)
                     : joins
                       ? "it happens as soon as a quorum and the joiner are connected, and the group has room"
                       : "it happens as soon as a quorum is connected, and the rest would be one";
  return fmt::format("{} ({}): approved by {}; {}", membership::command_for(asked), short_name(asked.who),
                     fmt::join(members, ", "), state);
}

console_command requests_command(const group& of) {
  console_command made{"requests", "help: requests expects no arguments",
                       "list the joins and leaves that wait for approval"};
  made.run = [of](const words&, const console_answer& done) {
    of.view([done](const membership::view_ptr& now) {
      if (!now)
        return done(unexpected(explained{"requests: agreement does not answer"}));
      std::vector<std::string> lines;
      for (const auto& [asked, given] : now->requests)
        lines.push_back(request_line(asked, *now));
      if (lines.empty())
        lines.emplace_back(now->needs_approval ? "no open requests"
                                               : "changes of this group need no approval");
      done(fmt::format("{}", fmt::join(lines, "\n")));
    });
  };
  return made;
}

console_command group_command(const group& of) {
  console_command made{"group",
                       "help: group | group next",
                       "print the file of this group; next: of a new one that begins with today's value",
                       {argument::text}};
  made.run = [of, usage = made.usage](const words& given, const console_answer& done) {
    const auto print = [done](const expected<std::string, explained>& text) {
      text ? done(text->substr(0, text->size() - 1))
           : done(unexpected(explained{"group: " + text.error().text}));
    };
    if (given.empty())
      return of.file(print);
    typed::lower_case(given.front()) == "next" ? of.next_file(print)
                                               : done(unexpected(explained{std::string{usage}}));
  };
  return made;
}

console_command health_command(const service_links& links, const group& of, const std::string& lane,
                               const std::vector<std::string>& risks) {
  console_command made{"health", "help: health expects no arguments",
                       "say if the group cannot decide, or if one member can harm it"};
  made.run = [=](const words&, const console_answer& done) {
    with_reachable(links, lane, [=](const std::set<peer_id>& reachable) {
      of.view([=](const membership::view_ptr& now) {
        auto lines = risks;
        if (!now)
          lines.insert(lines.begin(), "not healthy: agreement does not answer");
        else if (const auto line = standing_line(*now, links.self, signing(reachable, *now)))
          lines.insert(lines.begin(), *line);
        done(fmt::format("{}", fmt::join(lines, "\n")));
      });
    });
  };
  return made;
}

/// After a command has succeeded, says whether its change still lacks approvals.
console_answer with_missing_approvals(const group& of, const membership::reconfig& asked,
                                      console_answer done) {
  return [=](const expected<std::string, explained>& how) {
    if (!how)
      return done(how);
    of.view([=](const membership::view_ptr& now) {
      done(now && membership::approvals_missing(asked, *now) > 0 ? request_line(asked, *now) : "");
    });
  };
}

void warn_of(const membership::reconfig& what, bool is_forced, const service_links& links, const group& of,
             const std::string& lane, const group::answer<std::optional<std::string>>& answer) {
  with_reachable(links, lane, [=](const std::set<peer_id>& connected) {
    of.view([=](const membership::view_ptr& now) {
      if (!now)
        return answer(std::nullopt);
      const auto reachable = signing(connected, *now);
      answer(is_forced ? quorum_warning(now->voters(), reachable, what.who,
                                        what.kind == membership::change_kind::join)
                       : vote_warning(*now, reachable, what));
    });
  });
}

using change = void (group::*)(const peer_id&, group::answer<outcome>) const;

struct member_command {
  std::string_view name;
  std::string_view router; ///< The command's name in trace lines.
  std::string_view usage;
  std::string_view meaning;
  bool comes;
  change what;
  std::function<std::string(const peer_id&)> doing;
};

console_command of_members(const member_command& known, const service_links& links, const group& of,
                           const std::string& lane) {
  console_command made;
  made.name = known.name;
  made.usage = known.usage;
  made.help = std::string{known.meaning};
  made.arguments = {argument::peer};
  made.arguments_min = 1;
  const auto kind = known.comes ? membership::change_kind::join : membership::change_kind::leave;
  const auto run = [=](const group& asked, const words& given, const console_answer& done) {
    const auto who = peer_of(given.front());
    links.context.line(log_level::trace,
                       fmt::format("[P2P] router cmd {}(\"{}\")", known.router, short_name(who)));
    (asked.*known.what)(who, told(with_missing_approvals(of, {kind, who}, done), known.doing(who)));
  };
  made.run = std::bind_front(run, of);
  made.run_confirmed = std::bind_front(run, of.confirmed());
  made.confirm = [=](const words& given, const auto& answer) {
    warn_of({kind, peer_of(given.front())}, known.name.ends_with("trust"), links, of, lane, answer);
  };
  return made;
}

console_command replace_command(const service_links& links, const group& of, const std::string& lane) {
  console_command made{"replace",
                       "help: replace <old id> <new id> | replace me <new id>",
                       "approve that the second <id> takes the place and the account of the first",
                       {argument::peer, argument::peer},
                       2};
  const auto change_in = [](const words& given) {
    return membership::reconfig{membership::change_kind::join, peer_of(given[1]), peer_of(given[0])};
  };
  const auto run = [=](const group& asked, const words& given, const console_answer& done) {
    const auto what = change_in(given);
    asked.replace(
      what.replaces, what.who,
      told(with_missing_approvals(of, what, done), "[CLI] Failed to replace " + short_name(what.replaces)));
  };
  made.run = std::bind_front(run, of);
  made.run_confirmed = std::bind_front(run, of.confirmed());
  made.confirm = [=](const words& given, const auto& answer) {
    warn_of(change_in(given), false, links, of, lane, answer);
  };
  return made;
}

std::vector<member_command> member_commands() {
  const auto always = [](std::string text) { return [text](const peer_id&) { return text; }; };
  const auto naming = [](std::string text) {
    return [text](const peer_id& who) { return text + short_name(who); };
  };
  return {{"trust", "Trust", "help: trust id:8sdkgalsd | trust me",
           "count <id> as a voter, on this node only", true, &group::trust, always("[CLI] Failed to trust")},
          {"untrust", "Untrust", "help: untrust id:8f4e", "stop counting <id> as a voter, on this node only",
           false, &group::untrust, always("[CLI] Failed to untrust")},
          {"join", "RequestJoin", "help: join expects one argument: id:8f4e | me",
           "propose or approve that <id> joins the voting group", true, &group::join,
           naming("[CLI] Failed to request join for ")},
          {"leave", "RequestLeave", "help: leave expects one argument: id:8f4e | me",
           "propose or approve that <id> leaves the voting group", false, &group::leave,
           naming("[CLI] Failed to request leave for ")}};
}

} // namespace

std::vector<console_command> member_console_commands(const service_links& links, const group& of,
                                                     const std::string& lane,
                                                     const std::vector<std::string>& risks) {
  std::vector<console_command> all;
  for (const auto& known : member_commands())
    all.push_back(of_members(known, links, of, lane));
  all.push_back(replace_command(links, of, lane));
  all.push_back(requests_command(of));
  all.push_back(group_command(of));
  all.push_back(health_command(links, of, lane, risks));
  all.push_back({"anti_entropy",
                 "help: anti_entropy expects one argument: id:8f4e | me",
                 "fetch what <id> has and this node lacks",
                 {argument::peer},
                 1,
                 false,
                 [=](const words& given, const console_answer& done) {
                   const auto who = peer_of(given.front());
                   links.context.line(log_level::trace,
                                      fmt::format("[P2P] router cmd AntiEntropy(\"{}\")", short_name(who)));
                   catch_up(links, of, lane, who, told(done, "[CLI] Failed initiating anti-entropy"));
                 }});
  return all;
}

} // namespace troupe::agreement
