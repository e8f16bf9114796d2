// SPDX-License-Identifier: BSD-3-Clause
#include "actors/blocks/price_limits.hpp"

#include "messages/codec/peer_id_text.hpp"

#include <fmt/format.h>

namespace troupe::blocks {

bool price_limits::allow(const part_source& seller, std::uint32_t number) const {
  return seller.price == 0 || std::ranges::any_of(readers, [&](const limit& reader) {
           return seller.price <= reader.max_price && number >= reader.parts.first &&
                  number - reader.parts.first < reader.parts.count;
         });
}

std::optional<std::uint32_t> price_limits::choose(pending_parts& pending, std::optional<std::uint32_t> first,
                                                  const part_source& seller, const part_sources& all,
                                                  time_point now) const {
  if (seller.price == 0)
    return pending.choose(seller.has, first);
  constexpr std::chrono::milliseconds answers_within{300};
  std::vector<const part_source*> cheaper;
  for (const auto& [peer, other] : all) {
    if (!other.has_answered && seller.got == 0 && now < other.asked_at + answers_within)
      return std::nullopt; // it may be cheaper
    if (other.price < seller.price && other.silences == 0 && !other.denies_credit && other.rests_until <= now)
      cheaper.push_back(&other);
  }
  auto from = pending.size();
  for (const auto& reader : readers)
    if (seller.price <= reader.max_price && reader.parts.count > 0)
      from = std::min(from, reader.parts.first);
  const auto accepts = [&](std::uint32_t number) {
    return allow(seller, number) &&
           std::ranges::none_of(cheaper, [&](const auto* other) { return other->offers(number); });
  };
  return pending.choose(seller.has, first, accepts, from);
}

bool price_limits::take_unasked(const part_source& seller, std::uint32_t number,
                                const part_sources& all) const {
  if (!seller.has_answered) // its price is not known yet
    return std::ranges::all_of(readers, [](const limit& reader) { return reader.max_price == 0; });
  return allow(seller, number) && std::ranges::none_of(all, [&](const auto& other) {
           return other.second.price < seller.price && other.second.offers(number);
         });
}

bool price_limits::others_have(const part_sources& all, const peer_id& but, std::uint32_t number,
                               time_point now) const {
  return std::ranges::any_of(all, [&](const auto& entry) {
    const auto& [peer, other] = entry;
    return peer != but && other.offers(number) && other.rests_until <= now && !other.is_late() &&
           allow(other, number);
  });
}

std::optional<std::string> price_limits::obstacle(std::uint32_t number, const part_sources& all) const {
  const part_sources::value_type* cheapest = nullptr;
  for (const auto& entry : all) {
    const auto& seller = entry.second;
    if (!seller.offers(number))
      continue;
    if (allow(seller, number) && !seller.denies_credit)
      return std::nullopt;
    if (cheapest == nullptr || seller.price < cheapest->second.price)
      cheapest = &entry;
  }
  if (cheapest == nullptr)
    return std::nullopt;
  const auto& [peer, seller] = *cheapest;
  if (!allow(seller, number))
    return fmt::format("the lowest price is {0} for each byte, at {1} (allow it with --max-price {0})",
                       seller.price, short_name(peer));
  return fmt::format(
    "{0} gives this node no more credit (strangers get none unless the seller sets blocks.strangers. "
    "`troupe debts` shows what this node owes, also for this file: voters can run `troupe settle {0}`, "
    "and others need a higher blocks.credit at the seller. After interrupted downloads, wait a minute)",
    short_name(peer));
}

} // namespace troupe::blocks
