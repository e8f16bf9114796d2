// SPDX-License-Identifier: BSD-3-Clause
// `durable flows`, and the part of `call` that waits for the end of a flow.
#include "tools/cli/durable_requests.hpp"

#include "messages/codec/utf8.hpp"
#include "tools/cli/commands.hpp"
#include "tools/lab/scenario/duration_text.hpp"
#include "tools/process/pause.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <iostream>

namespace troupe::cli {
namespace {

std::string flow_state_text(const boost::json::object& flow) {
  const auto state = text_in(flow, "state");
  const auto awaited = text_in(flow, "waits_for");
  const auto rest = awaited.empty() ? "" : "; but it still waits for: " + awaited;
  if (state == "done")
    return "is done: " + printable(boost::json::serialize(flow.at("answer"))) + rest;
  if (state == "refused")
    return "has ended with a refusal: " + text_in(flow, "reason") + rest;
  const std::string cancelled = flow.at("is_cancelled").as_bool() ? "was asked to cancel, and " : "";
  if (state == "stuck")
    return cancelled + "is stuck: " + text_in(flow, "reason");
  return cancelled + (awaited.empty() ? "waits" : "waits for: " + awaited);
}

void print_flow(const boost::json::object& flow) {
  std::cout << fmt::format("{} {}  {} {}\n", actor_in(flow.at("actor")), text_in(flow, "id"),
                           text_in(flow, "message"), flow_state_text(flow));
}

double flow_seconds(const boost::json::object& from, std::string_view name) {
  return from.at(name).to_number<double>() / 1000;
}

std::string flow_step_text(const boost::json::object& step, double now_s, bool has_ended) {
  if (step.contains("refusal"))
    return "was refused: " + text_in(step, "refusal");
  if (step.contains("cancelled_ms"))
    return step.at("ended_ms").is_null()                              ? "was cancelled, and has not ended"
           : step.at("sort") == "sleep" || step.at("sort") == "until" ? "was cancelled"
                                                                      : "was cancelled, but has happened";
  if (!step.at("ended_ms").is_null())
    return fmt::format("took {:.3f} s", flow_seconds(step, "ended_ms") - flow_seconds(step, "begun_ms"));
  if (has_ended)
    return "was left open";
  if (step.contains("due_ms"))
    return fmt::format("is due in {:.1f} s", std::max(flow_seconds(step, "due_ms") - now_s, 0.0));
  return "is open";
}

void print_flow_with_steps(const boost::json::object& flow) {
  const auto now_s =
    std::chrono::duration<double>{std::chrono::system_clock::now().time_since_epoch()}.count();
  const auto begun_s = flow_seconds(flow, "begun_ms");
  print_flow(flow);
  if (!flow.at("body").is_null())
    std::cout << fmt::format("begun {:.1f} s ago with {}\n", now_s - begun_s,
                             printable(boost::json::serialize(flow.at("body")), printed_max));
  if (flow.contains("trace"))
    std::cout << "trace " << text_in(flow, "trace") << '\n';
  const auto state = text_in(flow, "state");
  const bool has_ended = (state == "done" || state == "refused") && text_in(flow, "waits_for").empty();
  const auto& steps = flow.at("steps").as_array();
  for (const auto& each : steps) {
    const auto& step = each.as_object();
    std::cout << fmt::format("{:>5} {:>+12.3f} s  {}  {}\n", number_in(step, "number").value(),
                             flow_seconds(step, "begun_ms") - begun_s, text_in(step, "text"),
                             flow_step_text(step, now_s, has_ended));
  }
  if (!steps.empty() && !flow.at("has_all_steps").as_bool())
    complain("durable flows show: some steps are left out, as the journal is very large or damaged");
}

/// Returns why the flow in this answer is stuck, or nothing if the answer has no stuck flow.
std::optional<std::string> flow_trouble_in(const std::string& answer) try {
  boost::json::parse_options deep;
  deep.max_depth = 200; // The answer includes the flow's message.
  const auto flow = boost::json::parse(answer, {}, deep).as_object();
  return text_in(flow, "state") == "stuck" ? std::optional{text_in(flow, "reason")} : std::nullopt;
} catch (const std::exception&) {
  return std::nullopt;
}

/// Both requests only read, so they can be repeated whatever has happened to the node.
int await_flow_result(const durable_options& options, const std::string& id) {
  using clock = std::chrono::steady_clock;
  const auto read = [&](const char* suffix) {
    http_request request{"GET", ""};
    request.raw_path = durable_path({options.kind, options.key, "_flows", id}) + suffix;
    return transfer(options, request, answer_limit);
  };
  complain("call: waiting for the flow " + id);
  std::optional<std::string> trouble;
  std::optional<clock::time_point> gives_up;
  for (;;) {
    if (const auto steps = read("/steps"); steps && steps->status == 200)
      if (const auto before = std::exchange(trouble, flow_trouble_in(steps->body));
          trouble && trouble != before)
        complain("call: the flow is stuck, and waits for a new build or `durable flows retry`: " + *trouble);
    const auto answer = read("");
    if (answer && answer->status == 200)
      return print_answer("call", answer->body, true, nullptr);
    if (answer && answer->status == 202) {
      gives_up.reset();
      pause(std::chrono::milliseconds{200}); // A busy node answers without waiting.
      continue;
    }
    const auto why = answer ? refusal(*answer) : answer.error().text;
    if (answer && answer->status < 500 && answer->status != 429)
      return fail("call", why);
    if (!gives_up) {
      gives_up = clock::now() + busy_limit;
      complain("call: still trying, so do not repeat the call: " + why);
    } else if (clock::now() > *gives_up) {
      return fail("call", fmt::format("{}; the flow may go on (see `durable flows show {} {} {}`)", why,
                                      options.kind, printable(options.key), id));
    }
    pause(std::chrono::seconds{1});
  }
}

} // namespace

int follow_flow(const durable_options& options, const std::string& accepted) {
  std::string id;
  const auto read_id = [&](const boost::json::object& answer) { id = text_in(answer, "flow"); };
  if (const int code = print_answer("call", accepted, false, read_id); code != exit_ok)
    return code;
  return options.is_detached ? print_answer("call", options.json ? accepted : id, true, nullptr)
                             : await_flow_result(options, id);
}

int run_flows_list(const durable_options& options) {
  http_fields query{{"kind", options.kind}, {"key", options.key}};
  if (options.only_stuck)
    query.emplace_back("stuck", "true");
  if (options.has_ended)
    query.emplace_back("ended", "true");
  query.insert(query.end(), options.query.begin(), options.query.end());
  for (const auto& [name, text] : {std::pair{"since_ms", options.since}, {"until_ms", options.until}}) {
    if (text.empty())
      continue;
    const auto ago = lab::parse_duration(text);
    if (!ago) {
      complain(fmt::format("durable flows list: {} {}", printable(text), ago.error().text));
      return exit_usage;
    }
    const auto time = std::chrono::system_clock::now().time_since_epoch() - *ago;
    query.emplace_back(name, std::to_string(std::max<std::int64_t>(time / std::chrono::milliseconds{1}, 0)));
  }
  return print_pages("durable flows list", options, "_flows", query, "flows", print_flow);
}

int run_flows_show(const durable_options& options) {
  const auto answer =
    ask_durable(options, {"GET", ""}, {options.kind, options.key, "_flows", options.id, "steps"});
  return print_answer("durable flows show", answer, options.json, print_flow_with_steps);
}

int run_flows_cancel(const durable_options& options) {
  http_request request{"DELETE", ""};
  if (options.is_forced)
    request.query.emplace_back("force", "true");
  const auto answer = ask_durable(options, request, {options.kind, options.key, "_flows", options.id});
  const int code = print_answer("durable flows cancel", answer, options.json, print_flow);
  if (code != exit_ok || !flow_trouble_in(*answer))
    return code;
  complain("durable flows cancel: the flow is stuck, so the cancellation only acts once the flow runs again "
           "(--force ends it now, without compensation)");
  return exit_partial;
}

int run_flows_retry(const durable_options& options) {
  const auto answer =
    ask_durable(options, {"POST", ""}, {options.kind, options.key, "_flows", options.id, "retry"});
  const int code = print_answer("durable flows retry", answer, options.json, print_flow);
  return code == exit_ok && flow_trouble_in(*answer) ? fail("durable flows retry", "the flow is still stuck")
                                                     : code;
}

} // namespace troupe::cli
