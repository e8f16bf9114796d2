// SPDX-License-Identifier: BSD-3-Clause
// The commands of `durable` with which an operator ends or holds up work: `delete`, `pause`, `resume`, `work`
// and `dead`.
#include "tools/cli/durable_requests.hpp"

#include "messages/codec/utf8.hpp"
#include "tools/cli/commands.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <iostream>

namespace troupe::cli {
namespace {

int change_pause(const std::string& command, const durable_options& options, bool is_paused) {
  if (!options.data.empty())
    return run_stored_pause(command, options, is_paused);
  std::vector<std::string> segments{"_paused", options.kind};
  if (!options.key.empty())
    segments.push_back(options.key);
  const auto answer = ask_durable(options, {is_paused ? "PUT" : "DELETE", ""}, segments);
  return print_answer(command, answer, options.json, [&](const boost::json::object& changed) {
    if (changed.contains("was_paused"))
      complain(fmt::format("{}: {} {} was not paused", command, options.kind, printable(options.key)));
  });
}

/// Says where a piece of work stands, as in "is due in 2.0 s".
std::string work_state_text(const boost::json::object& work) {
  const auto state = text_in(work, "state");
  if (state == "running")
    return fmt::format("has been running for {:.1f} s", work.at("running_ms").to_number<double>() / 1000);
  if (state == "queued")
    return "waits for a place in the limit " + text_in(work, "at_once");
  if (state == "stopping")
    return "was ended, but its try has not returned (removing its id stops the wait)";
  if (state != "waiting")
    return state == "sent" ? "is on its way" : "has been started";
  const auto role = text_in(work, "role");
  const auto now_ms = std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds{1};
  const auto left_s = (work.at("time_ms").to_number<double>() - static_cast<double>(now_ms)) / 1000;
  return left_s > 0 && (role == "timer" || role == "task")
           ? fmt::format("is due in {:.1f} s", left_s)
           : fmt::format("has waited for {:.1f} s", std::max(-left_s, 0.0));
}

void print_work(const boost::json::object& work) {
  auto line = fmt::format("{}  {} {}", work.at("id").is_null() ? "-" : text_in(work, "id"),
                          text_in(work, "role"), text_in(work, "message"));
  if (work.contains("body"))
    line += " " + printable(boost::json::serialize(work.at("body")), printed_max);
  if (text_in(work, "role") == "message" || text_in(work, "role") == "question")
    line += " from " + actor_in(work.at("from"));
  line += " " + work_state_text(work);
  if (work.contains("failures") && number_in(work, "failures").value() > 0)
    line += fmt::format(" (failures: {}, the last: {})", number_in(work, "failures").value(),
                        text_in(work, "reason"));
  std::cout << line << '\n';
}

/// Returns the parameters that choose many dead letters.
http_fields dead_letter_choice(const durable_options& options) {
  http_fields query;
  for (const auto& [name, value] : {std::pair{"kind", options.kind}, std::pair{"key", options.key},
                                    std::pair{"message", options.message}})
    if (!value.empty())
      query.emplace_back(name, value);
  if (options.takes_all)
    query.emplace_back("all", "true");
  return query;
}

int end_dead_letters(const std::string& command, const durable_options& options, bool resends) {
  http_request request{resends ? "POST" : "DELETE", "", dead_letter_choice(options)};
  if (options.id.empty() == request.query.empty())
    return usage_error(command, "give either an ID, or any of --kind, --key, --message and --all");
  if (options.is_forced)
    request.query.emplace_back("force", "true");
  std::vector<std::string> segments{"dead-letters"};
  if (!options.id.empty())
    segments.push_back(options.id);
  if (resends)
    segments.emplace_back("resend");
  return options.id.empty()
           ? print_sweep(command, options, request, segments, resends ? "sent again" : "deleted")
           : print_done(command, options, request, segments);
}

} // namespace

int run_durable_delete(const durable_options& options) {
  const std::vector segments{options.kind, options.key};
  return options.with_work
           ? print_sweep("durable delete", options, {"DELETE", "", {{"work", "true"}}}, segments, "removed")
           : print_done("durable delete", options, {"DELETE", ""}, segments);
}

int run_durable_pause(const durable_options& options) {
  return change_pause("durable pause", options, true);
}

int run_durable_resume(const durable_options& options) {
  return change_pause("durable resume", options, false);
}

int run_work_list(const durable_options& options) {
  const auto answer =
    ask_durable(options, {"GET", "", {{"limit", "1000"}}}, {options.kind, options.key, "_work"});
  return print_answer("durable work list", answer, options.json, [](const boost::json::object& actor) {
    for (const auto& work : actor.at("work").as_array())
      print_work(work.as_object());
    if (actor.at("has_more").as_bool())
      complain("durable work list: the actor may have more work (`durable snapshot --json` has all of it)");
    if (actor.at("paused").as_bool())
      complain("durable work list: the actor is paused");
    if (!actor.at("put_off_until_ms").is_null())
      complain("durable work list: some work is put off, as processes have ended while it was under way "
               "(`durable resume` ends the wait)");
  });
}

int run_work_remove(const durable_options& options) {
  constexpr auto command = "durable work remove";
  if (options.id.empty() == (options.message.empty() && !options.takes_all))
    return usage_error(command, "give either an ID, or --message or --all");
  if (!options.id.empty())
    return print_done(command, options, {"DELETE", ""}, {options.kind, options.key, "_work", options.id});
  http_request request{"DELETE", ""};
  request.query.emplace_back(options.message.empty() ? "all" : "message",
                             options.message.empty() ? "true" : options.message);
  return print_sweep(command, options, request, {options.kind, options.key, "_work"}, "removed");
}

int run_dead_list(const durable_options& options) {
  return print_pages("durable dead list", options, "dead-letters", dead_letter_choice(options),
                     "dead_letters", [](const boost::json::object& dead) {
                       std::cout << fmt::format(
                         "{}  {} {} {} from {} to {}: {}\n", text_in(dead, "id"), text_in(dead, "role"),
                         text_in(dead, "message"),
                         printable(boost::json::serialize(dead.at("body")), printed_max),
                         actor_in(dead.at("from")), actor_in(dead.at("to")), text_in(dead, "reason"));
                     });
}

int run_dead_resend(const durable_options& options) {
  return end_dead_letters("durable dead resend", options, true);
}

int run_dead_delete(const durable_options& options) {
  return end_dead_letters("durable dead delete", options, false);
}

} // namespace troupe::cli
