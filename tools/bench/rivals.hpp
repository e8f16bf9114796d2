// SPDX-License-Identifier: BSD-3-Clause
// The same work with js-libp2p and go-libp2p, for comparison. They are prepared on first use, from the
// source tree of this binary.
#pragma once

#include "messages/types/expected.hpp"

#include <boost/json/object.hpp>

#include <string>
#include <vector>

namespace troupe::bench {

enum class rival : unsigned char { js, go };

/// The command that starts a process of this implementation, with `arguments`, from tests/interop/js/SCRIPT
/// or as the Go peer with SCRIPT as its first argument. The error is the reason why it cannot run.
expected<std::vector<std::string>, explained> rival_command(rival which, const std::string& script,
                                                            const std::vector<std::string>& arguments);

/// The figures of `troupe bench link` for a pair of processes, or {"skipped": reason}.
boost::json::object link_rival(rival which, unsigned megabytes, const std::string& transport);

/// Lets so many nodes of OpenDHT look up values. Returns p50_us, per_second and failed, or {"skipped":
/// reason}.
boost::json::object opendht_rival(std::size_t nodes, std::size_t lookups);

/// Lets Crypto++ calculate the address of a chunk so many times. The content of the chunk is 0 to 255, again
/// and again. Returns us_per_chunk and the address, or {"skipped": reason}.
boost::json::object cryptopp_rival(std::size_t times);

/// Lets so many peers of libtorrent download `file` from another one to `folder`. Returns mb_s, duplicates
/// and rss_mb, or {"skipped": reason}.
boost::json::object libtorrent_rival(const std::string& file, std::size_t leechers,
                                     const std::string& folder);

} // namespace troupe::bench
