// SPDX-License-Identifier: BSD-3-Clause
// Protocols of your own, on streams between peers.
#pragma once

#include "actors/peer/stream.hpp"
#include "actors/peer/stream_interface.hpp"
