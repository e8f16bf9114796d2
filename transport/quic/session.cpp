// SPDX-License-Identifier: BSD-3-Clause
#include "transport/quic/session.hpp"

#include "messages/crypto/random.hpp"

#include <algorithm>
#include <cstring>
#include <exception>

namespace troupe::transport::quic {
namespace {

// The guess of the specification, 333 ms, would delay the repetition of a lost first packet by a second.
constexpr std::chrono::milliseconds round_trip_guess{100};
// ngtcp2 0.12 does not repeat a lost ping.
constexpr std::chrono::milliseconds ping_again_after{500};
constexpr std::size_t challenge_size = 1 + sizeof(path_data);
constexpr std::uint64_t first_tls_alert = NGTCP2_CRYPTO_ERROR, last_tls_alert = first_tls_alert + 255;

/// The result points into `path`, which ngtcp2 does not change.
ngtcp2_path native_path(udp_path& path) {
  return {{path.local.data(), path.local.size()}, {path.remote.data(), path.remote.size()}, nullptr};
}

bool is_same_host(const socket_address& one, const socket_address& other) {
  return one.endpoint(transport_kind::quic).host == other.endpoint(transport_kind::quic).host;
}

/// Collects packets for one system call. They must have one size, except that the last may be shorter.
class packet_batch {
public:
  packet_batch(session_host& host, const udp_path& path, bytes& buffer)
    : host_(host), path_(path), start_(buffer.data()), end_(start_) {}

  std::uint8_t* room() const { return end_; }

  /// A packet was written to room(). A probe for a larger packet size must go `alone`, as it may be refused.
  void add(std::size_t size, bool alone) {
    if (alone || size > packet_size_)
      flush();
    if (start_ == end_)
      packet_size_ = size;
    end_ += size;
    if (alone || size < packet_size_)
      flush();
  }

  void flush() {
    if (start_ != end_)
      host_.transmit(path_, byte_view{start_, end_}, packet_size_);
    start_ = end_;
  }

private:
  session_host& host_;
  const udp_path& path_;
  std::uint8_t* start_;
  std::uint8_t* end_;
  std::size_t packet_size_ = 0;
};

} // namespace

struct session::callbacks {
  /// The session that has last called ngtcp2. ngtcp2 does not pass it to decrypt() and encrypt().
  static inline thread_local session* receiver = nullptr;

  /// No exception may pass through ngtcp2. If a handler throws, only this connection is closed. After an
  /// error, such as a refused peer, ngtcp2 must not read the rest of the datagram.
  template <class Action>
  static int guarded(void* user, Action action) {
    auto& self = *static_cast<session*>(user);
    try {
      action(self);
      return self.error_ ? NGTCP2_ERR_CALLBACK_FAILURE : 0;
    } catch (const std::exception& thrown) {
      self.fail(transport_errc::misbehaved, thrown.what());
      return NGTCP2_ERR_CALLBACK_FAILURE;
    }
  }

  static int check_certificate(gnutls_session_t tls) {
    auto& self =
      *static_cast<session*>(static_cast<ngtcp2_crypto_conn_ref*>(gnutls_session_get_ptr(tls))->user_data);
    const auto remote = self.context_.tls->check_peer(tls, self.wanted_);
    if (remote)
      self.remote_ = *remote;
    else
      self.fail(remote.error().code, remote.error().detail);
    return remote ? 0 : GNUTLS_E_CERTIFICATE_ERROR;
  }

  static int decrypt(std::uint8_t* out, const ngtcp2_crypto_aead* cipher, const ngtcp2_crypto_aead_ctx* key,
                     const std::uint8_t* data, std::size_t size, const std::uint8_t* nonce,
                     std::size_t nonce_size, const std::uint8_t* header, std::size_t header_size) {
    if (ngtcp2_crypto_decrypt_cb(out, cipher, key, data, size, nonce, nonce_size, header, header_size) != 0 ||
        !receiver->filter_.admit({out, size - cipher->max_overhead}))
      return NGTCP2_ERR_DECRYPT;
    // Only a genuine packet is a sign of life.
    receiver->unanswered_since_.reset();
    receiver->streams_.answer_due.reset();
    if (is_short(header))
      receiver->is_newest_ = receiver->ports_.is_newest({header, header_size});
    return 0;
  }

