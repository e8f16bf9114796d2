// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/flows/flow_check.hpp"
#include "actors/durable/api/migration.hpp"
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

/// Passes on the records of all shards that have this prefix, and returns in how many shards damage has ended
/// the scan. The first pages of several shards are read together, which saves round trips to a database.
expected<std::size_t, catalog_error> read_all(actor_store& store, char prefix, const auto& take) {
  std::size_t damaged_shards = 0;
  constexpr std::size_t shards_at_once = 32;
  const auto all = range_of({prefix}, 512U << 10U);
  for (shard_id next = 0; next < static_cast<shard_id>(shard_count);) {
    std::vector<shard_reads> reads;
    while (reads.size() < shards_at_once)
      reads.push_back({next++, {}, {&all, 1}});
    for (auto asked = reads.begin(); auto& first : store.read(reads)) {
      const auto shard = asked++->shard;
      auto page = std::move(first).map([](read_records found) { return std::move(found.pages.front()); });
      for (; page; page = store.scan(shard, {page->next, all.until, all.bytes_max})) {
        for (const auto& [key, value] : page->records)
          take(key, value);
        if (page->next == all.until)
          break;
      }
      if (!page && page.error() != store::store_errc::record_damaged)
        return flows_unreadable(page.error());
      damaged_shards += page ? 0U : 1U;
    }
  }
  return damaged_shards;
}

} // namespace

void require_whole_result(const kind& of, std::string_view table, std::string_view body) {
  const auto migrated = of.migrated_results.find(table);
  require_whole(migrated == of.migrated_results.end() ? table : migrated->second, table, body);
}

/// This check skips stuck and damaged flows, as one such flow would otherwise keep every build from starting.
/// A healthy flow looks damaged, too, if another worker erases its journal during the scan.
expected<std::size_t, catalog_error> fit_flows(const std::vector<kind>& kinds, actor_store& store) {
  std::uint64_t broken = 0;
  std::string first;
  const auto count = [&](const flow_record& flow, flow_checker::verdict found, const std::string& why) {
    if (found == flow_checker::verdict::differs && broken++ == 0)
      first = flow.text() + ": " + why;
  };
  watch_for_crashes();
  flow_checker checker{kinds, count, true};
  auto read = read_all(store, flow_prefix, std::bind_front(&flow_checker::add, &checker));
  checker.finish();
  const auto check_answer = [&](const std::string&, const std::string& value) {
    const auto waiting = decode<letter>(value);
    try {
      if (const auto* const of =
            waiting && waiting->answers_flow() ? find_kind(kinds, waiting->to.kind) : nullptr)
        require_whole_result(*of, waiting->table, waiting->body);
    } catch (const std::runtime_error& loss) {
      if (broken++ == 0)
        first = fmt::format("the flow {}: {}", flow_id_text(waiting->waiter.flow), loss.what());
    }
  };
  if (read && std::ranges::any_of(kinds, &kind::has_flows))
    for (const auto prefix : {outbox_prefix, parked_prefix})
      if (const auto answers = read_all(store, prefix, check_answer); !answers)
        return answers;
  if (!read || broken == 0)
    return read;
  return unexpected(
    catalog_error{{fmt::format("this program would break {}{}. With the setting durable.break_flows, it "
                               "starts all the same, and such flows may become stuck",
                               broken == 1 ? "" : fmt::format("{} open flows, such as ", broken), first)}});
}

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
  if (!flow || !flow->record.has_code() || (skips_stuck_ && flow->record.is_stuck()))
    return;
  const auto* const of = find_kind(kinds_, flow->record.start.to.kind);
  if (of == nullptr || !flow->is_complete())
    return report_(flow->record, of == nullptr ? verdict::lacks_kind : verdict::is_damaged, {});
  try {
    const letter blamed{.to = flow->record.start.to,
                        .table = std::string{flow_table},
                        .reason = "replaying the flow " + flow_id_text(flow->record.id)};
    const crash_scope blame{blamed, nullptr};
    flow_frame frame{*of, flow->record, false};
    frame.replay(*flow);
    for (const auto& due : std::span{flow->journal}.subspan(flow->record.next_turn - flow->record.first_turn))
      if (due.woken_by != 0)
        require_whole_result(*of, due.table, due.body);
    report_(flow->record, frame.warning().empty() ? verdict::fits : verdict::has_other_values,
            frame.warning());
  } catch (...) {
    report_(flow->record, verdict::differs, error_of_exception().text);
  }
}

} // namespace troupe::durable
