// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/custody/custody_store.hpp"

#include "actors/chunks/custody/judge.hpp"
#include "actors/overlay/address.hpp"
#include "messages/codec/chunks_codec.hpp"
#include "messages/codec/packed.hpp"
#include "messages/coding/chunk_kinds.hpp"

#include <algorithm>

namespace troupe::chunks::custody {
namespace {

using store::store_errc;

digest cheat_id(const peer_id& cheat) {
  auto id = sha256(cheat.multihash());
  id[0] = cheat_kind;
  return id;
}

/// Damage is final. Other errors may pass, and say nothing about what is stored.
bool may_pass(const auto& result) {
  return !result && result.error() != store_errc::record_damaged;
}

} // namespace

store_result<> custody_store::load(const std::vector<store::value_store::collection_entry>& collections,
                                   std::uint64_t random) {
  last_id_ = random;
  for (const auto& [id, expires, content] : collections) {
    unpacker fields{content};
    if (id[0] == horizon_kind)
      horizon_ = fields.u64();
    if (id[0] == cheat_kind)
      state_.cheats.insert(fields.id());
    if (id[0] != log_kind)
      continue;
    log_name name{.bin = id[1], .id = unpacker{byte_view{id}.subspan(2)}.u64()};
    std::ranges::copy(fields.raw(name.insurers.size()), name.insurers.begin());
    name.owner = fields.id();
    last_id_ += name.id; // in case the random number repeats
    if (const auto loaded = logs_.emplace_back(values_, name).load(); !loaded)
      return loaded;
  }
  count();
  return {};
}

void custody_store::count() {
  auto& all = state_.used = {};
  for (const auto& log : logs_) {
    const auto used = log.used();
    all = {all.leaves + used.leaves, all.held + used.held, all.runs + used.runs,
           all.receipts + used.receipts};
  }
}

store_result<> custody_store::expire(std::uint64_t wall_ms) {
  auto horizon = horizon_;
  for (const auto& log : logs_)
    horizon = std::max(horizon, log.latest_expired(wall_ms));
  if (horizon > horizon_)
    if (const auto saved = values_.declare({{horizon_kind}, 0, packer{}.u64(horizon).take()}); !saved)
      return saved;
  horizon_ = horizon;
  for (auto& open : open_)
    if (open.log != nullptr && open.log->expire(wall_ms))
      open = {};
  logs_.remove_if([&](custody_log& log) { return log.expire(wall_ms); });
  count();
  return {};
}

store_result<> custody_store::sync() {
  const auto done = ledger_.sync();
  is_synced_ = done.has_value();
  if (!done)
    open_ = {};
  return done;
}

store_result<bytes> custody_store::read(const digest& address) {
  auto content = values_.read_all({&address, 1}, chunk_data_max);
  if (content || may_pass(content))
    return content;
  return values_.forget(address).and_then([&] { return content; }); // so peers send it again
}

// ---- taking on a duty

store_result<std::vector<digest>> custody_store::lacking(const std::vector<digest>& addresses,
                                                         std::uint64_t total) {
  const auto& used = state_.used;
  if (used.held + total > values_.quota() / 2 / (span_size + chunk_size) ||
      used.leaves + total > values_.quota() / quota_per_leaf || used.runs >= runs_max)
    return unexpected(store_errc::quota_exceeded);
  // Records without data would otherwise use up the reserve of the disk.
  if (values_.room(store::writer::owner) < total * 3 * sizeof(digest))
    return unexpected(store_errc::no_space);
  std::vector<digest> missing;
  for (const auto& address : addresses) {
    const auto is_stored = values_.has(address);
    if (!is_stored)
      return unexpected(is_stored.error());
    if (!*is_stored)
      missing.push_back(address);
  }
  return missing;
}

/// A node must not sign for an old copy that has rotted, as the giver then deletes the good one.
store_result<std::vector<digest>> custody_store::damaged(const std::vector<digest>& addresses) {
  std::vector<digest> missing;
  for (const auto& address : addresses) {
    const auto content = read(address);
    if (may_pass(content))
      return unexpected(content.error());
    if (!content)
      missing.push_back(address);
  }
  return missing;
}

custody_log& custody_store::log_for(const new_leaves& leaves, std::size_t bin, std::size_t count,
                                    std::uint64_t now) {
  auto& open = open_.at(bin);
  if (open.log == nullptr || open.day != now / day_seconds || open.log->name().insurers != leaves.insurers ||
      open.log->used().leaves + count > log_leaves_max) {
    last_id_ = unpacker{sha256(packer{}.u64(last_id_).u64(now).take())}.u64();
    const log_name name{leaves.insurers, leaves.owner, static_cast<std::uint8_t>(bin), last_id_};
    open = {&logs_.emplace_back(values_, name), now / day_seconds};
  }
  return *open.log;
}

store_result<std::vector<digest>> custody_store::insure(const new_leaves& leaves, std::uint64_t now) {
  if (auto missing = lacking(leaves.addresses, leaves.addresses.size()); !missing || !missing->empty())
    return missing;
  if (auto missing = damaged(leaves.addresses); !missing || !missing->empty())
    return missing;
  const auto self = overlay::address_of(leaves.owner).value_or(digest{});
  std::array<std::vector<digest>, bin_count> by_bin;
  for (const auto& address : leaves.addresses)
    by_bin.at(std::min(overlay::proximity(self, address), handed_bins)).push_back(address);
  is_synced_ = false;
  store_result<> appended;
  for (std::size_t bin = 0; bin < bin_count; ++bin)
    for (std::span rest{by_bin.at(bin)}; appended && !rest.empty();) {
      const auto size = std::min(rest.size(), run_leaves_max);
      appended = log_for(leaves, bin, size, now).append(rest.first(size), leaves.until);
      rest = rest.subspan(size);
    }
  count();
  if (!appended)
    open_ = {};
  const auto durable = appended.and_then([&] { return sync(); });
  return durable.map([] { return std::vector<digest>{}; });
}

// ---- passing it on

store_result<> custody_store::add_chunks(offer& to, const std::vector<digest>& wanted) {
  for (const auto& address : wanted) {
    if (std::ranges::find(to.addresses, address) == to.addresses.end())
      continue;
    auto content = read(address);
    if (!content || checked_address(*content) != address) // the taker would refuse it
      return unexpected(content ? store_errc::record_damaged : content.error());
    to.chunks.push_back(*std::move(content));
  }
  return {};
}

store_result<std::optional<offer>> custody_store::next_offer(const offer_request& request,
                                                             std::uint64_t now) {
  for (auto& log : logs_)
    if (request.rewinds && log.name().bin == request.bin)
      log.rewind();
  bool skips = request.skips;
  for (auto& log : logs_)
    for (; log.name().bin == request.bin && log.name().insurers == request.insurers; log.skip()) {
      auto next = log.next_offer(now);
      if (next && !*next)
        break;
      const auto complete = next.and_then([&](auto& leaves) { return add_chunks(*leaves, request.wanted); });
      if (may_pass(complete))
        return unexpected(complete.error());
      if (!next) // the log is damaged
        open_.at(request.bin) = {};
      if (!std::exchange(skips, false) && complete)
        return (is_synced_ ? store_result<>{} : sync()).and_then([&] { return std::move(next); });
    }
  return std::nullopt;
}

store_result<bool> custody_store::accept(const takeover& receipt) {
  const auto log = std::ranges::find(logs_, receipt.log, &custody_log::name);
  if (const auto is_saved = log == logs_.end() ? false : log->save(receipt); !is_saved || !*is_saved)
    return is_saved;
  const auto before = values_.size();
  auto done = sync().and_then([&] { return log->release(); });
  if (done &&
      values_.size() < before) // only the hold has kept them, and peers may have heard that they are here
    done = ledger_.note_loss();
  count();
  return done.map([] { return true; });
}

store_result<testimony> custody_store::testify(const challenge& question) {
  auto content = read(question.address);
  if (may_pass(content))
    return unexpected(content.error());
  testimony answer{digest_of(question), question.until <= horizon_ ? question.until : 0};
  const auto bin = logs_.empty() ? 0 : bin_at(logs_.front().name().owner, question.address);
  for (auto log = logs_.rbegin(); log != logs_.rend() && (!content || question.prefers_pointer); ++log) {
    if (log->name().bin != bin || log->name().insurers != question.insurers)
      continue;
    const auto found = log->point(question.address, question.until);
    if (may_pass(found))
      return unexpected(found.error());
    if (found && *found) {
      answer.next = *found;
      if (!state_.cheats.contains((*found)->receipt.taker)) // otherwise a better one may follow
        break;
    }
  }
  if (content && !answer.next)
    answer.chunk = *std::move(content);
  return answer;
}

// ---- cheats

store_result<> custody_store::note_cheat(const accusation& proven) {
  if (!state_.cheats.insert(proven.cheat).second) // it counts even if the disk fails
    return {};
  const auto proof = proven.proof.size() <= proof_size_max ? byte_view{proven.proof} : byte_view{};
  return values_.declare({cheat_id(proven.cheat), 0, packer{}.id(proven.cheat).text(proof).take()})
    .and_then([&] { return sync(); });
}

store_result<std::vector<accusation>> custody_store::accusations(const std::set<peer_id>& against) {
  std::vector<accusation> all;
  for (auto cheat = against.begin(); cheat != against.end() && all.size() < accusations_max; ++cheat) {
    const auto record = values_.find(cheat_id(*cheat));
    if (!record)
      return unexpected(record.error());
    unpacker fields{*record ? byte_view{(*record)->content} : byte_view{}};
    if (accusation saved{fields.id(), to_bytes(fields.text())}; !saved.proof.empty())
      all.push_back(std::move(saved));
  }
  return all;
}

} // namespace troupe::chunks::custody
