// SPDX-License-Identifier: BSD-3-Clause
#include "node/span_push.hpp"

#include "actors/runtime/trace/recorder.hpp"
#include "actors/trace/trace_json.hpp"
#include "messages/codec/utf8.hpp"
#include "node/config/check_config.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <limits>
#include <utility>

namespace troupe {
namespace {

constexpr std::chrono::milliseconds look_every{100};
constexpr int looks_per_push = 10;                        // a batch that is not full waits for a second
constexpr std::chrono::seconds request_limit_of_push{10}; // the default of OpenTelemetry's exporters
constexpr std::chrono::seconds last_push_limit{1};
constexpr backoff_options push_backoff{.min = std::chrono::seconds{1}, .max = std::chrono::seconds{30}};

bool is_retryable(unsigned status) {
  return status == 429 || status == 502 || status == 503 || status == 504;
}

/// Empty unless the text is only digits. A number that is too large becomes the largest one.
std::optional<std::uint64_t> count_in(std::string_view text) {
  auto count = std::numeric_limits<std::uint64_t>::max();
  if (text.empty() || text.find_first_not_of("0123456789") != std::string_view::npos)
    return std::nullopt;
  std::from_chars(text.data(), text.data() + text.size(), count);
  return count;
}

/// A string or a number in the JSON of an answer, ready for the log. Empty if there is none.
std::string text_at(const http_response& answer, std::string_view pointer) {
  boost::system::error_code failed;
  const auto body = boost::json::parse(answer.body, failed);
  const auto* field = failed ? nullptr : body.find_pointer(pointer, failed);
  if (field && field->is_string())
    return printable(field->get_string().subview(), printed_max);
  return field && field->is_number() ? boost::json::serialize(*field) : std::string{};
}

std::string with_reason(const std::string& text, const std::string& reason) {
  return reason.empty() ? text : text + ": " + reason;
}

} // namespace

span_push::span_push(node_context context, fetch send)
  : context_(std::move(context)), send_(std::move(send)), seen_(context_.traces->recorded()),
    backoff_(push_backoff, context_.rng.split("collector")) {}

bool span_push::batch_ready() const {
  return waiting_.size() >= batch_max || context_.traces->recorded() - seen_ >= batch_max;
}

void span_push::take_new() {
  auto last = seen_;
  auto fresh = context_.traces->spans(seen_, &last);
  dropped_ += last - seen_ - fresh.size(); // overwritten before they could be taken
  seen_ = last;
  for (auto& span : fresh) {
    if (trace::node_of(span) != context_.name)
      continue; // another node of this process
    if (waiting_.size() < waiting_max)
      waiting_.push_back(std::move(span));
    else
      ++dropped_;
  }
}

expected<void, explained> span_push::send(std::size_t batches) {
  take_new();
  if (context_.clock->now() < std::max(backoff_until_, retry_after_))
    return outcome_;
  while (!waiting_.empty() && batches-- > 0 && send_batch())
    continue;
  return outcome_;
}

expected<void, explained> span_push::send_last() {
  backoff_until_ = time_point::min();
  return send();
}

bool span_push::send_batch() {
  const auto end = waiting_.begin() + static_cast<std::ptrdiff_t>(std::min(batch_max, waiting_.size()));
  const std::vector<trace_span> batch{waiting_.begin(), end};
  http_request request{"POST", "/v1/traces"};
  request.headers = {{"content-type", "application/json"}};
  request.body = whole_body(trace::otlp_json(batch, context_.traces->anchor()));
  const auto answer = send_(request);
  const bool taken = answer && answer->status >= 200 && answer->status < 300;
  if (!answer)
    outcome_ = unexpected(answer.error());
  else if (!taken)
    outcome_ = unexpected(explained{
      with_reason(fmt::format("it answered with status {}", answer->status), text_at(*answer, "/message"))});
  if (!answer || is_retryable(answer->status)) {
    const auto asked =
      answer ? transport::retry_after_in(*answer, context_.clock->wall_ms(), retry_after_max) : duration{};
    if (asked > duration{})
      retry_after_ = context_.clock->now() + asked;
    else
      backoff_until_ = context_.clock->now() + backoff_.failed_after({});
    return false;
  }
  backoff_.reset();
  waiting_.erase(waiting_.begin(), end);
  if (taken)
    take_partial_success(*answer, batch.size());
  else
    dropped_ += batch.size();
  return true;
}

void span_push::take_partial_success(const http_response& answer, std::size_t spans) {
  const auto told = count_in(text_at(answer, "/partialSuccess/rejectedSpans")).value_or(0);
  const auto rejected = std::min<std::uint64_t>(told, spans);
  const auto message = text_at(answer, "/partialSuccess/errorMessage");
  sent_ += spans - rejected;
  dropped_ += rejected;
  outcome_ = {};
  if (rejected > 0)
    outcome_ =
      unexpected(explained{with_reason(fmt::format("it rejected {} of {} steps", rejected, spans), message)});
  else if (!message.empty() && std::exchange(warning_, message) != message)
    context_.line(log_level::warn, "the collector of traces warns: " + message);
}

expected<std::unique_ptr<span_pusher>, explained> span_pusher::start(const node_context& context,
                                                                     const std::string& collector) {
  const auto address = parse_collector_url(collector);
  if (!address)
    return unexpected(address.error());
  return std::unique_ptr<span_pusher>{new span_pusher{context, *address}};
}

span_pusher::span_pusher(const node_context& context, const transport::http_address& collector)
  : context_(context),
    push_(context,
          [this, collector](const http_request& request) -> expected<http_response, explained> {
            const auto too_late = [this] { return std::chrono::steady_clock::now() >= give_up_at_.load(); };
            if (too_late())
              return unexpected(explained{"it has not taken the last steps in time"});
            return transport::http_fetch(collector, request, request_limit_of_push, nullptr, too_late);
          }),
    thread_([this] { run(); }) {}

span_pusher::~span_pusher() {
  give_up_at_ = std::chrono::steady_clock::now() + last_push_limit;
  {
    const std::scoped_lock lock{guard_};
    stopping_ = true;
  }
  stop_.notify_all();
  thread_.join();
}

void span_pusher::run() {
  std::unique_lock lock{guard_};
  for (int looks = 1; !stop_.wait_for(lock, look_every, [this] { return stopping_; }); ++looks) {
    if (looks < looks_per_push && !push_.batch_ready())
      continue;
    looks = 0;
    lock.unlock();
    report(push_.send(1)); // others follow at the next look, unless the node ends
    lock.lock();
  }
  lock.unlock();
  report(push_.send_last()); // what the node did at its end
}

/// Logs only when the collector begins to fail, and when it works again.
void span_pusher::report(const expected<void, explained>& outcome) {
  if (failing_ == !outcome)
    return;
  failing_ = !outcome;
  context_.line(outcome ? log_level::info : log_level::warn,
                outcome ? "the collector of traces works again"
                        : "the collector of traces (trace.otlp) fails: " + outcome.error().text);
}

} // namespace troupe
