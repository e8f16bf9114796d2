// SPDX-License-Identifier: BSD-3-Clause
#include "transport/http/http_answer_asio.hpp"

#include "messages/types/fetched_body.hpp"

#include <boost/beast/core/buffers_range.hpp>
#include <boost/beast/http/status.hpp>

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <poll.h>

#include <algorithm>
#include <ctime>

namespace troupe::transport {
namespace {

/// A line break in a value would begin another header.
std::string one_line(std::string value) {
  std::ranges::replace_if(
    value, [](char each) { return each == '\r' || each == '\n' || each == '\0'; }, ' ');
  return value;
}

const std::string& current_date() {
  static thread_local std::pair<std::time_t, std::string> latest;
  if (const auto now = std::time(nullptr); now != latest.first)
    latest = {now, fmt::format("{:%a, %d %b %Y %H:%M:%S} GMT", fmt::gmtime(now))};
  return latest.second;
}

std::string first_lines(unsigned status, bool keep) {
  const auto reason = boost::beast::http::obsolete_reason(static_cast<boost::beast::http::status>(status));
  std::string lines;
  lines.reserve(256);
  lines.append("HTTP/1.1 ").append(std::to_string(status)).append(" ").append(reason.data(), reason.size());
  lines.append("\r\nDate: ").append(current_date());
  lines.append(keep ? "\r\nConnection: keep-alive\r\n"
                    : "\r\nConnection: close\r\n"); // HTTP/1.0 clients expect "keep-alive"
  return lines;
}

} // namespace

void http_answer::start(http_response what, options how, std::function<void(after)> done) {
  done_ = std::move(done);
  how_ = how;
  const bool empty = what.status < 200 || what.status == 204 || what.status == 304;
  const bool sized = what.file && !empty;
  const bool streamed = what.stream && !empty;
  events_ = streamed && what.content_type.starts_with("text/event-stream");
  is_live_ = what.is_live;
  chunked_ = streamed && how.chunks;
  after_ = how.keep && !events_ && (chunked_ || !streamed) ? after::keep : after::close;
  auto head = first_lines(what.status, after_ == after::keep);
  if (streamed || sized || (!what.body.empty() && !empty))
    head.append("Content-Type: ").append(one_line(std::move(what.content_type))).append("\r\n");
  if (chunked_)
    head += "Transfer-Encoding: chunked\r\n";
  else if (!streamed && !empty)
    head.append("Content-Length: ")
      .append(std::to_string(sized ? what.file->size : what.body.size()))
      .append("\r\n");
  for (auto& [name, value] : what.headers)
    head.append(one_line(std::move(name))).append(": ").append(one_line(std::move(value))).append("\r\n");
  head += "\r\n";
  if ((!streamed && !sized) || how.bare)
    return write(std::move(head), empty || how.bare ? "" : std::move(what.body), {}, &http_answer::finish);
  if (sized) {
    const auto lock = core_->server->lock_routes(how_.is_thread_safe);
    head_ = std::move(head);
    left_ = what.file->size;
    stream_ = what.file->open(what.file->first, what.file->size);
    return ask();
  }
  stream_ = std::move(what.stream);
  if (events_)
    watch_reader();
  write(std::move(head), {}, {}, &http_answer::ask);
}

void http_answer::cancel() {
  const auto lock = core_->server->lock_routes(how_.is_thread_safe || !stream_);
  done_ = nullptr;
  stream_ = nullptr;
  timer_.cancel();
}

void http_answer::end(after outcome) {
  const auto done = done_;
  cancel();
  done(outcome);
}

void http_answer::wait(std::chrono::milliseconds time, step then) {
  timer_.expires_after(time);
  timer_.async_wait([self = shared_from_this(), then, of = ++waits_](boost::system::error_code cut_short) {
    if (!cut_short && of == self->waits_ && self->done_)
      (self.get()->*then)();
  });
}

// ---- writing

void http_answer::write(std::string head, std::string body, std::string_view tail, step then) {
  using boost::asio::buffer;
  out_ = {std::move(head), std::move(body)};
  rest_ = decltype(rest_){
    std::array<boost::asio::const_buffer, 3>{buffer(std::as_const(out_[0])), buffer(std::as_const(out_[1])),
                                             boost::asio::const_buffer{tail.data(), tail.size()}}};
  written_ = then;
  writing_ = true;
  // Most answers fit into the socket's buffer, and need no timer. An error is left to write_rest(), which
  // gets it, too.
  boost::system::error_code ignored;
  rest_.consume(socket_->write_some(rest_, ignored));
  if (boost::beast::buffer_bytes(rest_) > 0)
    return write_rest();
  ++waits_;
  boost::asio::post(core_->io, [self = shared_from_this()] {
    self->writing_ = false;
    if (self->done_)
      (self.get()->*self->written_)();
  });
}

void http_answer::write_rest() {
  // The limit is for each part that the client takes, so a slow network can get a large answer.
  const auto& limits = core_->limits;
  unacknowledged_ = is_live_ || limits.has_slow_links ? socket_->backlog() : 0;
  wait(events_ ? limits.event_reader_time
       : left_ ? limits.file_time
               : limits.request_time,
       &http_answer::too_slow);
  socket_->async_write_some(rest_,
                            [self = shared_from_this()](boost::system::error_code failed, std::size_t bytes) {
                              if (!self->done_)
                                return;
                              if (failed)
                                return self->abort();
                              self->rest_.consume(bytes);
                              if (boost::beast::buffer_bytes(self->rest_) > 0)
                                return self->write_rest();
                              self->writing_ = false;
                              (self.get()->*self->written_)();
                            });
}

void http_answer::too_slow() {
  // On a slow link, the socket can take longer than the limit to become writable, although the client reads.
  if (const auto left = socket_->backlog(); left < std::exchange(unacknowledged_, left))
    return wait(core_->limits.event_reader_time, &http_answer::too_slow);
  ++core_->counters->slow_readers;
  abort();
}

// ---- streams

void http_answer::ask() {
  await_piece();
  const auto lock = core_->server->lock_routes(how_.is_thread_safe);
  stream_->next([core = core_, weak = weak_from_this()](expected<std::string, explained> piece) {
    core->post([weak, piece = std::move(piece)]() mutable {
      if (const auto self = weak.lock(); self && self->done_)
        self->take(std::move(piece));
    });
  });
}

void http_answer::await_piece() {
  if (events_)
    wait(core_->limits.comment_time, &http_answer::comment);
  else if (dynamic_cast<const fetched_body*>(stream_.get()))
    wait(core_->limits.file_time, &http_answer::await_fetched_piece);
  else // a file may have to be downloaded first
    wait(left_ ? core_->limits.file_time : core_->limits.request_time, &http_answer::abort);
}

/// Goes on waiting, unless the client has left.
void http_answer::await_fetched_piece() {
  pollfd client{socket_->native_handle(), POLLRDHUP, 0};
  ::poll(&client, 1, 0) > 0 ? abort() : await_piece();
}

void http_answer::take(expected<std::string, explained> piece) {
  if (writing_) { // a comment
    next_ = std::move(piece);
    return;
  }
  if (!piece && !head_.empty()) { // nothing was sent yet, so the client can be told why
    head_.clear();
    left_.reset();
    const auto* file = dynamic_cast<const fetched_body*>(stream_.get());
    auto refusal = http_error(file && file->needs_payment() ? 402 : 503, piece.error().text);
    if (file && file->is_worth_retrying())
      refusal.headers.emplace_back("Retry-After", "1");
    return start(std::move(refusal), how_, std::exchange(done_, nullptr));
  }
  if (!piece || (left_ && piece->empty()))
    return abort();
  if (left_) {
    piece->resize(std::min<std::uint64_t>(piece->size(), *left_));
    *left_ -= piece->size();
    return write_piece(std::move(*piece), *left_ > 0 ? &http_answer::ask : &http_answer::finish);
  }
  if (!piece->empty())
    return write_piece(std::move(*piece), events_ && !is_live_ ? &http_answer::pause : &http_answer::ask);
  end_stream();
}

void http_answer::end_stream() {
  if (writing_)
    return abort();
  chunked_ ? write("0\r\n\r\n", {}, {}, &http_answer::finish) : finish();
}

void http_answer::write_piece(std::string piece, step then) {
  auto head = chunked_ ? fmt::format("{:x}\r\n", piece.size()) : std::exchange(head_, {});
  write(std::move(head), std::move(piece), chunked_ ? "\r\n" : "", then);
}

void http_answer::pause() {
  wait(core_->limits.event_pause, &http_answer::ask);
}

void http_answer::comment() {
  write_piece(":\n\n", &http_answer::commented);
}

void http_answer::commented() {
  if (auto piece = std::exchange(next_, std::nullopt))
    take(std::move(*piece));
  else
    await_piece();
}

/// Notices when the reader of events closes, also while there is nothing to send.
void http_answer::watch_reader() {
  socket_->async_wait(tcp::socket::wait_read, [self = shared_from_this()](boost::system::error_code failed) {
    boost::system::error_code ignored;
    if (self->done_ && (failed || self->socket_->available(ignored) == 0))
      self->abort();
  });
}

} // namespace troupe::transport
