// SPDX-License-Identifier: BSD-3-Clause
#include "actors/pubsub/mesh.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

namespace troupe::pubsub {
namespace {

constexpr std::size_t heartbeats_per_cleaning = 15;
constexpr std::uint64_t backoff_s_max = 100ull * 365 * 24 * 3'600; // so that its end does not overflow
/// A mesh fails if the node has to ask other peers for more of the new messages.
constexpr std::size_t requested_percent_max = 10;
constexpr std::size_t suggestions_size_max = bundle_control_max / 2;

} // namespace

mesh::mesh(std::string topic, const parameters& with, random_stream rng, const peer_scoring& scoring)
  : topic_(std::move(topic)), with_(with), scoring_(scoring), rng_(rng) {}

// ---- members

void mesh::add(const member& who, time_point now) {
  eager_.reset();
  const auto [known, is_new] = members_.try_emplace(who.peer, who);
  auto& one = known->second;
  if (is_new)
    one.record->leave_mesh(topic_);
  if (is_new || !one.subscribed)
    one.subscribed_since = now;
  one.subscribed = who.subscribed;
  one.signed_record = who.signed_record;
  one.score = one.record->score_in(topic_);
  if (one.subscribed) {
    one.record->unwanted.keep_for(with_.idontwant_heartbeats);
  } else {
    drop(one, now);
    one.in_fanout = false;
  }
}

void mesh::remove(const peer_id& who, time_point now) {
  if (auto* known = find(who))
    drop(*known, now);
  members_.erase(who);
  eager_.reset();
}

void mesh::observe(standing& who, conduct what, time_point now) {
  if (who.record(topic_, with_.scoring, what, now))
    if (auto* known = find(who.peer()))
      known->score = known->record->score_in(topic_);
  effects_.push(observed{who.peer(), what});
}

member* mesh::find(const peer_id& who) {
  const auto known = members_.find(who);
  return known == members_.end() ? nullptr : &known->second;
}

std::size_t mesh::count(bool member::*in) const {
  return static_cast<std::size_t>(
    std::ranges::count_if(members_, [in](const auto& one) { return one.second.*in; }));
}

/// Up to `most` random members that fit.
template <class Fits>
std::vector<member*> mesh::pick(std::size_t most, const Fits& fits) {
  std::vector<member*> found;
  for (auto& [peer, one] : members_)
    if (fits(one))
      found.push_back(&one);
  most = std::min(most, found.size());
  for (std::size_t i = 0; i < most; ++i)
    std::swap(found[i], found[i + rng_.below(found.size() - i)]);
  found.resize(most);
  return found;
}

// ---- the mesh

void mesh::join(time_point now) {
  if (std::exchange(joined_, true))
    return;
  fanout_until_.reset();
  for (auto& [peer, one] : members_) {
    if (one.in_fanout && may_graft(one))
      graft(one, now);
    one.in_fanout = false;
  }
  eager_.reset();
  maintain(now);
}

void mesh::leave(time_point now) {
  if (!std::exchange(joined_, false))
    return;
  if (size_ > 0)
    leaving_until_ = now + with_.leave_backoff + 2 * with_.heartbeat;
  for (auto& [peer, one] : members_)
    if (one.in_mesh)
      prune(one, with_.leave_backoff, true, now);
}

void mesh::grafted_by(member& who, time_point now) {
  if (who.direct && !std::exchange(who.is_one_sided, true))
    effects_.push(one_sided{who.peer});
  if (who.direct && joined_)
    return prune(who, with_.prune_backoff, false, now);
  if (!joined_ || !has_mesh_with(who) || who.in_mesh)
    return; // a peer may not have heard yet that this node has left
  if (const auto known = backoffs_.find(who.peer); known != backoffs_.end() && now < known->second.until) {
    const bool knows_backoff = is_at_least(who.speaks, protocol::v1_1);
    if (knows_backoff)
      observe(*who.record, conduct::early_graft, now);
    if (knows_backoff && now < known->second.pruned + with_.graft_flood)
      observe(*who.record, conduct::early_graft, now);
    return prune(who, with_.prune_backoff, false, now);
  }
  if (who.score < 0)
    return prune(who, with_.prune_backoff, false, now);
  // Strangers that dial in must not be able to take the whole mesh. Nor may they keep out a peer that has
  // proved better than they are. The next heartbeat makes room.
  if (size_ >= with_.d_high && !who.dialled && (size_ >= 2 * with_.d_high || who.score <= median_score()))
    return prune(who, with_.prune_backoff, true, now);
  admit(who, now);
}

void mesh::pruned_by(const peer_id& who, std::optional<std::uint64_t> backoff_s, time_point now) {
  if (auto* known = find(who))
    drop(*known, now);
  back_off(who, backoff_s ? std::chrono::seconds{std::min(*backoff_s, backoff_s_max)} : with_.prune_backoff,
           now);
}

void mesh::graft(member& who, time_point now) {
  write_to(who).graft(topic_);
  admit(who, now);
}

void mesh::admit(member& who, time_point now) {
  who.in_mesh = true;
  ++size_;
  eager_.reset();
  if (!std::exchange(who.in_fanout, false))
    newcomers_.push_back(who.peer);
  observe(*who.record, conduct::joined_mesh, now);
}

void mesh::prune(member& who, duration backoff_for, bool is_welcome_elsewhere, time_point now) {
  drop(who, now);
  back_off(who.peer, backoff_for, now);
  if (!is_at_least(who.speaks, protocol::v1_1))
    return write_to(who).prune(topic_, std::nullopt);
  const auto others =
    is_welcome_elsewhere && with_.peer_exchange ? suggestions_for(who) : std::vector<suggested_peer>{};
  write_to(who).prune(topic_, static_cast<std::uint64_t>(backoff_for / std::chrono::seconds{1}), others);
}

std::vector<suggested_peer> mesh::suggestions_for(const member& who) {
  const auto is_worthy = [&](const member& each) {
    return &each != &who && each.subscribed && each.score >= 0 && each.signed_record;
  };
  std::vector<suggested_peer> others;
  std::size_t size = 0;
  for (const auto* one : pick(with_.exchanged_peers, is_worthy))
    if (const auto more = one->signed_record->size() + peer_id::size_max;
        size + more <= suggestions_size_max) {
      size += more;
      others.push_back({one->peer.multihash(), *one->signed_record});
    }
  return others;
}

void mesh::drop(member& who, time_point now) {
  if (!std::exchange(who.in_mesh, false))
    return;
  --size_;
  eager_.reset();
  observe(*who.record, conduct::left_mesh, now);
}

void mesh::back_off(const peer_id& who, duration backoff_for, time_point now) {
  auto& known = backoffs_[who];
  known = {std::max(known.until, now + backoff_for), now};
  // Peers that ask for endless backoffs must not displace those of others.
  if (backoffs_.size() > backoffs_max)
    backoffs_.erase(
      std::ranges::max_element(backoffs_, {}, [](const auto& one) { return one.second.until; }));
}

bool mesh::has_mesh_with(const member& who) const {
  return with_.routing == forwarding::gossipsub && who.subscribed && !who.direct &&
         who.speaks != protocol::floodsub;
}

bool mesh::may_graft(const member& who) const {
  return has_mesh_with(who) && !who.in_mesh && who.score >= 0 && !backoffs_.contains(who.peer);
}

double mesh::median_score() const {
  std::vector<double> scores;
  for (const auto& [peer, one] : members_)
    if (one.in_mesh)
      scores.push_back(one.score);
  std::ranges::sort(scores);
  return scores.empty() ? 0 : scores[scores.size() / 2];
}

void mesh::fill(time_point now) {
  // Half of D is enough: while a topic starts, other nodes add this one as well.
  if (const auto wanted = (with_.d + 1) / 2; is_small() && size_ < wanted)
    for (auto* one : pick(wanted - size_, [&](const member& each) { return may_graft(each); }))
      graft(*one, now);
}

void mesh::maintain(time_point now) {
  const auto graft_some = [&](std::size_t most, const auto& fits) {
    for (auto* one : pick(most, [&](const member& each) { return fits(each) && may_graft(each); }))
      graft(*one, now);
  };
  for (auto& [peer, one] : members_)
    if (one.in_mesh && one.score < 0)
      prune(one, with_.prune_backoff, false, now);
  if (size_ < with_.d_low)
    graft_some(with_.d - size_, [](const member&) { return true; });
  if (size_ > with_.d_high)
    trim(now);
  std::size_t dialled = 0;
  for (const auto& [peer, one] : members_)
    dialled += one.in_mesh && one.dialled ? 1u : 0u;
  if (dialled < with_.d_out && size_ >= with_.d_low)
    graft_some(with_.d_out - dialled, [](const member& each) { return each.dialled; });
  if (heartbeats_ % with_.opportunistic_heartbeats == 0 && size_ > 1)
    if (const auto median = median_score(); median < scoring_.opportunistic_threshold)
      graft_some(with_.opportunistic_peers, [median](const member& each) { return each.score > median; });
}

/// Keeps D peers: dialled ones up to their quota, then the best, and then random ones, so that new peers
/// have a chance.
void mesh::trim(time_point now) {
  const auto shuffled = pick(size_, [](const member& each) { return each.in_mesh; });
  auto by_score = shuffled;
  std::ranges::stable_sort(by_score, std::greater{}, &member::score);
  std::vector<member*> kept;
  const auto keep = [&](member* one) {
    if (kept.size() < with_.d && std::ranges::count(kept, one) == 0)
      kept.push_back(one);
  };
  for (auto* one : by_score)
    if (one->dialled && kept.size() < with_.d_out)
      keep(one);
  std::ranges::for_each(std::span{by_score}.first(std::min(with_.d_score, by_score.size())), keep);
  std::ranges::for_each(shuffled, keep);
  for (auto* one : shuffled)
    if (std::ranges::count(kept, one) == 0)
      prune(*one, with_.prune_backoff, true, now);
}

void mesh::heartbeat(time_point now) {
  if (++heartbeats_ % heartbeats_per_cleaning == 0)
    // A little later than agreed, in case the peer's clock is slower.
    std::erase_if(backoffs_, [&](const auto& one) { return one.second.until + 2 * with_.heartbeat <= now; });
  // At a random time, so that the nodes of a network do not all end their detours together.
  if (const auto firsts = std::exchange(firsts_, {});
      scoring_.is_on && 100 * firsts.requested > requested_percent_max * firsts.all)
    fanout_until_ =
      now + with_.fanout_for / 2 + with_.fanout_for * static_cast<duration::rep>(rng_.below(100)) / 100;
  if (fanout_until_ && *fanout_until_ <= now)
    fanout_until_.reset();
  eager_.reset();
  for (auto& [peer, one] : members_) {
    one.score = one.record->score_in(topic_);
    one.was_welcomed = false;
    one.in_fanout &= fanout_until_ && one.score >= scoring_.publish_threshold;
  }
  if (joined_)
    maintain(now);
  if (fanout_until_)
    fill_fanout();
}

// ---- the fanout

void mesh::use_fanout(time_point now) {
  fanout_until_ = now + with_.fanout_for;
  fill_fanout();
}

void mesh::fill_fanout() {
  const auto add_some = [&](const auto& fits) {
    const auto is_free = [&](const member& each) {
      return fits(each) && has_mesh_with(each) && !each.in_fanout && !each.in_mesh &&
             each.score >= scoring_.publish_threshold;
    };
    for (auto* one : pick(with_.d - std::min(with_.d, count(&member::in_fanout)), is_free)) {
      one->in_fanout = true;
      eager_.reset();
      newcomers_.push_back(one->peer);
    }
  };
  if (!joined_)
    return add_some([](const member&) { return true; });
  // A detour around the mesh must not lead to strangers.
  add_some([](const member& each) { return each.dialled && each.score >= 0; });
  add_some([](const member& each) { return each.score > 0; });
}

void mesh::count_first(const peer_id& from, time_point now) {
  const auto* sender = find(from);
  ++firsts_.all;
  firsts_.requested += joined_ && sender && !sender->in_mesh && now < sender->asked_until ? 1u : 0u;
}

// ---- who gets what

const std::vector<member*>& mesh::receivers(bool is_own) {
  const bool to_all = with_.routing == forwarding::floodsub ||
                      (with_.routing == forwarding::gossipsub && is_own && with_.flood_publish);
  const auto is_eager = [](const member& each) {
    return each.direct || each.in_mesh || each.in_fanout || each.speaks == protocol::floodsub;
  };
  if (!eager_) {
    eager_.emplace();
    for (auto& [peer, one] : members_)
      if (is_served(one) && is_eager(one))
        eager_->push_back(&one);
  }
  receivers_ = *eager_;
  const auto is_other = [&](const member& each) { return is_served(each) && !is_eager(each); };
  if (to_all) {
    for (auto& [peer, one] : members_)
      if (is_other(one))
        receivers_.push_back(&one);
  } else if (with_.routing == forwarding::randomsub) {
    const auto root = static_cast<std::size_t>(std::ceil(std::sqrt(static_cast<double>(with_.network_size))));
    std::ranges::copy(pick(std::max(with_.d, root), is_other), std::back_inserter(receivers_));
  }
  return receivers_;
}

std::vector<member*> mesh::listeners() {
  const auto is_outside = [&](const member& one) {
    return has_mesh_with(one) && !one.in_mesh && !one.in_fanout && may_gossip(one);
  };
  const auto all = static_cast<std::size_t>(
    std::ranges::count_if(members_, [&](const auto& one) { return is_outside(one.second); }));
  return pick(std::max(with_.d_lazy, all * with_.gossip_percent / 100), is_outside);
}

std::vector<member*> mesh::take_newcomers() {
  std::vector<member*> found;
  for (const auto& peer : std::exchange(newcomers_, {}))
    if (auto* one = find(peer);
        one && (one->in_mesh || one->in_fanout) && !std::exchange(one->was_welcomed, true))
      found.push_back(one);
  return found;
}

// ---- RPCs

rpc_writer& mesh::write_to(member& who) {
  if (who.out.empty())
    written_.push_back(who.peer);
  else if (who.out.size() >= bundle_size_max) // more would only delay the first message
    send(who);
  flush_later();
  return who.out;
}

void mesh::flush_later() {
  if (!std::exchange(will_flush_, true))
    effects_.push(flush_soon{});
}

void mesh::send(member& who) {
  if (!who.out.empty())
    effects_.push(send_rpc{who.peer, std::exchange(who.out, {})});
}

void mesh::flush() {
  will_flush_ = false;
  for (const auto& peer : std::exchange(written_, {}))
    if (auto* one = find(peer))
      send(*one);
}

} // namespace troupe::pubsub