  /// ngtcp2 has no call that sends a PATH_CHALLENGE, so this puts one in front of the frames of a packet. A
  /// short header has no length, and challenge_new_port() leaves room behind the packet.
  static int encrypt(std::uint8_t* out, const ngtcp2_crypto_aead* cipher, const ngtcp2_crypto_aead_ctx* key,
                     const std::uint8_t* data, std::size_t size, const std::uint8_t* nonce,
                     std::size_t nonce_size, const std::uint8_t* header, std::size_t header_size) {
    if (receiver->to_insert_ && is_short(header)) {
      std::memmove(out + challenge_size, data, size);
      *out = path_challenge_frame;
      std::ranges::copy(*std::exchange(receiver->to_insert_, std::nullopt), out + 1);
      data = out;
      size += challenge_size;
    }
    return ngtcp2_crypto_encrypt_cb(out, cipher, key, data, size, nonce, nonce_size, header, header_size);
  }

  static bool is_short(const std::uint8_t* header) { return (*header & 0x80) == 0; }

  static void add_crypto(ngtcp2_callbacks& all) {
    all.client_initial = ngtcp2_crypto_client_initial_cb;
    all.recv_client_initial = ngtcp2_crypto_recv_client_initial_cb;
    // After the handshake, TLS only has tickets, which we do not use. For a KeyUpdate, ngtcp2 would abort.
    all.recv_crypto_data = [](ngtcp2_conn* conn, auto level, std::uint64_t offset, const std::uint8_t* data,
                              std::size_t size, void* user) {
      if (level == application_level || ngtcp2_conn_get_handshake_completed(conn) != 0)
        return 0;
      return ngtcp2_crypto_recv_crypto_data_cb(conn, level, offset, data, size, user);
    };
    all.recv_retry = ngtcp2_crypto_recv_retry_cb;
    all.encrypt = encrypt;
    all.decrypt = decrypt;
    all.hp_mask = ngtcp2_crypto_hp_mask_cb;
    all.update_key = ngtcp2_crypto_update_key_cb;
    all.delete_crypto_aead_ctx = ngtcp2_crypto_delete_crypto_aead_ctx_cb;
    all.delete_crypto_cipher_ctx = ngtcp2_crypto_delete_crypto_cipher_ctx_cb;
    all.get_path_challenge_data = ngtcp2_crypto_get_path_challenge_data_cb;
    all.version_negotiation = ngtcp2_crypto_version_negotiation_cb;
    all.rand = [](std::uint8_t* out, std::size_t size, auto*) { fill_from_system({out, size}); };
  }

  static void add_connection(ngtcp2_callbacks& all) {
    all.handshake_completed = [](auto*, void* user) {
      return guarded(user, [](session& self) { self.handshake_completed(); });
    };
    // A dialler completes its handshake first. Only now does it know that the listener has accepted it.
    all.handshake_confirmed = [](auto*, void* user) {
      return guarded(user, [](session& self) { self.streams_.confirmed(); });
    };
    all.recv_stateless_reset = [](auto*, auto*, void* user) {
      static_cast<session*>(user)->fail(transport_errc::connection_lost,
                                        "the peer no longer knows the connection");
      return 0;
    };
    all.get_new_connection_id = [](auto*, ngtcp2_cid* id, std::uint8_t* token, std::size_t, void* user) {
      return guarded(user, [&](session& self) {
        *id = random_connection_id();
        // Listeners do not know the ids of outbound sessions, and would give their tokens to whoever asks.
        if (!self.is_inbound_)
          return fill_from_system({token, sizeof(reset_token)});
        std::ranges::copy(self.context_.greetings.token_for(*id), token);
        self.host_.add_route(view_of(*id));
      });
    };
    all.remove_connection_id = [](auto*, const ngtcp2_cid* id, void* user) {
      return guarded(user, [&](session& self) {
        if (self.is_inbound_)
          self.host_.remove_route(view_of(*id));
      });
    };
    all.dcid_status = [](auto*, auto status, std::uint64_t, auto*, const std::uint8_t* token, void* user) {
      return guarded(user, [&](session& self) {
        if (!self.is_inbound_ || !token)
          return;
        if (status == NGTCP2_CONNECTION_ID_STATUS_TYPE_ACTIVATE)
          self.host_.add_route({token, sizeof(reset_token)});
        else
          self.host_.remove_route({token, sizeof(reset_token)});
      });
    };
  }

