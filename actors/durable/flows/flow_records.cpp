// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/flows/flow_records.hpp"
#include "actors/durable/api/kind.hpp"
#include "actors/durable/api/limits.hpp"
#include "actors/durable/api/message.hpp"
#include "actors/durable/store/record_builder.hpp"
#include "messages/codec/utf8.hpp"
#include "messages/coding/crc32c.hpp"
#include "messages/crypto/sha256.hpp"

#include <charconv>
#include <fmt/format.h>

namespace troupe::durable {
namespace {

constexpr std::size_t flow_id_digits = 16;

flatbuffers::Offset<wire::DurableAnswer> add_outcome(record_builder& out,
                                                     const std::optional<call_outcome>& outcome) {
  if (!outcome)
    return {};
  return wire::CreateDurableAnswer(out, 0, *outcome ? 0 : static_cast<std::uint8_t>(outcome->error().code),
                                   out.add(*outcome ? **outcome : outcome->error().stored()));
}

std::optional<call_outcome> outcome_in(const wire::DurableAnswer* stored) {
  if (stored == nullptr)
    return std::nullopt;
  return stored->error() == 0
           ? call_outcome{string_of(stored->body())}
           : unexpected(error_from(static_cast<call_errc>(stored->error()), string_of(stored->body())));
}

flatbuffers::Offset<wire::DurableFlowTurn> add_journal_turn(record_builder& out, const journal_turn& turn) {
  std::vector<flatbuffers::Offset<wire::DurableFlowStep>> steps;
  for (const auto& each : turn.steps) {
    const std::array parts{out.add(each.name), out.add(each.subject)};
    steps.push_back(wire::CreateDurableFlowStep(
      out, static_cast<std::uint8_t>(each.sort), parts[0], parts[1], each.content.bytes, each.due_ms,
      add_outcome(out, each.result), each.asks_flow, each.content.values, each.content.encoding));
  }
  const std::array parts{out.add(turn.table), out.add(turn.body)};
  const auto cancelled = turn.cancelled.empty() ? 0 : out.CreateVector(turn.cancelled);
  return wire::CreateDurableFlowTurn(out, turn.woken_by, parts[0], parts[1], turn.time_ms, turn.version,
                                     turn.seed, out.add(steps), turn.owns_steps, cancelled, turn.returns,
                                     turn.guard_version);
}

std::optional<journal_turn> journal_turn_in(const wire::DurableFlowTurn& stored) {
  journal_turn turn{stored.woken_by(),        string_of(stored.table_name()),
                    string_of(stored.body()), stored.time(),
                    stored.version(),         stored.seed()};
  each_of(stored.steps(), [&](const wire::DurableFlowStep& each) {
    turn.steps.push_back({static_cast<step_sort>(each.sort()),
                          string_of(each.name()),
                          string_of(each.subject()),
                          {each.content(), each.values(), each.encoding()},
                          each.due(),
                          outcome_in(each.result()),
                          each.asks_flow()});
  });
  turn.owns_steps = stored.owns_steps();
  if (const auto* const cancelled = stored.cancelled())
    turn.cancelled.assign(cancelled->begin(), cancelled->end());
  turn.returns = stored.returns();
  turn.guard_version = stored.guard_version();
  if (std::ranges::any_of(turn.steps, [](const journal_step& each) { return each.sort > step_sort::find; }))
    return std::nullopt;
  return turn;
}

} // namespace

// ---- names

/// The size comes before the key, or the flows of the actor "a/b" would lie among those of "a".
std::string flows_prefix(const actor_name& actor) {
  auto prefix = flow_prefix + actor.kind + '/';
  if (!actor.key.empty())
    prefix.append(big_endian(actor.key.size()), sizeof(std::uint64_t) - 2).append(actor.key).append(1, '/');
  return prefix;
}

flow_record flow_named_by(std::string_view key) {
  const auto slash = key.find('/');
  const auto rest = key.substr(std::min(slash + 3, key.size()));
  return {.id = serial_in(key.substr(0, key.size() - sizeof(std::uint64_t))),
          .start = {.to = {std::string{key.substr(1, slash - 1)},
                           std::string{rest.substr(0, number_in(key.substr(slash + 1, 2)))}}},
          .trouble = "its record is damaged: restore a backup"};
}

/// No other kept answer has a key of this length.
std::string former_story_key(const actor_name& actor, std::uint64_t id) {
  constexpr std::size_t hash_size = 10;
  return serial_key(answers_prefix, id) += as_text(sha256({as_bytes(actor_key(actor))})).substr(0, hash_size);
}

std::uint32_t origin_of(const letter& message) {
  if (const auto [flow, step] = message.waiter; flow != 0)
    return (crc32c(as_bytes(big_endian(flow) + big_endian(step))) | 3U) - 1;
  if (!message.by || message.by->owns(message.to.key))
    return 0;
  // The claims of a caller without a token only have its address.
  const auto& name = message.by->subject.empty() ? message.by->claims : message.by->subject;
  return static_cast<std::uint32_t>(serial_in(as_text(sha256(as_bytes(name))))) | 1U;
}

std::string flow_id_text(std::uint64_t id) {
  return fmt::format("{:016x}", id);
}

std::uint64_t first_flow_id(std::uint64_t serial, const actor_name& actor) {
  return (serial * shard_count + shard_of(actor, shard_count)) * flow_id_random_values;
}

std::uint64_t flow_id_in(std::string_view text) {
  std::uint64_t id = 0;
  const auto* const end = std::from_chars(text.data(), text.data() + text.size(), id, 16).ptr;
  return text.size() == flow_id_digits && end == text.data() + text.size() ? id : 0;
}

const char* name_of(step_sort sort) {
  return std::array{"ask", "send", "task", "sleep", "until", "with", "find"}.at(
    static_cast<std::size_t>(sort));
}

std::string journal_step::text() const {
  std::string words = name_of(sort);
  for (const auto* part : {&subject, &name})
    if (!part->empty() && (sort != step_sort::with || part == &name))
      words.append(1, ' ').append(printable(*part));
  return words;
}

actor_name receiver_in(const std::string& subject) {
  const auto space = subject.find(' ');
  return {subject.substr(0, space), subject.substr(space + 1)};
}

/// Many turns are dropped at once, as dropping one for each new turn would move all others.
void flow_story::add(journal_turn turn) {
  constexpr std::size_t size_max = 4'000;
  if (size >= size_max) {
    auto kept = turns.begin();
    for (; size > size_max / 2; ++kept) {
      size -= 1 + kept->steps.size();
      first_step += kept->steps.size();
    }
    turns.erase(turns.begin(), kept);
  }
  size += 1 + turn.steps.size();
  auto& told = turns.emplace_back(journal_turn{.woken_by = turn.woken_by,
                                               .time_ms = turn.time_ms,
                                               .version = turn.version,
                                               .steps = std::move(turn.steps),
                                               .cancelled = std::move(turn.cancelled)});
  if (is_refusal_table(turn.table))
    std::tie(told.table, told.body) = std::pair{turn.table, reason_in(turn.body)};
  for (auto& step : told.steps)
    if (step.result && *step.result)
      step.result = std::string{};
}

std::string flow_record::text() const {
  return fmt::format("the flow {} {} of {} {}", short_name_of(start.table), flow_id_text(id), start.to.kind,
                     printable(start.to.key));
}

// ---- letters

letter flow_letter(const actor_name& actor, flow_step wakes) {
  return {
    .to = actor, .table = std::string{flow_table}, .body = big_endian(wakes.flow) + big_endian(wakes.step)};
}

letter cancellation_of_ask(const actor_name& asker, flow_step step, const actor_name& asked) {
  auto message = flow_letter(asked, {0, cancel_flow});
  message.from = asker;
  message.waiter = step;
  return message;
}

letter flow_timer(const actor_name& actor, flow_step wakes, std::uint64_t due_ms) {
  auto timer = flow_letter(actor, wakes);
  timer.role = wakes.step == 0 ? letter_role::cancel_timer : letter_role::timer;
  timer.tag = flow_timer_name(wakes.flow);
  timer.from = actor;
  timer.time_ms = due_ms;
  return timer;
}

bool is_flow_timer(std::string_view name) {
  return name.starts_with(flow_timer_prefix);
}

decltype(state_record::timers) timers_without_flows(const state_record& actor) {
  const auto of_flows = range_of(std::string{flow_timer_prefix}, 0);
  decltype(state_record::timers) own{actor.timers.begin(), actor.timers.lower_bound(of_flows.from)};
  own.insert(actor.timers.lower_bound(of_flows.until), actor.timers.end());
  return own;
}

flow_step woken_by(const letter& message) {
  return message.table == flow_table && message.body.size() == 2 * sizeof(std::uint64_t)
           ? flow_step{number_in(message.body), serial_in(message.body)}
           : message.waiter;
}

bool aborts_flow(const letter& message) {
  return message.table == flow_table && woken_by(message).step == abort_flow;
}

// ---- encodings

stored_flow::stored_flow(flow_record stored) : record(std::move(stored)) {
  for (const auto& value : record.short_journal)
    add_turn(big_endian(record.first_turn + journal.size()), value);
}

void stored_flow::add_turn(std::string_view key, const std::string& value) {
  if (auto turn = decode<journal_turn>(value);
      turn && !is_complete() && serial_in(key) == record.first_turn + journal.size())
    journal.push_back(*std::move(turn));
}

std::string encode(const flow_record& record) {
  record_builder out;
  const std::array parts{out.add(encode(record.start)),
                         out.add(record.answer_table),
                         out.add(record.answers_key),
                         out.add(record.fingerprint.bytes),
                         out.add(record.fingerprint.meaning),
                         out.add(record.waits_for),
                         out.add(record.trouble),
                         out.add(record.start.who().subject),
                         out.add(record.start.who().claims),
                         out.add(record.story)};
  const auto& [start, answer_table, answers_key, fingerprint, meaning, waits_for, trouble, subject, claims,
               story] = parts;
  std::vector<flatbuffers::Offset<wire::DurableLooseStep>> steps;
  for (const auto& each : record.loose) {
    const std::array texts{out.add(each.text), out.add(each.asked_flow)};
    steps.push_back(wire::CreateDurableLooseStep(out, each.number, each.is_cancelled, texts[0], texts[1]));
  }
  const auto loose = out.add(steps);
  const auto short_journal = out.add(record.short_journal);
  return out.finish(wire::CreateDurableFlow(
    out, record.id, start, answer_table, answers_key, fingerprint, meaning, record.first_turn,
    record.next_turn, record.end_turn, record.first_step, record.bytes, record.alarm, record.is_cancelled,
    record.changed_ms, waits_for, trouble, add_outcome(out, record.outcome), record.kept_ms, subject, claims,
    loose, story, short_journal, record.is_event));
}

template <>
std::optional<flow_record> decode(const std::string& value) {
  const auto* root = verified_root<wire::DurableFlow>(value);
  auto start = root == nullptr ? std::nullopt : decode<letter>(string_of(root->start()));
  if (!start)
    return std::nullopt;
  if (auto claims = string_of(root->claims()); !claims.empty())
    start->by = std::make_shared<const caller>(caller{string_of(root->subject()), std::move(claims)});
  std::vector<loose_step> loose;
  each_of(root->loose(), [&](const wire::DurableLooseStep& each) {
    loose.push_back(
      {each.number(), each.is_cancelled(), string_of(each.text()), string_of(each.asked_flow())});
  });
  return flow_record{root->id(),
                     *std::move(start),
                     string_of(root->answer_table()),
                     string_of(root->answers_key()),
                     {string_of(root->fingerprint()), string_of(root->meaning())},
                     root->first_turn(),
                     root->next_turn(),
                     root->end_turn(),
                     root->first_step(),
                     root->bytes(),
                     root->alarm(),
                     root->is_cancelled(),
                     root->changed(),
                     string_of(root->waits_for()),
                     string_of(root->trouble()),
                     outcome_in(root->outcome()),
                     root->kept(),
                     std::move(loose),
                     string_of(root->story()),
                     strings_of(root->short_journal()),
                     root->is_event()};
}

std::string encode(const journal_turn& record) {
  record_builder out;
  return out.finish(add_journal_turn(out, record));
}

template <>
std::optional<journal_turn> decode(const std::string& value) {
  const auto* root = verified_root<wire::DurableFlowTurn>(value);
  return root == nullptr ? std::nullopt : journal_turn_in(*root);
}

std::string encode(const flow_story& record) {
  record_builder out;
  std::vector<flatbuffers::Offset<wire::DurableFlowTurn>> turns;
  turns.reserve(record.turns.size());
  for (const auto& each : record.turns)
    turns.push_back(add_journal_turn(out, each));
  return out.finish(wire::CreateDurableStory(out, record.first_step, out.add(turns)));
}

template <>
std::optional<flow_story> decode(const std::string& value) {
  const auto* root = verified_root<wire::DurableStory>(value);
  if (root == nullptr)
    return std::nullopt;
  flow_story story{root->first_step()};
  each_of(root->turns(), [&](const wire::DurableFlowTurn& each) {
    story.size += 1 + story.turns.emplace_back(journal_turn_in(each).value_or(journal_turn{})).steps.size();
  });
  return story;
}

} // namespace troupe::durable
