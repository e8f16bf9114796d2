// SPDX-License-Identifier: BSD-3-Clause
// `snapshot`, `durable snapshot` and `cluster snapshot`. They exit with 3 unless it is consistent.
#pragma once

#include "tools/cli/commands.hpp"
#include "tools/cli/durable_flags.hpp"

namespace troupe::cli {

int run_snapshot(const durable_options& options);
int run_durable_snapshot(const durable_options& options);
int run_cluster_snapshot(const cluster_options& options, api_options access);

} // namespace troupe::cli
