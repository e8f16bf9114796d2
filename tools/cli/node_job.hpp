// SPDX-License-Identifier: BSD-3-Clause
// Lets a node do a job, which is a request that may take long, and waits for its end.
#pragma once

#include "tools/cli/job_answer.hpp"
#include "tools/cli/node_api.hpp"

namespace troupe::cli {

/// `path` is that below /api/v1. `watch` gets each line of progress.
job_result run_job(const api_options& options, const std::string& path, http_fields query = {},
                   job_watcher watch = nullptr);
/// The same for a request that may have a body, and a long result.
job_result run_job(const api_options& options, const http_request& request, const std::string& body,
                   job_answer lines);

} // namespace troupe::cli
