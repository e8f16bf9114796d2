// SPDX-License-Identifier: BSD-3-Clause
// The promise of `troupe put --overlay`: a workload that puts files and waits for their copies, and the check
// that each file for which both succeeded can be read at the end. The check excuses no loss, so the scenario
// must leave one honest copy, and time for it to spread.
#pragma once

#include "tools/lab/run/observation.hpp"
#include "tools/lab/services/services.hpp"

namespace troupe::lab {

/// [[workload]] of kind "uploads".
struct uploads_spec {
  static constexpr std::string_view kind = "uploads";

  std::uint32_t rounds = 3;
  duration first = std::chrono::seconds{2};        ///< time of the first round
  duration every = std::chrono::milliseconds{500}; ///< mean time between two, exponentially distributed
  std::vector<node_index> from;                    ///< who puts files; empty: every node
  bool together = false;           ///< in a round all of them put a file, and not only a drawn one
  std::uint32_t bytes = 20'000;    ///< sizes are drawn from half of this to all of it
  std::uint32_t entries = 0;       ///< not 0: the bytes are put as a folder with so many files
  std::uint8_t parity = 0;         ///< chunks in each group
  std::uint32_t acknowledged = 1;  ///< files, at least
  bool leave = false;              ///< a node leaves for good as soon as its puts are over
  std::uint32_t quota_mb = 20'480; ///< `chunks.quota_mb` of all nodes
  duration check_every{};          ///< all nodes verify their chunks so often; 0 = never

  friend bool operator==(const uploads_spec&, const uploads_spec&) = default;
};

workload_kind uploads_kind();
check_kind acknowledged_kind();

/// How the reading at the end of a workload went.
class uploads_event final : public service_event {
public:
  struct totals {
    std::size_t acknowledged = 0; ///< files
    std::uint64_t deleted = 0;    ///< chunks, by the nodes that are up, to make room
    std::string error;            ///< the first one, or empty
  };

  explicit uploads_event(totals found) : found_(std::move(found)) {}

  const totals& found() const { return found_; }
  std::uint64_t number() const override { return found_.acknowledged + found_.error.size(); }
  std::string text() const override { return found_.error; }

private:
  totals found_;
};

} // namespace troupe::lab
