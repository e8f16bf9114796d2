// SPDX-License-Identifier: BSD-3-Clause
// Deprecated path: include <troupe/api.hpp>.
#pragma once

#include "node/api/metrics_text.hpp"
