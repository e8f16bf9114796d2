// SPDX-License-Identifier: BSD-3-Clause
// Files in the overlay, which nodes store for each other: chunks::files.
//
// Preview (docs/embedding.md): chunks::files.
#pragma once

#include "actors/chunks/chunks_interface.hpp"
