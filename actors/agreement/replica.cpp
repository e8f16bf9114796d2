// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/replica.hpp"

#include "actors/agreement/frame_texts.hpp"
#include "actors/agreement/group/quorum_warning.hpp"
#include "actors/agreement/group/repairs.hpp"
#include "messages/codec/hex.hpp"
#include "messages/types/overloaded.hpp"

namespace troupe::brb {

replica::replica(const replica_part& shared) : replica_part(shared) {
  trust_founders();
  make_listed_repairs();
  out_.push(members_changed{});
}

void replica::trust_founders() {
  if (options_.founders.empty() || memory_.members.is_frozen())
    return;
  using enum membership::change_kind;
  for (const auto& other : std::set{view_.voters()})
    if (!options_.founders.contains(other))
      journal_.write(forced_promise{view_.gen, {leave, other}});
  for (const auto& founder : options_.founders)
    if (!view_.is_member(founder))
      journal_.write(forced_promise{view_.gen, {join, founder}});
}

void replica::make_listed_repairs() {
  for (const auto& [gen, change] : membership::missing_from(view_.repair_log, options_.repairs))
    voting_.write_forced(gen, change);
}

// ---- packets

void replica::on_packet(const peer_id& from, const packet& what) {
  // Without its checkpoint, a node takes only votes and what brings it a new one.
  if (memory_.lost && !is_voting(what) && !std::holds_alternative<anti_entropy_page>(what) &&
      !std::holds_alternative<state_page>(what))
    return;
  std::visit(overloaded{
               [&](const send_ptr& one) { on_request(from, one); },
               [&](const fragment_ptr& one) { on_fragment(from, one); },
               [&](const echo_message& one) {
                 view_.is_replaced(one.header.source) && one.header.source != self_
                   ? settlement_.on_echo(from, one)
                   : operations_.on_echo(from, one);
               },
               [&](const certificate_packet& one) {
                 if (one.what->header.sequence <= memory_.of(one.what->header.source).delivered())
                   totality_.tell_again(from);
                 deliveries_.on_certificate(from, one.what);
               },
               [&](const delivered_message& one) { on_vector(from, one); },
               [&](const anti_entropy_request& one) {
                 page_server_.on_request(from, one);
                 // It may have restarted. A former member would only ask again for what it cannot get.
                 if (readable_until(from) == view_.gen)
                   totality_.tell_again(from);
               },
               [&](const anti_entropy_page& one) { on_page(from, one); },
               [&](const checkpoint_vote& one) { checkpoints_.on_vote(from, one); },
               [&](const checkpoint_ptr& one) { checkpoints_.on_checkpoint(from, one); },
               [&](const state_request& one) { state_transfer_.on_request(from, one); },
               [&](const state_page& one) { state_transfer_.on_part(from, one); },
               [&](const equivocation& one) { accusations_.on_evidence(from, one); },
               [&](const lock_query& one) { on_lock_query(from, one); },
               [&](const lock_answer_ptr& one) { on_locks(from, one); },
               [&](const ids_query& one) {
                 if (!operations_.refuses_ids())
                   id_handover_.on_query(from, one);
               },
               [&](const ids_page& one) { id_handover_.on_page(from, one); },
               [&](const membership::signed_vote_ptr& one) { voting_.on_vote(from, one); },
               [&](const membership::consent_request& one) { consents_.on_request(from, one); },
               [&](const membership::consent_answer& one) { consents_.on_answer(from, one); },
               [&](const membership::open_approvals& one) {
                 presence_.refresh();
                 approvals_.on_approvals(from, one);
               },
             },
             what);
}

void replica::on_request(const peer_id& from, const send_ptr& what) {
  const auto& header = what->header;
  if (header.source != self_ && view_.latest_key(header.source) == self_)
    return settlement_.on_offer(from, what);
  locks_.on_request(from, what);
  if (fragments_.collects(header) && locks_.request_for(header.source, header.sequence))
    fragments_.close(header);
  deliveries_.on_payload(header.source);
}

void replica::on_fragment(const peer_id& from, const fragment_ptr& what) {
  const auto& header = what->header;
  if (from == header.source)
    locks_.on_request(from,
                      std::make_shared<const send_message>(send_message{header.gen, header, what->seal, {}}));
  if (locks_.request_for(header.source, header.sequence))
    fragments_.close(header);
  if (const auto whole = fragments_.on_fragment(from, what))
    locks_.on_request(header.source, whole);
  deliveries_.on_payload(header.source);
}

void replica::on_vector(const peer_id& from, const delivered_message& what) {
  if (!check_group(from, what.group))
    return;
  presence_.on_heard(from, what.delivered);
  operations_.on_vector(from, what.delivered);
  // Members only help each other, so a reader fetches for itself.
  if (memory_.has_delivered(what.delivered))
    memory_.members.view.has_caught_up = true;
  else if (!view_.is_member(self_))
    anti_entropy_.on_behind({from, false});
  last_slot_.ask(from); // It may have refused our question before it had this group.
  if (const auto wrong = operations_.check(what.delivered))
    return out_.refuse(from, *wrong);
  totality_.on_vector(from, what.delivered);
}

void replica::on_page(const peer_id& from, const anti_entropy_page& page) {
  if (!anti_entropy_.on_page(from, page))
    return;
  for (const auto& vote : page.votes)
    voting_.on_vote(from, vote);
  // The rest may be of generations that these votes decide, so it waits until they are verified.
  out_.verify({}, [=, this](bool) {
    if (page.checkpoint)
      state_transfer_.on_offer(from, page.checkpoint);
    if (!memory_.lost)
      deliveries_.on_page(from, page.certificates);
  });
}

void replica::on_lock_query(const peer_id& from, const lock_query& what) {
  if (what.gen == retired_notice)
    presence_.on_retired(from);
  else if (is_first_hand(what.gen))
    lock_denials_.on_query(from, what);
  else
    lock_export_.on_query(from, what);
}

void replica::on_locks(const peer_id& from, const lock_answer_ptr& what) {
  if (is_first_hand(what->gen))
    lock_denials_.on_answer(from, *what);
  else if (what->source == self_)
    last_slot_.on_answer(from, what);
  else if (what->gen == own_slots_query)
    settlement_.on_answer(from, *what);
  else
    lock_import_.on_answer(from, what);
}

void replica::tell_readers(const packet& what) {
  for (const auto& reader : options_.readers)
    if (reader != self_ && presence_.connected().contains(reader) && !view_.is_member(reader))
      journal_.send_when_synced(reader, what);
}

void replica::on_connected(const peer_id& peer) {
  presence_.on_connected(peer);
  last_slot_.ask(peer);
  voting_.on_connected(peer);
  approvals_.on_connected(peer);
  accusations_.on_connected(peer);
  operations_.resend_requests({peer});
  totality_.on_connected(peer);
  anti_entropy_.on_connected(peer);
}

void replica::on_disconnected(const peer_id& peer) {
  presence_.on_disconnected(peer);
  consents_.forget(peer);
  totality_.on_disconnected(peer);
  anti_entropy_.on_disconnected(peer);
  page_server_.on_disconnected(peer);
}

// ---- events

void replica::on_event(const effect& event) {
  std::visit(overloaded{
               [&](const certified& one) { deliveries_.on_certified(one.what); },
               [&](const delivered& one) {
                 on_progress(one.what->header.source);
                 anti_entropy_.on_progress();
                 totality_.on_progress();
                 checkpoints_.on_delivered(*one.what);
               },
               [&](const members_changed&) {
                 on_group_changed();
                 if (!view_.history.empty())
                   tell_readers(view_.history.rbegin()->second);
               },
               [&](const checkpointed& one) {
                 checkpoints_.on_checkpointed();
                 tell_readers(memory_.checkpoint.proof); // Readers need it to compact their logs.
                 if (one.fetched) {
                   on_group_changed();
                   anti_entropy_.on_behind({});
                 }
               },
               [&](const locks_imported& one) { on_progress(one.source); },
               [&](const behind& one) { anti_entropy_.on_behind(one); },
               [&](const suspected& one) { accusations_.on_evidence(self_, one.what); },
               // If this fails because we have voted for something else, `accusations` tries again.
               [&](const expel& one) {
                 ask_for({membership::change_kind::leave, one.who}, view_.needs_approval, [](auto) {});
               },
               [&](const promise_lost&) { last_slot_.on_promise_lost(); },
               [&](const log_failed&) { on_log_failed(); }, [](const auto&) {}, // an order for the actor
             },
             event);
}

void replica::on_progress(const peer_id& source) {
  if (memory_.lost)
    return;
  source == self_ ? operations_.on_progress() : locks_.on_progress(source);
  fragments_.on_progress(source);
  lock_export_.on_progress(source);
  if (view_.predecessors.empty())
    return;
  lock_denials_.on_progress(source);
  settlement_.on_progress();
  // The keys of one member wait for each other.
  for (const auto& keys : {view_.earlier_keys(source), view_.later_keys(source)})
    for (const auto& key : keys)
      if (key != self_)
        locks_.on_progress(key);
}

/// The members or the checkpoint have changed, which may concern every source.
void replica::on_group_changed() {
  ledger_.refresh();
  presence_.refresh();
  consents_.on_members_changed();
  operations_.on_members_changed();
  approvals_.on_members_changed();
  accusations_.on_members_changed();
  anti_entropy_.on_members_changed();
  if (memory_.lost)
    return;
  lock_denials_.on_members_changed();
  lock_import_.on_members_changed();
  last_slot_.on_members_changed();
  settlement_.on_members_changed();
  id_handover_.on_progress();
  for (const auto& source : memory_.all_sources()) {
    on_progress(source);
    deliveries_.on_progress(source);
  }
  totality_.on_progress();
  checkpoints_.on_progress();
}

void replica::flush() {
  do {
    id_handover_.on_progress();
    operations_.flush();
    journal_.flush();
  } while (out_.flush());
}

// ---- commands

void replica::execute(request_id id, std::vector<command> commands, answer_when when) {
  operations_.submit(id, std::move(commands), when);
}

void replica::give_up_ids(request_id id) {
  if (operations_.refuses_ids()) {
    out_.log(warn, "[BRB] this node gives up the ids that it lacks, so a repeat of such an id happens again");
    journal_.write(memory_.ids.promise_to_give_up(options_.wall_ms()));
  }
  answer_when_stored(id);
}

void replica::change_members(request_id id, const membership::reconfig& change, bool forced, bool keeps_quorum) {
  const bool joins = change.kind == membership::change_kind::join;
  out_.log(info, "[P2P] {} actor: {}",
           forced ? (joins ? "Trusting" : "Untrusting")
                  : (joins ? "Starting join for" : "Starting leave for"),
           short_name(change.who));
  const auto done = [this, id](std::optional<membership::membership_errc> wrong) {
    wrong ? out_.push(answer{id, {std::string{name(*wrong)}}}) : answer_when_stored(id);
  };
  presence_.refresh();
  if (!forced && keeps_quorum && view_.is_member(self_) &&
      agreement::vote_warning(view_, presence_.reachable(), change))
    return done(membership::membership_errc::quorum_at_risk);
  forced ? done(voting_.force(change)) : ask_for(change, !keeps_quorum, done);
}

void replica::ask_for(const membership::reconfig& change, bool is_confirmed,
                      const membership::completion& done) {
  if (!view_.needs_approval)
    return is_confirmed ? voting_.propose_confirmed(change, done) : voting_.propose(change, done);
  if (is_confirmed)
    approvals_.confirm(change);
  approvals_.approve(change, done);
}

/// No other node knows of the command yet, so a crash before the sync would lose it.
void replica::answer_when_stored(request_id id) {
  if (journal_.is_failing())
    return out_.push(answer{id, {std::string{name(brb_errc::store_failed)}}});
  storing_.insert(id);
  journal_.when_synced([this, id] {
    if (storing_.erase(id) > 0)
      out_.push(answer{id, {""}});
  });
}

void replica::on_log_failed() {
  operations_.on_log_failed();
  for (const auto id : std::exchange(storing_, {}))
    out_.push(answer{id, {std::string{name(brb_errc::store_failed)}}});
}

std::optional<brb_errc> replica::catch_up(const peer_id& peer) {
  out_.log(info, "[P2P] Starting anti-entropy with actor: {}", short_name(peer));
  return anti_entropy_.ask(peer) ? std::nullopt : std::optional{brb_errc::overloaded};
}

void replica::retry() {
  operations_.resend_requests({});
  voting_.resend();
  totality_.retry();
}

membership::view_ptr replica::view() {
  presence_.refresh();
  memory_.members.view.refuses_ids = operations_.refuses_ids();
  return std::make_shared<const membership::view>(view_);
}

bool replica::is_following() {
  if (view_.is_member(self_) || (options_.founders.empty() && !view_.was_member(self_)))
    return true;
  presence_.refresh();
  return !view_.is_cut_off &&
         (view_.has_caught_up || view_.was_member(self_) || !memory_.delivered().empty());
}

expected<operation_page, brb_errc> replica::operations_after(std::string_view position) {
  auto page =
    brb::operations_after(memory_, position, view_.is_member(self_) && knows_last_slot() ? self_ : peer_id{});
  if (page && !is_following())
    return unexpected(brb_errc::not_following);
  return page;
}

std::optional<peer_id> replica::pending_heir() const {
  for (const auto& member : view_.voters())
    if (!memory_.lost && ledger_.first_command(member))
      return member;
  return std::nullopt;
}

std::string replica::dump() const {
  auto text = fmt::format("actor: {}\ngroup: {}\ngeneration: {}\n", short_name(self_),
                          view_.group ? to_hex(*view_.group) : "none", view_.gen.value());
  for (const auto& [gen, members] : view_.members)
    text += fmt::format("members of {}: {}\n", gen.value(), names_of(members));
  for (const auto& [gen, vote] : view_.history)
    text += fmt::format("history {}: {}\n", gen.value(), membership::text(*vote));
  for (const auto& vote : view_.in_progress)
    text += fmt::format("vote in progress: {}\n", membership::text(*vote));
  for (const auto& [source, sequence] : memory_.delivered())
    text += fmt::format("delivered: {}.{}\n", short_name(source), sequence);
  return text + fmt::format("own sequence: {}, undelivered: {}, waiting: {}, unsynced: {}, promises: {}",
                            operations_.last_sequence(), operations_.undelivered(), operations_.waiting(),
                            memory_.unsynced.size(), memory_.lost ? "waiting for a checkpoint" : "readable");
}

} // namespace troupe::brb
