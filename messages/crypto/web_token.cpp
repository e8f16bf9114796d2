// SPDX-License-Identifier: BSD-3-Clause
// The library José reads keys and checks signatures. It lacks EdDSA, which comes from libsodium.
#include "messages/crypto/web_token.hpp"
#include "messages/codec/hex.hpp"
#include "messages/codec/utf8.hpp"
#include "messages/crypto/random.hpp"

#include <boost/algorithm/string/replace.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sodium.h>
extern "C" {
#include <jose/jwk.h>
#include <jose/jws.h>
}

#include <algorithm>
#include <array>
#include <memory>

namespace troupe {
namespace {

using jansson_value = std::unique_ptr<json_t, void (*)(json_t*)>;
constexpr int base64url = sodium_base64_VARIANT_URLSAFE_NO_PADDING;

/// A name that occurs twice is refused, as another parser might take the other value.
jansson_value parse_jansson(std::string_view text, json_error_t* error = nullptr) {
  return {json_loadb(text.data(), text.size(),
                     JSON_REJECT_DUPLICATES | JSON_DECODE_INT_AS_REAL | JSON_ALLOW_NUL, error),
          json_decref};
}

std::string_view jansson_text(const json_t* value) {
  return {json_string_value(value), json_string_length(value)};
}

std::string_view jansson_text(const json_t* object, const char* name) {
  return jansson_text(json_object_get(object, name));
}

/// Returns the elements of an array, and any other value by itself.
std::vector<json_t*> one_or_many(json_t* value) {
  std::vector<json_t*> all;
  while (all.size() < json_array_size(value))
    all.push_back(json_array_get(value, all.size()));
  return json_is_array(value) ? all : std::vector{value};
}

/// A malformed text gives no bytes.
bytes base64_bytes(std::string_view text, int variant = base64url) {
  bytes decoded(text.size());
  std::size_t size = 0;
  const bool is_valid =
    !text.empty() && sodium_base642bin(decoded.data(), decoded.size(), text.data(), text.size(), nullptr,
                                       &size, nullptr, variant) == 0;
  decoded.resize(is_valid ? size : 0);
  return decoded;
}

std::string base64url_text(byte_view content) {
  std::string text(sodium_base64_encoded_len(content.size(), base64url), '\0');
  return sodium_bin2base64(text.data(), text.size(), content.data(), content.size(), base64url);
}

/// José would otherwise write a line to the standard error for each bad token.
jose_cfg_t* silent_jose() {
  thread_local const std::unique_ptr<jose_cfg_t, void (*)(jose_cfg_t*)> settings{jose_cfg(), jose_cfg_decref};
  jose_cfg_set_err_func(
    settings.get(), [](void*, const char*, int, std::uint64_t, const char*, va_list) {}, nullptr);
  return settings.get();
}

/// Some providers pad their numbers, or leave fields empty. José would refuse both.
void tidy_key(json_t* key) {
  for (const auto* name : {"alg", "use", "key_ops", "d", "p", "q", "dp", "dq", "qi"})
    if (const auto* const value = json_object_get(key, name);
        json_string_length(value) + json_array_size(value) == 0)
      json_object_del(key, name);
  for (const auto* name : {"n", "e", "x", "y", "k", "d"})
    if (const auto text = jansson_text(key, name); text.ends_with('='))
      json_object_set_new(key, name, json_stringn(text.data(), text.find('=')));
}

/// Returns none for a key that is too short, or is not meant for signatures.
std::vector<std::string_view> algorithms_of(const json_t* key) {
  const auto size_of = [&](const char* name) { return base64_bytes(jansson_text(key, name)).size(); };
  const auto type = jansson_text(key, "kty");
  const auto curve = jansson_text(key, "crv");
  const auto stated = jansson_text(key, "alg");
  const bool is_point = type == "EC" && size_of("x") > 0 && size_of("y") > 0;
  std::vector<std::string_view> all;
  if (type == "OKP" && curve == "Ed25519" && size_of("x") == crypto_sign_PUBLICKEYBYTES)
    all = {"EdDSA", "Ed25519"}; // These are two names for the same.
  else if (is_point && (curve == "P-256" || curve == "P-384" || curve == "P-521"))
    all = {curve == "P-256" ? "ES256" : curve == "P-384" ? "ES384" : "ES512"};
  else if (type == "RSA" && size_of("n") >= 256 && size_of("e") > 0)
    all = {"RS256", "RS384", "RS512", "PS256", "PS384", "PS512"};
  for (const auto& [name, size] : {std::pair{"HS256", 32U}, {"HS384", 48U}, {"HS512", 64U}})
    if (type == "oct" && size_of("k") >= size)
      all.emplace_back(name);
  // A key has one algorithm (RFC 8725, 3.1), which is the usual one unless the key names it.
  const auto own = stated.empty() && !all.empty() ? all.front() : stated;
  if (type != "OKP" || std::ranges::count(all, own) == 0)
    std::erase_if(all, [&](std::string_view each) { return each != own; });
  return jose_jwk_prm(silent_jose(), key, false, "verify") ? all : decltype(all){};
}

/// The token must have two dots.
bool has_signed(const json_t* key, std::string_view token) {
  const auto content = token.substr(0, token.rfind('.'));
  const std::string signature{token.substr(content.size() + 1)};
  const auto raw = base64_bytes(signature);
  if (jansson_text(key, "kty") == "OKP")
    return raw.size() == crypto_sign_BYTES && sodium_init() >= 0 &&
           crypto_sign_verify_detached(raw.data(), as_bytes(content).data(), content.size(),
                                       base64_bytes(jansson_text(key, "x")).data()) == 0;
  const std::string header{content.substr(0, content.find('.'))};
  const std::string payload{content.substr(header.size() + 1)};
  const jansson_value whole{json_pack("{ssssss}", "protected", header.c_str(), "payload", payload.c_str(),
                                      "signature", signature.c_str()),
                            json_decref};
  return whole && !raw.empty() && jose_jws_ver(silent_jose(), whole.get(), nullptr, key, false);
}

/// Returns "" if the key has no private part.
std::string signature_by(const json_t* key, const std::string& header, const std::string& payload) {
  if (const auto seed = base64_bytes(jansson_text(key, "d"));
      jansson_text(key, "kty") == "OKP" && seed.size() == crypto_sign_SEEDBYTES) {
    std::array<std::uint8_t, crypto_sign_PUBLICKEYBYTES> public_key{};
    std::array<std::uint8_t, crypto_sign_SECRETKEYBYTES> secret{};
    std::array<std::uint8_t, crypto_sign_BYTES> signature{};
    const auto content = header + '.' + payload;
    crypto_sign_seed_keypair(public_key.data(), secret.data(), seed.data());
    crypto_sign_detached(signature.data(), nullptr, as_bytes(content).data(), content.size(), secret.data());
    return base64url_text(signature);
  }
  const jansson_value whole{json_pack("{ss}", "payload", payload.c_str()), json_decref};
  const jansson_value how{json_pack("{ss}", "protected", header.c_str()), json_decref};
  const bool has_secret = !jansson_text(key, "d").empty() || !jansson_text(key, "k").empty();
  return std::string{has_secret && jose_jws_sig(silent_jose(), whole.get(), how.get(), key)
                       ? jansson_text(whole.get(), "signature")
                       : ""};
}

std::string serialize_jansson(const json_t* value) {
  std::string text(json_dumpb(value, nullptr, 0, JSON_COMPACT), '\0');
  json_dumpb(value, text.data(), text.size(), JSON_COMPACT | JSON_SORT_KEYS);
  return text;
}

unexpected<token_error> bad_token(const std::string& why, bool lacks_key = false) {
  return unexpected(token_error{"the token " + why, lacks_key});
}

/// The token must have a dot.
std::string claims_text_of(std::string_view token) {
  const auto rest = token.substr(token.find('.') + 1);
  return std::string{as_text(base64_bytes(rest.substr(0, rest.find('.'))))};
}

bool names_issuer(const json_t* claims, const std::string& issuer) {
  const std::string named{jansson_text(claims, "iss")};
  const auto wanted =
    boost::replace_first_copy(issuer, "{tenantid}", std::string{jansson_text(claims, "tid")});
  return !named.empty() && (named == wanted || "https://" + named == wanted);
}

expected<valid_token, token_error> check_claims(std::string_view text, const token_rules& rules,
                                                const json_t* signer, std::uint64_t now_ms) {
  constexpr double early_ms_max = 10'000; // The clock of the issuer may be a little ahead.
  constexpr double latest_ms = 1e15;
  const auto mended = mended_json(text); // A user's name with half an emoji must not lock that user out.
  const auto claims = parse_jansson(mended);
  const auto claim = [&](const char* name) { return json_object_get(claims.get(), name); };
  const auto subject = jansson_text(claim("sub"));
  if (!names_issuer(claims.get(), rules.issuer))
    return bad_token(claims ? "needs the issuer (iss) " + rules.issuer : "has claims that are no JSON");
  // Entra has the keys of all its tenants in one set, and their subjects are only unique within each tenant.
  const bool has_tenants = rules.issuer.find("{tenantid}") != std::string::npos;
  const std::string tenant{jansson_text(claim("tid"))}, bound_to{jansson_text(signer, "issuer")};
  if (has_tenants && (tenant.empty() || tenant.find('#') != std::string::npos ||
                      (!bound_to.empty() && !names_issuer(claims.get(), bound_to))))
    return bad_token("needs a tenant (tid) for which its key may sign");
  if (std::ranges::none_of(one_or_many(claim("aud")), [&](auto* each) {
        return !jansson_text(each).empty() && std::ranges::count(rules.audiences, jansson_text(each)) > 0;
      }))
    return bad_token(fmt::format("needs the audience (aud) {}", fmt::join(rules.audiences, " or ")));
  // Two subjects must not become one by being mended.
  if (subject.empty() || subject.size() > subject_max || subject.find('\0') != std::string_view::npos ||
      (mended != text && subject.find("\ufffd") != std::string_view::npos))
    return bad_token(fmt::format("needs a subject (sub) that is a text of 1 to {} bytes", subject_max));
  if (!json_is_number(claim("exp")) || (claim("nbf") != nullptr && !json_is_number(claim("nbf"))))
    return bad_token("needs an end (exp), and its times must be numbers");
  const auto expires_ms = std::min(1'000 * json_number_value(claim("exp")), latest_ms);
  if (expires_ms <= static_cast<double>(now_ms))
    return bad_token("has expired");
  if (1'000 * json_number_value(claim("nbf")) > static_cast<double>(now_ms) + early_ms_max)
    return bad_token("is not valid yet (nbf)");
  return valid_token{(has_tenants ? tenant + '#' : "") + std::string{subject}, std::string{text},
                     static_cast<std::uint64_t>(expires_ms)};
}

} // namespace

bool token_rules::is_issuer_of(std::string_view token) const {
  return token.size() <= web_token_max &&
         names_issuer(parse_jansson(mended_json(claims_text_of(token))).get(), issuer);
}

expected<key_set, explained> key_set::parse(std::string_view json, bool is_private) {
  json_error_t error{};
  const auto root = parse_jansson(json, &error);
  if (!root) // The text of the error could quote a secret.
    return unexpected(explained{fmt::format(
      "is no JSON Web Key Set: its JSON is malformed in line {}, column {}", error.line, error.column)});
  auto* const listed = json_object_get(root.get(), "keys");
  if (!json_is_array(listed) && jansson_text(root.get(), "kty").empty())
    return unexpected(explained{R"(is no JSON Web Key Set, which looks like {"keys": [{"kty": ...}]})"});
  const auto given = one_or_many(listed != nullptr ? listed : root.get());
  if (given.size() > keys_max)
    return unexpected(explained{fmt::format("has more than {} keys", keys_max)});
  key_set set;
  for (auto* each : given) {
    tidy_key(each);
    const std::string id{jansson_text(each, "kid")};
    auto algorithms = algorithms_of(each);
    const bool is_exposed =
      !is_private && (jansson_text(each, "kty") == "oct" || json_object_get(each, "d") != nullptr);
    // José takes an object with `keys` for a set, whose keys would have escaped these checks.
    if (!algorithms.empty() && !is_exposed && json_object_get(each, "keys") == nullptr)
      set.keys_.push_back({id, std::move(algorithms), serialize_jansson(each)});
    else if (jansson_text(each, "use") != "enc")
      set.unusable_.push_back(id);
  }
  if (given.empty() && !is_private) // A provider always has a key, so this is a failure, and no revocation.
    return unexpected(explained{"has no keys"});
  return set;
}

bool key_set::has(const std::string& signer) const {
  return std::ranges::count(keys_, signer, &key::json) > 0;
}

std::string key_set::generate() {
  std::array<std::uint8_t, 32> secret{};
  fill_from_system(secret);
  return fmt::format(R"({{"keys": [{{"kty": "oct", "alg": "HS256", "kid": "development", "k": "{}"}}]}})"
                     "\n",
                     base64url_text(secret));
}

expected<valid_token, token_error> key_set::verify(std::string_view token, const token_rules& rules,
                                                   std::uint64_t now_ms) const {
  if (token.size() > web_token_max || std::ranges::count(token, '.') != 2)
    return bad_token(fmt::format("is no signed JWT of at most {} bytes", web_token_max));
  const auto header = parse_jansson(as_text(base64_bytes(token.substr(0, token.find('.')))));
  if (!json_is_object(header.get()) || json_object_get(header.get(), "crit") != nullptr)
    return bad_token("has a header that is malformed, or that needs an extension (crit)");
  // A provider signs these with the same key and the same claims, but they log nobody in.
  if (const auto type = jansson_text(header.get(), "typ");
      type.ends_with("logout+jwt") || type.ends_with("secevent+jwt"))
    return bad_token("is a notice of the provider (typ), and no token of a user");
  const auto id = jansson_text(header.get(), "kid");
  for (const auto& each : keys_)
    if (std::ranges::count(each.algorithms, jansson_text(header.get(), "alg")) > 0 &&
        (id.empty() || each.id.empty() || each.id == id) && has_signed(parse_jansson(each.json).get(), token))
      return check_claims(claims_text_of(token), rules, parse_jansson(each.json).get(), now_ms)
        .map([&](valid_token valid) {
          valid.key = each.json;
          return valid;
        });
  return bad_token("is not signed by a known key, with the algorithm of that key", true);
}

expected<std::string, explained> key_set::sign(std::string_view claims) const {
  for (const auto& each : keys_) {
    const jansson_value fields{json_pack("{ssssss}", "typ", "JWT", "alg",
                                         std::string{each.algorithms.front()}.c_str(), "kid",
                                         each.id.c_str()),
                               json_decref};
    const auto header = base64url_text(as_bytes(serialize_jansson(fields.get())));
    const auto payload = base64url_text(as_bytes(claims));
    if (const auto signature = signature_by(parse_jansson(each.json).get(), header, payload);
        !signature.empty())
      return fmt::format("{}.{}.{}", header, payload, signature);
  }
  return unexpected(explained{"no key has a private part, so only their owner can make tokens"});
}

bytes secret_in_base64(std::string_view text) {
  return base64_bytes(text.substr(0, text.find('=')), sodium_base64_VARIANT_ORIGINAL_NO_PADDING);
}

bool is_hmac_of(std::string_view content, std::string_view secret, std::string_view signature) {
  std::array<std::uint8_t, crypto_auth_hmacsha256_BYTES> wanted{};
  crypto_auth_hmacsha256_state state;
  crypto_auth_hmacsha256_init(&state, as_bytes(secret).data(), secret.size());
  crypto_auth_hmacsha256_update(&state, as_bytes(content).data(), content.size());
  crypto_auth_hmacsha256_final(&state, wanted.data());
  const auto given = from_hex(signature).value_or(base64_bytes(signature, sodium_base64_VARIANT_ORIGINAL));
  return given.size() == wanted.size() && sodium_memcmp(given.data(), wanted.data(), wanted.size()) == 0;
}

} // namespace troupe
