// SPDX-License-Identifier: BSD-3-Clause
#include "actors/pubsub/outlets.hpp"

#include <algorithm>
#include <array>

namespace troupe::pubsub {
namespace {

/// Any other name may be that of a program with rust-libp2p. Go programs are named after their module.
constexpr std::array<std::string_view, 6> agents_without_pauses{"troupe",     "go-libp2p", "js-libp2p",
                                                                "nim-libp2p", "kubo",      "github.com/"};

/// Proposes a protocol that nobody speaks. rust-libp2p reads the streams that are open before it negotiates a
/// new one, so its refusal shows that it has read all that was sent before.
peer::open_stream probe_of(const peer_id& to, std::weak_ptr<outlet> paused) {
  peer::stream_events events;
  events.opened = [](const peer::stream& on, std::string_view) { on.reset(); };
  events.message = [](byte_view) {};
  events.closed = [paused = std::move(paused)](transport::transport_errc) {
    if (const auto queue = paused.lock())
      queue->resume();
  };
  return peer::open_stream_to(to, {}, {"/troupe/probe/1"}, std::move(events));
}

} // namespace

const std::vector<std::string>& protocols() {
  static const std::vector<std::string> all{"/meshsub/1.3.0", "/meshsub/1.2.0", "/meshsub/1.1.0",
                                            "/meshsub/1.0.0", "/floodsub/1.0.0"};
  return all;
}

peer::open_stream outlets::open(const peer_id& to) {
  const auto attempt = ++last_attempt_;
  all_[to] = {attempt};
  // The outlet belongs to the owner. These functions run on the network thread.
  const auto queue = std::make_shared<std::weak_ptr<outlet>>();
  peer::stream_events events;
  const auto probe = [=, post_order = post_order_] { post_order(probe_of(to, *queue)); };
  events.opened = [=, tell = tell_, clock = clock_, queued = queued_](const peer::stream& on,
                                                                      std::string_view name) {
    auto made = std::make_shared<outlet>(on, clock, queued, probe);
    *queue = made;
    const auto speaks = static_cast<protocol>(std::ranges::find(protocols(), name) - protocols().begin());
    tell(outlet_opened{to, attempt, std::move(made), speaks});
  };
  events.message = [](byte_view) {}; // peers write on their own stream
  events.drained = [=, tell = tell_](std::size_t n) {
    if (const auto one = queue->lock(); one && one->drained(n))
      tell(outlet_drained{});
  };
  // A peer that closes its half reads no more.
  events.finished = [=, tell = tell_] { tell(outlet_closed{to, attempt}); };
  events.closed = [=, tell = tell_](transport::transport_errc why) {
    tell(outlet_closed{to, attempt, why == transport::transport_errc::link_closed});
  };
  auto order = peer::open_stream_to(to, {}, protocols(), std::move(events));
  order.is_background = true;
  order.may_dial = false;
  return order;
}

bool outlets::take(outlet_opened& up) {
  const auto known = all_.find(up.to);
  if (known == all_.end() || known->second.attempt != up.attempt)
    return false;
  if (not_rust_.contains(up.to))
    up.queue->never_pause();
  if (const auto former = doubted_.extract(up.to))
    former.mapped()->hand_over(up.queue);
  known->second.queue = std::move(up.queue);
  return true;
}

bool outlets::peer_opened_stream(const peer_id& who, const peer::stream& on) {
  const auto [streams, is_first] = writers_.try_emplace(who);
  streams->second.push_back(on);
  if (!is_first)
    doubt(who);
  return !is_first && not_rust_.contains(who);
}

bool outlets::peer_closed_stream(const peer_id& who, const peer::stream& on) {
  const auto streams = writers_.find(who);
  return streams != writers_.end() && std::erase(streams->second, on) > 0 && streams->second.empty() &&
         not_rust_.contains(who);
}

void outlets::doubt(const peer_id& who) {
  std::erase_if(doubted_, [](const auto& one) {
    const bool is_over = !one.second->is_in_doubt();
    if (is_over)
      one.second->hand_over(nullptr);
    return is_over;
  });
  const auto queue = find(who);
  if (!queue || doubted_.size() == doubted_max)
    return;
  queue->doubt();
  doubted_[who] = queue;
}

void outlets::identified(const peer_id& who, std::string_view agent) {
  if (std::ranges::none_of(agents_without_pauses,
                           [&](auto name) { return agent.find(name) != std::string_view::npos; }))
    return;
  not_rust_.insert(who);
  if (const auto queue = find(who))
    queue->never_pause();
}

bool outlets::take(const outlet_closed& down) {
  const auto known = all_.find(down.to);
  if (known == all_.end() || known->second.attempt != down.attempt)
    return false;
  if (down.is_link_lost)
    doubt(down.to);
  else
    doubted_.erase(down.to);
  all_.erase(known);
  return true;
}

outlet_ptr outlets::find(const peer_id& who) const {
  const auto known = all_.find(who);
  return known == all_.end() ? nullptr : known->second.queue;
}

} // namespace troupe::pubsub
