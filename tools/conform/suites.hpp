// SPDX-License-Identifier: BSD-3-Clause
// One function per suite: it takes a case and returns its result, or why the case is invalid. All
// suites read fields in the same way: a missing field, a wrong type and invalid hex are errors;
// unknown fields are ignored.
#pragma once

#include "messages/types/bytes.hpp"
#include "messages/types/expected.hpp"

#include <boost/json/object.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::conform {

using outcome = expected<boost::json::object, explained>;

outcome evaluate_peer_id(const boost::json::object& from);
outcome evaluate_multiaddr(const boost::json::object& from);
/// Dates are checked against this machine's clock.
outcome evaluate_tls_certificate(const boost::json::object& from);
outcome evaluate_quorum(const boost::json::object& from);
outcome evaluate_membership(const boost::json::object& from);
outcome evaluate_yamux(const boost::json::object& from);
outcome evaluate_orswot(const boost::json::object& from);
outcome evaluate_traceparent(const boost::json::object& from);
outcome evaluate_raintree(const boost::json::object& from);
outcome evaluate_dedup(const boost::json::object& from);
outcome evaluate_merkle(const boost::json::object& from);
outcome evaluate_manifest(const boost::json::object& from);
outcome evaluate_kademlia(const boost::json::object& from);
outcome evaluate_syncbins(const boost::json::object& from);
outcome evaluate_intervals(const boost::json::object& from);
outcome evaluate_bmt(const boost::json::object& from);
outcome evaluate_gossip_score(const boost::json::object& from);

/// Frames in one case; a result is about 60 times as large as its frames.
constexpr std::size_t yamux_frames_max = 65'536;
constexpr std::size_t orswot_operations_max = 65'536; ///< operations in one case

/// The text of a field. Valid as long as the case.
expected<std::string_view, explained> text_field(const boost::json::object& from, std::string_view name);
/// Decodes a field of hexadecimal digits, upper or lower case.
expected<bytes, explained> hex_field(const boost::json::object& from, std::string_view name);
/// The same, but a field `length` beside it can repeat the bytes from the start and cut them to that size.
expected<bytes, explained> repeatable_field(const boost::json::object& from, std::string_view name,
                                            std::size_t min, std::size_t max);
/// The case must have exactly one of the two fields. Returns its text.
expected<std::string_view, explained> one_field(const boost::json::object& from, std::string_view first,
                                                std::string_view second);

/// An integer from `min` to `max`. `what` names it in the error, such as `the field "n"`.
expected<std::uint64_t, explained> whole_number(const boost::json::value& from, std::string_view what,
                                                std::uint64_t min, std::uint64_t max);
/// The same for a field. Without `missing`, the case must have it.
expected<std::uint64_t, explained> number_field(const boost::json::object& from, std::string_view name,
                                                std::uint64_t min, std::uint64_t max,
                                                std::optional<std::uint64_t> missing = {});
/// A field with an array of at most array_entries_max entries.
expected<const boost::json::array*, explained> array_field(const boost::json::object& from,
                                                           std::string_view name);
constexpr std::size_t array_entries_max = 65'536;

unexpected<explained> bad_case(std::string why);

} // namespace troupe::conform
