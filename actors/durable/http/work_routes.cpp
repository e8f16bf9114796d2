// SPDX-License-Identifier: BSD-3-Clause
// The routes that show and remove the stored work of an actor
// (docs/reference/http-api.md, "Stored work").
//
// Only the receiver's shard can remove a message, as only it knows that the message has not been handled. So
// a message on its way has to arrive first. While its actor is paused, it arrives in a mailbox, and waits
// there.
#include "actors/durable/http/sweep_interface.hpp"
#include "actors/durable/shard/task_limits.hpp"

#include "actors/durable/api/limits.hpp"
#include "actors/durable/api/message.hpp"
#include "actors/durable/http/call_headers.hpp"
#include "actors/durable/snapshot/cut_reader.hpp"
#include "messages/codec/percent_encoding.hpp"
#include "messages/codec/utf8.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

namespace troupe::durable {
namespace {

using work_action = call_request::action;

/// The id of a running turn that has no stored letter.
constexpr std::string_view running_call_id = "call";
constexpr std::string_view timer_id_prefix = "timer-";

/// A timer is named by its name, as its serial changes with each period. A task keeps its serial in all
/// tries.
std::string work_id(const std::string& key, const letter& work) {
  return key.front() == agenda_prefix
           ? std::string{timer_id_prefix} + percent_encoded(work.tag)
           : fmt::format("{}-{}", key.front() == task_prefix ? "task" : "message", serial_in(key));
}

/// What the requests about the work of one actor share.
class actor_sweep : public record_sweep {
public:
  actor_sweep(worker_pointer of, http_reply to, actor_name name)
    : record_sweep(std::move(of), std::move(to)), actor(std::move(name)),
      shard(shard_of(actor, service->addresses.shards.size())) {}

protected:
  call_request request_to(work_action asks, std::string tag = {}) const {
    return {.message = {.to = actor, .tag = std::move(tag)}, .asks = asks};
  }
  void read_activity(std::function<void()> then) {
    ask(shard, request_to(work_action::activity), [this, then = std::move(then)](const std::string& answer) {
      activity = decode<activity_record>(answer).value_or(activity_record{});
      then();
    });
  }
  /// Returns the places of the actor's timers, tasks and parked messages. The agenda also has the expiries of
  /// all idempotency keys, so it is too large to search.
  std::vector<shard_range> own_ranges() const {
    std::vector<shard_range> ranges;
    for (const auto& key : activity.timers)
      ranges.push_back({shard, {key, key + '\0', listed_page_bytes}});
    ranges.push_back({shard, range_of({task_prefix}, listed_page_bytes)});
    if (!activity.mailbox.empty())
      ranges.push_back({shard, range_of(activity.mailbox, listed_page_bytes)});
    return ranges;
  }
  /// Returns a filter for the actor's letters. Filters run on the store's thread, so `also` must not use
  /// `this`.
  std::function<bool(const listed_record&)>
  own_letters(std::function<bool(const listed_record&, const letter&)> also) const {
    return [name = actor, also = std::move(also)](const listed_record& record) {
      const auto stored = decode<letter>(record.value);
      return stored && stored->to == name && also(record, *stored);
    };
  }
  bool has_kind() const { return find_kind(service->settings.kinds, actor.kind) != nullptr; }

  const actor_name actor;
  const shard_id shard;
  activity_record activity;
};

// ---- listing

class work_listing : public actor_sweep {
public:
  using actor_sweep::actor_sweep;

