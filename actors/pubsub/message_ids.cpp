// SPDX-License-Identifier: BSD-3-Clause
#include "actors/pubsub/message_ids.hpp"

#include "messages/codec/peer_id_text.hpp"
#include "messages/crypto/sha256.hpp"

#include <charconv>

namespace troupe::pubsub {

bytes id_of(const message_view& message, message_ids form) {
  if (form == message_ids::content)
    return to_bytes(sha256(message.data));
  if (form == message_ids::standard) {
    bytes id;
    id.reserve(message.from->size() + message.seqno->size());
    for (const auto part : {*message.from, *message.seqno})
      id.insert(id.end(), part.begin(), part.end());
    return id;
  }
  std::uint64_t number = 0;
  for (const auto byte : *message.seqno)
    number = number << 8 | byte;
  return to_bytes(
    as_bytes(to_base58(peer_id::from_multihash(*message.from).value()) + std::to_string(number)));
}

std::optional<bytes> standard_of_rust_id(byte_view id) {
  // Nothing separates author and number, but each kind of peer id has a fixed length.
  const auto text = as_text(id);
  const std::size_t author_size = text.starts_with("12D3Koo")  ? 52 // Ed25519
                                  : text.starts_with("16Uiu2") ? 53 // secp256k1
                                  : text.starts_with("Qm")     ? 46 // a hash of the key
                                                               : id.size();
  if (author_size >= id.size())
    return std::nullopt;
  std::uint64_t number = 0;
  const auto* const end = text.data() + text.size();
  const auto [stop, failed] = std::from_chars(text.data() + author_size, end, number);
  const auto author = parse_peer_id(text.substr(0, author_size));
  if (failed != std::errc{} || stop != end || !author)
    return std::nullopt;
  auto standard = to_bytes(author->multihash());
  for (int shift = 56; shift >= 0; shift -= 8)
    standard.push_back(static_cast<std::uint8_t>(number >> shift));
  return standard;
}

bytes id_scheme::common_id(const message_view& message) const {
  return custom_ ? custom_(message) : id_of(message, has_numbers() ? message_ids::standard : form_);
}

bytes id_scheme::own_form(const message_view& message, bytes common) const {
  return has_numbers() && form_ == message_ids::rust ? id_of(message, form_) : std::move(common);
}

bytes id_scheme::in_form(const message& known, std::optional<message_ids> form) const {
  return has_numbers() && form && form != form_ ? id_of(known.fields(), *form) : to_bytes(known.id());
}

std::uint64_t id_scheme::key_of(byte_view id) const {
  const auto standard = has_numbers() ? standard_of_rust_id(id) : std::nullopt;
  return hash_of(standard ? byte_view{*standard} : id);
}

} // namespace troupe::pubsub
