// SPDX-License-Identifier: BSD-3-Clause
// The records that a shard keeps in the store, with their keys and encodings (docs/protocols/durable.md,
// "Records"). Both are part of the stored format: after a change, existing stores could not be read. The
// records are plain values and the functions are pure, so any thread may use them.
#pragma once

#include "actors/durable/api/call.hpp"
#include "actors/durable/store/entries.hpp"

#include <boost/container/flat_map.hpp>
#include <boost/container/flat_set.hpp>

#include <set>

namespace troupe::durable {

// The first byte of a key says what the record holds, so one scan finds all records of one sort. The outbox
// has the messages that wait for a receipt. The agenda has the timers, and the expiries of kept answers.
// Mailboxes have the messages that were received for an actor which could not take them at once. A
// cancellation says that some tasks end at a certain time.
constexpr char head_prefix = 'h';
constexpr char actor_prefix = 's';
constexpr char answers_prefix = 'r';
constexpr char outbox_prefix = 'm';
constexpr char agenda_prefix = 'a';
constexpr char task_prefix = 't';
constexpr char dead_prefix = 'd';
constexpr char mailboxes_prefix = 'b';
constexpr char parked_prefix = 'w';
constexpr char cancellation_prefix = 'c';
/// Such a record has the story of an ended flow. It is encoded like the answer for an idempotency key.
constexpr char story_prefix = 'p';

/// Returns the number in 8 bytes, most significant first, so that keys sort in the order of their numbers.
std::string big_endian(std::uint64_t number);
/// Reads a big-endian number from the first 8 bytes, or from all bytes if there are fewer.
std::uint64_t number_in(std::string_view big_endian_bytes);

/// Returns the shard to which an actor belongs. All processes and releases must agree on the result.
shard_id shard_of(const actor_name& actor, std::size_t shards);
std::string actor_key(const actor_name& actor);
/// The inverse of actor_key().
actor_name actor_with(std::string_view record_key);
/// Returns the key of a message in the outbox or of a dead letter. Such keys sort by their serials.
inline std::string serial_key(char prefix, std::uint64_t serial) {
  return prefix + big_endian(serial);
}
/// Returns the key of a timer or a task. Such keys sort by due time, and the serial makes them unique.
inline std::string timed_key(char prefix, std::uint64_t due_ms, std::uint64_t serial) {
  return serial_key(prefix, due_ms) + big_endian(serial);
}
/// Returns the serial at the end of a key from serial_key() or timed_key(). The key must have at least 8
/// bytes.
inline std::uint64_t serial_in(std::string_view key) {
  return number_in(key.substr(key.size() - sizeof(std::uint64_t)));
}
/// Returns how the keys of a mailbox's messages begin. The slash is there because range_of() takes no prefix
/// that ends with 0xff, as an id may.
inline std::string mailbox_prefix(std::uint64_t id) {
  return serial_key(parked_prefix, id) + '/';
}
/// Returns the range of all keys that begin with `prefix`. The end of the range is made by raising the last
/// byte, so the prefix must not be empty or end with 0xff.
key_range range_of(std::string prefix, std::size_t bytes_max);

/// What the record of an actor says about one of its open flows. The numbers are stored.
enum class flow_mode : std::uint8_t {
  waiting,
  watching, ///< The flow has an open condition, so each turn that may change the state has to check it.
  deleted,  ///< An operator has deleted the actor, so whatever wakes the flow aborts it.
  halted,   ///< Its code has crashed or hung, so whatever wakes the flow makes it stuck.
  // Like the first two, for a flow that has answered, and still has work under way.
  closing,
  closing_and_watching,
};
/// Each turn iterates over all open flows of its actor, which is faster in a flat map.
using open_flows = boost::container::flat_map<std::uint64_t, flow_mode>;
using flow_ids = boost::container::flat_set<std::uint64_t>;

/// What is stored for one actor.
struct state_record {
  /// The parts of a timer's key in the agenda. Without them, cancelling a timer would need a scan.
  struct timer {
    std::uint64_t due_ms;
    std::uint64_t serial;
  };
  std::string state = {};    ///< The encoded state. Empty if the actor has the state of a new one.
  std::uint32_t version = 1; ///< The version of the kind that stored the state.
  std::map<std::string, timer, std::less<>> timers = {};
  collection_records collections = {};
  /// The keys of the actor's index entries, each without the actor's own key. A program whose code has
  /// changed could not work them out in order to erase them.
  std::vector<std::string> indexed = {};
  open_flows flows = {};
  /// Who has begun each open flow, as a hash from origin_of(), unless that is 0.
  boost::container::flat_map<std::uint64_t, std::uint32_t> flow_origins = {};
  /// Whether most flows and their timers are in a second record, which decode() skips. See flow_list.hpp.
  bool has_flow_list = false;
  /// The flows that have begun, changed or ended since the flow list was written.
  flow_ids changed_flows = {};

