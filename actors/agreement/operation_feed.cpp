// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/operation_feed.hpp"

#include "actors/agreement/replica_memory.hpp"
#include "messages/codec/hex.hpp"
#include "messages/codec/packed.hpp"
#include "messages/codec/peer_id_text.hpp"

#include <fmt/format.h>

#include <charconv>
#include <ranges>

namespace troupe::brb {
namespace {

// A page ends with the slot that exceeds one of these.
constexpr std::size_t feed_operations_max = 512;
constexpr std::size_t feed_bytes_max = 256U << 10U;

/// The text is the start of the group's id, and then `_PEER.SLOTS.OPERATIONS.MARK.START` for each source.
/// No URL, header or shell needs these characters quoted.
class feed_position {
public:
  struct place {
    std::uint64_t slots = 0;      ///< The reader has seen these slots whole.
    std::uint32_t operations = 0; ///< It has seen so many of the next slot.
    std::uint32_t mark = 0;       ///< mark_of() the last slot that it has begun, or 0
    std::uint32_t start = 0;      ///< start_of() that slot if its source has served it, or 0
    std::string source = {};      ///< in base58, which is slow to make
  };

  explicit feed_position(const group_id& group) : group_(to_hex(group).substr(0, 8)) {}

  /// Returns false if the text is no position of this group.
  bool read(std::string_view text) {
    auto parts = text | std::views::split('_');
    if (parts.empty() || std::string_view{parts.front()} != group_)
      return false;
    return std::ranges::all_of(parts | std::views::drop(1),
                               [this](const auto& part) { return read_place(std::string_view{part}); });
  }

  place& of(const peer_id& source) {
    auto& found = places_[source];
    if (found.source.empty())
      found.source = to_base58(source);
    return found;
  }

  std::string text() const {
    auto made = group_;
    for (const auto& [source, one] : places_)
      if (one.slots > 0 || one.operations > 0)
        fmt::format_to(std::back_inserter(made), "_{}.{}.{}.{}.{}", one.source, one.slots, one.operations,
                       one.mark, one.start);
    return made;
  }

private:
  bool read_place(std::string_view text) {
    const auto is_number = [](std::string_view digits, auto& into) {
      const auto* const end = digits.data() + digits.size();
      return std::from_chars(digits.data(), end, into) == std::from_chars_result{end, {}};
    };
    const auto fields = text | std::views::split('.') | std::ranges::to<std::vector<std::string>>();
    if (fields.size() != 5)
      return false;
    const auto source = parse_peer_id(fields[0]);
    return source && places_.size() < delivered_max && !places_.contains(*source) &&
           is_number(fields[1], of(*source).slots) && is_number(fields[2], of(*source).operations) &&
           is_number(fields[3], of(*source).mark) && is_number(fields[4], of(*source).start);
  }

