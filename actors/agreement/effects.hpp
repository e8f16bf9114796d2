// SPDX-License-Identifier: BSD-3-Clause
// The effects of the machines of agreement. Orders are carried out by the actor (replica_actor.cpp). Events
// are passed from one machine to others (replica::on_event).
#pragma once

#include "actors/agreement/broadcast/brb_errc.hpp"
#include "actors/agreement/broadcast/operation_ids.hpp"
#include "actors/agreement/checkpoint/stable_checkpoint.hpp"
#include "actors/agreement/group/membership_errc.hpp"
#include "actors/agreement/group/view.hpp"
#include "actors/agreement/packet.hpp"
#include "actors/runtime/crypto_job.hpp"
#include "actors/runtime/machine.hpp"
#include "actors/runtime/requests.hpp"

namespace troupe::brb {

// ---- orders

struct send_packet {
  peer_id to;
  packet what;
};
/// A packet was dropped. The actor logs it, and penalises the peer if honest peers do not make this error.
struct refusal {
  using reason = std::variant<brb_errc, membership::membership_errc, agreement_codec_errc>;
  peer_id from;
  reason why;
  std::string detail = {};
  note::level severity = note::level::info;
};
/// Answers a request of the user: for each of its commands the name of an error, or empty for success.
struct answer {
  request_id to;
  std::vector<std::string> errors;
};
/// Store the checkpoint, and drop the promises that it covers. Answered with `persisted`.
struct save_checkpoint {
  ticket id;
  stable_checkpoint what;
  operation_ids::saving ids = {};
};
/// Writes these changes to the record store, and syncs the store. No answer follows.
struct change_records {
  std::vector<store::record_change> all;
};

/// Broadcast one of our own slots, whose lock is synced.
struct start_instance {
  send_ptr request;
  membership::view_ptr now;
};
struct echo_received {
  peer_id from;
  echo_message what;
};
/// Request the missing echoes again.
struct resend {
  std::optional<peer_id> only = {}; ///< from this member; nothing: from all
};
struct tell_instance {
  std::uint64_t sequence;
  std::variant<echo_received, resend, membership::view_ptr> what;
};
struct stop_instance {
  std::uint64_t sequence;
};

// ---- events

/// The group, its generation or its members have changed.
struct members_changed {};
/// An instance has collected a quorum of echoes.
struct certified {
  certificate_ptr what;
};
/// The next slot of a source is delivered.
struct delivered {
  certificate_ptr what;
};
/// A checkpoint is stored.
struct checkpointed {
  bool fetched; ///< it replaced our value, and its slots count as delivered
};
/// We know the locks that earlier members hold for this source.
struct locks_imported {
  peer_id source;
};
/// We seem to lack votes or operations.
struct behind {
  std::optional<peer_id> peer = {}; ///< who has them; nothing: unknown
  bool urgent = true;               ///< false: a page that is on its way is good enough
};
/// A source seems to have signed two headers for one slot. The signatures are not verified yet.
struct suspected {
  equivocation what;
};
/// Propose that this member leaves.
struct expel {
  peer_id who;
};
/// The promise log has refused a write.
struct log_failed {};
/// A slot of ours was delivered that our log does not have.
struct promise_lost {};

using effect =
  std::variant<send_packet, refusal, note, crypto_job, persist, save_checkpoint, change_records, answer,
               start_instance, tell_instance, stop_instance, members_changed, certified, delivered,
               checkpointed, locks_imported, behind, suspected, expel, log_failed, promise_lost>;

} // namespace troupe::brb
