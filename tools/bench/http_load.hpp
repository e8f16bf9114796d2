// SPDX-License-Identifier: BSD-3-Clause
// Callers that each send a request on a connection of their own, and wait for its answer before the next one.
// One thread serves all of them, so that they take little time from the server.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace troupe::bench {

/// Sends a POST without a body for each path that `next_path` gives, until that is empty. `answered` gets the
/// body of each answer, and its time. Throws std::runtime_error unless all have the status 200.
/// The callers are spread over the ports. Some servers close connections that seem idle. With `reconnects`,
/// the caller then opens a new one and repeats its request, once. With `is_idempotent`, each request has a
/// new Idempotency-Key.
void post_all(const std::vector<std::uint16_t>& loopback_ports, std::size_t callers,
              const std::function<std::string()>& next_path,
              const std::function<void(std::string_view body, std::chrono::nanoseconds taken)>& answered,
              bool reconnects = false, bool is_idempotent = false);

} // namespace troupe::bench