  std::string group_;
  std::map<peer_id, place> places_;
};

/// The first certificate from this slot on that the node has. Null if it has none.
certificate_ptr next_certificate(const replica_memory& memory, const peer_id& source,
                                 std::uint64_t sequence) {
  const auto& known = memory.of(source);
  if (sequence <= known.forgotten)
    if (auto kept = memory.history.first_from(source, sequence);
        kept && kept->header.sequence <= known.forgotten)
      return kept;
  return known.certificate_of(std::max(sequence, known.forgotten + 1));
}

/// A short digest of what the slot holds. 0 without a certificate.
std::uint32_t mark_of(const certificate* slot) {
  return slot == nullptr ? 0 : unpacker{byte_view{slot->header.payload_digest}.first(4)}.u32();
}

/// Tells in which start this node has issued that slot of its own. 0 if the node has noted no start.
std::uint32_t start_of(const replica_memory& memory, std::uint64_t sequence) {
  const auto later = memory.starts.upper_bound(sequence);
  return later == memory.starts.begin() ? 0 : static_cast<std::uint32_t>(std::prev(later)->second);
}

/// Whether the reader has seen other operations than this node has. A group of one member uses its slots
/// again after a restore, and the reader would skip them.
bool is_of_other_history(feed_position& now, const replica_memory& memory, const peer_id& self) {
  const auto last_begun = [&](const peer_id& source) {
    return now.of(source).slots + (now.of(source).operations > 0 ? 1 : 0);
  };
  if (!self.empty() && last_begun(self) > memory.of(self).last_locked())
    return true;
  if (!self.empty() && now.of(self).start != 0 && now.of(self).start != start_of(memory, last_begun(self)))
    return true;
  return std::ranges::any_of(memory.sources | std::views::keys, [&](const peer_id& source) {
    const auto known =
      now.of(source).mark == 0 ? nullptr : next_certificate(memory, source, last_begun(source));
    return known && known->header.sequence == last_begun(source) &&
           mark_of(known.get()) != now.of(source).mark;
  });
}

void add_slot(operation_page& to, feed_position& now, const certificate& slot, const data_type& type) {
  const auto& header = slot.header;
  auto& place = now.of(header.source);
  const auto first = place.operations;
  place.mark = mark_of(&slot);
  const auto all = decode_batch(slot.payload, header.operations).value_or(std::vector<byte_view>{});
  for (auto index = first; index < all.size(); ++index) {
    const bool is_last = index + 1 == all.size();
    place.slots = header.sequence - (is_last ? 0 : 1);
    place.operations = is_last ? 0 : index + 1;
    to.operations.push_back({header.source, header.sequence, index, type.command_of(all[index]), now.text()});
  }
  place.slots = header.sequence;
  place.operations = 0;
}

/// Adds what is missing right after the position. A later gap ends the page, and begins the next one.
void add_missed(operation_page& to, feed_position& now, const replica_memory& memory) {
  for (const auto& [source, known] : memory.sources) {
    auto& place = now.of(source);
    if (place.slots >= known.delivered())
      continue;
    const auto next = next_certificate(memory, source, place.slots + 1);
    if (const auto last = next ? next->header.sequence - 1 : known.delivered(); last > place.slots) {
      to.missed.push_back({source, place.slots + 1, last});
      place.slots = last;
      place.mark = place.start = 0;
      place.operations = 0;
    }
  }
}

/// The sources take turns, so that a busy one holds up no other.
void add_operations(operation_page& to, feed_position& now, const replica_memory& memory,
                    const peer_id& self) {
  std::size_t size = 0;
  for (bool has_more = true;
       has_more && to.operations.size() < feed_operations_max && size < feed_bytes_max;) {
    has_more = false;
    for (const auto& [source, known] : memory.sources) {
      const auto read = now.of(source).slots;
      const auto next = read < known.delivered() ? next_certificate(memory, source, read + 1) : nullptr;
      if (!next || next->header.sequence != read + 1)
        continue;
      now.of(source).start = source == self ? start_of(memory, read + 1) : 0;
      add_slot(to, now, *next, *memory.value);
      size += next->payload.size();
      has_more = true;
    }
  }
}

} // namespace

expected<operation_page, brb_errc> operations_after(const replica_memory& memory, std::string_view position,
                                                    const peer_id& self) {
  const auto& group = memory.members.view.group;
  if (!group || memory.lost)
    return unexpected(group ? brb_errc::checkpoint_damaged : brb_errc::no_group);
  feed_position now{*group};
  operation_page page;
  if (position == from_now) {
    for (const auto& [source, last] : memory.delivered()) {
      now.of(source).slots = last;
      now.of(source).mark = mark_of(next_certificate(memory, source, last).get());
      now.of(source).start = source == self ? start_of(memory, last) : 0;
    }
    page.value = memory.value->read();
  } else if (position != from_start && !now.read(position)) {
    return unexpected(brb_errc::bad_position);
  }
  if (is_of_other_history(now, memory, self))
    return unexpected(brb_errc::bad_position);
  add_missed(page, now, memory);
  add_operations(page, now, memory, self);
  page.position = now.text();
  return page;
}

} // namespace troupe::brb
