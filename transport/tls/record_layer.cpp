// SPDX-License-Identifier: BSD-3-Clause
#include "transport/tls/record_layer.hpp"

#include <openssl/ssl.h>

#include <algorithm>

namespace troupe::transport::tls {
namespace {

constexpr std::size_t message_header_size = 4;

/// Removes up to `size` bytes from the front of `from`, and returns them.
byte_view take_front(byte_view& from, std::size_t size) {
  const auto front = from.first(std::min(size, from.size()));
  from = from.subspan(front.size());
  return front;
}

} // namespace

std::size_t record_layer::read(byte_view& input, std::span<std::uint8_t> out) {
  std::size_t filled = 0;
  while (filled < out.size() && failure_.empty() && !closed_) {
    if (!unread_.empty()) {
      const auto piece = take_front(unread_, out.size() - filled);
      std::copy_n(piece.data(), piece.size(), out.data() + filled);
      filled += piece.size();
    } else if (const auto body = next_body(input)) {
      filled += open(*body, out.subspan(filled));
    } else {
      break;
    }
    if (unread_.empty())
      held_ = {};
  }
  return filled;
}

// Returns nothing until a record is complete. Only a body that arrives in pieces is copied.
std::optional<byte_view> record_layer::next_body(byte_view& input) {
  for (const auto byte : take_front(input, header_.size() - header_have_))
    header_.at(header_have_++) = byte;
  if (header_have_ < header_.size())
    return std::nullopt;
  const auto length = std::size_t{header_[3]} << 8 | header_[4];
  if (content_type{header_[0]} != content_type::data)
    refuse(SSL_AD_UNEXPECTED_MESSAGE, "a record is not encrypted");
  else if (length > content_max_ + record_trailer_size)
    refuse(SSL_AD_RECORD_OVERFLOW, "a record is too long");
  else if (length < record_trailer_size)
    refuse(SSL_AD_BAD_RECORD_MAC, "a record is too short");
  if (!failure_.empty())
    return std::nullopt;
  if (!held_ && input.size() >= length)
    return take_front(input, length);
  if (!held_)
    held_ = chunk::make(length);
  held_->append(take_front(input, length - held_->size()));
  return held_->size() == length ? std::optional{held_->view()} : std::nullopt;
}

// Returns the number of bytes of data that went to `out`.
std::size_t record_layer::open(byte_view body, std::span<std::uint8_t> out) {
  header_have_ = 0;
  auto size = body.size() - record_trailer_size;
  const bool fits = size <= out.size();
  if (!fits && !held_)
    held_ = chunk::make(size);
  auto* const content = fits ? out.data() : held_->data();
  const auto last = theirs_.open(header_, body, content);
  if (!last) {
    refuse(SSL_AD_BAD_RECORD_MAC, "a record cannot be decrypted");
    return 0;
  }
  auto type = *last;
  while (type == content_type::padding && size > 0)
    type = content_type{content[--size]};
  if (type != content_type::data || size == 0 || !message_.empty()) {
    take_control(type, {content, size});
    return 0;
  }
  idle_records_ = 0;
  if (fits)
    return size;
  unread_ = {content, size};
  return 0;
}

void record_layer::take_control(content_type type, byte_view content) {
  if (++idle_records_ > idle_records_max)
    refuse(SSL_AD_UNEXPECTED_MESSAGE, "too many records bring no data");
  else if (type == content_type::handshake && !content.empty())
    take_messages(content);
  else if (!message_.empty())
    refuse(SSL_AD_UNEXPECTED_MESSAGE, "a record interrupts a message");
  else if (type == content_type::alert)
    take_alert(content);
  else if (type != content_type::data)
    refuse(SSL_AD_UNEXPECTED_MESSAGE, "a record has an unexpected type");
}

void record_layer::take_alert(byte_view content) {
  if (content.size() != 2)
    refuse(SSL_AD_DECODE_ERROR, "an alert is malformed");
  else if (content[1] == SSL_AD_CLOSE_NOTIFY)
    closed_ = true;
  else if (content[1] != SSL_AD_USER_CANCELLED) // That one only announces close_notify.
    failure_.append("the peer sent alert ")
      .append(std::to_string(content[1]))
      .append(": ")
      .append(SSL_alert_desc_string_long(content[1]));
}

// Tickets are skipped, as sessions are never resumed.
void record_layer::take_messages(byte_view content) {
  message_.insert(message_.end(), content.begin(), content.end());
  byte_view rest = message_;
  while (rest.size() >= message_header_size) {
    const auto length = std::size_t{rest[1]} << 16 | std::size_t{rest[2]} << 8 | rest[3];
    const bool is_update = rest[0] == SSL3_MT_KEY_UPDATE;
    if (!is_update && !(is_client_ && rest[0] == SSL3_MT_NEWSESSION_TICKET))
      return refuse(SSL_AD_UNEXPECTED_MESSAGE, "a message is not allowed after the handshake");
    if (is_update ? length != 1 : length > ticket_size_max)
      return refuse(SSL_AD_DECODE_ERROR, "a message has a wrong length");
    if (rest.size() < message_header_size + length)
      break;
    const auto message = take_front(rest, message_header_size + length);
    if (!is_update)
      continue;
    if (!rest.empty())
      return refuse(SSL_AD_UNEXPECTED_MESSAGE, "a key update does not end its record");
    if (message.back() > SSL_KEY_UPDATE_REQUESTED)
      return refuse(SSL_AD_ILLEGAL_PARAMETER, "a key update is malformed");
    owes_update_ = owes_update_ || message.back() == SSL_KEY_UPDATE_REQUESTED;
    theirs_.update();
  }
  message_ = to_bytes(rest);
}

bool record_layer::write(byte_view data) {
  while (!data.empty()) {
    // The answer to a request waits for data, so a peer that never reads cannot make answers pile up.
    if (std::exchange(owes_update_, false) || ours_.records() >= records_per_key_) {
      send(content_type::handshake, bytes{SSL3_MT_KEY_UPDATE, 0, 0, 1, SSL_KEY_UPDATE_NOT_REQUESTED});
      ours_.update();
    }
    send(content_type::data, take_front(data, content_max_));
  }
  return failure_.empty() && !shut_;
}

void record_layer::shutdown() {
  send(content_type::alert, bytes{SSL3_AL_WARNING, SSL_AD_CLOSE_NOTIFY});
  shut_ = true;
}

void record_layer::send(content_type type, byte_view content) {
  if (failure_.empty() && !shut_ && !ours_.seal(type, content, out_))
    failure_ = "OpenSSL cannot encrypt a record";
}

void record_layer::refuse(std::uint8_t alert, const char* why) {
  send(content_type::alert, bytes{SSL3_AL_FATAL, alert});
  failure_ = why;
}

} // namespace troupe::transport::tls
