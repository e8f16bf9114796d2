// SPDX-License-Identifier: BSD-3-Clause
#include "actors/overlay/hive.hpp"

namespace troupe::overlay {
namespace {

constexpr timer_id tick{1};
constexpr timer_id gossip_timer{2};
constexpr timer_id lookup_timer{3};
constexpr timer_id save_timer{4};
constexpr timer_id refresh_timer{5};
constexpr timer_id spare_timer{6};
constexpr std::uint64_t refresh_id = 0; // no lookup has it
// Between messages to a peer. It gets the closest records first, and may not need the others after that.
constexpr duration gossip_pause = std::chrono::milliseconds{200};

} // namespace

hive::hive(options with)
  : with_(std::move(with)), handshakes_(with_.self, with_.network, with_.as), table_(with_.self, with_.table),
    records_(with_.open), gossip_(with_.self, with_.telling), dials_(dials_per_minute, {}) {}

void hive::start(time_point now) {
  for (const auto& envelope : std::exchange(with_.restored, {}))
    if (const auto known = records_.add(envelope); known && known->record->at != with_.self)
      table_.add(known->record->at, now);
  connect_more(now);
}

// ---- peers come and go

void hive::greet(const peer_id& who, bool is_answer) {
  effects_.push(send{who, encode(handshakes_.greeting(is_answer))});
}

void hive::handle(const joined& who, time_point now) {
  if (handshakes_.joined(who.peer, now))
    greet(who.peer, false);
  set_timers();
}

void hive::handle(const received<hello_message>& came, time_point now) {
  handle(joined{came.from}, now); // of which this node may hear later
  const auto* const known = handshakes_.find(came.from);
  const auto before = known ? std::optional{*known} : std::nullopt;
  const auto now_is = handshakes_.take(came.from, came.what, now);
  if (const auto* const still = handshakes_.find(came.from); before && (!still || still->as != before->as))
    part(*before, now);
  if (!now_is)
    return effects_.push(refuse{came.from, now_is.error()});
  if (!came.what->is_answer)
    greet(came.from, true);
  meet(*now_is, now);
}

void hive::meet(const member& who, time_point now) {
  gossip_.joined(who.who, who.at, now);
  if (dialling_.erase(who.at) > 0)
    dialled_.insert(who.who);
  const auto [first, last] = unsent_.equal_range(who.at);
  for (auto one = first; one != last; ++one)
    effects_.push(send{who.who, encode(one->second)});
  unsent_.erase(first, last);
  if (who.as == role::full) {
    table_.connect(who.at, now);
    if (const auto record = records_.find(who.at))
      announce(record);
  } else {
    table_.forget(who.at); // it may have been a full node before
  }
  tell_depth(&who.who);
  table_changed(now);
}

void hive::handle(const left& who, time_point now) {
  if (const auto gone = handshakes_.left(who.peer))
    part(*gone, now);
}

void hive::part(const member& from, time_point now) {
  gossip_.left(from.who);
  dialled_.erase(from.who);
  table_.disconnect(from.at, now);
  finder_.failed(from.at, now);
  follow_lookups(now);
  table_changed(now);
}

template <class Message>
const member* hive::sender_of(const received<Message>& came, time_point now) {
  const auto* const from = handshakes_.sender(came.from, now);
  if (from && !came.what)
    effects_.push(refuse{came.from, overlay_errc::malformed});
  return came.what ? from : nullptr;
}

// ---- peers tell each other about others

void hive::announce(const record_ptr& who) {
  if (with_.discovery)
    gossip_.announce(who);
}

void hive::handle(const identified& who, time_point) {
  const auto known = records_.add(who.record);
  const auto* const from = handshakes_.find(who.peer);
  if (!known || known->what == record_book::change::none || !from || from->as != role::full)
    return;
  announce(known->record);
  set_timers();
}

void hive::handle(const received<peers_message>& came, time_point now) {
  if (!sender_of(came, now) || !with_.discovery)
    return;
  if (!gossip_.admits(came.from, came.what->records.size(), now))
    return effects_.push(refuse{came.from, overlay_errc::many_records});
  for (const auto& envelope : came.what->records)
    learn(came.from, envelope, now);
  table_changed(now);
}

void hive::learn(const peer_id& from, byte_view envelope, time_point now) {
  const auto known = records_.add(envelope);
  if (!known || known->record->at == with_.self)
    return effects_.push(refuse{from, known ? overlay_errc::own_record : known.error()});
  gossip_.heard(from, known->record);
  // A lookup adds records, but not to the table.
  const bool is_new = !handshakes_.find(known->record->who) && table_.add(known->record->at, now);
  if (known->what == record_book::change::none && !is_new)
    return;
  table_.renew(known->record->at, now);
  announce(known->record);
}

void hive::tell_depth(const peer_id* to) {
  const auto saturation = std::min<std::size_t>(table_.stored_saturation(), 255);
  const auto depth = static_cast<std::uint8_t>(saturation - std::min(saturation, told_bins));
  for (const auto& one : to ? std::vector{*handshakes_.find(*to)} : handshakes_.members())
    effects_.push(send{one.who, encode(depth_message{depth})});
}

void hive::handle(const received<depth_message>& came, time_point now) {
  const auto* const from = sender_of(came, now);
  if (!from || !with_.discovery || !gossip_.set_depth(came.from, came.what->depth))
    return;
  for (const auto& bin : table_.known())
    for (const auto& one : bin)
      // A bootnode loses its connections, but not what it knows.
      if (one.connected || (with_.as == role::bootnode && one.is_recommended()))
        if (const auto record = records_.find(one.at);
            record && proximity(from->at, one.at) >= came.what->depth)
          gossip_.offer(came.from, record);
  set_timers();
}

// ---- connections

void hive::table_changed(time_point now) {
  depth_is_new_ |= table_.store_saturation();
  if (auto now_needed = needed(); now_needed != needed_) {
    needed_ = std::move(now_needed);
    effects_.push(need{needed_});
  }
  unsaved_ = true;
  effects_.push(changed{});
  connect_more(now);
}

/// All neighbours, and a few peers of each other bin.
std::set<peer_id> hive::needed() const {
  std::set<peer_id> made;
  const auto members = handshakes_.members();
  if (members.size() < crowd)
    return made;
  for (const auto& one : members) {
    const auto bin = table_.bin_of(one.at);
    if (one.as != role::full || bin >= table_.connected().size())
      continue;
    const auto& in = table_.connected()[bin];
    const auto place = static_cast<std::size_t>(std::ranges::find(in, one.at) - in.begin());
    if (bin >= table_.depth() || place < with_.table.max_bin_size)
      made.insert(one.who);
  }
  return made;
}

void hive::connect_more(time_point now) {
  std::vector<std::size_t> by_bin;
  const auto count = [&](const address& who) {
    by_bin.resize(std::max(by_bin.size(), table_.bin_of(who) + 1));
    ++by_bin[table_.bin_of(who)];
  };
  for (const auto& [who, since] : dialling_)
    count(who);
  while (with_.discovery && dialling_.size() < dials_max &&
         dialled_.size() + dialling_.size() < with_.peers_max && dials_.left(now) > 0) {
    const auto who = table_.suggest(now, by_bin);
    if (!who)
      break;
    // When a closer node answers, this bin may no longer be in the neighbourhood. So a bin that would then
    // have enough waits for that answer, but only briefly, as the node may be gone.
    const auto bin = table_.bin_of(*who);
    const auto planned = (bin < table_.connected().size() ? table_.connected()[bin].size() : 0) +
                         (bin < by_bin.size() ? by_bin[bin] : 0);
    const auto is_awaited = [&](const auto& dialled) {
      return table_.bin_of(dialled.first) > bin && now - dialled.second < tick_every;
    };
    if (planned >= with_.table.min_bin_size && std::ranges::any_of(dialling_, is_awaited))
      break;
    table_.tried(*who);
    if (const auto record = records_.find(*who); record && is_reachable(*record)) {
      count(*who);
      dials_.take(1);
      start_dial(record, now);
    }
  }
  set_timers();
}

void hive::start_dial(const record_ptr& who, time_point now) {
  if (dialling_.emplace(who->at, now).second)
    effects_.push(dial{who->who, who->addresses});
}

void hive::handle(const unreachable& who, time_point now) {
  const auto at = address_of(who.peer);
  if (!at || !dialling_.contains(*at))
    return;
  give_up(*at, now);
  connect_more(now);
}

void hive::give_up(const address& who, time_point now) {
  dialling_.erase(who);
  unsent_.erase(who);
  finder_.failed(who, now);
  follow_lookups(now);
}

// ---- lookups

std::vector<finder::known_node> hive::closest_to(const address& target, bool exact) const {
  std::vector<finder::known_node> made;
  for (const auto& one : exact ? handshakes_.members() : std::vector<member>{})
    if (const auto record = records_.find(one.at); record && one.at == target)
      made.push_back({record, true, one.as == role::full});
  for (const auto& one : table_.closest_to(target, told_closest))
    if (const auto record = records_.find(one.at); record && (made.empty() || made.front().who != record))
      made.push_back({record, one.connected, true});
  return made;
}

std::vector<finder::known_node> hive::to_ask(const address& target, bool exact) const {
  auto made = closest_to(target, exact);
  for (const auto& one : handshakes_.members())
    if (const auto record = records_.find(one.at); record && one.as != role::light)
      made.push_back({record, true, one.as == role::full});
  return made;
}

bool hive::handle(const find& what, time_point now) {
  const bool started = finder_.start(
    what.id, lookup{what.target, what.exact, now, what.fresh ? records_.find(what.target) : nullptr},
    to_ask(what.target, what.exact), now);
  follow_lookups(now);
  return started;
}

void hive::handle(const received<find_message>& came, time_point now) {
  const auto* const from = sender_of(came, now);
  if (!from)
    return;
  found_message answer{came.what->id, {}};
  for (const auto& one : closest_to(came.what->target, came.what->exact))
    if (one.who->at != from->at)
      answer.records.push_back(one.who->envelope);
  effects_.push(send{came.from, encode(answer)});
}

void hive::handle(const received<found_message>& came, time_point now) {
  const auto* const from = sender_of(came, now);
  if (from && came.what->id == refresh_id && asked_.erase(came.from) > 0) {
    for (const auto& envelope : came.what->records)
      learn(came.from, envelope, now);
    return table_changed(now);
  }
  if (!from || !finder_.awaits(came.what->id, from->at)) // it may have answered late
    return;
  std::vector<record_ptr> told;
  for (const auto& envelope : came.what->records)
    if (const auto known = records_.add(envelope); known && known->record->at != with_.self)
      told.push_back(known->record);
    else if (!known && known.error() != overlay_errc::stale_record)
      effects_.push(refuse{came.from, known.error()});
  finder_.answered(came.what->id, from->at, told, now);
  follow_lookups(now);
}

void hive::follow_lookups(time_point now) {
  while (auto next = finder_.poll()) {
    if (auto* const over = std::get_if<finder::ended>(&*next)) {
      effects_.push(std::move(*over));
      continue;
    }
    const auto& ask = std::get<finder::ask>(*next);
    const find_message question{ask.id, ask.target, ask.exact};
    if (handshakes_.find(ask.who->who)) {
      effects_.push(send{ask.who->who, encode(question)});
    } else if (!is_reachable(*ask.who)) {
      finder_.failed(ask.who->at, now);
    } else {
      unsent_.emplace(ask.who->at, question);
      if (!dialling_.contains(ask.who->at))
        table_.tried(ask.who->at); // until it answers, others are not told about it
      start_dial(ask.who, now);
    }
  }
  set_timers();
}

void hive::refresh() {
  asked_.clear();
  for (const auto& one : closest_to(with_.self, false))
    if (one.connected && asked_.size() < refreshed_from && asked_.insert(one.who->who).second)
      effects_.push(send{one.who->who, encode(find_message{refresh_id, with_.self})});
}

// ---- time

void hive::set_timers() {
  if ((handshakes_.any_expected() || !dialling_.empty() || table_.known_count() > table_.connected_count()) &&
      !std::exchange(ticking_, true))
    effects_.push(arm{tick, with_.connects_every});
  if ((depth_is_new_ || gossip_.has_more()) && !std::exchange(telling_, true))
    effects_.push(arm{gossip_timer, gossip::delay});
  const bool has_lost_some = table_.known_count() > table_.connected_count(); // tidy forgets them
  if ((unsaved_ || has_lost_some) && !std::exchange(saving_, true))
    effects_.push(arm{save_timer, saved_every});
  if (with_.discovery && table_.connected_count() > 0 && !std::exchange(refreshing_, true))
    effects_.push(arm{refresh_timer, refreshed_every});
  if (finder_.open() > 0 && !std::exchange(looking_, true))
    effects_.push(arm{lookup_timer, finder::tick});
}

void hive::expire(timer_id timer, time_point now) {
  if (timer == tick) {
    ticking_ = false;
    for (const auto& who : handshakes_.late(now))
      effects_.push(refuse{who, overlay_errc::no_handshake});
    for (const auto& [who, since] : std::map{dialling_})
      if (now - since >= dialled_within)
        give_up(who, now);
    connect_more(now);
  } else if (timer == gossip_timer) {
    telling_ = false;
    if (std::exchange(depth_is_new_, false))
      tell_depth(nullptr);
    for (const auto& one : gossip_.flush(now)) {
      effects_.push(send{one.to, encode(one.what)});
      if (!std::exchange(holds_spares_, true))
        effects_.push(arm{spare_timer, gossip::spare_delay});
    }
    if (gossip_.has_more()) {
      telling_ = true;
      effects_.push(arm{gossip_timer, gossip_pause});
    }
    set_timers();
  } else if (timer == spare_timer) {
    holds_spares_ = false;
    gossip_.release_spares();
    set_timers();
  } else if (timer == lookup_timer) {
    looking_ = false;
    finder_.look(now);
    follow_lookups(now);
  } else if (timer == refresh_timer) {
    refreshing_ = false;
    refresh();
    set_timers();
  } else if (timer == save_timer) {
    saving_ = false;
    tidy(now);
    if (std::exchange(unsaved_, false))
      effects_.push(save{to_save()});
    set_timers();
  }
}

void hive::tidy(time_point now) {
  const auto lost = table_.missing_since(now - forgotten_after);
  for (const auto& one : lost)
    if (is_alone())
      table_.renew(one, now); // the waits begin again, so that the node soon notices when it is back
    else
      table_.forget(one);
  table_.age(now - recommended_for);
  if (!lost.empty())
    effects_.push(changed{});
  records_.forget_if(
    [&](const node_record& one) { return !table_.find(one.at) && !handshakes_.find(one.who); });
}

// ---- for readers

std::vector<bytes> hive::to_save() const {
  std::vector<bytes> made;
  for (const bool connected : {true, false})
    for (const auto& bin : table_.known())
      for (const auto& one : bin)
        if (one.connected == connected && (one.is_recommended() || is_alone()) && made.size() < saved_max)
          if (const auto record = records_.find(one.at))
            made.push_back(record->envelope);
  return made;
}

std::shared_ptr<const hive::view> hive::snapshot() const {
  view made{table_, handshakes_.members(), {}, with_.as, with_.network};
  for (const auto& [at, record] : records_.all())
    if (table_.find(at))
      made.records.emplace(at, record);
  return std::make_shared<const view>(std::move(made));
}

} // namespace troupe::overlay
