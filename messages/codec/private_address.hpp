// SPDX-License-Identifier: BSD-3-Clause
// The address of a private file: ADDRESS#KEY, with a /PATH behind the key or before it. A browser keeps what
// follows # to itself, so not even a link gives the key away. Pure.
#pragma once

#include "messages/codec/folder_listing.hpp"
#include "messages/crypto/shared_key.hpp"

namespace troupe::folders {

struct private_address {
  file_address stored; ///< the address of the ciphertext
  shared_key key;
  std::string path = {}; ///< within a folder; it is empty, or begins with a slash

  std::string text() const { return stored.text() + "#" + key.text() + path; }
  /// The error does not quote the text.
  static expected<private_address, explained> parse(std::string_view text);
};

/// Whether the text is meant as a private address.
bool is_private(std::string_view address);

} // namespace troupe::folders
