// SPDX-License-Identifier: BSD-3-Clause
// `troupe gc` and `check`: jobs that look after the two stores of a running node, or after one file.
#include "messages/codec/utf8.hpp"
#include "tools/cli/commands.hpp"
#include "tools/cli/interruption.hpp"
#include "tools/cli/node_job.hpp"
#include "tools/cli/progress_line.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <array>
#include <iostream>
#include <vector>

namespace troupe::cli {
namespace {

namespace json = boost::json;

struct file_store {
  const char* name; ///< in the output
  std::string path;
  const char* unit; ///< of a check
};

/// A command that runs one job in each store.
struct upkeep {
  std::string command;      ///< also the end of the path
  http_fields chunks_query; ///< only for the store of chunks
  const char* doing;
  std::vector<const char*> counts; ///< that each result has
};

struct upkeep_outcome {
  /// For each store its result, or null if it has failed or the node runs without it.
  json::object results;
  int code = exit_ok;
};

const std::array<file_store, 2> file_stores{
  {{"blocks", "/blocks", "parts"}, {"overlay", "/chunks", "chunks"}}};

job_result run_in_store(const file_options& options, const upkeep& what, const file_store& in) {
  progress_line shown{options.json ? "" : fmt::format("{} {}", what.command, in.name), 0};
  shown.show(what.doing);
  const auto query = in.path == "/chunks" ? what.chunks_query : http_fields{};
  auto done = run_job(options, in.path + "/" + what.command, query, [&](const json::object& now) {
    if (const auto checked = number_in(now, "checked"), total = number_in(now, "total"); checked && total)
      shown.show(fmt::format("{} of {} {}", *checked, *total, in.unit));
  });
  for (const auto* name : what.counts)
    if (done && !number_in(*done, name))
      return unexpected(unreadable_answer());
  return done;
}

/// A store that fails does not keep the job from the other one. Reports the failures.
upkeep_outcome run_in_stores(const file_options& options, const upkeep& what) {
  const interruption told{[command = what.command] { return command + ": interrupted"; }};
  upkeep_outcome made;
  std::string failure;
  bool has_result = false;
  for (const auto& store : file_stores) {
    const auto done = run_in_store(options, what, store);
    made.results[store.name] = done ? json::value(*done) : json::value(nullptr);
    has_result = has_result || done.has_value();
    if (done || done.error().text == failure || (store.path == "/chunks" && runs_without_chunks(options)))
      continue;
    failure = done.error().text;
    complain(fmt::format("{}: {}: {}", what.command, store.name, failure));
  }
  if (!failure.empty())
    made.code = has_result ? exit_partial : exit_failed;
  return made;
}

/// Adds up one count of the stores, and puts the sum beside their results.
std::uint64_t add_total(json::object& results, const char* count) {
  std::uint64_t sum = 0;
  for (const auto& store : file_stores)
    if (const auto* one = results.at(store.name).if_object())
      sum += number_in(*one, count).value_or(0);
  results[count] = sum;
  return sum;
}

/// Prints the results as JSON, or a line for each store.
void print_results(const file_options& options, const json::object& results,
                   const std::function<std::string(const file_store&, const json::object&)>& line) {
  if (options.json) {
    std::cout << json::serialize(results) << '\n';
    return;
  }
  for (const auto& store : file_stores)
    if (const auto* one = results.at(store.name).if_object())
      std::cout << fmt::format("{}: {}\n", store.name, line(store, *one));
}

/// Returns what `check` prints for one store.
std::string check_line(const file_store& store, const json::object& result) {
  auto line = fmt::format("{} {} checked, {} damaged", number_in(result, "checked").value(), store.unit,
                          number_in(result, "damaged").value());
  for (const auto& [name, words] : {std::pair{"repaired", "repaired"},
                                    {"missing", "still missing"},
                                    {"missing_for_others", "missing that were held for other nodes"},
                                    {"unreadable", "damaged stretches in the log"}})
    if (const auto count = number_in(result, name).value_or(0); count > 0)
      line += fmt::format(", {} {}", count, words);
  if (const auto* const files = result.if_contains("incomplete"); files != nullptr && files->is_array())
    for (const auto& file : files->get_array())
      line += "\n  incomplete: " + (file.is_string() ? printable(std::string_view{file.get_string()}) : "");
  return line;
}

int check_stores(const file_options& options) {
  auto done =
    run_in_stores(options, {"check", {}, "reading", {"checked", "damaged", "missing", "unreadable"}});
  if (done.code == exit_failed)
    return done.code;
  const auto damaged = add_total(done.results, "damaged");
  const auto missing = add_total(done.results, "missing");
  const auto unreadable = add_total(done.results, "unreadable");
  print_results(options, done.results, check_line);
  if (damaged + missing + unreadable == 0)
    return done.code;
  if (options.json)
    return exit_failed;
  return fail(
    "check",
    missing > 0 ? "neither peers nor parity have what these files lack (put them again, or remove them)"
    : unreadable > 0
      ? "a damaged stretch of the log may have listed further files (see whether `troupe ls` has all "
        "of yours, and then delete the files `damaged-*` below the data directory)"
      : "the node has dropped what was damaged, and gets it again from peers that have it (check the "
        "disk)");
}

int check_file(const file_options& options) {
  const auto done = resolve_place(options, options.cid).and_then([&](const file_place& at) -> job_result {
    if (options.repair && !at.in_overlay)
      return unexpected(explained{"only files of the overlay can be repaired (pin this one on more nodes)"});
    const interruption told{[] { return "check: interrupted"; }};
    progress_line shown{options.json ? "" : "check", 0};
    shown.show("getting the file from other nodes");
    return run_job(options, at.path + "/check",
                   options.repair ? http_fields{{"repair", "true"}} : http_fields{},
                   [&](const json::object& now) {
                     if (const auto checked = number_in(now, "checked")) {
                       const auto total = number_in(now, "total");
                       shown.show(size_text(*checked) + (total ? " of " + size_text(*total) : ""));
                     }
                   });
  });
  if (!done)
    return fail("check", done.error().text);
  const auto* const available = done->if_contains("available");
  const auto* const why = done->if_contains("why");
  if (!available || !available->is_bool())
    return fail("check", unreadable_answer().text);
  if (const auto missing = number_in(*done, "missing").value_or(0); missing > 0 && !options.json)
    std::cout << fmt::format(
      "{} of {} chunks {}\n", missing, number_in(*done, "chunks").value_or(0),
      options.repair
        ? fmt::format("were missing, and {} are stored again", number_in(*done, "repaired").value_or(0))
        : "are missing (--repair stores those again that it can restore)");
  if (options.json)
    std::cout << json::serialize(with_paid(options, *done)) << '\n';
  else if (available->get_bool())
    std::cout << "other nodes can deliver the whole file"
              << (options.cid.starts_with("feed:") ? " (the updates of the feed are not checked)\n" : "\n");
  else
    complain("check: other nodes cannot deliver the file" +
             (why && why->is_string() ? ": " + text_in(*done, "why") : ""));
  return available->get_bool() ? exit_ok : exit_failed;
}

} // namespace

int run_gc(const file_options& options) {
  const auto query = options.all ? http_fields{{"all", "true"}} : http_fields{};
  auto done = run_in_stores(options, {"gc", query, "deleting what is only cached", {"freed"}});
  if (done.code == exit_failed)
    return done.code;
  add_total(done.results, "freed");
  print_results(options, done.results, [](const file_store&, const json::object& one) {
    return size_text(number_in(one, "freed").value()) + " freed";
  });
  return done.code;
}

int run_check(const file_options& options) {
  return options.cid.empty() ? check_stores(options) : check_file(options);
}

} // namespace troupe::cli
