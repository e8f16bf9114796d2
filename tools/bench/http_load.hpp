// SPDX-License-Identifier: BSD-3-Clause
// Callers that each send a request on a connection of their own, and wait for its answer before the next one.
// One thread serves all of them, so that they take little time from the server.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>

namespace troupe::bench {

/// Sends a POST without a body for each path that `next_path` gives, until that is empty. `answered` gets the
/// body of each answer, and its time. Throws std::runtime_error unless all have the status 200.
void post_all(std::uint16_t loopback_port, std::size_t callers, const std::function<std::string()>& next_path,
              const std::function<void(std::string_view body, std::chrono::nanoseconds taken)>& answered);

} // namespace troupe::bench