  void start(std::size_t limit) {
    limit_ = limit;
    read_activity([this] {
      if (!activity.turn_table.empty() && activity.turn_key.empty())
        entries_.push_back(boost::json::object{{"id", running_call_id},
                                               {"role", "call"},
                                               {"message", short_name_of(activity.turn_table)},
                                               {"state", "running"},
                                               {"running_ms", activity.turn_age_ms}});
      read_heads([this](const std::vector<head_record>& heads) {
        received_ = heads.at(shard).received;
        auto ranges = own_ranges();
        std::ranges::move(ranges_in_all(heads.size(), {outbox_prefix}), std::back_inserter(ranges));
        go_on(std::move(ranges));
      });
    });
  }

private:
  void go_on(std::vector<shard_range> ranges) {
    // A message stays in its outbox for a moment after it has been received.
    const auto still_waits = [received = received_](const listed_record& record, const letter&) {
      const auto last = received.find(record.shard);
      return record.key.front() != outbox_prefix || last == received.end() ||
             serial_in(record.key) > last->second;
    };
    // One more than the limit, or `has_more` would be true whenever another actor's letter follows.
    read({std::move(ranges), limit_ + 1 - entries_.size(), own_letters(still_waits)}, [this](listing found) {
      for (const auto& each : found.records)
        add(each);
      if (!found.rest.empty() && entries_.size() <= limit_ && bytes_ < listing_bytes_max && !is_out_of_time())
        return go_on(std::move(found.rest));
      // The work of a kind that the program lacks can be listed. Without any, the name is probably mistyped.
      if (entries_.empty() && kind_for(*service, actor.kind, reply) == nullptr)
        return;
      auto shown = actor_json(actor);
      shown["paused"] = activity.is_paused || activity.is_kind_paused;
      shown["put_off_until_ms"] = activity.put_off_until_ms > activity.lead_ms
                                    ? boost::json::value(activity.put_off_until_ms - activity.lead_ms)
                                    : boost::json::value{};
      shown["has_more"] = !found.rest.empty() || entries_.size() > limit_;
      entries_.resize(std::min(entries_.size(), limit_));
      shown["work"] = std::move(entries_);
      reply(json_of(shown));
    });
  }

  void add(const listed_record& record) {
    bytes_ += record.value.size();
    auto work = decode<letter>(record.value).value();
    const bool is_held = work.role == letter_role::task && work.time_ms == held_until_ms;
    if (work.role >= letter_role::timer) // Operators compare these times with the wall clock.
      work.time_ms -= std::min(work.time_ms, activity.lead_ms);
    const bool is_sent = record.key.front() == outbox_prefix;
    const bool is_in_turn = !is_sent && record.key == activity.turn_key;
    auto entry = letter_json(work);
    entry["id"] = is_sent ? boost::json::value{} : boost::json::value(work_id(record.key, work));
    entry["state"] = is_sent                                                      ? "sent"
                     : work.is_given_up()                                         ? "stopping"
                     : is_in_turn                                                 ? "running"
                     : std::ranges::count(activity.started_tasks, record.key) > 0 ? "started"
                     : is_held                                                    ? "queued"
                                                                                  : "waiting";
    if (work.at_once.places != 0)
      entry["at_once"] = mended_utf8(work.at_once.name);
    entry["running_ms"] = is_in_turn ? boost::json::value(activity.turn_age_ms) : boost::json::value{};
    entry["period_ms"] = work.period_ms;
    entry["failures"] = work.failures;
    entries_.push_back(std::move(entry));
  }

  std::size_t limit_ = 0;
  decltype(head_record::received) received_;
  boost::json::array entries_;
  std::size_t bytes_ = 0;
};

// ---- removing

class work_removal : public actor_sweep {
public:
  using actor_sweep::actor_sweep;

  void remove_one(const std::string& id) {
    is_for_one_ = true;
    is_chosen_ = [id](const listed_record& record, const letter& work) {
      return work_id(record.key, work) == id;
    };
    const auto end = [this, id] {
      // A task has another key after each try, so its removal may just have missed it.
      if (done == 0 && found_ > 0)
        return is_out_of_time() ? give_up() : remove_one(id);
      reply(done > 0 ? json_response("{}")
                     : rejection(404, "the actor has no such work (it may have ended)"));
    };
    // A repeating timer can move faster than a search, so it is removed by its name.
    if (const auto name =
          id.starts_with(timer_id_prefix) ? percent_decoded(id.substr(timer_id_prefix.size())) : std::nullopt)
      return ask_all({{shard, request_to(work_action::remove_timer, *name)}}, end);
    if (id != running_call_id)
      return remove_arrived(end);
    read_activity([this, end] {
      if (activity.turn_table.empty() || !activity.turn_key.empty())
        return end();
      ask_all({{shard, request_to(work_action::interrupt)}}, end);
    });
  }

