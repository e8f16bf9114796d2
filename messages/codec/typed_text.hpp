// SPDX-License-Identifier: BSD-3-Clause
// The forms in which people and their editors write text: blanks, line ends, letter case, numbers, switches
// and ids. Every reader of typed text uses these functions, so that all take the same forms. The codecs of
// ids and addresses stay strict, as they also read what peers send. Pure.
#pragma once

#include "messages/types/expected.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::typed {

/// Removes blanks, line ends, no-break spaces and byte order marks from both ends.
std::string_view trimmed(std::string_view text);

/// Changes only the letters of ASCII, whatever the locale is.
std::string lower_case(std::string_view text);

/// Whether it has quotes around it, which a shell would have removed. `docker --env-file` leaves them.
bool is_quoted(std::string_view text);

/// Whether the text begins like UTF-16 or UTF-32, with a byte order mark or without.
bool is_wide(std::string_view text);

/// Returns the content of a text file without a byte order mark, and with "\n" at the end of its lines. The
/// error completes "FILE ...".
expected<std::string, explained> plain_text(std::string_view content);

/// Reads decimal digits, which may have blanks around them.
std::optional<std::uint64_t> parse_number(std::string_view text);

/// Reads true, yes, on and 1, and their opposites, in any letter case.
std::optional<bool> parse_switch(std::string_view text);

/// Returns a peer id, a short id such as i:8f4e, a content id or a hexadecimal address as its codec expects
/// it. The letter case is only changed where it has no meaning, so not in base58.
std::string canonical_id(std::string_view text);

/// Likewise for a multiaddr: the names of its protocols, and its peer id. Other text is only trimmed.
std::string canonical_multiaddr(std::string_view text);

/// Returns HOST:PORT, also for a URL such as http://HOST:PORT/, which is what a node prints.
std::string canonical_host_port(std::string_view text);

} // namespace troupe::typed
