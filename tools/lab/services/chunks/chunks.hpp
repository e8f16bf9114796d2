// SPDX-License-Identifier: BSD-3-Clause
// The laboratory's parts for chunks: a workload that puts files on some nodes, looks for their chunks in the
// stores of all nodes, and then reads the files everywhere. Checks of both, one by one, as nodes that can get
// chunks from others hide that they lack some. And nodes that break the rules of the exchange.
#pragma once

#include "messages/coding/chunk_kinds.hpp"
#include "tools/lab/run/observation.hpp"
#include "tools/lab/services/services.hpp"

#include <utility>

namespace troupe::lab {

void add_chunks(service_tables& to);

/// [[workload]] of kind "chunks".
struct chunks_spec {
  static constexpr std::string_view kind = "chunks";

  std::uint32_t chunks = 200;                      ///< in all files together, at least; 1 to 100,000
  std::uint32_t bytes = 40'000;                    ///< size of a file, 1 to 67,108,864
  duration first = std::chrono::seconds{2};        ///< time of the first file
  duration every = std::chrono::milliseconds{100}; ///< mean time between two, exponentially distributed
  std::uint32_t reads = 10;                        ///< files that each node reads at the end, 0 to 100,000
  duration within{}; ///< after the load, until all chunks are where they should be; 0 = no limit
  /// false: nodes do not exchange chunks, and the workload stores each one on all nodes that should have it.
  bool sync = true;

  friend bool operator==(const chunks_spec&, const chunks_spec&) = default;
};

workload_kind chunks_kind();
workload_kind feeds_kind();
workload_kind damage_kind();
/// The workload "feeds" gives each node one feed.
constexpr std::string_view feed_topic = "lab";
/// An update of that feed, without signature and content.
chunks::feed_update blank_update(const peer_id& owner, std::uint64_t number = 0);

/// Faulty nodes, which run as in production except for some messages about chunks.
void add_chunk_liars(service_tables& to);

/// The chunks of the workload are where they should be, all nodes have read their files, followers have got
/// their updates, or an error.
class chunk_event final : public service_event {
public:
  enum class step : std::uint8_t { stored, read, followed, damaged };

  chunk_event(step which, std::size_t count, std::string error)
    : which_(which), count_(count), error_(std::move(error)) {}

  step which() const { return which_; }
  std::size_t count() const { return count_; } ///< chunks
  const std::string& error() const { return error_; }
  std::uint64_t number() const override { return count_ + error_.size(); }
  std::string text() const override {
    return error_.empty() ? std::to_string(count_) + (which_ == step::read ? " chunks read" : " chunks found")
                          : error_;
  }

private:
  step which_;
  std::size_t count_;
  std::string error_;
};

} // namespace troupe::lab
