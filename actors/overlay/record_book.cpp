// SPDX-License-Identifier: BSD-3-Clause
#include "actors/overlay/record_book.hpp"

#include "messages/codec/overlay_codec.hpp"

namespace troupe::overlay {

expected<record_ptr, overlay_errc> open_record(byte_view envelope) {
  return open_record_with(verify_signed_peer_record, envelope);
}

expected<record_ptr, overlay_errc> open_record_with(const record_verifier& verify, byte_view envelope) {
  if (envelope.size() > record_size_max) // peers would refuse it
    return unexpected(overlay_errc::malformed);
  auto record = verify(envelope);
  const auto at = record ? address_of(record->peer) : std::nullopt;
  if (!at)
    return unexpected(overlay_errc::unsigned_record);
  return std::make_shared<const node_record>(
    node_record{record->peer, *at, record->seq, std::move(record->addresses), to_bytes(envelope)});
}

expected<record_book::added, overlay_errc> record_book::add(byte_view envelope) {
  const auto content = sha256(envelope);
  if (const auto same = by_content_.find(content); same != by_content_.end())
    return added{known_.at(same->second), change::none};
  const auto made = open_(envelope);
  if (!made)
    return unexpected(made.error());
  auto& known = known_[(*made)->at];
  if (known && (*made)->number < known->number)
    return unexpected(overlay_errc::stale_record);
  if (known && (*made)->number == known->number)
    return added{known, change::none};
  const auto what = known ? change::newer : change::first;
  if (known)
    by_content_.erase(sha256(known->envelope));
  known = *made;
  by_content_.emplace(content, known->at);
  return added{known, what};
}

void record_book::forget_if(const std::function<bool(const node_record&)>& is_unused) {
  std::erase_if(known_, [&](const auto& one) {
    const bool goes = is_unused(*one.second);
    if (goes)
      by_content_.erase(sha256(one.second->envelope));
    return goes;
  });
}

} // namespace troupe::overlay
