// SPDX-License-Identifier: BSD-3-Clause
// Files that people write, and the paths by which they name them. Blocking: for start-up and for commands.
#pragma once

#include "messages/types/expected.hpp"

#include <string>
#include <string_view>

namespace troupe::store {

/// Far more than anybody types. It stops the reader at a wrong file, such as /dev/zero.
constexpr std::size_t text_file_max = std::size_t{16} << 20;

/// Reads a file or a pipe, and returns it as typed::plain_text does. The error completes "FILE ...".
expected<std::string, explained> read_text_file(const std::string& path,
                                                std::size_t bytes_max = text_file_max);

/// Returns the path that a person means, if no shell has seen it: without blanks around it, and with the home
/// folder for ~, ~USER, $HOME or ${HOME} at its start. Another variable there is an error, and so are
/// quotes around it. If something exists under exactly the given name, that is meant, so a node never loses
/// sight of its data.
expected<std::string, explained> expand_path(std::string_view path);

} // namespace troupe::store
