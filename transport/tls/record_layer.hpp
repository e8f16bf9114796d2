// SPDX-License-Identifier: BSD-3-Clause
// TLS 1.3 after the handshake: data, alerts and key updates (docs/protocols/tls.md, "Records"). A record is
// decrypted directly into the reader's buffer if it fits. Between records, no buffer is kept.
#pragma once

#include "messages/types/chunk.hpp"
#include "transport/tls/traffic_key.hpp"

namespace troupe::transport::tls {

class record_layer {
public:
  /// A peer may send so many records in a row that bring no data.
  static constexpr std::size_t idle_records_max = 32;
  static constexpr std::size_t ticket_size_max = 64 * 1024;
  /// We change our key after this many records. RFC 8446, section 5.5, allows 2^24.5 for AES-GCM.
  static constexpr std::uint32_t records_per_key_max = 1U << 24;

  /// Records are appended to `out`, and each has at most `content_max` bytes of content.
  record_layer(traffic_key ours, traffic_key theirs, bool is_client, std::size_t content_max, bytes& out,
               std::uint32_t records_per_key = records_per_key_max)
    : ours_(std::move(ours)), theirs_(std::move(theirs)), content_max_(content_max), out_(out),
      records_per_key_(records_per_key), is_client_(is_client) {}

  /// Removes records from the front of `input` until `out` is full. Returns how much of `out` has data; the
  /// rest of it may have been overwritten. Data is returned only after its whole record has proved genuine.
  std::size_t read(byte_view& input, std::span<std::uint8_t> out);
  /// Returns false after a failure or a shutdown.
  bool write(byte_view data);
  void shutdown();

  /// True if the peer has sent close_notify.
  bool closed() const { return closed_; }
  /// Tells why the session has failed. It is empty until then.
  const std::string& failure() const { return failure_; }

private:
  std::optional<byte_view> next_body(byte_view& input);
  std::size_t open(byte_view body, std::span<std::uint8_t> out);
  void take_control(content_type type, byte_view content);
  void take_alert(byte_view content);
  void take_messages(byte_view content);
  void send(content_type type, byte_view content);
  void refuse(std::uint8_t alert, const char* why);

  traffic_key ours_;
  traffic_key theirs_;
  std::size_t content_max_;
  bytes& out_;
  record_header header_{};
  std::size_t header_have_ = 0;
  chunk_ptr held_;   ///< the start of a body, or the memory of unread_
  byte_view unread_; ///< decrypted data that did not fit into the reader's buffer
  bytes message_;    ///< the start of a ticket or of a key update
  std::size_t idle_records_ = 0;
  std::string failure_;
  std::uint32_t records_per_key_;
  bool is_client_;
  bool owes_update_ = false;
  bool closed_ = false;
  bool shut_ = false;
};

} // namespace troupe::transport::tls
