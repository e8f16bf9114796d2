// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/store/group_check.hpp"

#include "messages/codec/chunks_codec.hpp"

namespace troupe::chunks {
namespace {

/// A list that is lost counts as one chunk, as nobody knows which of its chunks are still there.
store_result<> count_losses(store::value_store& values, group_table& groups, store::check_report& report) {
  const auto unreadable = values.count_damaged_stretches();
  if (!unreadable)
    return unexpected(unreadable.error());
  report.unreadable = *unreadable;
  std::set<digest> missing, for_others, files;
  for (auto at = groups.all().begin(); values.has_losses() && at != groups.all().end(); ++at) {
    const auto& which = at->second;
    auto lacking = groups.chunks_of(at->first);
    if (!lacking)
      return unexpected(lacking.error());
    if (lacking->empty())
      lacking->push_back(which.id);
    std::erase_if(*lacking, [&](const digest& address) { return values.has(address).value_or(false); });
    (which.use == group_table::role::held ? for_others : missing).insert(lacking->begin(), lacking->end());
    if (!lacking->empty() && which.use != group_table::role::held)
      files.insert(which.file);
  }
  // A pin that has lost a whole group, or was interrupted, has no list of what it lacks.
  for (const auto& [root, state] : groups.pins())
    if ((state.was_complete || state.upload.expired()) && state.chunks != group_table::all_chunks &&
        files.insert(root).second)
      missing.insert(root);
  std::erase_if(for_others, [&](const digest& address) { return missing.contains(address); });
  report.missing = missing.size();
  report.missing_for_others = for_others.size();
  report.incomplete = {files.begin(), files.end()};
  return groups.check_pins(values.has_losses());
}

} // namespace

store_result<store::check_report> check_next_group(store::value_store& values, group_table& groups,
                                                   store::check_report report) {
  const auto at = groups.all().lower_bound({report.next.first[0], report.next.second});
  report.total = values.size() + report.damaged;
  report.is_complete = at == groups.all().end();
  if (report.is_complete)
    return count_losses(values, groups, report).map([&] { return std::move(report); });
  const auto list = groups.chunks_of(at->first);
  if (!list)
    return unexpected(list.error());
  report.next = {{static_cast<std::uint8_t>(at->first.first)}, at->first.second + 1};
  for (const auto& address : *list) {
    const auto chunk = values.read_all({&address, 1}, chunk_data_max);
    if (!chunk && chunk.error() != store::store_errc::record_damaged)
      return unexpected(chunk.error());
    ++report.checked;
    if (chunk && checked_address(*chunk) == address)
      continue;
    const auto known = values.forgotten(); // a chunk that is in several groups counts once
    if (const auto done = values.forget(address); !done)
      return unexpected(done.error());
    report.damaged += values.forgotten() - known;
  }
  report.checked = std::min(report.checked, report.total);
  return report;
}

std::string broken_invariant_of(store::value_store& values, const group_table& groups,
                                const bin_numbers& newest) {
  for (const auto& [at, group] : groups.all()) {
    const auto declared = values.find(group.id);
    if (at.second > group.last || group.last > newest[at.first])
      return "a group has numbers that were never given out";
    if (declared && !*declared)
      return "a group is not declared to the value store";
  }
  for (const auto& [root, pin] : groups.pins())
    if (pin.chunks > 0 && groups.of_file(root, group_table::role::pinned).empty())
      return "a pin has chunks, but no groups";
  return values.broken_invariant();
}

} // namespace troupe::chunks
