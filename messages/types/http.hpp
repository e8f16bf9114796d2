// SPDX-License-Identifier: BSD-3-Clause
// HTTP requests and responses as the routes of a node see them. The server is in transport/http, the routes
// are in node/api and in the services.
#pragma once

#include "messages/types/expected.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe {

/// A body that is read piece by piece. The reader asks for the next piece when it has room for it, so a slow
/// reader slows down the source. It is destroyed when the reader no longer needs it, also before the end.
/// The body of a request ends with an error once the request has its answer.
class http_body {
public:
  using taker = std::function<void(expected<std::string, explained>)>;

  virtual ~http_body() = default;
  /// Calls `take` once, on any thread, with the next piece. An empty piece is the end. After the end or an
  /// error it must not be called again.
  virtual void next(taker take) = 0;
  /// Before the first piece, allows the body of a request to be longer than usual, and to take as long as it
  /// needs.
  virtual void allow(std::uint64_t bytes_max) { static_cast<void>(bytes_max); }
  /// All of its bytes, if that is known before the first piece.
  virtual std::optional<std::uint64_t> known_size() const { return std::nullopt; }
};

using http_fields = std::vector<std::pair<std::string, std::string>>;

struct http_request {
  std::string method;                        ///< for HEAD also "GET": the server omits the body
  std::string path;                          ///< without scheme, host and query; %xx decoded, but %2F, %00
  http_fields query = {};                    ///< decoded, in order
  http_fields headers = {};                  ///< names in lower case
  std::shared_ptr<http_body> body = nullptr; ///< null if there is none
  /// The last segment of the path with all of %xx decoded, for names that may have any character. In `path`,
  /// %2F may stand for a slash or for itself.
  std::string name = {};
  /// The path as it was sent, with nothing decoded. A client sends it in place of `path` if it is not empty.
  std::string raw_path = {};
  std::string peer = {}; ///< The IP address from which the server has got the request.
  /// The client is a process on this machine, of the server's user or of root. Only a server with
  /// listener_options::tells_users finds that out.
  bool is_own_user = false;
  std::string raw_query = {}; ///< The query as the server has got it, with its question mark.

  /// The value of the first field of that name, or "".
  std::string_view header(std::string_view field) const { return find(headers, field); }
  std::string_view parameter(std::string_view field) const { return find(query, field); }
  /// Also true for one without a value.
  bool has_parameter(std::string_view field) const;
  /// What stands for `*` if the route's path ends with it.
  std::string_view last_segment() const { return std::string_view{path}.substr(path.rfind('/') + 1); }

private:
  static std::string_view find(const http_fields& in, std::string_view field) {
    for (const auto& [key, value] : in)
      if (key == field)
        return value;
    return {};
  }
};

struct http_response {
  unsigned status = 200;
  std::string content_type = "application/json";
  std::string body = {};
  http_fields headers = {}; ///< additional ones; the server sets those for the body and the connection
  /// Sent in place of `body`, in chunks. May never end, for example for server-sent events.
  std::shared_ptr<http_body> stream = nullptr;
  /// A long body of known size, which is sent in place of `body`. With an `ETag` header, clients can get a
  /// range of it.
  struct content {
    std::uint64_t size; ///< bytes
    /// Makes the body of `size` bytes from `first` on. It may go on behind them.
    std::function<std::shared_ptr<http_body>(std::uint64_t first, std::uint64_t size)> open;
    std::uint64_t first = 0;
  };
  std::optional<content> file = {};
  /// For server-sent events: each piece leaves at once, and the connection counts for
  /// http_limits::live_streams.
  bool is_live = false;
  /// The server ends a live stream after this time.
  std::optional<std::chrono::milliseconds> ends_after = {};
  /// Makes the answer a WebSocket, whose code must be thread-safe. This function gets each message of the
  /// client, and returns false to slow that client down. Each piece of `stream` has lines of text for the
  /// client, and an error closes the WebSocket.
  std::function<bool(std::string_view message)> receive = nullptr;
  std::shared_ptr<void> held = nullptr; ///< The server keeps this object until it has sent the whole answer.
};

/// Must be called at most once, on any thread and at any time.
using http_reply = std::function<void(http_response)>;
/// Must not block, as other requests wait for it.
using http_handler = std::function<void(const http_request&, http_reply)>;

http_response json_response(std::string json);
/// Answers {"error": "why"}.
http_response http_error(unsigned status, std::string_view why);

/// A body of one piece.
std::shared_ptr<http_body> whole_body(std::string text);

constexpr std::size_t small_body_bytes = 65'536;
/// Reads a small body as a whole. The error is ready to be sent. Without a body, the text is empty.
void read_whole(const http_request& asked, std::function<void(expected<std::string, http_response>)> done,
                std::size_t bytes_max = small_body_bytes);

} // namespace troupe
