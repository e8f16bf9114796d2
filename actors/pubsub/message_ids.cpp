// SPDX-License-Identifier: BSD-3-Clause
#include "actors/pubsub/message_ids.hpp"

#include "messages/codec/peer_id_text.hpp"
#include "messages/crypto/sha256.hpp"

#include <charconv>

namespace troupe::pubsub {

namespace {

constexpr std::size_t number_size = 8;

bytes joined(byte_view author, byte_view number) {
  bytes id;
  id.reserve(author.size() + number.size());
  for (const auto part : {author, number})
    id.insert(id.end(), part.begin(), part.end());
  return id;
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

} // namespace

bytes id_of(const message_view& message, message_ids form) {
  constexpr std::size_t multihash_head = 2; // before a key that is short enough to be its own peer id
  if (form == message_ids::content)
    return to_bytes(sha256(message.data));
  if (form == message_ids::js)
    return joined(message.key.value_or(message.from->subspan(multihash_head)), *message.seqno);
  if (form != message_ids::rust)
    return joined(*message.from, *message.seqno);
  std::uint64_t number = 0;
  for (const auto byte : *message.seqno)
    number = number << 8 | byte;
  return to_bytes(
    as_bytes(to_base58(peer_id::from_multihash(*message.from).value()) + std::to_string(number)));
}

message_ids ids_of_agent(std::string_view agent) {
  return agent.starts_with("rust-libp2p") ? message_ids::rust
         : agent.starts_with("js-libp2p") ? message_ids::js
                                          : message_ids::automatic;
}

received_id::received_id(byte_view id) {
  constexpr std::uint8_t key_type_tag = 0x08; // begins the protobuf of a key
  constexpr std::size_t author_size_min = 34; // so that a hash of the content is not taken for one
  if (id.size() < author_size_min + number_size)
    return;
  const auto author = id.first(id.size() - number_size);
  if (peer_id::from_multihash(author)) {
    form = message_ids::standard;
  } else if (auto of_rust = standard_of_rust_id(id)) {
    form = message_ids::rust;
    standard = *std::move(of_rust);
  } else if (id.front() == key_type_tag) {
    // The peer id of this key. A hash is much cheaper than parsing the key.
    const bool is_inline = author.size() <= inline_key_max;
    const auto multihash = is_inline ? joined(bytes{0x00, static_cast<std::uint8_t>(author.size())}, author)
                                     : joined(bytes{0x12, 0x20}, sha256(author));
    form = message_ids::js;
    standard = joined(multihash, id.last(number_size));
  }
}

bytes id_scheme::common_id(const message_view& message) const {
  return custom_ ? custom_(message) : id_of(message, has_numbers() ? message_ids::standard : form_);
}

bytes id_scheme::own_form(const message_view& message, bytes common) const {
  const bool differs = has_numbers() && (form_ == message_ids::rust || form_ == message_ids::js);
  return differs ? id_of(message, form_) : std::move(common);
}

message_ptr id_scheme::copy_of(const message_view& fields, bytes common, std::uint64_t key) const {
  return std::make_shared<const message>(frame_message(fields), own_form(fields, std::move(common)), key);
}

message_ptr id_scheme::copy_of(byte_view encoded) const {
  const auto fields = decode_message(encoded).value();
  auto common = common_id(fields);
  const auto key = hash_of(common);
  return copy_of(fields, std::move(common), key);
}

message_ids id_scheme::form_for(const id_habits& peer) const {
  if (!has_numbers())
    return form_;
  for (const message_ids form : {peer.used.load(), form_, peer.of_agent.load()})
    if (form != message_ids::automatic)
      return form;
  return message_ids::standard;
}

bytes id_scheme::in_form(const message& known, message_ids form) const {
  return has_numbers() ? id_of(known.fields(), form) : to_bytes(known.id());
}

} // namespace troupe::pubsub
