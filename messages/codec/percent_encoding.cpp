// SPDX-License-Identifier: BSD-3-Clause
#include "messages/codec/percent_encoding.hpp"

#include <boost/url/encode.hpp>
#include <boost/url/grammar/alnum_chars.hpp>
#include <boost/url/grammar/lut_chars.hpp>
#include <boost/url/params_encoded_view.hpp>
#include <boost/url/parse_query.hpp>
#include <boost/url/pct_string_view.hpp>
#include <boost/url/rfc/pchars.hpp>

namespace troupe {
namespace {

namespace urls = boost::urls;
constexpr urls::grammar::lut_chars letters_and_digits{urls::grammar::alnum_chars};

} // namespace

std::string percent_encoded(std::string_view segment) {
  static constexpr auto plain = letters_and_digits + "-_~";
  urls::encoding_opts how;
  how.lower_case = true;
  return urls::encode(segment, plain, how);
}

std::string percent_encoded(std::string_view text, const char* plain) {
  return urls::encode(text, letters_and_digits + plain);
}

std::optional<std::string> percent_decoded(std::string_view text) {
  const auto valid = urls::make_pct_string_view(text);
  return valid ? std::optional{valid->decode()} : std::nullopt;
}

std::vector<std::pair<std::string, std::string>> form_fields(std::string_view text) {
  // Boost only takes a query whose every character is allowed there.
  static constexpr auto plain = urls::pchars + "/?";
  std::string strict;
  for (std::size_t at = 0; at < text.size(); ++at)
    if (plain(static_cast<unsigned char>(text[at])) ||
        (text[at] == '%' && urls::make_pct_string_view(text.substr(at, 3))))
      strict += text[at];
    else
      strict += urls::encode(text.substr(at, 1), plain);
  urls::encoding_opts how;
  how.space_as_plus = true;
  std::vector<std::pair<std::string, std::string>> fields;
  const auto query = urls::parse_query(strict).value();
  for (const auto& each : query)
    if (!each.key.empty() || each.has_value)
      fields.emplace_back(each.key.decode(how), each.value.decode(how));
  return fields;
}

} // namespace troupe
