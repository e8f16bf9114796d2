// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/api/caller.hpp"
#include "actors/durable/http/json/exact_parser.hpp"
#include "messages/codec/percent_encoding.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

namespace troupe::durable {
namespace {

bool is_letter_or_digit(char each) {
  return (each >= 'a' && each <= 'z') || (each >= 'A' && each <= 'Z') || (each >= '0' && each <= '9');
}

/// Caches the latest claims that this thread has parsed, as `allows` often reads several of them. The
/// returned reference is valid until this thread calls the function again.
const boost::json::value& claim_of(const caller& who, std::string_view name) {
  thread_local std::pair<std::string, boost::json::value> latest;
  const std::string_view claims = who.is_public() ? std::string_view{who.claims} : "{}";
  if (latest.first != claims)
    latest = {std::string{claims}, parse_foreign(claims)};
  return foreign_field(latest.second, name);
}

} // namespace

/// Libraries disagree about which punctuation they encode, so the key is decoded. No key decodes to two
/// subjects.
bool caller::owns(std::string_view key) const {
  const auto owner = key.substr(0, key.find('/'));
  if (subject.empty() || percent_decoded(owner) != subject)
    return false;
  for (auto at = owner.find('%'); at != std::string_view::npos; at = owner.find('%', at + 1))
    if (is_letter_or_digit(percent_decoded(owner.substr(at, 3)).value().front())) // No library encodes these.
      return false;
  return true;
}

std::string caller::key() const {
  return percent_encoded(subject, "-_.!~*'()");
}

std::string caller::claim(std::string_view name) const {
  return foreign_text(claim_of(*this, name));
}

bool caller::has(std::string_view name, std::string_view value) const {
  const auto is_value = [&](const boost::json::value& each) {
    return !each.is_null() && each.is_primitive() && foreign_text(each) == value;
  };
  const auto& found = claim_of(*this, name);
  if (found.is_array())
    return std::ranges::any_of(found.get_array(), is_value);
  // Other claims are not split, or the group "former admin" would count as "admin".
  if (found.is_string() && (name == "scope" || name == "scp"))
    return fmt::format(" {} ", std::string_view{found.get_string()}).find(fmt::format(" {} ", value)) !=
           std::string::npos;
  return is_value(found);
}

const caller& caller::none() {
  static const auto* const nobody = new caller{"", ""}; // Handlers may still run while the process exits.
  return *nobody;
}

} // namespace troupe::durable
