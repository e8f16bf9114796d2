// SPDX-License-Identifier: BSD-3-Clause
// A peer that has the keys, and seals whatever it likes. The input is a role, the size of the reads, and then
// records: a type, a length and the content.
#include "messages/types/assert.hpp"
#include "transport/tls/record_layer.hpp"

#include <openssl/ssl.h>

#include <algorithm>

namespace {

using namespace troupe;
using namespace troupe::transport::tls;

traffic_key key_of(std::uint8_t seed) {
  static const auto* const aes_128 = [] {
    const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> settings{SSL_CTX_new(TLS_method()), SSL_CTX_free};
    const std::unique_ptr<SSL, decltype(&SSL_free)> session{SSL_new(settings.get()), SSL_free};
    return SSL_CIPHER_find(session.get(), bytes{0x13, 1}.data());
  }();
  return {*aes_128, secret{{seed}, 32}};
}

/// The record arrives in pieces of the size of `room`.
bytes hear(record_layer& layer, byte_view record, std::span<std::uint8_t> room) {
  bytes heard;
  while (!record.empty()) {
    auto piece = record.first(std::min(record.size(), room.size()));
    record = record.subspan(piece.size());
    while (const auto filled = layer.read(piece, room))
      heard.insert(heard.end(), room.data(), room.data() + filled);
  }
  return heard;
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size < 2)
    return 0;
  bytes answers;
  bytes room(data[1] + 1U);
  record_layer layer{key_of(1), key_of(2), data[0] % 2 == 1, record_content_max, answers};
  auto peer_key = key_of(2);
  for (byte_view input{data + 2, size - 2}; input.size() >= 2;) {
    const content_type type{input[0]};
    const auto content = input.subspan(2, std::min<std::size_t>(input[1], input.size() - 2));
    input = input.subspan(2 + content.size());
    bytes record;
    TROUPE_ASSERT(peer_key.seal(type, content, record));
    const bool had_ended = layer.closed() || !layer.failure().empty();
    const auto heard = hear(layer, record, room);
    if (had_ended || !layer.failure().empty())
      TROUPE_ASSERT(heard.empty());
    else if (type != content_type::padding) // Otherwise the type is in the content.
      TROUPE_ASSERT(heard == (type == content_type::data ? to_bytes(content) : bytes{}));
    if (type == content_type::handshake && content.size() == 5 && content[0] == SSL3_MT_KEY_UPDATE)
      peer_key.update();
  }
  return 0;
}
