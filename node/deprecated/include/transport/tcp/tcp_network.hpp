// SPDX-License-Identifier: BSD-3-Clause
// The former path of this header.
#pragma once

#include "transport/net/socket_network.hpp"
