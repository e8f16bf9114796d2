// SPDX-License-Identifier: BSD-3-Clause
// Our records against those of libssl, and against a peer that has the keys but breaks the rules.
#include "transport/tls/record_layer.hpp"

#include "messages/types/random_stream.hpp"
#include "tests/support/tls_pair.hpp"

#include <catch2/catch.hpp>

#include <openssl/ssl.h>

namespace record_layer_test {

using namespace troupe;
using namespace troupe::transport;
using namespace troupe::transport::tls;

namespace {

using owned_context = std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)>;
using owned_session = std::unique_ptr<SSL, decltype(&SSL_free)>;

/// An engine, and a session of libssl with its default settings. As a server, that one sends two tickets.
struct mixed_pair {
  explicit mixed_pair(engine::role our_role, EVP_PKEY* their_key = EVP_EC_gen("P-256"))
    : ours(*node.context, our_role, std::nullopt, {}, out) {
    auto* certificate = make_certificate(their_key, test::tls_host(2));
    REQUIRE(SSL_use_cert_and_key(theirs.get(), certificate, their_key, nullptr, 1) == 1);
    X509_free(certificate);
    EVP_PKEY_free(their_key);
    SSL_set_bio(theirs.get(), BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
    (our_role == engine::role::client ? SSL_set_accept_state : SSL_set_connect_state)(theirs.get());
  }

  void shake_hands() {
    for (int round = 0; round < 5 && ours.handshake() == handshake_state::wants_input; ++round) {
      carry_ours();
      SSL_do_handshake(theirs.get());
      carry_theirs(wire.size());
    }
    INFO(ours.error_detail());
    REQUIRE(ours.handshake() == handshake_state::done);
    REQUIRE(ours.remote() == test::tls_host(2).id());
    carry_ours();
    REQUIRE(SSL_do_handshake(theirs.get()) == 1);
  }

  void carry_ours() {
    BIO_write(SSL_get_rbio(theirs.get()), out.outgoing.data(), static_cast<int>(out.outgoing.size()));
    out.outgoing.clear();
  }
  bool carry_theirs(std::size_t limit) {
    std::size_t size = 0;
    BIO_read_ex(SSL_get_wbio(theirs.get()), wire.data(), limit, &size);
    ours.feed(byte_view{wire}.first(size));
    return size > 0;
  }

  /// Sends data to the engine and back. Its input and its reads are cut at random.
  void echo(std::size_t size) {
    bytes sent(size), received;
    random.fill(sent);
    REQUIRE(SSL_write(theirs.get(), sent.data(), static_cast<int>(size)) > 0);
    while (carry_theirs(random_size()))
      for (bool has_more = true; has_more;) {
        bytes room(random_size());
        const auto filled = ours.read(room);
        received.insert(received.end(), room.data(), room.data() + filled);
        has_more = filled == room.size();
      }
    INFO(ours.error_detail());
    REQUIRE(received == sent);
    REQUIRE(ours.write(sent));
    carry_ours();
    bytes returned(size);
    for (std::size_t have = 0, got = 0; have < size; have += got)
      REQUIRE(SSL_read_ex(theirs.get(), returned.data() + have, size - have, &got) == 1);
    REQUIRE(returned == sent);
  }
  std::size_t random_size() { return 1 + random.below(std::uint64_t{1} << random.below(17)); }

  test::tls_node node{1};
  io_buffers out;
  engine ours;
  owned_context settings{SSL_CTX_new(TLS_method()), SSL_CTX_free};
  owned_session theirs{SSL_new(settings.get()), SSL_free};
  bytes wire = bytes(64 * 1024);
  random_stream random{1};
};

traffic_key key_of(std::uint8_t seed, std::size_t secret_size = 32) {
  static const auto* const aes_128 = [] {
    const owned_context settings{SSL_CTX_new(TLS_method()), SSL_CTX_free};
    return SSL_CIPHER_find(owned_session{SSL_new(settings.get()), SSL_free}.get(), bytes{0x13, 1}.data());
  }();
  return {*aes_128, secret{{seed}, secret_size}};
}

/// A record layer, and the keys of its peer.
struct crafted_session {
  explicit crafted_session(bool is_client = true)
    : layer(key_of(1), key_of(2), is_client, record_content_max, answers) {}

  bytes seal(content_type type, const bytes& content) {
    bytes record;
    REQUIRE(peer_key.seal(type, content, record));
    return record;
  }
  std::size_t read(byte_view records) { return layer.read(records, room); }
  std::size_t hear(content_type type, const bytes& content) { return read(seal(type, content)); }

