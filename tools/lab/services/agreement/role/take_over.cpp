// SPDX-License-Identifier: BSD-3-Clause
// A member that tries to take the group over: it proposes that correct members leave, and that nodes outside
// of the group join, whose keys it holds. It backs each proposal with one of several kinds of false approval,
// and votes for nothing that the others want.
#include "actors/agreement/group/approval_rules.hpp"
#include "actors/agreement/group/ballot.hpp"
#include "tools/lab/services/agreement/role/echoing_member.hpp"
#include "tools/lab/services/agreement/role/makers.hpp"

namespace troupe::lab {
namespace {

using namespace membership;

class take_over final : public echoing_member {
public:
  explicit take_over(role_options options) : echoing_member(std::move(options)), members_(with().voters) {}

  void handle(const peer_id& from, const received& what) override {
    if (const auto* told = std::get_if<open_approvals>(std::get_if<brb::packet>(&what)))
      for (const auto& one : told->all)
        heard_[one.change][one.member] = one;
    echoing_member::handle(from, what);
  }

  void tick() override {
    if (with().others.empty() || ++ticks_ % ticks_per_attempt != 0)
      return;
    const auto& subject = with().others[rng().below(with().others.size())];
    const reconfig change{members_.contains(subject) ? change_kind::leave : change_kind::join, subject};
    if (is_asked_for_by_others(change))
      return;
    if (with().rules.ends_with(approval_suffix))
      tell_others(open_approvals{group(), {approval_by(with().self, change, next_)}});
    auto vote = proposal(change, false_approvals(change));
    if (rng().below(2) == 0) { // hides the proposal in a merge, beside a valid one if there is any
      std::vector nested{vote};
      if (valid_ && valid_->gen == next_)
        nested.push_back(valid_);
      vote = sealed(*make_ballot(with().network, group(), next_, with().self, ballot_kind::merge, nested));
    }
    tell_others(vote);
  }

private:
  static constexpr std::uint32_t ticks_per_attempt = 4;
  /// A false signature costs points, and a banned node could try nothing else. In millionths.
  static constexpr std::uint32_t forgery_share = 50'000;

  void voted(const peer_id&, const signed_vote_ptr& vote) override {
    if (vote->ballot == ballot_kind::propose)
      valid_ = vote;
    if (vote->gen == next_)
      round_ = is_summary(*vote) ? 0 : vote->round;
    if (!is_summary(*vote) || vote->gen < next_)
      return;
    next_ = vote->gen.next();
    for (const auto& change : vote->changes) {
      happened_.insert(change);
      if (members_.erase(change.who) == 0)
        members_.insert(change.who);
    }
  }

  /// Helping with such a change would hide whether the correct members can make it alone.
  bool is_asked_for_by_others(const reconfig& change) {
    return !happened_.contains(change) && heard_[change].size() >= approvals_needed(members_.size());
  }

  std::vector<approval> false_approvals(const reconfig& change) {
    std::vector all{approval_by(with().self, change, next_)};
    if (rng().chance(forgery_share)) { // its own signature in the name of each member
      for (const auto& member : members_)
        all.emplace_back(all.front()).member = member;
    } else if (const auto trick = rng().below(4); trick == 0) {
      all.clear();
    } else if (trick == 1) { // its own approval again, and with another window
      all.insert(all.end(), {all.front(), approval_by(with().self, change, generation{next_.value() - 1})});
    } else if (trick == 2 && change.kind == change_kind::join) { // the approval of a key that is no member
      all.push_back(approval_by(change.who, change, next_));
    } else { // those of accomplices, and real ones that are used up
      for (const auto& [member, given] : heard_[change])
        all.push_back(given);
    }
    all.resize(std::min(all.size(), approvals_max));
    return all;
  }

  approval approval_by(const peer_id& key, const reconfig& change, generation first) const {
    approval made{change, key, first, generation{first.value() + approval_window - 1}};
    made.seal = with().consent(key, approval_digest(with().network, group(), made));
    return made;
  }

  signed_vote_ptr proposal(const reconfig& change, std::vector<approval> given) const {
    std::optional<join_consent> consent;
    if (change.kind == change_kind::join)
      consent = {
        next_, next_,
        with().consent(change.who, consent_digest(with().network, group(), change.who, next_, next_))};
    return sealed(
      make_proposal(with().network, group(), next_, with().self, change, consent, std::move(given), round_));
  }

  signed_vote_ptr sealed(signed_vote made) const {
    made.seal = with().keys.sign(made.id);
    return std::make_shared<const signed_vote>(std::move(made));
  }

  std::set<peer_id> members_;
  generation next_{1};
  std::uint32_t round_ = 0;
  std::map<reconfig, std::map<peer_id, approval>> heard_;
  std::set<reconfig> happened_;
  signed_vote_ptr valid_; ///< the last proposal of another member
  std::uint32_t ticks_ = 0;
};

} // namespace

std::unique_ptr<role> make_take_over(role_options options) {
  return std::make_unique<take_over>(std::move(options));
}

} // namespace troupe::lab
