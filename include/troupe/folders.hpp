// SPDX-License-Identifier: BSD-3-Clause
// Folders and paths in both stores, and the gateway for browsers.
//
// Preview (docs/guides/embedding.md): folders::tree, folders::private_files, gateway.
// These names stay, but may get better successors (docs/reference/compatibility.md).
#pragma once

#include "actors/folders/folders_interface.hpp"
#include "actors/folders/packs.hpp"
#include "actors/folders/private_interface.hpp"
#include "node/api/gateway.hpp"
