// SPDX-License-Identifier: BSD-3-Clause
// The HTTP API (docs/reference/http-api.md) of one node, or of several in one process. Runs on threads of
// its own.
#pragma once

#include "node/node.hpp"

namespace troupe {

class api_server {
public:
  struct options {
    /// `host:port`, or "auto": 127.0.0.1:4080. If that is taken, a node without durable actors takes a free
    /// port.
    std::string address = "auto";
    /// Required unless the address is on loopback. If it is empty, the tokens of the first node count.
    std::string token = {};
    std::vector<api_route> routes = {}; ///< in addition to those of the nodes; with full paths
    std::function<bool()> ready = nullptr; ///< a further condition of /readyz; it must not block
    std::string front_page = "/";          ///< the file of the web page that is shown first
    /// If this is not empty, requests that would store files, pins, feeds or policies get 409 with this text.
    std::string cannot_store = {};
    /// These two tokens open only some routes of the nodes, and need `token` beside them.
    std::string read_token = {};
    std::string call_token = {};
    /// With these two PEM files, the API speaks only TLS. They may be replaced while it runs.
    std::string certificate = {};
    std::string key = {};
    bool is_behind_proxy = false; ///< Beyond loopback, the API takes tokens without TLS.
    std::string cluster = {};     ///< The id of the cluster whose actors this API serves, if there is one.
  };

  /// Returns the address, the tokens and the files for TLS that the settings name.
  static options options_of(const node_config& config);

  /// Begins to serve. At least one node; all must exist for longer than the server. /api/v1/network and
  /// /metrics are about all of them, and what services serve about the first one. The error is one line for
  /// the user.
  static expected<std::unique_ptr<api_server>, explained> start(runtime& shared, std::vector<node*> nodes,
                                                                options with);
  ~api_server(); ///< closes all connections

  /// Takes no more connections, and waits until the requests under way are answered, but at most `limit`.
  void finish(duration limit);

  std::string url() const; ///< "http://127.0.0.1:4080", or with https

private:
  api_server();
  struct impl;
  std::unique_ptr<impl> impl_;
};

} // namespace troupe
