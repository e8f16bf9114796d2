// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/flows/abort_orders.hpp"
#include "actors/durable/flows/flow_ownership.hpp"

#include <fmt/format.h>

#include <ranges>

namespace troupe::durable {
namespace {

/// Calls `ended` for each task and ask that has ended, with the turn that has its end. Returns the others.
std::map<std::uint64_t, loose_step> walk_work(const stored_flow& stored, const auto& ended) {
  std::map<std::uint64_t, loose_step> open;
  for (auto next = stored.record.first_step; const auto& turn : stored.journal) {
    if (const auto step = open.extract(turn.woken_by))
      ended(step.mapped(), turn);
    for (const auto& step : turn.steps)
      if (const auto number = next++; step.sort == step_sort::ask || step.sort == step_sort::task)
        open.emplace(number, loose_step{number, false, step.text(), step.asks_flow ? step.subject : ""});
    for (const auto number : turn.cancelled)
      if (const auto step = open.find(number); step != open.end())
        step->second.is_cancelled = true;
  }
  return open;
}

} // namespace

std::vector<letter> abort_orders(const stored_flow& stored, flow_frame* replayed) {
  const auto& self = stored.record.start.to;
  const auto id = stored.record.id;
  auto orders = replayed != nullptr ? flow_ownership{*replayed}.owed_news() : std::vector<letter>{};
  const auto report = [&](const loose_step& step, std::string_view table, std::string_view body,
                          std::string_view fate) {
    auto news = replayed != nullptr ? std::nullopt : news_of(self, id, step, table, body);
    if (!news)
      return;
    news->reason =
      fmt::format("an operator has ended the flow {}, whose code cannot run (so check whether this "
                  "is dealt with): it may have missed that `{}` {}",
                  flow_id_text(id), step.text, fate);
    orders.push_back(*std::move(news));
  };
  const auto open = walk_work(stored, [&](const loose_step& step, const journal_turn& end) {
    if (step.is_cancelled)
      report(step, end.table, end.body, "has happened after its cancellation");
    else if (is_refusal_table(end.table)) // As it may be dealt with, only `--force` sends it again.
      report(step, uncertain_table, end.body, fmt::format("was refused: {}", reason_in(end.body)));
  });
  for (const auto& step : open | std::views::values) {
    if (!step.asked_flow.empty())
      orders.push_back(cancellation_of_ask(self, {id, step.number}, receiver_in(step.asked_flow)));
    report(step, uncertain_table, {}, "has not ended (the step may still happen)");
  }
  return orders;
}

} // namespace troupe::durable
