// SPDX-License-Identifier: BSD-3-Clause
#include "messages/codec/private_address.hpp"

#include "messages/codec/typed_text.hpp"

namespace troupe::folders {
namespace {

/// ADDRESS/PATH#KEY is the usual order in a URL.
bool has_key_behind_path(std::string_view text) {
  return text.contains('#') && text.find('/') < text.find('#') &&
         shared_key::parse(typed::trimmed(text.substr(text.rfind('#') + 1)));
}

} // namespace

expected<private_address, explained> private_address::parse(std::string_view text) {
  if (has_key_behind_path(text)) {
    const auto slash = text.find('/');
    const auto sign = text.rfind('#');
    return parse(std::string{text.substr(0, slash)}
                   .append(typed::trimmed(text.substr(sign)))
                   .append(text.substr(slash, sign - slash)));
  }
  const auto root = typed::trimmed(text.substr(0, text.find('/')));
  const auto sign = root.find('#');
  const auto stored = file_address::parse(root.substr(0, sign));
  if (!stored || sign == std::string_view::npos)
    return unexpected(explained{"a private address is ADDRESS#KEY, as `troupe put --private` prints it"});
  const auto key = shared_key::parse(root.substr(sign + 1));
  if (!key)
    return unexpected(explained{"the key behind # has 64 hexadecimal digits (is the address cut off?)"});
  return private_address{*stored, *key, std::string{text.substr(std::min(text.find('/'), text.size()))}};
}

bool is_private(std::string_view address) {
  return address.substr(0, address.find('/')).contains('#') || has_key_behind_path(address);
}

} // namespace troupe::folders
