// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/custody/application.hpp"

#include "actors/chunks/custody/judge.hpp"
#include "actors/overlay/address.hpp"

#include <algorithm>

namespace troupe::chunks::custody {

application::application(const peer_id& self, policy draft, const std::set<peer_id>& cheats)
  : draft_(std::move(draft)), waiting_(draft_.insurers.members) {
  std::erase_if(waiting_, [&](const peer_id& node) { return cheats.contains(node); });
  std::ranges::sort(waiting_, {}, [&](const peer_id& node) {
    return std::pair{node != self,
                     overlay::distance(overlay::address_of(node).value_or(digest{}), draft_.terms.file)};
  });
  waiting_.resize(std::min(waiting_.size(), asked_max));
}

void application::ask_next(time_point now) {
  if (waiting_.empty()) {
    draft_.insurer = {};
    return effects_.push(result{unexpected(
      explained{"no insurer has signed: " + (refusals_.empty() ? "all are proven cheats" : refusals_)})});
  }
  draft_.insurer = waiting_.front();
  waiting_.erase(waiting_.begin());
  asked_at_ = heard_at_ = now;
  expire({}, now);
}

void application::give_up_on_insurer(const char* why, time_point now) {
  if (refusals_.find(why) == std::string::npos) // one example of each reason
    refusals_ += (refusals_.empty() ? "" : "; ") + short_name(draft_.insurer) + " " + why;
  ask_next(now);
}

void application::handle(const sent_by<decision>& answer, time_point now) {
  if (answer.peer != draft_.insurer || answer.message.terms != draft_.terms)
    return;
  heard_at_ = now;
  if (answer.message.why == objection::busy && now - asked_at_ < work_max)
    return;
  if (answer.message.why != objection::none)
    return give_up_on_insurer(describe(answer.message.why), now);
  draft_.seal = answer.message.seal;
  if (!check_policy(draft_))
    return give_up_on_insurer("has sent a false signature", now);
  effects_.push(result{std::exchange(draft_, {})});
}

void application::expire(timer_id, time_point now) {
  if (draft_.insurer.empty())
    return;
  if (now - heard_at_ >= silence_max)
    return give_up_on_insurer("does not answer (is it running, and in this network?)", now);
  effects_.push(send_to{draft_.insurer, draft_.terms});
  effects_.push(arm{timer_id{1}, repeated_every});
}

} // namespace troupe::chunks::custody
