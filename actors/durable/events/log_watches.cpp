// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/events/log_watches.hpp"

#include "messages/codec/utf8.hpp"

#include <fmt/format.h>

namespace troupe::durable {

namespace {

constexpr std::size_t log_page_bytes = 128U << 10U;
// Readers get only a part of each job, as the turns of the shard wait for that job, too.
constexpr std::size_t held_pages_bytes_max = 1U << 20U;
constexpr std::size_t loading_logs_max = 4;
constexpr std::size_t loading_actors_max = 64;

attempt_ended watch_ended(const attempt& call, std::optional<call_outcome> outcome) {
  return {call.entry, call.tries, std::move(outcome)};
}

} // namespace

void log_watches::add(attempt call, const std::vector<kind>& kinds, output_gate& out) {
  const auto& message = call.request->message;
  const auto* const of = find_kind(kinds, message.to.kind);
  const auto* const log = of == nullptr ? nullptr : of->collection_named(message.tag);
  const auto wanted = decode<log_read>(message.body);
  if (log == nullptr || !log->is_log() || !wanted)
    return out.emit(watch_ended(
      call, call_failed(call_errc::not_found, fmt::format("{} has no log {}", printable(message.to.kind),
                                                          printable(message.tag)))));
  due_.push_back({actor_key(message.to), std::move(call), *wanted});
}

void log_watches::serve(const shard_moment& at) {
  for (const auto& key : at.data.take_changed_logs())
    while (auto woken = waiting_.extract(key))
      due_.push_back(std::move(woken.mapped()));
  if (at.data.is_head_damaged())
    for (const auto& one : std::exchange(due_, {}))
      at.out.emit(
        watch_ended(one.call, call_failed(call_errc::failed, "the store is damaged: restore a backup")));
  if (!at.is_serving)
    return;
  // A reader that keeps up needs no load, so it passes those that wait for one.
  const auto bytes_max = at.out.held_bytes() + held_pages_bytes_max;
  std::size_t loading_logs = 0;
  std::size_t loading_actors = 0;
  for (auto& one : std::exchange(due_, {})) {
    const auto may_try = [&] {
      const auto* const actor = at.data.actors().entries().find(one.key);
      return (!one.is_cold || one.reader || loading_logs < loading_logs_max) &&
             (one.reader || at.out.held_bytes() < bytes_max) &&
             ((actor != nullptr && actor->is_loaded) || ++loading_actors <= loading_actors_max);
    };
    if (may_try() && try_answer(at, one, loading_logs < loading_logs_max))
      continue;
    loading_logs += one.reader ? 1U : 0U;
    due_.push_back(std::move(one));
  }
}

/// Returns false if the watch has to wait for the store.
bool log_watches::try_answer(const shard_moment& at, watch& one, bool may_load) {
  const auto& request = *one.call.request;
  auto key = one.key;
  const auto* const actor = at.data.actor(key, at.now);
  if (actor == nullptr || (one.reader && one.reader->missed()))
    return false;
  const auto stored = actor->record.collections.find(request.message.tag);
  const auto log = stored == actor->record.collections.end() ? collection_record{} : stored->second;
  const bool is_reset = !log.continues(one.wanted.after);
  const log_page page{
    {is_reset ? log.first - 1 : one.wanted.after.number, log.term()}, is_reset, log.first, log.last};
  if (!actor->is_damaged && !is_reset && page.end.number == log.last &&
      request.asks == call_request::action::watch) {
    one.reader = nullptr;
    one.is_cold = false;
    waiting_.emplace(std::move(key), std::move(one));
    return true;
  }
  auto outcome =
    actor->is_damaged ? call_failed(call_errc::failed, damaged_state_text) : read(at.data, one, log, page);
  if (!outcome) {
    one.is_cold = true;
    may_load ? at.data.entries().load(one.reader) : one.reader.reset();
    return false;
  }
  at.out.hold(watch_ended(one.call, std::move(outcome)));
  return true;
}

/// Adds the entries to a page that has none yet. Returns nullopt if they have to be loaded.
std::optional<call_outcome> log_watches::read(shard_data& data, watch& one, const collection_record& log,
                                              log_page page) {
  if (!one.reader || one.log.space != log.space) {
    one.reader = data.entries().reader_for({});
    one.log = log;
  }
  const auto key_behind = [&](std::uint64_t number) { return entry_key(log.space, big_endian(number + 1)); };
  const auto until =
    std::min(one.log.last, page.end.number + std::min<std::uint64_t>(one.wanted.count, read_entries_max));
  // A log that is trimmed all the time could otherwise move the end of the page with each load.
  one.log.last = until;
  try {
    for (const auto& each :
         one.reader->scan({key_behind(page.end.number), key_behind(until), log_page_bytes}).entries) {
      if (each.key != key_behind(page.end.number) || !decode_entry(*each.value))
        break;
      page.entries.push_back(*each.value);
      ++page.end.number;
    }
  } catch (const entry_missed&) {
    return std::nullopt;
  } catch (const std::runtime_error&) {
    if (one.wanted.count > 1) { // The entries before the damage can still be read.
      one.wanted.count = (until - page.end.number + 1) / 2;
      one.reader = nullptr;
      return read(data, one, log, std::move(page));
    }
  }
  if (page.entries.empty() && page.end.number < until)
    return call_failed(call_errc::failed, fmt::format("the entry {} of the log is damaged: restore a backup",
                                                      page.end.number + 1));
  return encode(page);
}

void log_watches::end_old(const shard_moment& at) {
  const auto ends = [&](const watch& one, time_point limit) {
    if (at.now >= limit)
      at.out.emit(watch_ended(
        one.call, limit < one.call.deadline
                    ? call_outcome{encode(log_page{one.wanted.after})}
                    : unexpected(call_error{call_errc::timed_out, "no answer came in time", true})));
    return at.now >= limit;
  };
  std::erase_if(due_, [&](const watch& one) { return ends(one, one.call.deadline); });
  std::erase_if(waiting_, [&](const auto& each) {
    return ends(each.second, each.second.call.deadline - watch_timeout / 2);
  });
}

void log_watches::reset(output_gate& out) {
  for (const auto& one : std::exchange(due_, {}))
    out.emit(watch_ended(one.call, std::nullopt));
  for (const auto& [key, one] : std::exchange(waiting_, {}))
    out.emit(watch_ended(one.call, std::nullopt));
}

} // namespace troupe::durable
