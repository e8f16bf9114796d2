// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/flows/flow_check.hpp"
#include "actors/durable/flows/flow_frame.hpp"
#include "actors/durable/shard/turn_runner.hpp"
#include "actors/durable/threads/crash_watch.hpp"

#include <fmt/format.h>

namespace troupe::durable {
namespace {

unexpected<catalog_error> flows_unreadable(store::store_errc why) {
  return unexpected(
    catalog_error{{fmt::format("the open flows cannot be checked: {}", describe(why))}, false});
}

/// Flows that are stuck or damaged do not count, or one of them would keep every build from starting. A flow
/// that another worker ends between two pages looks damaged.
expected<void, catalog_error> require_replays(const std::vector<kind>& kinds, actor_store& store) {
  constexpr std::size_t page_bytes = 1U << 20U;
  std::uint64_t broken = 0;
  std::string first;
  flow_checker checker{kinds,
                       [&](const flow_record& flow, flow_checker::verdict found, const std::string& why) {
                         if (found == flow_checker::verdict::differs && !flow.is_stuck() && broken++ == 0)
                           first = flow.text() + ": " + why;
                       }};
  for (shard_id shard = 0; shard < static_cast<shard_id>(shard_count); ++shard)
    for (auto rest = range_of({flow_prefix}, page_bytes); rest.from != rest.until;) {
      const auto page = store.scan(shard, rest);
      if (!page && page.error() == store::store_errc::record_damaged)
        break;
      if (!page)
        return flows_unreadable(page.error());
      for (const auto& [key, value] : page->records)
        checker.add(key, value);
      rest.from = page->next;
    }
  checker.finish();
  if (broken == 0)
    return {};
  return unexpected(
    catalog_error{{fmt::format("this program would break {}{}. With the setting durable.break_flows, it "
                               "starts all the same, and such flows become stuck",
                               broken == 1 ? "" : fmt::format("{} open flows, such as ", broken), first)}});
}

} // namespace

void flow_checker::add(const std::string& key, const std::string& value) {
  if (serial_in(key) != 0)
    return flow_ ? flow_->add_turn(key, value) : void();
  finish();
  if (auto record = decode<flow_record>(value))
    flow_ = stored_flow{*std::move(record)};
  else
    report_(flow_named_by(key), verdict::is_damaged, {});
}

void flow_checker::finish() {
  auto flow = std::exchange(flow_, std::nullopt);
  if (!flow)
    return;
  const auto* const of = find_kind(kinds_, flow->record.start.to.kind);
  if (of == nullptr || !flow->is_complete())
    return report_(flow->record, of == nullptr ? verdict::lacks_kind : verdict::is_damaged, {});
  try {
    const crash_scope blame{flow->record.start, nullptr};
    flow_frame frame{*of, flow->record, false};
    frame.replay(*flow);
    report_(flow->record, frame.warning().empty() ? verdict::fits : verdict::has_other_values,
            frame.warning());
  } catch (...) {
    report_(flow->record, verdict::differs, error_of_exception().text);
  }
}

expected<void, catalog_error> fit_flows(const std::vector<kind>& kinds, actor_store& store) {
  return is_new_build(kinds, store).and_then([&](bool is_new) {
    return is_new ? require_replays(kinds, store) : expected<void, catalog_error>{};
  });
}

} // namespace troupe::durable
