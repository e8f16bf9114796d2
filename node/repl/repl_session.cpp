// SPDX-License-Identifier: BSD-3-Clause
#include "node/repl/repl_session.hpp"

#include "actors/runtime/trace/active_trace.hpp"
#include "messages/codec/typed_text.hpp"
#include "node/repl/actor_names.hpp"
#include "node/repl/node_commands.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <utility>

namespace troupe::repl {
namespace {

constexpr duration stop_looked_for_every = std::chrono::milliseconds{100};
constexpr duration last_answers_limit = std::chrono::seconds{1};
constexpr std::size_t late_max = 64; // further late commands count as failed at once

std::vector<peer_status> peers_of(node& of) {
  return ask<std::vector<peer_status>>([&](auto done) { of.peers(done); });
}

} // namespace

session::session(node& on, console& out, std::function<bool()> stopped)
  : node_(on), out_(out), stopped_(std::move(stopped)),
    commands_(node_commands(on, [&out](std::string_view line) { out.say(line); })) {
  if (on.links().peers)
    conditions_.push_back(peers_condition());
  for (const auto& one : on.services()) {
    for (const auto& command : one.parts.commands)
      add_command(commands_, command);
    conditions_.insert(conditions_.end(), one.parts.conditions.begin(), one.parts.conditions.end());
  }
}

console_condition session::peers_condition() {
  return {"peers", "peers <n>", [this](const std::string& wanted, const auto& answer) {
            std::ptrdiff_t count = 0;
            const auto* const end = wanted.data() + wanted.size();
            if (const auto [stop, failed] = std::from_chars(wanted.data(), end, count);
                failed != std::errc{} || stop != end || count < 0)
              return answer(unexpected(explained{"no number"}));
            node_.peers([answer, count](const std::vector<peer_status>& all) {
              answer(std::ranges::count_if(all, [](const auto& one) { return one.self || one.session; }) ==
                     count);
            });
          }};
}

std::vector<std::string> session::command_names() const {
  std::vector<std::string> all{"help", "quit", "wait"};
  for (const auto& each : commands_)
    all.emplace_back(each.name);
  std::ranges::sort(all);
  return all;
}

session::after session::run(std::string_view line) {
  const auto words = words_of(line);
  if (!words) {
    fail(words.error().text);
    return after::go_on;
  }
  if (words->empty())
    return after::go_on;
  const auto before = std::exchange(line_, std::string{line});
  if (line_ != before)
    drop_unconfirmed();
  const auto name = typed::lower_case(words->front());
  if (const auto* known = find_command(commands_, words->front()))
    run(*known, *words);
  else if (name == "wait")
    wait_for(line);
  else if (name != "help" && name != "quit")
    fail(fmt::format("unknown command '{}': type help for the list", shown(words->front())));
  else if (words->size() > 1)
    fail(fmt::format("help: {} expects no arguments", name));
  else if (name == "quit")
    return after::quit;
  else
    out_.say(help());
  return after::go_on;
}

void session::run(const console_command& what, const std::vector<std::string>& words) {
  auto arguments = arguments_of(what, words);
  for (std::size_t i = 0; arguments && i < std::min(arguments->size(), what.arguments.size()); ++i)
    if (what.arguments[i] == console_command::argument::peer) {
      auto who = resolve(arguments->at(i), peers_of(node_));
      if (!who)
        return fail(who.error().text);
      arguments->at(i) = std::move(*who);
    }
  if (!arguments)
    return fail(arguments.error().text);
  if (const auto warning = surplus_warning(what, words))
    out_.say(*warning);
  const auto& action = what.run_confirmed && warned_ == line_ ? what.run_confirmed : what.run;
  if (held_back(what, *arguments))
    return;
  auto answer = std::make_shared<std::promise<expected<std::string, explained>>>();
  auto waiting = answer->get_future();
  const trace_step traced{node_.links().context, std::string{what.name}};
  action(*arguments,
           [answer](expected<std::string, explained> told) { answer->set_value(std::move(told)); });
  if (waiting.wait_for(what.timeout) == std::future_status::ready)
    return show(waiting.get());
  out_.say(fmt::format("{}: no answer yet; it may still be carried out", what.name));
  if (late_.size() < late_max)
    late_.push_back(std::move(waiting));
  else
    ++failed_;
}

void session::show(const expected<std::string, explained>& answer) {
  if (!answer)
    return fail(answer.error().text);
  if (answer->empty())
    return;
  answered_ = true;
  out_.say(*answer);
}

void session::drop_unconfirmed() {
  if (!std::exchange(warned_, {}).empty())
    ++failed_;
}

void session::finish() {
  const auto deadline = std::chrono::steady_clock::now() + (stopped_() ? duration{} : last_answers_limit);
  for (auto& late : std::exchange(late_, {}))
    try {
      if (late.wait_until(deadline) == std::future_status::ready)
        show(late.get());
      else
        ++failed_;
    } catch (const std::future_error&) { // its service has dropped the command
      ++failed_;
    }
  drop_unconfirmed();
}

bool session::held_back(const console_command& what, const std::vector<std::string>& arguments) {
  if (!what.confirm || std::exchange(warned_, {}) == line_)
    return false;
  const auto why = ask<std::optional<std::string>>([&](auto done) { what.confirm(arguments, done); });
  if (!why)
    return false;
  warned_ = line_;
  out_.say(fmt::format("{}: {}; repeat the command to do it all the same", line_, *why));
  return true;
}

void session::wait_for(std::string_view line) {
  const auto order = wait_in(line);
  auto which =
    order ? std::ranges::find(conditions_, order->condition, &console_condition::name) : conditions_.end();
  if (order && which == conditions_.end())
    which = std::ranges::find(conditions_, typed::lower_case(order->condition), &console_condition::name);
  bool malformed = which == conditions_.end();
  const auto holds = [&] {
    const auto now = ask<expected<bool, explained>>([&](auto done) { which->holds(order->argument, done); });
    malformed = !now;
    return !now || *now;
  };
  bool met = false;
  if (!malformed) {
    const auto until = std::chrono::steady_clock::now() + order->limit;
    duration left = order->limit;
    do {
      met = stopped_() || node_.wait_until(holds, std::min(left, stop_looked_for_every));
      left = until - std::chrono::steady_clock::now();
    } while (!met && left > duration{});
    if (!met)
      fail(fmt::format("wait {} {}: not so within {} s", order->condition, order->argument,
                       order->limit.count()));
  }
  if (!malformed)
    return;
  std::string usage = "help:";
  for (const auto& each : conditions_)
    usage += fmt::format("{}wait {} [seconds]", usage.ends_with(':') ? " " : " | ", each.usage);
  fail(conditions_.empty() ? "wait: this program has nothing to wait for" : usage);
}

std::string session::help() const {
  std::string text;
  const auto add = [&](std::string_view name, std::string_view meaning) {
    text += fmt::format("{:<14}{}\n", name, meaning);
  };
  add("help", "print this list");
  add("quit", "stop this node");
  for (const auto& each : commands_)
    add(each.name, each.help);
  std::string waits;
  for (const auto& each : conditions_)
    waits += (waits.empty() ? "" : " | ") + std::string{each.usage};
  if (!waits.empty())
    add("wait", waits + ", then seconds (default 10)");
  text.pop_back();
  return text;
}

void session::fail(std::string_view line) {
  ++failed_;
  out_.say(line);
}

} // namespace troupe::repl
