// SPDX-License-Identifier: BSD-3-Clause
#include "actors/pubsub/standing.hpp"

#include <algorithm>

namespace troupe::pubsub {

void standing::topic_record::leave(time_point now) {
  if (!tally.mesh_time)
    return;
  tally.mesh_time = now - grafted;
  if (with.failure_weight != 0)
    tally.failures += tally.deficit(with);
  tally.mesh_time.reset();
}

bool standing::record(const std::string& topic, const topic_scoring& with, conduct deed, time_point now) {
  if (!with_.is_on)
    return false;
  std::unique_lock lock{guard_, std::defer_lock};
  const auto open_record = [&]() -> topic_record& {
    lock.lock();
    auto& record = topics_.try_emplace(topic, topic_record{with}).first->second;
    record.with = with;
    return record;
  };
  switch (deed) {
  case conduct::joined_mesh: {
    auto& record = open_record();
    record.grafted = now;
    record.tally.mesh_time = duration{};
    return false;
  }
  case conduct::first_delivery:
  case conduct::timely_copy: {
    auto& tally = open_record().tally;
    if (deed == conduct::first_delivery)
      tally.first = std::min(tally.first + 1, with.first_cap);
    if (tally.mesh_time)
      tally.deliveries = std::min(tally.deliveries + 1, with.delivery_cap);
    return false;
  }
  case conduct::left_mesh: {
    auto& record = open_record();
    if (!record.tally.mesh_time) // after disconnect(), each topic would add up all topics once more
      return true;
    record.leave(now);
    break;
  }
  case conduct::invalid:
    ++open_record().tally.invalid;
    break;
  case conduct::early_graft:
  case conduct::broken_promise: {
    lock.lock();
    const auto counted = std::min(1.0, with_.penalty_step - new_penalty_);
    new_penalty_ += counted;
    penalty_ += counted;
    break;
  }
  default:
    return false;
  }
  compute(now);
  return true;
}

void standing::decay() {
  const std::scoped_lock lock{guard_};
  penalty_ = decayed(penalty_, with_.penalty_decay);
  new_penalty_ = 0;
  for (auto& [name, record] : topics_)
    record.tally.decay(record.with);
  std::erase_if(topics_, [](const auto& entry) {
    const auto& tally = entry.second.tally;
    return !tally.mesh_time && tally.first + tally.deliveries + tally.failures + tally.invalid == 0;
  });
}

void standing::update(double application, std::span<const std::size_t> peers_on_addresses, time_point now) {
  if (!with_.is_on)
    return;
  const std::scoped_lock lock{guard_};
  application_ = application;
  peers_on_addresses_.assign(peers_on_addresses.begin(), peers_on_addresses.end());
  compute(now);
}

void standing::leave_mesh(const std::string& topic) {
  const std::scoped_lock lock{guard_};
  if (const auto known = topics_.find(topic); known != topics_.end())
    known->second.tally.mesh_time.reset();
}

void standing::disconnect(time_point now) {
  const std::scoped_lock lock{guard_};
  for (auto& [name, record] : topics_) {
    record.leave(now);
    record.tally.first = 0;
  }
  compute(now);
}

void standing::compute(time_point now) {
  parts_ = {};
  for (auto& [name, record] : topics_) {
    if (record.tally.mesh_time)
      record.tally.mesh_time = std::max(now - record.grafted, duration{});
    parts_.add_topic(record.tally, record.with);
  }
  parts_.set_others(application_, peers_on_addresses_, penalty_, with_);
}

double standing::score() const {
  return parts().total(with_);
}

double standing::score_in(const std::string& topic) const {
  const std::scoped_lock lock{guard_};
  auto here = parts_;
  std::fill_n(here.values.begin(), score_parts::p5, 0);
  if (const auto known = topics_.find(topic); known != topics_.end())
    here.add_topic(known->second.tally, known->second.with);
  return std::min(here.total(with_), parts_.total(with_));
}

score_parts standing::parts() const {
  const std::scoped_lock lock{guard_};
  return parts_;
}

bool standing::is_clean() const {
  const std::scoped_lock lock{guard_};
  return penalty_ == 0 && std::ranges::all_of(topics_, [](const auto& entry) {
           return entry.second.tally.failures + entry.second.tally.invalid == 0;
         });
}

} // namespace troupe::pubsub