  static void add_streams(ngtcp2_callbacks& all) {
    using id_type = std::int64_t;
    all.stream_open = [](auto*, id_type id, void* user) {
      return guarded(user, [&](session& self) { self.streams_.opened(id); });
    };
    all.recv_stream_data = [](auto*, std::uint32_t flags, id_type id, std::uint64_t, const std::uint8_t* data,
                              std::size_t size, void* user, void*) {
      return guarded(user, [&](session& self) {
        self.streams_.received(id, {data, size}, (flags & NGTCP2_STREAM_DATA_FLAG_FIN) != 0);
      });
    };
    all.acked_stream_data_offset = [](auto*, id_type id, std::uint64_t, std::uint64_t size, void* user,
                                      void*) {
      return guarded(user, [&](session& self) { self.streams_.acknowledged(id, size); });
    };
    all.extend_max_stream_data = [](auto*, id_type id, std::uint64_t, void* user, void*) {
      return guarded(user, [&](session& self) { self.streams_.unblocked(id); });
    };
    all.stream_reset = [](auto*, id_type id, std::uint64_t, std::uint64_t, void* user, void*) {
      return guarded(user, [&](session& self) { self.streams_.reset_by_peer(id); });
    };
    all.stream_close = [](auto*, std::uint32_t, id_type id, std::uint64_t code, void* user, void*) {
      return guarded(user, [&](session& self) { self.streams_.closed(id, code != 0); });
    };
  }

