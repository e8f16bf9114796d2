// SPDX-License-Identifier: BSD-3-Clause
// The commands that open a store themselves: `durable backup`, `check`, `copy` and `pause --data`, and
// `cluster adopt`.
#include "tools/cli/durable_flags.hpp"

#include "actors/durable/store/embedded_store.hpp"
#include "actors/durable/store/postgres_store.hpp"
#include "actors/durable/store/store_copy.hpp"
#include "actors/durable/store/stored_pause.hpp"
#include "actors/durable/store_check.hpp"
#include "actors/durable/store_identity.hpp"
#include "actors/store/data_directory.hpp"
#include "messages/codec/utf8.hpp"
#include "node/cluster/cluster_file.hpp"
#include "node/cluster/worker.hpp"
#include "node/program.hpp"
#include "tools/cli/cluster_api.hpp"
#include "tools/cli/commands.hpp"
#include "tools/cli/progress_line.hpp"
#include "tools/process/machine_clock.hpp"
#include "transport/address/interfaces.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>
#include <unistd.h>

#include <iostream>

namespace troupe::cli {
namespace {

struct opened_actor_store {
  std::optional<store::data_directory> directory; ///< holds the lock
  std::shared_ptr<durable::actor_store> records;
};

/// A mistyped URL counts, too, so that no message shows its password as a part of a path.
bool is_store_url(const std::string& place) {
  return place.find_first_of(":=") != std::string::npos && !place.starts_with('/') &&
         !place.starts_with("./");
}

expected<opened_actor_store, explained> open_actor_store(const std::string& place, bool must_exist) {
  transport::raise_descriptor_limit(); // A store keeps all its files open.
  const auto warn = [](const std::string& line) { complain("durable: " + line); };
  if (is_store_url(place))
    return durable::open_postgres_store(place, std::make_shared<machine_clock>(), warn,
                                        must_exist ? "it has no tables of troupe" : "")
      .map([](auto records) { return opened_actor_store{std::nullopt, std::move(records)}; });
  const auto folder = std::filesystem::path{place} / durable::embedded_store_folder;
  if (std::error_code ignored; must_exist && !std::filesystem::exists(folder, ignored))
    return unexpected(explained{"there are no durable actors in " + printable(place)});
  if (std::error_code ignored; std::filesystem::exists(folder.parent_path() / "cluster.json", ignored))
    return durable::open_shared_store(folder, std::make_shared<machine_clock>()).map([](auto records) {
      return opened_actor_store{std::nullopt, std::move(records)};
    });
  auto directory = store::data_directory::open(place);
  if (!directory)
    return unexpected(directory.error());
  return durable::open_embedded_store(folder, std::make_shared<machine_clock>(), warn).map([&](auto records) {
    return opened_actor_store{*std::move(directory), std::move(records)};
  });
}

std::string lease_owner(const char* command) {
  return fmt::format("{}-{}-{}", command, ::getpid(),
                     std::chrono::system_clock::now().time_since_epoch().count());
}

using store_findings = std::vector<durable::store_report::finding>;

boost::json::array findings_json(const store_findings& findings) {
  boost::json::array all;
  for (const auto& each : findings)
    all.push_back(boost::json::object{
      {"kind", each.kind}, {"what", each.what}, {"count", each.count}, {"example", each.example}});
  return all;
}

boost::json::object report_json(const durable::store_report& report) {
  boost::json::array kinds;
  for (const auto& [name, counts] : report.kinds)
    kinds.push_back(boost::json::object{
      {"kind", name},
      {"version", counts.version},
      {"stored_version", counts.stored_version == 0 ? boost::json::value() : counts.stored_version},
      {"states", counts.states},
      {"older_states", counts.older_states},
      {"messages", counts.messages},
      {"timers", counts.timers},
      {"tasks", counts.tasks},
      {"dead_letters", counts.dead_letters},
      {"entries", counts.entries},
      {"flows", counts.flows}});
  boost::json::array refusals;
  for (const auto& each : report.refusals)
    refusals.emplace_back(mended_utf8(each));
  return {{"kinds", std::move(kinds)},
          {"refusals", std::move(refusals)},
          {"failures", findings_json(report.failures)},
          {"lacking", findings_json(report.lacking)},
          {"warnings", findings_json(report.warnings)}};
}

void print_findings(const char* title, const store_findings& findings) {
  for (const auto& each : findings)
    std::cout << fmt::format("{}: {}{}{}: {} (such as {})\n", title, each.kind, each.kind.empty() ? "" : ": ",
                             each.what, each.count, each.example);
}

void print_report(const durable::store_report& report) {
  for (const auto& [name, counts] : report.kinds)
    std::cout << fmt::format(
      "{}: version {} ({}); states {} (older {}), messages {}, timers {}, tasks {}, dead letters {}{}{}\n",
      name, counts.version,
      counts.stored_version == 0 ? "not stored yet" : fmt::format("stored {}", counts.stored_version),
      counts.states, counts.older_states, counts.messages, counts.timers, counts.tasks, counts.dead_letters,
      counts.entries == 0 ? "" : fmt::format(", entries {}", counts.entries),
      counts.flows == 0 ? "" : fmt::format(", flows {}", counts.flows));
  for (const auto& each : report.refusals)
    std::cout << "would not start: " << printable(each) << '\n';
  print_findings("would fail", report.failures);
  print_findings("not in this program", report.lacking);
  print_findings("warning", report.warnings);
}

} // namespace

int run_durable_check(const durable_options& options) {
  transport::raise_descriptor_limit();
  const std::filesystem::path place{options.data};
  const bool is_backup = durable::is_store_folder(place);
  const auto records =
    is_store_url(options.data)
      ? durable::view_postgres_store(options.data, std::make_shared<machine_clock>())
      : durable::view_embedded_store(is_backup ? place : place / durable::embedded_store_folder);
  if (!records)
    return fail("durable check", records.error().text);
  progress_line progress{options.json ? "" : "durable check", 0};
  const auto report =
    durable::check_store(this_program().kinds, **records, [&](std::size_t size) { progress.add(size); });
  progress.end();
  if (!report)
    return fail("durable check", report.error().text);
  if (options.json)
    std::cout << report_json(*report) << '\n';
  else
    print_report(*report);
  if (!report->refusals.empty() || !report->failures.empty())
    return fail("durable check", "this program does not fit the store");
  if (!report->lacking.empty()) {
    complain("durable check: the store has kinds or messages that this program lacks");
    return exit_partial;
  }
  if (!options.json)
    std::cout << "this program can read all that is stored\n";
  return exit_ok;
}

int run_stored_pause(const std::string& command, const durable_options& options, bool is_paused) {
  const auto changed = open_actor_store(options.data, true).and_then([&](const opened_actor_store& store) {
    return durable::set_stored_pause(*store.records, lease_owner("pause"), {options.kind, options.key},
                                     is_paused);
  });
  if (!changed)
    return fail(command, changed.error().text);
  std::cout << (options.json ? "{}\n" : "");
  return exit_ok;
}

int run_cluster_adopt(const cluster_options& options) {
  const bool is_embedded = options.store == cluster::embedded_store;
  if (!is_embedded && !is_store_url(options.store))
    return usage_error("cluster", "adopt needs --store with a URL of PostgreSQL, or with the word embedded");
  const auto adopted = cluster::read_cluster_file(options.folder).and_then([&](const auto& own) {
    return open_actor_store(is_embedded ? options.folder : options.store, true)
      .and_then([&](const auto& store) {
        return durable::give_store_to(*store.records, own.id, lease_owner("adopt"));
      });
  });
  if (!adopted)
    return cluster_failed(adopted.error().text);
  std::cout << fmt::format("the store {} belongs to the cluster {} now\n", adopted->id, adopted->cluster);
  return exit_ok;
}

int run_durable_backup(const durable_options& options) {
  transport::raise_descriptor_limit();
  const auto folder = std::filesystem::path{options.data} / durable::embedded_store_folder;
  progress_line progress{options.json ? "" : "durable backup", 0};
  const auto copied =
    durable::copy_embedded_store(folder, options.copy, [&](std::size_t size) { progress.add(size); });
  progress.end();
  if (!copied)
    return fail("durable backup", copied.error().text);
  if (options.json)
    std::cout << boost::json::object{{"copy", mended_utf8(options.copy)}} << '\n';
  else
    std::cout << "copied to " << options.copy << '\n';
  return exit_ok;
}

int run_durable_copy(const durable_options& options) {
  const auto source = open_actor_store(options.data, true);
  const auto target = source ? open_actor_store(options.copy, false) : unexpected(source.error());
  if (!target)
    return fail("durable copy", target.error().text);
  progress_line progress{options.json ? "" : "durable copy", 0};
  const auto actors = durable::copy_store(*source->records, *target->records, lease_owner("copy"),
                                          [&](std::size_t size) { progress.add(size); });
  progress.end();
  if (!actors)
    return fail("durable copy", actors.error().text);
  if (options.json)
    std::cout << boost::json::object{{"actors", *actors}} << '\n';
  else
    std::cout << "actors copied: " << *actors << '\n';
  return exit_ok;
}

} // namespace troupe::cli
