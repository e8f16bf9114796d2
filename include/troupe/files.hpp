// SPDX-License-Identifier: BSD-3-Clause
// Files by content address, downloaded from many peers: blocks::files.
#pragma once

#include "actors/blocks/blocks_interface.hpp"
