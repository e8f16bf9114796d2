// SPDX-License-Identifier: BSD-3-Clause
// Deprecated path: include <troupe/data_type.hpp>.
#pragma once

#include "actors/agreement/types/data_type.hpp"
