// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/store/chunk_intake.hpp"

#include "actors/overlay/address.hpp"
#include "messages/codec/chunks_codec.hpp"

namespace troupe::chunks {
namespace {

const digest& claim_at(std::span<const digest> claims, std::size_t place) {
  return claims.empty() ? no_claim : claims[place];
}

} // namespace

/// Only for a chunk that is stored.
store_result<bool> chunk_intake::needs_listing(const digest& address, const digest& claim) {
  if (of_.groups.has_ended(claim))
    return false;
  return index_.lists(claim, std::min(overlay::proximity(self_, address), bin_count - 1), address)
    .map(std::logical_not{});
}

store_result<> chunk_intake::add_all(by_claim&& chunks) {
  for (auto& [claim, some] : std::move(chunks))
    if (const auto done = add_(std::move(some), claim); !done)
      return done;
  return {};
}

store_result<std::vector<bool>> chunk_intake::consider(std::span<const digest> offered,
                                                       std::span<const digest> claims,
                                                       std::vector<bool> missing) {
  by_claim here;
  for (std::size_t i = 0; i < offered.size(); ++i) {
    const auto& claim = claim_at(claims, i);
    const auto is_new = missing[i] ? false : needs_listing(offered[i], claim);
    if (!is_new)
      return unexpected(is_new.error());
    if (*is_new)
      here[claim].push_back({offered[i], {}});
    missing[i] = missing[i] && !of_.groups.has_ended(claim);
  }
  // The lists come first, as making room could otherwise delete these chunks.
  return (here.empty() ? store_result<>{} : of_.space.check_lists())
    .and_then([&] { return add_all(std::move(here)); })
    .and_then([&] { return make_room_before(offered, missing); })
    .map([&] { return std::move(missing); });
}

store_result<> chunk_intake::make_room_before(std::span<const digest> offered,
                                              const std::vector<bool>& wanted) {
  for (std::size_t i = 0; i < offered.size(); ++i)
    if (wanted[i] && !of_.groups.by_claim().contains(offered[i]))
      return of_.space.make_room_for_peer(chunk_data_max);
  return {};
}

std::uint64_t chunk_intake::room_for(std::span<const value> chunks) const {
  std::uint64_t size = 0;
  for (const auto& [address, data] : chunks)
    size += data.size() == ending_size && of_.groups.by_claim().contains(address) ? 0 : data.size();
  return size;
}

store_result<> chunk_intake::put(std::span<const value> chunks, std::span<const digest> claims) {
  by_claim here;
  by_claim endings;
  by_claim missing;
  std::uint64_t size = 0;
  for (std::size_t i = 0; i < chunks.size(); ++i) {
    const auto& chunk = chunks[i];
    const auto& claim = claim_at(claims, i);
    const auto is_stored = of_.filter.may_have(chunk.key) ? of_.values.has(chunk.key) : false;
    const auto is_new = is_stored.and_then([&](bool is_here) {
      return is_here ? needs_listing(chunk.key, claim) : claim == cache_claim || !of_.groups.has_ended(claim);
    });
    if (!is_new)
      return unexpected(is_new.error());
    if (!*is_new)
      continue;
    const auto needed = *is_stored ? 0 : room_for({&chunk, 1});
    (*is_stored ? here : needed == 0 ? endings : missing)[claim].push_back(chunk);
    size += needed;
  }
  return add_all(std::move(here))
    .and_then([&] { return add_all(std::move(endings)); })
    .and_then([&] { return size > 0 ? of_.space.make_room_for_peer(size) : store_result<>{}; })
    .and_then([&] { return add_all(std::move(missing)); });
}

} // namespace troupe::chunks
