// SPDX-License-Identifier: BSD-3-Clause
// Makes all flags and arguments of the command line take the forms of messages/codec/typed_text.hpp. It also
// has the flags that several commands share.
#pragma once

#include <string>

namespace CLI { // NOLINT(readability-identifier-naming): it is CLI11's
class App;
}

namespace troupe::cli {

/// Call it when all commands are added. The kind of a value is known from its placeholder in --help, such as
/// FILE or N, so a new flag needs nothing else.
void accept_typed_values(CLI::App& command);

struct api_options;
/// Adds --token, --token-file and --ca-file.
void add_access_options(CLI::App& command, api_options& to);
/// Adds these flags and --api.
void add_api_options(CLI::App& command, api_options& to);
/// Checks a name that becomes a part of a path of the API. An empty one, for example from an unset shell
/// variable, would ask for something else.
std::string refuse_path(const std::string& value);

} // namespace troupe::cli
