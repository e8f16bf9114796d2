// SPDX-License-Identifier: BSD-3-Clause
// Recognises a call that a shard has answered before, by its idempotency key or by its number in its session
// (docs/protocols/durable.md, "Repeated calls"). Pure.
#pragma once

#include "actors/durable/shard/shard_data.hpp"
#include "actors/durable/shard/shard_messages.hpp"

namespace troupe::durable {

inline unexpected<call_error> call_failed(call_errc code, std::string text) {
  return unexpected(call_error{code, std::move(text)});
}

/// Returns the key of the record in which a repeat of this call finds its first answer.
std::string answers_key(const attempt& call);

/// Returns the outcome of a call that must not be carried out: the first answer if it is a repeat, or an
/// error. `entry` has the record with answers_key(). `fingerprint` gets what has to be recorded with the
/// answer of a new call.
std::optional<call_outcome> earlier_outcome(const shard_clock& clock, shard_data::answers_entry& entry,
                                            const attempt& call, const kind::handler* handler,
                                            message_hashes& fingerprint);

} // namespace troupe::durable
