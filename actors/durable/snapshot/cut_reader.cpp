// SPDX-License-Identifier: BSD-3-Clause
// Reads a snapshot in passes, on the thread that owns the cut_reader. Each pass reads one sort of record from
// all shards, so each list of the JSON can be written in one go, without being held in memory.
#include "actors/durable/snapshot/cut_reader.hpp"

#include "actors/durable/api/message.hpp"
#include "actors/durable/http/json/table_json.hpp"
#include "messages/codec/percent_encoding.hpp"
#include "messages/codec/utf8.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace troupe::durable {
namespace {

namespace json = boost::json;

// These two bound the memory of a step. A page ends with the record that reaches its size, so a step reads
// about 1 MiB, and 17 MiB if all records have the largest size.
constexpr std::size_t cut_pages_at_once = 16;
constexpr std::size_t cut_page_bytes = 64U << 10U;

struct cut_pass {
  char prefix;
  const char* list; ///< The name of the pass's list in the JSON, or null if the pass lists nothing.
};
/// The heads come first, as the head of a receiver decides whether a message is still in flight. They are
/// read again at the end, so that cut_check notices a store that has changed during the read.
constexpr std::array<cut_pass, 9> cut_passes{{{head_prefix, nullptr},
                                              {actor_prefix, "actors"},
                                              {outbox_prefix, "messages"},
                                              {agenda_prefix, "timers"},
                                              {task_prefix, "tasks"},
                                              {dead_prefix, "dead_letters"},
                                              {entry_prefix, "entries"},
                                              {flow_prefix, "flows"},
                                              {head_prefix, nullptr}}};

std::string path_of_actor(const actor_name& actor) {
  return actor.kind + "/" + percent_encoded(actor.key);
}

/// Adds each integer at the top level of a table to the sum of the same name. A sum that overflows becomes
/// null and stays null, as a wrapped sum would look like a real one.
void add_integers(json::object& sums, const json::object& fields) {
  for (const auto& field : fields) {
    const auto& value = field.value();
    if (!value.is_int64() && !value.is_uint64())
      continue;
    auto& sum = sums.emplace(field.key(), 0).first->value();
    if (auto* const number = sum.if_int64();
        number != nullptr && (value.is_int64() ? __builtin_add_overflow(*number, value.get_int64(), number)
                                               : __builtin_add_overflow(*number, value.get_uint64(), number)))
      sum = nullptr;
  }
}

} // namespace

json::value entry_key_json(const kind::collection& in, std::string_view key) {
  json::array parts;
  for (const auto& type : in.key_types)
    if (type == "string")
      parts.emplace_back(mended_utf8(take_key_text(key, &type == &in.key_types.back())));
    else if (type.starts_with("uint"))
      parts.emplace_back(take_key_number(key, false));
    else
      parts.emplace_back(static_cast<std::int64_t>(take_key_number(key, true)));
  return parts.empty() ? json::value(number_in(key)) : parts.size() == 1 ? parts.front() : json::value(parts);
}

json::object flow_json(const flow_record& flow) {
  json::object shown{{"id", flow_id_text(flow.id)},
                     {"actor", actor_json(flow.start.to)},
                     {"message", short_name_of(flow.start.table)},
                     {"state", flow.is_stuck() ? "stuck"
                               : !flow.outcome ? "waiting"
                               : *flow.outcome ? "done"
                                               : "refused"},
                     {"waits_for", flow.waits_for},
                     {"is_cancelled", flow.is_cancelled},
                     {"begun_ms", flow.start.time_ms},
                     {"changed_ms", flow.changed_ms}};
  if (flow.outcome && *flow.outcome && !flow.is_stuck())
    shown["answer"] = message_to_json(flow.answer_table, **flow.outcome);
  else if (flow.outcome || flow.is_stuck())
    shown["reason"] = mended_utf8(flow.is_stuck() ? flow.trouble : flow.outcome->error().text);
  if (const auto& trace = flow.start.trace; trace.valid())
    shown["trace"] = fmt::format("{:016x}{:016x}", trace.trace_high, trace.trace_low);
  return shown;
}

json::object actor_json(const actor_name& actor) {
  return {{"kind", actor.kind}, {"key", mended_utf8(actor.key)}, {"path", path_of_actor(actor)}};
}

cut_reader::cut_reader(std::unique_ptr<frozen_store> records, options settings)
  : records_(std::move(records)), options_(std::move(settings)), check_(options_.shards) {
  begin_pass();
}

// ---- passes

void cut_reader::begin_pass() {
  const auto& pass = cut_passes.at(pass_);
  entries_ = 0;
  unread_.clear();
  const auto read_all = [this](char prefix) {
    for (std::size_t shard = 0; shard < options_.shards; ++shard)
      unread_.push_back({static_cast<shard_id>(shard), range_of({prefix}, cut_page_bytes)});
  };
  // Only the record of an actor tells whose entries a space has, and which entries are garbage.
  if (pass.prefix != entry_prefix)
    read_all(pass.prefix);
  else if (has_collections_)
    read_all(actor_prefix);
  // A parked message has left its sender's outbox, but has not reached its actor either.
  if (pass.prefix == outbox_prefix)
    read_all(parked_prefix);
  if (pass.list != nullptr)
    text_ += fmt::format("\"{}\":[", pass.list);
}

