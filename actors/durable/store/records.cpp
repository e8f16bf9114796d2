// SPDX-License-Identifier: BSD-3-Clause
// Converts records to and from the tables of messages/schema/durable.fbs. The functions are pure, so any
// thread may call them.
#include "actors/durable/store/records.hpp"

#include "actors/durable/store/record_builder.hpp"
#include "messages/codec/hex.hpp"
#include "messages/codec/uvarint.hpp"
#include "messages/coding/crc32c.hpp"
#include "messages/crypto/sha256.hpp"

#include <array>
#include <utility>

namespace troupe::durable {
namespace {

// A store has far more idempotency keys than other records, and a table of FlatBuffers would be several times
// as large as its content. So the record of a key is this mark, the error, two times, two hashes and the
// answer. No table begins with the mark, as its first number is a multiple of 4.
constexpr char key_mark = 1;
constexpr std::size_t key_time_size = 6;
constexpr std::size_t key_header_size = 2 + 2 * key_time_size + 2 * message_hashes::stored_size;

std::string encode_key(const answers_record& record) {
  const auto& outcome = record.answers.at(0);
  const auto& [of_bytes, of_meaning] = record.fingerprint;
  std::string value{key_mark, outcome ? '\0' : static_cast<char>(outcome.error().code)};
  for (const auto time : {record.expires_ms, record.unobserved_ms})
    value += big_endian(time).substr(sizeof time - key_time_size);
  for (const auto* hash : {&of_bytes, of_meaning.empty() ? &of_bytes : &of_meaning})
    value.append(*hash, 0, message_hashes::stored_size);
  return value += outcome ? *outcome : outcome.error().stored();
}

answers_record decode_key(std::string_view value) {
  const auto take = [&](std::size_t size) {
    return std::exchange(value, value.substr(size)).substr(0, size);
  };
  const auto error = static_cast<call_errc>(take(2).back());
  answers_record record{.is_counted_key = true};
  for (auto* time : {&record.expires_ms, &record.unobserved_ms})
    *time = number_in(take(key_time_size));
  for (auto* hash : {&record.fingerprint.bytes, &record.fingerprint.meaning})
    *hash = take(message_hashes::stored_size);
  record.answers[0] =
    error == call_errc{} ? call_outcome{value} : unexpected(error_from(error, std::string{value}));
  return record;
}

/// Returns false if the varints of DurableHead.senders are malformed.
bool read_senders(byte_view senders, head_record& head) {
  for (std::uint64_t shard = 0; !senders.empty();) {
    const auto distance = read_uvarint(senders);
    const auto serial = distance ? read_uvarint(senders.subspan(distance->size)) : distance;
    if (!serial || !std::in_range<shard_id>(shard += distance->value))
      return false;
    head.received[static_cast<shard_id>(shard)] = serial->value;
    senders = senders.subspan(distance->size + serial->size);
  }
  return true;
}

} // namespace

// ---- keys

std::string big_endian(std::uint64_t number) {
  std::string digits(sizeof number, '\0');
  for (auto at = digits.rbegin(); at != digits.rend(); ++at, number >>= 8U)
    *at = static_cast<char>(number & 0xffU);
  return digits;
}

std::uint64_t number_in(std::string_view big_endian_bytes) {
  std::uint64_t number = 0;
  for (const auto digit : as_bytes(big_endian_bytes.substr(0, sizeof number)))
    number = number << 8U | digit;
  return number;
}

shard_id shard_of(const actor_name& actor, std::size_t shards) {
  return static_cast<shard_id>(crc32c(as_bytes(actor.key), crc32c(as_bytes(actor.kind))) % shards);
}

std::string actor_key(const actor_name& actor) {
  std::string key;
  key.reserve(actor.kind.size() + actor.key.size() + 2);
  return key.append(1, actor_prefix).append(actor.kind).append(1, '/').append(actor.key);
}

actor_name actor_with(std::string_view record_key) {
  const auto slash = record_key.find('/');
  return {std::string{record_key.substr(1, slash - 1)}, std::string{record_key.substr(slash + 1)}};
}

key_range range_of(std::string prefix, std::size_t bytes_max) {
  auto until = prefix;
  ++until.back();
  return {std::move(prefix), std::move(until), bytes_max};
}

// ---- values

std::string state_tag(std::string_view state) {
  constexpr std::size_t tag_bytes = 16;
  const auto hash = sha256({as_bytes(state)});
  return to_hex(byte_view{hash}.first(tag_bytes));
}

std::string encode(const letter& record) {
  record_builder out;
  std::array<std::uint8_t, trace_context_size> trace{};
  write_trace(record.trace, trace.data());
  // The parts are added in a braced list, which fixes their order. As arguments of one call, they would be
  // evaluated in an order that depends on the compiler, and the same letter would get different bytes.
  const std::array parts{
    out.add(record.to.kind),     out.add(record.to.key), out.add(record.table),
    out.add(record.body),        out.add(record.tag),    out.add(record.from.kind),
    out.add(record.from.key),    out.add(record.reason), out.add(record.trace.valid() ? as_text(trace) : ""),
    out.add(record.at_once.name)};
  const auto& [to_kind, to_key, table, body, tag, from_kind, from_key, reason, trace_bytes, at_once] = parts;
  return out.finish(wire::CreateDurableLetter(
    out, static_cast<std::uint8_t>(record.role), to_kind, to_key, table, body, tag, from_kind, from_key,
    record.time_ms, record.period_ms, record.task_id, record.failures, reason, trace_bytes,
    record.is_answered, record.is_stopped, record.limit_ms, record.deadline_ms, record.is_answer,
    record.waiter.flow, record.waiter.step, record.tries_max, at_once, record.at_once.places,
    record.has_place, record.is_cancelled));
}

template <>
std::optional<letter> decode(const std::string& value) {
  const auto* root = verified_root<wire::DurableLetter>(value);
  if (root == nullptr || root->role() > static_cast<std::uint8_t>(letter_role::expiry))
    return std::nullopt;
  const bool has_trace = root->trace() != nullptr && root->trace()->size() == trace_context_size;
  return letter{static_cast<letter_role>(root->role()),
                {string_of(root->to_kind()), string_of(root->to_key())},
                string_of(root->table_name()),
                string_of(root->body()),
                string_of(root->tag()),
                {string_of(root->from_kind()), string_of(root->from_key())},
                root->time(),
                root->period(),
                root->task_id(),
                root->failures(),
                string_of(root->reason()),
                has_trace ? read_trace(root->trace()->data()) : trace_context{},
                root->is_answered(),
                root->is_stopped(),
                root->limit(),
                root->deadline(),
                root->is_answer(),
                {root->flow(), root->step()},
                nullptr,
                root->tries(),
                root->has_place(),
                root->is_cancelled(),
                {string_of(root->at_once()), root->places()}};
}

std::string encode(const state_record& record) {
  record_builder out;
  std::vector<flatbuffers::Offset<wire::DurableTimer>> timers;
  for (const auto& [name, timer] : record.timers)
    timers.push_back(wire::CreateDurableTimer(out, out.add(name), timer.due_ms, timer.serial));
  const auto state = out.add(record.state);
  const auto listed_timers = out.add(timers);
  std::vector<flatbuffers::Offset<wire::DurableCollection>> collections;
  for (const auto& [name, each] : record.collections) {
    std::vector<wire::DurableLogPosition> terms;
    for (const auto& start : each.terms)
      terms.emplace_back(start.number, start.term);
    const auto listed_terms = terms.empty() ? 0 : out.CreateVectorOfStructs(terms);
    collections.push_back(
      wire::CreateDurableCollection(out, out.add(name), each.space, each.first, each.last, listed_terms));
  }
  const auto indexed = out.add(record.indexed);
  std::vector<wire::DurableOpenFlow> flows;
  for (const auto& [id, mode] : record.flows)
    flows.emplace_back(id, static_cast<std::uint8_t>(mode),
                       record.flow_origins.contains(id) ? record.flow_origins.at(id) : 0);
  const auto listed_flows = flows.empty() ? 0 : out.CreateVectorOfStructs(flows);
  const auto& changed = record.changed_flows;
  const auto changed_flows = changed.empty() ? 0 : out.CreateVector(&*changed.begin(), changed.size());
  return out.finish(wire::CreateDurableActor(out, state, record.version, listed_timers, out.add(collections),
                                             indexed, listed_flows, record.has_flow_list, changed_flows));
}

template <>
std::optional<state_record> decode(const std::string& value) {
  const auto* root = verified_root<wire::DurableActor>(value);
  if (root == nullptr)
    return std::nullopt;
  state_record record{string_of(root->state()), root->version()};
  each_of(root->timers(), [&](const wire::DurableTimer& timer) {
    record.timers[string_of(timer.name())] = {timer.due(), timer.serial()};
  });
  each_of(root->collections(), [&](const wire::DurableCollection& each) {
    auto& kept = record.collections[string_of(each.name())] = {each.space(), each.first(), each.last()};
    each_of(each.terms(), [&](const auto& start) { kept.terms.push_back({start.number(), start.term()}); });
  });
  record.indexed = strings_of(root->indexed());
  each_of(root->flows(), [&](const auto& open) {
    record.flows[open.id()] = static_cast<flow_mode>(open.mode());
    if (open.origin() != 0)
      record.flow_origins[open.id()] = open.origin();
  });
  record.has_flow_list = root->has_flow_list();
  if (const auto* const changed = root->changed_flows())
    for (const auto id : *changed)
      record.changed_flows.insert(id);
  return record;
}

std::string encode(const answers_record& record) {
  if (record.is_counted_key)
    return encode_key(record);
  record_builder out;
  std::vector<flatbuffers::Offset<wire::DurableAnswer>> answers;
  answers.reserve(record.answers.size());
  for (const auto& [number, outcome] : record.answers)
    answers.push_back(wire::CreateDurableAnswer(out, number,
                                                outcome ? 0 : static_cast<std::uint8_t>(outcome.error().code),
                                                out.add(outcome ? *outcome : outcome.error().stored())));
  const std::array hashes{out.add(record.fingerprint.bytes), out.add(record.fingerprint.meaning)};
  return out.finish(wire::CreateDurableAnswers(out, out.add(answers), record.lowest_open, record.expires_ms,
                                               hashes[0], record.unobserved_ms, hashes[1]));
}

template <>
std::optional<answers_record> decode(const std::string& value) {
  if (value.size() >= key_header_size && value.front() == key_mark)
    return decode_key(value);
  const auto* root = verified_root<wire::DurableAnswers>(value);
  if (root == nullptr)
    return std::nullopt;
  answers_record record{{},
                        root->lowest_open(),
                        root->expires(),
                        {string_of(root->fingerprint()), string_of(root->meaning())},
                        root->unobserved()};
  each_of(root->answers(), [&](const wire::DurableAnswer& answer) {
    auto body = string_of(answer.body());
    record.answers[answer.number()] =
      answer.error() == 0 ? call_outcome{std::move(body)}
                          : unexpected(error_from(static_cast<call_errc>(answer.error()), std::move(body)));
  });
  return record;
}

std::string encode(const head_record& record) {
  record_builder out;
  bytes senders;
  senders.reserve(4 * record.received.size());
  for (std::uint64_t before = 0; const auto& [shard, serial] : record.received) {
    append_uvarint(senders, shard - std::exchange(before, shard));
    append_uvarint(senders, serial);
  }
  std::vector<wire::DurableSuspect> suspects;
  std::vector<wire::DurableBlame> blames;
  for (const auto& [id, suspect] : record.suspects) {
    suspects.emplace_back(id.second, suspect.session, id.first, suspect.tries);
    blames.emplace_back(id.second, suspect.due_ms, id.first, suspect.crashes);
  }
  return out.finish(wire::CreateDurableHeadDirect(
    out, record.serial, record.messages, record.tasks, record.dead_letters, nullptr,
    suspects.empty() ? nullptr : &suspects, record.time_ms, record.unobserved_ms, record.keys,
    record.sweep_at_ms, record.flows, record.stuck_flows, blames.empty() ? nullptr : &blames,
    record.held_tasks, record.story_sweep_at_ms, senders.empty() ? nullptr : &senders));
}

template <>
std::optional<head_record> decode(const std::string& value) {
  const auto* root = verified_root<wire::DurableHead>(value);
  if (root == nullptr)
    return std::nullopt;
  head_record record{root->serial(),
                     root->messages(),
                     root->tasks(),
                     root->dead_letters(),
                     {},
                     {},
                     root->time(),
                     root->unobserved(),
                     root->keys(),
                     root->sweep_at(),
                     root->flows(),
                     root->stuck_flows(),
                     root->held_tasks(),
                     root->story_sweep_at()};
  each_of(root->received(),
          [&](const wire::DurableReceived& last) { record.received[last.shard()] = last.serial(); });
  if (root->senders() != nullptr && !read_senders({root->senders()->data(), root->senders()->size()}, record))
    return std::nullopt;
  each_of(root->suspects(), [&](const wire::DurableSuspect& suspect) {
    record.suspects[{suspect.shard(), suspect.serial()}] = {suspect.session(), suspect.tries()};
  });
  each_of(root->blames(), [&](const wire::DurableBlame& blame) {
    auto& suspect = record.suspects[{blame.shard(), blame.serial()}];
    suspect.crashes = blame.crashes();
    suspect.due_ms = blame.due();
  });
  return record;
}

std::string encode(const mailboxes_record& record) {
  record_builder out;
  std::vector<flatbuffers::Offset<wire::DurableMailbox>> mailboxes;
  for (const auto& [owner, mailbox] : record.by_owner) {
    const std::array parts{out.add(owner.kind), out.add(owner.key)};
    mailboxes.push_back(wire::CreateDurableMailbox(out, parts[0], parts[1], mailbox.id, mailbox.messages));
  }
  std::vector<flatbuffers::Offset<wire::DurableMailbox>> paused;
  for (const auto& name : record.paused) {
    const std::array parts{out.add(name.kind), out.add(name.key)};
    paused.push_back(wire::CreateDurableMailbox(out, parts[0], parts[1]));
  }
  const std::array lists{out.add(mailboxes), out.add(paused)};
  return out.finish(wire::CreateDurableMailboxes(out, lists[0], lists[1]));
}

template <>
std::optional<mailboxes_record> decode(const std::string& value) {
  const auto* root = verified_root<wire::DurableMailboxes>(value);
  if (root == nullptr)
    return std::nullopt;
  mailboxes_record record;
  each_of(root->mailboxes(), [&](const wire::DurableMailbox& each) {
    record.by_owner[{string_of(each.kind()), string_of(each.key())}] = {each.id(), each.messages()};
  });
  each_of(root->paused(), [&](const wire::DurableMailbox& each) {
    record.paused.insert({string_of(each.kind()), string_of(each.key())});
  });
  return record;
}

std::string encode(const activity_record& record) {
  record_builder out;
  const std::array lists{out.CreateVectorOfStrings(record.timers),
                         out.CreateVectorOfStrings(record.started_tasks)};
  const std::array parts{out.add(record.turn_table), out.add(record.turn_key), out.add(record.mailbox)};
  return out.finish(wire::CreateDurableActivity(out, record.is_paused, record.is_kind_paused, record.lead_ms,
                                                lists[0], lists[1], parts[0], parts[1], record.turn_age_ms,
                                                parts[2], record.put_off_until_ms));
}

template <>
std::optional<activity_record> decode(const std::string& value) {
  const auto* root = verified_root<wire::DurableActivity>(value);
  if (root == nullptr)
    return std::nullopt;
  activity_record record{.is_paused = root->is_paused(),
                         .is_kind_paused = root->is_kind_paused(),
                         .lead_ms = root->lead(),
                         .turn_table = string_of(root->turn_table()),
                         .turn_key = string_of(root->turn_key()),
                         .turn_age_ms = root->turn_age(),
                         .mailbox = string_of(root->mailbox()),
                         .put_off_until_ms = root->put_off_until()};
  record.timers = strings_of(root->timers());
  record.started_tasks = strings_of(root->started_tasks());
  return record;
}

std::string encode(const kind_record& record) {
  record_builder out;
  std::vector<flatbuffers::Offset<wire::DurableField>> fields;
  for (const auto& [path, field] : record.fields) {
    const std::array parts{out.add(path), out.add(field.type), out.add(field.name)};
    fields.push_back(wire::CreateDurableField(out, parts[0], parts[1], parts[2]));
  }
  return out.finish(wire::CreateDurableKind(out, record.version, out.add(fields)));
}

template <>
std::optional<kind_record> decode(const std::string& value) {
  const auto* root = verified_root<wire::DurableKind>(value);
  if (root == nullptr)
    return std::nullopt;
  kind_record record{root->version()};
  each_of(root->fields(), [&](const wire::DurableField& field) {
    record.fields[string_of(field.path())] = {string_of(field.type()), string_of(field.name())};
  });
  return record;
}

} // namespace troupe::durable
