// SPDX-License-Identifier: BSD-3-Clause
// Defines the groups that `troupe bench brb` measures, and formats their results. Pure.
#pragma once

#include "tools/bench/brb_group.hpp"
#include "tools/bench/samples.hpp"
#include "tools/bench/signature_cost.hpp"

#include <boost/json.hpp>

#include <optional>
#include <string>
#include <vector>

namespace troupe::bench {

/// One group, measured under full load and then under a tenth of that rate.
struct run_spec {
  std::string algorithm; ///< name in the report
  std::size_t members;
  std::size_t op_bytes;
  std::uint64_t batch; ///< maximum operations per broadcast; 1 = no batches
  bool fsync;
  placement where;
  bool has_ids = false; ///< Each operation has an id.
};

inline const std::string own_name = "troupe";
inline const std::string original_name = "brb-1.0.10"; ///< the port, on troupe's sessions
inline const std::string crate_name = "brb-crate";     ///< the published crate, in memory

/// The runs with these sizes and batches (empty = all). The original is included only on request.
std::vector<run_spec> specs_of(const std::vector<std::size_t>& members,
                               const std::vector<std::uint64_t>& batches, bool rivals);

/// The samples of one run at one load. Figures that were not measured are empty.
struct run_samples {
  std::size_t taken = 0;
  samples ops_s;
  samples p50_ms;
  samples p99_ms;
  samples messages_per_op;
  samples signatures_per_op;
  samples rss_mb;
};

/// Operations per second delivered by every member, so the slowest one counts. 0 if a
/// member refused a command.
double ops_per_second(const std::vector<member_figures>& members);
/// `each` selects a count of a member. Returns the sum over all members per operation that the group has
/// delivered (the mean over its members). Nothing if none was delivered.
std::optional<double> per_operation(const std::vector<member_figures>& members,
                                    std::uint64_t (*each)(const member_counts&));
/// A run without members, because a process died, counts as one with 0 operations.
void add(run_samples& to, const std::vector<member_figures>& members, placement where);

/// The median. Null if there are no values or one of them is invalid (0).
boost::json::value median_of(const samples& values);
boost::json::object report_of(const run_spec& what, const run_samples& all, int load_pct);

/// Our operations per second at full load, divided by the original's for the same group size, operation size
/// and placement. Null if either is missing.
boost::json::value times_original(const boost::json::array& runs, const run_spec& ours);

/// Whether limit_ratios() needs this run: it has four processes of troupe, which sync.
bool is_for_ratios(const run_spec& run);
/// Compares such runs with a lone operation, and with what their signatures allow on these cores. A field is
/// left out if one of its runs is missing or has failed. docs/reference/benchmarks.md explains the fields.
boost::json::object limit_ratios(const boost::json::array& runs, const signature_cost& cost, unsigned cores);
std::string limit_ratios_text(const boost::json::object& ratios);

/// One line per run, followed by comparisons.
std::string table_of(const boost::json::array& runs);
std::string ratios_of(const boost::json::array& runs);
/// "failed" for null.
std::string number_text(const boost::json::value& number, int digits);

} // namespace troupe::bench
