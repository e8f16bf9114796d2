// SPDX-License-Identifier: BSD-3-Clause
// A cut has three steps. The peers hold back all frames. Then each service saves its state, inside the actor
// that gets its frames: there it has handled all that came before, and sends nothing meanwhile. Last, its
// frames flow again.
#include "actors/peer/introductions.hpp"
#include "actors/peer/lane_cut.hpp"
#include "actors/peer/lane_sink_interface.hpp"
#include "actors/runtime/sure_answer.hpp"
#include "actors/snapshot/node_cut_interface.hpp"
#include "actors/survey/survey_interface.hpp"

#include <boost/core/demangle.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <mutex>

namespace troupe::snapshot {
namespace {

/// Collects the parts of a node's report. Thread-safe.
class report_parts {
public:
  report_parts(std::size_t count, report_taker done)
    : missing_(count), done_(std::move(done), unexpected(explained{job_was_lost})) {
    if (count == 0)
      done_.end(cut_report{});
  }

  void add(expected<cut_report, explained> part) {
    if (!part)
      return done_.end(std::move(part));
    const std::scoped_lock lock{guard_};
    std::ranges::move(part->services, std::back_inserter(report_.services));
    std::ranges::move(part->lanes, std::back_inserter(report_.lanes));
    if (--missing_ == 0)
      done_.end(std::move(report_));
  }

private:
  std::mutex guard_;
  std::size_t missing_;
  cut_report report_;
  sure_answer<expected<cut_report, explained>> done_;
};

/// What the steps of one cut share.
struct cut_job {
  std::shared_ptr<const saved_node> node;
  marker members;
  std::shared_ptr<report_parts> report;
  std::shared_ptr<const peer::lane_cut> lanes = nullptr; ///< null: only the public state is saved
  bool has_missed_actor = false;                         ///< a receiver of the service's frames was down

