// SPDX-License-Identifier: BSD-3-Clause
// Finds a file for a user who is going to read it. The callback runs on the node's caller.
#pragma once

#include "actors/chunks/chunks_interface.hpp"

namespace troupe::chunks {

struct opened_file {
  tree_shape shape;
  http_response::content content; ///< A file of one chunk is in memory, so it does not wait for the store.
};
void open_file(const service_pointer& service, const digest& file, const files::answer<opened_file>& done);

} // namespace troupe::chunks