  bool empty() const { return state.empty() && timers.empty() && collections.empty() && flows.empty(); }
};

/// Returns a short text that changes whenever the encoded state changes. It is the ETag of HTTP, without the
/// quotes.
std::string state_tag(std::string_view state);

/// Reveals an idempotency key that is used again for another message. One message has many encodings, so its
/// meaning counts. The hash of its bytes is for the records of the release 0.3.0, which have no other.
struct message_hashes {
  std::string bytes = {};
  std::string meaning = {}; ///< Empty if the meaning is unknown.

  /// The record of a key has so many bytes of each hash, unless the release 0.3.0 has written it.
  static constexpr std::size_t stored_size = 6;

  bool matches(const message_hashes& other) const {
    const auto is_equal = [](std::string_view own, std::string_view others) {
      return own.substr(0, stored_size) == others.substr(0, stored_size);
    };
    return is_equal(bytes, other.bytes) || (!meaning.empty() && is_equal(meaning, other.meaning));
  }
};

/// The answers that a shard keeps for one client or one idempotency key. They are committed with their turns,
/// so a repeated call gets the first answer and does not take effect again.
struct answers_record {
  /// The answers by the numbers of their calls. The record of an idempotency key has one answer, with number
  /// 0.
  std::map<std::uint64_t, call_outcome> answers = {};
  /// The client will not repeat calls below this number, so their answers were dropped.
  std::uint64_t lowest_open = 0;
  std::uint64_t expires_ms = 0;
  message_hashes fingerprint = {}; ///< Only for an idempotency key.
  std::uint64_t unobserved_ms = 0; ///< That of the shard_clock when `expires_ms` was set.
  /// The record is that of an idempotency key. It has a short encoding, is counted in the head, and is erased
  /// by the key_sweep. All others, and the keys of the release 0.3.0, have an expiry in the agenda instead.
  bool is_counted_key = false;

  bool empty() const { return expires_ms == 0; }
};

/// The counters of a shard. They are committed together with the letters that they count.
struct head_record {
  /// A stored message, timer or task that may have crashed a process. See shard/quarantine.hpp.
  struct suspect {
    std::uint64_t session = 0; ///< The process of the last try, or 0 once a later one has seen that try.
    std::uint16_t tries = 0;   ///< The processes that have begun the letter, and not finished it.
    std::uint16_t crashes = 0; ///< The crashes that have named the letter as their cause.
    std::uint64_t due_ms = 0;  ///< The letter waits until this time of the shard.
  };
  /// Identifies a letter: the shard in whose store it is, and the serial that this shard gave it.
  using letter_id = std::pair<shard_id, std::uint64_t>;

