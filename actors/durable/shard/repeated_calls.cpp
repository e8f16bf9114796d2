// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/shard/repeated_calls.hpp"

#include "actors/durable/api/limits.hpp"
#include "actors/durable/http/json/table_json.hpp"
#include "messages/crypto/sha256.hpp"

#include <fmt/format.h>

namespace troupe::durable {
namespace {

std::string hash_of(std::initializer_list<byte_view> parts) {
  constexpr std::size_t size = 16;
  return std::string{as_text(sha256(parts)).substr(0, size)};
}

/// Returns the hash by which a repeat is told from another message with the same idempotency key. It includes
/// the table of the answer: a later program may give the handler another one, and its callers would then
/// misread the recorded bytes.
std::string fingerprint_of(const letter& message, const kind::handler* handler, std::string_view content) {
  const auto tables = fmt::format("{} {} ", message.table, handler != nullptr ? handler->answer_table : "");
  return hash_of({as_bytes(tables), as_bytes(content)});
}

} // namespace

/// The hash for an idempotency key includes the actor, or two actors of one shard could get each other's
/// answers. It also includes the key's length, so that different pairs of key and actor never give the same
/// bytes.
std::string answers_key(const attempt& call) {
  if (!call.answers_key.empty())
    return call.answers_key;
  const auto& key = call.request->idempotency_key;
  if (key.empty())
    return serial_key(answers_prefix, call.session);
  // Without the subject, one user could get the answer of another. An operator's key is never empty, so the
  // length 0 keeps the two sorts of hashes apart.
  if (const auto& by = call.request->message.by)
    return answers_prefix + hash_of({as_bytes(big_endian(0)), sha256(as_bytes(by->subject)),
                                     sha256(as_bytes(key)), as_bytes(actor_key(call.request->message.to))});
  return answers_prefix + hash_of({as_bytes(big_endian(key.size())), as_bytes(key),
                                   as_bytes(actor_key(call.request->message.to))});
}

std::optional<call_outcome> earlier_outcome(const shard_clock& clock, shard_data::answers_entry& entry,
                                            const attempt& call, const kind::handler* handler,
                                            message_hashes& fingerprint) {
  const auto& message = call.request->message;
  auto& kept = entry.record;
  if (entry.is_damaged)
    return call_failed(call_errc::unavailable,
                       "it is unknown whether this call is a repeat: the store is damaged");
  const bool has_key = !call.request->idempotency_key.empty();
  const auto number = has_key ? 0 : call.number;
  if (has_key) {
    const auto meaning = meaning_of(message.table, message.body);
    fingerprint = {fingerprint_of(message, handler, message.body),
                   meaning ? fingerprint_of(message, handler, *meaning) : ""};
    if (kept.empty() || clock.expiry_of(kept) <= clock.time_ms())
      return std::nullopt;
    if (!kept.fingerprint.matches(fingerprint))
      return call_failed(call_errc::key_reused, "this idempotency key was used for another message");
  } else {
    kept.lowest_open = std::max(kept.lowest_open, call.lowest_open);
    kept.answers.erase(kept.answers.begin(), kept.answers.lower_bound(kept.lowest_open));
    // This is a delayed try of a call that has ended. Its answer may have been dropped, so running it could
    // be a second turn.
    if (number < kept.lowest_open)
      return call_failed(call_errc::timed_out, "the call has ended already");
  }
  if (const auto first = kept.answers.find(number); first != kept.answers.end())
    return first->second;
  if (entry.size > kept_answers_max && !kept.answers.empty())
    return call_failed(call_errc::overloaded, "too many large answers are on their way: try again later");
  return std::nullopt;
}

} // namespace troupe::durable
