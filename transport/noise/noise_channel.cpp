// SPDX-License-Identifier: BSD-3-Clause
#include "transport/noise/noise_channel.hpp"

#include "messages/codec/noise_payload.hpp"
#include "messages/types/assert.hpp"

#include <algorithm>
#include <cstring>

namespace troupe::transport::noise {
namespace {

bytes signed_text(const key& static_key) {
  auto text = to_bytes(as_bytes("noise-libp2p-static-key:"));
  text.insert(text.end(), static_key.begin(), static_key.end());
  return text;
}

} // namespace

identity::identity(const key_pair& host)
  : static_key(dh_key::generate()), host_key(host.public_part().to_protobuf()),
    proof(host.sign(signed_text(static_key.public_part))) {}

noise_channel::noise_channel(const identity& ours, role as, std::optional<peer_id> wanted,
                             std::vector<std::string> muxers, io_buffers& shared)
  : identity_(ours), role_(as), wanted_(std::move(wanted)), muxers_(std::move(muxers)), out_(shared.outgoing),
    handshake_(std::make_unique<xx_handshake>(as, ours.static_key, dh_key::generate())) {}

void noise_channel::feed(byte_view ciphertext) {
  if (error_ == transport_errc::none)
    input_.add(ciphertext);
}

// ---- the handshake

handshake_state noise_channel::handshake() {
  while (handshake_ && error_ == transport_errc::none) {
    const bool has_identity = handshake_->has_begun();
    if (handshake_->is_done()) {
      ciphers_.emplace(std::exchange(handshake_, nullptr)->split());
    } else if (handshake_->is_our_turn()) {
      if (const auto message = handshake_->write(has_identity ? our_payload() : bytes{})) {
        write_length(message->size());
        out_.insert(out_.end(), message->begin(), message->end());
      } else {
        fail(transport_errc::noise_failed, "Noise failed: the peer's key is weak");
      }
    } else if (!receive_message()) {
      return handshake_state::wants_input;
    } else if (const auto payload = handshake_->read(std::exchange(message_, {})->view()); !payload) {
      fail(transport_errc::noise_failed, "Noise failed: a message of the handshake is invalid");
    } else if (has_identity) {
      check_payload(*payload);
    }
  }
  return error_ == transport_errc::none ? handshake_state::done : handshake_state::failed;
}

bytes noise_channel::our_payload() const {
  return serialize_noise_payload({identity_.host_key, to_bytes(identity_.proof), muxers_});
}

void noise_channel::check_payload(byte_view payload) {
  const auto told = parse_noise_payload(payload);
  if (!told)
    return fail(transport_errc::noise_failed, "Noise failed: the peer's identity is malformed");
  const auto host = public_key::from_protobuf(told->host_key);
  if (!host || !host->verify(signed_text(handshake_->remote_static()), told->signature))
    return fail(transport_errc::noise_failed,
                "Noise failed: the peer's host key has not signed its static key");
  remote_ = host->id();
  if (wanted_ && *wanted_ != remote_)
    return fail(transport_errc::wrong_peer, explain_wrong_peer(remote_, *wanted_));
  const auto& preferred = role_ == role::initiator ? muxers_ : told->muxers;
  const auto& supported = role_ == role::initiator ? told->muxers : muxers_;
  if (const auto common = std::ranges::find_first_of(preferred, supported); common != preferred.end())
    muxer_ = *common;
}

// ---- messages

void noise_channel::write_length(std::size_t length) {
  TROUPE_ASSERT(length <= message_size_max);
  out_.push_back(static_cast<std::uint8_t>(length >> 8));
  out_.push_back(static_cast<std::uint8_t>(length));
}

bool noise_channel::write(byte_view plaintext) {
  if (error_ != transport_errc::none || is_shut_)
    return false;
  TROUPE_ASSERT(ciphers_.has_value());
  while (!plaintext.empty()) {
    const auto piece = plaintext.first(std::min(plaintext.size(), plaintext_size_max));
    write_length(piece.size() + tag_size);
    ciphers_->sending.encrypt({}, piece, out_);
    plaintext = plaintext.subspan(piece.size());
  }
  return true;
}

std::size_t noise_channel::read(std::span<std::uint8_t> out) {
  TROUPE_ASSERT(ciphers_ || error_ != transport_errc::none);
  std::size_t filled = 0;
  while (filled < out.size() && error_ == transport_errc::none) {
    if (verified_.empty()) {
      if (!receive_message())
        break;
      if (!ciphers_->receiving.verify(message_->view().last(tag_size))) {
        fail(transport_errc::noise_failed, "Noise failed: a message is damaged or forged");
        break;
      }
      verified_ = message_->view().first(message_->size() - tag_size);
    }
    const auto n = std::min(verified_.size(), out.size() - filled);
    std::memcpy(out.data() + filled, verified_.data(), n);
    filled += n;
    verified_ = verified_.subspan(n);
    if (verified_.empty())
      message_ = {};
  }
  return filled;
}

// Returns true when message_ is complete.
bool noise_channel::receive_message() {
  if (!message_ && !begin_message())
    return false;
  if (ciphers_ && message_->size() < length_ - tag_size) {
    const auto piece = take_input(length_ - tag_size - message_->size());
    ciphers_->receiving.decrypt(piece, message_->data() + message_->size());
    message_->commit(piece.size());
  }
  if (const auto rest = take_input(length_ - message_->size()); !rest.empty())
    message_->append(rest);
  return message_->size() == length_;
}

bool noise_channel::begin_message() {
  for (; length_bytes_ < 2; ++length_bytes_) {
    const auto next = take_input(1);
    if (next.empty())
      return false;
    length_ = (length_bytes_ == 0 ? 0 : length_ << 8) | next.front();
  }
  length_bytes_ = 0;
  if (ciphers_ && length_ < tag_size) {
    fail(transport_errc::noise_failed, "Noise failed: a message is shorter than its tag");
    return false;
  }
  if (ciphers_)
    ciphers_->receiving.begin_decrypting({});
  // Chunks of this size come from a pool, which saves the page faults of a large new buffer.
  constexpr std::size_t pooled_size = 64 * 1024 + 64;
  message_ = chunk::make(length_ > pooled_size / 4 ? pooled_size : length_);
  return true;
}

byte_view noise_channel::take_input(std::size_t most) {
  const auto piece = input_.rest.first(std::min(most, input_.rest.size()));
  input_.rest = input_.rest.subspan(piece.size());
  return piece;
}

void noise_channel::fail(transport_errc code, std::string detail) {
  error_ = code;
  detail_ = std::move(detail);
  input_ = {};
}

} // namespace troupe::transport::noise
