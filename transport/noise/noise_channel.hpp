// SPDX-License-Identifier: BSD-3-Clause
// libp2p's /noise as a secure channel (docs/protocols/noise.md). Every message has two bytes of length in
// front. In the payloads of the handshake, each host key signs the static key of Noise, and each side lists
// its muxers.
#pragma once

#include "messages/crypto/keys.hpp"
#include "messages/types/chunk.hpp"
#include "transport/noise/handshake.hpp"
#include "transport/secure_channel.hpp"

#include <vector>

namespace troupe::transport::noise {

constexpr std::size_t message_size_max = 65'535;
constexpr std::size_t plaintext_size_max = message_size_max - tag_size;

/// What all channels of a node share: a static key for this run, signed by the host key.
struct identity {
  explicit identity(const key_pair& host);

  dh_key static_key;
  bytes host_key; ///< as a PublicKey protobuf
  signature proof;
};

class noise_channel final : public secure_channel {
public:
  /// `wanted` is the only accepted peer id. If `muxers` is empty, the handshake chooses none.
  noise_channel(const identity& ours, role as, std::optional<peer_id> wanted, std::vector<std::string> muxers,
                io_buffers& shared);

  void feed(byte_view ciphertext) override;
  handshake_state handshake() override;
  std::size_t read(std::span<std::uint8_t> out) override;
  bool write(byte_view plaintext) override;
  /// Noise has no message for this, so the peer only sees the socket close.
  void shutdown() override { is_shut_ = true; }

  bool closed() const override { return false; }
  transport_errc error() const override { return error_; }
  const std::string& error_detail() const override { return detail_; }
  const peer_id& remote() const override { return remote_; }
  const std::string& negotiated() const override { return muxer_; }

private:
  bytes our_payload() const;
  void check_payload(byte_view payload);
  void write_length(std::size_t length);
  bool receive_message();
  bool begin_message();
  byte_view take_input(std::size_t most);
  void fail(transport_errc code, std::string detail);

  const identity& identity_;
  role role_;
  std::optional<peer_id> wanted_;
  std::vector<std::string> muxers_;
  bytes& out_;
  unread_input input_;
  std::unique_ptr<xx_handshake> handshake_;  ///< null when it is done
  std::optional<transport_ciphers> ciphers_; ///< from then on

  // The message that is arriving. An idle channel owns no buffer.
  std::size_t length_ = 0;
  std::size_t length_bytes_ = 0; ///< how many of its two have come
  chunk_ptr message_;            ///< after the handshake, it is decrypted as it comes, and its tag follows
  byte_view verified_;           ///< the plaintext in message_ that read() has not returned yet

  peer_id remote_;
  std::string muxer_;
  bool is_shut_ = false;
  transport_errc error_ = transport_errc::none;
  std::string detail_;
};

} // namespace troupe::transport::noise
