// SPDX-License-Identifier: BSD-3-Clause
// The class file_joiner of file_tree.hpp.
#include "messages/codec/chunks_codec.hpp"
#include "messages/coding/file_tree.hpp"

#include <algorithm>

namespace troupe::chunks {

file_joiner::file_joiner(const digest& root, std::uint64_t first, std::uint64_t end)
  : first_(first), end_(end) {
  constexpr auto unknown = ~std::uint64_t{0}; // until the root has come
  parts_.emplace(0, part{root, {unknown}});
}

// ---- requests

void file_joiner::request(const digest& address) {
  if (open_.emplace(address, !shape_).second) // the root is late at the first look
    due_.push_back(address);
}

void file_joiner::request(std::uint64_t offset, part& needed) {
  if (std::exchange(needed.requested, true))
    return;
  request(needed.address);
  awaited_.emplace(needed.address, offset);
}

std::vector<digest> file_joiner::next(std::size_t ahead) {
  const auto has_room = [&] { return awaited_.size() + ready_ < ahead; };
  // What is below an intermediate chunk is only known when it has come. So it is requested twice as early,
  // but not much earlier, as the addresses in it take memory.
  for (auto& [offset, needed] : parts_) {
    if (!has_room() || (offset - parts_.begin()->first) / chunk_size / 2 >= ahead)
      break;
    if (!needed.shape.is_data())
      request(offset, needed);
  }
  // Data behind an intermediate chunk has to wait. It would take the room of what is needed earlier.
  for (auto& [offset, needed] : parts_) {
    if (!has_room() || !needed.shape.is_data())
      break;
    request(offset, needed);
  }
  return std::exchange(due_, {});
}

std::vector<digest> file_joiner::take_unneeded() {
  std::erase_if(spare_, [&](const digest& address) {
    const auto needs_it = [&](const auto& repair) {
      return std::ranges::count(repair->chunks.addresses(), address) > 0;
    };
    return !open_.contains(address) || awaited_.contains(address) || std::ranges::any_of(repairs_, needs_it);
  });
  for (const auto& address : spare_)
    open_.erase(address);
  return std::exchange(spare_, {});
}

// ---- chunks that do not come

/// Requests the copies of the root, or the rest of the group.
void file_joiner::replace(const part& missing) {
  if (!shape_ && copies_.empty())
    for (const auto& copy : copies_ = addresses_of_copies(missing.address))
      request(copy);
  if (!missing.siblings || std::ranges::count(repairs_, missing.siblings) > 0)
    return;
  const auto& [chunks, offset] = *repairs_.emplace_back(missing.siblings);
  for (std::size_t i = 0; i < chunks.addresses().size(); ++i) {
    const auto sibling = parts_.find(offset + i * chunks.shape().child_size());
    if (sibling != parts_.end() && sibling->second.siblings == missing.siblings)
      request(sibling->first, sibling->second);
    else if (chunks.awaits(i))
      request(chunks.addresses()[i]);
  }
}

void file_joiner::note_delay() {
  std::vector<std::uint64_t> late;
  for (const auto& [address, offset] : awaited_)
    if (const auto open = open_.find(address); open != open_.end() && open->second)
      late.push_back(offset);
  for (const auto offset : late)
    replace(parts_.at(offset));
  for (auto& [address, is_seen] : open_)
    is_seen = true;
}

std::optional<std::uint64_t> file_joiner::lose(const digest& address) {
  if (!open_.contains(address))
    return std::nullopt;
  for (auto at = awaited_.lower_bound(address); at != awaited_.end() && at->first == address; ++at) {
    const auto& missing = parts_.at(at->second);
    if (shape_ && !missing.siblings)
      return std::max(first_, at->second);
    replace(missing);
  }
  open_.erase(address); // only now, so that it is not requested again
  if (!shape_ && open_.empty())
    return first_;
  for (const auto& repair : repairs_)
    repair->chunks.add(address, {});
  return first_unreadable();
}

/// A group that has lost too much is no error as long as the needed chunks themselves may come.
std::optional<std::uint64_t> file_joiner::first_unreadable() const {
  if (std::ranges::none_of(repairs_, [](const auto& repair) { return repair->chunks.is_hopeless(); }))
    return std::nullopt;
  for (const auto& [offset, needed] : parts_)
    if (needed.siblings && needed.siblings->chunks.is_hopeless() && needed.requested &&
        !open_.contains(needed.address))
      return std::max(first_, offset);
  return std::nullopt;
}

/// Ends the repairs that have enough chunks, or that no part waits for.
expected<void, tree_errc> file_joiner::restore() {
  for (std::size_t i = 0; i < repairs_.size();) {
    const bool is_needed = repairs_[i].use_count() > 1;
    if (is_needed && !repairs_[i]->chunks.can_restore()) {
      ++i;
      continue;
    }
    const auto repair = repairs_[i];
    std::erase(repairs_, repair);
    auto& chunks = repair->chunks;
    std::ranges::copy(chunks.addresses(), std::back_inserter(spare_));
    if (is_needed && !chunks.restore_children())
      return unexpected{tree_errc::false_parity};
    for (std::size_t child = 0; is_needed && child < chunks.shape().children(); ++child)
      if (const auto placed = place(chunks.addresses()[child], chunks.chunk_at(child)); !placed)
        return placed;
    i = 0; // other groups can have the same chunks
  }
  return {};
}

// ---- chunks that come

expected<void, tree_errc> file_joiner::add(const digest& address, byte_view chunk) {
  if (open_.erase(address) == 0)
    return {};
  if (std::ranges::count(copies_, address) > 0)
    return place(digest{parts_.begin()->second.address}, root_in_copy(chunk));
  for (const auto& repair : repairs_)
    repair->chunks.add(address, chunk);
  return place(address, chunk).and_then([&] { return restore(); }).and_then([&] {
    return first_unreadable() ? unexpected{tree_errc::false_parity} : expected<void, tree_errc>{};
  });
}

/// Gives the chunk to the parts that wait for it.
expected<void, tree_errc> file_joiner::place(const digest& address, byte_view chunk) {
  const auto [begin, end] = awaited_.equal_range(address);
  if (begin == end)
    return {};
  const auto shape = checked_shape(chunk);
  if (!shape)
    return unexpected{tree_errc::wrong_size};
  if (!shape_) {
    shape_ = parts_.begin()->second.shape = *shape;
    spare_ = std::exchange(copies_, {});
    spare_.push_back(address);
  }
  if (first_ > shape_->size)
    return unexpected{tree_errc::beyond_end};
  if (std::any_of(begin, end, [&](const auto& waiting) { return parts_.at(waiting.second).shape != *shape; }))
    return unexpected{tree_errc::wrong_span};
  for (auto waiting = begin; waiting != end; waiting = awaited_.erase(waiting))
    fill(waiting->second, chunk);
  return {};
}

void file_joiner::fill(std::uint64_t offset, byte_view chunk) {
  const auto at = parts_.find(offset);
  const auto shape = at->second.shape;
  if (const auto siblings = std::exchange(at->second.siblings, nullptr))
    siblings->chunks.add(at->second.address, chunk);
  if (shape.is_data() && first_ < offset + shape.size) {
    at->second.content = to_bytes(chunk.subspan(span_size + (first_ > offset ? first_ - offset : 0)));
    ++ready_;
    return;
  }
  parts_.erase(at);
  if (shape.is_data()) // there is nothing to read
    return;
  const auto below = std::make_shared<group>(group{{shape, chunk}, offset});
  for (std::size_t i = 0; i < shape.children(); ++i) {
    const auto child = shape.child(i);
    if (const auto from = offset + i * shape.child_size(); from + child.size > first_ && from < end_)
      parts_.emplace(from, part{below->chunks.addresses()[i], child, shape.parity > 0 ? below : nullptr});
  }
}

bytes file_joiner::take() {
  bytes content;
  for (; !parts_.empty(); --ready_) {
    const auto& next = parts_.begin()->second.content;
    if (!next)
      break;
    content.insert(content.end(), next->begin(), next->end());
    parts_.erase(parts_.begin());
  }
  return content;
}

} // namespace troupe::chunks
