// SPDX-License-Identifier: BSD-3-Clause
// The nodes of a movable tree and their parents. It maps names to numbers and applies moves, which can be
// undone. tree::replica owns it and keeps the order of moves (docs/protocols/tree.md).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::tree {

/// Maximum steps from a node to its root. Deeper nodes can be moved away, but
/// nothing can be moved below them.
constexpr std::size_t depth_max = 256;

class forest {
public:
  using node = std::uint32_t;

  struct place {
    node parent;
    std::string meta;

    friend bool operator==(const place&, const place&) = default;
  };

  forest() = default;
  forest(forest&&) = default;
  forest& operator=(forest&&) = default;

  /// The number of a name. Assigns a new one if necessary.
  node number_of(std::string_view name);
  std::optional<node> find(std::string_view name) const;
  const std::string& name_of(node which) const { return *names_[which]; }
  std::size_t size() const { return names_.size(); }

  /// Returns nothing for a node that was never placed, which is therefore a root.
  const std::optional<place>& place_of(node which) const { return places_[which]; }
  void put(node child, std::optional<place> where) { places_[child] = std::move(where); }

  /// Whether the child may be moved there: not below itself, and not deeper than depth_max.
  bool takes(node child, node parent) const;
  /// The whole tree in one line: `{root: {docs: {a [draft]}, pics}}`, names ascending.
  std::string shown() const;
  /// All nodes that were placed, names ascending.
  std::vector<node> placed() const;

private:
  std::map<std::string, node, std::less<>> numbers_;
  std::vector<const std::string*> names_; ///< pointers to the keys of numbers_
  std::vector<std::optional<place>> places_;
};

} // namespace troupe::tree