void cut_reader::end_pass() {
  if (cut_passes.at(pass_).list != nullptr)
    text_ += "\n],\n";
  if (++pass_ < cut_passes.size())
    begin_pass();
  else
    records_ = nullptr;
}

bool cut_reader::step() try {
  if (!records_)
    return false;
  const auto pages = records_->scan(std::span{unread_}.first(std::min(unread_.size(), cut_pages_at_once)));
  if (!pages) {
    abort("the store cannot be read: " + pages.error().text);
    return false;
  }
  const auto known = std::ssize(unread_);
  for (std::size_t i = 0; i < pages->size(); ++i) {
    for (const auto& [key, value] : (*pages)[i].records)
      add_record(unread_[i].shard, key, value);
    unread_[i].keys.from = (*pages)[i].next;
    if (unread_[i].keys.from == unread_[i].keys.until)
      owners_.erase({unread_[i].shard, unread_[i].keys.until});
  }
  // The collections that this step has found come first, or those of all actors would pile up.
  std::rotate(unread_.begin(), unread_.begin() + known, unread_.end());
  std::erase_if(unread_, [](const shard_range& range) { return range.keys.from == range.keys.until; });
  while (records_ && unread_.empty())
    end_pass();
  return records_ != nullptr;
} catch (const std::exception& failure) {
  // The store may be one that a user has written, so it may throw.
  abort(fmt::format("the store cannot be read: {}", printable(failure.what())));
  return false;
}

void cut_reader::abort(std::string why) {
  failure_ = std::move(why);
  // Go through the remaining passes without reading, so that each list is opened and closed.
  while (pass_ < cut_passes.size())
    end_pass();
}

// ---- records

void cut_reader::add_record(shard_id shard, const std::string& key, const std::string& value) {
  if (pass_ == 0)
    check_.add_head(shard, value);
  else if (key.front() == head_prefix)
    check_.add_head_again(shard, value);
  else if (key.front() == flow_prefix)
    add_flow(shard, key, value);
  else if (key.front() == entry_prefix)
    add_entry(shard, key, value);
  else if (cut_passes.at(pass_).prefix == entry_prefix)
    add_collections(shard, key, value);
  else if (key.front() == actor_prefix)
    add_actor(shard, key, value);
  else
    add_letter(shard, key, value);
}

void cut_reader::add_actor(shard_id shard, const std::string& key, const std::string& value) {
  const auto record = decode<state_record>(value);
  if (!record) {
    ++left_out_["damaged actors"];
    return check_.add_damaged(shard);
  }
  has_collections_ = has_collections_ || !record->collections.empty();
  const auto name = actor_with(key);
  const auto* const known = find_kind(options_.kinds, name.kind);
  const auto table = known == nullptr ? std::string_view{} : known->state_table;
  auto state = record->state.empty() ? json::value{} : message_to_json(table, record->state);
  if (state.is_null() && !record->state.empty())
    ++left_out_[fmt::format("states of the kind {}, which this program cannot read", printable(name.kind))];
  else if (known != nullptr && record->version > known->version)
    ++left_out_[fmt::format("the new fields in states of a later version of {}", name.kind)];
  if (!count(name.kind, table == done_table ? "" : table, state))
    return;
  auto entry = actor_json(name);
  entry["version"] = record->state.empty() ? json::value{} : json::value(record->version);
  entry["state"] = std::move(state);
  list(entry);
}

void cut_reader::add_flow(shard_id shard, const std::string& key, const std::string& value) {
  if (serial_in(key) != 0) // The record is a turn of a journal.
    return;
  if (const auto flow = decode<flow_record>(value); !flow) {
    ++left_out_["damaged flows"];
    check_.add_damaged(shard);
  } else if (count(flow->start.to.kind, flow->start.table, {})) {
    list(flow_json(*flow));
  }
}

void cut_reader::add_collections(shard_id shard, const std::string& key, const std::string& value) {
  const auto record = decode<state_record>(value).value_or(state_record{});
  for (const auto& [name, collection] : record.collections) {
    if ((collection.is_log() && collection.first > collection.last) ||
        (belongs_to_runtime(name) && name != fan_outs_name))
      continue;
    unread_.push_back({shard, entries_of(collection, cut_page_bytes)});
    owners_[{shard, unread_.back().keys.until}] = {actor_with(key), name};
  }
}

