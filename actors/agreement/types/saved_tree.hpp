// SPDX-License-Identifier: BSD-3-Clause
// Converts a movable tree to bytes and back: the places, the log with what each move replaced, and the
// counters. The layout is in docs/protocols/tree.md. Pure.
#pragma once

#include "actors/agreement/types/tree.hpp"
#include "messages/codec/packed.hpp"

namespace troupe::tree {

class saved_tree {
public:
  static bytes of(const replica& tree);
  /// Returns nothing if the bytes are not a tree with these options.
  static std::optional<replica> read(byte_view saved, const options& how);

private:
  static bool read_counters(unpacker& from, replica& into);
  static bool read_places(unpacker& from, replica& into);
  static bool read_log(unpacker& from, replica& into);
};

} // namespace troupe::tree
