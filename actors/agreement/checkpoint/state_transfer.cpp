// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/checkpoint/state_transfer.hpp"

#include "actors/agreement/broadcast/former_quorum.hpp"

namespace troupe::brb {

state_transfer::state_transfer(const replica_part& shared)
  : replica_part(shared), timeout_(out_, [this] { request_part(); }),
    warning_(out_, [this] { warn_if_lost(); }), release_(out_, [this] { served_.clear(); }),
    serve_(out_, [this] {
      for (const auto& [member, wanted] : std::exchange(requests_, {}))
        send_part(member, wanted);
    }) {
  warn_if_lost();
}

void state_transfer::warn_if_lost() {
  if (!memory_.lost)
    return;
  std::uint64_t slots = 0;
  for (const auto& [source, sequence] : memory_.lost->covered)
    slots += sequence;
  out_.log(
    warn,
    "[BRB] {}: this node promises and serves nothing until a member of its group has given it one that "
    "covers the same {} slots (connect it to the others)",
    memory_.lost->why, slots);
  warning_.start(lost_warnings_apart);
}

void state_transfer::on_request(const peer_id& from, const state_request& what) {
  if (!may_ask(from))
    return out_.refuse(from, brb_errc::not_invited);
  requests_[from] = what;
  if (!serve_.running())
    serve_.start(parts_apart);
}

void state_transfer::send_part(const peer_id& member, const state_request& what) {
  const auto is_wanted = [&](const stable_checkpoint& one) {
    return one.proof && what.checkpoint == checkpoint_digest(options_.network, one.proof->what);
  };
  const auto served = is_wanted(memory_.checkpoint) ? memory_.checkpoint : served_[member];
  if (view_.is_member(member) || options_.readers.contains(member))
    served_[member] = served;
  release_.start(part_tries_max * part_timeout);
  if (!is_wanted(served) || readable_until(member) < served.proof->what.gen ||
      what.offset >= served.state->size())
    return; // an older checkpoint; the peer's next page offers the present one
  const auto rest = byte_view{*served.state}.subspan(what.offset);
  out_.send(member, state_page{what.checkpoint, what.offset,
                               to_bytes(rest.first(std::min(rest.size(), state_part_max)))});
}

bool state_transfer::is_useful(const checkpoint& offered) const {
  const auto& slots = offered.what.delivered;
  return memory_.lost ? covers(slots, memory_.lost->covered)
                      : covers(slots, memory_.checkpoint.delivered()) && !memory_.has_delivered(slots);
}

void state_transfer::on_offer(const peer_id& from, const checkpoint_ptr& what) {
  const auto* members = view_.members_of(what->what.gen);
  if (busy_ || !is_useful(*what) || !check_group(from, what->what.group) || !members)
    return;
  auto lists = possible_seals(options_.network, *what, view_, from);
  if (lists.empty())
    return out_.refuse(from, seals_to_verify(options_.network, *what, *members).error());
  busy_ = true;
  verify_any(out_, std::move(lists), [=, this](bool valid) {
    busy_ = valid;
    if (!valid)
      return out_.refuse(from, false_quorum(view_, what->what.gen, from));
    download_ = {from, what, checkpoint_digest(options_.network, what->what)};
    request_part();
  });
}

void state_transfer::request_part() {
  if (!is_useful(*download_->proof))
    return give_up("this node has caught up meanwhile");
  if (download_->state.size() == download_->proof->what.state_size)
    return finish();
  if (download_->tries++ == part_tries_max) {
    out_.push(behind{}); // asks all peers for new offers
    return give_up("the member that offered it does not answer");
  }
  out_.send(download_->from, state_request{download_->id, download_->state.size()});
  timeout_.start(part_timeout);
}

void state_transfer::on_part(const peer_id& from, const state_page& what) {
  if (!download_ || from != download_->from || what.checkpoint != download_->id ||
      what.offset != download_->state.size())
    return;
  if (what.offset + what.part.size() > download_->proof->what.state_size) {
    out_.refuse(from, brb_errc::malformed);
    return give_up("it is longer than the checkpoint says");
  }
  download_->state.insert(download_->state.end(), what.part.begin(), what.part.end());
  download_->tries = 0;
  request_part();
}

void state_transfer::finish() {
  if (sha256(download_->state) != download_->proof->what.state) {
    out_.refuse(download_->from, brb_errc::malformed);
    return give_up("its bytes are not those that were signed");
  }
  if (!options_.type.first_value()->load(download_->state))
    return give_up("this node's data type cannot read it");
  auto done = *std::exchange(download_, std::nullopt);
  timeout_.stop();
  const auto state = std::make_shared<const bytes>(std::move(done.state));
  keep_history(done.proof->what.delivered);
  journal_.save({done.proof, state}, [this, size = state->size()](bool stored) {
    busy_ = false;
    if (stored)
      out_.log(info, "[BRB] caught up by a checkpoint of {} bytes", size);
    else
      out_.log(error, "[BRB] the fetched state could not be stored");
  });
}

void state_transfer::give_up(std::string_view why) {
  out_.log(warn, "[BRB] fetching the state of {} was given up: {}", short_name(download_->from), why);
  download_.reset();
  timeout_.stop();
  busy_ = false;
}

} // namespace troupe::brb
