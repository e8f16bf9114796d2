// SPDX-License-Identifier: BSD-3-Clause
// Nodes that find each other by their ids: overlay::nodes.
#pragma once

#include "actors/overlay/overlay_interface.hpp"
