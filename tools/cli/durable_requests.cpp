// SPDX-License-Identifier: BSD-3-Clause
#include "tools/cli/durable_requests.hpp"

#include "messages/codec/percent_encoding.hpp"
#include "node/program.hpp"
#include "tools/cli/commands.hpp"
#include "tools/cli/progress_line.hpp"
#include "tools/process/pause.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <iostream>

namespace troupe::cli {

std::string durable_path(const std::vector<std::string>& segments) {
  std::string path = "/api/v1/durable";
  for (const auto& segment : segments)
    path += "/" + percent_encoded(segment);
  return path;
}

expected<http_response, explained> durable_response(const durable_options& options, http_request request,
                                                    const std::vector<std::string>& segments,
                                                    const std::string& body) {
  request.raw_path = durable_path(segments);
  constexpr int silent_tries = 3;
  int tries = 0;
  const auto answer = repeat_while_busy(options, [&] {
    request.body = body.empty() ? nullptr : whole_body(body);
    auto got = transfer(options, request, answer_limit);
    if (got && retry_after(*got) && ++tries == silent_tries)
      complain("still trying: " + refusal(*got));
    return got;
  });
  if (!answer) {
    auto text = answer.error().text;
    if (const auto advice = text.find("`troupe node`"); advice != std::string::npos) // it has no kinds
      text.replace(advice + 1, std::string_view{"troupe"}.size(), program_name());
    return unexpected(explained{std::move(text)});
  }
  if (answer->status == 200 || answer->status == 202)
    return *answer;
  const auto overview = answer->status == 404 ? transfer(options, {"GET", "/durable"}, answer_limit) : answer;
  return unexpected(explained{answer->status == 404 && overview && overview->status == 404
                                ? "that node has no durable actors (start the program that has the kinds)"
                                : refusal(*answer)});
}

expected<std::string, explained> ask_durable(const durable_options& options, http_request request,
                                             const std::vector<std::string>& segments) {
  return durable_response(options, std::move(request), segments, {}).map([](const http_response& answer) {
    return answer.body;
  });
}

int print_pages(const std::string& command, const durable_options& options, const std::string& segment,
                const http_fields& query, const std::string& field,
                const std::function<void(const boost::json::object&)>& print) {
  bool is_first = true;
  std::uint64_t left_out = 0;
  for (std::optional<std::string> after = ""; after;) {
    http_request request{"GET", "", query};
    request.query.insert(request.query.end(), {{"limit", "1000"}, {"after", *after}});
    const auto page = ask_durable(options, request, {segment});
    const int code = print_answer(command, page, false, [&](const boost::json::object& answer) {
      for (const auto& entry : answer.at(field).as_array())
        if (options.json)
          std::cout << (std::exchange(is_first, false) ? "{\"" + field + "\":[" : ",") << entry;
        else
          print(entry.as_object());
      left_out = number_in(answer, "left_out").value_or(0);
      after = answer.at("next").is_null() ? std::nullopt : std::optional{text_in(answer, "next")};
    });
    if (code != exit_ok)
      return code;
  }
  if (options.json)
    std::cout << (is_first ? "{\"" + field + "\":[" : "") << "]}\n";
  if (left_out > 0)
    complain(fmt::format("{}: {} actors could not be indexed (`durable check` says why)", command, left_out));
  return left_out > 0 ? exit_partial : exit_ok;
}

int print_done(const std::string& command, const durable_options& options, const http_request& request,
               const std::vector<std::string>& segments) {
  return print_answer(command, ask_durable(options, request, segments), options.json,
                      [](const boost::json::object&) {});
}

int print_sweep(const std::string& command, const durable_options& options, const http_request& request,
                const std::vector<std::string>& segments, const char* verb) {
  // The node waits for messages that are on their way. They never come if their worker is down for good.
  constexpr std::chrono::milliseconds idle_pause{100};
  constexpr int idle_rounds_max = 600;
  std::uint64_t count = 0;
  std::uint64_t skipped = 0;
  std::string why;
  progress_line progress{options.json ? "" : command, 0};
  int idle_rounds = 0;
  for (std::optional<std::string> after = ""; after;) {
    auto portion = request;
    portion.query.emplace_back("after", *after);
    const auto answer = ask_durable(options, portion, segments);
    if (!answer)
      progress.end();
    const int code = print_answer(command, answer, false, [&](const boost::json::object& counts) {
      const auto next = counts.at("next").is_null() ? std::nullopt : std::optional{text_in(counts, "next")};
      idle_rounds = next == after && number_in(counts, "count").value() == 0 ? idle_rounds + 1 : 0;
      count += number_in(counts, "count").value();
      skipped += number_in(counts, "skipped").value();
      why = counts.at("why").is_null() ? why : text_in(counts, "why");
      after = next;
    });
    if (code != exit_ok)
      return code;
    if (idle_rounds >= idle_rounds_max)
      return fail(command,
                  fmt::format("{} are {}, but further messages do not arrive (are all workers up?); the "
                              "actor stays paused",
                              count, verb));
    progress.show(fmt::format("{} {}", count, verb));
    if (idle_rounds > 0)
      pause(idle_pause);
  }
  progress.end();
  if (options.json)
    std::cout << boost::json::object{{"count", count}, {"skipped", skipped}} << '\n';
  else
    std::cout << fmt::format("{}: {}\n", verb, count);
  if (skipped > 0)
    complain(fmt::format("{}: {} were skipped: {}", command, skipped, why));
  return skipped > 0 ? exit_partial : exit_ok;
}

std::string actor_in(const boost::json::value& json) {
  return text_in(json.as_object(), "kind") + " " + text_in(json.as_object(), "key");
}

} // namespace troupe::cli