  void tell_peers(peer::cut_order order) const {
    post(caf::actor_cast<handle<takes<peer::cut_order>>>(node->links.peers), std::move(order));
  }
};

void save_service(const cut_job& job, const saved_service& service) {
  const bool has_lanes = job.lanes && !service.lanes.empty();
  const auto saved_us = job.node->anchor.to_unix_ns(job.node->links.context.clock->now()) / 1'000;
  const auto finish = [job, &service, has_lanes, saved_us](expected<saved, explained> state) {
    if (has_lanes)
      job.tell_peers({job.lanes, peer::cut_step::release, service.name});
    if (!state)
      return job.report->add(unexpected(explained{service.name + ": " + state.error().text}));
    state->service = service.name;
    if (state->saved_us == 0)
      state->saved_us = saved_us;
    job.report->add(cut_report{.services = {*std::move(state)}});
  };
  const auto done = std::make_shared<sure_answer<expected<saved, explained>>>(
    finish, unexpected(explained{"it gave no answer"}));
  if (has_lanes)
    job.tell_peers({.cut = job.lanes,
                    .step = peer::cut_step::mark,
                    .service = service.name,
                    .is_blurred = job.has_missed_actor});
  try {
    const auto& save = job.lanes ? service.save_for_observers : service.save;
    save(job.members, [done](expected<saved, explained> state) { done->end(std::move(state)); });
  } catch (const std::exception& failure) {
    done->end(unexpected(explained{failure.what()}));
  }
}

/// Makes sure that `next` runs once. Calling end(true) on the result runs `next(true)` at once. If the
/// result is destroyed without that, `next(false)` runs inside the actor `caller`.
std::shared_ptr<sure_answer<bool>> surely(const caller_handle& caller,
                                          const std::function<void(bool)>& next) {
  return std::make_shared<sure_answer<bool>>(
    [caller, next](bool is_called) {
      is_called ? next(true) : post(caller, resume{[next] { next(false); }});
    },
    false);
}

/// Passes through the mailboxes of the first `count` receivers, backwards, and saves inside the first one.
void save_behind_frames(const cut_job& job, const saved_service& service, std::size_t count) {
  if (count == 0)
    return save_service(job, service);
  auto next = surely(job.node->links.caller, [job, &service, count](bool is_inside) {
    auto rest = job;
    rest.has_missed_actor |= !is_inside;
    save_behind_frames(rest, service, count - 1);
  });
  post(service.receivers[count - 1], resume{[next = std::move(next)] { next->end(true); }});
}

std::string describe_frame(const peer::lane_spec& lane, const frame_run& run, const frame_run::item& frame) {
  if (const auto texts = lane.describe ? lane.describe(run, frame) : std::vector<std::string>{};
      !texts.empty())
    return fmt::format("{}", fmt::join(texts, "; "));
  if (const auto* sink = lane.sink.target<peer::actor_sink>())
    for (const auto& [type, table] : sink->tables)
      if (type == frame.type) {
        const auto name = boost::core::demangle(table->name());
        return name.substr(name.rfind(':') + 1);
      }
  return fmt::format("frame {:#06x}", frame.type);
}

peer::lane_cut lanes_of(const cut_job& job, std::vector<peer_id> peers) {
  peer::lane_cut cut{.token = member_key(job.members.id.initiator) + job.members.id.number,
                     .peers = std::move(peers),
                     .ignored = {lane_protocol, survey::protocol, std::string{peer::introductions_protocol}},
                     .anchor = job.node->anchor};
  cut.listed_bytes_max = listed_bytes_max / std::max<std::size_t>(cut.peers.size(), 1);
  for (const auto& service : job.node->services)
    for (const auto& lane : service.lanes)
      cut.services.emplace(lane.protocol, service.name);
  cut.describe = [node = job.node](const std::string& protocol, const auto& run, const auto& frame) {
    for (const auto& service : node->services)
      for (const auto& lane : service.lanes)
        if (lane.protocol == protocol)
          return describe_frame(lane, run, frame);
    return describe_frame({}, run, frame);
  };
  cut.done = [parts = job.report, in_use = job.node->in_use](const peer_id& /*peer*/,
                                                             peer::lane_records records) {
    parts->add(std::move(records).map([](auto lanes) { return cut_report{.lanes = std::move(lanes)}; }));
  };
  return cut;
}

} // namespace

saved_service::saved_service(const running_service& service)
  : name(service.name), save(service.parts.save),
    save_for_observers(service.parts.save_for_observers ? service.parts.save_for_observers : save),
    lanes(service.parts.lanes) {
  const auto add = [this](const caf::actor& receiver) {
    if (receiver && std::find(receivers.begin(), receivers.end(), receiver) == receivers.end())
      receivers.push_back(receiver);
  };
  for (const auto& lane : lanes)
    if (const auto* sink = lane.sink.target<peer::actor_sink>())
      add(sink->receiver);
    else // it may send the frames to any of them
      for (const auto& child : service.parts.children)
        add(child.address);
}

void save_public_state(std::shared_ptr<const saved_node> node, const marker& members, report_taker done) {
  auto parts = std::make_shared<report_parts>(node->services.size(), std::move(done));
  const cut_job job{std::move(node), members, std::move(parts)};
  for (const auto& service : job.node->services)
    save_service(job, service);
}

void cut_node(std::shared_ptr<const saved_node> node, const marker& members, std::vector<peer_id> peers,
              report_taker done) {
  if (node->in_use.use_count() > cuts_max)
    return done(unexpected(explained{"it takes part in too many snapshots"}));
  auto parts = std::make_shared<report_parts>(node->services.size() + peers.size(), std::move(done));
  cut_job job{std::move(node), members, std::move(parts)};
  job.lanes = std::make_shared<const peer::lane_cut>(lanes_of(job, std::move(peers)));
  job.tell_peers({.cut = job.lanes, .latch = surely(job.node->links.caller, [job](bool /*is_called*/) {
                                      for (const auto& service : job.node->services)
                                        save_behind_frames(job, service, service.receivers.size());
                                    })});
}

} // namespace troupe::snapshot
