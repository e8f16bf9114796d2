// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/group/consents.hpp"

#include "actors/agreement/group/repairs.hpp"

namespace troupe::membership {

bool is_valid_in(const join_consent& consent, generation gen) {
  return consent.first <= gen && gen <= consent.last &&
         consent.last.value() - consent.first.value() < consent_window_max;
}

consents::consents(const replica_part& shared)
  : replica_part(shared), timeout_(out_, [this] { expire(); }), patience_(out_, [this] {
      for (const auto& [sponsor, what] : std::exchange(early_, {}))
        answer(sponsor, what);
    }) {}

std::optional<join_consent> consents::held(const peer_id& joiner) const {
  const auto found = held_.find(joiner);
  if (found == held_.end() || !is_valid_in(found->second, view_.gen.next()))
    return std::nullopt;
  return found->second;
}

void consents::ask(const peer_id& joiner, completion done) {
  const consent_request what{*view_.group, view_.gen.next(), generation{view_.gen.value() + consent_window},
                             digest_of(view_.repairs)};
  if (!asking_.find(joiner))
    asking_.open(joiner, joiner, out_.now(), {what, {}});
  auto* open = asking_.find(joiner);
  if (!open || open->context.waiting.size() >= joins_per_joiner_max)
    return done(membership_errc::overloaded);
  open->context.waiting.push_back(std::move(done));
  out_.send(joiner, open->context.what);
  timeout_.start(*asking_.next_timeout(out_.now()));
}

bool consents::has_group_of(const consent_request& what) const {
  return view_.group == what.group && digest_of(view_.repairs) == what.repairs;
}

void consents::on_request(const peer_id& sponsor, const consent_request& what) {
  if (!view_.group && options_.consents)
    out_.log(info, "[MBR] {} invites this node. To take part, type trust ID for each founder of its group",
             short_name(sponsor));
  const bool has_other_group = view_.group != what.group && memory_.members.is_frozen();
  if (!options_.consents || has_group_of(what) || has_other_group || early_.size() >= consents_max)
    return answer(sponsor, what);
  early_[sponsor] = what;
  if (!patience_.running())
    patience_.start(trust_patience);
}

void consents::on_members_changed() {
  if (std::exchange(held_for_, view_.repairs) != view_.repairs)
    held_.clear();
  for (const auto& [sponsor, what] : std::exchange(early_, {}))
    if (has_group_of(what))
      answer(sponsor, what);
    else
      early_[sponsor] = what;
}

void consents::answer(const peer_id& sponsor, const consent_request& what) {
  if (!options_.consents || !is_valid_in({what.first, what.last, {}}, what.first) ||
      !has_group_of(what) || view_.has_lost_promises || signing_ >= consents_max) {
    if (view_.group == what.group && !has_group_of(what))
      out_.log(info,
               "[MBR] {} has had other trust and untrust commands than this node. To join, start this node "
               "with the file that the command group prints there",
               short_name(sponsor));
    out_.log(info, "[MBR] not consenting to join the group of {}", short_name(sponsor));
    return out_.send(sponsor, consent_answer{what.group, std::nullopt});
  }
  ++signing_;
  memory_.members.view.has_consented = true;
  out_.sign(consent_digest(options_.network, what.group, self_, what.first, what.last),
            [=, this](const signature& seal) {
              --signing_;
              out_.push(note{debug, "consenting to join the group of " + short_name(sponsor)});
              out_.send(sponsor, consent_answer{what.group, join_consent{what.first, what.last, seal}});
            });
}

void consents::on_answer(const peer_id& joiner, const consent_answer& what) {
  auto* open = asking_.find(joiner);
  if (!open || open->context.what.group != what.group || std::exchange(open->context.answered, true))
    return;
  const auto& asked = open->context.what;
  if (!what.consent || what.consent->first != asked.first || what.consent->last != asked.last)
    return finish(joiner, membership_errc::join_without_consent);
  const signature_check check{joiner,
                              consent_digest(options_.network, what.group, joiner, asked.first, asked.last),
                              what.consent->seal};
  out_.verify({&check, 1}, [=, this, repairs = asked.repairs](bool valid) {
    if (!valid || repairs != digest_of(view_.repairs))
      return finish(joiner, membership_errc::join_without_consent);
    if (held_.size() >= consents_max && !held_.contains(joiner))
      held_.erase(held_.begin());
    held_[joiner] = *what.consent;
    finish(joiner, std::nullopt);
  });
}

void consents::finish(const peer_id& joiner, std::optional<membership_errc> wrong) {
  if (const auto closed = asking_.close(joiner, joiner))
    for (const auto& done : closed->context.waiting)
      done(wrong);
}

void consents::expire() {
  for (const auto& silent : asking_.expire(out_.now()))
    for (const auto& done : silent.context.waiting)
      done(membership_errc::join_without_consent);
  if (const auto wait = asking_.next_timeout(out_.now()))
    timeout_.start(*wait);
}

} // namespace troupe::membership
