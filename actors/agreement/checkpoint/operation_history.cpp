// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/checkpoint/operation_history.hpp"

#include "actors/agreement/replica_memory.hpp"
#include "messages/codec/packed.hpp"

#include <fmt/format.h>

namespace troupe::brb {
namespace {

/// A record ends with the certificate that exceeds it.
constexpr std::size_t history_record_bytes = 1U << 20U;
/// The store may merge this write with others, and takes store::record_changes_max at once.
constexpr std::size_t history_write_bytes = 48U << 20U;

bytes key_of_batch(std::uint64_t number) {
  return to_bytes(as_bytes(fmt::format("history/{:016x}", number)));
}

} // namespace

void operation_history::load(store::record_store& from) {
  for (auto next = key_of_batch(0);; next.push_back(0)) {
    const auto page = from.scan(next, key_of_batch(UINT64_MAX), history_record_bytes);
    if (!page || page->empty())
      return;
    for (const auto& stored : *page) {
      byte_view rest{stored.value};
      const auto take = [&rest](std::size_t size) {
        const auto part = rest.first(std::min(size, rest.size()));
        rest = rest.subspan(part.size());
        return part;
      };
      batch read{unpacker{take(8)}.u64(), unpacker{take(8)}.u64(), stored.value.size()};
      while (!rest.empty()) {
        const auto record = decode_promise(take(unpacker{take(4)}.u32()), {});
        if (const auto* const done = record ? std::get_if<delivered_promise>(&*record) : nullptr)
          read.certificates.push_back(done->what);
      }
      if (!read.certificates.empty())
        insert(std::move(read));
    }
    next = page->back().key;
  }
}

std::vector<store::record_change> operation_history::add(const replica_memory& memory,
                                                         const delivered_vector& covered,
                                                         const history_limits& limits, std::uint64_t now_ms) {
  std::deque<certificate_ptr> fresh;
  if (limits.bytes > 0)
    for (const auto& [source, last] : covered)
      for (const auto& one : memory.of(source).certificates)
        if (one->header.sequence > at(last_added_, source) && one->header.sequence <= last)
          fresh.push_back(one);

  std::map<std::uint64_t, std::optional<bytes>> records; // by number
  for (std::size_t written = 0; !fresh.empty();) {
    batch made{last_number_ + 1, now_ms, 0};
    packer content;
    content.u64(made.number).u64(now_ms);
    for (; !fresh.empty() && made.size < history_record_bytes; fresh.pop_front()) {
      const auto record = encode(promise{delivered_promise{fresh.front()}});
      content.u32(static_cast<std::uint32_t>(record.size())).raw(record);
      made.size += record.size();
      made.certificates.push_back(fresh.front());
    }
    if (written += made.size; written <= history_write_bytes)
      records[made.number] = content.take();
    insert(std::move(made));
  }

  const auto oldest_ms = now_ms - std::min(now_ms, static_cast<std::uint64_t>(limits.age.count()));
  for (; !batches_.empty() && (size_ > limits.bytes || batches_.front().added_ms < oldest_ms); drop_oldest())
    records[batches_.front().number] = std::nullopt;

  std::vector<store::record_change> changes;
  changes.reserve(records.size());
  for (auto& [number, content] : records)
    changes.push_back({key_of_batch(number), std::move(content)});
  return changes;
}

certificate_ptr operation_history::first_from(const peer_id& source, std::uint64_t sequence) const {
  const auto found = by_slot_.lower_bound({source, sequence});
  return found != by_slot_.end() && found->first.first == source ? found->second : nullptr;
}

void operation_history::insert(batch what) {
  for (const auto& one : what.certificates) {
    const auto& header = one->header;
    by_slot_[{header.source, header.sequence}] = one;
    last_added_[header.source] = std::max(at(last_added_, header.source), header.sequence);
  }
  last_number_ = what.number;
  size_ += what.size;
  batches_.push_back(std::move(what));
}

void operation_history::drop_oldest() {
  for (const auto& one : batches_.front().certificates)
    by_slot_.erase({one->header.source, one->header.sequence});
  size_ -= batches_.front().size;
  batches_.pop_front();
}

} // namespace troupe::brb