  /// Removes the work with this message, or all work. Refusals stay unless they are named: the removal causes
  /// some, and the actor must learn from them that its tasks and questions have ended.
  void remove_many(const std::optional<std::string>& message, std::string cursor) {
    is_chosen_ = [message](const listed_record&, const letter& work) {
      return message ? short_name_of(work.table) == *message : !is_refusal_table(work.table);
    };
    message_ = message;
    cursor_ = std::move(cursor);
    read_activity([this, message] {
      if (has_kind() && !activity.is_paused && !activity.is_kind_paused)
        return reply(
          rejection(409, "pause the actor first, or it would handle the messages that are on their way"));
      message ? drain() : interrupt_and_drain();
    });
  }

  void delete_actor(std::string cursor) {
    is_chosen_ = [](const listed_record&, const letter&) { return true; };
    cursor_ = std::move(cursor);
    deletes_ = true;
    ask(shard, request_to(work_action::pause), [this](const std::string&) { interrupt_and_drain(); });
  }

private:
  /// A turn that went on could order new work after all the old work is gone.
  void interrupt_and_drain() {
    ask(shard, request_to(work_action::interrupt), [this](const std::string&) { drain(); });
  }

  /// The tasks go before the heads are read. Otherwise a task could still send its result behind them.
  void drain() {
    remove_arrived([this] {
      read_heads([this](const std::vector<head_record>& heads) {
        if (auto ranges = existing_letters(outbox_prefix, heads, cursor_)) {
          outboxes_ = *std::move(ranges);
          wait_for_sent();
        }
      });
    });
  }

  /// Goes through the outboxes up to the first chosen message, and then removes what has arrived so far. When
  /// no such message is left, all of them have arrived before that removal.
  void wait_for_sent() {
    read({outboxes_, 1, own_letters(is_chosen_)}, [this](listing found) {
      if (found.records.empty() && !found.rest.empty()) {
        outboxes_ = std::move(found.rest);
        return is_out_of_time() ? postpone(outboxes_) : wait_for_sent();
      }
      if (found.records.empty())
        return remove_arrived([this] { end_removal(); });
      const auto& sent = found.records.front();
      std::erase_if(outboxes_, [&](const shard_range& each) { return each.shard < sent.shard; });
      outboxes_.front().keys.from = sent.key;
      // Without progress, the client pauses. A loop here would keep the store busy.
      remove_arrived([this] { found_ == 0 || is_out_of_time() ? postpone(outboxes_) : wait_for_sent(); });
    });
  }

  void remove_arrived(std::function<void()> then) {
    found_ = 0;
    read_activity([this, then = std::move(then)] { remove_in(own_ranges(), then); });
  }

  void give_up() const {
    if (is_for_one_)
      reply(response_to({call_errc::timed_out, "the search for this work has taken too long", true}, true));
    else
      postpone(outboxes_);
  }

  void remove_in(std::vector<shard_range> ranges, std::function<void()> then) {
    // A second removal would free the place of a task whose try still runs, so that takes the task's id.
    const auto is_removed = [is_chosen = is_chosen_, spares_tries = !is_for_one_ && has_kind()](
                              const listed_record& record, const letter& work) {
      return is_chosen(record, work) && !(spares_tries && work.is_given_up());
    };
    read({std::move(ranges), batch_max, own_letters(is_removed)},
         [this, then = std::move(then)](const listing& found) {
           std::vector<shard_request> requests;
           for (const auto& each : found.records) {
             requests.emplace_back(
               shard, each.key.front() == agenda_prefix
                        ? request_to(work_action::remove_timer, decode<letter>(each.value).value().tag)
                        : request_to(work_action::remove_letter, each.key));
             requests.back().second.is_forced = deletes_;
           }
           found_ += requests.size();
           ask_all(std::move(requests), [this, then, rest = found.rest] {
             if (rest.empty() || (is_for_one_ && found_ > 0))
               return then();
             is_out_of_time() ? give_up() : remove_in(rest, then);
           });
         });
  }

