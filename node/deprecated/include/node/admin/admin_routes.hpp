// SPDX-License-Identifier: BSD-3-Clause
// Deprecated path: include <troupe/api.hpp>.
#pragma once

#include "node/deprecated/functions.hpp"
