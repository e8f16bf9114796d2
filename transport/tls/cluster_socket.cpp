// SPDX-License-Identifier: BSD-3-Clause
#include "transport/tls/cluster_socket.hpp"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include <ctime>
#include <limits>
#include <utility>

#include <poll.h>

namespace troupe::transport::tls {
namespace {

std::string field_of(X509* certificate, int which) {
  char text[128] = {};
  if (certificate)
    X509_NAME_get_text_by_NID(X509_get_subject_name(certificate), which, text, sizeof text);
  return text;
}

int length_of(std::size_t size) {
  return static_cast<int>(std::min<std::size_t>(size, std::numeric_limits<int>::max()));
}

std::shared_ptr<SSL_CTX> read_context(const std::filesystem::path& folder, const std::string& name) {
  std::shared_ptr<SSL_CTX> made{SSL_CTX_new(TLS_method()), SSL_CTX_free};
  auto* const context = made.get();
  SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION);
  SSL_CTX_set_mode(context, SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_ENABLE_PARTIAL_WRITE);
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context, 0); // sessions are never resumed
  const auto file = [&](const std::string& which) { return (folder / which).string(); };
  if (SSL_CTX_use_certificate_chain_file(context, file(name + ".pem").c_str()) == 1 &&
      SSL_CTX_use_PrivateKey_file(context, file(name + ".key").c_str(), SSL_FILETYPE_PEM) == 1 &&
      SSL_CTX_load_verify_locations(context, file("authority.pem").c_str(), nullptr) == 1)
    return made;
  ERR_clear_error();
  return nullptr;
}

std::chrono::system_clock::time_point end_of(const X509* certificate) {
  std::tm end{};
  ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &end);
  return std::chrono::system_clock::from_time_t(::timegm(&end));
}

} // namespace

expected<std::shared_ptr<const cluster_credentials>, explained>
cluster_credentials::load(const std::filesystem::path& folder, const std::string& name, name_check accepts) {
  std::shared_ptr<cluster_credentials> made{new cluster_credentials};
  made->accepts_ = std::move(accepts);
  made->folder_ = folder;
  made->name_ = name;
  const auto context = made->context();
  if (!context)
    return unexpected(explained{fmt::format("{} has no usable certificate of {}: it needs {}.pem, {}.key and "
                                            "authority.pem (see troupe cluster init)",
                                            folder.string(), name, name, name)});
  made->cluster_ = field_of(SSL_CTX_get0_certificate(context.get()), NID_organizationName);
  return made;
}

std::shared_ptr<SSL_CTX> cluster_credentials::context() const {
  std::string stamp;
  for (std::error_code ignored;
       const auto& file : {name_ + ".pem", name_ + ".key", std::string{"authority.pem"}})
    stamp += fmt::format(
      "{} ", std::filesystem::last_write_time(folder_ / file, ignored).time_since_epoch().count());
  const std::scoped_lock lock{guard_};
  if (auto fresh =
        stamp == stamp_ ? nullptr : read_context(folder_, name_)) { // it fails while they are being copied
    context_ = std::move(fresh);
    stamp_ = stamp;
  }
  return context_;
}

std::chrono::system_clock::time_point cluster_credentials::valid_until() const {
  const auto current = context();
  const auto end = end_of(SSL_CTX_get0_certificate(current.get()));
  const auto* const authorities = X509_STORE_get0_objects(SSL_CTX_get_cert_store(current.get()));
  auto last_authority = std::chrono::system_clock::time_point{};
  for (int i = 0; i < sk_X509_OBJECT_num(authorities); ++i)
    if (const auto* authority = X509_OBJECT_get0_X509(sk_X509_OBJECT_value(authorities, i)))
      last_authority = std::max(last_authority, end_of(authority));
  return std::min(end, last_authority);
}

