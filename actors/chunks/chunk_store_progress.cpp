// SPDX-License-Identifier: BSD-3-Clause
// How far a chunk_store's node has got with the streams of its peers.
#include "actors/chunks/chunk_store.hpp"

#include "messages/codec/packed.hpp"

#include <algorithm>

namespace troupe::chunks {
namespace {

constexpr std::size_t streams_max = 4'096;
constexpr std::size_t ranges_max = 4'000; // in one progress

struct saved_progress {
  std::uint64_t since; // chunks that were deleted later may be missing
  chunk_store::progress what;
};

bytes packed_progress(const saved_progress& from) {
  const auto& ranges = from.what.done.ranges();
  const auto count = std::min(ranges.size(), ranges_max);
  packer out;
  out.u64(from.since).u64(from.what.epoch).u16(static_cast<std::uint16_t>(count));
  for (const auto& one : std::span{ranges}.first(count))
    out.u64(one.first).u64(one.last);
  return out.take();
}

saved_progress unpacked_progress(byte_view from) {
  unpacker fields{from};
  saved_progress made{};
  made.since = fields.u64();
  made.what.epoch = fields.u64();
  for (auto left = fields.u16(); left > 0; --left) {
    const auto first = fields.u64();
    made.what.done.add({first, fields.u64()});
  }
  return made;
}

} // namespace

digest chunk_store::progress_id(const digest& of) {
  auto made = sha256(of);
  made[0] = progress_kind;
  return made;
}

expected<std::optional<chunk_store::progress>, store::store_errc>
chunk_store::find_progress(const digest& of) {
  const auto id = progress_id(of);
  const auto found = in_->find(id);
  if (!found)
    return unexpected(found.error());
  if (!*found)
    return std::nullopt;
  auto saved = unpacked_progress((*found)->content);
  if (std::ranges::max(std::span{losses_}.subspan(depth_)) <= saved.since)
    return std::move(saved.what);
  progress_.erase(id);
  return in_->remove(id).map([] { return std::optional<progress>{}; });
}

expected<void, store::store_errc> chunk_store::save_progress(const digest& of, const progress& what) {
  const auto id = progress_id(of);
  const auto found = in_->find(id);
  if (!found)
    return unexpected(found.error());
  saved_progress next{std::ranges::max(losses_), what};
  if (*found)
    if (const auto before = unpacked_progress((*found)->content); before.what.epoch == what.epoch)
      next.since = before.since; // it has chunks of that time
  progress_[id] = ++saves_;
  if (progress_.size() > streams_max) {
    const auto oldest = std::ranges::min_element(progress_, {}, [](const auto& one) { return one.second; });
    if (const auto done = in_->remove(oldest->first); !done)
      return done;
    progress_.erase(oldest);
  }
  return in_->declare({id, 0, packed_progress(next)});
}

} // namespace troupe::chunks
