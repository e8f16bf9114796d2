// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/store/progress_table.hpp"

#include "messages/codec/packed.hpp"

#include <algorithm>

namespace troupe::chunks {
namespace {

constexpr std::size_t ranges_max = 4'000; // in one progress

digest progress_id(const digest& stream) {
  auto id = sha256(stream);
  id[0] = progress_kind;
  return id;
}

} // namespace

store_result<std::optional<stream_progress>> progress_table::find(const digest& stream) {
  return values_.find(progress_id(stream)).map([](const auto& found) -> std::optional<stream_progress> {
    if (!found)
      return std::nullopt;
    unpacker fields{found->content};
    stream_progress progress;
    progress.losses = fields.u64();
    progress.epoch = fields.u64();
    for (auto left = fields.u16(); left > 0; --left) {
      const auto first = fields.u64();
      progress.done.add({first, fields.u64()});
    }
    return progress;
  });
}

store_result<> progress_table::save(const digest& stream, const stream_progress& progress) {
  const auto id = progress_id(stream);
  saved_at_[id] = ++saves_;
  if (saved_at_.size() > streams_max) {
    const auto oldest =
      std::ranges::min_element(saved_at_, {}, [](const auto& entry) { return entry.second; });
    if (const auto done = values_.remove(oldest->first); !done)
      return done;
    saved_at_.erase(oldest);
  }
  const auto count = std::min(progress.done.ranges().size(), ranges_max);
  packer fields;
  fields.u64(progress.losses).u64(progress.epoch).u16(static_cast<std::uint16_t>(count));
  for (const auto& range : std::span{progress.done.ranges()}.first(count))
    fields.u64(range.first).u64(range.last);
  return values_.declare({id, 0, fields.take()});
}

} // namespace troupe::chunks
