// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/broadcast/locks.hpp"

#include "actors/agreement/broadcast/instance.hpp"
#include "actors/agreement/broadcast/succession.hpp"

namespace troupe::brb {

locks::locks(const replica_part& shared, ledger& values, const lock_import& imports)
  : replica_part(shared), ledger_(values), imports_(imports) {
  for (const auto& [source, known] : memory_.sources)
    for (const auto& [sequence, lock] : known.locks)
      if (source != self_)
        slots_[{source, sequence}] = {lock, stage::locked};
}

// ---- a request comes

void locks::on_request(const peer_id& from, const send_ptr& what) {
  const auto& header = what->header;
  if (!check_group(from, header.group))
    return;
  // A new key finishes the slots of the old one (settlement.hpp).
  if (from != header.source && from != view_.latest_key(header.source))
    return out_.refuse(from, view_.is_member(from) && !view_.is_member(header.source)
                               ? brb_errc::source_is_not_voting_member
                               : brb_errc::packet_source_is_not_dot);
  const auto& source = memory_.of(header.source);
  if (const auto agreed = source.certificate_of(header.sequence)) {
    if (agreed->header != header)
      return refuse_second_header({agreed->header, agreed->header_seal}, *what);
    return out_.send(from, certificate_packet{agreed, false}); // lost in a restart; it has the payload
  }
  if (header.sequence <= source.delivered() || header.sequence > source.delivered() + window_size)
    return out_.refuse(from, brb_errc::msg_dot_not_the_next_dot);

  if (const auto held = request_for(header.source, header.sequence); held && held->header != header)
    return refuse_second_header({held->header, held->seal}, *what);
  auto* known = find(header);
  if (const auto wrong = check_request(from, *what, known)) {
    if (!view_.members_of(what->gen))
      out_.push(behind{from});
    return out_.refuse(from, *wrong);
  }
  if (known)
    sign_echo(*known, what->gen);
  else if (!what->payload.empty())
    open_slot(what);
}

std::optional<brb_errc> locks::check_request(const peer_id& from, const send_message& what,
                                             const slot* known) const {
  if (!view_.members_of(what.gen) || what.header.gen > what.gen)
    return brb_errc::message_from_different_generation;
  if (!view_.is_member(from, what.gen))
    return brb_errc::source_is_not_voting_member;
  if (view_.has_lost_promises)
    return brb_errc::promises_lost;
  // After we have left, we no longer learn what others have locked.
  if (!view_.is_member(self_, what.gen) || !view_.is_member(self_))
    return brb_errc::we_are_not_voting_member;
  // Members that joined after we made a lock have imported it, so we may still echo it.
  const bool was_told = known && known->at == stage::locked && what.gen >= known->request->gen;
  if (what.gen < oldest_generation(what.header.source) && !was_told)
    return brb_errc::message_from_different_generation;
  if (!known && journal_.is_failing())
    return brb_errc::store_failed;
  return std::nullopt;
}

/// Under older generations we lock nothing new: joiners rely on that
/// (docs/decisions/0012-import-of-locks.md).
generation locks::oldest_generation(const peer_id& source) const {
  return std::max(memory_.of(source).answered, imports_.last_change(source));
}

void locks::refuse_second_header(const sealed_header& first, const send_message& second) {
  out_.push(suspected{{first.header, first.seal, second.header, second.seal}});
  out_.refuse(second.header.source, brb_errc::source_already_has_pending_msg);
}

void locks::open_slot(const send_ptr& what) {
  const auto& header = what->header;
  auto& opened = slots_[{header.source, header.sequence}] = {what, stage::verifying};
  sign_echo(opened, what->gen); // in the same job as the check, which saves a trip to the workers
  const signature_check check{header.source, header_digest(options_.network, header), what->seal};
  out_.verify({&check, 1}, [this, what](bool valid) {
    auto* open = find(what->header);
    if (open && valid) {
      open->at = stage::verified;
      lock_in_order(what->header.source);
    } else if (open) {
      slots_.erase({what->header.source, what->header.sequence});
      out_.refuse(what->header.source, brb_errc::signature);
    }
  });
}

// ---- the echo

/// Creates our echo. It stays here until the slot is locked.
void locks::sign_echo(slot& open, generation gen) {
  const bool is_new = !open.echoes.contains(gen);
  open.echoes[gen].owed = true;
  // Drops the oldest echo, but not that of the header's generation: the source still counts those.
  if (const auto oldest = open.echoes.begin(); open.echoes.size() > generations_asked_max)
    open.echoes.erase(oldest->first == open.request->header.gen ? std::next(oldest) : oldest);
  if (!is_new || !open.echoes.contains(gen))
    return send_echoes(open);
  out_.sign(echo_digest(options_.network, gen, open.request->header),
            [this, gen, request = open.request](const signature& seal) {
              if (auto* still = find(request->header); still && still->echoes.contains(gen)) {
                still->echoes[gen].seal = seal;
                send_echoes(*still);
              }
            });
}

void locks::send_echoes(slot& open) {
  const auto& header = open.request->header;
  if (open.at != stage::locked || !imports_.allows(header) || !view_.is_member(self_) || view_.has_lost_promises)
    return;
  const auto collector = view_.latest_key(header.source);
  if (collector == self_ || may_be_superseded(header.source, memory_, imports_))
    return;
  for (auto& [gen, one] : open.echoes)
    if (one.seal && std::exchange(one.owed, false))
      journal_.send_when_synced(collector, echo_message{gen, header, *one.seal});
}

// ---- the lock

// The data type judges an operation by those before it, so the slots of a source are locked in order.
void locks::lock_in_order(const peer_id& source) {
  if (imports_.is_needed(source) || !has_settled_before(source, memory_, imports_) ||
      may_be_superseded(source, memory_, imports_) ||
      (memory_.has_settled && view_.latest_key(source) == self_))
    return;
  for (auto sequence = memory_.of(source).delivered() + 1;; ++sequence) {
    const auto found = slots_.find({source, sequence});
    if (found == slots_.end() || found->second.at == stage::verifying)
      return;
    if (found->second.at == stage::verified && !lock(found->second)) {
      slots_.erase(found);
      return;
    }
  }
}

/// Returns false if it has refused the request.
bool locks::lock(slot& open) {
  const auto& header = open.request->header;
  const auto refuse = [&](brb_errc why, std::string detail = {}) {
    out_.push(refusal{header.source, why, std::move(detail)});
    return false;
  };
  // The members may have changed while the request waited.
  open.echoes.erase(open.echoes.begin(), open.echoes.lower_bound(oldest_generation(header.source)));
  if (!view_.is_member(self_))
    return refuse(brb_errc::we_are_not_voting_member);
  if (const auto* other = imports_.conflict_with(header)) {
    refuse_second_header(*other, *open.request);
    return false;
  }
  if (!imports_.allows(header))
    return refuse(brb_errc::slot_older_than_join);
  if (open.echoes.empty())
    return refuse(brb_errc::message_from_different_generation);
  std::optional<std::string> invalid;
  out_.run_for({header.source, out_.current().trace}, [&] { invalid = ledger_.validate(*open.request); });
  if (invalid)
    return refuse(brb_errc::data_type_failed_validation, *std::move(invalid));

  log_handling(header.source);
  out_.log(info, "[BRB] request for validation");
  lock_promise promised{*open.request};
  promised.what.gen = open.echoes.begin()->first;
  journal_.write(std::move(promised));
  open.request = memory_.of(header.source).locks.at(header.sequence);
  open.at = stage::locked;
  send_echoes(open);
  return true;
}

void locks::on_progress(const peer_id& source) {
  auto next = slots_.erase(slots_.lower_bound({source, 0}),
                           slots_.upper_bound({source, memory_.of(source).delivered()}));
  for (; next != slots_.end() && next->first.first == source; ++next)
    send_echoes(next->second);
  lock_in_order(source);
}

// ---- questions

locks::slot* locks::find(const operation_header& header) {
  const auto found = slots_.find({header.source, header.sequence});
  return found != slots_.end() && found->second.request->header == header ? &found->second : nullptr;
}

send_ptr locks::request_for(const peer_id& source, std::uint64_t sequence) const {
  if (const auto found = slots_.find({source, sequence}); found != slots_.end())
    return found->second.request;
  const auto& own = memory_.of(source).locks;
  return own.contains(sequence) ? own.at(sequence) : nullptr;
}

std::vector<sealed_header> locks::unlocked(const peer_id& source) const {
  std::vector<sealed_header> all;
  for (auto at = slots_.lower_bound({source, 0}); at != slots_.end() && at->first.first == source; ++at)
    if (const auto& open = at->second; open.at == stage::verified)
      all.push_back({open.request->header, open.request->seal});
  return all;
}

bool locks::is_verified(const operation_header& header, generation gen, const signature_check& check) const {
  const auto found = slots_.find({header.source, header.sequence});
  if (found == slots_.end() || found->second.request->header != header)
    return false;
  const auto& [request, at, echoes] = found->second;
  if (check.signer == self_)
    return echoes.contains(gen) && echoes.at(gen).seal == check.seal;
  return at != stage::verifying && check.signer == header.source && check.seal == request->seal &&
         check.message == header_digest(options_.network, header);
}

} // namespace troupe::brb
