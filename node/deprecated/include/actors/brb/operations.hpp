// SPDX-License-Identifier: BSD-3-Clause
// Deprecated path: include <troupe/agreement.hpp>.
#pragma once

#include "actors/agreement/broadcast/operations.hpp"
