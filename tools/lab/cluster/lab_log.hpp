// SPDX-License-Identifier: BSD-3-Clause
// The log of one node in the laboratory. Lines about crashes and refused packets become observations
// and marks. Log lines are also used to inject crashes: an armed log throws in the handler that writes
// the n-th line. Thread-safe.
#pragma once

#include "actors/runtime/node_context.hpp"
#include "tools/lab/venue/venue.hpp"

#include <atomic>
#include <memory>
#include <mutex>
#include <set>
#include <string>

namespace troupe::lab {

/// Rare branches that were taken, by their names in the log.
class mark_set {
public:
  /// Users choose names, too. Further ones are ignored, and longer ones cut.
  static constexpr std::size_t marks_max = 1'000, name_bytes_max = 100;

  void hit(std::string name);
  /// Only for simulations. Null: none.
  void on_hit(std::function<void(const std::string& name, bool is_first)> hook) { hook_ = std::move(hook); }
  std::set<std::string> all() const;

private:
  mutable std::mutex guard_;
  std::set<std::string> names_;
  std::function<void(const std::string&, bool)> hook_;
};

class lab_log final : public log_sink {
public:
  struct options {
    node_index node = 0;
    venue* at = nullptr;
    std::shared_ptr<witness> tell;
    std::shared_ptr<mark_set> marks;
    bool print = false; ///< also print every line to standard error
    std::function<bool()> is_disk_failing = [] { return false; };
  };

  explicit lab_log(options with) : with_(std::move(with)) {}

  /// The handler that writes the `nth` line from now on throws, once. Warnings and errors do not count, as
  /// exception handlers write them too. 0 cancels it.
  void arm(std::uint64_t nth) { lines_left_ = nth; }

  bool wants(log_level level) const override;
  void write(log_level level, std::string_view actor, time_point at, std::string_view line) override;

private:
  void judge(log_level level, std::string_view actor, std::string_view line);

  options with_;
  std::atomic<std::uint64_t> lines_left_{0};
};

} // namespace troupe::lab
