// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/broadcast/instance.hpp"

#include "actors/agreement/broadcast/certificate_check.hpp"
#include "actors/agreement/frame_texts.hpp"
#include "actors/agreement/group/quorum.hpp"

namespace troupe::brb {

using enum note::level;

instance::instance(const agreement_options& options, outbox& out, start_instance what)
  : options_(options), out_(out), request_(std::move(what.request)), header_(request_->header),
    view_(std::move(what.now)) {
  if (out_.verbose) {
    const auto self = short_name(options_.self);
    out_.log(info, "[BRB] {} initiating bft for msg {}", self,
             message_text(view_->gen, header_, request_->payload, options_.type));
    out_.log(info, "[BRB] broadcasting {}->{}", self, names_of(view_->voters()));
    out_.log(info, "[BRB] handling packet from {0}->{0}", self);
    out_.log(info, "[BRB] request for validation");
  }
  // If we have left the group since, only the header's generation can certify the slot.
  ask(view_->members_of(header_.gen) ? header_.gen : view_->gen);
  handle(view_);
}

void instance::ask(generation gen) {
  rounds_.try_emplace(gen);
  if (rounds_.size() > generations_asked_max)
    rounds_.erase(std::next(rounds_.begin())); // the first is the header's
  const auto& members = *view_->members_of(gen);
  const bool codes = gen == header_.gen && members.contains(options_.self) &&
                     sent_coded(options_.coding, request_->payload.size(), members.size());
  const auto fragments =
    codes ? cut(header_, request_->seal, request_->payload, members.size()) : std::vector<fragment_ptr>{};
  coded_ = coded_ || codes;
  for (std::size_t position = 0; const auto& member : members) {
    if (member != options_.self)
      codes ? out_.send(member, fragments[position]) : send_request(gen, member);
    ++position;
  }
  if (gen == header_.gen) // our signature on the header is our echo
    return count_echo(gen, options_.self, request_->seal);
  out_.sign(echo_digest(options_.network, gen, header_),
            [this, gen](const signature& seal) { count_echo(gen, options_.self, seal); });
}

void instance::send_request(generation gen, const peer_id& member) {
  out_.send(member, gen == request_->gen ? request_
                                         : std::make_shared<const send_message>(
                                             send_message{gen, header_, request_->seal, request_->payload}));
}

void instance::handle(const membership::view_ptr& now) {
  view_ = now;
  if (!rounds_.empty() && !rounds_.contains(view_->gen) && view_->is_member(options_.self))
    ask(view_->gen);
  // `trust` and `untrust` change the members of a generation, so its echoes may be enough now.
  for (auto gen = rounds_.empty() ? view_->gen : rounds_.begin()->first; gen <= view_->gen; gen = gen.next())
    advance(gen);
}

// Fragments are only the first try. Members that have not answered get the whole payload.
void instance::handle(const resend& order) {
  for (const auto& [gen, echoes] : rounds_)
    for (const auto& member : *view_->members_of(gen))
      if (member != options_.self && !echoes.has(member) && order.only.value_or(member) == member)
        send_request(gen, member);
}

void instance::handle(const echo_received& input) {
  const auto& [from, echo] = input;
  const auto asked = rounds_.find(echo.gen);
  if (echo.header != header_ || (asked == rounds_.end() && !rounds_.empty()))
    return out_.refuse(from, brb_errc::signed_validated_for_packet_we_did_not_request);
  if (asked == rounds_.end() || asked->second.has(from))
    return;
  if (!view_->is_member(from, echo.gen))
    return out_.refuse(from, brb_errc::source_is_not_voting_member);
  asked->second.unverified[from] = echo.seal;
  advance(echo.gen);
}

void instance::count_echo(generation gen, const peer_id& member, const signature& seal) {
  const auto asked = rounds_.find(gen);
  if (asked == rounds_.end())
    return;
  if (out_.verbose) {
    out_.log(info, "[BRB] handling packet from {}->{}", short_name(member), short_name(options_.self));
    out_.log(info, "[BRB] signed validated");
  }
  asked->second.valid[member] = seal;
  advance(gen);
}

// Echoes are verified together once they could make a quorum, and no more of them than it takes.
void instance::advance(generation gen) {
  const auto asked = rounds_.find(gen);
  if (asked == rounds_.end())
    return;
  auto& echoes = asked->second;
  const auto& members = *view_->members_of(gen);
  const auto counted = static_cast<std::size_t>(
    std::ranges::count_if(echoes.valid, [&](const auto& echo) { return members.contains(echo.first); }));
  if (is_quorum(counted, members.size()))
    return certify(gen);
  if (!is_quorum(counted + echoes.verifying.size() + echoes.unverified.size(), members.size()))
    return;
  const auto message = echo_digest(options_.network, gen, header_);
  while (!is_quorum(counted + echoes.verifying.size(), members.size())) {
    const auto next = echoes.unverified.extract(echoes.unverified.begin());
    const signature_check check{next.key(), message, next.mapped()};
    echoes.verifying.insert(check.signer);
    out_.verify({&check, 1}, [this, gen, check](bool valid) {
      if (const auto open = rounds_.find(gen); open != rounds_.end())
        open->second.verifying.erase(check.signer);
      if (valid)
        return count_echo(gen, check.signer, check.seal);
      out_.refuse(check.signer, brb_errc::signature);
      advance(gen);
    });
  }
}

void instance::certify(generation gen) {
  const auto& members = *view_->members_of(gen);
  const auto rounds = std::exchange(rounds_, {});
  const auto made =
    std::make_shared<certificate>(certificate{gen, header_, request_->seal, {}, {}, request_->payload});
  add_signatures(*made, members, rounds.at(gen).valid);
  out_.log(info, "[BRB] we have quorum over msg, sending proof to network");
  if (out_.verbose)
    out_.log(info, "[BRB] broadcasting {}->{}", short_name(options_.self), names_of(members));
  out_.push(certified{made});
  for (const auto& member : members) {
    const bool has_payload = (coded_ && gen == header_.gen) ||
                             std::ranges::any_of(rounds, [&](auto& one) { return one.second.has(member); });
    if (member != options_.self)
      out_.send(member, certificate_packet{made, !has_payload});
  }
}

} // namespace troupe::brb
