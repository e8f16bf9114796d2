// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/store/own_claims.hpp"

#include "messages/codec/packed.hpp"

#include <ranges>

namespace troupe::chunks {

void own_claims::load(const std::vector<store::value_store::collection_entry>& collections) {
  for (const auto& [id, expires, content] : collections) {
    if (id[0] != own_claim_kind)
      continue;
    unpacker fields{content};
    digest secret{};
    digest file{};
    for (auto* const field : {&secret, &file})
      std::ranges::copy(fields.raw(field->size()), field->begin());
    if (file == digest{})
      ended_[claim_of(secret)] = secret;
    else
      live_[file].secrets.push_back(secret);
  }
  for (const auto& [claim, claimed] : groups_.by_claim())
    note_ending(claim);
}

bool own_claims::has_lapsed(const digest& file) const {
  const auto known = groups_.by_file().find(file);
  return known != groups_.by_file().end() && std::ranges::any_of(known->second, [this](const auto& at) {
           return groups_.has_ended(groups_.all().at(at).claim);
         });
}

void own_claims::note_ending(const digest& claim) {
  const auto known = groups_.by_claim().find(claim);
  if (known == groups_.by_claim().end() || !known->second.has_ended)
    return;
  for (const auto& at : known->second.places)
    if (const auto& group = groups_.all().at(at); group.use != group_table::role::held && has(group.file))
      lapsed_.insert(group.file);
}

void own_claims::renew_lapsed() {
  std::erase_if(lapsed_, [this](const digest& file) { return !has(file) || reclaim(file); });
}

store_result<> own_claims::save(const digest& secret, const digest& file) {
  return values_.declare(
    {id_about(claim_of(secret), own_claim_kind), 0, packer{}.raw(secret).raw(file).take()});
}

store_result<> own_claims::save_ending(const digest& secret) {
  return save(secret, {}).and_then([&] { return store_ending_({claim_of(secret), ending_of(secret)}); });
}

// A secret from an earlier run is not used again: the store may be a backup from before that claim's end.
store_result<digest> own_claims::renew(const digest& file) {
  if (const auto known = live_.find(file); known != live_.end() && known->second.is_fresh)
    return claim_of(known->second.secrets.back());
  // Peers keep such a file for good, and may count on these groups for it.
  if (!secrets_ || groups_.has_unclaimed(file))
    return no_claim;
  const auto secret = secrets_();
  return save(secret, file).map([&] {
    live_[file].secrets.push_back(secret);
    live_[file].is_fresh = true;
    return claim_of(secret);
  });
}

store_result<> own_claims::reclaim(const digest& file) {
  const auto known = groups_.by_file().find(file);
  const auto claim = known == groups_.by_file().end() ? no_claim : renew(file);
  if (!claim || *claim == no_claim)
    return claim.map([](const digest&) {});
  for (const auto& at : std::set{known->second}) {
    const auto& group = groups_.all().at(at);
    if (group.claim == *claim || groups_.is_unlisted(at))
      continue;
    const auto done =
      ledger_.take_numbers(at.first, group.last - at.second + 1).and_then([&](std::uint64_t first) {
        return groups_.renumber(at, first, *claim);
      });
    if (!done)
      return done;
  }
  return {};
}

digest own_claims::find(const digest& file) const {
  return has(file) ? claim_of(live_.at(file).secrets.back()) : no_claim;
}

void own_claims::end(const digest& file) {
  const auto gone = live_.extract(file);
  if (!gone)
    return;
  for (const auto& secret : gone.mapped().secrets) {
    ended_[claim_of(secret)] = secret;
    static_cast<void>(save_ending(secret));
  }
}

store_result<> own_claims::forget(const digest& file) {
  if (!has(file))
    return {};
  for (const auto& secret : live_.at(file).secrets)
    if (const auto done = values_.remove(id_about(claim_of(secret), own_claim_kind)); !done)
      return done;
  live_.erase(file);
  return {};
}

store_result<std::vector<digest>> own_claims::announce() {
  std::vector<digest> stored;
  for (const auto& [claim, secret] : ended_ | std::views::take(announced_max)) {
    if (!values_.has(claim).value_or(false))
      if (const auto done = save_ending(secret); !done)
        return unexpected(done.error());
    stored.push_back(claim);
  }
  return stored;
}

store_result<> own_claims::note_told(const digest& claim) {
  return ended_.erase(claim) > 0 ? values_.remove(id_about(claim, own_claim_kind)) : store_result<>{};
}

} // namespace troupe::chunks
