// SPDX-License-Identifier: BSD-3-Clause
// Deprecated path: include <troupe/service.hpp>.
#pragma once

#include "node/deprecated/messages.hpp"
