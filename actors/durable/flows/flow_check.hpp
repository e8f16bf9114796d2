// SPDX-License-Identifier: BSD-3-Clause
// Finds the open flows that a program would break, by replaying them (docs/guides/flows.md, "Changing a
// flow"). The functions block, and run the code of the user on the caller's thread.
#pragma once

#include "actors/durable/catalog.hpp"
#include "actors/durable/flows/flow_records.hpp"

namespace troupe::durable {

/// Throws if this kind would lose a value of a result that a step of its flows has not got yet.
void require_whole_result(const kind& of, std::string_view table, std::string_view body);

/// Takes the records with flow_prefix in their order, and replays each flow. It holds one journal at a time.
class flow_checker {
public:
  enum class verdict : std::uint8_t { fits, has_other_values, differs, is_damaged, lacks_kind };
  using listener = std::function<void(const flow_record& flow, verdict found, const std::string& why)>;

  flow_checker(const std::vector<kind>& kinds, listener report, bool skips_stuck = false)
    : kinds_(kinds), report_(std::move(report)), skips_stuck_(skips_stuck) {}

  void add(const std::string& key, const std::string& value);
  /// Call this behind the last record.
  void finish();

private:
  const std::vector<kind>& kinds_;
  listener report_;
  bool skips_stuck_;
  std::optional<stored_flow> flow_;
};

/// Fails if this build would make an open flow stuck, or could give it the result of another step. Otherwise
/// returns the number of shards in which damage has ended the scan early.
expected<std::size_t, catalog_error> fit_flows(const std::vector<kind>& kinds, actor_store& store);

} // namespace troupe::durable
