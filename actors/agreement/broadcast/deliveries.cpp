// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/broadcast/deliveries.hpp"

#include "actors/agreement/broadcast/former_quorum.hpp"
#include "actors/agreement/frame_texts.hpp"

namespace troupe::brb {

void deliveries::on_certificate(const peer_id& from, const certificate_ptr& what) {
  const auto& header = what->header;
  if (!check_group(from, header.group))
    return;
  if (!memory_.is_source(header.source))
    return out_.refuse(from, brb_errc::source_is_not_voting_member);
  auto& open = windows_[header.source];
  const auto done = memory_.of(header.source).delivered();
  if (header.sequence <= done || open.verified.contains(header.sequence) ||
      open.verifying.contains(header.sequence))
    return;
  if (header.sequence > done + window_size) {
    out_.push(behind{from, false});
    return out_.refuse(from, brb_errc::msg_dot_not_next_dot_to_be_delivered);
  }
  const auto* members = view_.members_of(what->gen);
  if (!members)
    return park({from, what});
  auto checks = seals_to_verify(options_.network, *what, *members);
  if (!checks && !view_.was_repaired(what->gen))
    return out_.refuse(from, checks.error());
  verify_signatures({from, what}, std::move(checks));
}

void deliveries::verify_signatures(const received& input, quorum_checks checks) {
  const auto& header = input.what->header;
  auto& open = windows_[header.source];
  auto whole = input.what;
  if (const auto held = locks_.request_for(header.source, header.sequence); held && held->header == header) {
    const auto completed = std::make_shared<certificate>(*input.what);
    completed->payload = held->payload;
    // The certificate is stored and passed on, so its signature on the header should be a verified one.
    const signature_check ours{header.source, header_digest(options_.network, header), held->seal};
    if (checks && completed->header_seal != held->seal &&
        std::ranges::find(*checks, ours.message, &signature_check::message) == checks->end() &&
        locks_.is_verified(header, input.what->gen, ours)) {
      completed->header_seal = held->seal;
      checks = seals_to_verify(options_.network, *completed, *view_.members_of(completed->gen));
    }
    if (checks)
      std::erase_if(*checks, [&](const auto& one) { return locks_.is_verified(header, input.what->gen, one); });
    whole = completed;
  } else if (whole->payload.empty() && input.from == header.source && fragments_.collects(header)) {
    open.without_payload[header.sequence] = input;
    return;
  } else if (whole->payload.empty()) {
    out_.push(behind{input.from});
    return out_.refuse(input.from, brb_errc::payload_missing);
  }
  open.verifying.insert(header.sequence);
  const auto conclude = [this, from = input.from, whole](bool valid) {
    windows_[whole->header.source].verifying.erase(whole->header.sequence);
    if (valid)
      return accept({from, whole});
    out_.refuse(from, false_quorum(view_, whole->gen, from));
    out_.push(behind{}); // the real one may have come meanwhile, and was taken for a repeat
  };
  const auto try_former = [this, from = input.from, whole, conclude](bool valid) {
    valid ? conclude(true)
          : verify_any(out_, former_seals(options_.network, *whole, whole->gen, view_, from), conclude);
  };
  checks ? out_.verify(*checks, try_former) : try_former(false);
}

void deliveries::accept(const received& input) {
  const auto& proof = *input.what;
  const auto& header = proof.header;
  if (header.sequence <= memory_.of(header.source).delivered())
    return;
  log_handling(input.from);
  if (out_.verbose)
    out_.log(info, "[BRB] proof of agreement: {}",
             message_text(proof.gen, header, proof.payload, options_.type));
  if (const auto held = locks_.request_for(header.source, header.sequence); held && held->header != header)
    out_.push(suspected{{held->header, held->seal, header, proof.header_seal}});
  windows_[header.source].verified[header.sequence] = input.what;
  deliver_in_order(header.source);
}

void deliveries::deliver_in_order(const peer_id& source) {
  auto& open = windows_[source];
  const auto& known = memory_.sources[source];
  open.verified.erase(open.verified.begin(), open.verified.upper_bound(known.delivered()));
  while (!paused_ && open.verified.contains(known.delivered() + 1)) {
    if (journal_.is_full() || journal_.is_failing()) {
      paused_ = true;
      journal_.when_synced([this] {
        paused_ = false;
        for (const auto& [waiting, unused] : windows_)
          deliver_in_order(waiting);
      });
      break;
    }
    const auto next = std::move(open.verified.extract(open.verified.begin()).mapped());
    journal_.write(delivered_promise{next});
    memory_.counters.delivered += next->header.operations;
    out_.run_for({{}, out_.current().trace}, [&] { // a crash from here on is not the sender's fault
      ledger_.apply(*next);
      out_.push(delivered{next});
    });
  }
  open.without_payload.erase(open.without_payload.begin(),
                             open.without_payload.upper_bound(known.delivered()));
  while (!open.backlog.empty() &&
         open.backlog.front().what->header.sequence <= known.delivered() + window_size) {
    const auto next = std::move(open.backlog.front());
    open.backlog.pop_front();
    on_certificate(next.from, next.what);
  }
  // There is a gap before the rest of the page, so it is of no use.
  if (open.verifying.empty() && open.verified.empty() && open.parked.empty())
    open.backlog.clear();
}

void deliveries::on_page(const peer_id& from, const std::vector<certificate_ptr>& certificates) {
  std::map<peer_id, fifo<received>> by_source;
  for (const auto& one : certificates)
    if (memory_.is_source(one->header.source))
      by_source[one->header.source].push_back({from, one});
  // Replaces the rest of an older page, which may begin after a gap that only this page fills.
  for (auto& [source, backlog] : by_source) {
    windows_[source].backlog = std::move(backlog);
    deliver_in_order(source);
  }
}

void deliveries::on_payload(const peer_id& source) {
  if (const auto open = windows_.find(source); open != windows_.end())
    for (const auto& [sequence, waiting] : std::exchange(open->second.without_payload, {}))
      on_certificate(waiting.from, waiting.what);
}

// When all places are taken, the peer that holds most of them gives one up. So no peer can keep them all.
void deliveries::park(const received& input) {
  auto& parked = windows_[input.what->header.source].parked;
  std::erase_if(parked, [&](const received& one) {
    return one.from == input.from && one.what->header.sequence == input.what->header.sequence;
  });
  if (parked.size() >= parked_max) {
    const auto places_of = [&](const received& one) {
      return std::ranges::count(parked, one.from, &received::from);
    };
    const auto greediest = std::ranges::max_element(parked, {}, places_of);
    if (places_of(input) + 1 >= places_of(*greediest))
      return out_.refuse(input.from, brb_errc::invalid_generation);
    parked.erase(greediest);
  }
  parked.push_back(input);
  out_.push(behind{input.from});
}

void deliveries::on_progress(const peer_id& source) {
  auto& parked = windows_[source].parked;
  for (const auto& one : std::exchange(parked, {}))
    view_.members_of(one.what->gen) ? on_certificate(one.from, one.what) : parked.push_back(one);
  deliver_in_order(source);
}

} // namespace troupe::brb
