// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/store/bin_ledger.hpp"

#include "messages/codec/packed.hpp"

#include <utility>

namespace troupe::chunks {

constexpr std::uint64_t reserved_ahead = 65'536; // numbers; the disk syncs once for so many chunks of a bin

void bin_ledger::load(byte_view record) {
  unpacker fields{record};
  epoch_ = fields.u64();
  for (auto* numbers : {&reserved_, &losses_})
    std::ranges::generate(*numbers, [&] { return fields.u64(); });
  depth_ = std::min<std::size_t>(fields.u64(), bin_count - 1);
  newest_ = reserved_;
}

store_result<> bin_ledger::save() {
  packer fields;
  fields.u64(epoch_);
  for (const auto* numbers : {&reserved_, &losses_})
    for (const auto number : *numbers)
      fields.u64(number);
  fields.u64(depth_);
  return values_.declare({{state_kind}, 0, fields.take()});
}

store_result<std::uint64_t> bin_ledger::take_numbers(std::size_t bin, std::size_t count) {
  if (const auto before = reserved_[bin]; newest_[bin] + count > before) {
    reserved_[bin] = newest_[bin] + count + reserved_ahead;
    if (const auto done = save().and_then([&] { return sync(); }); !done) {
      reserved_[bin] = before;
      return unexpected(done.error());
    }
  }
  return std::exchange(newest_[bin], newest_[bin] + count) + 1;
}

store_result<> bin_ledger::renew_epoch(std::uint64_t random) {
  epoch_ += random | 1; // differs from the one before
  return note_loss();
}

store_result<> bin_ledger::note_loss(std::bitset<bin_count> bins) {
  const auto loss = latest_loss() + 1;
  for (std::size_t bin = 0; bin < bin_count; ++bin)
    if (bins[bin])
      losses_[bin] = loss;
  return save();
}

store_result<> bin_ledger::set_depth(std::size_t depth) {
  const auto before = std::exchange(depth_, std::min(depth, bin_count - 1));
  return depth_ == before ? store_result<>{} : save();
}

store_result<> bin_ledger::sync(store::sync_scope what) {
  const auto done = values_.sync(what);
  if (!done && done.error() == store::store_errc::record_damaged)
    return note_loss().and_then([&] { return done; });
  return done;
}

} // namespace troupe::chunks