  std::uint64_t serial = 0; ///< The last serial that this shard has given to a letter.
  std::uint64_t messages = 0;
  std::uint64_t tasks = 0;
  std::uint64_t dead_letters = 0;
  /// The serial of the last message that was handled from each shard. A message up to that serial is a
  /// repeat, and is skipped.
  boost::container::flat_map<shard_id, std::uint64_t> received = {};
  std::map<letter_id, suspect> suspects = {};
  // The shard_clock as of this commit. Both are 0 in a head that an earlier release has written.
  std::uint64_t time_ms = 0;
  std::uint64_t unobserved_ms = 0;
  std::uint64_t keys = 0;        ///< The records with answers_record::is_counted_key.
  std::uint64_t sweep_at_ms = 0; ///< Before this time, a key_sweep would not be worth its reads.
  std::uint64_t flows = 0;       ///< The open flows, including the stuck ones.
  std::uint64_t stuck_flows = 0;
  std::uint64_t held_tasks = 0;        ///< Those of `tasks` that wait for a place in their limit.
  std::uint64_t story_sweep_at_ms = 0; ///< 0 if the shard has no ended flow.
};

/// Whether the set has the actor, or a name with an empty key, which stands for all actors of its kind.
inline bool covers(const std::set<actor_name>& names, const actor_name& actor) {
  return !names.empty() && (names.contains(actor) || names.contains({actor.kind, {}}));
}

/// Lists the mailboxes of a shard, and what is paused. Most shards have no such record.
struct mailboxes_record {
  struct mailbox {
    std::uint64_t id; ///< The keys of the mailbox's messages begin with this number.
    std::uint64_t messages;
  };
  // In both lists, a name with an empty key stands for all actors of its kind.
  std::map<actor_name, mailbox> by_owner = {};
  std::set<actor_name> paused = {};

  bool empty() const { return by_owner.empty() && paused.empty(); }
};

/// What only its shard knows about an actor's work. This is an answer for operators, and is never stored.
struct activity_record {
  bool is_paused = false;
  bool is_kind_paused = false;
  std::uint64_t lead_ms = 0;            ///< That of the shard_clock.
  std::vector<std::string> timers = {}; ///< The keys of the actor's timers in the agenda.
  /// The keys of the actor's tasks that run, or wait for a thread.
  std::vector<std::string> started_tasks = {};
  std::string turn_table = {}; ///< The table of the message whose handler is running, or empty.
  std::string turn_key = {};   ///< The key of that message's record. Empty for a call.
  std::uint64_t turn_age_ms = 0;
  std::string mailbox = {};           ///< The mailbox_prefix() of the actor's parked messages, or empty.
  std::uint64_t put_off_until_ms = 0; ///< See quarantine::put_off_until_ms().
};

/// What the catalog remembers of a kind, in order to check later programs against it.
struct kind_record {
  struct field {
    std::string type; ///< All that decides how the field's bytes are read, including its default.
    std::string name; ///< Names the field in errors, and reveals fields that have swapped places.
  };
  std::uint32_t version = 0;
  /// The fields by their paths. A path is a table, followed by the ids of the fields that lead from that
  /// table to the field, as in "bank.Pay/1".
  std::map<std::string, field> fields = {};
};

std::string encode(const letter& record);
std::string encode(const state_record& record);
std::string encode(const answers_record& record);
std::string encode(const head_record& record);
std::string encode(const mailboxes_record& record);
std::string encode(const activity_record& record);
std::string encode(const kind_record& record);
/// Returns nullopt if the value is damaged, which includes the empty value by which a store reports damage.
template <class Record>
std::optional<Record> decode(const std::string& value);
template <>
std::optional<letter> decode(const std::string& value);
template <>
std::optional<state_record> decode(const std::string& value);
template <>
std::optional<answers_record> decode(const std::string& value);
template <>
std::optional<head_record> decode(const std::string& value);
template <>
std::optional<mailboxes_record> decode(const std::string& value);
template <>
std::optional<activity_record> decode(const std::string& value);
template <>
std::optional<kind_record> decode(const std::string& value);

/// Adds a record to `changes`, and returns its size. An empty record is erased.
std::size_t write_record(std::string key, const auto& record, record_changes& changes) {
  auto& value = changes[std::move(key)] = record.empty() ? std::nullopt : std::optional{encode(record)};
  return value ? value->size() : 0;
}

} // namespace troupe::durable
