// SPDX-License-Identifier: BSD-3-Clause
// Keeps an insurer from starting without its chunks, as when its disk is not mounted. It would sign that it
// has lost them, and be a proven cheat for ever. The mark is a file beside the key, because an empty data
// directory cannot know that there was another one. Blocking.
#pragma once

#include "messages/types/peer_id.hpp"
#include "node/config/node_config.hpp"

namespace troupe {

/// Fails if the node's key has a mark, but its data directory has no store of chunks.
expected<void, explained> check_insurer_mark(const node_config& config);
/// Makes the mark if the node is in `chunks.insurers`. Call it when the store of chunks exists.
expected<void, explained> make_insurer_mark(const node_config& config, const peer_id& self);

} // namespace troupe
