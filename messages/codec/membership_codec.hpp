// SPDX-License-Identifier: BSD-3-Clause
// Converts votes to their shared, immutable structs and back (docs/protocols/membership.md). A vote is opaque
// bytes and a signature. Nested votes are referenced by digest and precede the vote in one bundle. So depth
// and count are checked before any reference is followed, and each distinct vote is stored and verified once.
#pragma once

#include "messages/codec/signing.hpp"
#include "messages/types/expected.hpp"
#include "messages/types/flat.hpp"
#include "messages/types/strong.hpp"

#include <memory>
#include <optional>
#include <vector>

namespace troupe::membership {

constexpr std::size_t vote_depth_max = 4;   ///< a correct voter's deepest vote is SM{SM{M{P}}}
constexpr std::size_t vote_count_max = 64;  ///< distinct votes in one bundle
constexpr std::size_t vote_body_max = 4096; ///< bytes of a vote's body
constexpr std::size_t vote_faults_max = 8;  ///< voters that one ballot can prove to be faulty
constexpr std::size_t approvals_max = 32;   ///< approvals in one proposal, and open approvals of one member

enum class change_kind : std::uint8_t { join = 1, leave = 2 };

/// A change of the members. Joins sort before leaves, then by peer.
struct reconfig {
  change_kind kind = change_kind::join;
  peer_id who;
  /// If it is not empty, the joiner is the new key of this member, and this key leaves for good.
  peer_id replaces = {};
  friend auto operator<=>(const reconfig&, const reconfig&) = default;
  friend bool operator==(const reconfig&, const reconfig&) = default;
};

enum class ballot_kind : std::uint8_t { propose = 1, merge = 2, super_majority = 3, round_change = 4 };

/// The joiner agrees to be proposed in the generations `first` to `last`, both included.
struct join_consent {
  generation first;
  generation last;
  signature seal{}; ///< by the joiner, over consent_digest
  friend bool operator==(const join_consent&, const join_consent&) = default;
};
digest consent_digest(std::string_view network, const group_id& group, const peer_id& joiner,
                      generation first, generation last);

/// A member's signature for one change, which holds for the generations `first` to `last`, both included.
struct approval {
  reconfig change;
  peer_id member;
  generation first;
  generation last;
  signature seal{}; ///< the member's signature over approval_digest
  friend bool operator==(const approval&, const approval&) = default;
};
digest approval_digest(std::string_view network, const group_id& group, const approval& what);

struct signed_vote;
using signed_vote_ptr = std::shared_ptr<const signed_vote>;

/// Two votes of one voter for one generation, ids ascending. The voting group checks that
/// they contradict each other.
struct fault {
  signed_vote_ptr first;
  signed_vote_ptr second;
};

/// A vote and everything derived from it. Immutable once made.
struct signed_vote {
  group_id group{};
  generation gen;
  peer_id voter;
  ballot_kind ballot = ballot_kind::propose;
  reconfig change;                     ///< proposals only
  std::optional<join_consent> consent; ///< proposed joins only
  std::vector<approval> approvals;     ///< proposals only; each approves `change`
  std::vector<signed_vote_ptr> nested; ///< other ballots only; ascending by id, distinct
  std::vector<fault> faults; ///< other ballots only; ascending by voter, distinct; do not count as depth

  bytes body;       ///< as sent on the wire
  digest id{};      ///< what is signed: a digest of purpose, network and body
  signature seal{}; ///< by the voter; zeros until signed

  std::size_t depth = 1;
  /// Every distinct vote this one refers to, each after the votes it refers to.
  std::vector<signed_vote_ptr> all_nested;
  std::set<std::pair<peer_id, reconfig>> proposals; ///< the proposals at the leaves, with their proposers
  std::set<reconfig> changes;                       ///< the same changes without the proposers
  std::uint32_t round = 0; ///< only a group whose changes need approval votes in rounds
  /// A round change names the members that its voter counts, as make_group_id() does for founders.
  std::optional<digest> voters;
};

/// Makes an unsigned vote with its body encoded. The caller signs `id` and sets `seal`.
signed_vote make_proposal(std::string_view network, const group_id& group, generation gen,
                          const peer_id& voter, const reconfig& change,
                          const std::optional<join_consent>& consent = std::nullopt,
                          std::vector<approval> approvals = {}, std::uint32_t round = 0);
/// Errors: too_many, too_deep.
expected<signed_vote, agreement_codec_errc>
make_ballot(std::string_view network, const group_id& group, generation gen, const peer_id& voter,
            ballot_kind ballot, std::vector<signed_vote_ptr> nested, std::vector<fault> faults = {},
            std::uint32_t round = 0, const std::optional<digest>& voters = std::nullopt);

/// The bundle for `vote`: the votes nested in it, then the vote itself.
flat<wire::MembershipVote> encode(const signed_vote& vote);
flatbuffers::Offset<wire::MembershipVote> encode_into(flatbuffers::FlatBufferBuilder& builder,
                                                      const signed_vote& vote);
/// Checks counts, lengths, depth and ranges. The voting group checks signatures and what the vote means.
expected<signed_vote_ptr, agreement_codec_errc> decode(const wire::MembershipVote& bundle,
                                                       std::string_view network);

struct consent_request {
  group_id group{};
  generation first;
  generation last;
  std::optional<digest> repairs = {}; ///< The digest of the sponsor's repairs, if it has any.
};
struct consent_answer {
  group_id group{};
  std::optional<join_consent> consent; ///< absent: the joiner refused
};
flat<wire::ConsentRequest> encode(const consent_request& what);
flat<wire::ConsentAnswer> encode(const consent_answer& what);
consent_request decode(const wire::ConsentRequest& frame);
consent_answer decode(const wire::ConsentAnswer& frame);

struct open_approvals {
  group_id group{};
  std::vector<approval> all;
};
flat<wire::OpenApprovals> encode(const open_approvals& what);
expected<open_approvals, agreement_codec_errc> decode(const wire::OpenApprovals& frame);

/// For example `P(Ji:3497d6)@i:877dcaG1`, `SM{..}@..`, `M{..}@..`; cut off at 2 KiB.
std::string text(const signed_vote& vote);
std::string text(const reconfig& change);

} // namespace troupe::membership
