// SPDX-License-Identifier: BSD-3-Clause
// A server of PostgreSQL on loopback, for the laboratory and the benchmarks. It has a temporary folder and a
// random password, and ends with this object. Throws std::runtime_error if it does not start.
#pragma once

#include "actors/store/posix_file.hpp"
#include "tools/process/child_process.hpp"

#include <cstdint>

namespace troupe {

class postgres_process {
public:
  postgres_process();
  ~postgres_process() { crash(); }
  postgres_process(const postgres_process&) = delete;
  postgres_process& operator=(const postgres_process&) = delete;

  /// Empty if Debian's package `postgresql` is not installed.
  static std::string programs();

  /// Ends it without a checkpoint. start() brings it back with its data.
  void crash();
  void start();
  std::uint16_t port() const { return port_; }
  /// `through` is the port of a proxy, or 0.
  std::string url(std::uint16_t through = 0) const;

private:
  temporary_directory folder_;
  std::string password_;
  store::unique_fd reservation_; ///< Without it, another program could get the port while the server is down.
  std::uint16_t port_;
  std::optional<child_process> server_;
};

} // namespace troupe