  static ngtcp2_callbacks table() {
    ngtcp2_callbacks all{};
    add_crypto(all);
    add_connection(all);
    add_streams(all);
    return all;
  }
};

session::session(session_context& context, session_host& host, const yamux::session_options& options,
                 byte_budget& windows, byte_budget& sends)
  : context_(context), host_(host), options_(options), connection_window_(windows.max()),
    streams_(options, windows, sends) {}

session::~session() {
  ngtcp2_conn_del(conn_);
}

// ---- the handshake

void session::begin(direction side, ngtcp2_settings& settings, ngtcp2_transport_params& limits,
                    time_point now) {
  is_inbound_ = side == direction::inbound;
  ngtcp2_settings_default(&settings);
  settings.initial_ts = timestamp_of(now);
  settings.initial_rtt = nanoseconds_of(round_trip_guess);
  settings.max_tx_udp_payload_size = packet_max;
  settings.handshake_timeout = UINT64_MAX; // the connection has its own limit
  ngtcp2_transport_params_default(&limits);
  limits.initial_max_stream_data_bidi_local = announced_window;
  limits.initial_max_stream_data_bidi_remote = announced_window;
  limits.initial_max_data = connection_window_;
  limits.initial_max_streams_bidi = options_.streams.inbound_max;
  limits.disable_active_migration = 1;
  limits.max_idle_timeout = nanoseconds_of(options_.keepalive_idle + options_.keepalive_timeout);

  tls_ = context_.tls->begin_session(side);
  if (!tls_)
    return fail(transport_errc::tls_failed, "TLS failed: GnuTLS cannot make a session");
  reference_ = {[](ngtcp2_crypto_conn_ref* of) { return static_cast<session*>(of->user_data)->conn_; }, this};
  gnutls_session_set_ptr(tls_.get(), &reference_);
  gnutls_session_set_verify_function(tls_.get(), callbacks::check_certificate);
}

void session::connect(const udp_path& path, std::optional<peer_id> wanted, time_point now) {
  wanted_ = std::move(wanted);
  ngtcp2_settings settings;
  ngtcp2_transport_params limits;
  begin(direction::outbound, settings, limits, now);
  if (error_)
    return;
  const auto theirs = random_connection_id();
  const auto ours = random_connection_id();
  const auto table = callbacks::table();
  path_ = first_path_ = path;
  const auto native = native_path(first_path_);
  if (const int code = ngtcp2_conn_client_new(&conn_, &theirs, &ours, &native, NGTCP2_PROTO_VER_V1, &table,
                                              &settings, &limits, memory_.allocator(), this)) {
    conn_ = nullptr;
    return library_failed(code);
  }
  ngtcp2_conn_set_tls_native_handle(conn_, tls_.get());
}

void session::accept(const udp_path& path, const proven_initial& initial, time_point now) {
  ngtcp2_settings settings;
  ngtcp2_transport_params limits;
  begin(direction::inbound, settings, limits, now);
  if (error_)
    return;
  const auto& header = initial.header;
  const auto ours = random_connection_id();
  note_retry(header, settings, limits);
  limits.original_dcid = initial.first_id;
  limits.retry_scid = header.dcid;
  limits.retry_scid_present = 1;
  std::ranges::copy(context_.greetings.token_for(ours), limits.stateless_reset_token);
  limits.stateless_reset_token_present = 1;
  const auto table = callbacks::table();
  path_ = first_path_ = path;
  const auto native = native_path(first_path_);
  if (const int code = ngtcp2_conn_server_new(&conn_, &header.scid, &ours, &native, header.version, &table,
                                              &settings, &limits, memory_.allocator(), this)) {
    conn_ = nullptr;
    return library_failed(code);
  }
  ngtcp2_conn_set_tls_native_handle(conn_, tls_.get());
  host_.add_route(view_of(header.dcid)); // the dialler uses this one until it has heard from us
  host_.add_route(view_of(ours));
}

void session::handshake_completed() {
  if (!remote_)
    return fail(transport_errc::certificate_refused, "certificate refused: the peer sent none");
  const auto events = host_.peer_proved(*remote_);
  if (!events)
    return fail(events.error().code, events.error().detail);
  // Routers forget UDP flows after about 30 seconds, and the peer may allow even less.
  keepalive_ = options_.keepalive_idle / 2;
  const std::chrono::nanoseconds allowed{ngtcp2_conn_get_remote_transport_params(conn_)->max_idle_timeout /
                                         2};
  if (allowed >= std::chrono::seconds{1})
    keepalive_ = std::min<duration>(keepalive_, allowed);
  ngtcp2_conn_set_keep_alive_timeout(conn_, nanoseconds_of(keepalive_));
  streams_.attach(conn_, **events);
  if (is_inbound_)
    streams_.confirmed();
}

// ---- packets

void session::receive(const udp_path& path, byte_view datagram, time_point now) {
  const bool has_moved = !(path.remote == path_.remote);
  if (error_ || datagram.empty() || (has_moved && !is_same_host(path.remote, path_.remote)))
    return;
  callbacks::receiver = this;
  is_newest_.reset();
  const auto native = native_path(first_path_);
  if (const int code =
        ngtcp2_conn_read_pkt(conn_, &native, nullptr, datagram.data(), datagram.size(), timestamp_of(now)))
    library_failed(code);
  else if (is_newest_)
    ports_.received(path.remote, datagram.size(), *is_newest_, filter_.last_packet(), path_.remote);
}

void session::challenge_new_port(time_point now) {
  const auto* challenge = ports_.due(now);
  if (!challenge)
    return;
  std::array<std::uint8_t, NGTCP2_MAX_UDP_PAYLOAD_SIZE> packet{};
  const auto room = std::min(challenge->size_max, packet.size()) - challenge_size;
  to_insert_ = challenge->data;
  // The challenge needs a packet to travel in. This timeout makes ngtcp2 write at least a ping.
  ngtcp2_conn_set_keep_alive_timeout(conn_, 1);
  const auto written = ngtcp2_conn_write_pkt(conn_, nullptr, nullptr, packet.data(), room, timestamp_of(now));
  ngtcp2_conn_set_keep_alive_timeout(conn_, nanoseconds_of(keepalive_));
  const bool is_inserted = !std::exchange(to_insert_, std::nullopt);
  if (written < 0)
    library_failed(static_cast<int>(written));
  if (written <= 0)
    return;
  const auto size = static_cast<std::size_t>(written) + (is_inserted ? challenge_size : 0);
  host_.transmit({path_.local, challenge->to}, {packet.data(), size}, size);
  ports_.sent(size, now);
}

time_point session::expiry() const {
  const auto at = std::min<ngtcp2_tstamp>(ngtcp2_conn_get_expiry(conn_), INT64_MAX);
  return time_point{std::chrono::nanoseconds{at}};
}

bool session::send(time_point now) {
  callbacks::receiver = this; // ngtcp2 may read packets that it has put aside
  if (!error_ && expiry() <= now)
    if (const int code = ngtcp2_conn_handle_expiry(conn_, timestamp_of(now)))
      library_failed(code);
  if (!error_)
    challenge_new_port(now);
  if (error_)
    return false;
  streams_.send_resets();
  // ngtcp2 has no call for a ping, but sends one if its keep-alive is overdue.
  const bool pings = std::exchange(streams_.wants_ping, false);
  if (pings) {
    ngtcp2_conn_set_keep_alive_timeout(conn_, 1);
    pinged_at_ = now;
  }
  auto left =
    std::clamp<std::size_t>(ngtcp2_conn_get_send_quantum(conn_) / packet_max, 1, session_context::burst_max);
  packet_batch batch{host_, path_, context_.packets};
  for (; left > 0; --left) {
    const auto written = write_packet(batch.room(), now);
    if (written < 0)
      library_failed(static_cast<int>(written));
    if (written <= 0)
      break;
    const auto size = static_cast<std::size_t>(written);
    batch.add(size, size > ngtcp2_conn_get_path_max_tx_udp_payload_size(conn_));
  }
  batch.flush();
  if (error_)
    return false;
  if (pings)
    ngtcp2_conn_set_keep_alive_timeout(conn_, nanoseconds_of(keepalive_));
  // During the handshake, ngtcp2 0.12 would space out packets by a guessed round trip.
  if (ngtcp2_conn_get_handshake_completed(conn_) != 0) {
    ngtcp2_conn_update_pkt_tx_time(conn_, timestamp_of(now));
    filter_.handshake_ended();
  }
  if (!unanswered_since_ && statistics_of(conn_).bytes_in_flight > 0)
    unanswered_since_ = now;
  return left == 0;
}

// Fills one packet with the data of as many streams as fit. Returns its size, 0 if nothing may be sent now,
// or an error of ngtcp2.
ngtcp2_ssize session::write_packet(std::uint8_t* out, time_point now) {
  stream_offer offer;
  for (bool has_credit = true;;) {
    if (has_credit)
      streams_.next_offer(offer);
    else
      offer = {};
    const auto flags = NGTCP2_WRITE_STREAM_FLAG_MORE | (offer.finishes ? NGTCP2_WRITE_STREAM_FLAG_FIN : 0u);
    ngtcp2_ssize taken = -1;
    const auto written =
      ngtcp2_conn_writev_stream(conn_, nullptr, nullptr, out, packet_max, &taken, flags, offer.id,
                                offer.pieces.data(), offer.count, timestamp_of(now));
    if (written == NGTCP2_ERR_STREAM_DATA_BLOCKED) {
      if (ngtcp2_conn_get_max_stream_data_left(conn_, offer.id) == 0)
        streams_.blocked();
      else
        has_credit = false; // for the whole connection
    } else if (written == NGTCP2_ERR_STREAM_SHUT_WR || written == NGTCP2_ERR_STREAM_NOT_FOUND) {
      streams_.stopped();
    } else {
      if (taken >= 0 && offer.id >= 0)
        streams_.taken(offer, static_cast<std::size_t>(taken));
      if (written != NGTCP2_ERR_WRITE_MORE)
        return written;
    }
  }
}

bool session::has_unacknowledged() const {
  return streams_.has_unacknowledged() || statistics_of(conn_).bytes_in_flight > 0;
}

// ---- ending

bool session::watch_peer(duration limit, time_point now) {
  if (streams_.answer_due && now >= *streams_.answer_due)
    fail(transport_errc::keepalive_timeout, std::string{meaning_of(transport_errc::keepalive_timeout)});
  else if (unanswered_since_ && now - *unanswered_since_ >= limit)
    fail(transport_errc::keepalive_timeout, "the peer acknowledges nothing");
  else if (streams_.is_stuck(limit, now)) // a new connection finds the packet size anew
    fail(transport_errc::keepalive_timeout,
         "data does not arrive; the path may have become too narrow for its packets");
  const bool is_overdue =
    streams_.answer_due || (unanswered_since_ && now - *unanswered_since_ >= ping_again_after);
  if (is_overdue && now - pinged_at_ >= ping_again_after)
    streams_.wants_ping = true;
  return streams_.wants_ping;
}

// The first error is kept, as those of callbacks say more than ngtcp2 does afterwards.
void session::fail(transport_errc code, std::string detail) {
  if (!error_)
    error_ = transport_error{code, std::move(detail)};
}

void session::library_failed(int code) {
  library_error_ = code;
  if (code == NGTCP2_ERR_DRAINING) {
    auto why = why_peer_closed();
    fail(why.code, std::move(why.detail));
  } else if (code == NGTCP2_ERR_IDLE_CLOSE) {
    fail(transport_errc::keepalive_timeout, "the peer has been silent for too long");
  } else if (code == NGTCP2_ERR_RECV_VERSION_NEGOTIATION) {
    fail(transport_errc::negotiation_failed, "no protocol in common: the peer does not speak QUIC version 1");
  } else if (code == NGTCP2_ERR_CRYPTO) {
    const auto* alert =
      gnutls_alert_get_name(static_cast<gnutls_alert_description_t>(ngtcp2_conn_get_tls_alert(conn_)));
    fail(transport_errc::tls_failed, std::string{"TLS failed: "} + (alert ? alert : "no reason given"));
  } else {
    fail(transport_errc::mux_violation, std::string{"QUIC failed: "} + ngtcp2_strerror(code));
  }
}

transport_error session::why_peer_closed() const {
  const auto reason = peer_close_reason(conn_);
  const auto code = reason.error_code;
  if (reason.type == application_close || code == NGTCP2_NO_ERROR || code == NGTCP2_APPLICATION_ERROR)
    return {transport_errc::closed_remotely, "the peer closed the connection"};
  if (code == NGTCP2_CONNECTION_REFUSED)
    return {transport_errc::connection_lost, "the peer refused the connection"};
  if (code == first_tls_alert + GNUTLS_A_NO_APPLICATION_PROTOCOL)
    return {transport_errc::negotiation_failed, "no protocol in common: the peer does not speak libp2p"};
  if (code >= first_tls_alert && code <= last_tls_alert)
    return {transport_errc::tls_failed,
            "TLS failed: the peer sent alert " + std::to_string(code - first_tls_alert)};
  return {transport_errc::connection_lost,
          "the peer closed the connection with QUIC error " + std::to_string(code)};
}

void session::close(transport_errc why, time_point now) {
  if (!conn_ || library_error_ == NGTCP2_ERR_DRAINING || library_error_ == NGTCP2_ERR_IDLE_CLOSE ||
      library_error_ == NGTCP2_ERR_DROP_CONN || library_error_ == NGTCP2_ERR_RETRY ||
      library_error_ == NGTCP2_ERR_RECV_VERSION_NEGOTIATION)
    return;
  callbacks::receiver = this;
  // Never an application's close, for which ngtcp2 0.12 can abort at the end of the handshake.
  close_reason reason{};
  reason.type = transport_close;
  if (why == transport_errc::not_allowed || why == transport_errc::too_many_handshakes)
    reason.error_code = NGTCP2_CONNECTION_REFUSED;
  else if (library_error_ == NGTCP2_ERR_CRYPTO)
    reason.error_code = first_tls_alert + ngtcp2_conn_get_tls_alert(conn_);
  else if (library_error_ != 0)
    reason.error_code = ngtcp2_err_infer_quic_transport_error_code(library_error_);
  std::array<std::uint8_t, packet_max> packet{};
  const auto written = ngtcp2_conn_write_connection_close(conn_, nullptr, nullptr, packet.data(),
                                                          packet.size(), &reason, timestamp_of(now));
  if (const auto size = static_cast<std::size_t>(written); written > 0)
    host_.transmit(path_, {packet.data(), size}, size);
}

} // namespace troupe::transport::quic
