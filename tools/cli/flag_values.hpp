// SPDX-License-Identifier: BSD-3-Clause
// Makes all flags and arguments of the command line take the forms of messages/codec/typed_text.hpp.
#pragma once

namespace CLI { // NOLINT(readability-identifier-naming): it is CLI11's
class App;
}

namespace troupe::cli {

/// Call it when all commands are added. The kind of a value is known from its placeholder in --help, such as
/// FILE or N, so a new flag needs nothing else.
void accept_typed_values(CLI::App& command);

} // namespace troupe::cli
