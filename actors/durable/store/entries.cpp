// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/store/entries.hpp"

#include "actors/durable/store/records.hpp"

#include <algorithm>

namespace troupe::durable {
namespace {

constexpr std::size_t entry_version_size = sizeof(std::uint32_t);
/// With this bit flipped, negative numbers sort before the others.
constexpr std::uint64_t key_sign_bit = std::uint64_t{1} << 63U;

} // namespace

bool collection_record::continues(log_position from) const {
  if (from.number < first - 1 || from.number > last)
    return false;
  const auto own = std::ranges::find(terms, from.term, &log_position::term);
  return own == terms.end() ? from.term == 0 : own + 1 == terms.end() || from.number <= own[1].number;
}

std::string entry_key(std::uint64_t space, std::string_view key) {
  return serial_key(entry_prefix, space) += key;
}

key_range entries_of(const collection_record& collection, std::size_t bytes_max) {
  return {entry_key(collection.space, collection.is_log() ? big_endian(collection.first) : ""),
          entry_key(collection.space + 1), bytes_max};
}

std::string encode_entry(std::uint32_t version, std::string_view body) {
  auto value = big_endian(version).substr(sizeof(std::uint64_t) - entry_version_size);
  value += body;
  return value;
}

std::optional<entry_record> decode_entry(std::string_view value) {
  if (value.size() < entry_version_size)
    return std::nullopt;
  return entry_record{static_cast<std::uint32_t>(number_in(value.substr(0, entry_version_size))),
                      std::string{value.substr(entry_version_size)}};
}

/// A text that other parts follow ends with the bytes 0, 0. A zero within that text becomes 0, 1.
void append_key_text(std::string& to, std::string_view text, bool is_last) {
  for (const char each : text) {
    to += each;
    if (each == '\0' && !is_last)
      to += '\1';
  }
  if (!is_last)
    to.append(2, '\0');
}

std::string take_key_text(std::string_view& rest, bool is_last) {
  if (is_last)
    return std::string{std::exchange(rest, {})};
  std::string text;
  while (rest.size() >= 2) {
    const auto unit = rest.substr(0, rest.front() == '\0' ? 2 : 1);
    rest.remove_prefix(unit.size());
    if (unit.back() == '\0')
      break;
    text += unit.front();
  }
  return text;
}

void append_key_number(std::string& to, std::uint64_t bits, bool is_signed) {
  to += big_endian(is_signed ? bits ^ key_sign_bit : bits);
}

std::uint64_t take_key_number(std::string_view& rest, bool is_signed) {
  const auto bits = number_in(rest);
  rest.remove_prefix(std::min(rest.size(), sizeof bits));
  return is_signed ? bits ^ key_sign_bit : bits;
}

} // namespace troupe::durable
