// SPDX-License-Identifier: BSD-3-Clause
#include "actors/overlay/providers/providers.hpp"

#include "actors/overlay/record_book.hpp"

namespace troupe::overlay {
namespace {

constexpr timer_id announce_timer{1};
constexpr timer_id answer_timer{2};
constexpr timer_id tidy_timer{3};
constexpr duration tidied_every = std::chrono::minutes{1};

} // namespace

// ---- own files

void providers::handle(const offer& what, time_point now) {
  if (what.all) {
    const std::set<digest> here{what.files.begin(), what.files.end()};
    std::erase_if(own_, [&](const auto& one) { return !here.contains(one.first); });
    std::erase_if(agenda_, [&](const auto& entry) { return !here.contains(entry.second); });
  }
  for (const auto& file : what.files)
    if (own_.size() < own_files_max && own_.try_emplace(file, now).second)
      agenda_.emplace(now, file);
  announce_at(now + pace, now);
}

void providers::handle(const resized&, time_point now) {
  while (!agenda_.empty() && agenda_.rbegin()->first > now + settled_after)
    reschedule(agenda_.rbegin()->second, now + settled_after);
  announce_at(now + settled_after, now);
}

void providers::reschedule(digest file, time_point due) {
  agenda_.erase({std::exchange(own_.at(file), due), file});
  agenda_.emplace(due, file);
}

void providers::announce_at(time_point when, time_point now) {
  if (when >= announces_at_)
    return;
  announces_at_ = when;
  effects_.push(arm{announce_timer, when - now});
}

void providers::announce(time_point now) {
  announces_at_ = time_point::max();
  for (auto& [who, files] : std::exchange(outbox_, {}))
    effects_.push(send{who, encode(provide_message{std::move(files)})});
  if (agenda_.empty())
    return;
  for (; agenda_.begin()->first <= now && now >= paused_until_ && looking_ < lookups_max; ++looking_) {
    const auto file = agenda_.begin()->second;
    reschedule(file, now + announced_every);
    effects_.push(look_up{file, true});
  }
  announce_at(std::max({agenda_.begin()->first, now + pace, paused_until_}), now);
}

void providers::handle(const closest& what, time_point now) {
  if (!what.is_own) {
    for (const auto& node : what.nodes)
      if (const auto id = questions_.next_id(); questions_.open(id, node, now, what.file)) {
        ++searches_.at(what.file).waiting;
        effects_.push(send{node, encode(seek_message{id.value(), what.file})});
      }
    answered(what.file); // the lookup itself
    return wait_for_answers(now);
  }
  --looking_;
  if (!own_.contains(what.file))
    return; // it was deleted
  for (const auto& node : what.nodes)
    outbox_[node].push_back(what.file);
  if (what.nodes.empty()) {
    reschedule(what.file, now);
    paused_until_ = now + retried_after;
  }
  announce_at(now + pace, now);
}

// ---- searches

void providers::handle(const seek& what, time_point now) {
  if (searches_.contains(what.file))
    return; // one answer is enough
  if (searches_.size() >= searches_max || searches_left_.left(now) == 0)
    return effects_.push(sought{what.file, 0});
  searches_left_.take(1);
  searches_.try_emplace(what.file);
  // This node may be one of the closest itself.
  reach(what.file, book_.providers_of(what.file, with_.self, providers_max), with_.self, now);
  effects_.push(look_up{what.file, false});
}

void providers::reach(const digest& file, const std::vector<bytes>& records, const peer_id& from,
                      time_point now) {
  auto& found = searches_.at(file).found;
  for (const auto& envelope : records) {
    const auto record = open_record(envelope);
    if (!record)
      return effects_.push(refuse{from, record.error()});
    if ((*record)->who == with_.self || dials_left_.left(now) == 0 || !found.insert((*record)->who).second)
      continue;
    dials_left_.take(1);
    effects_.push(dial{(*record)->who, (*record)->addresses});
  }
}

void providers::handle(const received<providers_message>& came, time_point now) {
  if (!admits(came.from, came.what.has_value(), now))
    return;
  const auto asked = questions_.close(request_id{came.what->id}, came.from);
  if (!asked)
    return; // it may have answered late
  reach(asked->context, came.what->records, came.from, now);
  answered(asked->context);
}

void providers::answered(const digest& file) {
  const auto over = searches_.find(file);
  if (--over->second.waiting > 0)
    return;
  effects_.push(sought{file, over->second.found.size()});
  searches_.erase(over);
}

void providers::wait_for_answers(time_point now) {
  if (const auto next = questions_.next_timeout(now))
    effects_.push(arm{answer_timer, *next});
}

// ---- files of others

bool providers::admits(const peer_id& from, bool is_good, time_point now) {
  if (senders_.size() >= senders_max && !senders_.contains(from))
    return false;
  auto& messages = senders_.try_emplace(from, messages_per_minute, now).first->second;
  if (!std::exchange(tidying_, true))
    effects_.push(arm{tidy_timer, tidied_every});
  const bool is_late = messages.left(now) == 0;
  if (is_late || !is_good)
    effects_.push(refuse{from, is_late ? overlay_errc::many_messages : overlay_errc::malformed});
  if (!is_late)
    messages.take(1);
  return !is_late && is_good;
}

void providers::handle(const identified& who, time_point now) {
  if (paused_until_ > now + greeted_after) {
    paused_until_ = now + greeted_after;
    announce_at(paused_until_, now);
  }
  if (who.record.size() <= record_size_max) // others would refuse it
    book_.located(who.peer, who.record);
}

void providers::handle(const disconnected& who, time_point) {
  book_.left(who.peer);
}

void providers::handle(const received<provide_message>& came, time_point now) {
  if (admits(came.from, came.what.has_value(), now) && with_.stores &&
      !book_.add(came.from, came.what->files, now))
    effects_.push(refuse{came.from, overlay_errc::many_files});
}

void providers::handle(const received<seek_message>& came, time_point now) {
  if (!admits(came.from, came.what.has_value(), now))
    return;
  auto known = book_.providers_of(came.what->file, came.from, providers_max);
  effects_.push(send{came.from, encode(providers_message{came.what->id, std::move(known)})});
}

void providers::tidy(time_point now) {
  book_.expire(now);
  std::erase_if(senders_, [&](const auto& one) { return one.second.is_full(now); });
  tidying_ = book_.size() > 0 || !senders_.empty();
  if (tidying_)
    effects_.push(arm{tidy_timer, tidied_every});
}

void providers::expire(timer_id timer, time_point now) {
  if (timer == announce_timer)
    return announce(now);
  if (timer == tidy_timer)
    return tidy(now);
  for (const auto& late : questions_.expire(now))
    answered(late.context);
  wait_for_answers(now);
}

} // namespace troupe::overlay
