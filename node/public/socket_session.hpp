// SPDX-License-Identifier: BSD-3-Clause
// The requests of one WebSocket (docs/guides/public-port.md, "The WebSocket"). Each message becomes an
// http_request for the handler that HTTP uses, too, so both ways have the same checks.
//
// The server's thread calls receive() and next(), and answers come from any thread. The lines that wait are
// bounded by the caller's limits: the server stops reading while it writes, and a log is only read on once
// its last lines were taken.
#pragma once

#include "messages/types/http.hpp"

#include <map>
#include <mutex>

namespace troupe {

class socket_session final : public http_body, public std::enable_shared_from_this<socket_session> {
public:
  /// Returns false if the client is too fast.
  using handler = std::function<bool(const http_request&, http_reply)>;

  explicit socket_session(handler serve) : serve_(std::move(serve)) {}

  /// Implements http_response::receive.
  bool receive(std::string_view message);
  void next(taker take) override;

private:
  using lock = std::unique_lock<std::mutex>;

  struct followed_log {
    std::uint64_t id;
    std::shared_ptr<http_body> events;
    std::shared_ptr<void> held;
    bool tells_start;         ///< The client knows the line `start`.
    std::string partial = {}; ///< The start of an event whose end is in a later piece.
  };

  void take_response(std::uint64_t id, http_response response, bool tells_start);
  void read_log(const std::weak_ptr<followed_log>& log);
  void take_events(const std::shared_ptr<followed_log>& log, const std::string& piece);
  void end_request(std::uint64_t id, unsigned status, std::string_view body);
  bool fail(const char* why);
  void flush(lock held);

  const handler serve_;
  std::mutex guard_;
  std::map<std::uint64_t, std::shared_ptr<followed_log>> open_; // Null for a request that follows no log.
  std::vector<std::weak_ptr<followed_log>> paused_;
  std::string lines_;
  // The objects from http_response::held: for lines_, and for the message that the server writes.
  std::vector<std::shared_ptr<void>> held_;
  std::vector<std::shared_ptr<void>> held_for_sent_;
  const char* violation_ = nullptr;
  std::size_t free_stops_ = 0;
  taker wanted_;
};

} // namespace troupe
