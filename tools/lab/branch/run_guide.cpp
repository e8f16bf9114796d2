// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/branch/run_guide.hpp"

#include <caf/scheduled_actor.hpp>
#include <fmt/format.h>

namespace troupe::lab {

run_guide::run_guide(sim_venue& venue, agenda& plan, mark_set& marks, branch_path path, run_journal* journal)
  : venue_(venue), plan_(plan), marks_(marks), path_(std::move(path)), journal_(journal),
    outer_(std::exchange(this_branch, branch_state{0, this})) {
  if (journal_ || !path_.empty())
    venue_.between_events([this] { reach_moment(); });
  if (journal_)
    marks_.on_hit([this](const std::string& name, bool is_first) {
      if (is_first)
        new_marks_.push_back(name);
      tell(happening::kind::mark, fmt::format("mark: {}{}", name, is_first ? ", for the first time" : ""));
    });
  if (journal_ && journal_->tell)
    venue_.scheduler().before_each_job([this](caf::resumable& job) { tell_of_job(job); });
  reach_moment();
}

run_guide::~run_guide() {
  venue_.scheduler().before_each_job(nullptr);
  venue_.between_events(nullptr);
  marks_.on_hit(nullptr);
  this_branch = outer_;
}

void run_guide::pass(duration span) {
  const auto end = venue_.now() + span;
  if (has_taken_all() ||
      !venue_.scheduler().run_until([this, before = taken_] { return taken_ > before; }, span))
    venue_.pass(end - venue_.now());
}

void run_guide::reach_moment() {
  last_ = {venue_.events(), venue_.now()};
  for (; !has_taken_all() && path_[taken_].event <= last_.event; ++taken_) {
    // This draw has the salt so far, so the new one depends on the whole path.
    this_branch.salt = random_stream{path_[taken_].seed}.split(std::to_string(path_[taken_].event)).next();
    plan_.redraw(last_.at, random_stream{0}.split("agenda"));
  }
  if (!journal_)
    return;
  if (journal_->keeps_moments && journal_->moments.size() < run_journal::moments_max)
    journal_->moments.push_back(last_);
  for (auto& name : std::exchange(new_marks_, {}))
    journal_->marks.push_back({std::move(name), last_.event});
}

void run_guide::tell(happening::kind kind, std::string text) const {
  if (journal_ && journal_->tell)
    journal_->tell({kind, last_, std::move(text)});
}

void run_guide::tell_of_job(caf::resumable& job) {
  const auto timers = venue_.scheduler().timers_fired();
  if (std::exchange(timers_told_, timers) != timers)
    tell(happening::kind::timer, "a timer fires");
  if (const auto* const actor = dynamic_cast<caf::scheduled_actor*>(&job))
    if (const auto node = venue_.owners().owner(actor->id()))
      tell(happening::kind::actor, fmt::format("{} runs its actor {}", node_name(*node), actor->name()));
}

void run_guide::saw(const observation& seen) {
  if (const auto text = observation_text(seen); !text.empty())
    tell(happening::kind::node, fmt::format("{}: {}", node_name(seen.node), text));
}

void run_guide::passed(const frame_seen& frame) {
  tell(frame.lost ? happening::kind::loss : happening::kind::message,
       fmt::format("{} from {} to {} {}", frame.name == "?" ? "a message" : frame.name, node_name(frame.from),
                   node_name(frame.to), frame.lost ? "is lost" : "arrives"));
}

} // namespace troupe::lab
