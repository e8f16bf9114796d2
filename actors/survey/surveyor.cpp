// SPDX-License-Identifier: BSD-3-Clause
#include "actors/survey/surveyor.hpp"

#include "messages/codec/signing.hpp"
#include "messages/crypto/box.hpp"

namespace troupe::survey {
namespace {

constexpr std::string_view signing_purpose = "troupe/survey/v1";
constexpr timer_id pace_timer{~std::uint64_t{0}};
constexpr std::size_t answer_cost_min = 1'024; // bytes, so that the number of answers is limited, too

} // namespace

surveyor::surveyor(key_pair key, std::string network, time_anchor anchor,
                   std::shared_ptr<const observers> allowed)
  : key_(std::move(key)), self_(key_.id()), network_(std::move(network)), anchor_(anchor),
    allowed_(std::move(allowed)) {}

void surveyor::handle(const joined& session, time_point now) {
  neighbours_[session.peer] = {session.is_local, session.is_outdated};
  if (auto early = early_.extract(session.peer))
    handle(received<question>{session.peer, std::move(early.mapped())}, now);
}

void surveyor::handle(const left& session, time_point /*now*/) {
  neighbours_.erase(session.peer);
}

// ---- questions

expected<std::uint64_t, explained> surveyor::handle(inquiry request, time_point now) {
  if (snapshot() >= own_max)
    return unexpected(explained{"too many questions to the network at once: try again in a second"});
  if (request.body.size() > question_bytes_max || request.only.size() > nodes_max ||
      request.service.size() > snapshot::service_name_max)
    return unexpected(explained{"the question is too large"});
  last_number_ = std::max(last_number_ + 1, anchor_.to_unix_ns(now));
  waiting_.emplace(last_number_, std::move(request));
  begin_waiting(now);
  return last_number_;
}

void surveyor::begin_waiting(time_point now) {
  while (!waiting_.empty() && pace_.admit(now)) {
    const auto& [number, request] = *waiting_.begin();
    terms asked{{self_, number}, request.service, request.body, snapshot::keys_of(request.only)};
    question message{encode(asked), {}, {snapshot::member_key(self_)}, true};
    message.signature = to_bytes(key_.sign(signing_digest(signing_purpose, network_, message.signed_terms)));
    running_.emplace(number, own_survey{{self_, request.only, anchor_.to_unix_ns(now)},
                                        spread(self_, std::move(message), std::move(asked), now),
                                        request.patience});
    effects_.push(arm{timer_id{number}, std::min(request.patience, time_max)});
    waiting_.erase(waiting_.begin());
  }
  if (!waiting_.empty())
    effects_.push(arm{pace_timer, own_rate::interval});
}

void surveyor::handle(received<question> input, time_point now) {
  auto& [from, message] = input;
  auto asked = decode_terms(message.signed_terms);
  if (!asked)
    return effects_.push(report{from, 0});
  const auto id = asked->id;
  const auto sender = neighbours_.find(from);
  if (sender == neighbours_.end()) {
    if (early_.size() == early_max)
      early_.erase(early_.begin());
    early_.insert_or_assign(from, std::move(message));
    return;
  }
  if (id.origin == self_ || routes_.contains(id))
    return;
  if (!sender->second.questions.admit(now))
    return decline(id, from, outcome::busy, now);
  // Also if it comes from its origin: the next node would blame this one for a wrong signature.
  if (!verify_ed25519(id.origin, signing_digest(signing_purpose, network_, message.signed_terms),
                      message.signature))
    return effects_.push(report{from, 0});
  message.is_local = message.is_local && sender->second.is_local;
  if (!message.is_local && !allowed_->contains(id.origin)) {
    const bool is_served = from == id.origin && allowed_->serves_strangers();
    return decline(id, from, is_served ? outcome::stranger : outcome::refused, now);
  }
  routes_.emplace(id, spread(from, std::move(message), *std::move(asked), now));
  routes_by_age_.push_back(id);
  if (routes_by_age_.size() > routes_max) {
    routes_.erase(routes_by_age_.front());
    routes_by_age_.pop_front();
  }
}

/// Passes the question to the peers that nobody on its way has asked, and to this node's service.
surveyor::route surveyor::spread(const peer_id& parent, question message, terms asked, time_point now) {
  node_reply reply{.node = self_, .number = asked.id.number, .asked_ns = anchor_.to_unix_ns(now)};
  std::vector<peer_id> children;
  for (const auto& [peer, session] : neighbours_) {
    if (auto& named = session.is_outdated ? reply.outdated : reply.neighbours; named.size() < nodes_max)
      named.push_back(peer);
    const auto key = snapshot::member_key(peer);
    const bool is_wanted = asked.only.empty() || std::ranges::binary_search(asked.only, key);
    if (!is_wanted || session.is_outdated || message.asked.size() >= nodes_max ||
        std::ranges::binary_search(message.asked, key))
      continue;
    message.asked.insert(std::ranges::lower_bound(message.asked, key), key);
    children.push_back(peer);
  }
  route begun{parent, now + time_max, !asked.only.empty(), std::move(reply)};
  for (const auto& child : children) {
    begun.children.emplace(snapshot::member_key(child), 0);
    effects_.push(send_message{child, message});
  }
  effects_.push(consult{std::move(asked)});
  return begun;
}

// ---- answers

void surveyor::decline(const survey_id& id, const peer_id& parent, outcome reason, time_point now) {
  effects_.push(declined{reason});
  if (reason == outcome::busy && parent != id.origin)
    return; // a box would cost the work that the limit is there to save
  const auto time = anchor_.to_unix_ns(now);
  send_reply(id, parent, {self_, id.number, reason, {}, time, time});
}

void surveyor::handle(consulted input, time_point now) {
  if (input.body && input.body->size() > answer_bytes_max)
    input.body = unexpected(explained{"its answer is too large"});
  route* back = nullptr;
  if (routes_.contains(input.id))
    back = &routes_.at(input.id);
  else if (input.id.origin == self_ && running_.contains(input.id.number))
    back = &running_.at(input.id.number).root;
  auto reply = back != nullptr ? std::exchange(back->reply, std::nullopt) : std::nullopt;
  if (!reply)
    return;
  reply->result = input.body ? outcome::answered : outcome::failed;
  reply->body = input.body ? *std::move(input.body)
                           : to_bytes(as_bytes(input.body.error().text.substr(0, snapshot::why_max)));
  reply->answered_ns = anchor_.to_unix_ns(now);
  // Peers that have come since the question. In an open survey, the origin would wait for them in vain.
  for (const auto& [peer, session] : neighbours_)
    if (auto& named = reply->neighbours; back->is_closed && !session.is_outdated &&
                                         named.size() < nodes_max && std::ranges::count(named, peer) == 0)
      named.push_back(peer);
  if (back->parent == self_)
    count(*std::move(reply), now);
  else
    send_reply(input.id, back->parent, *reply);
}

void surveyor::send_reply(const survey_id& id, const peer_id& parent, const node_reply& reply) {
  // There is no box for an origin whose key is not valid. No honest node has such a key.
  if (auto content = parent == id.origin ? encode(reply) : close_box(key_, id.origin, encode(reply)))
    effects_.push(send_message{parent, answer{id, self_, *std::move(content)}});
}

void surveyor::handle(received<answer> input, time_point now) {
  auto& [from, message] = input;
  if (message.node == self_)
    return; // passed on, it would count as this node's own, which needs no box
  if (const auto back = routes_.find(message.id); back != routes_.end()) {
    const auto child = back->second.children.find(snapshot::member_key(from));
    if (child == back->second.children.end() || now > back->second.deadline)
      return;
    child->second += std::max(message.content.size(), answer_cost_min);
    if (child->second <= survey_bytes_max)
      effects_.push(send_message{back->second.parent, std::move(message)});
    return;
  }
  const auto own = running_.find(message.id.number);
  if (message.id.origin != self_ || own == running_.end() || !own->second.replies.wants(message.node))
    return;
  const auto content =
    from == message.node ? std::move(message.content) : open_box(key_, message.node, message.content);
  auto reply = content ? decode_reply(*content) : std::nullopt;
  // Otherwise the node stays silent. The sender is not to blame, as it cannot look into a box.
  if (reply && reply->node == message.node && reply->number == message.id.number)
    count(*std::move(reply), now);
}

void surveyor::count(node_reply reply, time_point now) {
  const auto number = reply.number;
  auto& own = running_.at(number);
  own.replies.add(std::move(reply), anchor_.to_unix_ns(now));
  if (own.replies.is_complete())
    end(number);
  else
    effects_.push(arm{timer_id{number}, std::min(own.patience, own.root.deadline - now)});
}

void surveyor::expire(timer_id timer, time_point now) {
  if (timer == pace_timer)
    begin_waiting(now);
  else if (running_.contains(timer.value()))
    end(timer.value());
}

void surveyor::end(std::uint64_t number) {
  effects_.push(cancel{timer_id{number}});
  effects_.push(ended{number, std::move(running_.extract(number).mapped().replies).take()});
}

} // namespace troupe::survey
