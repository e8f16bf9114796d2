// SPDX-License-Identifier: BSD-3-Clause
// Messages to all nodes: broadcast::messenger.
#pragma once

#include "actors/broadcast/broadcast_interface.hpp"
