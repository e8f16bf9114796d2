// SPDX-License-Identifier: BSD-3-Clause
// The HTTP API and web page of a node.
#pragma once

#include "node/api/api_server.hpp"
