// SPDX-License-Identifier: BSD-3-Clause
// The records of the promise log: what a node has promised and must never contradict, and what it has
// delivered. The byte table is in docs/protocols/brb.md, "Promise records". The log itself (segments,
// checksums, syncing) is in actors/store.
#pragma once

#include "messages/codec/ids_codec.hpp"
#include "messages/codec/lock_codec.hpp"

#include <optional>
#include <variant>

namespace troupe {

/// A trust or untrust command, and the generation it applied to.
struct forced_promise {
  generation gen;
  membership::reconfig change;
};
/// Our own vote. Stored before the vote is sent.
struct own_vote_promise {
  membership::signed_vote_ptr vote;
};
/// The vote that decided a generation.
struct decided_promise {
  membership::signed_vote_ptr vote;
};
/// Binds a slot to this header. Stored before our echo is sent. For our own slots it is stored before the
/// request is sent, and so records our own sequence number as well.
struct lock_promise {
  brb::send_message what;
};
/// The slot was delivered. The certificate includes the payload.
struct delivered_promise {
  brb::certificate_ptr what;
};
/// The source signed two headers for one slot. Both signatures were checked before this was stored.
struct equivocation_promise {
  brb::equivocation what;
};

/// What a quorum has locked and delivered of a source from before we joined in this generation. Stored before
/// our first echo to that source.
struct imported_promise {
  brb::lock_answer what; ///< the answers combined, without certificate and checkpoint
};
/// We told a joiner of this generation our locks of a source. From then on we lock no new slot of that source
/// under an older generation.
struct answered_promise {
  brb::lock_query what;
};

/// The stored checkpoint covers these slots, so the log may drop their records. Stored before they are
/// dropped. A node whose checkpoint is damaged can then tell which slots are missing.
struct covered_promise {
  brb::delivered_vector up_to;
};

/// All open approvals of this node. Stored before they are sent; a later record replaces an earlier one.
struct approved_promise {
  membership::open_approvals what;
};

/// The ids of the operations in one of our own slots. Stored before its lock; a later record for the slot
/// replaces an earlier one.
struct named_promise {
  std::uint64_t sequence = 0;
  std::uint64_t previous = 0;     ///< the slot with ids before this one, so that a loss shows; 0: none
  std::uint64_t delivered_ms = 0; ///< since 1970; only in the record store
  std::vector<named_operation> all = {};
};

/// A part of the ids that this member had under its old key. The first record and the last one have no ids.
struct inherited_promise {
  std::uint64_t since_ms = 0; ///< when the time of all these ids began
  bool is_last = false;       ///< This node has all of them, or its operator has given up the rest.
  std::uint64_t given_up = 0; ///< The operator has also given up the lost ids of own slots before this one.
  std::vector<named_operation> all = {};
};

/// This node has lost a promise that other members know. From this record on, the node signs nothing.
struct retired_promise {};

/// The first slot that the only member of a group issues after a start. No other member could tell this node
/// that it has started from a backup, so the time tells the slots of two starts apart.
struct started_promise {
  std::uint64_t sequence = 0;
  std::uint64_t at_ms = 0; ///< since 1970
};

using promise =
  std::variant<forced_promise, own_vote_promise, decided_promise, lock_promise, delivered_promise,
               equivocation_promise, imported_promise, answered_promise, covered_promise, approved_promise,
               named_promise, retired_promise, inherited_promise, started_promise>;

/// Effect: the promise is stored. The shell keeps it so that a restarted actor gets it back.
struct remember {
  promise what;
};

/// The slot of a lock or delivery, read without decoding the payload. Nothing for other records.
struct slot_name {
  peer_id source;
  std::uint64_t sequence = 0;
};
std::optional<slot_name> slot_of(byte_view record);
/// The vector of a covered_promise. Nothing for other records.
std::optional<brb::delivered_vector> covered_by(byte_view record);
/// The sequence number of a named_promise. Nothing for other records.
std::optional<std::uint64_t> slot_named_by(byte_view record);
/// Whether the record is an inherited_promise that has ids.
bool has_inherited_ids(byte_view record);

bytes encode(const promise& what);
expected<promise, agreement_codec_errc> decode_promise(byte_view record, std::string_view network);

} // namespace troupe
