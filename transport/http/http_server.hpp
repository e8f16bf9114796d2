// SPDX-License-Identifier: BSD-3-Clause
// A small HTTP/1.1 server (RFC 9110, 9112) for the API of a node, built on Beast. It has threads of its own,
// so that slow clients never delay the I/O thread of the peer network. Every connection has limits of size
// and time.
#pragma once

#include "messages/types/http.hpp"
#include "transport/http/https_context.hpp"

#include <array>
#include <atomic>
#include <chrono>

namespace troupe::transport {

struct http_limits {
  std::size_t connections = 2'048;     ///< a further one replaces the one that has been idle for longest
  std::uint32_t header_bytes = 32'768; ///< browsers send the cookies of all servers on localhost
  /// Of the largest request, unless its handler allows more. A larger one is refused with 413.
  std::uint64_t body_bytes = 64u << 20;
  /// The time that a client may take in total to send such a body; then the request is refused with 408.
  std::chrono::milliseconds body_time{300'000};
  /// Time limit for each step: receive a header or a piece of a body, compute the answer or a piece of it,
  /// send some of it.
  std::chrono::milliseconds request_time{10'000};
  /// Time limit for a piece of an http_response::content, which may have to come from a slow peer, and for
  /// the client to take some of it. For a fetched_body, the server only looks whether the client is still
  /// there.
  std::chrono::milliseconds file_time{90'000};
  /// An upload whose client sends nothing for so long makes room for a new connection.
  std::chrono::milliseconds stalled_time{120'000};
  /// Time limit between requests; longer than the usual interval of scrapers.
  std::chrono::milliseconds idle_time{120'000};
  /// A reader of server-sent events that takes nothing for so long is disconnected.
  std::chrono::milliseconds event_reader_time{30'000};
  /// When server-sent events pause for so long, a comment shows that the connection still works.
  std::chrono::milliseconds comment_time{15'000};
  /// The shortest time between two pieces of server-sent events.
  std::chrono::milliseconds event_pause{250};
  /// So many live streams may be open besides `connections`, so that readers and callers never displace each
  /// other. A further stream gets 503.
  std::size_t live_streams = 256;
  std::size_t descriptors = SIZE_MAX; ///< Limits the connections and the live streams together.
  /// An answer with 401 or 429 waits at least so long. Otherwise a client that keeps asking could use up the
  /// server's thread.
  std::chrono::milliseconds refusal_delay{0};
  /// A client gets more time for any answer while it still acknowledges bytes, as it does for live streams.
  bool has_slow_links = false;
};

struct listener_options {
  std::shared_ptr<server_certificate> certificate = nullptr; ///< Without one, the server speaks plain HTTP.
  bool shares_port = false; ///< Other processes of the same user may listen on the same port.
  /// May change each answer before it is sent, including the errors of the server itself.
  std::function<void(const http_request&, http_response&)> amend = nullptr;
  /// Gets the IP address of each new connection. False closes that connection before its handshake.
  std::function<bool(const std::string&)> admits = nullptr;
  /// Each connection stays on one of so many threads. With more than one, `amend` must be thread-safe.
  std::size_t threads = 1;
  /// Says whether the code for this request may run on several threads at once. Its body's next() may then
  /// call back before it returns. The handlers, bodies and streams of all other requests share a lock, so
  /// they run one at a time.
  std::function<bool(const http_request&)> is_thread_safe = nullptr;
  /// Returns the limit for this request's body, in place of http_limits::body_bytes.
  std::function<std::uint64_t(const http_request&)> body_bytes_of = nullptr;
  bool tells_users = false; ///< Sets http_request::is_own_user.
};

/// Written by the server's threads, read by any.
struct http_counters {
  std::atomic<std::uint64_t> connections{0};
  std::atomic<std::uint64_t> connections_open{0};
  std::atomic<std::uint64_t> displaced{0}; ///< connections closed because there were too many
  std::atomic<std::uint64_t> requests{0};
  std::atomic<std::uint64_t> slow_readers{0}; ///< connections closed because the client took no bytes
  /// By status; so these are also the refused requests by reason.
  std::array<std::atomic<std::uint64_t>, 600> answers{};
};

class http_server {
public:
  /// Binds the address and starts the threads. A name is looked up. Port 0 chooses a free port. The handler
  /// is called on a thread of the server.
  static expected<std::unique_ptr<http_server>, explained>
  listen(const std::string& host, std::uint16_t port, http_handler handler, http_limits limits = {},
         std::shared_ptr<http_counters> counters = std::make_shared<http_counters>(),
         listener_options how = {});
  ~http_server(); ///< closes all connections, joins the threads and destroys the handler
  /// Stops listening, and closes each connection after its next answer. Returns when no request is under way,
  /// or after `limit`. Clients that keep a connection get a moment for one more request.
  void finish(std::chrono::nanoseconds limit);
  std::uint16_t port() const;

private:
  http_server();
  struct impl;
  std::unique_ptr<impl> impl_;
};

} // namespace troupe::transport
