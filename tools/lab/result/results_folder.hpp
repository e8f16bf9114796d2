// SPDX-License-Identifier: BSD-3-Clause
// Writes and reads the result folder of a run: history.jsonl, report.html and results.json. results.json is
// written last, so if it exists, the folder is complete. The trace file is written by tools/lab/trace.
#pragma once

#include "tools/lab/result/results_json.hpp"

#include <filesystem>

namespace troupe::lab {

constexpr std::uintmax_t results_bytes_max = 64u << 20u; ///< size limit when reading results.json

/// Creates the folder and its parents. The error says what could not be written and why.
expected<void, explained> write_results(const run_record& run, const std::filesystem::path& folder);

/// Adds a further file to a folder.
expected<void, explained> write_result_file(const std::filesystem::path& file, std::string_view text);

/// Errors: no folder, no results.json, damaged, or another format. Each names the path.
expected<stored_results, explained> read_results(const std::filesystem::path& folder);

} // namespace troupe::lab
