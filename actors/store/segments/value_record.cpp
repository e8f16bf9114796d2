// SPDX-License-Identifier: BSD-3-Clause
#include "actors/store/segments/value_record.hpp"

#include "messages/codec/packed.hpp"
#include "messages/coding/crc32c.hpp"

#include <algorithm>
#include <bit>

namespace troupe::store {
namespace {

enum class record_kind : std::uint8_t { part = 1, collection = 2, removal = 3 };
constexpr std::size_t sum_at = 8;

struct to_description {
  packer out;

  void begin(record_kind kind, const digest& id) {
    out.u8(static_cast<std::uint8_t>(kind));
    out.raw(id);
  }
  void operator()(const part_record& what) {
    begin(record_kind::part, what.collection);
    out.u32(what.number).text(what.about).u32(static_cast<std::uint32_t>(what.entries.size()));
    for (const auto& one : what.entries)
      out.raw(one.key).u32(one.size).u32(one.sum);
  }
  void operator()(const collection_record& what) {
    begin(record_kind::collection, what.id);
    out.u64(what.expires_ms).text(what.content);
  }
  void operator()(const removal_record& what) { begin(record_kind::removal, what.collection); }
};

digest digest_in(unpacker& from) {
  digest made{};
  std::ranges::copy(from.raw(made.size()), made.begin());
  return made;
}

part_record part_in(unpacker& from, const digest& id) {
  part_record made{id, from.u32()};
  made.about = to_bytes(from.text());
  for (auto left = from.u32(); left > 0 && from.good(); --left) {
    const auto key = digest_in(from);
    const auto size = from.u32();
    made.entries.push_back({key, size, from.u32()});
  }
  return made;
}

/// Returns the number of the bit, counted from the start of a message with `size` bytes, whose change alters
/// the CRC-32C by `difference`. No two bits of a message below 256 MiB have the same difference.
std::optional<std::size_t> bit_with(std::uint32_t difference, std::size_t size) {
  constexpr std::uint32_t polynomial = 0x82f63b78;
  auto of_bit = polynomial;
  for (auto bit = 8 * size; bit-- > 0; of_bit = (of_bit >> 1U) ^ ((of_bit & 1U) != 0 ? polynomial : 0))
    if (of_bit == difference)
      return bit;
  return std::nullopt;
}

void flip_bit(bytes& in, std::size_t bit) {
  in[bit / 8] ^= static_cast<std::uint8_t>(1U << (bit % 8));
}

/// Returns the size of the record at the start of `rest`, with its data, if its head and description are
/// valid. The data may reach beyond `rest`.
std::optional<std::size_t> size_of_record(byte_view rest) {
  const auto head = decode_head(rest);
  const auto described = head ? record_head::size + head->description_size : 0;
  if (!head || described > rest.size() || rest[record_head::size] == 0 ||
      rest[record_head::size] > static_cast<std::uint8_t>(record_kind::removal) ||
      !decode_record(rest.first(described)))
    return std::nullopt;
  return described + head->data_size;
}

/// A stored file may itself contain records, for example if it is the backup of a store. Taking those for
/// real ones could remove collections. But real heads interrupt a stored file at least every MiB, so only
/// real records follow each other for longer than that, or end exactly with the segment.
bool begins_real_records(byte_view rest) {
  constexpr std::size_t proof_size = 2U << 20U;
  for (std::size_t at = 0; at < rest.size();) {
    const auto size = size_of_record(rest.subspan(at));
    if (!size || at > proof_size)
      return size.has_value();
    if ((at += *size) == rest.size())
      return true;
  }
  return false;
}

} // namespace

bytes encode_head(const value_record& what, std::uint32_t data_size) {
  to_description writer;
  std::visit(writer, what);
  const auto description = writer.out.take();
  packer head;
  head.u32(static_cast<std::uint32_t>(description.size())).u32(data_size);
  auto made = head.take();
  const auto sum = crc32c(description, crc32c(made));
  head.u32(sum);
  for (const auto& part : {head.take(), description})
    made.insert(made.end(), part.begin(), part.end());
  return made;
}

std::optional<record_head> decode_head(byte_view start) {
  unpacker from{start};
  record_head made;
  made.description_size = from.u32();
  made.data_size = from.u32();
  made.sum = from.u32();
  if (!from.good() || made.description_size == 0 || made.description_size > description_max ||
      made.data_size > record_data_max)
    return std::nullopt;
  return made;
}

std::optional<value_record> decode_record(byte_view start) {
  const auto head = decode_head(start);
  if (!head || start.size() != record_head::size + head->description_size)
    return std::nullopt;
  const auto description = start.subspan(record_head::size);
  if (crc32c(description, crc32c(start.first(sum_at))) != head->sum)
    return std::nullopt;
  unpacker from{description};
  const auto kind = static_cast<record_kind>(from.u8());
  const auto id = digest_in(from);
  value_record made;
  if (kind == record_kind::part)
    made = part_in(from, id);
  else if (kind == record_kind::collection) {
    const auto expires = from.u64();
    made = collection_record{id, expires, to_bytes(from.text())};
  } else if (kind == record_kind::removal)
    made = removal_record{id};
  else
    return std::nullopt;
  return from.done() ? std::optional{std::move(made)} : std::nullopt;
}

std::optional<bytes> mend_record(byte_view damaged) {
  constexpr std::size_t size_bits = 32;
  if (damaged.size() < record_head::size)
    return std::nullopt;
  const auto stated_size = unpacker{damaged}.u32();
  const auto with_description_size = [&](std::uint32_t size) {
    const bool fits = size <= description_max && size <= damaged.size() - record_head::size;
    return fits ? to_bytes(damaged.first(record_head::size + size)) : bytes{};
  };
  // The size of the description decides which bytes the checksum covers, so each of its bits is tried.
  for (std::size_t bit = 0; bit < size_bits; ++bit)
    if (auto tried = with_description_size(stated_size ^ (1U << bit)); !tried.empty()) {
      flip_bit(tried, bit);
      if (decode_record(tried))
        return tried;
    }
  auto mended = with_description_size(stated_size);
  if (mended.empty())
    return std::nullopt;
  const byte_view all{mended};
  const auto difference = crc32c(all.subspan(record_head::size), crc32c(all.first(sum_at))) ^
                          unpacker { all.subspan(sum_at) }.u32();
  if (std::has_single_bit(difference))
    flip_bit(mended, 8 * sum_at + static_cast<std::size_t>(std::countr_zero(difference)));
  else if (const auto bit = bit_with(difference, sum_at + stated_size))
    flip_bit(mended, *bit < 8 * sum_at ? *bit : *bit + 8 * (record_head::size - sum_at));
  return decode_record(mended) ? std::optional{std::move(mended)} : std::nullopt;
}

std::optional<std::size_t> find_next_record(byte_view rest) {
  if (const auto head = decode_head(rest)) { // The damage may have spared the sizes.
    const std::size_t next = record_head::size + head->description_size + head->data_size;
    if (next == rest.size() || (next < rest.size() && size_of_record(rest.subspan(next))))
      return next;
  }
  for (std::size_t next = 1; next < rest.size(); ++next)
    if (begins_real_records(rest.subspan(next)))
      return next;
  return std::nullopt;
}

} // namespace troupe::store
