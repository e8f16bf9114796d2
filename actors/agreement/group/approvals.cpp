// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/group/approvals.hpp"

#include "actors/agreement/group/approval_rules.hpp"
#include "actors/agreement/group/quorum_warning.hpp"
#include "actors/agreement/group/vote_rules.hpp"

namespace troupe::membership {

approvals::approvals(const replica_part& shared, consents& joiners, voting& votes,
                     const std::set<peer_id>& reachable)
  : replica_part(shared), consents_(joiners), voting_(votes), reachable_(reachable),
    repeat_timer_(out_, [this] { repeat(std::min(2 * repeat_after_, options_.resend_max)); }) {}

bool approvals::is_open(const approval& given) const {
  return counts_now(given, view_) && !view_.is_replaced(given.change.replaces) &&
         view_.is_member(given.change.who) == (given.change.kind == change_kind::leave);
}

// ---- this node's approvals

std::vector<approval> approvals::own_open() const {
  auto own = memory_.own_approvals;
  std::erase_if(own, [this](const approval& one) { return !is_open(one); });
  return own;
}

void approvals::approve_if_listed(const reconfig& change) {
  if (approving_in_advance_.contains(change) || !options_.approved_in_advance.contains(change) ||
      agreement::vote_warning(view_, reachable_, change))
    return;
  // An entry of a list counts once. Otherwise, one that the operator has forgotten would let a faulty member
  // undo what the group has decided since.
  const bool is_used = (change.kind == change_kind::join && view_.was_member(change.who)) ||
                       std::ranges::any_of(view_.history, [&](const auto& decided) {
                         return decided.second->changes.contains(change);
                       });
  // The requests of others must not push out the approvals that the operator has typed.
  const auto own = own_open();
  if (is_used || own.size() + approving_in_advance_.size() >= approvals_max ||
      std::ranges::count(own, change, &approval::change) > 0)
    return;
  approving_in_advance_.insert(change);
  approve(change, [this, change](auto wrong) {
    approving_in_advance_.erase(change);
    if (!wrong)
      out_.log(info, "[MBR] approves the request for {}, which is listed in the settings",
               short_name(change.who));
  });
}

std::optional<membership_errc> approvals::check_request(const reconfig& change) const {
  if (journal_.is_full())
    return membership_errc::overloaded;
  return check_sponsor(self_, change, view_, options_.members_soft_max);
}

void approvals::approve(const reconfig& change, const completion& done) {
  if (const auto wrong = check_request(change))
    return done(wrong);
  // An approval cannot be taken back. So each member first checks that the joiner is there, and can vote.
  if (change.kind == change_kind::join && !consents_.held(change.who))
    return consents_.ask(change.who, [=, this](auto wrong) { wrong ? done(wrong) : approve(change, done); });
  const auto own = own_open();
  if (const auto given = std::ranges::find(own, change, &approval::change);
      given == own.end() || given->first != view_.gen.next())
    return sign(change, done);
  done(std::nullopt);
  repeat(options_.vote_resend_first);
}

void approvals::sign(const reconfig& change, const completion& done) {
  const auto group = *view_.group;
  memory_.members.freeze(group);
  approval made{change, self_, view_.gen.next(), generation{view_.gen.value() + approval_window}};
  out_.sign(approval_digest(options_.network, group, made), [=, this](const signature& seal) mutable {
    made.seal = seal;
    auto own = own_open();
    std::erase_if(own, [&](const approval& old) { return old.change == change; });
    if (own.size() == approvals_max) { // Refusing would let stale requests block the group for good.
      out_.log(warn, "[MBR] {} requests of this node are open, so it drops the oldest: {}", approvals_max,
               text(own.front().change));
      own.erase(own.begin());
    }
    own.push_back(made);
    journal_.write(approved_promise{{group, std::move(own)}});
    done(std::nullopt);
    repeat(options_.vote_resend_first);
  });
}

void approvals::send_to(const peer_id& member) {
  auto own = own_open();
  if (!own.empty() && member != self_ && view_.is_member(member))
    journal_.send_when_synced(member, open_approvals{*view_.group, std::move(own)});
}

void approvals::on_connected(const peer_id& peer) {
  send_to(peer);
  if (view_.is_member(peer))
    advance();
}

// ---- the approvals of others

void approvals::on_approvals(const peer_id& from, const open_approvals& told) {
  if (!view_.needs_approval || !check_group(from, told.group))
    return;
  if (!view_.is_member(from))
    return out_.refuse(from, membership_errc::non_member);
  if (of_others_[from].all == told.all)
    return;
  if (verifying_.count(from) >= approval_checks_max)
    return out_.refuse(from, membership_errc::overloaded);
  std::vector<signature_check> checks;
  for (const auto& one : told.all) {
    if (one.member != from)
      return out_.refuse(from, membership_errc::signature);
    checks.push_back({from, approval_digest(options_.network, told.group, one), one.seal});
  }
  verifying_.insert(from);
  out_.verify(checks, [=, this](bool is_valid) {
    verifying_.erase(verifying_.find(from));
    if (!is_valid)
      return out_.refuse(from, membership_errc::signature);
    if (view_.group == told.group) // `trust` may have changed the founders meanwhile
      take(from, told);
  });
}

void approvals::take(const peer_id& from, const open_approvals& verified) {
  for (const auto& one : verified.all)
    if (is_open(one) && !view_.requests.contains(one.change) && sufficient_approvals({one}, view_).empty() &&
        logged_[from]++ < approvals_max)
      out_.log(info, "[MBR] {} asks that {} {}. To approve, type: {}", short_name(from),
               short_name(one.change.who),
               !one.change.replaces.empty()           ? "replaces " + short_name(one.change.replaces)
               : one.change.kind == change_kind::join ? "joins"
                                                      : "leaves",
               command_for(one.change));
  of_others_[from] = verified;
  advance();
  if (!repeat_timer_.running() && !view_.requests.empty())
    repeat_timer_.start(repeat_after_ = options_.vote_resend_first);
}

// ---- requests

void approvals::on_members_changed() {
  logged_.clear();
  std::erase_if(confirmed_, [this](const reconfig& one) {
    return view_.is_member(one.who) == (one.kind == change_kind::join);
  });
  // If `trust` has settled a request, a later `untrust` must not open it again.
  if (auto own = own_open(); own != memory_.own_approvals)
    journal_.write(approved_promise{{*view_.group, std::move(own)}});
  for (auto& [member, given] : of_others_)
    std::erase_if(given.all,
                  [this](const approval& one) { return one.first <= view_.gen.next() && !is_open(one); });
  std::erase_if(of_others_, [this](const auto& entry) {
    return !view_.is_member(entry.first) || entry.second.group != view_.group;
  });
  repeat(options_.vote_resend_first);
}

void approvals::publish_requests() {
  auto& requests = memory_.members.view.requests;
  requests.clear();
  const auto add = [&](const std::vector<approval>& of_member) {
    for (const auto& one : of_member)
      if (is_open(one) && std::ranges::count(requests[one.change], one.member, &approval::member) == 0)
        requests[one.change].push_back(one);
  };
  add(memory_.own_approvals);
  for (const auto& [member, given] : of_others_)
    add(given.all);
}

/// Every member proposes each change that has enough approvals, so no change depends on one sponsor.
void approvals::advance() {
  publish_requests();
  for (const auto& [change, given] : view_.requests)
    if (approvals_missing(change, view_) > 0)
      approve_if_listed(change);
    // Another change may have come first, so what was harmless at its approval may now cost the quorum.
    else if (confirmed_.contains(change) || !agreement::vote_warning(view_, reachable_, change))
      voting_.propose(change, [](auto) {});
}

/// A member drops approvals while it lags, and forgets those of others when it restarts. A proposal fails
/// while its joiner is away. So both are repeated as long as a request is open.
void approvals::repeat(duration next_after) {
  for (const auto& member : view_.voters())
    send_to(member);
  advance();
  if (!view_.requests.empty())
    repeat_timer_.start(repeat_after_ = next_after);
}

} // namespace troupe::membership
