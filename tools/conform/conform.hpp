// SPDX-License-Identifier: BSD-3-Clause
// `troupe conform SUITE`: evaluates cases in JSON with the same functions as a node, so that other
// implementations can be compared with troupe. The formats are in docs/protocols/conform.md.
#pragma once

#include <cstddef>
#include <iosfwd>
#include <string>
#include <string_view>
#include <vector>

namespace troupe {

/// Size limit of the JSON input; longer input is not parsed.
constexpr std::size_t conform_input_max = std::size_t{64} << 20;

std::vector<std::string> conform_suites();

/// Reads a JSON array of cases from `in` and writes an array with their results to `out`, in the same order.
/// The result of an invalid case is {"error": ".."}. Returns 0 if every case has a result. Returns 2, with
/// one line on `err` and nothing on `out`, for an unknown suite or input that is not a JSON array. Returns 1
/// if writing to `out` fails.
int run_conform(std::string_view suite, std::istream& in, std::ostream& out, std::ostream& err);

} // namespace troupe
