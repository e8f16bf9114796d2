// SPDX-License-Identifier: BSD-3-Clause
// `durable follow`, which reads the server-sent events of a log as a browser does.
#include "tools/cli/durable_requests.hpp"

#include "messages/codec/percent_encoding.hpp"
#include "messages/codec/typed_text.hpp"
#include "messages/codec/utf8.hpp"
#include "tools/cli/commands.hpp"
#include "tools/process/pause.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <iostream>

namespace troupe::cli {
namespace {

constexpr auto follow_command = "durable follow";

class event_printer {
public:
  /// The printer ends with the entry `last`.
  event_printer(const durable_options& options, std::uint64_t last)
    : options_(options), id_(options.id), last_(last) {}

  int run() {
    http_request request{"GET", ""};
    request.raw_path = fmt::format("/api/v1/durable/{}/{}/_logs/{}", percent_encoded(options_.kind),
                                   percent_encoded(options_.key), percent_encoded(options_.log));
    request.headers = {{"Accept", "text/event-stream"}};
    for (;; pause(std::chrono::seconds{1})) {
      request.query = {{"after", id_}};
      unread_.clear();
      const auto answer =
        transfer(options_, request, answer_limit,
                 [this](const http_response&, std::string_view piece) { return take(piece); });
      if (exit_code_)
        return *exit_code_;
      const auto why = !answer                 ? answer.error().text
                       : answer->status == 200 ? "the stream has ended"
                                               : refusal(*answer);
      if ((answer && answer->status != 200 && answer->status < 500) || ++failures_ > busy_limit.count())
        return fail(follow_command,
                    why + (id_.empty() ? "" : " (go on with --after " + printable(id_) + ")"));
      if (failures_ == 1)
        complain(fmt::format("{}: connecting again: {}", follow_command, why));
    }
  }

private:
  expected<void, explained> take(std::string_view piece) {
    unread_ += piece;
    std::size_t begin = 0;
    for (std::size_t end = 0; !exit_code_ && (end = unread_.find("\n\n", begin)) != std::string::npos;
         begin = end + 2)
      print('\n' + unread_.substr(begin, end + 1 - begin));
    unread_.erase(0, begin);
    if (!std::cout.flush())
      exit_code_ = exit_failed;
    return exit_code_ ? unexpected(explained{}) : expected<void, explained>{};
  }

  void print(const std::string& event) {
    const auto field = [&](const std::string& name) {
      const auto line = event.find('\n' + name + ": ");
      const auto value = line + name.size() + 3;
      return line == std::string::npos ? "" : event.substr(value, event.find('\n', value) - value);
    };
    if (const auto comment = field(""); comment.empty())
      failures_ = 0;
    else if (failures_ == 0)
      complain(fmt::format("{}: {}", follow_command, refusal({.status = 503, .body = comment})));
    if (field("event") == "failed")
      exit_code_ = fail(follow_command, refusal({.status = 500, .body = field("data")}));
    if (field("id").empty())
      return;
    id_ = printable(field("id"));
    if (field("data").empty()) // The id only says where the stream begins.
      return;
    const auto number = typed::parse_number(id_.substr(id_.find('-') + 1)).value_or(0);
    const bool is_reset = field("event") == "reset";
    if (options_.json)
      std::cout << (is_reset
                      ? fmt::format(R"({{"id":"{}","reset":true}})", id_)
                      : fmt::format(R"({{"id":"{}","number":{},"value":{}}})", id_, number, field("data")))
                << '\n';
    else if (is_reset)
      complain(fmt::format("{}: the log does not go on from there (was it trimmed, deleted or restored?), so "
                           "entry {} comes next",
                           follow_command, number + 1));
    else
      std::cout << number << ' ' << printable(field("data")) << '\n';
    // A log that is reset in the middle may never reach the entry that was its last.
    if (is_reset && has_begun_ && options_.stops_at_end)
      exit_code_ = exit_partial;
    else if (number >= last_)
      exit_code_ = exit_ok;
    has_begun_ = true;
  }

  const durable_options& options_;
  std::string id_; // That of the last event.
  std::uint64_t last_;
  std::string unread_;
  int failures_ = 0; // The connections in a row that have brought nothing.
  bool has_begun_ = false;
  std::optional<int> exit_code_;
};

} // namespace

/// A page comes first, so that a wrong name or address fails at once.
int run_durable_follow(const durable_options& options) {
  const auto page = ask_durable(options, {"GET", "", {{"after", options.id}, {"limit", "1"}}},
                                {options.kind, options.key, "_logs", options.log});
  std::optional<std::uint64_t> last;
  const int code = print_answer(follow_command, page, false, [&](const boost::json::object& answer) {
    if (!options.stops_at_end)
      last = UINT64_MAX;
    else if (answer.at("reset").as_bool() || !answer.at("entries").as_array().empty())
      last = number_in(answer, "last").value();
  });
  return last ? event_printer{options, *last}.run() : code;
}

} // namespace troupe::cli
