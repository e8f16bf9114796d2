// SPDX-License-Identifier: BSD-3-Clause
#include "messages/codec/multibase.hpp"

#include "messages/codec/hex.hpp"
#include "messages/crypto/base64.hpp"

#include <algorithm>

namespace troupe {
namespace {

constexpr std::string_view base58_alphabet = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz";
constexpr std::string_view base36_alphabet = "0123456789abcdefghijklmnopqrstuvwxyz";
constexpr std::string_view base32_alphabet = "abcdefghijklmnopqrstuvwxyz234567";

// Multiplies the little-endian number in `digits` (base `base`) by `factor` and adds `carry`.
void multiply_add(bytes& digits, auto base, std::uint64_t factor, std::uint64_t carry) {
  for (auto& digit : digits) {
    carry += digit * factor;
    digit = static_cast<std::uint8_t>(carry % base);
    carry /= base;
  }
  for (; carry > 0; carry /= base)
    digits.push_back(static_cast<std::uint8_t>(carry % base));
}

/// Takes 6 digits in each step, as a folder has thousands of addresses. The result has its lowest digit
/// first.
bytes change_base(byte_view number, std::uint64_t from, auto to) {
  bytes digits;
  digits.reserve(2 * number.size());
  for (std::size_t at = 0; at < number.size();) {
    std::uint64_t factor = 1, value = 0;
    for (const auto end = std::min(at + 6, number.size()); at < end; factor *= from)
      value = value * from + number[at++];
    multiply_add(digits, to, factor, value);
  }
  return digits;
}

// Leading zero bytes become leading first letters of the alphabet; the rest is encoded as one big number.
std::string number_encode(byte_view data, std::string_view alphabet) {
  const auto first = std::ranges::find_if(data, [](std::uint8_t byte) { return byte != 0; });
  std::string text(static_cast<std::size_t>(first - data.begin()), alphabet[0]);
  // A division by a constant is several times as fast.
  const auto digits = alphabet.size() == 58
                        ? change_base({first, data.end()}, 256, std::integral_constant<std::uint64_t, 58>{})
                        : change_base({first, data.end()}, 256, alphabet.size());
  for (auto digit = digits.rbegin(); digit != digits.rend(); ++digit)
    text.push_back(alphabet[*digit]);
  return text;
}

std::optional<bytes> number_decode(std::string_view text, std::string_view alphabet) {
  if (text.size() > multibase_text_max)
    return std::nullopt;
  const auto zeros = std::min(text.find_first_not_of(alphabet[0]), text.size());
  bytes number;
  for (const char c : text.substr(zeros)) {
    const auto value = alphabet.find(c);
    if (value == std::string_view::npos)
      return std::nullopt;
    number.push_back(static_cast<std::uint8_t>(value));
  }
  number = change_base(number, alphabet.size(), std::integral_constant<std::uint64_t, 256>{});
  number.insert(number.end(), zeros, 0);
  std::ranges::reverse(number);
  return number;
}

std::string bits_encode(byte_view data, std::string_view alphabet, unsigned width) {
  std::string text;
  unsigned held = 0;
  unsigned count = 0;
  for (const auto byte : data) {
    held = (held << 8 | byte) & 0xffffu;
    for (count += 8; count >= width; count -= width)
      text.push_back(alphabet[(held >> (count - width)) & (alphabet.size() - 1)]);
  }
  if (count > 0)
    text.push_back(alphabet[(held << (width - count)) & (alphabet.size() - 1)]);
  return text;
}

std::optional<bytes> bits_decode(std::string_view text, std::string_view alphabet, unsigned width) {
  if (text.size() > multibase_text_max)
    return std::nullopt;
  bytes data;
  unsigned held = 0;
  unsigned count = 0;
  for (const char c : text) {
    const auto value = alphabet.find(c);
    if (value == std::string_view::npos)
      return std::nullopt;
    held = (held << width | static_cast<unsigned>(value)) & 0xffffu;
    count += width;
    if (count >= 8) {
      count -= 8;
      data.push_back(static_cast<std::uint8_t>(held >> count));
    }
  }
  // Refuses a superfluous letter and padding bits that are set: another text would encode the same bytes.
  if (count >= width || (held & ((1u << count) - 1)) != 0)
    return std::nullopt;
  return data;
}

} // namespace

std::string base58_encode(byte_view data) {
  return number_encode(data, base58_alphabet);
}
std::optional<bytes> base58_decode(std::string_view text) {
  return number_decode(text, base58_alphabet);
}
std::string base36_encode(byte_view data) {
  return number_encode(data, base36_alphabet);
}
std::optional<bytes> base36_decode(std::string_view text) {
  return number_decode(text, base36_alphabet);
}
std::string base32_encode(byte_view data) {
  return bits_encode(data, base32_alphabet, 5);
}
std::optional<bytes> base32_decode(std::string_view text) {
  return bits_decode(text, base32_alphabet, 5);
}
std::string base64url_encode(byte_view data) {
  auto text = base64_encoded(data);
  std::erase(text, '=');
  std::ranges::replace(text, '+', '-');
  std::ranges::replace(text, '/', '_');
  return text;
}
std::optional<bytes> base64url_decode(std::string_view text) {
  const bool is_plain =
    text.size() <= multibase_text_max && text.find_first_of("+/=") == std::string_view::npos;
  const auto data = is_plain ? base64_decoded(text) : std::nullopt;
  return data ? std::optional{bytes{data->begin(), data->end()}} : std::nullopt;
}

std::optional<bytes> multibase_decode(std::string_view text) {
  if (text.empty() || text.size() > multibase_text_max)
    return std::nullopt;
  const auto body = text.substr(1);
  switch (text[0]) {
  case 'f':
    return std::ranges::none_of(body, [](char c) { return c >= 'A' && c <= 'F'; }) ? from_hex(body)
                                                                                   : std::nullopt;
  case 'b':
    return base32_decode(body);
  case 'k':
    return base36_decode(body);
  case 'z':
    return base58_decode(body);
  case 'u':
    return base64url_decode(body);
  default:
    return std::nullopt;
  }
}

} // namespace troupe
