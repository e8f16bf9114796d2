// SPDX-License-Identifier: BSD-3-Clause
// Callers that each send a request over HTTP or a WebSocket, and wait for its answer before the next one.
// One thread serves all of them, so that they take little time from the server.
#pragma once

#include "actors/store/posix_file.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace troupe::bench {

enum class post_style : unsigned char {
  plain,
  idempotent, ///< Each request has a new Idempotency-Key.
  async,      ///< Each request only begins a flow, so its status must be 202 instead of 200.
  flood,      ///< The status may also be 429, and the run ends without waiting for the last answers.
};

struct connection_plan {
  std::vector<std::uint16_t> loopback_ports;
  std::size_t connections;
  /// If this is set, the connections have TLS. It gives the token of each HTTP request and each WebSocket.
  std::function<std::string_view()> next_token = {};
  std::size_t socket_callers = 0; ///< The callers that share each WebSocket. 0 means HTTP.
  bool reconnects = false;
  post_style style = post_style::plain;
};

using path_source = std::function<std::string()>;
using answer_taker = std::function<void(std::string_view body, std::chrono::nanoseconds taken)>;
struct load_connection;

/// Connections that are open before and after a run, as their handshakes would otherwise count as its time.
class http_callers {
public:
  explicit http_callers(connection_plan plan);
  ~http_callers();

  /// Works like post_all(). The paths for a WebSocket are those below /api/v1/durable/.
  void post(const path_source& next_path, const answer_taker& answered);

private:
  void connect(std::size_t index);
  void send(load_connection& on, std::size_t caller, const std::string& path);

  connection_plan plan_;
  std::vector<load_connection> all_;
  std::int64_t run_ = std::chrono::system_clock::now().time_since_epoch().count();
  std::uint64_t requests_ = 0;
};

/// Sends a POST without a body for each path that `next_path` gives, until that is empty. `answered` gets the
/// body of each answer, and its time. Throws std::runtime_error unless all have the status 200.
/// The callers are spread over the ports. Some servers close connections that seem idle. With `reconnects`,
/// the caller then opens a new one and repeats its request, once.
void post_all(const std::vector<std::uint16_t>& loopback_ports, std::size_t callers,
              const path_source& next_path, const answer_taker& answered, bool reconnects = false,
              post_style style = post_style::plain);

/// Returns the first number in the body of an answer. Throws std::runtime_error if there is none.
std::int64_t count_in(std::string_view body);

/// Connections that read server-sent events. The functions throw std::runtime_error if one ends or stays
/// silent.
class event_readers {
public:
  /// Returns once the stream has begun.
  void add(std::uint16_t loopback_port, const std::string& path);
  /// Returns once each reader has got this text.
  void wait_for(std::string_view text) const;

private:
  std::vector<store::unique_fd> sockets_;
};

} // namespace troupe::bench
