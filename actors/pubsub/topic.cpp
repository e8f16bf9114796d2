// SPDX-License-Identifier: BSD-3-Clause
#include "actors/pubsub/topic.hpp"

#include "actors/runtime/trace/active_trace.hpp"
#include "messages/crypto/keys.hpp"
#include "wire/topics_generated.h"

#include <algorithm>
#include <utility>

namespace troupe::pubsub {
namespace {

constexpr timer_id heartbeat_timer{1};
constexpr timer_id fill_timer{2};
constexpr std::size_t seqno_size = 8;
constexpr std::size_t rejected_max = 4'096;
constexpr std::size_t id_size_max = 1'024; // longer ones are neither requested nor announced
/// A new mesh peer is sent recent messages, up to parameters::iwant_bytes_max divided by this.
constexpr std::size_t welcome_divisor = 8;

byte_view bytes_in(const flatbuffers::Vector<std::uint8_t>* field) {
  return field ? byte_view{field->data(), field->size()} : byte_view{};
}

/// Moves `most` random items to the front, and drops the others.
template <class Item>
void sample(std::vector<Item>& items, std::size_t most, random_stream& rng) {
  most = std::min(most, items.size());
  for (std::size_t i = 0; i < most; ++i)
    std::swap(items[i], items[i + rng.below(items.size() - i)]);
  items.resize(most);
}

/// The author's key: it is in the message, or in the peer id if it is short. Nothing if the two contradict
/// each other.
std::optional<public_key> key_of_author(const message& what) {
  constexpr std::size_t multihash_head = 2;
  const auto key =
    public_key::from_protobuf(what.fields().key.value_or(what.author().multihash().subspan(multihash_head)));
  return key && key->id() == what.author() ? std::optional{*key} : std::nullopt;
}

} // namespace

topic::topic(options how, random_stream rng)
  : is_(std::move(how)), rng_(rng.split("topic")),
    ids_(is_.with_signatures ? is_.with.ids : message_ids::content, is_.with.id_of, rng.split("ids")),
    mesh_(is_.name, is_.with, rng.split("mesh"), is_.scoring), seen_(is_.with.seen_max, is_.with.seen_for),
    cache_(is_.with.cache_heartbeats, is_.with.cache_bytes_max),
    checks_(is_.with.checks_max, is_.with.check_bytes_max), rejected_(rejected_max, is_.with.seen_for) {}

void topic::start(time_point) {
  effects_.push(arm{heartbeat_timer, is_.with.first_heartbeat});
}

std::optional<topic::effect> topic::poll() {
  if (auto next = mesh_.poll())
    return std::visit([](auto& one) -> effect { return std::move(one); }, *next);
  return effects_.poll();
}

void topic::handle(const peer_came& came, time_point now) {
  mesh_.add(came.who, now);
  // A new mesh need not wait for the heartbeat. But peers often come together, and a random choice among
  // them spreads the load.
  if (mesh_.is_small() && !std::exchange(will_fill_mesh_, true))
    effects_.push(arm{fill_timer, is_.with.first_heartbeat});
}

void topic::handle(join, time_point now) {
  mesh_.join(now);
  welcome_newcomers();
}

void topic::handle(leave, time_point now) {
  mesh_.leave(now);
  mesh_.flush(); // before the end of the subscription, for which rust-libp2p would take a longer backoff
  promises_.clear();
}

// ---- own messages

void topic::handle(const publish& what, time_point now) {
  if (!mesh_.joined()) {
    mesh_.use_fanout(now);
    welcome_newcomers();
  }
  if (!is_.with_signatures)
    return judge_own({encode_message(is_.name, what.data), what.seqno, what.is_valid, now}, now);
  auto encoded = encode_message(is_.name, what.data, is_.self, what.seqno);
  effects_.push(sign{last_ticket_ = last_ticket_.next(), signed_part(decode_message(encoded).value())});
  bytes_to_sign_ += encoded.size();
  own_.emplace(last_ticket_, own_message{std::move(encoded), what.seqno, what.is_valid, now});
}

std::optional<topic::own_message> topic::end_wait(ticket which) {
  auto waiting = own_.extract(which);
  if (!waiting)
    return std::nullopt;
  bytes_to_sign_ -= waiting.mapped().encoded.size();
  return std::move(waiting.mapped());
}

void topic::handle(const signed_off& told, time_point now) {
  auto waiting = end_wait(told.id);
  if (!waiting)
    return;
  add_signature(waiting->encoded, told.signed_by);
  judge_own(*std::move(waiting), now);
}

void topic::judge_own(own_message next, time_point now) {
  if (!has_validators_ || next.is_valid)
    return send_own(next, now);
  effects_.push(judge{last_ticket_ = last_ticket_.next(), is_.self, ids_.copy_of(next.encoded)});
  bytes_to_sign_ += next.encoded.size();
  next.begun = now;
  own_.emplace(last_ticket_, std::move(next));
}

void topic::send_own(const own_message& ready, time_point now) {
  to_confirm_.push_back(ready.seqno);
  mesh_.flush_later();
  message_cache::entry own{ids_.copy_of(ready.encoded), now};
  if (!seen_.insert(own.what->key(), now))
    return; // if ids come from the content, equal messages are one message
  spread(own);
  cache_.put(std::move(own));
}

void topic::handle(flush, time_point) {
  mesh_.flush();
  for (const auto seqno : std::exchange(to_confirm_, {}))
    effects_.push(published{seqno});
}

namespace {

bool has_it(const member& peer, const message_cache::entry& accepted, const parameters& with) {
  return peer.peer == accepted.what->author() || std::ranges::count(accepted.senders, peer.peer) > 0 ||
         peer.record->unwanted.contains(accepted.what->id(), with.idontwant_heartbeats);
}

} // namespace

void topic::spread(const message_cache::entry& accepted) {
  // Only here are the receivers of one message known: an RPC has many. A trace names those that it lacks.
  const bool is_traced = current_trace().context.valid();
  for (auto* peer : mesh_.receivers(accepted.senders.empty()))
    if (!has_it(*peer, accepted, is_.with)) {
      mesh_.write_to(*peer).publish(accepted.what->frame());
      if (is_traced)
        describe_step("peer", short_name(peer->peer));
    }
}

/// A peer of the mesh gets no gossip, so it gets the last messages whole.
void topic::welcome_newcomers() {
  for (auto* peer : mesh_.take_newcomers()) {
    auto missed = cache_.recent(is_.with.gossip_heartbeats);
    std::erase_if(missed, [&](const auto* entry) {
      const bool was_flooded =
        entry->senders.empty() && is_.with.flood_publish && entry->since > peer->subscribed_since;
      return was_flooded || has_it(*peer, *entry, is_.with) || entry->requested.contains(peer->peer);
    });
    auto first = missed.end();
    for (std::size_t size = 0; first != missed.begin(); --first) {
      const auto more = first[-1]->what->encoded().size();
      if ((size += more) > is_.with.iwant_bytes_max / welcome_divisor ||
          (peer->record->bytes_requested += more) > is_.with.iwant_bytes_max)
        break;
    }
    for (; first != missed.end(); ++first)
      mesh_.write_to(*peer).publish((*first)->what->frame());
  }
}

// ---- messages of others

void topic::handle(const received& came, time_point now) {
  const auto& rpc = *came.rpc;
  if (rpc.messages())
    for (const auto* each : *rpc.messages())
      take(came.from, decode_message(bytes_in(each->encoded())).value(), now);
  discourage(*came.from);
  if (rpc.prune()) // may come just after the end of the subscription
    mesh_.pruned_by(came.from->peer(), rpc.backoff_s(), now);
  auto* from = mesh_.find(came.from->peer());
  if (!from)
    return; // there is no way to answer it
  if (rpc.ihave() && mesh_.may_gossip(*from))
    take_ihave(*from, *rpc.ihave(), now);
  if (rpc.iwant() && mesh_.may_gossip(*from))
    take_iwant(*from, *rpc.iwant(), now);
  if (rpc.graft()) {
    mesh_.grafted_by(*from, now);
    welcome_newcomers();
  }
}

void topic::take(const standing_ptr& from, const message_view& what, time_point now) {
  if (!mesh_.joined())
    return;
  if (!obeys_rules(what))
    return mesh_.observe(*from, conduct::invalid, now);
  // go-libp2p passes such a message on, so a stranger could use it to ruin the scores of honest peers.
  if (is_.with_signatures && what.seqno.value_or(byte_view{}).size() != seqno_size)
    return mesh_.observe(*from, conduct::ignored, now);
  auto id = ids_.common_id(what);
  const auto key = ids_.hash_of(id);
  if (checks_.join(from, key, what))
    return mesh_.observe(*from, conduct::duplicate, now);
  if (seen_.contains(key))
    return take_duplicate(*from, key, what, now);
  check next{{from}, ids_.copy_of(what, std::move(id), key), now};
  if (what.data.size() >= is_.with.idontwant_size_min)
    unwanted_.push_back(next.what);
  if (is_.with_signatures)
    check_signature(std::move(next), now);
  else
    check_content(std::move(next), now);
}

bool topic::obeys_rules(const message_view& what) const {
  if (what.has_wrong_type ||
      (is_.with.message_max < publish_size_max && what.data.size() > is_.with.message_max))
    return false;
  if (!is_.with_signatures)
    return !what.from && !what.seqno && !what.signed_by && !what.key;
  return what.from && what.signed_by && peer_id::from_multihash(*what.from);
}

void topic::take_duplicate(standing& from, std::uint64_t key, const message_view& what, time_point now) {
  // Not by its id: an author could sign a valid and an invalid message with the same one.
  if (rejected_.size() > 0 && rejected_.contains(ids_.hash_of(what.encoded)))
    return mesh_.observe(from, conduct::invalid, now);
  mesh_.observe(from, conduct::duplicate, now);
  if (!is_.with.scoring.counts_deliveries())
    return;
  if (auto* known = cache_.find(key); known && !known->senders.empty() &&
                                      now <= known->since + is_.with.scoring.delivery_window &&
                                      std::ranges::count(known->senders, from.peer()) == 0) {
    known->senders.push_back(from.peer());
    mesh_.observe(from, conduct::timely_copy, now);
  }
}

void topic::check_signature(check next, time_point now) {
  // The id is only remembered once the signature is valid. Otherwise a forged message could suppress the
  // real one.
  const auto& what = *next.what;
  const auto key = key_of_author(what);
  if (!key) // rust-libp2p passes a message on whose field for the key has nonsense in it
    return drop(next, what.fields().key ? conduct::ignored : conduct::invalid, now);
  verify order{{}, what.author(), signed_part(what.fields()), to_bytes(*what.fields().signed_by)};
  if (key->type() != key_type::ed25519) { // rare, so the crypto workers need not know these
    if (key->verify(order.message, order.signed_by))
      return check_content(std::move(next), now);
    return drop(next, conduct::invalid, now);
  }
  if (!has_room_for(next, now))
    return;
  checks_.begin(order.id = last_ticket_ = last_ticket_.next(), std::move(next));
  effects_.push(std::move(order));
}

/// If there is none, the message is dropped, and nobody is blamed for its absence.
bool topic::has_room_for(const check& next, time_point now) {
  if (checks_.has_room_for(*next.what))
    return true;
  drop(next, conduct::throttled, now);
  std::erase_if(promises_, [&](const promise& each) { return each.key == next.what->key(); });
  std::erase(unwanted_, next.what);
  return false;
}

void topic::handle(const verified& told, time_point now) {
  auto ended = checks_.end(told.id);
  if (ended && told.valid)
    check_content(*std::move(ended), now);
  else if (ended)
    drop(*ended, conduct::invalid, now);
}

void topic::check_content(check next, time_point now) {
  if (has_validators_ && !has_room_for(next, now))
    return;
  // After a restart, this node may ask for a message of its own.
  if (!seen_.insert(next.what->key(), now) || (is_.with_signatures && next.what->author() == is_.self))
    return mesh_.observe(*next.senders.front(), conduct::duplicate, now);
  if (!has_validators_)
    return accept(next, now);
  judge order{{}, next.senders.front()->peer(), next.what};
  checks_.begin(order.id = last_ticket_ = last_ticket_.next(), std::move(next));
  effects_.push(std::move(order));
}

void topic::handle(const judged& told, time_point now) {
  if (const auto own = end_wait(told.id))
    return told.how == verdict::accept ? send_own(*own, now) : effects_.push(refused{own->seqno});
  const auto ended = checks_.end(told.id);
  if (!ended)
    return;
  if (told.how == verdict::accept)
    return accept(*ended, now);
  if (told.how == verdict::reject)
    rejected_.insert(ids_.hash_of(ended->what->encoded()), now);
  if (told.how == verdict::unchecked) {
    seen_.remove(ended->what->key());
    std::erase_if(promises_, [&](const promise& each) { return each.key == ended->what->key(); });
  }
  drop(*ended, told.how == verdict::reject ? conduct::invalid : conduct::ignored, now);
}

void topic::drop(const check& ended, conduct deed, time_point now) {
  for (const auto& sender : ended.senders)
    mesh_.observe(*sender, deed, now);
}

void topic::accept(const check& ended, time_point now) {
  message_cache::entry accepted{ended.what, now};
  for (const auto& sender : ended.senders) {
    mesh_.observe(*sender, accepted.senders.empty() ? conduct::first_delivery : conduct::timely_copy, now);
    accepted.senders.push_back(sender->peer());
  }
  mesh_.count_first(accepted.senders.front(), now);
  if (mesh_.joined())
    effects_.push(deliver{accepted.senders.front(), ended.what});
  spread(accepted);
  cache_.put(std::move(accepted));
}

/// Sends IDONTWANT to the mesh peers for the large messages of the RPC that has just arrived.
void topic::discourage(const standing& from) {
  const auto large = std::exchange(unwanted_, {});
  if (large.empty() || is_.with.routing != forwarding::gossipsub)
    return;
  for (const auto* peer : mesh_.receivers(false)) {
    if (!peer->in_mesh || !is_at_least(peer->speaks, protocol::v1_2) || peer->peer == from.peer())
      continue;
    std::vector<bytes> ids;
    for (const auto& each : large) {
      ids.push_back(ids_.in_form(*each, ids_.form_for(peer->record->ids)));
      if (ids.size() < is_.with.idontwant_ids_max && each != large.back()) // peers take no more from one RPC
        continue;
      rpc_writer rpc;
      rpc.idontwant({ids.begin(), ids.end()});
      mesh_.send_at_once(*peer, std::move(rpc));
      ids.clear();
    }
  }
}

// ---- gossip

std::uint64_t topic::key_of(const wire::TopicMessageId& id) const {
  return ids_.key_of(bytes_in(id.raw()), bytes_in(id.standard()));
}

void topic::take_ihave(member& from, const id_list& ids, time_point now) {
  if (!mesh_.joined())
    return;
  const std::size_t requested = from.record->ids_requested;
  if (requested >= is_.with.ihave_ids_max)
    return mesh_.observe(*from.record, conduct::excess, now);
  const auto key_of_raw = [&](byte_view id) { return ids_.key_of(id, received_id{id}.standard); };
  std::vector<byte_view> lacking;
  for (const auto* entry : ids) {
    const auto id = bytes_in(entry->raw());
    if (const auto key = key_of_raw(id);
        id.size() <= id_size_max && !seen_.contains(key) && !checks_.contains(key))
      lacking.push_back(id);
  }
  sample(lacking, is_.with.ihave_ids_max - requested, rng_);
  if (lacking.empty())
    return;
  from.record->ids_requested += lacking.size();
  from.asked_until = now + is_.with.iwant_within;
  mesh_.write_to(from).iwant(lacking);
  // The order is random, so nobody knows which one this is.
  promises_.push_back({key_of_raw(lacking.front()), from.record, now + is_.with.iwant_within});
}

void topic::take_iwant(member& from, const id_list& ids, time_point now) {
  if (cache_.size() == 0)
    return;
  for (const auto* id : ids) {
    auto* known = cache_.find(key_of(*id));
    if (!known || from.record->unwanted.contains(known->what->id(), is_.with.idontwant_heartbeats))
      continue;
    if (++known->requested[from.peer] > 1 + is_.with.iwant_repeats_max) {
      mesh_.observe(*from.record, conduct::excess, now);
      continue;
    }
    if ((from.record->bytes_requested += known->what->encoded().size()) > is_.with.iwant_bytes_max)
      return mesh_.observe(*from.record, conduct::excess, now);
    mesh_.write_to(from).publish(known->what->frame());
  }
}

void topic::announce() {
  auto recent = cache_.recent(is_.with.gossip_heartbeats);
  std::erase_if(recent, [](const auto* entry) { return entry->what->id().size() > id_size_max; });
  if (recent.empty())
    return;
  if (recent.size() > is_.with.ihave_ids_max)
    sample(recent, is_.with.ihave_ids_max, rng_);
  std::map<message_ids, std::vector<peer_id>> listeners;
  for (const auto* peer : mesh_.listeners())
    listeners[ids_.form_for(peer->record->ids)].push_back(peer->peer);
  for (auto& [form, peers] : listeners) {
    announcement news{is_.name, {}, std::move(peers)};
    for (const auto* entry : recent)
      news.ids.push_back(ids_.in_form(*entry->what, form));
    effects_.push(std::move(news));
  }
}

// ---- heartbeat

void topic::expire(timer_id timer, time_point now) {
  if (timer == fill_timer) {
    will_fill_mesh_ = false;
    mesh_.fill(now);
    return welcome_newcomers();
  }
  forget_late(now);
  seen_.expire(now);
  rejected_.expire(now);
  mesh_.heartbeat(now);
  welcome_newcomers();
  announce();
  handle(flush{}, now);
  cache_.shift();
  if (!mesh_.joined() && !mesh_.has_fanout() && !mesh_.is_leaving(now) && cache_.size() == 0)
    effects_.push(idle{});
  effects_.push(arm{heartbeat_timer, is_.with.heartbeat});
}

/// Ends what has waited for too long: for a message that a peer announced, or for a crypto worker or a
/// validator that has failed.
void topic::forget_late(time_point now) {
  if (check_load() >= busy_load) // this node does not read what its peers send
    promises_.clear();
  std::erase_if(promises_, [&](const promise& each) {
    if (each.due <= now && !seen_.contains(each.key) && !checks_.contains(each.key))
      mesh_.observe(*each.by, conduct::broken_promise, now);
    return each.due <= now;
  });
  const auto too_old = now - is_.with.check_within;
  while (!own_.empty() && own_.begin()->second.begun <= too_old)
    effects_.push(lost{end_wait(own_.begin()->first).value().seqno});
  checks_.give_up(too_old);
}

topic::status topic::snapshot() const {
  status made{mesh_.joined(), {}, cache_.size(), seen_.size()};
  for (const auto& [peer, one] : mesh_.all())
    if (one.subscribed)
      made.peers.push_back({peer, one.in_mesh, one.dialled, one.score});
  return made;
}

} // namespace troupe::pubsub
