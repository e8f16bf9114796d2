// SPDX-License-Identifier: BSD-3-Clause
// The messages about insured chunks (messages/schema/custody.fbs). Signatures are not verified here. Pure.
#pragma once

#include "messages/codec/custody_records.hpp"
#include "messages/codec/message_table.hpp"
#include "wire/crypto_generated.h" // before the other, which uses it

#include "wire/custody_generated.h"

namespace troupe::chunks::custody {

inline constexpr message_table custody_messages{
  message_row<flat<wire::CustodyOffer>>{{0x0b11, "custody.offer"}},
  message_row<flat<wire::CustodyTakeover>>{{0x0b12, "custody.takeover"}},
  message_row<flat<wire::CustodyRefusal>>{{0x0b13, "custody.refusal"}},
  message_row<flat<wire::CustodyApplication>>{{0x0b14, "custody.application"}},
  message_row<flat<wire::CustodyDecision>>{{0x0b15, "custody.decision"}},
  message_row<flat<wire::CustodyChallenge>>{{0x0b16, "custody.challenge"}},
  message_row<flat<wire::CustodyAnswer>>{{0x0b17, "custody.answer"}},
  message_row<flat<wire::CustodyAccusation>>{{0x0b18, "custody.accusation"}}};

constexpr std::size_t wanted_max = 64; ///< chunks in an offer

/// Why an insurer does not sign, or not yet.
enum class objection : std::uint8_t {
  none = 0,
  busy = 1, ///< it is still at work, or gets chunks on its streams
  lacks_chunks = 2,
  no_room = 3,
  too_long = 4,
  other_insurers = 5,
  distrusted = 6,
  failed = 7,
};
/// Completes the sentence "The insurer ..".
const char* describe(objection why);

struct offer {
  log_handover handover = {};
  std::vector<digest> peaks = {};
  std::uint64_t until = 0;
  std::vector<digest> addresses = {};
  std::vector<bytes> chunks = {};
};
struct refusal {
  objection why = objection::failed;
  std::vector<digest> wanted = {};
};
struct decision {
  policy_terms terms = {};
  objection why = objection::none;
  signature seal{};
};
struct accusation {
  peer_id cheat = {};
  bytes proof = {}; ///< a verdict file
};

/// In the order of custody_messages.
using custody_message =
  std::variant<offer, takeover, refusal, policy_terms, decision, challenge, testimony, accusation>;

/// A message with its sender.
template <class Message>
struct sent_by {
  peer_id peer;
  Message message;
};
/// A message that is still to be signed, if it has a seal. `peer` may be this node.
struct send_to {
  peer_id peer;
  custody_message message;
};

/// What the sender has to sign, and where the signature goes. Null if the message has none.
std::pair<digest, signature*> seal_in(custody_message& message);

chunk_ptr frame_of(const custody_message& message);

// Nothing if the message is malformed, or over a limit.
std::optional<custody_message> message_in(const wire::CustodyOffer& table);
std::optional<custody_message> message_in(const wire::CustodyTakeover& table);
std::optional<custody_message> message_in(const wire::CustodyRefusal& table);
std::optional<custody_message> message_in(const wire::CustodyApplication& table);
std::optional<custody_message> message_in(const wire::CustodyDecision& table);
std::optional<custody_message> message_in(const wire::CustodyChallenge& table);
std::optional<custody_message> message_in(const wire::CustodyAnswer& table);
std::optional<custody_message> message_in(const wire::CustodyAccusation& table);

} // namespace troupe::chunks::custody

template <class Table>
  requires(troupe::chunks::custody::custody_messages.type_of<Table>() != 0)
struct troupe::frame_type<Table>
  : std::integral_constant<std::uint16_t, troupe::chunks::custody::custody_messages.type_of<Table>()> {};
