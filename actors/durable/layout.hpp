// SPDX-License-Identifier: BSD-3-Clause
// The rules for changing a kind (docs/decisions/0046-changes-of-schemas.md). The layout of a kind describes
// each field of each of its tables, and the catalog stores it as a kind_record. These functions compare a
// program with the stored layout. They are pure, so any thread may call them.
#pragma once

#include "actors/durable/api/kind.hpp"
#include "actors/durable/store/records.hpp"

#include <set>

namespace troupe::durable {

/// Fails if a table of the kind has no schema in this program or has a type that is not supported, or if the
/// old table of a `migrate` would misread the stored bytes.
expected<void, explained> check_tables(const kind& of);

/// Returns the layout that the catalog needs for this program, or says why the program must not run on a
/// store with the layout `before`. The kind must have passed check_tables().
expected<kind_record, explained> next_layout(const kind& of, const kind_record& before);

/// Returns the message with which a waiting question or task will end, without its body, or nullopt if there
/// will be none. Its receiver must keep taking that table, too.
std::optional<letter> coming_answer(const std::vector<kind>& kinds, const letter& waiting);

/// The tables that the previous program of a kind took, and that this program does not take.
class dropped_tables {
public:
  dropped_tables(const kind& of, const kind_record& before);

  bool empty() const { return messages_.empty() && tasks_.empty(); }
  /// Returns why the program must not run while this letter to the kind waits, or nullopt if it may run.
  std::optional<explained> objection_to(const letter& waiting) const;

private:
  std::set<std::string> messages_;
  std::set<std::string> tasks_;
};

/// Returns the kind::index::since that the stored layout has, or nullopt if it has no such index.
std::optional<std::uint32_t> unchanged_since(const kind_record& layout, const kind::index& of);

} // namespace troupe::durable