  void end_removal() {
    // Without any work, a kind or a message that the program lacks is probably mistyped.
    if (done == 0 && cursor_.empty() &&
        (kind_for(*service, actor.kind, reply) == nullptr ||
         (message_ && !knows_message(*service, *message_, reply))))
      return;
    if (!deletes_)
      return finish();
    ask(shard, request_to(work_action::forget), [this](const std::string&) {
      ask(shard, request_to(work_action::resume), [this](const std::string&) { finish(); });
    });
  }

  std::function<bool(const listed_record&, const letter&)> is_chosen_;
  std::optional<std::string> message_;
  std::string cursor_;
  bool is_for_one_ = false;
  bool deletes_ = false;
  std::vector<shard_range> outboxes_; // What may still have chosen messages.
  std::size_t found_ = 0;             // How many letters the last remove_arrived() has found.
};

/// Returns the actor that the path names. Its kind may be one that the program lacks.
std::optional<actor_name> actor_in_path(const http_request& request, const http_reply& reply) {
  auto segments = segments_of(request);
  actor_name actor{std::move(segments.at(0)), std::move(segments.at(1))};
  if (actor.kind.size() <= kind_name_max && actor.kind.find('/') == std::string::npos && !actor.key.empty() &&
      actor.key.size() <= key_max)
    return actor;
  reply(rejection(400, fmt::format("a kind has up to {} bytes and no slash, and a key has 1 to {} bytes",
                                   kind_name_max, key_max)));
  return std::nullopt;
}

void serve_work(const worker_pointer& service, const http_request& request, const http_reply& reply) {
  auto actor = actor_in_path(request, reply);
  if (const auto limit = actor ? limit_in(request, reply) : std::nullopt)
    std::make_shared<work_listing>(service, reply, *std::move(actor))->start(*limit);
}

void serve_removal_of_one(const worker_pointer& service, const http_request& request,
                          const http_reply& reply) {
  if (auto actor = actor_in_path(request, reply); actor && has_no_condition(request, "stored work", reply))
    std::make_shared<work_removal>(service, reply, *std::move(actor))->remove_one(segments_of(request).at(3));
}

void serve_removal_of_many(const worker_pointer& service, const http_request& request,
                           const http_reply& reply) {
  auto actor = actor_in_path(request, reply);
  const auto takes_all = actor ? switch_in(request, "all", reply) : std::nullopt;
  if (!takes_all || !has_no_condition(request, "stored work", reply))
    return;
  const auto message = request.has_parameter("message")
                         ? std::optional{std::string{request.parameter("message")}}
                         : std::nullopt;
  // The path of one piece of work becomes this one if its id is empty by mistake.
  if (!message && !*takes_all)
    return reply(rejection(400, "choose work with message, or take all with all=true"));
  std::make_shared<work_removal>(service, reply, *std::move(actor))
    ->remove_many(message, std::string{request.parameter("after")});
}

} // namespace

void delete_with_work(const worker_pointer& service, const http_request& request, const http_reply& reply) {
  // The request takes many commits, so neither header could keep its promise.
  if (has_idempotency_key(request) || !request.header("if-match").empty())
    return reply(rejection(400, "with work=true, the request takes neither Idempotency-Key nor If-Match"));
  if (auto actor = actor_in_path(request, reply); actor && has_no_condition(request, "stored work", reply) &&
                                                  kind_for(*service, actor->kind, reply) != nullptr)
    std::make_shared<work_removal>(service, reply, *std::move(actor))
      ->delete_actor(std::string{request.parameter("after")});
}

std::vector<api_route> work_routes(const worker_pointer& service) {
  return {route_of(service, "GET", "/*/*/_work", serve_work, {"limit"}),
          route_of(service, "DELETE", "/*/*/_work", serve_removal_of_many, {"all", "message", "after"}),
          route_of(service, "DELETE", "/*/*/_work/*", serve_removal_of_one)};
}

} // namespace troupe::durable
