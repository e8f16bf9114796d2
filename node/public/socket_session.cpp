// SPDX-License-Identifier: BSD-3-Clause
#include "node/public/socket_session.hpp"
#include "messages/codec/typed_text.hpp"
#include "transport/http/request_target.hpp"

#include <boost/algorithm/string/replace.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <charconv>

namespace troupe {
namespace {

/// Removes the text up to `end` from `rest`, and also `end` itself. Returns that text.
std::string_view take_part(std::string_view& rest, std::string_view end) {
  const auto part = rest.substr(0, rest.find(end));
  rest.remove_prefix(std::min(rest.size(), part.size() + end.size()));
  return part;
}

std::optional<http_request> socket_request(std::string_view method, std::string_view line,
                                           std::string_view body) {
  auto target = transport::parse_target(fmt::format("/api/v1/durable/{}", take_part(line, " ")));
  if (!target)
    return std::nullopt;
  http_request request{.method = std::string{method == "FOLLOW"  ? "GET"
                                             : method == "BEGIN" ? "POST"
                                                                 : method},
                       .path = std::move(target->path),
                       .query = std::move(target->query),
                       .body = body.empty() ? nullptr : whole_body(std::string{body}),
                       .raw_path = std::move(target->raw_path)};
  request.headers.emplace_back("content-length", std::to_string(body.size()));
  if (method == "FOLLOW")
    request.headers.emplace_back("accept", "text/event-stream");
  if (method == "BEGIN")
    request.headers.emplace_back("prefer", "respond-async");
  if (!line.empty())
    request.headers.emplace_back("idempotency-key", line);
  return request;
}

} // namespace

bool socket_session::receive(std::string_view message) {
  constexpr std::size_t line_max = 4'096;
  const auto head = take_part(message, "\n");
  auto line = typed::trimmed(head);
  const auto digits = take_part(line, " ");
  const auto method = take_part(line, " ");
  std::uint64_t id = 0;
  const auto [end, failed] = std::from_chars(digits.data(), digits.data() + digits.size(), id);
  if (failed != std::errc{} || end != digits.data() + digits.size() || method.empty())
    return fail("a message begins with a number and a method, as in `1 POST room/lobby/Say`");

  lock held{guard_};
  if (violation_ != nullptr)
    return false;
  // STOP has no rate limit, so each FOLLOW pays for one. It may cross the end of its log.
  if (method == "STOP") {
    if (open_.contains(id) && open_.at(id))
      open_.erase(id);
    return std::exchange(free_stops_, free_stops_ - std::min<std::size_t>(free_stops_, 1)) > 0;
  }
  constexpr std::size_t free_stops_max = 1'024;
  free_stops_ += method == "FOLLOW" && free_stops_ < free_stops_max ? 1U : 0U;
  const bool is_new = open_.try_emplace(id).second;
  held.unlock();
  if (!is_new)
    return fail("the number of this request is still in use");
  const auto request = head.size() <= line_max ? socket_request(method, line, message) : std::nullopt;
  if (!request) {
    take_response(id, http_error(400, "the target is malformed or too long"), false);
    return false;
  }
  return serve_(*request, [weak = weak_from_this(), id,
                           is_tagged = request->parameter("bytes") == "tagged"](http_response response) {
    if (const auto self = weak.lock())
      self->take_response(id, std::move(response), is_tagged);
  });
}

void socket_session::take_response(std::uint64_t id, http_response response, bool tells_start) {
  lock held{guard_};
  if (!response.stream) {
    end_request(id, response.status, response.body);
    held_.push_back(std::move(response.held));
    return flush(std::move(held));
  }
  const auto log = open_[id] = std::make_shared<followed_log>(
    followed_log{id, std::move(response.stream), std::move(response.held), tells_start});
  held.unlock();
  read_log(log);
}

/// The lock must be held. JSON has no line breaks, so no body can pass for a further line.
void socket_session::end_request(std::uint64_t id, unsigned status, std::string_view body) {
  open_.erase(id);
  fmt::format_to(std::back_inserter(lines_), "{} {} {}\n", id, status, typed::trimmed(body));
}

// ---- logs

void socket_session::read_log(const std::weak_ptr<followed_log>& log) {
  if (const auto open = log.lock())
    open->events->next([weak = weak_from_this(), log](const expected<std::string, explained>& piece) {
      if (const auto self = weak.lock())
        self->take_events(log.lock(), piece.value_or(""));
    });
}

/// Turns server-sent events into lines. All readers of a log share the text of those events.
void socket_session::take_events(const std::shared_ptr<followed_log>& log, const std::string& piece) {
  lock held{guard_};
  if (!log || !open_.contains(log->id) || open_.at(log->id) != log) // A STOP has come meanwhile.
    return;
  std::string_view rest = log->partial += piece;
  if (!piece.empty() &&
      rest.find("\n\n", rest.size() - std::min(rest.size(), piece.size() + 1)) == std::string_view::npos) {
    held.unlock();
    return read_log(log);
  }
  if (piece.empty())
    end_request(log->id, 503, R"({"error":"the service is not available now"})");
  while (rest.find("\n\n") != std::string_view::npos) {
    std::map<std::string_view, std::string_view> fields{{"event", "entry"}};
    for (auto event = take_part(rest, "\n\n"); !event.empty();) {
      const auto name = take_part(event, ": ");
      fields[name] = take_part(event, "\n");
    }
    if (fields.contains("id") && !fields.contains("data"))
      lines_ += log->tells_start ? fmt::format("{} start {} {{}}\n", log->id, fields["id"]) : "";
    else if (fields.contains("id"))
      fmt::format_to(std::back_inserter(lines_), "{} {} {} {}\n", log->id, fields["event"], fields["id"],
                     fields["data"]);
    else // A comment has an empty name, and tells of a temporary failure.
      fields.contains("") ? end_request(log->id, 503, fields[""]) : end_request(log->id, 500, fields["data"]);
  }
  std::string{rest}.swap(log->partial);
  if (lines_.empty()) { // No write follows, whose end would resume the log.
    held.unlock();
    return read_log(log);
  }
  paused_.push_back(log);
  flush(std::move(held));
}

// ---- sending

void socket_session::next(taker take) {
  lock held{guard_};
  held_for_sent_.clear();
  const auto resumed = std::exchange(paused_, {});
  wanted_ = std::move(take);
  flush(std::move(held));
  for (const auto& each : resumed)
    read_log(each);
}

bool socket_session::fail(const char* why) {
  lock held{guard_};
  violation_ = why;
  flush(std::move(held));
  return false;
}

void socket_session::flush(lock held) {
  if (!wanted_ || (lines_.empty() && violation_ == nullptr))
    return;
  held_.swap(held_for_sent_);
  const auto take = std::exchange(wanted_, nullptr);
  auto message = violation_ != nullptr ? unexpected(explained{violation_})
                                       : expected<std::string, explained>{std::exchange(lines_, {})};
  held.unlock();
  // The WebSocket of Node.js drops this character where it begins a message. It is only ever within JSON's
  // texts.
  if (constexpr std::string_view mark = "\ufeff"; message && message->contains(mark))
    boost::replace_all(*message, mark, "\\ufeff");
  take(std::move(message));
}

} // namespace troupe
