// SPDX-License-Identifier: BSD-3-Clause
// The input is tried as a token, as the header of one, as claims with a valid signature, and as a key set.
#include "messages/crypto/web_token.hpp"
#include "messages/types/bytes.hpp"

#include <sodium.h>

#include <cstdlib>

using namespace troupe;

namespace {

const token_rules rules{"i", {"a"}};
constexpr std::uint64_t now_ms = 1'000'000;
constexpr std::string_view good_claims = R"({"iss":"i","aud":"a","sub":"s","exp":2000})";

/// Nobody has the private parts of the first three keys.
key_set make_keys() {
  auto text = key_set::generate();
  text.insert(text.find('[') + 1, R"({"kty":"RSA","e":"AQAB","n":")" + std::string(341, '_') + R"(w"},
    {"kty":"EC","crv":"P-256","x":"YEkMlH3cpCU7R-rhF_EjFFRig7bP9BkiEGgdP2cWdh8",
     "y":"rkh2j3vAStt359l8OWMe0mHgPgl-PTRuM3gORoAFOdQ","kid":"k"},
    {"x":"41rfT69G5pb0FViVQAofvmibezDAR3XRqIHknLq8ee4","kty":"OKP","crv":"Ed25519","kid":"k"},)");
  return key_set::parse(text, true).value();
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const auto keys = make_keys();
  const auto text = as_text(byte_view{data, size});
  std::string header(2 * size + 8, '\0');
  header =
    sodium_bin2base64(header.data(), header.size(), data, size, sodium_base64_VARIANT_URLSAFE_NO_PADDING);
  for (const auto& forged : {std::string{text}, header + ".e30." + std::string(86, 'Q')})
    if (const auto valid = keys.verify(forged, rules, now_ms);
        valid || valid.error().text.find("issuer") != std::string::npos)
      std::abort();

  const auto token = keys.sign(text).value();
  if (const auto valid = keys.verify(token, rules, now_ms);
      valid ? valid->claims != text || valid->subject.empty() || valid->expires_ms < now_ms
            : text == good_claims)
    std::abort();

  if (const auto other = key_set::parse(text, size % 2 == 0)) {
    if (other->verify(token, rules, now_ms))
      std::abort();
    if (const auto own = other->sign(good_claims))
      static_cast<void>(other->verify(*own, rules, now_ms));
  }
  return 0;
}
