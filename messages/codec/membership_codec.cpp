// SPDX-License-Identifier: BSD-3-Clause
#include "messages/codec/membership_codec.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <map>

namespace troupe::membership {
namespace {

constexpr std::string_view vote_purpose = "troupe/membership/vote/v1";
constexpr std::string_view consent_purpose = "troupe/membership/consent/v1";
constexpr std::string_view approval_purpose = "troupe/membership/approval/v1";
constexpr std::size_t text_size_max = 2048;
constexpr std::uint8_t replacement_code = 3;

std::uint8_t code_of(const reconfig& change) {
  return change.replaces.empty() ? static_cast<std::uint8_t>(change.kind) : replacement_code;
}

/// Returns nothing for an unknown code, for a replacement without an old key, and for another change with
/// one.
std::optional<reconfig> change_of(std::uint64_t code, const wire::Key32& subject,
                                  const wire::Key32* replaced) {
  if (code < 1 || code > replacement_code || (code == replacement_code) != (replaced != nullptr))
    return std::nullopt;
  if (replaced != nullptr)
    return reconfig{change_kind::join, actor_of(subject), actor_of(*replaced)};
  return reconfig{static_cast<change_kind>(code), actor_of(subject)};
}

using index = std::map<digest, signed_vote_ptr>;

void collect(const signed_vote_ptr& vote, std::set<digest>& seen, std::vector<signed_vote_ptr>& into) {
  for (const auto& below : vote->all_nested)
    if (seen.insert(below->id).second)
      into.push_back(below);
  if (seen.insert(vote->id).second)
    into.push_back(vote);
}

/// Sets all members that follow from the others.
expected<void, agreement_codec_errc> derive(signed_vote& vote) {
  std::set<digest> seen;
  for (const auto& below : vote.nested) {
    vote.depth = std::max(vote.depth, below->depth + 1);
    vote.proposals.insert(below->proposals.begin(), below->proposals.end());
    collect(below, seen, vote.all_nested);
  }
  for (const auto& [first, second] : vote.faults) {
    collect(first, seen, vote.all_nested);
    collect(second, seen, vote.all_nested);
  }
  if (vote.ballot == ballot_kind::propose)
    vote.proposals.emplace(vote.voter, vote.change);
  for (const auto& [proposer, change] : vote.proposals)
    vote.changes.insert(change);
  if (vote.depth > vote_depth_max)
    return unexpected(agreement_codec_errc::too_deep);
  if (vote.all_nested.size() + 1 > vote_count_max || vote.faults.size() > vote_faults_max)
    return unexpected(agreement_codec_errc::too_many);
  return {};
}

flatbuffers::Offset<wire::JoinConsent> encode_into(flatbuffers::FlatBufferBuilder& builder,
                                                   const std::optional<join_consent>& what) {
  if (!what)
    return 0;
  const auto seal = to_wire(what->seal);
  return wire::CreateJoinConsent(builder, what->first.value(), what->last.value(), &seal);
}

std::optional<join_consent> read(const wire::JoinConsent* from) {
  if (!from)
    return std::nullopt;
  return join_consent{generation{from->first()}, generation{from->last()}, from_wire(*from->signature())};
}

wire::Approval laid_out(const approval& what) {
  return {key_of(what.member), what.first.value(), what.last.value(), to_wire(what.seal)};
}

approval read(const wire::Approval& from, const reconfig& change) {
  return {change, actor_of(from.member()), generation{from.first()}, generation{from.last()},
          from_wire(from.signature())};
}

/// Copies the structs. The verifier only checks that a vector is aligned for its length, not for its items.
template <class Struct>
std::vector<Struct> structs_in(const flatbuffers::Vector<const Struct*>* from) {
  std::vector<Struct> all(from ? from->size() : 0);
  if (!all.empty())
    std::memcpy(all.data(), from->Data(), all.size() * sizeof(Struct));
  return all;
}

void lay_out(signed_vote& vote, std::string_view network) {
  flatbuffers::FlatBufferBuilder builder;
  std::vector<wire::Digest32> nested;
  for (const auto& below : vote.nested)
    nested.push_back(to_wire(below->id));
  const auto nested_at = nested.empty() ? 0 : builder.CreateVectorOfStructs(nested);
  std::vector<wire::Digest32> faults;
  for (const auto& [first, second] : vote.faults) {
    faults.push_back(to_wire(first->id));
    faults.push_back(to_wire(second->id));
  }
  const auto faults_at = faults.empty() ? 0 : builder.CreateVectorOfStructs(faults);
  const auto consent_at = encode_into(builder, vote.consent);
  std::vector<wire::Approval> approvals;
  for (const auto& one : vote.approvals)
    approvals.push_back(laid_out(one));
  const auto approvals_at = approvals.empty() ? 0 : builder.CreateVectorOfStructs(approvals);
  const bool proposes = vote.ballot == ballot_kind::propose;
  const auto group = to_wire(vote.group);
  const auto voter = key_of(vote.voter);
  const auto subject = proposes ? key_of(vote.change.who) : wire::Key32{};
  const bool replaces = !vote.change.replaces.empty();
  const auto replaced = replaces ? key_of(vote.change.replaces) : wire::Key32{};
  const auto voters = to_wire(vote.voters.value_or(digest{}));
  builder.Finish(wire::CreateVoteBody(
    builder, &group, vote.gen.value(), &voter, static_cast<std::uint8_t>(vote.ballot),
    proposes ? code_of(vote.change) : std::uint8_t{0}, proposes ? &subject : nullptr, nested_at, consent_at,
    faults_at, approvals_at, vote.round, vote.voters ? &voters : nullptr, replaces ? &replaced : nullptr));
  vote.body.assign(builder.GetBufferPointer(), builder.GetBufferPointer() + builder.GetSize());
  vote.id = signing_digest(vote_purpose, network, vote.body);
}

expected<void, agreement_codec_errc> read_proposal(const wire::VoteBody& body, signed_vote& vote) {
  const auto change =
    body.subject() ? change_of(body.change(), *body.subject(), body.replaced()) : std::nullopt;
  if (!change || (body.nested() && body.nested()->size() > 0) || body.faults())
    return unexpected(agreement_codec_errc::malformed);
  vote.change = *change;
  vote.consent = read(body.consent());
  if (vote.consent && vote.change.kind != change_kind::join)
    return unexpected(agreement_codec_errc::malformed);
  for (const auto& one : structs_in(body.approvals()))
    vote.approvals.push_back(read(one, vote.change));
  if (vote.approvals.size() > approvals_max)
    return unexpected(agreement_codec_errc::too_many);
  return {};
}

/// Reads pairs of different votes by one voter for one generation, voters ascending.
expected<void, agreement_codec_errc> read_faults(const wire::VoteBody& body, const index& earlier,
                                                 signed_vote& vote) {
  const auto* ids = body.faults();
  if (!ids)
    return {};
  if (ids->size() > 2 * vote_faults_max)
    return unexpected(agreement_codec_errc::too_many);
  if (ids->size() % 2 != 0)
    return unexpected(agreement_codec_errc::malformed);
  for (flatbuffers::uoffset_t i = 0; i < ids->size(); i += 2) {
    const auto first = earlier.find(from_wire(*ids->Get(i)));
    const auto second = earlier.find(from_wire(*ids->Get(i + 1)));
    if (first == earlier.end() || second == earlier.end())
      return unexpected(agreement_codec_errc::unknown_nested);
    const auto& a = first->second;
    const auto& b = second->second;
    if (first->first >= second->first || a->voter != b->voter || a->gen != b->gen || a->group != b->group ||
        (!vote.faults.empty() && vote.faults.back().first->voter >= a->voter))
      return unexpected(agreement_codec_errc::malformed);
    vote.faults.push_back({a, b});
  }
  return {};
}

expected<void, agreement_codec_errc> read_nested(const wire::VoteBody& body, const index& earlier,
                                                 signed_vote& vote) {
  if (vote.ballot == ballot_kind::round_change && vote.round > 0 && !body.nested())
    return {};
  if (vote.ballot == ballot_kind::round_change || !body.nested() || body.nested()->size() == 0 ||
      body.change() != 0 || body.consent())
    return unexpected(agreement_codec_errc::malformed);
  if (body.nested()->size() > vote_count_max - 1)
    return unexpected(agreement_codec_errc::too_many);
  for (const auto* named : *body.nested()) {
    const auto found = earlier.find(from_wire(*named));
    if (found == earlier.end())
      return unexpected(agreement_codec_errc::unknown_nested);
    if (!vote.nested.empty() && vote.nested.back()->id >= found->first)
      return unexpected(agreement_codec_errc::malformed);
    vote.nested.push_back(found->second);
  }
  return read_faults(body, earlier, vote);
}

expected<signed_vote_ptr, agreement_codec_errc> read_vote(const wire::SignedVote& from, const index& earlier,
                                                          std::string_view network) {
  if (from.body()->size() > vote_body_max)
    return unexpected(agreement_codec_errc::too_long);
  // Copies the body, as the verifier needs an aligned buffer.
  auto vote = std::make_shared<signed_vote>();
  vote->body.assign(from.body()->begin(), from.body()->end());
  flatbuffers::Verifier verifier{vote->body.data(), vote->body.size()};
  if (!verifier.VerifyBuffer<wire::VoteBody>(nullptr))
    return unexpected(agreement_codec_errc::malformed);
  const auto& body = *flatbuffers::GetRoot<wire::VoteBody>(vote->body.data());
  if (body.ballot() < 1 || body.ballot() > 4)
    return unexpected(agreement_codec_errc::malformed);
  vote->group = from_wire(*body.group());
  vote->gen = generation{body.generation()};
  vote->voter = actor_of(*body.voter());
  vote->ballot = static_cast<ballot_kind>(body.ballot());
  vote->round = body.round();
  if (body.voters() != nullptr)
    vote->voters = from_wire(*body.voters());
  vote->seal = from_wire(*from.signature());
  vote->id = signing_digest(vote_purpose, network, vote->body);
  const auto read =
    vote->ballot == ballot_kind::propose ? read_proposal(body, *vote) : read_nested(body, earlier, *vote);
  if (!read)
    return unexpected(read.error());
  if (const auto derived = derive(*vote); !derived)
    return unexpected(derived.error());
  return vote;
}

void append_text(const signed_vote& vote, std::string& out) {
  if (out.size() > text_size_max)
    return;
  if (vote.ballot == ballot_kind::propose) {
    out += "P(" + text(vote.change) + ")";
  } else if (vote.ballot == ballot_kind::round_change) {
    out += "RC";
  } else {
    out += vote.ballot == ballot_kind::merge ? "M{" : "SM{";
    for (std::size_t i = 0; i < vote.nested.size(); ++i) {
      out += i == 0 ? "" : ", ";
      append_text(*vote.nested[i], out);
    }
    out += "}";
  }
  out += fmt::format("@{}G{}", short_name(vote.voter), vote.gen.value());
  if (vote.round > 0)
    out += fmt::format("R{}", vote.round);
}

} // namespace

signed_vote make_proposal(std::string_view network, const group_id& group, generation gen,
                          const peer_id& voter, const reconfig& change,
                          const std::optional<join_consent>& consent, std::vector<approval> approvals,
                          std::uint32_t round) {
  signed_vote vote;
  vote.group = group;
  vote.gen = gen;
  vote.voter = voter;
  vote.change = change;
  vote.consent = consent;
  vote.approvals = std::move(approvals);
  vote.round = round;
  vote.proposals.emplace(voter, change);
  vote.changes.insert(change);
  lay_out(vote, network);
  return vote;
}

expected<signed_vote, agreement_codec_errc>
make_ballot(std::string_view network, const group_id& group, generation gen, const peer_id& voter,
            ballot_kind ballot, std::vector<signed_vote_ptr> nested, std::vector<fault> faults,
            std::uint32_t round, const std::optional<digest>& voters) {
  signed_vote vote;
  vote.group = group;
  vote.gen = gen;
  vote.voter = voter;
  vote.ballot = ballot;
  vote.nested = std::move(nested);
  vote.faults = std::move(faults);
  vote.voters = voters;
  vote.round = round;
  const auto by_id = [](const signed_vote_ptr& a, const signed_vote_ptr& b) { return a->id < b->id; };
  std::sort(vote.nested.begin(), vote.nested.end(), by_id);
  const auto same = [](const signed_vote_ptr& a, const signed_vote_ptr& b) { return a->id == b->id; };
  vote.nested.erase(std::unique(vote.nested.begin(), vote.nested.end(), same), vote.nested.end());
  lay_out(vote, network);
  if (const auto derived = derive(vote); !derived)
    return unexpected(derived.error());
  return vote;
}

flatbuffers::Offset<wire::MembershipVote> encode_into(flatbuffers::FlatBufferBuilder& builder,
                                                      const signed_vote& vote) {
  std::vector<flatbuffers::Offset<wire::SignedVote>> votes;
  const auto add = [&](const signed_vote& one) {
    const auto body = builder.CreateVector(one.body);
    const auto seal = to_wire(one.seal);
    votes.push_back(wire::CreateSignedVote(builder, body, &seal));
  };
  for (const auto& below : vote.all_nested)
    add(*below);
  add(vote);
  return wire::CreateMembershipVote(builder, builder.CreateVector(votes));
}

flat<wire::MembershipVote> encode(const signed_vote& vote) {
  flatbuffers::FlatBufferBuilder builder;
  builder.Finish(encode_into(builder, vote));
  return flat<wire::MembershipVote>::of(builder);
}

expected<signed_vote_ptr, agreement_codec_errc> decode(const wire::MembershipVote& bundle,
                                                       std::string_view network) {
  const auto& votes = *bundle.votes();
  if (votes.size() == 0)
    return unexpected(agreement_codec_errc::malformed);
  if (votes.size() > vote_count_max)
    return unexpected(agreement_codec_errc::too_many);
  index earlier;
  signed_vote_ptr last;
  for (const auto* one : votes) {
    auto read = read_vote(*one, earlier, network);
    if (!read)
      return read;
    last = *read;
    earlier.emplace(last->id, last);
  }
  // Refuses votes that the last one does not reference: verifying them would be wasted work.
  if (last->all_nested.size() + 1 != votes.size())
    return unexpected(agreement_codec_errc::malformed);
  return last;
}

digest consent_digest(std::string_view network, const group_id& group, const peer_id& joiner,
                      generation first, generation last) {
  const wire::ConsentStatement statement{to_wire(group), key_of(joiner), first.value(), last.value()};
  return signing_digest(consent_purpose, network,
                        {reinterpret_cast<const std::uint8_t*>(&statement), sizeof(statement)});
}

flat<wire::ConsentRequest> encode(const consent_request& what) {
  flatbuffers::FlatBufferBuilder builder;
  const auto group = to_wire(what.group);
  const auto repairs = to_wire(what.repairs.value_or(digest{}));
  builder.Finish(wire::CreateConsentRequest(builder, &group, what.first.value(), what.last.value(),
                                            what.repairs ? &repairs : nullptr));
  return flat<wire::ConsentRequest>::of(builder);
}

flat<wire::ConsentAnswer> encode(const consent_answer& what) {
  flatbuffers::FlatBufferBuilder builder;
  const auto consent = encode_into(builder, what.consent);
  const auto group = to_wire(what.group);
  builder.Finish(wire::CreateConsentAnswer(builder, &group, consent));
  return flat<wire::ConsentAnswer>::of(builder);
}

consent_request decode(const wire::ConsentRequest& frame) {
  return {from_wire(*frame.group()), generation{frame.first()}, generation{frame.last()},
          frame.repairs() ? std::optional{from_wire(*frame.repairs())} : std::nullopt};
}

consent_answer decode(const wire::ConsentAnswer& frame) {
  return {from_wire(*frame.group()), read(frame.consent())};
}

digest approval_digest(std::string_view network, const group_id& group, const approval& what) {
  const wire::ApprovalStatement statement{to_wire(group), key_of(what.change.who), code_of(what.change),
                                          what.first.value(), what.last.value()};
  auto content = to_bytes({reinterpret_cast<const std::uint8_t*>(&statement), sizeof(statement)});
  if (!what.change.replaces.empty()) {
    const auto replaced = key_of(what.change.replaces);
    content.insert(content.end(), replaced.bytes()->begin(), replaced.bytes()->end());
  }
  return signing_digest(approval_purpose, network, content);
}

flat<wire::OpenApprovals> encode(const open_approvals& what) {
  std::vector<wire::ApprovedChange> changes;
  std::vector<wire::Key32> replaced;
  for (const auto& one : what.all) {
    changes.emplace_back(key_of(one.change.who), code_of(one.change), laid_out(one));
    if (!one.change.replaces.empty())
      replaced.push_back(key_of(one.change.replaces));
  }
  flatbuffers::FlatBufferBuilder builder;
  const auto group = to_wire(what.group);
  builder.Finish(
    wire::CreateOpenApprovalsDirect(builder, &group, &changes, replaced.empty() ? nullptr : &replaced));
  return flat<wire::OpenApprovals>::of(builder);
}

expected<open_approvals, agreement_codec_errc> decode(const wire::OpenApprovals& frame) {
  if (frame.changes()->size() > approvals_max)
    return unexpected(agreement_codec_errc::too_many);
  open_approvals result{from_wire(*frame.group()), {}};
  const auto replaced = structs_in(frame.replaced());
  for (std::size_t used = 0; const auto& one : structs_in(frame.changes())) {
    const bool has_key = one.change() == replacement_code && used < replaced.size();
    const auto change = change_of(one.change(), one.subject(), has_key ? &replaced[used++] : nullptr);
    if (!change)
      return unexpected(agreement_codec_errc::malformed);
    result.all.push_back(read(one.approval(), *change));
  }
  return result;
}

std::string text(const reconfig& change) {
  return (change.kind == change_kind::join ? "J" : "L") + short_name(change.who) +
         (change.replaces.empty() ? "" : " for " + short_name(change.replaces));
}

std::string text(const signed_vote& vote) {
  std::string out;
  append_text(vote, out);
  if (out.size() > text_size_max)
    out = out.substr(0, text_size_max) + "..";
  return out;
}

} // namespace troupe::membership
