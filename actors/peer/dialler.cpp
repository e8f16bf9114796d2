// SPDX-License-Identifier: BSD-3-Clause
#include "actors/peer/dialler.hpp"

#include <algorithm>

namespace troupe::peer {

void dialler::keep(time_point now) {
  kept_ = true;
  postponed_until_ = {};
  if (waiting_ && now >= held_until_) {
    waiting_ = false;
    effects_.push(cancel{redial_timer});
    wait_.reset();
  }
  try_now(now, false);
}

void dialler::forget() {
  kept_ = false;
  if (std::exchange(waiting_, false))
    effects_.push(cancel{redial_timer});
}

void dialler::linked(time_point now) {
  linked_ = true;
  linked_at_ = now;
  if (std::exchange(waiting_, false))
    effects_.push(cancel{redial_timer});
}

void dialler::unlinked(time_point now) {
  if (!std::exchange(linked_, false))
    return;
  if (kept_ && !dialling_)
    wait(now - linked_at_, now);
}

void dialler::hold(time_point until, time_point now) {
  held_until_ = std::max(held_until_, until);
  if (kept_ && !linked_ && !dialling_)
    wait(duration{}, now);
}

void dialler::dial_ended(bool reached, time_point now, bool is_refusal) {
  if (!std::exchange(dialling_, false) || reached || linked_ || !kept_)
    return;
  wait(duration{}, now, is_refusal ? duration::max() : unreachable_wait_max);
}

void dialler::expire(timer_id timer, time_point now) {
  if (timer != redial_timer || !std::exchange(waiting_, false))
    return;
  try_now(now, true);
}

void dialler::try_now(time_point now, bool again) {
  if (!kept_ || linked_ || dialling_ || waiting_)
    return;
  if (now < held_until_)
    return wait(duration{}, now);
  dialling_ = true;
  effects_.push(dial{again});
}

void dialler::wait(duration lasted, time_point now, duration most) {
  waiting_ = true;
  effects_.push(arm{redial_timer, std::max({std::min(wait_.failed_after(lasted), most), held_until_ - now,
                                            postponed_until_ - now})});
}

} // namespace troupe::peer