  /// Checks that the session has ended, and returns the alert that the peer gets.
  int alert() {
    REQUIRE_FALSE(layer.failure().empty());
    REQUIRE(hear(content_type::data, {1}) == 0);
    REQUIRE_FALSE(layer.write(bytes{1}));
    REQUIRE(answers.size() == 24);
    bytes content(2);
    REQUIRE(key_of(1).open({23, 3, 3, 0, 19}, byte_view{answers}.subspan(5), content.data()) ==
            content_type::alert);
    return content[1];
  }

  traffic_key peer_key = key_of(2);
  bytes answers;
  bytes room = bytes(100);
  record_layer layer;
};

} // namespace

TEST_CASE("tls records: libssl agrees on data, padding, key updates and the end", "[unit][tls]") {
  const auto role = GENERATE(engine::role::client, engine::role::server);
  const auto suite = GENERATE(as<std::string>{}, "TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384",
                              "TLS_CHACHA20_POLY1305_SHA256");
  mixed_pair pair{role};
  auto* theirs = pair.theirs.get();
  REQUIRE(SSL_set_ciphersuites(theirs, suite.c_str()) == 1);
  pair.shake_hands();
  for (const int update :
       {SSL_KEY_UPDATE_REQUESTED, SSL_KEY_UPDATE_NOT_REQUESTED, SSL_KEY_UPDATE_REQUESTED}) {
    for (const std::size_t size : {1u, 16'383u, 16'384u, 16'385u, 200'000u})
      pair.echo(size);
    REQUIRE(SSL_key_update(theirs, update) == 1);
    REQUIRE(SSL_set_block_padding(theirs, 1000) == 1);
  }
  for (int i = 0; i < 300; ++i) // The number of a record then needs two bytes.
    pair.echo(3);
  pair.ours.shutdown();
  pair.carry_ours();
  bytes room(1);
  REQUIRE(SSL_get_error(theirs, SSL_read(theirs, room.data(), 1)) == SSL_ERROR_ZERO_RETURN);
  REQUIRE(SSL_shutdown(theirs) == 1);
  pair.carry_theirs(pair.wire.size());
  REQUIRE(pair.ours.read(room) == 0);
  REQUIRE(pair.ours.closed());
}

TEST_CASE("tls records: a client that asks for short records gets them", "[unit][tls]") {
  mixed_pair pair{engine::role::server};
  REQUIRE(SSL_set_tlsext_max_fragment_length(pair.theirs.get(), TLSEXT_max_fragment_length_512) == 1);
  pair.shake_hands();
  pair.echo(5000);
}

TEST_CASE("tls records: a peer may have another kind of key, and another group", "[unit][tls]") {
  const auto role = GENERATE(engine::role::client, engine::role::server);
  const bool is_rsa = GENERATE(false, true);
  mixed_pair pair{role, is_rsa ? EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", std::size_t{2048})
                               : EVP_EC_gen("P-384")};
  REQUIRE(SSL_set1_groups_list(pair.theirs.get(), is_rsa ? "P-256" : "P-521:P-384") == 1);
  pair.shake_hands();
  pair.echo(100);
}

TEST_CASE("tls records: no byte of a changed, repeated or skipped record is read", "[unit][tls]") {
  const bytes content(10, 7);
  for (std::size_t place = 0; place < 5 + content.size() + record_trailer_size; ++place) {
    crafted_session session;
    auto record = session.seal(content_type::data, content);
    record.at(place) ^= 1;
    record.resize(400); // It may announce a greater length now.
    REQUIRE(session.read(record) == 0);
    REQUIRE(session.room == bytes(100));
    REQUIRE(session.alert() == (place == 0 ? SSL_AD_UNEXPECTED_MESSAGE : SSL_AD_BAD_RECORD_MAC));
  }
  crafted_session repeated, skipped;
  const auto first = skipped.seal(content_type::data, content);
  REQUIRE(skipped.hear(content_type::data, content) == 0);
  REQUIRE(skipped.alert() == SSL_AD_BAD_RECORD_MAC);
  REQUIRE(repeated.read(first) == content.size());
  REQUIRE(repeated.read(first) == 0);
  REQUIRE(repeated.alert() == SSL_AD_BAD_RECORD_MAC);
}

TEST_CASE("tls records: an impossible length is refused from the header alone", "[unit][tls]") {
  crafted_session too_long, too_short;
  too_long.read(bytes{23, 3, 3, 0x40, 18});
  REQUIRE(too_long.alert() == SSL_AD_RECORD_OVERFLOW);
  too_short.read(bytes{23, 3, 3, 0, 16});
  REQUIRE(too_short.alert() == SSL_AD_BAD_RECORD_MAC);
}

TEST_CASE("tls records: content against the rules ends the session with an alert", "[unit][tls]") {
  const auto alert_for = [](content_type type, const bytes& content, bool is_client = true) {
    crafted_session session{is_client};
    REQUIRE(session.hear(type, content) == 0);
    return session.alert();
  };
  constexpr auto message = content_type::handshake;
  REQUIRE(alert_for(content_type::padding, {0, 0}) == SSL_AD_UNEXPECTED_MESSAGE);
  REQUIRE(alert_for(content_type{20}, {1}) == SSL_AD_UNEXPECTED_MESSAGE);
  REQUIRE(alert_for(content_type::alert, {1}) == SSL_AD_DECODE_ERROR);
  REQUIRE(alert_for(message, {}) == SSL_AD_UNEXPECTED_MESSAGE);
  REQUIRE(alert_for(message, {SSL3_MT_CERTIFICATE_REQUEST, 0, 0, 0}) == SSL_AD_UNEXPECTED_MESSAGE);
  REQUIRE(alert_for(message, {SSL3_MT_NEWSESSION_TICKET, 0, 0, 9}, false) == SSL_AD_UNEXPECTED_MESSAGE);
  REQUIRE(alert_for(message, {SSL3_MT_NEWSESSION_TICKET, 1, 0, 1}) == SSL_AD_DECODE_ERROR);
  REQUIRE(alert_for(message, {SSL3_MT_KEY_UPDATE, 0, 0, 0}) == SSL_AD_DECODE_ERROR);
  REQUIRE(alert_for(message, {SSL3_MT_KEY_UPDATE, 0, 0, 1, 2}) == SSL_AD_ILLEGAL_PARAMETER);
  REQUIRE(alert_for(message, {SSL3_MT_KEY_UPDATE, 0, 0, 1, 0, 4}) == SSL_AD_UNEXPECTED_MESSAGE);
}

TEST_CASE("tls records: a message may span records, but nothing may come between them", "[unit][tls]") {
  crafted_session session;
  session.hear(content_type::handshake, {SSL3_MT_NEWSESSION_TICKET, 0, 0, 2, 9});
  session.hear(content_type::handshake, {9, SSL3_MT_KEY_UPDATE, 0});
  session.hear(content_type::handshake, {0, 1, 0});
  session.peer_key.update();
  session.hear(content_type::alert, {1, SSL_AD_USER_CANCELLED});
  REQUIRE(session.hear(content_type::data, {1}) == 1);
  session.hear(content_type::handshake, {SSL3_MT_KEY_UPDATE});
  REQUIRE(session.hear(content_type::data, {1}) == 0);
  REQUIRE(session.alert() == SSL_AD_UNEXPECTED_MESSAGE);
}

TEST_CASE("tls records: many requests for a key update get one answer, before the next data", "[unit][tls]") {
  crafted_session session;
  for (int i = 0; i < 3; ++i) {
    session.hear(content_type::handshake, {SSL3_MT_KEY_UPDATE, 0, 0, 1, 1});
    session.peer_key.update();
  }
  REQUIRE(session.answers.empty());
  REQUIRE(session.layer.write(bytes{7}));
  bytes wanted;
  auto key = key_of(1);
  key.seal(content_type::handshake, bytes{SSL3_MT_KEY_UPDATE, 0, 0, 1, 0}, wanted);
  key.update();
  key.seal(content_type::data, bytes{7}, wanted);
  REQUIRE(session.answers == wanted);
}

TEST_CASE("tls records: a key is replaced when it has sealed its share of records", "[unit][tls]") {
  bytes sent, wanted;
  record_layer layer{key_of(1), key_of(2), true, 1, sent, 2};
  REQUIRE(layer.write(bytes(5, 7)));
  auto key = key_of(1);
  for (int record = 1; record <= 5; ++record) {
    key.seal(content_type::data, bytes{7}, wanted);
    if (record % 2 == 0) {
      key.seal(content_type::handshake, bytes{SSL3_MT_KEY_UPDATE, 0, 0, 1, 0}, wanted);
      key.update();
    }
  }
  REQUIRE(sent == wanted);
}

TEST_CASE("tls records: only so many in a row may bring no data", "[unit][tls]") {
  crafted_session session;
  for (int round = 0; round < 2; ++round) {
    REQUIRE(session.hear(content_type::data, {1}) == 1);
    for (std::size_t i = 0; i < record_layer::idle_records_max; ++i)
      session.hear(content_type::data, {});
  }
  REQUIRE(session.layer.failure().empty());
  session.hear(content_type::data, {});
  REQUIRE(session.alert() == SSL_AD_UNEXPECTED_MESSAGE);
}

TEST_CASE("tls records: without a secret nothing is sent", "[unit][tls]") {
  bytes out;
  record_layer layer{key_of(1, 0), key_of(2), true, record_content_max, out};
  REQUIRE_FALSE(layer.write(bytes{1}));
  REQUIRE(layer.failure() == "OpenSSL cannot encrypt a record");
  REQUIRE(out.empty());
}

} // namespace record_layer_test