void cut_reader::add_entry(shard_id shard, const std::string& key, const std::string& value) {
  const auto& [actor, name] = owners_.upper_bound({shard, key})->second;
  const auto* const known = find_kind(options_.kinds, actor.kind);
  const auto* const kept = known == nullptr ? nullptr : known->collection_named(name);
  const auto stored = decode_entry(value);
  if (!stored) {
    ++left_out_["damaged entries"];
    return check_.add_damaged(shard);
  }
  auto content = kept == nullptr ? json::value{} : message_to_json(kept->table, stored->body);
  if (kept == nullptr || content.is_null()) {
    ++left_out_[name == fan_outs_name
                  ? "messages that send_to_all() has not sent to all yet"
                  : fmt::format("entries of {}, which this program cannot read", printable(name))];
    return;
  }
  if (stored->version > known->version)
    ++left_out_[fmt::format("the new fields in entries of a later version of {}", actor.kind)];
  if (count(actor.kind, name, content))
    list({{"actor", path_of_actor(actor)},
          {"collection", name},
          {"key", entry_key_json(*kept, key_in_space(key))},
          {"version", stored->version},
          {"value", std::move(content)}});
}

void cut_reader::add_letter(shard_id shard, const std::string& key, const std::string& value) {
  const auto stored = decode<letter>(value);
  if (!stored || key.size() <= sizeof(std::uint64_t)) {
    ++left_out_["damaged messages, timers, tasks or dead letters"];
    return check_.add_damaged(shard);
  }
  // The check counts the letter even if the snapshot does not show it, as the head has counted it, too.
  check_.add_letter(shard, key);
  const bool is_sent = key.front() == outbox_prefix;
  const bool is_message = is_sent || key.front() == parked_prefix;
  // An expiry is the runtime's own timer for kept answers. A message that is not in flight already shows in
  // the state of its receiver.
  if (stored->role == letter_role::expiry || (is_sent && !check_.is_in_flight(shard, key, *stored)))
    return;
  in_flight_ += is_message ? 1U : 0U;
  const auto type = short_name_of(stored->table);
  auto body = message_to_json(stored->table, stored->body);
  if (body.is_null())
    ++left_out_[fmt::format("bodies of {}, which this program cannot read", printable(stored->table))];
  if (!count(stored->to.kind, stored->table, body))
    return;
  json::object entry{{"from", stored->from.kind.empty() ? "" : path_of_actor(stored->from)},
                     {"to", stored->to.kind.empty() ? "" : path_of_actor(stored->to)},
                     {"type", type},
                     {"body", std::move(body)},
                     {"tag", mended_utf8(stored->tag)},
                     {"time_ms", stored->time_ms}};
  // A message has the same fields as in a snapshot of nodes, so that the same tools can show both.
  if (is_message) {
    entry["service"] = "durable";
    entry["text"] = std::string{type};
    entry["sent_us"] = static_cast<std::int64_t>(1'000 * (stored->time_ms - options_.begun_ms));
    entry["received_us"] = nullptr;
  } else if (key.front() == agenda_prefix) {
    entry["period_ms"] = stored->period_ms;
  } else if (key.front() == dead_prefix) {
    entry["id"] = fmt::format("{}-{}", shard, serial_in(key));
    entry["reason"] = mended_utf8(stored->reason);
  }
  list(entry);
}

bool cut_reader::count(const std::string& kind_name, std::string_view table, const json::value& content) {
  auto& group = totals_[{pass_, kind_name, std::string{table}}];
  ++group.count;
  if (content.is_object())
    add_integers(group.sums, content.get_object());
  const bool has_room = ++entries_ <= options_.listed_max;
  is_shortened_ = is_shortened_ || !has_room;
  return has_room;
}

void cut_reader::list(const json::object& entry) {
  text_.append(entries_ == 1 ? "\n" : ",\n").append(json::serialize(entry));
}

json::object cut_reader::summary() const {
  json::array left_out;
  const auto leave_out = [&](const std::string& why) {
    left_out.push_back(json::object{{"node", ""}, {"why", why}});
  };
  for (const auto& each : options_.kinds)
    if (!each.is_stored())
      leave_out(fmt::format("the actors of the kind {}, which live in memory", each.name));
  for (const auto& [reason, records] : left_out_)
    leave_out(fmt::format("{}: {}", reason, records));
  json::array totals;
  // An aborted snapshot gets no totals, as the sums of some records could be mistaken for those of all.
  for (const auto& [name, group] : totals_)
    if (const auto& [pass, kind_name, table] = name; failure_.empty())
      totals.push_back(json::object{{"list", cut_passes.at(pass).list},
                                    {"kind", kind_name},
                                    {"type", short_name_of(table)},
                                    {"count", group.count},
                                    {"sums", group.sums}});
  const auto checked = failure_.empty() ? check_.verdict() : unexpected(explained{failure_});
  return {{"state", failure_.empty() ? "complete" : "aborted"},
          {"consistent", checked.has_value()},
          {"why", checked ? "" : checked.error().text},
          {"in_flight", in_flight_},
          {"begun_unix_ms", options_.begun_ms},
          {"checked", json::value_from(checked.value_or(std::vector<std::string>{}))},
          {"left_out", std::move(left_out)},
          {"totals", std::move(totals)},
          {"shortened", is_shortened_}};
}

} // namespace troupe::durable
