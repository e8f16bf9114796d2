// SPDX-License-Identifier: BSD-3-Clause
// The HTTP routes that both file services have for their stores (docs/reference/http-api.md).
#pragma once

#include "actors/runtime/served_file.hpp"
#include "actors/runtime/service_interface.hpp"
#include "actors/store/files/check_report.hpp"
#include "actors/store/files/job_interface.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

namespace troupe::store {

/// The result of the job that gets a file from other nodes. That they cannot deliver it is no error.
inline auto availability(const job::reporter& report) {
  return [report](const expected<void, explained>& got) {
    boost::json::object json{{"available", got.has_value()}};
    if (!got)
      json["why"] = got.error().text;
    report.outcome(std::identity{})(expected<std::string, explained>{boost::json::serialize(json)});
  };
}

/// Returns the result of a check. It names at most 100 files, with the addresses that `text_of` makes.
inline std::string check_json(const check_report& all, std::string (*text_of)(const digest&)) {
  constexpr std::size_t named_max = 100;
  boost::json::array incomplete;
  for (std::size_t i = 0; i < std::min(all.incomplete.size(), named_max); ++i)
    incomplete.emplace_back(text_of(all.incomplete[i]));
  return boost::json::serialize(boost::json::object{{"checked", all.checked},
                                                    {"damaged", all.damaged},
                                                    {"repaired", all.repaired},
                                                    {"missing", all.missing},
                                                    {"missing_for_others", all.missing_for_others},
                                                    {"unreadable", all.unreadable},
                                                    {"incomplete", std::move(incomplete)}});
}

/// Adds /gc and /check. `Files` is the service's class for embedders.
template <class Files>
void add_upkeep_routes(std::vector<api_route>& routes, const Files& of, const caller_handle& timers,
                       std::string (*text_of)(const digest&)) {
  const auto collect = [of, timers](const http_request& asked, const http_reply& reply) {
    const auto all = switch_in(asked, "all", reply);
    if (!all)
      return;
    constexpr bool holds_for_others = !requires(const Files& store) { store.collect_garbage(nullptr); };
    if (*all && !holds_for_others)
      return reply(
        http_error(400, "all=true is only for chunks, as the node holds no other files for others"));
    const auto done = job::start(timers, reply).outcome([](std::uint64_t freed) {
      return fmt::format(R"({{"freed":{}}})", freed);
    });
    if constexpr (holds_for_others)
      of.collect_garbage(*all, done);
    else
      of.collect_garbage(done);
  };
  const auto check = [of, timers, text_of](const http_request&, const http_reply& reply) {
    const auto report = job::start(timers, reply);
    const auto progress = [report](const check_report& now) {
      return report.progress(fmt::format(R"({{"checked":{},"total":{}}})", now.checked, now.total));
    };
    of.check(progress,
             report.outcome([text_of](const check_report& all) { return check_json(all, text_of); }));
  };
  routes.push_back({.path = "/gc", .serve = collect, .method = "POST", .parameters = {"all"}});
  routes.push_back({"/check", check, "POST"});
}

} // namespace troupe::store
