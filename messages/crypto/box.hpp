// SPDX-License-Identifier: BSD-3-Clause
// Messages between two identities that those who pass them on can neither read nor change: libsodium's
// crypto_box, with X25519 keys that are derived from the Ed25519 keys. Thread-safe.
#pragma once

#include "messages/crypto/keys.hpp"

#include <optional>

namespace troupe {

/// Nothing if `receiver` has no valid Ed25519 key. Equal messages give equal boxes.
std::optional<bytes> close_box(const key_pair& sender, const peer_id& receiver, byte_view message);
/// Nothing unless one of the two has made the box for the other. The message should say which of them did.
std::optional<bytes> open_box(const key_pair& receiver, const peer_id& sender, byte_view box);

} // namespace troupe
