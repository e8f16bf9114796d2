// SPDX-License-Identifier: BSD-3-Clause
#include "transport/http/https_context.hpp"
#include "transport/tls/without_cleanup.hpp"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include <fstream>
#include <utility>

namespace troupe::transport {
namespace {

https_context new_https_context() {
  tls::skip_cleanup_at_exit();
  ERR_clear_error();
  https_context context{SSL_CTX_new(TLS_server_method()), SSL_CTX_free};
  if (!context)
    throw std::bad_alloc{};
  SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION);
  SSL_CTX_set_cipher_list(context.get(), "ECDHE+AESGCM:ECDHE+CHACHA20");
  // Many peers close without TLS's close_notify. That is safe, as HTTP's lengths reveal a message that was
  // cut off.
  SSL_CTX_set_options(context.get(), SSL_OP_NO_RENEGOTIATION | SSL_OP_IGNORE_UNEXPECTED_EOF);
  // Without RELEASE_BUFFERS, each idle connection would keep 34 KB.
  SSL_CTX_set_mode(context.get(), SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                                    SSL_MODE_RELEASE_BUFFERS);
  SSL_CTX_set_read_ahead(context.get(), 1);
  SSL_CTX_set_session_cache_mode(context.get(),
                                 SSL_SESS_CACHE_OFF); // Tickets resume sessions, and need no memory.
  // OpenSSL would otherwise ask for a password on the terminal, and block the server.
  SSL_CTX_set_default_passwd_cb(context.get(), [](char*, int, int, void*) { return -1; });
  return context;
}

unexpected<explained> unusable_pem(const std::string& file, const char* wanted) {
  const auto code = ERR_get_error();
  const auto* const reason = ERR_reason_error_string(code);
  ERR_clear_error();
  return unexpected(
    explained{fmt::format("{} must have {} in PEM: {}", file, wanted,
                          ERR_SYSTEM_ERROR(code) ? std::generic_category().message(ERR_GET_REASON(code))
                          : reason != nullptr    ? reason
                                                 : "it is malformed")});
}

std::string start_of_pem(const std::string& file) {
  std::string text(64U << 10U, '\0');
  text.resize(static_cast<std::size_t>(std::ifstream{file}.read(text.data(), std::ssize(text)).gcount()));
  return text;
}

} // namespace

expected<std::shared_ptr<server_certificate>, explained>
server_certificate::load(std::string chain_file, std::string key_file,
                         std::function<void(const std::string&)> warn) {
  auto loaded = std::make_shared<server_certificate>();
  loaded->chain_file_ = std::move(chain_file);
  loaded->key_file_ = std::move(key_file);
  loaded->warn_ = std::move(warn);
  return loaded->read_if_changed().map([&] { return loaded; });
}

/// The contents are compared, as the time of a file can stay the same when a link or a mount replaces it.
expected<void, explained> server_certificate::read_if_changed() {
  read_at_ = std::chrono::steady_clock::now();
  constexpr std::time_t day = 86'400;
  auto soon = std::time(nullptr) + 2 * day;
  // The day counts as a change, so that the warnings come again.
  const auto hash = std::hash<std::string>{}(start_of_pem(chain_file_) + start_of_pem(key_file_) +
                                             std::to_string(soon / day));
  if (std::exchange(content_hash_, hash) == hash && context_)
    return {};
  auto context = new_https_context();
  if (SSL_CTX_use_certificate_chain_file(context.get(), chain_file_.c_str()) != 1)
    return unusable_pem(chain_file_, "a chain of certificates");
  if (SSL_CTX_use_PrivateKey_file(context.get(), key_file_.c_str(), SSL_FILETYPE_PEM) != 1 ||
      SSL_CTX_check_private_key(context.get()) != 1)
    return unusable_pem(key_file_, "the certificate's key, without a password,");
  if (warn_ && X509_cmp_time(X509_get0_notAfter(SSL_CTX_get0_certificate(context.get())), &soon) < 0)
    warn_(
      fmt::format("the certificate in {} has expired, or does so within two days: renew it", chain_file_));
  context_ = std::move(context);
  return {};
}

const https_context& server_certificate::current() {
  if (std::chrono::steady_clock::now() - read_at_ >= std::chrono::seconds{1})
    if (const auto read = read_if_changed(); !read && warn_)
      warn_("the previous certificate stays in use, as " + read.error().text);
  return context_;
}

} // namespace troupe::transport
