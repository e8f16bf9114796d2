// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/api/caller.hpp"
#include "messages/codec/percent_encoding.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

namespace troupe::durable {
namespace {

bool is_letter_or_digit(char each) {
  return (each >= 'a' && each <= 'z') || (each >= 'A' && each <= 'Z') || (each >= '0' && each <= '9');
}

boost::json::value value_at(std::string_view json, std::string_view name) {
  boost::system::error_code failed;
  boost::json::parse_options deep;
  deep.max_depth = 256;
  const auto whole = boost::json::parse(json, failed, {}, deep);
  if (failed) // If all fields seemed to be missing, a webhook would confirm an event that it has dropped.
    throw std::runtime_error{"the JSON cannot be read: " + failed.message()};
  const auto* const found = name.starts_with('/') ? whole.find_pointer(name, failed)
                            : whole.is_object()   ? whole.get_object().if_contains(name)
                                                  : nullptr;
  return found != nullptr ? *found : boost::json::value{};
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
  std::string encoded;
  for (const char each : subject)
    encoded += is_letter_or_digit(each) || std::string_view{"-_.!~*'()"}.find(each) != std::string_view::npos
                 ? std::string{each}
                 : fmt::format("%{:02X}", static_cast<unsigned char>(each));
  return encoded;
}

std::string json_field(std::string_view json, std::string_view name) {
  const auto value = value_at(json, name);
  return value.is_string() ? std::string{value.get_string()}
         : value.is_null() ? ""
                           : boost::json::serialize(value);
}

std::string caller::claim(std::string_view name) const {
  return json_field(is_public() ? claims : "{}", name);
}

bool caller::has(std::string_view name, std::string_view value) const {
  const auto found = value_at(is_public() ? claims : "{}", name);
  if (found.is_array())
    return std::ranges::count(found.get_array(), boost::json::value(value)) > 0;
  // Other claims are not split, or the group "former admin" would count as "admin".
  if (found.is_string() && (name == "scope" || name == "scp"))
    return fmt::format(" {} ", std::string_view{found.get_string()}).find(fmt::format(" {} ", value)) !=
           std::string::npos;
  return found == boost::json::value(value);
}

const caller& caller::none() {
  static const auto* const nobody = new caller{"", ""}; // Handlers may still run while the process exits.
  return *nobody;
}

} // namespace troupe::durable
