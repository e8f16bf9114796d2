// SPDX-License-Identifier: BSD-3-Clause
// The port at which commands look for a node, and who may leave it when it is taken
// (docs/decisions/0060-safe-defaults.md).
#pragma once

#include "transport/http/http_client.hpp"

#include <algorithm>

#include <sys/stat.h>

namespace troupe {

inline const transport::http_address usual_api_address{"127.0.0.1", 4080};

/// The API of a worker answers /livez with the id of its cluster in this header.
constexpr auto cluster_header = "troupe-cluster";

/// Each API answers /livez with its current_folder_id() in this header.
constexpr auto folder_header = "troupe-folder";

/// Tells the current folder from all others of this machine, and does not reveal its path.
inline std::string current_folder_id() {
  struct stat found{};
  return ::stat(".", &found) == 0 ? std::to_string(found.st_dev) + "-" + std::to_string(found.st_ino)
                                  : "none";
}

/// Whether the API at the usual port has this header, or nothing if it does not answer within two seconds.
inline std::optional<bool> usual_port_says(const http_fields::value_type& header) {
  const auto alive = transport::http_fetch(usual_api_address, {"GET", "/livez"}, std::chrono::seconds{2});
  return alive ? std::optional{std::ranges::count(alive->headers, header) > 0} : std::nullopt;
}

} // namespace troupe
