// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/flows/abort_orders.hpp"
#include "actors/durable/flows/flow_ownership.hpp"

#include <fmt/format.h>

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

/// Only the flow's code knows which steps it has seen, and what has become of its sub-flows. So one dead
/// letter stands for the whole flow, and a further one keeps each refusal, and each result of a cancelled
/// step.
std::vector<letter> news_without_replay(const stored_flow& stored) {
  const auto& self = stored.record.start.to;
  const auto id = stored.record.id;
  std::vector<letter> all;
  const auto report = [&](const loose_step& step, std::string_view table, std::string_view body,
                          std::string_view doubt) {
    if (auto news = news_of(self, id, step, table, body)) {
      news->reason =
        fmt::format("an operator has ended the flow {}, whose code cannot run: {}", flow_id_text(id), doubt);
      all.push_back(*std::move(news));
    }
  };
  report({0, false, {}}, uncertain_table, {}, "check its steps, which `durable flows show` lists");
  walk_work(stored, [&](const loose_step& step, const journal_turn& end) {
    const auto doubt = [&](std::string_view fate) {
      return fmt::format("check whether it has dealt with `{}`, which {}", step.text, fate);
    };
    if (step.is_cancelled)
      report(step, end.table, end.body, doubt("has happened after its cancellation"));
    else if (is_refusal_table(end.table)) // As it may be dealt with, only `--force` sends it again.
      report(step, uncertain_table, end.body, doubt(fmt::format("was refused: {}", reason_in(end.body))));
  });
  return all;
}

} // namespace

std::vector<letter> abort_orders(const stored_flow& stored, flow_frame* replayed) {
  auto orders = replayed != nullptr ? flow_ownership{*replayed}.owed_news() : news_without_replay(stored);
  for (const auto& [number, step] : walk_work(stored, [](const auto&...) {}))
    if (!step.asked_flow.empty())
      orders.push_back(cancellation_of_ask(stored.record.start.to, {stored.record.id, number},
                                           receiver_in(step.asked_flow)));
  return orders;
}

} // namespace troupe::durable
