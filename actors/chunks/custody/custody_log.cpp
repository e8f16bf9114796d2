// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/custody/custody_log.hpp"

#include "messages/codec/packed.hpp"

#include <algorithm>

namespace troupe::chunks::custody {
namespace {

std::uint64_t expiry_ms(std::uint64_t until) {
  return (until + clock_allowance) * 1'000;
}

std::uint32_t print_of(const digest& address) {
  return unpacker{byte_view{address}.last(4)}.u32();
}

/// The record of a run has its end time, and then its addresses.
std::vector<digest> addresses_in(const store::part_record& record) {
  unpacker fields{record.about};
  fields.u64();
  std::vector<digest> addresses(record.about.size() / sizeof(digest));
  for (auto& address : addresses)
    std::ranges::copy(fields.raw(address.size()), address.begin());
  return addresses;
}

} // namespace

/// Reads leaves from the disk. After an error they are false, so results must go through checked().
class custody_log::reader {
public:
  explicit reader(const custody_log& log) : log_(log) {}

  const std::vector<digest>& addresses(const run& of) {
    auto& known = runs_[of.first];
    if (!known.empty())
      return known;
    if (const auto record = log_.values_.part(log_.id_of(log_kind), of.first); record && *record)
      known = addresses_in(**record);
    else
      status_ = unexpected(record ? store::store_errc::record_damaged : record.error());
    known.resize(of.prints.size());
    return known;
  }
  digest operator()(std::uint64_t index) {
    const auto& in = *std::prev(std::ranges::upper_bound(log_.runs_, index, {}, &run::first));
    return leaf_of(addresses(in)[index - in.first], in.until);
  }
  template <class T>
  store_result<T> checked(T result) const {
    return status_.map([&] { return std::move(result); });
  }

private:
  const custody_log& log_;
  std::map<std::uint32_t, std::vector<digest>> runs_;
  store_result<> status_;
};

digest custody_log::id_of(collection_kind kind, std::uint32_t first) const {
  digest id{};
  std::ranges::copy(packer{}.u8(kind).u8(name_.bin).u64(name_.id).u32(first).take(), id.begin());
  return id;
}

void custody_log::remember(std::span<const digest> addresses, std::uint64_t until, bool is_held) {
  auto& added = runs_.emplace_back(run{static_cast<std::uint32_t>(tree_.size()), until, is_held});
  added.prints.reserve(addresses.size());
  for (const auto& address : addresses) {
    tree_.append(leaf_of(address, until));
    added.prints.push_back(print_of(address));
  }
  std::ranges::sort(added.prints);
  held_ += is_held ? addresses.size() : 0;
  until_ = std::max(until_, until);
}

store_result<> custody_log::load() {
  for (std::uint32_t first = 0;; first = runs_.back().end()) {
    const auto record = values_.part(id_of(log_kind), first);
    if (!record)
      return unexpected(record.error());
    if (!*record || (*record)->about.size() < sizeof(digest))
      break;
    const auto hold = values_.find(id_of(hold_kind, first));
    const auto saved = values_.find(id_of(receipt_kind, first));
    if (!hold || !saved)
      return unexpected(hold ? saved.error() : hold.error());
    remember(addresses_in(**record), unpacker{(*record)->about}.u64(), hold->has_value());
    if (const auto receipt = *saved ? unpack<takeover>((*saved)->content) : std::nullopt)
      receipts_.emplace(first, *receipt);
  }
  std::erase_if(receipts_, [&](const auto& entry) { return entry.second.state.size > tree_.size(); });
  return {};
}

store_result<> custody_log::append(std::span<const digest> addresses, std::uint64_t until) {
  const auto first = static_cast<std::uint32_t>(tree_.size());
  const auto hold = id_of(hold_kind, first);
  std::vector<store::value_store::value> chunks;
  packer record;
  record.u64(until);
  for (const auto& address : addresses) {
    chunks.push_back({address, {}});
    record.raw(address);
  }
  auto done =
    values_.put(hold, 0, {}, chunks).and_then([&] { return values_.declare({hold, expiry_ms(until), {}}); });
  if (done && (runs_.empty() || until > until_))
    done = values_.declare(
      {id_of(log_kind), expiry_ms(until), packer{}.raw(name_.insurers).id(name_.owner).take()});
  done = done.and_then([&] { return values_.put(id_of(log_kind), first, record.take(), {}); });
  done ? remember(addresses, until, true) : values_.discard(hold);
  return done;
}

store_result<std::optional<offer>> custody_log::next_offer(std::uint64_t now) {
  while (next_ < runs_.size() && (!runs_[next_].is_held || runs_[next_].until <= now))
    ++next_;
  if (next_ == runs_.size())
    return std::nullopt;
  const auto& offered = runs_[next_];
  reader leaves{*this};
  const auto before = tree_.frontier(offered.first, std::ref(leaves));
  const log_state after{offered.end(), tree_.frontier(offered.end(), std::ref(leaves)).root()};
  return leaves.checked(std::optional{offer{
    {name_, {offered.first, before.root()}, after}, before.peaks, offered.until, leaves.addresses(offered)}});
}

store_result<bool> custody_log::save(const takeover& receipt) {
  const auto size = receipt.state.size;
  if (next_ == runs_.size() || receipt.first > runs_[next_].first || size < runs_[next_].end() ||
      size > tree_.size())
    return false;
  reader leaves{*this};
  if (const auto fits = leaves.checked(tree_.frontier(size, std::ref(leaves)).root() == receipt.state.root);
      !fits || !*fits)
    return fits;
  auto first = runs_[next_].first;
  if (const auto later = receipts_.upper_bound(first); later != receipts_.begin()) {
    const auto& [from, earlier] = *std::prev(later);
    if (earlier.taker == receipt.taker && earlier.first == receipt.first)
      first = from;
    if (from == first && earlier.state.size > size) // it covers more
      return true;
  }
  return values_.declare({id_of(receipt_kind, first), expiry_ms(until_), pack(receipt)}).map([&] {
    receipts_[first] = receipt;
    return true;
  });
}

store_result<> custody_log::release() {
  auto& taken = runs_.at(next_);
  return values_.remove(id_of(hold_kind, taken.first)).map([&] {
    held_ -= std::exchange(taken.is_held, false) ? taken.prints.size() : 0;
  });
}

store_result<std::optional<pointer>> custody_log::point(const digest& address, std::uint64_t until) {
  reader leaves{*this};
  const auto print = print_of(address);
  for (const auto& in : runs_) {
    if (in.until < until || !std::ranges::binary_search(in.prints, print))
      continue;
    const auto& addresses = leaves.addresses(in);
    const auto index =
      in.first + static_cast<std::uint32_t>(std::ranges::find(addresses, address) - addresses.begin());
    const auto covering =
      std::find_if(std::make_reverse_iterator(receipts_.upper_bound(index)), receipts_.rend(),
                   [&](const auto& entry) { return index < entry.second.state.size; });
    if (index == in.end() || covering == receipts_.rend())
      continue;
    const auto& receipt = covering->second;
    return leaves.checked(std::optional{
      pointer{in.until, index, tree_.path(index, receipt.state.size, std::ref(leaves)), receipt}});
  }
  return leaves.checked(std::optional<pointer>{});
}

std::uint64_t custody_log::latest_expired(std::uint64_t wall_ms) const {
  std::uint64_t latest = 0;
  for (const auto& each : runs_)
    if (expiry_ms(each.until) <= wall_ms)
      latest = std::max(latest, each.until);
  return latest;
}

bool custody_log::expire(std::uint64_t wall_ms) {
  for (auto& each : runs_)
    if (expiry_ms(each.until) <= wall_ms && std::exchange(each.is_held, false))
      held_ -= each.prints.size();
  return expiry_ms(until_) <= wall_ms;
}

} // namespace troupe::chunks::custody
