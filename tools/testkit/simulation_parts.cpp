// SPDX-License-Identifier: BSD-3-Clause
#include "tools/testkit/simulation_parts.hpp"

#include "messages/codec/frame_writer.hpp"

#include <fmt/format.h>

#include <cstdlib>
#include <stdexcept>

namespace troupe::test {
namespace {

constexpr std::size_t lines_kept = 100;

/// Keeps the last lines of all nodes, and passes everything on.
class keeping_log final : public log_sink {
public:
  keeping_log(std::shared_ptr<log_sink> next, std::shared_ptr<std::deque<std::string>> lines)
    : next_(std::move(next)), lines_(std::move(lines)) {}

  bool wants(log_level level) const override { return next_->wants(level); }
  void write(log_level level, std::string_view actor, time_point at, std::string_view line) override {
    // The steps of each broadcast would push out all other lines.
    if (level > log_level::info || (level == log_level::info && !line.starts_with("[BRB]")))
      lines_->push_back(fmt::format("{:.6f} s: {}: {}", in_seconds(at.time_since_epoch()), actor, line));
    if (lines_->size() > lines_kept)
      lines_->pop_front();
    next_->write(level, actor, at, line);
  }

private:
  std::shared_ptr<log_sink> next_;
  std::shared_ptr<std::deque<std::string>> lines_;
};

lab::scenario empty_scenario() {
  lab::scenario what;
  what.nodes = 0;
  what.signatures = lab::signatures::ed25519; // services may check signatures of others
  return what;
}

} // namespace

simulation::parts::parts(std::uint64_t with)
  : seed(with), nothing(empty_scenario()),
    cluster({.what = &nothing,
             .rng = root.split("cluster"),
             .at = &venue,
             .nodes = ids,
             .tuned = tuned,
             .owners = owners,
             .tell = trouble,
             .marks = marks,
             .print_log = std::getenv("TROUPE_SIM_LOG") != nullptr,
             .prepare = [this](lab::life_options& of) { prepare(of); }}) {
  venue.world()->set_detection(nothing.network.detection);
  venue.hunt_on_all_nodes();
  renew_faults();
}

void simulation::parts::renew_faults() {
  if (nemesis)
    mended.insert(mended.end(), nemesis->faults().begin(), nemesis->faults().end());
  nemesis.emplace(lab::nemesis_options{&nothing, &cluster, &wire, &venue, &plan,
                                       root.split("faults " + std::to_string(++rounds))});
}

std::vector<lab::fault_record> simulation::parts::all_faults() const {
  auto faults = mended;
  faults.insert(faults.end(), nemesis->faults().begin(), nemesis->faults().end());
  return faults;
}

void simulation::parts::prepare(lab::life_options& of) {
  const auto& own = members[of.self];
  of.services = own.runs.services;
  of.settings = own.runs.settings;
  of.data_type = own.runs.data_type;
  of.contacts = {own.contacts.begin(), own.contacts.end()};
  of.introduces = true;
  of.context.log = std::make_shared<keeping_log>(of.context.log, lines);
  of.spoil = [this, to = of.self](peer::lane_spec lane, const peer::peers_handle&) {
    return with_changes(std::move(lane), to);
  };
}

/// Null if the node sends these frames correctly.
frame_change simulation::parts::change_of(const peer_id& from, const std::string& protocol) const {
  const auto which = ids->find(from);
  if (!which)
    return nullptr;
  const auto& changes = members[*which].changes;
  const auto found = changes.find(protocol);
  return found == changes.end() ? nullptr : found->second;
}

/// Frames of a faulty node are changed where they arrive. For the receiver that is the same.
peer::lane_spec simulation::parts::with_changes(peer::lane_spec lane, lab::node_index to) const {
  lane.sink = [this, to, protocol = lane.protocol, sink = std::move(lane.sink)](const peer::received& how,
                                                                                const frame_run& run) {
    const auto change = change_of(how.from, protocol);
    if (!change)
      return sink(how, run);
    for (const auto& item : run.items)
      for (const auto& each : change(ids->id(to), {item.type, to_bytes(run.payload(item))}))
        if (!sink(how, frames_in(single_frame(each.type, each.payload, 0))))
          return false;
    return true;
  };
  return lane;
}

void simulation::parts::pass(duration span) {
  for (const auto end = venue.now() + span; venue.now() < end;) {
    const auto until = std::min(plan.next().value_or(end), end);
    if (until > venue.now())
      guide ? guide->pass(until - venue.now()) : venue.pass(until - venue.now());
    while (const auto due = plan.take(venue.now()))
      (*due)();
  }
  if (!trouble->first().empty())
    throw std::runtime_error{trouble->first()};
}

void simulation::parts::start(lab::node_index which) {
  if (!cluster.start(which))
    throw std::runtime_error{
      fmt::format("{} does not start: {}", lab::node_name(which), cluster.why_broken(which))};
}

} // namespace troupe::test
