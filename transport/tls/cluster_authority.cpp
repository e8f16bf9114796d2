// SPDX-License-Identifier: BSD-3-Clause
#include "transport/tls/cluster_authority.hpp"

#include <fmt/format.h>
#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>

#include <cstdio>
#include <cstring>
#include <memory>

#include <fcntl.h>
#include <unistd.h>

namespace troupe::transport::tls {
namespace {

template <auto Free>
struct cluster_freed_by {
  template <class T>
  void operator()(T* object) const {
    Free(object);
  }
};
using certificate_ptr = std::unique_ptr<X509, cluster_freed_by<X509_free>>;
using key_ptr = std::unique_ptr<EVP_PKEY, cluster_freed_by<EVP_PKEY_free>>;
using bio_ptr = std::unique_ptr<BIO, cluster_freed_by<BIO_free>>;
using x509_extension_ptr = std::unique_ptr<X509_EXTENSION, cluster_freed_by<X509_EXTENSION_free>>;

constexpr const char* authority_name = "authority";
// A clock that is a little behind must not refuse a new certificate.
constexpr std::chrono::hours valid_before{24};

tl::unexpected<explained> openssl_failed(const std::string& doing) {
  const auto code = ERR_peek_last_error();
  ERR_clear_error();
  const char* why = ERR_reason_error_string(code);
  return tl::unexpected(explained{fmt::format("{}: {}", doing, why ? why : "OpenSSL failed")});
}

/// Writes a new file with what `write` makes. Whatever happens, it is complete or missing.
template <class Write>
expected<void, explained> write_pem(const std::filesystem::path& path, const Write& write,
                                    bool replaces = false) {
  const bio_ptr made{BIO_new(BIO_s_mem())};
  const char* text = nullptr;
  const auto size = made && write(made.get()) == 1 ? BIO_get_mem_data(made.get(), &text) : 0;
  if (size <= 0)
    return openssl_failed(path.string());
  const auto draft = path.string() + ".new";
  ::unlink(draft.c_str()); // left over from a process that was killed
  const int file = ::open(draft.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  const bool written =
    file >= 0 && ::write(file, text, static_cast<std::size_t>(size)) == size && ::fsync(file) == 0;
  const bool closed =
    file >= 0 && ::close(file) == 0; // some file systems notice only now that the disk is full
  // link() never overwrites a file.
  const bool done = written && closed && (replaces ? ::rename : ::link)(draft.c_str(), path.c_str()) == 0;
  const int why = errno;
  ::unlink(draft.c_str());
  return done ? expected<void, explained>{}
              : unexpected(
                  explained{fmt::format("{} cannot be written: {}", path.string(), std::strerror(why))});
}

template <class Object, class Read>
Object read_pem(const std::filesystem::path& path, const Read& read) {
  const bio_ptr in{BIO_new_file(path.c_str(), "r")};
  return Object{in ? read(in.get(), nullptr, nullptr, nullptr) : nullptr};
}

bool add_extension(X509& to, X509& issuer, int which, const char* value) {
  X509V3_CTX context;
  X509V3_set_ctx(&context, &issuer, &to, nullptr, nullptr, 0);
  const x509_extension_ptr made{X509V3_EXT_conf_nid(nullptr, &context, which, value)};
  return made && X509_add_ext(&to, made.get(), -1) == 1;
}

bool set_subject(X509& of, const std::string& cluster, const std::string& name) {
  auto* subject = X509_get_subject_name(&of);
  const auto add = [&](const char* field, const std::string& value) {
    return X509_NAME_add_entry_by_txt(subject, field, MBSTRING_UTF8,
                                      reinterpret_cast<const unsigned char*>(value.data()),
                                      static_cast<int>(value.size()), -1, 0) == 1;
  };
  return add("O", cluster) && add("CN", name);
}

bool set_serial_and_times(X509& of, std::chrono::seconds valid_for) {
  std::uint64_t serial = 0;
  return RAND_bytes(reinterpret_cast<unsigned char*>(&serial), sizeof serial) == 1 &&
         ASN1_INTEGER_set_uint64(X509_get_serialNumber(&of), serial >> 1) == 1 &&
         X509_gmtime_adj(X509_getm_notBefore(&of), -std::chrono::seconds{valid_before}.count()) &&
         X509_gmtime_adj(X509_getm_notAfter(&of), valid_for.count());
}

/// Everything but the issuer, the extensions and the signature.
certificate_ptr begin_certificate(EVP_PKEY& key, const std::string& cluster, const std::string& name,
                                  std::chrono::seconds valid_for) {
  certificate_ptr made{X509_new()};
  const bool good = made && X509_set_version(made.get(), X509_VERSION_3) == 1 &&
                    set_serial_and_times(*made, valid_for) && set_subject(*made, cluster, name) &&
                    X509_set_pubkey(made.get(), &key) == 1;
  return good ? std::move(made) : nullptr;
}

/// The key in NAME.key. It is made if it is missing, but not if there is a certificate already. So what was
/// interrupted can go on.
expected<key_ptr, explained> key_for(const std::filesystem::path& folder, const std::string& name) {
  const auto path = folder / (name + ".key");
  if (const auto certificate = folder / (name + ".pem"); std::filesystem::exists(certificate))
    return unexpected(explained{certificate.string() + " exists already"});
  if (!std::filesystem::exists(path)) {
    const key_ptr key{EVP_EC_gen("P-256")};
    const auto written = write_pem(path, [&](BIO* out) {
      return key ? PEM_write_bio_PrivateKey(out, key.get(), nullptr, nullptr, 0, nullptr, nullptr) : 0;
    });
    if (!written)
      return unexpected(written.error());
  }
  auto key = read_pem<key_ptr>(path, [](auto... with) { return PEM_read_bio_PrivateKey(with...); });
  if (!key)
    return openssl_failed(path.string() + " cannot be read (delete it, and try again)");
  return key;
}

expected<void, explained> write_certificate(const std::filesystem::path& folder, const std::string& name,
                                            X509& certificate) {
  return write_pem(folder / (name + ".pem"), [&](BIO* out) { return PEM_write_bio_X509(out, &certificate); });
}

/// The organisation in the subject, which is the id of the cluster.
std::string cluster_of(X509& certificate) {
  char text[128] = {};
  X509_NAME_get_text_by_NID(X509_get_subject_name(&certificate), NID_organizationName, text, sizeof text);
  return text;
}

} // namespace

expected<void, explained> make_cluster_authority(const std::filesystem::path& folder,
                                                 const std::string& cluster) {
  const auto key = key_for(folder, authority_name);
  if (!key)
    return unexpected(key.error());
  const auto made = begin_certificate(**key, cluster, authority_name, cluster_certificates_last);
  if (!made || X509_set_issuer_name(made.get(), X509_get_subject_name(made.get())) != 1 ||
      !add_extension(*made, *made, NID_basic_constraints, "critical,CA:TRUE") ||
      !add_extension(*made, *made, NID_key_usage, "critical,keyCertSign") ||
      !add_extension(*made, *made, NID_subject_key_identifier, "hash") ||
      X509_sign(made.get(), key->get(), EVP_sha256()) == 0)
    return openssl_failed("the authority cannot be made");
  return write_certificate(folder, authority_name, *made);
}

expected<void, explained> issue_cluster_certificate(const std::filesystem::path& folder,
                                                    const std::string& name, std::chrono::seconds valid_for) {
  const auto authority = read_pem<certificate_ptr>(folder / "authority.pem",
                                                   [](auto... with) { return PEM_read_bio_X509(with...); });
  const auto authority_key = read_pem<key_ptr>(folder / "authority.key",
                                               [](auto... with) { return PEM_read_bio_PrivateKey(with...); });
  if (!authority || !authority_key)
    return openssl_failed(fmt::format("the authority in {} cannot be read", folder.string()));
  const auto key = key_for(folder, name);
  if (!key)
    return unexpected(key.error());
  const auto made = begin_certificate(**key, cluster_of(*authority), name, valid_for);
  if (!made || X509_set_issuer_name(made.get(), X509_get_subject_name(authority.get())) != 1 ||
      !add_extension(*made, *authority, NID_basic_constraints, "critical,CA:FALSE") ||
      !add_extension(*made, *authority, NID_key_usage, "critical,digitalSignature") ||
      X509_sign(made.get(), authority_key.get(), EVP_sha256()) == 0)
    return openssl_failed(fmt::format("the certificate of {} cannot be made", name));
  return write_certificate(folder, name, *made);
}

expected<void, explained> renew_cluster_certificate(const std::filesystem::path& folder,
                                                    const std::string& name, std::chrono::seconds valid_for) {
  const auto read_certificate = [&](const std::string& of) {
    return read_pem<certificate_ptr>(folder / (of + ".pem"),
                                     [](auto... with) { return PEM_read_bio_X509(with...); });
  };
  const auto authority = read_certificate(authority_name);
  const auto key = read_pem<key_ptr>(folder / "authority.key",
                                     [](auto... with) { return PEM_read_bio_PrivateKey(with...); });
  if (!authority || !key || X509_check_private_key(authority.get(), key.get()) != 1)
    return openssl_failed(
      fmt::format("the authority in {} cannot be read (this needs its authority.key)", folder.string()));
  const auto certificate = read_certificate(name);
  if (!certificate || X509_verify(certificate.get(), key.get()) != 1 ||
      !set_serial_and_times(*certificate, valid_for) ||
      X509_sign(certificate.get(), key.get(), EVP_sha256()) == 0)
    return openssl_failed(fmt::format("the certificate of {} cannot be renewed", name));
  return write_pem(
    folder / (name + ".pem"), [&](BIO* out) { return PEM_write_bio_X509(out, certificate.get()); }, true);
}

} // namespace troupe::transport::tls
