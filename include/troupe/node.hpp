// SPDX-License-Identifier: BSD-3-Clause
// A node, the runtime that it runs in, and its settings. `configure` prepares an actor system of your own.
#pragma once

#include "actors/runtime/shell/system_config.hpp"
#include "node/node.hpp"
