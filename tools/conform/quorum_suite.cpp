// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/group/quorum.hpp"
#include "tools/conform/suites.hpp"

#include <boost/json/value.hpp>
#include <fmt/format.h>

#include <limits>

namespace troupe::conform {
namespace {

// So that twice as many still fit into 64 bits.
constexpr std::int64_t group_max = std::numeric_limits<std::int64_t>::max();

} // namespace

outcome evaluate_quorum(const boost::json::object& from) {
  const auto* n = from.if_contains("n");
  if (!n)
    return bad_case("the field \"n\" is missing");
  // The parser returns integers above int64 as uint64, so this refuses them as well.
  const auto* members = n->if_int64();
  if (!members || *members < 1)
    return bad_case(fmt::format("the field \"n\" is no integer from 1 to {}", group_max));
  return boost::json::object{{"quorum", brb::quorum(static_cast<std::size_t>(*members))}};
}

} // namespace troupe::conform