cluster_socket::cluster_socket(std::shared_ptr<const cluster_credentials> with, int descriptor, bool accepted)
  : with_(std::move(with)), ssl_(SSL_new(with_->context().get()), SSL_free) {
  SSL_set_fd(ssl_.get(), descriptor);
  if (accepted)
    SSL_set_accept_state(ssl_.get());
  else
    SSL_set_connect_state(ssl_.get());
}

bool cluster_socket::finish_handshake(std::chrono::milliseconds within) {
  const auto until = std::chrono::steady_clock::now() + within;
  while (shake_hands() && !secure_) {
    const auto left =
      std::chrono::duration_cast<std::chrono::milliseconds>(until - std::chrono::steady_clock::now());
    pollfd socket{SSL_get_fd(ssl_.get()), static_cast<short>(SSL_want_write(ssl_.get()) ? POLLOUT : POLLIN),
                  0};
    if (left.count() <= 0 || ::poll(&socket, 1, static_cast<int>(left.count())) <= 0) {
      why_ = "it does not answer";
      return false;
    }
  }
  return secure_;
}

bool cluster_socket::read(std::span<std::uint8_t> to, std::size_t& done) {
  done = 0;
  if (!shake_hands())
    return false;
  return !secure_ || judge(SSL_read(ssl_.get(), to.data(), length_of(to.size())), done);
}

bool cluster_socket::write(byte_view from, std::size_t& done) {
  done = 0;
  if (!shake_hands())
    return false;
  if (secure_)
    return !early_.empty() || from.empty() ||
           judge(SSL_write(ssl_.get(), from.data(), length_of(from.size())), done);
  // Taken at once, as the caller would ask again and again while the other side is silent.
  if (early_.size() + from.size() > early_bytes_max) {
    why_ = "too much was written before the handshake";
    return false;
  }
  early_.insert(early_.end(), from.begin(), from.end());
  done = from.size();
  return true;
}

std::size_t cluster_socket::buffered() const {
  return static_cast<std::size_t>(SSL_pending(ssl_.get()));
}

/// Continues the handshake if necessary, and then writes what has waited for it. Returns false if it has
/// failed.
bool cluster_socket::shake_hands() {
  ERR_clear_error(); // the queue is per thread, and may hold the failure of another connection
  std::size_t done = 0;
  if (!secure_) {
    if (const int result = SSL_do_handshake(ssl_.get()); result != 1)
      return judge(result, done);
    if (!check_name())
      return false;
    secure_ = true;
  }
  while (!early_.empty()) {
    if (!judge(SSL_write(ssl_.get(), early_.data(), length_of(early_.size())), done))
      return false;
    if (done == 0)
      break; // the socket is full
    early_.erase(early_.begin(), early_.begin() + static_cast<std::ptrdiff_t>(std::exchange(done, 0)));
  }
  return true;
}

bool cluster_socket::check_name() {
  const std::unique_ptr<X509, decltype(&X509_free)> theirs{SSL_get1_peer_certificate(ssl_.get()), X509_free};
  const auto name = field_of(theirs.get(), NID_commonName);
  if (with_->accepts_(name))
    return true;
  why_ = fmt::format("it has the certificate of '{}'", name);
  return false;
}

bool cluster_socket::judge(int result, std::size_t& done) {
  if (result > 0) {
    done = static_cast<std::size_t>(result);
    return true;
  }
  const int kind = SSL_get_error(ssl_.get(), result);
  if (kind == SSL_ERROR_WANT_READ || kind == SSL_ERROR_WANT_WRITE)
    return true;
  const char* const reason = ERR_reason_error_string(ERR_peek_last_error());
  why_ = reason ? reason : "it has closed the connection";
  if (const auto verified = SSL_get_verify_result(ssl_.get()); verified != X509_V_OK)
    why_ += fmt::format(" ({})", X509_verify_cert_error_string(verified));
  ERR_clear_error();
  return false;
}

} // namespace troupe::transport::tls
