// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/cluster/lab_log.hpp"

#include "messages/codec/utf8.hpp"
#include "tools/lab/cluster/node_life.hpp"

#include <cstdio>
#include <stdexcept>

namespace troupe::lab {
namespace {

constexpr std::string_view refusal = "dropping packet: ";
constexpr std::string_view blame = " misbehaved: ";

/// The error name without its details: "SourceAlreadyHasPendingMsg" for "SourceAlreadyHasPendingMsg(n1.3)".
std::string first_word(std::string_view text) {
  return std::string{text.substr(0, text.find_first_of("( :"))};
}

} // namespace

void mark_set::hit(std::string name) {
  const std::scoped_lock lock{guard_};
  name = printable(name, name_bytes_max);
  const bool is_first = names_.size() < marks_max && names_.insert(name).second;
  if (hook_)
    hook_(name, is_first);
}

std::set<std::string> mark_set::all() const {
  const std::scoped_lock lock{guard_};
  return names_;
}

bool lab_log::wants(log_level level) const {
  return level != log_level::off &&
         (level >= log_level::info || (level == log_level::debug && lines_left_ > 0) || with_.print);
}

void lab_log::judge(log_level level, std::string_view actor, std::string_view line) {
  if (const auto found = line.find(refusal); found != std::string_view::npos)
    with_.marks->hit(first_word(line.substr(found + refusal.size())));
  if (const auto found = line.find(blame); found != std::string_view::npos)
    with_.tell->saw({with_.at->now(), with_.node,
                     std::make_shared<const blame_event>(std::string{line.substr(0, found)},
                                                         std::string{line.substr(found + blame.size())})});
  const auto where = [&] { return std::string{actor} + ": " + std::string{line}; };
  const bool crashed = level == log_level::error && line.starts_with("crashed");
  // The actor of a store ends if it cannot open it, so that its supervisor tries again later.
  const bool is_disk_fault =
    crashed && line.find(" cannot be opened") != std::string_view::npos && with_.is_disk_failing();
  if (crashed && !is_disk_fault && line.find(injected_text) == std::string_view::npos)
    with_.tell->saw({with_.at->now(), with_.node, misfortune{"a crash nobody caused: " + where()}});
  if (line.starts_with("escalates"))
    with_.tell->saw({with_.at->now(), with_.node, misfortune{"no restarts left: " + where()}});
  if (line.starts_with("kills "))
    with_.tell->saw({with_.at->now(), with_.node, misfortune{"did not stop: " + where()}});
}

void lab_log::write(log_level level, std::string_view actor, time_point at, std::string_view line) {
  if (with_.print)
    std::fprintf(stderr, "%.6f %.*s: %.*s\n", static_cast<double>(at.time_since_epoch().count()) / 1e9,
                 static_cast<int>(actor.size()), actor.data(), static_cast<int>(line.size()), line.data());
  if (level >= log_level::info)
    judge(level, actor, line);
  // Packet lines exist only when the log is printed. Counting them would make a
  // printed run differ from others.
  if (level >= log_level::warn || level == log_level::trace)
    return;
  if (actor.find('/') == std::string_view::npos) // the node ends with its root; other faults do that
    return;
  auto left = lines_left_.load();
  while (left > 0 && !lines_left_.compare_exchange_weak(left, left - 1))
    continue;
  if (left != 1)
    return;
  with_.tell->saw({with_.at->now(), with_.node, injected{"throw in " + std::string{actor}}});
  throw std::runtime_error{std::string{injected_text}};
}

} // namespace troupe::lab
